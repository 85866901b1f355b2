"""GET …/connection and open refusals, going live with `seen`, and POST …/close."""
import time
from datetime import datetime, timedelta, timezone
from typing import Any
from urllib.parse import urlencode

import pytest

from harness import shell
from scim import FRONT, Directory, Object, patch_body, request, same
from timeline import await_notes, hire, new_directory, on_timeline, warns
from vendor import account, ask, bearer, configure, fitting, map_group, shown
from web import CLOSE
from webhooks import name_of

pytestmark = pytest.mark.cluster(ROLLCALL_WORKERS=1)

LATE = timedelta(minutes=70)
DAYS_LATER = timedelta(days=3, hours=1)
LEAVE = patch_body(("replace", "active", False))
RETITLE = patch_body(("replace", "title", "Baker"))
UNNAME = patch_body(("replace", "userName", ""))
BAD_VALUE = patch_body(("replace", "active", "?"))


def _is(d: Directory, state: str, *causes: str, **fields: Any) -> Object:
    """The connection has exactly these causes, and the list of directories agrees."""
    await_notes()
    found = fitting("Connection", ask(200, "GET", d.root + "/connection"))
    same([found["state"], sorted(found["causes"])], [state, sorted(causes)])
    same({name: found[name] for name in fields}, fields)
    [listed] = [one for one in ask(200, "GET", f"/directories?search={name_of(d)}")
                if one["name"] == name_of(d)]
    same([listed["connection"], listed["marks"]], [state, found["causes"]])
    return found


def _person(user: str, name: str, lost: str) -> Object:
    return {"id": int(user), "name": f"{name}@x.example", "lost": lost}


def _refusals(d: Directory) -> list[tuple[str, bool]]:
    """Returns the cause of each refusal and whether it is open, oldest first."""
    await_notes()
    listed = [fitting("Refusal", one) for one in ask(200, "GET", d.root + "/refusals")]
    return [(one["cause"], one["open"]) for one in reversed(listed)]


def _revoke(d: Directory, name: str = "idp") -> None:
    [token] = [one for one in ask(200, "GET", f"/tokens?directory={name_of(d)}")
               if one["name"] == name]
    ask(204, "DELETE", f"/tokens/{token['id']}")


def _list_index(d: Directory) -> int:
    return int(request("GET", d.root + "/users?claimed=false").headers["Raft-Index"])


def _refused_live(d: Directory, seen: int) -> str:
    problem = ask(409, "PATCH", d.root, {"live": True, "seen": seen})
    same(shown(d, "live"), [False])
    return problem["type"]


# --- who the provider is ------------------------------------------------------------------------

@on_timeline
def test_a_connection_waits_and_then_works(d):
    _is(d, "waiting", "never_connected", passed=None, wrote=None, token=None, block=None)
    d.read("/Users")
    assert _is(d, "good", token="idp", wrote=None)["passed"]
    hire(d, "ann")
    assert _is(d, "good", people=[], people_total=0)["wrote"]
    _revoke(d)
    _is(d, "blocked", "no_token", token="idp")
    for role in "read", "setup":
        same(ask(200, "GET", d.root + "/connection", None, bearer(d, role))["causes"], ["no_token"])
    bearer(d, "write")
    _is(d, "waiting")


@on_timeline
def test_staff_do_not_count_as_the_provider(d):
    console = bearer(None, "write", name="console-session")
    for number, staff in enumerate([bearer(None, "admin"), console]):
        user = {"userName": f"u{number}", "externalId": f"k{number}"}
        made = d.send(201, "POST", "/Users", user, staff).json["id"]
        d.send(409, "POST", "/Users", user, staff)
        d.send(412, "PATCH", f"/Users/{made}", RETITLE, staff | {"If-Match": 'W/"1"'})
    d.send(403, "DELETE", f"/Users/{made}", None, bearer(None, "support"))
    same(_refusals(d), [])
    same(shown(d, "last_request", "last_refusal"), [None, None])
    _is(d, "waiting", "no_request_yet", passed=None, wrote=None)


@on_timeline
def test_staffs_edit_does_not_move_the_last_request(d):
    ann = hire(d, "ann")
    await_notes()
    before = shown(d, "last_request")
    d.send(200, "PATCH", f"/Users/{ann}", RETITLE, bearer(None, "admin"))
    await_notes()
    same(shown(d, "last_request"), before)


