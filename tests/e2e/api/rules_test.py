"""Rules that give roles by an attribute."""
import json
import os
import subprocess

import pytest

from scim import Directory, request, same
from vendor import access, ask, bearer, configure, fitting, now, record, shown, told

ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"


@pytest.fixture(scope="module", autouse=True)
def catalogue(cluster):
    for role in "editor", "viewer", "moved":
        ask(201, "POST", "/roles", {"name": role})


def _rule(value, attribute="title", roles=("editor",)):
    return {"attribute": attribute, "value": value, "roles": list(roles)}


def _put(d, rules, status=200, headers=None):
    return ask(status, "PUT", d.root + "/rules", {"rules": rules}, headers)


def _patch(d, user, op, path, value):
    answer = request("PATCH", f"{d.root}/scim/v2/Users/{user}",
                     {"Operations": [{"op": op, "path": path, "value": value}]}, d.bearer)
    assert answer.status in (200, 204), answer.json


def _ctl(*words):
    return subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", *words, "--socket",
                           os.environ["D"] + "/node-1/raft.sock"], capture_output=True, text=True)


def test_a_rule_gives_roles_and_is_audited(d):
    rules = [_rule("Ärztin"), _rule("IT", ENTERPRISE + ":department", ["viewer"])]
    ann = d.user("ann", title="äRZTIN", **{ENTERPRISE: {"department": "it"}})
    bob = d.user("bob", title="editor", userType="Ärztin")
    same(fitting("Rules", _put(d, rules, 200, bearer(d, "setup", may_map=True))), {"rules": rules})
    same([access(d, id=ann)[key] for key in ("roles", "rules")], [["editor", "viewer"], rules])
    same([access(d, id=bob).get(key) for key in ("roles", "rules")], [[], None])
    same(ask(200, "GET", Directory("apart").root + "/rules"), {"rules": []})
    since = now(d)
    _patch(d, ann, "replace", "title", "Porter")
    same(told(d, since), [("user.updated", ann), ("user.roles_changed", ann)])
    same([(one["kind"], one["roles"]) for one in shown(d, "warnings")[0]],
         [("roles_lost", ["editor"])])
    _put(d, [changed := _rule("Ärztin", roles=["viewer"])])
    records = ask(200, "GET", "/audit?directory=" + d.root.split("/")[-1])["records"]
    same([(one["action"], one["before"], one["after"]) for one in records[-3:]],
         [("rule.created", None, rules[1]), ("rule.updated", rules[0], changed),
          ("rule.deleted", rules[1], None)])


def test_bad_input_is_named_and_changes_nothing(d):
    _put(d, kept := [_rule("kept")])
    for words, rules in [
            ("array", None), ("array", {}), ("rules[1]", [_rule("a"), 7]), ("`attribute`", [{}]),
            ("exactly", [_rule("a") | {"not": True}]),
            ("earlier", [_rule("ß"), _rule("SS", "TITLE")]),
            *(("`attribute`", [_rule("a", name)]) for name in (
                "", 1, "userName", "roles", "urn:a", "urn:a:", "urn:a:b.", "urn:a:b[c]",
                "urn:a:b.c.d", "urn:a:" + "b" * 999,
                "urn:ietf:params:scim:schemas:core:2.0:User:nickName")),
            *(("`value`", [_rule(value)]) for value in ("", None, 7, "a\0", "a" * 256, "a" * 9999)),
            *(("`roles`", [_rule("a", roles=roles)])
              for roles in ([], ["a b"], [1], map(str, range(65)))),
            ("ghost", [_rule("a", roles=["ghost"])]), ("256", [_rule(str(i)) for i in range(257)]),
            ("4 attributes", [_rule("a", f"urn:a:b{i}") for i in range(5)]),
            ("32768", [_rule(f"{i:255}") for i in range(200)])]:
        assert words in (detail := _put(d, rules, 422)["detail"]), (words, detail)
    for token in bearer(d, "write"), bearer(d, "setup"), bearer(None, "support"):
        _put(d, [], 403, token)
    configure(d, frozen=True)
    _put(d, [], 429)
    same(ask(200, "GET", d.root + "/rules"), {"rules": kept})


