"""What workers note about lookups and refused writes, and the warnings that follow."""
import time
from datetime import datetime, timedelta, timezone

import pytest

from harness import down, shell
from scim import patch_body, request, same
from waiting import wait_until

pytestmark = pytest.mark.slow

WORKERS = 2
CTL = "$ROLLCALL_BIN/rollcallctl --socket $D/node-1/raft.sock"


@pytest.fixture(scope="module", autouse=True)
def no_file_has_a_strangers_hint_afterwards(cluster):
    yield
    down()
    shell("grep -rla caraway $D", code=1)


def _name(d):
    return d.root.split("/")[-1]


def _people(d, *names):
    same(request("PATCH", d.root, {"match": "externalId"}).status, 200)
    return [d.user(name, externalId="key-" + name, emails=[{"value": name + "@x.org"}])
            for name in names]


def _token(role, d=None, **more):
    made = request("POST", "/tokens", {"name": role, "role": role, "directory": d and _name(d)}
                   | more).json
    return made["id"], {"Authorization": "Bearer " + made["token"]}


def _ask(d, query, bearer=None):
    return request("GET", f"{d.root}/access?{query}", headers=bearer)


def _misses(d):
    return sorted([one["key"], one["user"]] for one in request("GET", d.root + "/sign-ins").json)


def _warning(d, kind, *details):
    return [one[detail] for one in request("GET", d.root).json["warnings"] if one["kind"] == kind
            for detail in details]


def _reports(d):
    return {(one["reason"], one["user"]): one["count"]
            for one in request("GET", d.root + "/sign-ins").json if one["key"] == ""}


def _move(d):
    shell(f"{CTL} backup --directory {_name(d)} $D/moved")
    shell(f"{CTL} directory remove {_name(d)} </dev/null")
    shell(f"{CTL} directory load {_name(d)} $D/moved && rm $D/moved")


def _await_refusals(d, count):
    wait_until(lambda: len(request("GET", d.root + "/refusals").json) == count)


def test_misses_warn_until_one_is_found(d):
    ann, bob = _people(d, "ann", "bob+1")
    same(request("GET", d.root).json["sign_ins"], {"last_found": None, "last_missed": None})
    for _, bearer in (_token("setup", d, may_map=True), _token("support"),
                      _token("write", name="console-session")):
        same(_ask(d, "externalId=key-ann", bearer).status, 200)
    same([_ask(d, query).status for query in (
        "userName=ann", f"id={ann}", "externalId=caraway&hint=caraway@x.org",
        "externalId=guid&hint=ANN%40x.org", "externalId=key-ann&hint=bob+1@x.org")],
        [200, 200, 404, 404, 200])
    wait_until(lambda: _misses(d) == [["guid", ann], ["key-ann", bob]])
    same(_warning(d, "keys", "cause", "users"), ["sign_ins", 2])
    same(request("GET", d.root).json["sign_ins"]["last_found"], None)
    _ask(d, "email=ann@x.org&hint=caraway@x.org")
    wait_until(lambda: request("GET", d.root).json["sign_ins"]["last_found"])
    same(_warning(d, "keys", "users"), [])
    shell(f"{CTL} directory list | grep 'directory={_name(d)} .* last_found_ms=[1-9]'")
    same(request("DELETE", f"{d.root}/users/{ann}?erase=true").status, 204)
    same(_misses(d), [])


def test_a_release_clears_them_with_those_under_way(d):
    _people(d, "ann")
    _ask(d, "externalId=guid&hint=ann@x.org")
    wait_until(lambda: _warning(d, "keys", "users"))
    _ask(d, "externalId=key-ann")
    after = request("POST", d.root + "/release-keys").json
    same([after["warnings"], after["sign_ins"]["last_missed"], _misses(d)], [[], None, []])
    _ask(d, "externalId=guid&hint=ann@x.org")
    wait_until(lambda: _misses(d))
    same(request("GET", d.root).json["sign_ins"]["last_found"], None)


