"""The warning `cut_off`, and the states that only resemble its causes."""
from datetime import datetime, timedelta, timezone

import pytest

from scim import Directory, patch_body, request, same
from timeline import announced, await_notes, hire, new_directory, on_timeline, warns
from vendor import account, ask, bearer, configure
from waiting import wait_until
from webhooks import name_of

pytestmark = [pytest.mark.slow, pytest.mark.cluster(ROLLCALL_WORKERS=1)]

IDLE = timedelta(minutes=12)  # The provider's last success no longer excuses anything.
LATE = timedelta(minutes=70)


def _revoke(d: Directory, name: str = "idp") -> None:
    tokens = ask(200, "GET", f"/tokens?directory={name_of(d)}")
    [token] = [one for one in tokens if one["name"] == name]
    ask(204, "DELETE", f"/tokens/{token['id']}")


def _cut_off(d: Directory) -> None:
    user = hire(d, "ann")
    _revoke(d)
    d.send(401, "GET", f"/Users/{user}")


def _run_source(d: Directory) -> None:
    number = ask(201, "POST", d.root + "/source/runs", {"type": "ldap"}, d.bearer)["run"]
    ask(204, "PUT", f"{d.root}/source/runs/{number}", {"users": 1}, d.bearer)


@on_timeline
def test_a_revoked_token_warns_at_its_first_read(d):
    unused = bearer(d, "write")
    _cut_off(d)
    warns(d, cut_off={"cause": "revoked_token"})
    wait_until(lambda: announced(d) == ["cut_off"])
    d.send(200, "GET", "/Users", None, bearer(d, "read"))
    account(d, "bob@x.example")
    warns(d, cut_off={}, unclaimed={})
    d.send(200, "GET", "/Users", None, unused)
    warns(d, unclaimed={})
    wait_until(lambda: announced(d, "directory.warning_ended") == ["cut_off"])


@on_timeline
def test_a_wrong_url_warns_until_it_is_corrected(d):
    hire(d, "ann")
    d.send(404, "GET", "/scim/v2/Users")
    warns(d)
    wrong = {url: new_directory() for url in (
        "{}/scim/v2/scim/v2/Users/1", "{}/scim/Users", "{}/scim/v1/Groups", "{}/Users/1",
        "{}/scim/v2/Users/Users", "{}x/scim/v2/Users", "/scim/v2/Users?count=1", "/Users")}
    for one in wrong.values():
        hire(one, "ann")
    yield IDLE
    for url, one in wrong.items():
        assert request("GET", url.format(one.root), None, one.bearer).status >= 400, url
    await_notes()
    causes = {url: [warning["cause"] for warning in ask(200, "GET", one.root)["warnings"]]
              for url, one in wrong.items()}
    same(causes, dict.fromkeys(wrong, ["wrong_url"]))

    d.send(404, "GET", "/Users/99")
    warns(d)
    d.send(404, "GET", "/scim/v2/Users")
    warns(d, cut_off={"cause": "wrong_url"})
    d.read("/Users")
    warns(d)


@on_timeline
def test_an_incompletely_pasted_token_warns_after_an_hour(d):
    hire(d, "ann")
    new = bearer(d, "write")
    _revoke(d)
    d.send(401, "GET", "/Users", None, {"Authorization": new["Authorization"][:-4]})
    yield IDLE
    warns(d)
    yield LATE
    warns(d, cut_off={"cause": "no_token"})
    wait_until(lambda: announced(d) == ["cut_off"])
    d.bearer = new
    hire(d, "bob")
    warns(d)


@on_timeline
def test_released_keys_warn_if_no_provider_follows(d):
    hire(d, "ann")
    ask(200, "POST", d.root + "/release-keys")
    warns(d)
    yield LATE
    warns(d, cut_off={"cause": "no_token"})


