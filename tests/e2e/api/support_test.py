"""The role `support`, replicated and of the token file, and the members of set-up links."""
import os
import subprocess
from unittest.mock import patch

import pytest

import scim
from harness import draw_token, shell, up
from scim import same
from waiting import wait_until
from web import send
from webhooks import Receiver, head

pytestmark = pytest.mark.cluster(nodes=0)


@pytest.fixture(scope="module", autouse=True)
def file_token(cluster):
    """The token file's token for support. Requests without a token get that of its admin."""
    def as_admin(method, path, body=None, headers=None, port=scim.FRONT):
        return send(port, method, path, body, _bearer(admin) | (headers or {}))

    admin, support = draw_token("admin", "anna"), draw_token("support", "sue")
    up()
    with patch.object(scim, "request", as_admin):
        yield support


def _bearer(secret):
    return {"Authorization": "Bearer " + secret}


def _ask(status, *what):
    answer = scim.request(*what)
    assert answer.status == status, (what, answer.status, answer.json)
    return answer.json


@pytest.fixture
def supporters(file_token):
    made = _ask(201, "POST", "/tokens", {"name": "sue", "role": "support"})
    return _bearer(made["token"]), _bearer(file_token)


def test_support_connects_customers_and_touches_only_links(supporters):
    for name, sue in zip(("one", "two"), supporters):
        same(_ask(200, "GET", "/whoami", None, sue)["role"], "support")
        _ask(201, "POST", "/directories", {"name": name}, sue)
        body = {"name": "it", "role": "setup", "directory": name}
        link = _ask(201, "POST", "/tokens", body, sue)
        _ask(422, "POST", "/tokens", body | {"name": "rollcallctl"}, sue)
        _ask(204, "DELETE", f"/directories/{name}/warnings/restored", None, sue)
        for status in 204, 404:
            _ask(status, "DELETE", f"/tokens/{link['id']}", None, sue)
        same([one["actor"] for one in _ask(200, "GET", f"/audit?directory={name}")["records"]],
             ["sue"] * 3)
        for role, home in (("read", name), ("write", name), ("read", None), ("write", None),
                           ("support", None), ("admin", None)):
            other = body | {"role": role, "directory": home}
            _ask(403, "POST", "/tokens", other, sue)
            _ask(403, "DELETE", f"/tokens/{_ask(201, 'POST', '/tokens', other)['id']}", None, sue)
        _ask(403, "DELETE", f"/directories/{name}?confirm={name}", None, sue)
        _ask(422, "POST", "/tokens", body | {"role": "support"})


def test_support_adds_users_until_the_directory_was_live(supporters):
    for name, sue in zip(("three", "four"), supporters):
        path, ann = f"/directories/{name}", {"name": "Ann"}
        _ask(201, "POST", "/directories", {"name": name, "match": "externalId", "live": False}, sue)
        user = _ask(201, "POST", path + "/users", ann, sue)
        for method in "PUT", "PATCH", "DELETE":
            _ask(403, method, f"{path}/users/{user['id']}", ann, sue)
        _ask(403, "POST", path + "/scim/v2/Users", {"userName": "bob"}, sue)
        _ask(403, "POST", "/users", ann, sue)
        for live in True, False:
            _ask(200, "PATCH", path, {"live": live})
            _ask(403, "POST", path + "/users", ann, sue)
        same(len(_ask(200, "GET", path + "/users")), 1)


def test_support_sets_checks_sign_ins_and_a_link_only_reads_it(supporters):
    for name, sue in zip(("five", "six"), supporters):
        path, off = f"/directories/{name}", {"checks_sign_ins": False}
        same(_ask(201, "POST", "/directories", {"name": name}, sue)["checks_sign_ins"], True)
        body = {"name": "it", "role": "setup", "directory": name, "may_map": True}
        link = _bearer(_ask(201, "POST", "/tokens", body, sue)["token"])
        for value, shown in (False, False), (True, True), (False, False), (None, True):
            _ask(403, "PATCH", path, {"checks_sign_ins": value}, link)
            _ask(200, "PATCH", path, {"checks_sign_ins": value, "provider": "okta"}, sue)
            same(_ask(200, "GET", path, None, link)["checks_sign_ins"], shown)
        for token in sue, link:
            for other in {"live": False}, {"live": True}, {"frozen": True}:
                _ask(403, "PATCH", path, off | other, token)
            _ask(403, "PATCH", path, {"live": False}, token)
        refusal = _ask(422, "PATCH", path, {"checks_sign_ins": "no"})
        same(refusal["detail"], "checks_sign_ins: it must be true or false")
        made = _ask(201, "POST", "/directories", off | {"name": name + "-off"}, sue)
        same(made["checks_sign_ins"], False)


def test_support_sees_no_secret_of_an_endpoint(d, supporters):
    echo = Receiver(lambda _: head(400, body=echo.posts[-1].headers["Key"].encode()))
    url = echo.url
    body = {"url": url + "?hush", "headers": {"Key": "hush"}, "sync": True}
    path = f"/webhooks/{_ask(201, 'POST', '/webhooks', body)['id']}"
    wait_until(lambda: "hush" in str(_ask(200, "GET", path)["failing"]))
    for sue in supporters:
        for shown in _ask(200, "GET", path, None, sue), *_ask(200, "GET", "/webhooks", None, sue):
            same([shown["url"], shown["failing"][0]["status"]], [url, 400])
            assert "hush" not in str(shown) and "secret" not in shown, shown
    for sue in supporters:
        _ask(202, "POST", path + "/sync", None, sue)


def test_a_link_knows_its_way_back_also_after_a_move():
    def ctl(*words):
        return subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", *words, "--socket",
                               os.environ["N"] + "/raft.sock"], capture_output=True, text=True)

    name, file = "n" * 63, os.environ["D"] + "/link.backup"
    _ask(201, "POST", "/directories", {"name": name})
    body = {"name": "n" * 64, "role": "setup", "directory": name, "may_map": True, "token_days": 1}
    texts = {"return_url": "https://app.example/a@b?hush#".ljust(512, '"'), "contact": '"' * 255}
    link = _ask(201, "POST", "/tokens", body | texts)
    printed = ctl("directory", "link", name, "--return-url", texts["return_url"],
                  "--contact", texts["contact"]).stdout
    for words in (("backup", file, "--directory", name), ("directory", "remove", name),
                  ("directory", "load", name, file)):
        ctl(*words).check_returncode()
    for secret in link["token"], printed.split("#")[1].strip():
        assert texts.items() <= _ask(200, "GET", "/whoami", None, _bearer(secret)).items()
    assert texts.items() <= link.items() and "hush" not in str(_ask(200, "GET", "/audit"))
    urls = ("javascript:alert(1)", "//a", "https://", "https:///a", "https://a@b", "http://a b",
            "http://:1", "http://é", "http://a\\b", "", 1, texts["return_url"] + "a")
    for member, values in ("return_url", urls), ("contact", ("", "a\nb", "a" * 256)):
        for wrong in {member: texts[member], "role": "read"}, *({member: one} for one in values):
            plain = {"name": "it", "role": "setup", "directory": name}
            assert _ask(422, "POST", "/tokens", plain | wrong)["detail"].startswith(member), wrong
    assert "--return-url must" in ctl("directory", "link", name, "--return-url", "a").stderr


def test_the_manual_fetches_the_generators_input(file_token):
    shell('grep -m1 :8080/openapi.json "$ROOT"/docs/reference/api.md | '
          f"sed s/localhost:8080/127.0.0.1:$P/ | ROLLCALL_TOKEN={file_token} sh -e && "
          "grep -q operationId openapi.json")
