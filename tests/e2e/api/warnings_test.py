"""The warnings of directories. tests/fleet checks those of a restored cluster."""
import os
import re
import subprocess
import time
from collections import Counter
from datetime import datetime
from urllib.request import urlopen

import pytest

from scim import FRONT, events, patch_body, refs, request, same
from vendor import account, ask, bearer, configure, entry, fitting, map_group, shown
from waiting import wait_until
from webhooks import Endpoint, Receiver, name_of

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module", autouse=True)
def catalogue(cluster):
    for role in "admin", "member":
        ask(201, "POST", "/roles", {"name": role})


def _warnings(d):
    """Returns the details by kind. The list of directories and the metric must agree."""
    warned = [one for one in ask(200, "GET", "/directories") if one["warnings"]]
    page = request("GET", "/directories?warnings=true&limit=2&count=true")
    total, listed = int(page.headers["Rollcall-Total"]), page.json
    while link := page.headers["Link"]:
        page = request("GET", link[1:link.index(">")])
        listed += page.json
    same([total, *(one["name"] for one in listed)], [len(warned), *(one["name"] for one in warned)])
    metrics = urlopen(f"http://127.0.0.1:{FRONT + 1}/metrics").read().decode()
    same({kind: int(n) for kind, n in re.findall(r'_warnings{kind="(\w+)"} ([1-9]\d*)', metrics)},
         dict(Counter(warning["kind"] for one in warned for warning in one["warnings"])))
    return {one["kind"]: list(one.values())[2:-1] for one in shown(d, "warnings")[0]}


def _members(d, group, users):
    d.patch(group, ("replace", "members", refs(*users)))


def _reload(d):
    name, file = name_of(d), f"{os.environ['D']}/{time.time_ns()}.backup"
    ctl = [os.environ["ROLLCALL_BIN"] + "/rollcallctl", "--socket", os.environ["N"] + "/raft.sock"]
    subprocess.run(ctl + ["backup", file, "--directory", name], check=True, capture_output=True)
    ask(204, "DELETE", f"{d.root}?confirm={name}")
    subprocess.run(ctl + ["directory", "load", name, file], check=True, capture_output=True)


def _unconfirmed(d, token=None):
    page = request("GET", d.root + "/users?confirmed=false&count=true", None, token)
    same(int(page.headers["Rollcall-Total"]), len(page.json))
    return [str(user["id"]) for user in page.json]


def _end_of_restored(d):
    """Returns the sequence number of the event that ends the warning, or None."""
    return next((one["sequence"] for one in events(d.root, type="directory.warning_ended")[0]
                 if one["data"]["warning"]["kind"] == "restored"), None)


def test_a_second_load_keeps_the_time_of_a_gap_that_nobody_reviewed(d):
    _reload(d)
    first = _warnings(d)["restored"]
    time.sleep(1)  # A backup's time may have whole seconds.
    _reload(d)
    same(_warnings(d)["restored"], first)


def test_deleted_groups_warn_until_the_new_ones_are_mapped(d):
    users = d.users(60)
    for role, members in ("admin", users[:3]), ("member", users[:56]):
        d.delete(map_group(d, d.group(*members), role))
    staff = d.group(*users[:56])
    same(_warnings(d), {"roles_lost": [["admin", "member"], 56]})
    map_group(d, staff, "member")
    same(_warnings(d), {"roles_lost": [["admin"], 3]})
    map_group(d, d.group(users[59], name="chiefs"), "admin")
    same(_warnings(d), {})


def test_only_the_last_group_of_a_role_counts_also_if_nested(d):
    ann, bob = d.users(2)
    inner = d.group(ann, name="inner")
    map_group(d, d.group(inner, name="outer"), "admin")
    d.delete(map_group(d, d.group(bob), "admin"))
    same(_warnings(d), {})
    _members(d, inner, [])
    same(_warnings(d), {"roles_lost": [["admin"], 2]})
    _members(d, inner, [ann])
    same(_warnings(d), {})
    d.delete(ann)
    same(_warnings(d), {})


