"""A rehearsal, going live, and what a set-up link may do about them. It needs three nodes."""
from concurrent.futures import ThreadPoolExecutor

import pytest

from scim import FRONT, NODES, Directory, events, patch_body, request, same
from vendor import (access, account, as_vendor, ask, bearer, configure, entry, fitting, map_group,
                    now, shown, told, unclaimed)
from waiting import wait_until
from webhooks import Endpoint, Receiver, name_of

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=3)]

ANN, BOB = "ann@x.example", "bob@x.example"


def _rehearsal(d, match="externalId", **settings):
    """Returns a directory that has never been live, in the place of this one."""
    ask(204, "DELETE", f"{d.root}?confirm={name_of(d)}")
    request("POST", "/roles", {"name": "member"})
    return Directory(name_of(d), match=match, live=False, **settings)


def test_roles_wait_until_the_directory_is_live(d):
    d = _rehearsal(d, default_role="member")
    ann, bob, cy = account(d, ANN), account(d, BOB), d.user("cy", externalId="c")
    map_group(d, d.group(d.user(ANN, externalId="a"), bob, externalId="g"), "admin")
    found = access(d, id=ann)
    same([found["roles"], found["live"], found["groups"][0]["roles"]], [None, False, ["admin"]])
    same([access(d, 404, id=9)["live"], shown(d, "default_role")], [False, ["member"]])
    for active in False, True:
        d.patch(cy, ("replace", "active", active))
        same(entry(d, id=cy), [cy, active, None])
    same(events(d.root, type="user.roles_changed,directory.live")[0], [])
    since = now(d)
    answer = configure(d, live=True)
    same([answer["live"], answer["unclaimed_users"], answer["active_users"]], [True, 0, 2])
    same(told(d, since), [("directory.live", True), ("user.deactivated", bob),
                          *(("user.roles_changed", user) for user in (ann, bob, cy))])
    same([[event["data"]["previous_roles"], event["data"]["roles"]]
          for event in events(d.root, since, type="user.roles_changed")[0]],
         [[None, ["admin"]], [None, []], [None, ["member"]]])
    for node in NODES:
        same([entry(d, port=FRONT + node, id=user) for user in (ann, bob, cy)],
             [[ann, True, ["admin"]], [bob, False, []], [cy, True, ["member"]]])


def test_only_the_vendor_lets_a_forgotten_user_be_claimed(d):
    d = _rehearsal(d)
    ann, bob = account(d, ANN), account(d, BOB)
    configure(d, live=True)
    assert d.user(ANN, externalId="newcomer") != ann
    d.send(409, "PUT", f"/Users/{bob}", {"userName": BOB, "externalId": "b", "active": True})
    d.send(200, "PATCH", f"/Users/{bob}", patch_body(("replace", "active", True)), as_vendor())
    since = now(d)
    configure(d, live=True)
    same([told(d, since), unclaimed(d)], [[], [bob]])
    same(d.user(BOB, externalId="b"), bob)
    same([entry(d, id=ann), entry(d, id=bob)], [[ann, False, None], [bob, True, None]])


def test_matching_by_name_deactivates_nobody(d):
    d = _rehearsal(d, "userName")
    ann = account(d, ANN)
    configure(d, live=True, default_role="member")
    same(entry(d, id=ann), [ann, True, ["member"]])


def test_going_live_is_no_mass_removal(d):
    d = _rehearsal(d, leavers_lose_groups=True)
    with ThreadPoolExecutor(8) as pool:
        users = list(pool.map(lambda number: account(d, f"{number}{ANN}"), range(600)))
    ann = d.user(ANN, externalId="a")
    group = map_group(d, d.group(ann, *users), "admin")
    configure(d, quota_bytes=shown(d, "bytes")[0])
    configure(d, live=True)
    d.holds(group, ann)
    same(len(events(d.root, type="user.deactivated")[0]), 600)
    d.patch(ann, ("replace", "active", False))
    same(shown(d, "users", "active_users", "mass_removal"), [601, 0, None])