def test_the_largest_list_applies_and_moves_with_its_tag(d):
    name, file = d.root.split("/")[-1], os.environ["D"] + "/rules.backup"
    rules = [_rule(f"{i:0100}", "roles.value", ["moved"]) for i in range(256)]
    user = record(d, "ann", roles=[{"value": rule["value"]} for rule in rules], title="t" * 3600)
    first = {"If-Match": request("GET", d.root + "/rules").headers["ETag"]}
    _put(d, rules, 200, first)
    tag = request("HEAD", d.root + "/rules", None, {"Accept-Encoding": "gzip"}).headers["ETag"]
    for words in ("backup", file, "--directory", name), ("directory", "remove", name):
        assert "rules" in ask(409, "DELETE", "/roles/moved")["detail"]
        same(_ctl(*words).returncode, 0)
    ask(204, "DELETE", "/roles/moved")
    assert "role=moved" in _ctl("directory", "load", name, file).stderr
    ask(201, "POST", "/roles", {"name": "moved"})
    same(_ctl("directory", "load", name, file).returncode, 0)
    same([access(d, id=user)[key] for key in ("roles", "rules")], [["moved"], rules])
    stale = request("PUT", d.root + "/rules", {"rules": []}, first)
    same([stale.status, stale.headers["ETag"]], [412, tag])
    _put(d, [], 200, {"If-Match": tag})
    same(access(d, id=user)["roles"], [])


def test_an_own_role_is_given_only_here_and_leaves_the_rules_with_unmap(d):
    ask(201, "POST", d.root + "/roles", {"name": "_own"})
    user = record(d, "ann", title="a")
    _put(d, rules := [_rule("a", roles=["_own", "editor"]), _rule("b", roles=["_own"])])
    _put(Directory("stranger"), rules, 422)
    same(access(d, id=user)["roles"], ["_own", "editor"])
    since = now(d)
    ask(409, "DELETE", d.root + "/roles/_own")
    ask(204, "DELETE", d.root + "/roles/_own?unmap=true")
    records = ask(200, "GET", "/audit?directory=" + d.root.split("/")[-1])["records"]
    same([one["action"] for one in records[-3:]], ["rule.updated", "rule.deleted", "role.deleted"])
    ask(201, "POST", d.root + "/roles", {"name": "_own"})
    same(told(d, since), [("user.roles_changed", user)])
    same(ask(200, "GET", d.root + "/rules"), {"rules": [_rule("a")]})
    same(access(d, id=user)["roles"], ["editor"])


@pytest.mark.usefixtures("cluster")
def test_a_rehearsal_shows_rules_and_gives_no_roles():
    d = Directory("rehearsal", match="externalId", live=False)
    user = record(d, "ann", title="Nurse", externalId="1")
    _put(d, rules := [_rule("Nurse")])
    same([access(d, id=user)[key] for key in ("roles", "rules")], [None, rules])
    configure(d, live=True)
    same(access(d, id=user)["roles"], ["editor"])


def test_entra_ids_add_warns_under_a_rule_on_roles(d):
    user, plain = d.user("ann"), [{"value": "Admin"}, {"value": "Reader"}]
    text = [{"value": json.dumps({"id": "1", "value": "Admin", "displayName": "Admin"})}]
    _put(d, [_rule("Admin")])
    _patch(d, user, "Add", "roles", text)
    _put(d, [_rule("Admin", "roles.value")])
    _patch(d, user, "add", "roles", plain)
    same(shown(d, "warnings"), [[]])
    for end in (lambda: ask(204, "DELETE", d.root + "/warnings/roles_kept"),
                lambda: _patch(d, user, "replace", "roles", plain), lambda: _put(d, [])):
        _patch(d, user, "Add", "roles", text)
        same([one["kind"] for one in shown(d, "warnings")[0]], ["roles_kept"])
        end()
        same(shown(d, "warnings"), [[]])