def test_many_losses_count_each_user_once_and_anew_after_a_dismissal(d):
    users = d.users(50)
    group = map_group(d, d.group(*users), "member")
    for members in users[10:], users, users[10:]:
        _members(d, group, members)
        same(_warnings(d), {})
    _members(d, group, users[11:])
    same(_warnings(d), {"roles_lost": [[], 11]})
    before, = shown(d, "warnings")
    for _ in range(2):
        ask(204, "DELETE", d.root + "/warnings/roles_lost")
    record, earlier = ask(200, "GET", "/audit?order=desc&limit=2")["records"]
    same([record["action"], record["before"]["warnings"], earlier["action"]],
         ["warning.dismissed", before, "mapping.created"])
    for first, wanted in (21, {}), (30, {"roles_lost": [[], 19]}), (11, {}):
        _members(d, group, users[first:])
        same(_warnings(d), wanted)


def test_choices_and_promotions_lose_no_roles(d):
    users, group = d.users(12), map_group(d, d.group(), "admin")
    configure(d, default_role="member")
    _members(d, group, users)
    ask(204, "DELETE", f"{d.root}/mappings/{group}")
    configure(d, default_role=None)
    same(_warnings(d), {})


def test_a_mass_removal_ends_when_the_people_are_back(d):
    users = d.users(12)
    map_group(d, d.group(*users), "member")
    mark = {"mass_removal": [12]}
    for some, active, wanted in (users, False, mark), (users[:6], True, mark), (users, True, {}):
        for user in some:
            d.patch(user, ("replace", "active", active))
        same([_warnings(d), any(shown(d, "mass_removal"))], [wanted, bool(wanted)])


def test_unclaimed_users_warn_while_they_can_be_claimed_live(d):
    configure(d, match="userName")
    account(d, "ann@x.example")
    same(_warnings(d), {})
    same(configure(d, match="externalId")["warnings"][0]["users"], 1)
    d.user("ann@x.example", externalId="a")
    same(_warnings(d), {})
    account(d, "bob@x.example")
    same(_warnings(d), {"unclaimed": [1]})
    same([configure(d, live=live)["warnings"] for live in (False, True)], [[], []])