@on_timeline
def test_a_disconnected_source_warns_after_an_hour(d):
    hire(d, "ann")
    _run_source(d)
    ask(204, "DELETE", d.root + "/source")
    yield IDLE
    warns(d)
    yield LATE
    warns(d, cut_off={"cause": "no_source"})


@on_timeline
def test_a_dismissal_lasts_until_the_next_success(d):
    _cut_off(d)
    warns(d, cut_off={})
    path = d.root + "/warnings/cut_off"
    ask(403, "DELETE", path, None, bearer(d, "setup", may_map=True))
    ask(204, "DELETE", path, None, bearer(None, "support"))
    yield LATE
    d.send(401, "GET", "/Users")
    warns(d)
    d.bearer = bearer(d, "write")
    hire(d, "bob")
    _revoke(d, "write")
    d.send(401, "GET", "/Users")
    warns(d, cut_off={"cause": "revoked_token"})


@on_timeline
def test_directories_that_never_had_a_provider_do_not_warn(d):
    plain = new_directory(match="userName")
    ask(201, "POST", plain.root + "/users", {"name": "Ann"}, plain.bearer)
    ask(201, "POST", "/users", {"name": "Ann"})
    for one in d, plain:
        _revoke(one)
        one.send(401, "GET", "/Users")
    yield LATE
    warns(d)
    warns(plain)
    same(ask(200, "GET", "/directories/default")["warnings"], [])


@on_timeline
def test_a_provider_may_change_to_an_unbound_token(d):
    configure(d, match="userName")
    hire(d, "ann")
    _revoke(d)
    d.bearer = bearer(None, "write", name="provider")
    hire(d, "bob")
    yield LATE
    warns(d)


@on_timeline
def test_the_vendors_own_write_hides_nothing(d):
    _cut_off(d)
    d.send(200, "PATCH", "/Users/1", patch_body(("replace", "title", "Baker")),
           bearer(None, "write", name="vendor"))
    warns(d, cut_off={"cause": "revoked_token"})


@on_timeline
def test_a_last_request_with_a_conflict_does_not_warn(d):
    hire(d, "ann")
    yield IDLE
    d.send(409, "POST", "/Users", {"userName": "ann@x.example", "externalId": "other"})
    yield LATE
    warns(d)


@on_timeline
def test_a_frozen_directory_warns_only_once_it_is_thawed(d):
    _cut_off(d)
    configure(d, frozen=True)
    yield LATE
    warns(d)
    configure(d, frozen=False)
    warns(d, cut_off={})


@on_timeline
def test_a_first_rehearsal_and_a_directory_with_a_source_do_not_warn(d):
    rehearsal = new_directory(live=False)
    _cut_off(rehearsal)
    _run_source(d)
    _cut_off(d)
    yield LATE
    warns(rehearsal)
    warns(d)


@on_timeline
def test_the_old_provider_may_ask_while_the_new_one_idles(d):
    ann = hire(d, "ann")
    _revoke(d)
    old, d.bearer = d.bearer, bearer(d, "write")
    hire(d, "bob")
    yield LATE
    d.send(401, "GET", "/Users", None, old)
    d.send(401, "DELETE", f"/Users/{ann}", None, old)
    warns(d)
    same(announced(d), [])


@on_timeline
def test_a_tested_token_that_was_not_saved_excuses_only_briefly(d):
    hire(d, "ann")
    d.send(200, "GET", "/Users", None, bearer(d, "write"))
    _revoke(d)
    d.send(401, "GET", "/Users")
    warns(d)
    yield IDLE
    d.send(401, "GET", "/Users")
    warns(d, cut_off={"cause": "revoked_token"})


@on_timeline
def test_an_expired_token_has_only_its_own_warning(d):
    d.bearer = bearer(d, "write", expires=(datetime.now(timezone.utc) + IDLE).isoformat())
    hire(d, "ann")
    yield LATE
    d.send(401, "GET", "/Users")
    warns(d, token={})
