"""The catalogue of roles, mappings and the default role."""
import os
import re
import subprocess

from scim import Directory, request, same

CTL = os.environ["ROLLCALL_BIN"] + "/rollcallctl"
STACK = os.environ["D"]


def _ask(status, *what):
    answer = request(*what)
    assert answer.status == status, (what, answer.status, answer.json)
    return answer.json


def _create(*names):
    for name in names:
        _ask(201, "POST", "/roles", {"name": name})


def _map(status, d, group, roles, headers=None):
    return _ask(status, "PUT", f"{d.root}/mappings/{group}", {"roles": roles}, headers)


def _pages(path):
    answer = request("GET", path)
    more = re.findall("<(.*)>", answer.headers.get("Link", ""))
    return answer.json + (_pages(more[0]) if more else [])


def _ctl(code, *words):
    done = subprocess.run([CTL, *words, "--socket", STACK + "/node-1/raft.sock"],
                          capture_output=True, text=True)
    assert done.returncode == code, done
    return done


def _save(name, file):
    """Returns the number of rows in the backup."""
    _ctl(0, "backup", file, "--directory", name)
    return int(re.search(rb" rows=(\d+)", subprocess.check_output([CTL, "check", file]))[1])


def test_the_largest_catalogue_and_mappings_are_listed(d):
    names = [f"{number:063}" for number in range(64)]
    _create(*reversed(names))
    _ask(409, "POST", "/roles", {"name": "more"})
    _ask(200, "PATCH", "/roles/" + names[0], {"display_name": '"' * 255, "description": '"' * 512})
    same([role["name"] for role in _pages("/roles?limit=7")], names)
    titles = ["x" * number + '"\x01€\\' * 900 for number in range(20)]
    for title in titles:
        same(_map(200, d, d.group(name=title), names[1::2] + names[::2])["roles"], names)
    for query in "", "?limit=17":
        for found, title in zip(_pages(f"{d.root}/mappings{query}"), titles, strict=True):
            assert title.startswith(found["displayName"]) and len(found["displayName"]) > 300
    same(request("GET", d.root + "/mappings?count=true").headers["Rollcall-Total"], "20")
    same(_pages("/mappings") + _pages(Directory("empty").root + "/mappings"), [])
    _ctl(0, "directory", "remove", d.root.split("/")[-1])
    for name in names:
        _ask(204, "DELETE", "/roles/" + name)


def test_bad_input_is_named(d):
    _create("org:a")
    group = d.group()
    for name in "", "A", "a b", "..", "a\0", "a" * 64, 7, None:
        assert _ask(422, "POST", "/roles", {"name": name})["detail"].startswith("name:")
        assert _map(422, d, group, ["org:a", name])["detail"].startswith("roles:")
    for roles in None, "org:a", {}, [["org:a"]], ["org:a" + "\n" * 99]:
        _map(422, d, group, roles)
    for body in {"name": "b"}, {"description": "\n"}, {"description": "é" * 257}, {"title": "x"}:
        _ask(422, "PATCH", "/roles/org%3Aa", body)
    assert "`ghost`" in _map(422, d, group, ["org:a", "ghost"])["detail"]
    assert "`ghost`" in _ask(422, "PATCH", d.root, {"default_role": "ghost"})["detail"]
    _ask(422, "POST", "/directories", {"name": "new", "default_role": "ghost"})
    _ask(422, "POST", "/tokens", {"name": "x", "role": "read", "may_map": True})
    _ask(400, "GET", d.root + "/mappings?after=1")
    for other in "g99", d.user():
        _map(404, d, other, ["org:a"])
    for path in "/roles/ghost", "/roles/A", "/roles/" + "a" * 99, f"{d.root}/mappings/{group}":
        _ask(404, "GET", path)
        _ask(404, "DELETE", path)


def test_a_link_maps_a_group_and_the_role_is_then_in_use(d):
    _create("used")
    name, group = d.root.split("/")[-1], d.group(*d.users(2), d.group(name="inner"))
    secret = _ctl(0, "directory", "link", name, "--may-map").stdout.split("#")[1].strip()
    link = {"Authorization": "Bearer " + secret}
    same(_ask(200, "GET", "/whoami", None, link)["may_map"], True)
    assert "used" in [role["name"] for role in _ask(200, "GET", "/roles", None, link)]
    assert "may_map" in _map(403, d, group, ["used"], d.bearer)["detail"]
    mapped = _map(200, d, group, ["used", "used"], link)
    version = mapped.pop("version")
    same(mapped, {"group": group, "roles": ["used"]})
    d.patch(group, ("replace", "displayName", "cooks"))
    [listed] = _ask(200, "GET", d.root + "/mappings", None, link)
    same(listed, {"group": group, "displayName": "cooks", "members": 3, "users": 2, "groups": 1,
                  "active_users": 2, "roles": ["used"], "version": version})
    assert name in _ask(409, "DELETE", "/roles/used")["detail"]
    d.delete(group)
    _ask(204, "DELETE", "/roles/used")


def test_a_frozen_directory_keeps_its_roles(d):
    _create("cold")
    group, key = d.group(), {"Idempotency-Key": "k"}
    _ask(200, "PATCH", d.root, {"frozen": True})
    _map(429, d, group, ["cold"])
    _ask(429, "PATCH", d.root, {"default_role": "cold"}, key)
    _ask(200, "PATCH", d.root, {"default_role": None})
    _ask(200, "PATCH", d.root, {"frozen": False})
    _ask(200, "PATCH", d.root, {"default_role": "cold"}, key)


def test_a_load_names_the_missing_roles_and_then_brings_the_mappings(d):
    _create("kept", "x", "y", "unused")
    name, file = d.root.split("/")[-1], STACK + "/one.backup"
    groups = [d.group(d.group(d.user(title), name=title * 2), name=title) for title in "ab"]
    same(_ask(200, "GET", d.root)["default_role"], None)
    _ask(200, "PATCH", d.root, {"default_role": "x"})
    link = _ask(201, "POST", "/tokens",
                {"name": "it", "role": "setup", "directory": name, "may_map": True})["token"]
    rows = _save(name, file + ".unmapped")
    for group in groups:
        _map(200, d, group, ["kept", "y"])
    before = _pages(d.root + "/mappings")
    same(_save(name, file), rows + 2 + 6)  # A restore needs the mappings and the grants.
    _ctl(0, "directory", "remove", name)
    for role in "x", "y", "unused":
        _ask(204, "DELETE", "/roles/" + role)
    same(re.findall(r" role=(\S+)", _ctl(1, "directory", "load", name, file).stderr), ["x", "y"])
    _ask(404, "GET", d.root)
    _create("y", "x")  # They swap their slots.
    _ctl(0, "directory", "load", name, file)
    same(_ask(200, "GET", d.root + "/mappings", None, {"Authorization": "Bearer " + link}), before)
    same(_ask(200, "GET", d.root)["default_role"], "x")
    same(_ask(200, "GET", d.root + "/access?userName=a")["roles"], ["kept", "y"])
    for role in "xy":
        _ask(409, "DELETE", "/roles/" + role)