def test_a_full_quota_warns_and_has_a_reserve_for_removals(d):
    ann, *others = d.users(30)
    group = map_group(d, d.group(ann), "admin")
    used, = shown(d, "bytes")
    edge = -(-used * 5 // 4)
    same([len(configure(d, quota_bytes=n)["warnings"]) for n in (edge - 1, edge, used)], [1, 0, 1])
    for members in [ann, others[0]], others:
        d.send(507, "PATCH", f"/Groups/{group}", patch_body(("replace", "members", refs(*members))))
    _members(d, group, others[:2])
    same([entry(d, id=ann), _warnings(d)], [[ann, True, []], {"quota": [used + 64, used]}])


def test_a_load_lists_the_users_to_review(d):
    ann, bob, plain, _ = *d.users(2), account(d, "cy@x.example"), d.user("off", active=False)
    began = time.time()
    same(_unconfirmed(d), [])
    _reload(d)
    made = datetime.fromisoformat(_warnings(d)["restored"][0]).timestamp()
    assert began - 0.001 <= made <= time.time()
    same(_unconfirmed(d, bearer(d, "setup", may_map=True)), [ann, bob, plain])
    ask(403, "GET", d.root + "/users?confirmed=false", None, bearer(d, "setup"))
    ask(403, "GET", d.root + "/users?confirmed=true", None, bearer(d, "setup", may_map=True))
    same(d.get(ann), d.patch(ann, ("replace", "active", True)))
    ask(200, "PATCH", f"{d.root}/users/{plain}", {"name": "Old"})
    new = d.user("new")
    same(_unconfirmed(d), [bob])
    _reload(d)
    same(_unconfirmed(d), [ann, bob, plain, new])
    ask(204, "DELETE", d.root + "/warnings/restored")
    same([_warnings(d), _unconfirmed(d)], [{"unclaimed": [1]}, []])


def test_lookups_and_pages_tell_who_was_written_since_a_load(d):
    def confirmed():
        receiver = Receiver()
        with Endpoint(receiver.url, d, sync=True):
            wait_until(lambda: any(post.json["type"] == "sync.page" for post in receiver.posts[:]))
        page = next(post.json for post in receiver.posts if post.json["type"] == "sync.page")
        flags = [one["confirmed"] for one in fitting("WebhookBody", page)["data"]["users"]]
        same([ask(200, "GET", f"{d.root}/access?id={one}")["confirmed"] for one in users], flags)
        return flags

    configure(d, match="externalId")
    users = [d.user(name, externalId=name + "-key") for name in ("ann", "bob")]
    same(confirmed(), [True, True])
    _reload(d)
    d.patch(users[0], ("replace", "active", True))
    same(confirmed(), [True, False])
    ask(200, "POST", d.root + "/release-keys")
    same(confirmed(), [True, False])
    ask(204, "DELETE", d.root + "/warnings/restored")
    wait_until(lambda: _end_of_restored(d))
    same(confirmed(), [True, True])


def test_a_dismissal_confirms_a_user_only_from_its_event_on(d):
    def look_up():
        answers.append(ask(200, "GET", f"{d.root}/access?id={user}"))
        return answers[-1]["confirmed"]

    user, answers = d.user(), []
    _reload(d)
    ask(204, "DELETE", d.root + "/warnings/restored")
    look_up()
    newcomer = d.user("newcomer")
    same(ask(200, "GET", f"{d.root}/access?id={newcomer}")["confirmed"], True)
    wait_until(look_up)
    end = wait_until(lambda: _end_of_restored(d))
    same([one["confirmed"] for one in answers], [one["sequence"] >= end for one in answers])


def test_a_frozen_directory_moves_with_exactly_its_warnings(d):
    def move():
        before = configure(d, frozen=True)["warnings"], _unconfirmed(d)
        _reload(d)
        same([*shown(d, "warnings"), _unconfirmed(d)], before)

    configure(d, match="userName")
    users = [d.user(f"person{number}", externalId=None) for number in range(24)]
    group = map_group(d, d.group(*users), "member")
    move()
    _reload(d)
    for user in users[12:]:
        d.delete(user)
    _members(d, group, users[:1])
    d.patch(users[0], ("replace", "active", True))
    configure(d, match="externalId", quota_bytes=1)
    move()
    same(list(_warnings(d)), ["mass_removal", "roles_lost", "restored", "unclaimed", "quota"])
    configure(d, match="userName", quota_bytes=None)
    _members(d, group, users[:12])
    ask(204, "DELETE", d.root + "/warnings/mass_removal")
    same(list(_warnings(d)), ["restored"])


def test_the_longest_list_of_roles_fits_everywhere(d):
    roles, group = [f"{n:063}" for n in range(62)], d.group(d.user())
    for role in roles:
        ask(201, "POST", "/roles", {"name": role})
    ask(200, "PUT", f"{d.root}/mappings/{group}", {"roles": roles})
    d.delete(group)
    _reload(d)
    answer = configure(d, display_name='"' * 255, customer_id='"' * 255, default_role=roles[0],
                       quota_bytes=1, match="externalId")
    same([answer["warnings"][0]["roles"], _warnings(d)["roles_lost"][0]], [roles[:3], roles])
    for customer, count in ("%22" * 255, 1), ("nobody", 0):
        same(len(ask(200, "GET", f"/directories?warnings=true&customer_id={customer}")), count)
    ask(204, "DELETE", d.root + "/warnings/roles_lost")
    record = ask(200, "GET", "/audit?order=desc")["records"][0]
    same(record["before"]["warnings"][0]["roles"], roles)


def test_wrong_requests_are_refused(d):
    for status, kind in (409, "quota"), (409, "unclaimed"), (404, "weather"):
        fitting("Problem", ask(status, "DELETE", f"{d.root}/warnings/{kind}"))
    ask(404, "DELETE", "/directories/nobody/warnings/restored")
    for token in d.bearer, bearer(None, "write"), bearer(d, "setup", may_map=True):
        for kind in "restored", "quota":
            ask(403, "DELETE", f"{d.root}/warnings/{kind}", None, token)
    for path in ("/directories?warnings=1", "/users?confirmed=no",
                 "/users?confirmed=false&active=false", "/users?confirmed=false&claimed=true"):
        ask(400, "GET", path)