@on_timeline
def test_an_unbound_token_is_the_provider_only_if_no_other_can_be(d):
    unbound = bearer(None, "write", name="script")
    configure(d, match="userName")
    d.send(400, "POST", "/Users", {}, unbound)
    same(_refusals(d), [("missing_name", False)])
    _revoke(d)
    d.send(201, "POST", "/Users", {"userName": "ann"}, unbound)
    _is(d, "good", token="script")
    d.send(400, "PATCH", "/Users/1", UNNAME, unbound)
    _is(d, "attention", "refused_recently", "refused_write")
    d.send(200, "PATCH", "/Users/1", RETITLE, unbound)
    _is(d, "good")
    configure(d, match="externalId")
    same(ask(200, "GET", d.root + "/connection")["state"], "waiting")


@on_timeline
def test_an_unbound_tokens_read_ends_no_block_of_a_bound_one(d):
    configure(d, match="userName")
    hire(d, "ann")
    _revoke(d)
    d.send(401, "GET", "/Users")
    d.bearer = bearer(None, "write", name="script")
    d.read("/Users")
    _is(d, "blocked", "no_token", "blocked", "cut_off", "refused_recently", token="idp")
    hire(d, "bob")
    _is(d, "good", token="script")


@on_timeline
def test_a_rotation_keeps_the_state_and_the_last_write(d):
    configure(d, live=False)
    hire(d, "ann")
    wrote = _is(d, "good")["wrote"]
    d.send(200, "GET", "/Users", None, bearer(d, "write"))
    _revoke(d)
    _is(d, "good", wrote=wrote, token="write")


@on_timeline
def test_a_superseded_token_is_listed_but_not_open(d):
    ann = hire(d, "ann")
    _revoke(d)
    old, d.bearer = d.bearer, bearer(d, "write")
    hire(d, "bob")
    d.send(401, "DELETE", f"/Users/{ann}", None, old)
    same(_refusals(d), [("revoked_token", False)])
    same(shown(d, "last_refusal"), [None])
    _is(d, "good")


# --- blocks -------------------------------------------------------------------------------------

@on_timeline
def test_a_tested_token_does_not_hide_that_the_old_one_is_refused(d):
    d = new_directory(live=False)
    ann = hire(d, "ann")
    new = bearer(d, "write")
    d.send(200, "GET", "/Users", None, new)
    hire(d, "bob")
    _revoke(d)
    d.send(401, "PATCH", f"/Users/{ann}", LEAVE)
    _is(d, "blocked", "blocked", "refused_recently", "refused_write", block="revoked_token",
        people=[_person(ann, "ann", "removal")])
    d.send(200, "PATCH", f"/Users/{ann}", RETITLE, new)
    _is(d, "attention", "refused_recently", "refused_write", block=None, people_total=1)
    d.send(200, "PATCH", f"/Users/{ann}", LEAVE, new)
    _is(d, "good", people=[])
    same(_refusals(d), [("revoked_token", False)])


@on_timeline
def test_only_the_providers_request_ends_a_wrong_url(d):
    d = new_directory(live=False)
    d.read("/Users")
    await_notes()
    ask(404, "GET", d.root + "/scim/Users", None, d.bearer)
    ask(201, "POST", d.root + "/users", {"name": "Ann"}, bearer(None, "support"))
    d.send(200, "GET", "/Users", None, bearer(d, "read"))
    _is(d, "blocked", "blocked", "refused_recently", block="wrong_url")
    d.read("/Users")
    _is(d, "good")
    same(_refusals(d), [("wrong_url", False)])


@on_timeline
def test_a_user_who_was_read_during_a_block_is_named(d):
    ann, bob = hire(d, "ann"), hire(d, "bob")
    _revoke(d)
    for user in ann, bob:
        d.send(401, "GET", f"/Users/{user}")
    d.bearer = bearer(d, "write")
    d.read("/Users")
    d.send(200, "PATCH", f"/Users/{ann}", RETITLE, bearer(None, "admin"))
    people = [_person(ann, "ann", "unknown"), _person(bob, "bob", "unknown")]
    _is(d, "attention", "maybe_left", "refused_recently", people=people)
    warns(d)
    plain, mapper = bearer(d, "setup"), bearer(d, "setup", may_map=True)
    for link, named in (plain, []), (mapper, people):
        found = ask(200, "GET", d.root + "/connection", None, link)
        same([found["people"], found["people_total"]], [named, 2])
    d.send(200, "PATCH", f"/Users/{ann}", RETITLE)
    yield DAYS_LATER
    _is(d, "attention", "maybe_left", "refused_recently", people=people[1:])
    ask(403, "DELETE", d.root + "/warnings/refused", None, plain)
    ask(204, "DELETE", d.root + "/warnings/refused", None, mapper)
    _is(d, "good")


