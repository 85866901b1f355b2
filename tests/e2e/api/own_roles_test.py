"""A directory's own roles: rights, limits, deletion and moves."""
import os
import re
import subprocess

from scim import Directory, events, request, same
from waiting import wait_until
from webhooks import STACK, Endpoint, Receiver, name_of


def _ask(status, *what):
    answer = request(*what)
    assert answer.status == status, (what, answer.status, answer.json)
    return answer.json


def _create(root, *names):
    for name in names:
        _ask(201, "POST", root + "/roles", {"name": name})


def _map(status, d, group, roles, headers=None):
    return _ask(status, "PUT", f"{d.root}/mappings/{group}", {"roles": roles}, headers)


def _token(**fields):
    made = _ask(201, "POST", "/tokens", {"name": "t"} | fields)
    return {"Authorization": "Bearer " + made["token"]}


def _names(path, headers=None):
    answer = request("GET", path, None, headers)
    more = re.findall("<(.*)>", answer.headers.get("Link", ""))
    return [role["name"] for role in answer.json] + (_names(more[0], headers) if more else [])


def _held(d, user):
    return _ask(200, "GET", f"{d.root}/access?id={user}")["roles"]


def _move(d):
    name, file = name_of(d), STACK / (name_of(d) + ".backup")
    for words in (("backup", file, "--directory", name), ("directory", "remove", name),
                  ("directory", "load", name, file)):
        subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", *words, "--socket",
                        STACK / "node-1/raft.sock"], check=True)


def test_no_token_sees_or_gives_the_role_of_another_customer(d):
    other, support = Directory("other"), _token(role="support")
    link, group = _token(role="setup", directory=name_of(d), may_map=True), d.group()
    _create(other.root, "_secret")
    _create("/directories/default", "_secret")
    made = request("POST", d.root + "/roles", {"name": "_p:mine"}, support)
    same(made.headers["Location"], d.root + "/roles/_p:mine")
    for token in link, d.bearer:
        same(_names(d.root + "/roles", token), ["_p:mine"])
        for path in other.root + "/roles", other.root + "/roles/_secret", d.root + "/roles/_secret":
            _ask(404, "GET", path, None, token)
        _ask(403, "POST", d.root + "/roles", {"name": "_more"}, token)
        _ask(403, "DELETE", d.root + "/roles/_p:mine", None, token)
    for token in link, None:
        same(_names("/roles", token), [])
        assert "`_secret`" in _map(422, d, group, ["_secret"], token)["detail"]
    _map(200, d, group, ["_p:mine"], link)
    _ask(422, "PATCH", d.root, {"default_role": "_p:mine"})
    for root, name in ("", "_a"), (d.root, "admin"), (d.root, "_"):
        _ask(422, "POST", root + "/roles", {"name": name})
    _ask(400, "DELETE", d.root + "/roles/_p:mine?unmap=1")
    _ask(204, "DELETE", d.root + "/roles/_p%3Amine?unmap=true", None, support)


def test_a_role_that_is_created_again_gives_nothing(d):
    _ask(200, "PATCH", d.root, {"match": "externalId"})
    _create(d.root, "_a", "_b")
    user, role = d.user(externalId="u"), d.root + "/roles/_a"
    for key in "xy":
        _map(200, d, group := d.group(user, name=key * 2, externalId=key), ["_a", "_b"])
    d.delete(group)
    _move(d)
    assert "unmap" in _ask(409, "DELETE", role)["detail"]
    for frozen, status in (True, 429), (False, 204):
        _ask(200, "PATCH", d.root, {"frozen": frozen})
        _ask(status, "DELETE", role + "?unmap=true")
    [record] = _ask(200, "GET", f"/audit?directory={name_of(d)}&order=desc&limit=1")["records"]
    same((record["action"], record["before"]["unmap"]), ("role.deleted", True))
    _create(d.root, "_c", "_a")
    d.group(user, name="yy", externalId="y")
    same([mapping["roles"] for mapping in _ask(200, "GET", d.root + "/mappings")], [["_b"]] * 2)
    same(_held(d, user), ["_b"])


def test_the_longest_list_passes_everywhere(d):
    common = [f"{'0z'[n % 2]}{n:062}" for n in range(64)]
    own = [f"_{n:031}" for n in range(256)]
    _create("", *common)
    _create(d.root, *own[:0:-1])
    assert "8192" in _ask(409, "POST", d.root + "/roles", {"name": "_" * 33})["detail"]
    _create(d.root, own[0])
    assert "256" in _ask(409, "POST", d.root + "/roles", {"name": "_x"})["detail"]
    same(_names(d.root + "/roles?limit=100"), own)
    names, receiver = sorted(common + own), Receiver()
    user = d.user(title="t" * 32000)
    inner = d.group(user)
    _map(422, d, inner, own[:65])
    for n in range(5):
        _map(200, d, d.group(inner, name=f"n{n}"), names[n::5])
    _move(d)
    same(_held(d, user), names)
    with Endpoint(receiver.url, d, sync=True) as endpoint:
        _ask(202, "POST", endpoint.path + "/sync")
        synced = wait_until(lambda: [one for post in receiver.posts[:]
                                     if post.json["type"] == "sync.page"
                                     for one in post.json["data"]["users"]])
        same(synced[0]["roles"], names)
        _ask(204, "DELETE", f"{d.root}/roles/{own[0]}?unmap=true")
        posted = wait_until(lambda: [post.json for post in receiver.posts[:]
                                     if post.json["type"] == "user.roles_changed"])
    for event in posted[-1], events(d.root, type="user.roles_changed")[0][-1]:
        same(event["data"]["previous_roles"], names)
        same(event["data"]["roles"], [name for name in names if name != own[0]])
    d.delete(inner)
    [lost] = [one for one in _ask(200, "GET", d.root)["warnings"] if one["kind"] == "roles_lost"]
    same(lost["roles"], sorted(common))
