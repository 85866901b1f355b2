"""The routes of a source, as a connector uses them. The other tests run the real connector."""
import os
import subprocess
import time
from unittest.mock import patch

import pytest

from google_mock import Google
from harness import up
from scim import FRONT, refs, request, same
from vendor import ask, bearer, configure, fitting, shown
from webhooks import name_of

GOOGLE = {"type": "google", "admin": "it@acme.example"}
LDAP = {"type": "ldap", "every": 600}


@pytest.fixture
def google(cluster):
    with Google(cluster) as mock, patch.dict(os.environ, mock.environment):
        yield mock


def _begin(d):
    configure(d, match="externalId")
    return fitting("Run", ask(201, "POST", d.root + "/source/runs", LDAP, d.bearer))["run"]


def _report(d, **report):
    ask(204, "PUT", f"{d.root}/source/runs/{_begin(d)}", report, d.bearer)


def _source(d, *members):
    source = fitting("Source", ask(200, "GET", d.root + "/source"))
    return [source[member] for member in members]


def _warned(d):
    """The list of directories and the metric must agree."""
    states = [one["state"] for one in shown(d, "warnings")[0] if one["kind"] == "source"]
    listed = [one["name"] for one in ask(200, "GET", "/directories?warnings=true")]
    same(name_of(d) in listed, bool(states))
    metrics = request("GET", "/metrics", port=FRONT + 1).body.decode()
    assert f'_warnings{{kind="source"}} {len(listed)}\n' in metrics
    return states


def test_only_the_current_run_writes(d):
    def write(status, number, members=0):
        body = {"displayName": str(time.time_ns()), "members": refs(*map(str, range(1, members)))}
        d.send(status, "POST", "/Groups", body, {"Rollcall-Run": str(number)})

    write(412, 1)
    old, new = _begin(d), _begin(d)
    for members in 0, 30000:  # The second takes several entries.
        write(412, old, members)
        write(201, new, members)
    for number in 0, "x", "1 2":
        write(400, number)
    for status, number in (412, old), (204, new), (412, new):
        ask(status, "PUT", f"{d.root}/source/runs/{number}", {"written": 2}, d.bearer)
    write(412, new)
    same([d.read("/Groups")["totalResults"], _source(d, "counts")[0]["written"]], [2, 2])


def test_a_hold_is_shown_and_approved_once(d):
    ann = d.user("ann", externalId="a", displayName='"' * 500)
    group, link = d.group(ann, name="é" * 200), bearer(d, "setup")
    held = {"id": "a" * 32, "users": 1, "groups": 1, "memberships": 5000}
    _report(d, held=held | {"items": [ann, group] + [f"{group}:{ann}"] * 998})
    _report(d, error="The server is down.")
    same([_source(d, "state", "held"), _warned(d)], [["held", held], ["held"]])
    member, named = {"id": ann, "displayName": '"' * 128}, {"id": group, "displayName": "é" * 128}
    same(fitting("HeldRemovals", ask(200, "GET", d.root + "/source/held", None, link)),
         {"id": held["id"], "users": [member | {"userName": "ann"}], "groups": [named],
          "memberships": [{"group": named, "member": member}] * 998})
    ask(409, "POST", d.root + "/source/run", {"approve": "b" * 32}, link)
    ask(202, "POST", d.root + "/source/run", {"approve": held["id"]}, link)
    same(_source(d, "approved", "requested"), [held["id"], True])
    _report(d)
    same([_source(d, "state", "approved", "requested"), _warned(d)], [["ok", None, False], []])
    _report(d, error="The server is down.")
    same(_warned(d), ["failing"])
    ask(409, "DELETE", d.root + "/warnings/source")
    ask(204, "DELETE", d.root + "/source", None, link)
    same(_warned(d), [])
    records = ask(200, "GET", "/audit?directory=" + name_of(d))["records"][-3:]
    same([[one["action"], one["actor"]] for one in records],
         [["source.created", "idp"], ["source.approved", "setup"], ["source.deleted", "setup"]])
    same(records[1]["after"]["held"], held)


def test_a_memo_is_opaque_and_ends_with_its_source(d):
    memo = "\1" * 1020 + 'é"\n'
    for report, stored in (({}, None), ({"memo": memo}, memo), ({"error": "It is down."}, memo),
                           ({"memo": None}, None), ({"memo": "a"}, "a")):
        _report(d, **fitting("RunReport", report))
        same(_source(d, "memo"), [stored])
    ask(204, "DELETE", d.root + "/source")
    same(fitting("NoSource", ask(404, "GET", d.root + "/source"))["memo"], None)


def test_each_role_gets_its_part(d):
    path = f"/source/runs/{_begin(d)}"
    requests = [("GET", "/source", None), ("GET", "/source/held", None), ("PUT", "/source", GOOGLE),
                ("POST", "/source/run", None), ("POST", "/source/runs", LDAP), ("PUT", path, {}),
                ("PUT", path + "/workspace", {"id": "C1"}), ("DELETE", "/source", None)]
    for token, statuses in (
            (bearer(d, "read"), [200, 200] + [403] * 6),
            (bearer(None, "support"), [200, 200] + [403] * 6),
            (bearer(None, "write", directory="default"), [404] * 8),
            (bearer(None, "setup", directory="default"), [404] * 4 + [403] * 3 + [404]),
            (d.bearer, [200, 200, 403, 403, 201, 412, 403, 403]),
            (bearer(d, "setup"), [200, 200, 409, 202, 403, 403, 403, 204])):
        same([request(method, d.root + to, body, token).status for method, to, body in requests],
             statuses)