def test_no_hint_changes_the_answer(d):
    _people(d, "ann+1", "bob")
    for query in ("email=ann+1@x.org", "externalId=key-bob", "externalId=none", "id=1"):
        plain = _ask(d, query)
        for hint in ("", "%", "%ff%00", "a%20b", "caraway" * 2000, "a&hint=b", "bob@x.org"):
            answer = _ask(d, f"hint={hint}&{query}")
            same([answer.status, answer.json | {"sequence": 0}],
                 [plain.status, plain.json | {"sequence": 0}])


def test_a_flood_adds_few_entries(d):
    (ann,) = _people(d, "ann")
    began, first = time.monotonic(), _ask(d, "id=1")
    for number in range(300):
        _ask(d, f"externalId={number}&hint=ann@x.org")
    wait_until(lambda: ["299", ann] in _misses(d) and len(_misses(d)) == 50)
    entries = int(_ask(d, "id=1").headers["Raft-Index"]) - int(first.headers["Raft-Index"])
    assert entries <= WORKERS * (time.monotonic() - began + 1) + 6, entries  # and announcements


def test_reports_are_listed_in_a_rehearsal_and_warn_once_live(d):
    same(request("PATCH", d.root, {"match": "externalId", "live": False}).status, 200)
    for query in "missed=no_claim", "missed=no_claim&hint=caraway@x.org", "missed=other_issuer":
        same(_ask(d, query).status, 204)
    wait_until(lambda: _reports(d) == {("no_claim", ""): 2, ("other_issuer", ""): 1})
    (ann,) = _people(d, "ann")
    _ask(d, "missed=no_claim&hint=ann@x.org")
    wait_until(lambda: ("no_claim", ann) in _reports(d))
    shown = request("GET", d.root).json
    assert shown["sign_ins"]["last_missed"] and not shown["warnings"], shown
    request("PATCH", d.root, {"live": True})
    same(_warning(d, "sign_ins", "reason", "users"), ["no_claim", 1])
    events = d.root + "/events?type=directory.warning"
    (event,) = wait_until(lambda: request("GET", events).json["events"])
    same(event["data"]["warning"]["kind"], "sign_ins")
    _ask(d, "externalId=key-ann&hint=ann@x.org", _token("support", name="application")[1])
    wait_until(lambda: not _warning(d, "sign_ins", "users"))


def test_a_report_has_a_reason_and_no_key(d):
    for query in ("missed=", "missed=luck", "missed=no_claim&missed=no_claim",
                  "missed=no_claim&externalId=a", "missed=no_claim&id=1"):
        answer = _ask(d, query)
        same([answer.status, answer.json["detail"][:8]], [400, "`missed`"])
    same(request("GET", "/directories/none/access?missed=no_claim").status, 404)


def test_a_mapping_link_dismisses_only_its_own_sign_ins(d):
    _people(d, "ann")
    _ask(d, "missed=other_issuer&hint=ann@x.org")
    wait_until(lambda: _warning(d, "sign_ins", "users"))
    _, link = _token("setup", d, name="mapper", may_map=True)
    own = d.root + "/warnings/sign_ins"
    for path, bearer, status in ((own, _token("setup", d)[1], 403), (own, d.bearer, 403),
                                 (d.root + "/warnings/keys", link, 403),
                                 ("/warnings/sign_ins", link, 404), (own, link, 204),
                                 (own, _token("support", name="desk")[1], 204)):
        same(request("DELETE", path, headers=bearer).status, status)
    same(_warning(d, "sign_ins", "users"), [])


def test_a_flood_of_reports_adds_few_entries_and_one_row(d):
    _people(d)
    began, first = time.monotonic(), _ask(d, "id=1")
    for number in range(300):
        _ask(d, f"missed=no_claim&hint=caraway{number}@x.org")
    wait_until(lambda: _reports(d) == {("no_claim", ""): 300})
    entries = int(_ask(d, "id=1").headers["Raft-Index"]) - int(first.headers["Raft-Index"])
    assert entries <= WORKERS * (time.monotonic() - began + 1) + 6, entries  # and announcements