def test_roles_go_on_in_a_later_rehearsal(d):
    ann = d.user(ANN, externalId="a")
    group = map_group(d, d.group(ann), "admin")
    since = now(d)
    for _ in range(2):
        configure(d, live=False, match="externalId")
    same(entry(d, id=ann), [ann, True, ["admin"]])
    map_group(d, group, "viewer")
    configure(d, live=True)
    same(told(d, since),
         [("directory.live", False), ("user.roles_changed", ann), ("directory.live", True)])


def test_a_frozen_directory_does_not_go_live(d):
    d = _rehearsal(d)
    ann = account(d, ANN)
    tokens = None, bearer(d, "setup", may_map=True)
    configure(d, frozen=True)
    for token in tokens:
        ask(429, "PATCH", d.root, {"live": True}, token)
    same([shown(d, "live"), unclaimed(d)], [[False], [ann]])


def test_a_link_changes_only_two_settings(d):
    d = _rehearsal(d)
    link, mapper = bearer(d, "setup"), bearer(d, "setup", may_map=True)
    for token in link, mapper:
        for loses in True, False:
            ask(200, "PATCH", d.root, {"leavers_lose_groups": loses}, token)
            same(shown(d, "leavers_lose_groups"), [loses])
        for body in ({"live": False}, {"match": "userName"}, {"frozen": False},
                     {"quota_bytes": None}, {"default_role": "member"}, {"mass_removal": None},
                     {"customer_id": "c"}, {"display_name": None}, {"history_days": 1}):
            ask(403, "PATCH", d.root, body, token)
            ask(403, "PATCH", d.root, body | {"leavers_lose_groups": True}, token)
        there, missing = (request("PATCH", "/directories/" + name, {"leavers_lose_groups": True},
                                  token) for name in ("default", "none"))
        assert there.status in (403, 404) and there.json == missing.json
    for token in link, d.bearer, as_vendor():
        ask(403, "PATCH", d.root, {"live": True}, token)
    same(ask(200, "PATCH", d.root, {"live": True}, mapper)["live"], True)
    ask(403, "PATCH", d.root, {"live": False}, mapper)


def test_a_link_that_may_map_lists_only_the_unclaimed(d):
    ann = account(d, ANN)
    d.user(BOB, externalId="b")
    link, mapper = bearer(d, "setup"), bearer(d, "setup", may_map=True)
    path = d.root + "/users?claimed=false"
    same([str(user["id"]) for user in ask(200, "GET", path, None, mapper)], [ann])
    ask(403, "GET", path, None, link)
    ask(404, "GET", "/users?claimed=false", None, mapper)
    for rest in "", "?claimed=true", "?active=false", "/" + ann, f"/{ann}?claimed=false":
        ask(403, "GET", f"{d.root}/users{rest}", None, mapper)
    for rest in "&email=" + BOB, "&prefix=b", "&active=true", "&active=false":
        assert BOB not in str(request("GET", path + rest, None, mapper).json)


def test_webhooks_tell_whether_the_directory_is_live(d):
    def data(kind):
        return [fitting("WebhookBody", post.json)["data"] for post in synced.posts[:]
                if post.json["type"] == kind]

    d, synced, chosen = _rehearsal(d, default_role="member"), Receiver(), Receiver()
    d.user(ANN, externalId="a")
    with Endpoint(synced.url, d, sync=True) as endpoint, \
            Endpoint(chosen.url, d, types=["directory.live"]):
        wait_until(lambda: data("sync.finished"))
        configure(d, live=True)
        ask(202, "POST", endpoint.path + "/sync")
        wait_until(lambda: len(data("sync.finished")) == 2)
        same(chosen.got(1)[0].json["data"], {"live": True})
    same([end["live"] for end in data("sync.finished")], [False, True])
    same([page["users"][0].get("roles") for page in data("sync.page")], [None, ["member"]])
