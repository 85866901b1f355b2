"""Claims to domains: names, rights, limits, the audit log, deletion and moves."""
import os
import re
import subprocess
from typing import Any

import pytest

from scim import Directory, request, same
from webhooks import STACK, name_of

CHECK, VERIFY = {"checking": True}, {"verified": True}


def _ask(status: int, *what: Any) -> Any:
    answer = request(*what)
    assert answer.status == status, (what, answer.status, answer.json)
    return answer.json


def _token(**fields: Any) -> dict[str, str]:
    made = _ask(201, "POST", "/tokens", {"name": "t"} | fields)
    return {"Authorization": "Bearer " + made["token"]}


def _claim(d: Directory, name: str) -> str:
    _ask(201, "POST", d.root + "/domains", {"name": name})
    return f"{d.root}/domains/{name}"


def _ctl(*words: Any) -> str:
    command = [os.environ["ROLLCALL_BIN"] + "/rollcallctl", *words]
    return subprocess.run([*command, "--socket", STACK / "node-1/raft.sock"], check=True,
                          capture_output=True, text=True).stderr


def test_a_claim_has_a_random_record_and_cannot_be_repeated(d: Directory) -> None:
    name = ".".join(["a" * 63] * 3) + ".xn--p1ai"
    made = request("POST", d.root + "/domains", {"name": name})
    path, claim = made.headers["Location"], made.json
    same(path, f"{d.root}/domains/{name}")
    same(claim, {"name": name, "verified": False, "dns": "unchecked", "checking": False,
                 "created": claim["created"], "record_name": "_rollcall-challenge." + name,
                 "record_value": claim["record_value"],
                 "unicode_name": name.replace("xn--p1ai", "рф")})
    assert re.fullmatch("[0-9a-f]{32}", claim["record_value"])
    _ask(409, "POST", d.root + "/domains", {"name": name})
    same(_ask(200, "GET", d.root + "/domains"), [claim])
    _ask(204, "DELETE", path)
    _ask(404, "DELETE", path)
    _ask(404, "PATCH", path, CHECK)
    again = _ask(201, "POST", d.root + "/domains", {"name": name})
    assert again["record_value"] != claim["record_value"]


def test_a_wrong_request_is_told_its_cause(d: Directory) -> None:
    causes = {"Acme.test": "lower case", "acme": "two labels", "@acme.test": "email",
              "https://acme.test": "URL", "bücher.test": "Punycode", "*.acme.test": "wildcard",
              "acme.test.": "dot", "a..test": "dot", "-a.test": "hyphen", "a-.test": "hyphen",
              "a b.test": "only letters", "a_b.test": "only letters", "192.0.2.1": "IP address",
              "a" * 64 + ".test": "63 bytes", "a." * 100 + "b": "200 bytes",
              "a." * 5000 + "b": "200 bytes", "a.test\0": "name", "": "a domain", None: "a domain",
              7: "a domain"}
    for name, cause in causes.items():
        assert cause in _ask(422, "POST", d.root + "/domains", {"name": name})["detail"], name
    _ask(422, "POST", d.root + "/domains", {"name": "wrong.test"} | VERIFY)
    path = _claim(d, "wrong.test")
    for field, value in [("checking", False), ("verified", None), ("verified", "yes"),
                         ("dns", "found"), ("name", "other.test"), ("record_value", "0" * 32)]:
        assert field in _ask(422, "PATCH", path, {field: value})["detail"]


def test_a_full_directory_takes_100_claims(d: Directory) -> None:
    d.user()
    _ask(200, "PATCH", d.root, {"quota_bytes": 1})
    names = sorted(f"{'a.' * 95}n{number}.test" for number in range(100))
    for name in names:
        _claim(d, name)
    assert "100 domains" in _ask(409, "POST", d.root + "/domains", {"name": "more.test"})["detail"]
    same([claim["name"] for claim in _ask(200, "GET", d.root + "/domains")], names)


def test_links_and_support_claim_but_only_an_administrator_verifies(d: Directory) -> None:
    link = _token(role="setup", directory=name_of(d))
    stranger = _token(role="setup", directory=name_of(Directory("stranger")), may_map=True)
    refused = [(403, d.bearer), (403, _token(role="read")), (403, _token(role="write")),
               (404, stranger)]
    root, path = d.root + "/domains", d.root + "/domains/rights.test"
    for token in link, _token(role="support"):
        _ask(201, "POST", root, {"name": "rights.test"}, token)
        for body in VERIFY, VERIFY | CHECK, {"verified": False} | CHECK:
            _ask(403, "PATCH", path, body, token)
        _ask(403, "GET", path + "/holders", None, token)
        for status, other in refused:
            assert _ask(200, "PATCH", path, CHECK, token)["checking"]
            _ask(status, "PATCH", path, CHECK, other)
            _ask(status, "POST", root, {"name": "more.test"}, other)
            _ask(status, "DELETE", path, None, other)
            _ask(404 if other is stranger else 200, "GET", root, None, other)
        same([claim["verified"] for claim in _ask(200, "GET", root, None, token)], [False])
        _ask(204, "DELETE", path, None, token)
    assert _ask(200, "PATCH", _claim(d, "rights.test"), VERIFY, _token(role="admin"))["verified"]