def test_reports_move_and_a_release_clears_them(d):
    (ann,) = _people(d, "ann")
    reports = {("no_claim", ann): 1, ("other_issuer", ""): 1}
    _ask(d, "missed=no_claim&hint=ann@x.org")
    _ask(d, "missed=other_issuer")
    wait_until(lambda: _reports(d) == reports)
    (since,) = _warning(d, "sign_ins", "since")
    _move(d)
    assert _reports(d) == reports, _reports(d)
    same(_warning(d, "sign_ins", "since"), [since])
    request("POST", d.root + "/release-keys")
    same([_reports(d), _warning(d, "sign_ins", "since")], [{}, []])


def test_an_invalid_name_is_explained(d):
    _, reader = _token("read", name="misnamed")
    for path in "/directories/Ab_9", "/directories/Ab_9/access?id=1", "/directories/-a/users":
        for bearer in None, reader, d.bearer:
            for method in "GET", "DELETE":
                answer = request(method, path, headers=bearer)
                assert answer.status in (403, 404), answer.status
                assert "1 to 63 lower-case letters" in answer.json["detail"], (path, answer.json)
    assert "role admin" in request("DELETE", d.root, headers=reader).json["detail"]


def test_only_a_providers_refusals_warn(d):
    ids = _people(d, *"abcdefg")
    soon = (datetime.now(timezone.utc) + timedelta(seconds=2)).isoformat()
    _, expired = _token("write", d, name="expired", expires=soon)
    number, revoked = _token("write", d)
    request("DELETE", f"/tokens/{number}")
    bad = patch_body(("replace", "active", "?"))
    d.send(400, "PATCH", f"/Users/{ids[0]}", bad, _token("admin")[1])
    d.send(403, "DELETE", f"/Users/{ids[0]}", None, _token("support")[1])
    d.send(403, "DELETE", f"/Users/{ids[0]}", None, _token("read", d)[1])
    d.send(400, "PATCH", f"/Users/{ids[1]}", bad)
    d.patch(ids[1], ("replace", "active", True))
    _await_refusals(d, 2)  # The failures of staff are only in the access log.
    same(_warning(d, "refused", "users"), [])

    wait_until(lambda: request("GET", "/whoami", headers=expired).status == 401)
    d.send(401, "DELETE", f"/Users/{ids[2]}", None, expired)
    d.send(401, "DELETE", f"/Users/{ids[3]}", None, revoked)
    d.send(404, "DELETE", f"http://host{d.root * 4}/scim/v2/Users/{ids[4]}")
    same(request("DELETE", f"/scim/v2/Users/{ids[5]}", headers=d.bearer).status, 404)
    d.send(400, "PATCH", f"/Users/{ids[6]}", bad)
    _await_refusals(d, 7)
    same(_warning(d, "refused", "users", "groups"), [5, 0])
    d.delete(ids[2])
    d.patch(ids[3], ("replace", "active", True))
    same(_warning(d, "refused", "users"), [3])
    same(request("DELETE", d.root + "/warnings/refused").status, 204)
    same(_warning(d, "refused", "users"), [])


def test_an_ignored_removal_of_a_key_is_listed(d):
    ann, bob = _people(d, "ann", "bob")
    d.put(ann, {"userName": "ann"})
    same(d.put(bob, {"userName": "bob", "externalId": None})["externalId"], "key-bob")
    (one,) = wait_until(lambda: request("GET", d.root + "/refusals").json)
    same([one["subject"], one["status"], one["detail"][:11]], ["bob", 200, "externalId:"])


def test_evidence_moves_with_its_directory(d):
    def shown():
        return [request("GET", d.root).json["sign_ins"], _misses(d), _warning(d, "keys", "since"),
                _warning(d, "refused", "since")]

    (ann,) = _people(d, "ann")
    _ask(d, "externalId=guid&hint=ann@x.org")
    d.send(409, "PUT", f"/Users/{ann}", {"userName": "ann", "externalId": "guid"})
    wait_until(lambda: all(shown()))
    before = shown()
    _move(d)
    same(shown(), before)
    d.delete(ann)
    same(shown()[2:], [[], []])