def test_too_many_runs_are_refused(d):
    _begin(d)
    answers = [request("POST", d.root + "/source/run") for _ in range(60)]
    same([one.status for one in answers[:19]], [202] * 19)
    assert any(one.status == 429 and one.headers["Retry-After"] for one in answers)


def test_an_erasure_reaches_the_error(d):
    ann = d.user("ann", externalId="a")
    _report(d, error="ann was refused", refused=1, held={"id": "a", "items": [ann]})
    ask(204, "DELETE", f"{d.root}/users/{ann}?erase=true")
    assert "ann" not in str([_source(d, "error"), ask(200, "GET", d.root + "/source/held")])


def _load_again(d):
    ctl = [os.environ["ROLLCALL_BIN"] + "/rollcallctl", "--socket", os.environ["N"] + "/raft.sock"]
    name, file = name_of(d), f"{os.environ['D']}/{time.time_ns()}.backup"
    subprocess.run(ctl + ["backup", file, "--directory", name], check=True, capture_output=True)
    ask(204, "DELETE", f"{d.root}?confirm={name}")
    subprocess.run(ctl + ["directory", "load", name, file], check=True, capture_output=True)


def test_a_moved_source_goes_on_and_a_restored_one_waits(d):
    _report(d, error='"' * 1000, memo="m" * 1024,
            held={"id": "a", "items": [f"g{2**52}:g{2**52}"] * 1000})
    for frozen in True, False:
        old = _begin(d)
        configure(d, frozen=frozen)
        answer = ask(429 if frozen else 202, "POST", d.root + "/source/run")
        assert not frozen or answer["reason"] == "frozen", answer
        _load_again(d)
        same(_source(d, "state", "paused", "running"),
             ["held" if frozen else "failing", not frozen, False])
        same([_source(d, "memo"), _source(d, "held")[0]["id"]], [["m" * 1024], "a"])
        assert "source" in [one["kind"] for one in shown(d, "warnings")[0]]
    ask(409, "POST", d.root + "/source/runs", LDAP, d.bearer)
    ask(409, "POST", d.root + "/source/run", None, bearer(d, "setup"))
    ask(202, "POST", d.root + "/source/run")
    assert _begin(d) > old

    _load_again(d)
    same(_source(d, "paused"), [True])
    ask(204, "DELETE", d.root + "/source", None, bearer(d, "setup"))
    _begin(d)
    same(_source(d, "paused", "running"), [False, True])


def test_wrong_requests_name_their_fault(d):
    configure(d, match="userName")
    missing = fitting("NoSource", ask(404, "GET", d.root + "/source"))
    same([missing["google"], missing["match"]], [False, "userName"])
    assert "externalId" in ask(409, "POST", d.root + "/source/runs", LDAP)["detail"]
    assert "ROLLCALL_GOOGLE_KEY_FILE" in ask(409, "PUT", d.root + "/source", GOOGLE)["detail"]
    for method, path, body, member, values in (
            ("PUT", "", GOOGLE, "type", ["ldap", "none", None, 1]),
            ("PUT", "", GOOGLE, "admin", ["", "it", None, "a@b.c\n", "a" * 9000]),
            ("PUT", "", GOOGLE, "groups", ["a@b.c", [1], [""], ["a@b.c d@e.f"], ["a@b.c"] * 501,
                                           ["a@b.c"] * 5000]),
            ("PUT", "", GOOGLE, "proof", ["mine"]),
            ("POST", "/run", {}, "approve", ["", 7]),
            ("POST", "/runs", LDAP, "type", ["google"]),
            ("POST", "/runs", LDAP, "every", [0, "1", 2**40]),
            ("PUT", "/runs/1", {}, "error", ["a\nb", "a" * 1001]),
            ("PUT", "/runs/1", {}, "memo", [1, "", "a" * 1025]),
            ("PUT", "/runs/1", {}, "held", [1, {}, {"id": "a", "users": -1}, *(
                {"id": "a", "items": items} for items in (["7:7"], ["g1:"], [7], ["7"] * 1001))])):
        for value in values:
            problem = ask(422, method, f"{d.root}/source{path}", body | {member: value})
            assert member in problem["detail"], problem


def test_only_administrators_and_links_see_the_proof(d, google):
    """This test comes last, because it switches Google on."""
    up()
    configure(d, match="userName")
    assert "externalId" in ask(409, "PUT", d.root + "/source", GOOGLE)["detail"]
    configure(d, match="externalId")
    retried = bearer(d, "setup") | {"Rollcall-Request-Id": "7" * 32}
    proof = fitting("Source", ask(200, "PUT", d.root + "/source", GOOGLE, retried))["proof"]
    same(ask(200, "PUT", d.root + "/source", GOOGLE, retried)["proof"], proof)
    tokens = [d.bearer, *(bearer(None, role) for role in ("read", "support", "admin"))]
    same([ask(200, "GET", d.root + "/source", None, token)["proof"] for token in tokens],
         [None, None, None, proof])
    assert proof not in str(ask(200, "GET", "/audit"))
    ask(204, "DELETE", d.root + "/source")
    assert ask(200, "PUT", d.root + "/source", GOOGLE)["proof"] != proof
    ask(204, "DELETE", d.root + "/source")