@on_timeline
def test_oauth_and_expiry_have_their_blocks(d):
    expires = (datetime.now(timezone.utc) + timedelta(minutes=30)).isoformat()
    token = ask(201, "POST", "/tokens", {"name": "app", "role": "write", "directory": name_of(d),
                                         "expires": expires})
    form = {"grant_type": "client_credentials", "client_id": token["id"],
            "client_secret": token["token"]}
    for status, mistake, block in ((401, {"client_id": 99999}, "wrong_client"),
                                   (400, {"grant_type": "password"}, "bad_grant")):
        ask(status, "POST", "/oauth/token", urlencode(form | mistake).encode(),
            {"Content-Type": "application/x-www-form-urlencoded"})
        _is(d, "blocked", "blocked", "refused_recently", block=block)
    d.bearer = {"Authorization": "Bearer " + token["token"]}
    d.read("/Users")
    _is(d, "attention", "token_expires_soon")
    yield LATE
    _is(d, "blocked", "token_expired", block=None)
    d.send(401, "GET", "/Users")
    _is(d, "blocked", "token_expired", "blocked", "refused_recently", block="expired_token")


@on_timeline
def test_one_request_with_a_revoked_token_warns_after_an_hour_of_silence(d):
    ann = hire(d, "ann")
    d.send(200, "GET", "/Users", None, bearer(d, "write"))
    await_notes()
    _revoke(d)
    d.send(401, "GET", f"/Users/{ann}")
    warns(d)
    yield LATE
    warns(d, cut_off={})


@on_timeline
def test_a_refused_file_blocks_its_source(d):
    run = ask(201, "POST", d.root + "/source/runs", {"type": "file"}, d.bearer)["run"]
    hire(d, "ann")
    ask(204, "PUT", f"{d.root}/source/runs/{run}", {"users": 1}, d.bearer)
    d.send(400, "POST", "/Users", {})
    upload = bearer(d, "write", name="file-upload")
    d.send(200, "PATCH", "/Users/1", RETITLE, upload)
    _revoke(d, "file-upload")
    ask(401, "PUT", d.root + "/source/file", b"id\n", upload)
    _is(d, "good")
    _revoke(d)
    ask(401, "PUT", d.root + "/source/file", b"id\n", d.bearer)
    _is(d, "blocked", "blocked", "refused_recently", "source", block="revoked_token")
    warns(d, source={"state": "failing"})
    d.send(200, "GET", "/Users", None, bearer(d, "write"))
    _is(d, "good")
    same(_refusals(d), [("missing_name", False), ("revoked_token", False)])


@on_timeline
def test_a_file_that_is_too_large_blocks_its_source(d):
    """nginx refuses both bodies, and asks a worker only for the answer."""
    run = ask(201, "POST", d.root + "/source/runs", {"type": "file"}, d.bearer)["run"]
    hire(d, "ann")
    ask(204, "PUT", f"{d.root}/source/runs/{run}", {"users": 1}, d.bearer)
    file, header = b"x" * (2**24 + 1), d.bearer | {"Content-Type": "text/csv"} | CLOSE
    ask(413, "POST", d.root + "/source/preview", file, header)
    _is(d, "good")
    for port in FRONT, FRONT + 1:
        for body in file, iter([file]):
            ask(413, "PUT", d.root + "/source/file", body, header, port)
            _is(d, "blocked", "blocked", "refused_recently", "source", block="large_file")
            d.read("/Users")
            _is(d, "good")


# --- refused changes ----------------------------------------------------------------------------

@on_timeline
def test_staff_do_not_settle_a_lost_demotion(d):
    ann = hire(d, "ann")
    group = map_group(d, d.group(ann), "admin")
    demotion = patch_body(("remove", "members", [{"value": ann}]))
    _revoke(d)
    d.send(401, "PATCH", f"/Groups/{group}", demotion)
    d.bearer = bearer(d, "write")
    d.read("/Users")
    warns(d, refused={"groups": 1})
    d.send(204, "PATCH", f"/Groups/{group}", patch_body(("replace", "displayName", "Cooks")),
           bearer(None, "admin"))
    warns(d, refused={"groups": 1})
    ask(403, "DELETE", d.root + "/warnings/refused", None, bearer(d, "setup", may_map=True))
    d.send(204, "PATCH", f"/Groups/{group}", demotion)
    same([_refusals(d), shown(d, "warnings")[0][0]["kind"]],
         [[("revoked_token", False)], "roles_lost"])