def test_a_pending_check_is_not_written_again(d: Directory) -> None:
    path = _claim(d, "pressed.test")
    keys = [{"Idempotency-Key": str(number)} for number in range(40)]
    for presses in [{}] * 40, keys, [keys[0]] * 40:
        answers = [request("PATCH", path, CHECK, headers) for headers in presses]
        assert all(answer.json["checking"] for answer in answers)
        assert len({answer.headers["Raft-Index"] for answer in answers}) < 20, presses[1]


def test_checks_of_a_missing_claim_are_not_written(d: Directory) -> None:
    answers = [request("PATCH", d.root + "/domains/gone.test", CHECK) for _ in range(40)]
    assert all(answer.status == 404 for answer in answers)
    assert len({answer.headers["Raft-Index"] for answer in answers}) < 20


def test_the_audit_log_shows_verified_and_dns(d: Directory) -> None:
    path = _claim(d, "audited.test")
    _ask(200, "PATCH", path, VERIFY)
    _ask(200, "PATCH", path, VERIFY)
    _ask(204, "DELETE", path)
    new = {"name": "audited.test", "verified": False, "dns": "unchecked"}
    records = _ask(200, "GET", "/audit?directory=" + name_of(d))["records"]
    same([(record["action"], record.get("before"), record.get("after")) for record in records[-3:]],
         [("domain.created", None, new), ("domain.updated", new, new | VERIFY),
          ("domain.deleted", new | VERIFY, None)])


def test_a_frozen_directory_only_shows_its_domains(d: Directory) -> None:
    path = _claim(d, "frozen.test")
    _ask(200, "PATCH", path, CHECK)
    _ctl("directory", "freeze", name_of(d))
    _ask(429, "PATCH", path, CHECK)
    _ask(429, "DELETE", path)
    _ask(429, "POST", d.root + "/domains", {"name": "more.test"})
    same(len(_ask(200, "GET", d.root + "/domains")), 1)


def test_a_load_keeps_domains_verified_unless_they_are_taken(d: Directory) -> None:
    other, name, file = Directory("buyer"), name_of(d), STACK / "domains.backup"
    bought = _claim(other, "sold.test")
    for domain in "kept.test", "sold.test":
        _ask(200, "PATCH", _claim(d, domain), VERIFY)
    kept, sold = _ask(200, "GET", d.root + "/domains")
    _ask(200, "PATCH", bought, VERIFY)
    same(_ask(200, "GET", bought + "/holders"), [{"directory": name}])
    _ctl("backup", file, "--directory", name)
    _ctl("directory", "remove", name)
    same(_ask(200, "GET", bought + "/holders"), [])
    report = _ctl("directory", "load", name, file)
    same(re.findall(r"event=load_domain (\S+)", report), ["name=sold.test"])
    same(_ask(200, "GET", d.root + "/domains"), [kept, sold | {"verified": False, "dns": "taken"}])


@pytest.mark.parametrize("name, spelling", [
    ("xn--bcher-kva.example", "bücher.example"),
    ("mail.xn--strae-oqa.xn--p1ai", "mail.straße.рф"),
    ("plain.example", None),
    ("axn--b.example", None),
    ("xn--acme-ue8a.example", None),  # It begins with a Kelvin sign.
    ("xn--" + "\uff41cme".encode("punycode").decode() + ".example", None),  # a full-width a
    ("xn--" + "Ärger".encode("punycode").decode() + ".example", None),
    ("xn--" + "bu\u0308cher".encode("punycode").decode() + ".example", None),  # not composed
    ("xn--" + "a\u3002b".encode("punycode").decode() + ".example", None),  # a full stop
    ("xn--" + "\u13a0\u13a1".encode("punycode").decode() + ".example", None),  # Cherokee capitals
    ("xn--acme-0.example", None),
], ids=range(11))
def test_spelling_in_unicode_is_given_only_if_it_is_safe(d, name, spelling):
    same(_ask(201, "POST", d.root + "/domains", {"name": name}).get("unicode_name"), spelling)
    same([one.get("unicode_name") for one in _ask(200, "GET", d.root + "/domains")], [spelling])