@on_timeline
def test_a_change_is_settled_by_its_own_write_and_others_by_any(d):
    ann, bob = hire(d, "ann"), hire(d, "bob")
    d.send(400, "PATCH", f"/Users/{ann}", BAD_VALUE)
    d.send(400, "POST", "/Users", {"userName": "Cy@x.example"})
    d.send(400, "POST", "/Users", {"userName": "dee@x.example"})
    d.send(400, "GET", "/Users?filter=x")
    same([is_open for _, is_open in _refusals(d)], [True] * 4)
    d.send(200, "PATCH", f"/Users/{bob}", RETITLE)
    same([is_open for _, is_open in _refusals(d)], [True, True, True, False])
    hire(d, "cy")
    same([is_open for _, is_open in _refusals(d)], [True, False, True, False])
    yield DAYS_LATER
    same(_refusals(d), [("bad_value", True), ("missing_external_id", False),
                        ("missing_external_id", False), ("other", False)])
    d.send(200, "PATCH", f"/Users/{ann}", LEAVE, bearer(None, "admin"))
    _is(d, "good")


@on_timeline
def test_an_instant_retry_leaves_nothing_open(d):
    ann = hire(d, "ann")
    d.send(400, "POST", "/Users", {"userName": "bob@x.example"})
    d.send(400, "PATCH", f"/Users/{ann}", UNNAME)
    time.sleep(0.002)  # The retry must have a later time than the refusal.
    hire(d, "bob")
    d.send(200, "PATCH", f"/Users/{ann}", patch_body(("replace", "userName", "ann@x.example")))
    _is(d, "good")


@on_timeline
def test_a_removal_during_a_freeze_is_lost_until_it_is_repeated(d):
    ann = hire(d, "ann")
    configure(d, frozen=True)
    d.send(429, "DELETE", f"/Users/{ann}")
    configure(d, frozen=False)
    same(_refusals(d), [("frozen", True)])
    _is(d, "attention", "refused_recently", "refused_write",
        people=[_person(ann, "ann", "removal")])
    ask(204, "DELETE", d.root + "/warnings/refused", None, bearer(None, "support"))
    _is(d, "good", people=[])


@on_timeline
def test_each_failure_has_its_cause(d):
    ann = hire(d, "ann")
    group = map_group(d, d.group(externalId="g"), "admin")
    failures = [
        (409, "POST", "/Users", {"userName": "ann@x.example", "externalId": "b"}, "name_taken"),
        (409, "POST", "/Users", {"userName": "user-77", "externalId": "b"}, "name_reserved"),
        (409, "POST", "/Users", {"userName": "b", "externalId": "key-ann"}, "external_id_taken"),
        (400, "POST", "/Users", {"userName": " ", "externalId": "b"}, "missing_name"),
        (409, "PATCH", f"/Users/{ann}", patch_body(("replace", "externalId", "b")),
         "external_id_changed"),
        (413, "POST", "/Users", {"userName": "c", "title": "x" * 40000}, "too_large"),
        (404, "DELETE", "/Users/77", None, "not_found"),
        (201, "POST", "/Groups", {"displayName": "g", "members": [{"value": "77"}]},
         "skipped_members"),
        (201, "POST", "/Users", {"userName": "d", "externalId": "d", "groups": [{"value": group}]},
         "ignored_groups"),
        (200, "PUT", f"/Users/{ann}", {"userName": "ann@x.example", "externalId": None},
         "kept_external_id"),
        (409, "PATCH", f"/Groups/{group}", patch_body(("replace", "externalId", "h")),
         "group_replaced"),
        (409, "PATCH", f"/Groups/{group}", patch_body(("add", "members", [{"value": ann}])),
         "group_held"),
    ]
    for status, method, path, body, _ in failures:
        d.send(status, method, path, body)
    d.send(403, "DELETE", f"/Users/{ann}", None, bearer(d, "read"))
    configure(d, quota_bytes=1)
    d.send(507, "POST", "/Users", {"userName": "e", "externalId": "e"})
    same([cause for cause, _ in _refusals(d)],
         [failure[-1] for failure in failures] + ["forbidden", "over_quota"])


# --- going live ---------------------------------------------------------------------------------

@on_timeline
def test_going_live_refuses_a_list_that_has_grown(d):
    d = new_directory(live=False)
    account(d, "ann@x.example")
    seen = _list_index(d)
    account(d, "bob@x.example")
    same(_refused_live(d, seen), "/problems/list-changed")
    seen = _list_index(d)
    hire(d, "ann")
    ask(422, "PATCH", d.root, {"live": True, "seen": "7"})
    ask(200, "PATCH", d.root, {"live": True, "seen": seen}, bearer(d, "setup", may_map=True))
    same(shown(d, "live", "active_users"), [True, 1])


@on_timeline
def test_going_live_waits_for_a_refused_creation(d):
    d = new_directory(live=False)
    ann, bob = account(d, "ann@x.example"), account(d, "bob@x.example")
    for name in "ann", "bob":
        d.send(400, "POST", "/Users", {"userName": f"{name}@x.example"})
    _is(d, "attention", "refused_recently",
        people=[_person(ann, "ann", "creation"), _person(bob, "bob", "creation")])
    same(_refused_live(d, _list_index(d)), "/problems/creation-refused")
    same(hire(d, "ann"), ann)
    same(_refused_live(d, _list_index(d)), "/problems/creation-refused")
    link = bearer(d, "setup", may_map=True)
    for _ in range(2):
        ask(204, "DELETE", d.root + "/warnings/refused", None, link)
    records = ask(200, "GET", f"/audit?directory={name_of(d)}")["records"]
    same([one["action"] for one in records[-2:]], ["token.created", "directory.settled"])
    same(records[-1]["actor"], "setup")
    configure(d, live=True, seen=_list_index(d))


@on_timeline
def test_a_refused_creation_names_the_user_with_its_email(d):
    d = new_directory(live=False)
    ann, bob, _ = (account(d, f"{name}@x.example") for name in ("ann", "bob", "cy"))
    other = {"value": "cy@x.example", "type": "home"}
    d.send(400, "POST", "/Users", {
        "userName": "a1", "emails": [other, {"value": "Ann@x.example", "primary": True}]})
    d.send(400, "POST", "/Users", {
        "userName": "b1", "externalId": "key-bob", "active": "?",
        "emails": [other, {"value": "bob@x.example", "type": "work"}]})
    people = [_person(ann, "ann", "creation"), _person(bob, "bob", "creation")]
    _is(d, "attention", "refused_recently", people=people)
    same(hire(d, "ann"), ann)
    _is(d, "attention", "refused_recently", people=people[1:])
    same(_refused_live(d, _list_index(d)), "/problems/creation-refused")
    ask(204, "DELETE", f"{d.root}/users/{bob}?erase=true")
    same(_refusals(d), [("missing_external_id", True)])
    configure(d, live=True, seen=_list_index(d))


@on_timeline
def test_going_live_without_seen_settles_no_creation(d):
    d = new_directory(live=False)
    account(d, "ann@x.example")
    d.send(400, "POST", "/Users", {"userName": "ann@x.example"})
    hire(d, "bob")
    await_notes()
    configure(d, live=True)
    _is(d, "attention", "refused_recently")


# --- closing ------------------------------------------------------------------------------------

@on_timeline
def test_a_closed_directory_takes_and_reports_nothing(d):
    ann = hire(d, "ann")
    link, reader = bearer(d, "setup", may_map=True), bearer(d, "read")
    d.send(400, "PATCH", f"/Users/{ann}", BAD_VALUE)
    warns(d, refused={})
    ask(403, "POST", d.root + "/close", None, link)
    ask(204, "POST", d.root + "/close", None, bearer(None, "support"))
    same(shown(d, "closed", "active_users"), [True, 1])
    ask(401, "GET", d.root, None, link)
    d.send(200, "GET", "/Users", None, reader)
    d.send(401, "DELETE", f"/Users/{ann}")
    yield LATE
    d.send(401, "DELETE", f"/Users/{ann}")
    same(_refusals(d), [("bad_value", False)])
    _is(d, "waiting", "disconnected", people=[])
    warns(d)
    old, d.bearer = d.bearer, bearer(d, "write")
    assert "closed" not in ask(200, "GET", d.root)
    d.send(401, "DELETE", f"/Users/{ann}", None, old)
    _is(d, "waiting")
    d.read("/Users")
    _is(d, "good")


@on_timeline
def test_rollcallctl_closes_a_directory_and_its_source(d):
    ask(201, "POST", d.root + "/source/runs", {"type": "ldap"}, d.bearer)
    configure(d, frozen=True)
    ask(429, "POST", d.root + "/close")
    configure(d, frozen=False)
    shell(f'"$ROLLCALL_BIN/rollcallctl" directory close {name_of(d)} --socket $D/node-1/raft.sock')
    ask(404, "GET", d.root + "/source")
    records = ask(200, "GET", f"/audit?directory={name_of(d)}")["records"]
    same([one["action"] for one in records[-3:]],
         ["source.deleted", "token.deleted", "directory.closed"])
    yield LATE
    warns(d)
