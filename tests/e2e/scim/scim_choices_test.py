"""What Rollcall does where the RFCs leave a choice, and bugs that other SCIM servers had.

Bugs that a numbered case of scim_cases_test.py or scim_provider_test.py catches are not repeated.
"""
import base64
import json
import os
import subprocess
from pathlib import Path
from urllib.parse import quote

import pytest

from harness import down, shell
from scim import ENTERPRISE, USER, Directory, patch_body, path_of, person, refs, request, same
from waiting import wait_until

pytestmark = pytest.mark.cluster(nodes=3, ROLLCALL_SNAPSHOT_ENTRIES=100)

PASSWORD = "caraway-and-fennel"
STACK = Path(os.environ["D"])


@pytest.fixture(scope="module", autouse=True)
def no_file_has_the_password_afterwards(cluster):
    yield
    down()
    shell(f"grep -rl {PASSWORD} $D", code=1)


def _files(pattern: str) -> bytes:
    return subprocess.run(["cat", *STACK.glob(pattern)], input=b"", capture_output=True).stdout


def _redis(*arguments: str | bytes) -> bytes:
    command = ["redis-cli", "-s", STACK / "node-1/redis.sock", *arguments]
    return subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout


def test_replace_creates_an_element_by_type_or_primary(d: Directory) -> None:
    user = d.user()
    d.patch(user, ("replace", 'emails[type eq "work"].value', "n@mill.example"),
            ("replace", 'phoneNumbers[type eq "fax"].value', "203"),
            ("replace", "roles[primary eq true].value", "Chef"))
    d.shows(user, emails=[{"type": "work", "value": "n@mill.example"}],
            phoneNumbers=[{"type": "fax", "value": "203"}],
            roles=[{"primary": True, "value": "Chef"}])
    d.refuses(400, "noTarget", "PATCH", path_of(user),
              patch_body(("replace", 'emails[display eq "boat"].value', "n@boat.example")))


def test_unknown_member_is_skipped_and_logged(d: Directory) -> None:
    a, b = d.users(2)
    group = d.group(a, "4711")
    d.patch(group, ("add", "members", refs("no-such-id", b)), ("remove", "members", refs("4712")))
    d.holds(group, a, b)
    line = b"members_skipped directory=unknown-member-is-skipped-and-logged"
    wait_until(lambda: _files("node-*/log/app.log").count(line) >= 2)


def test_manager_is_not_checked_and_empty_text_clears_it(d: Directory) -> None:
    user = d.user()
    d.patch(user, ("add", ENTERPRISE + ":manager", "not-synced-yet"))
    d.shows(user, **{ENTERPRISE: {"manager": {"value": "not-synced-yet"}}})
    d.patch(user, ("replace", ENTERPRISE + ":manager", ""))
    d.shows(user, **{ENTERPRISE: None})


def test_unknown_attributes_are_kept(d: Directory) -> None:
    user = d.user(apron={"size": 42, "clean": True})
    d.patch(user, ("add", "ovens", ["left", "right"]))
    d.shows(user, apron={"size": 42, "clean": True}, ovens=["left", "right"])


def test_types_and_sizes_are_checked_but_not_formats(d: Directory) -> None:
    odd = {"locale": "QX7", "profileUrl": "no url", "addresses": [{"country": "Sint Maarten"}]}
    user = d.user(emails=[{"value": "no address", "primary": "True"}], **odd)
    d.shows(user, emails=[{"value": "no address", "primary": True}], **odd)
    d.refuses(400, "invalidValue", "POST", "/Users", {"userName": "nora", "title": 7.5})
    d.send(413, "POST", "/Users", {"userName": "nora", "title": "x" * 33000})


def test_put_keeps_active_but_clears_members(d: Directory) -> None:
    group = d.group(user := d.user(active=False))
    d.put(user, {"userName": "noor"})
    d.shows(user, active=False)
    d.put(group, {"displayName": "bakers"})
    d.holds(group)


def test_deleting_ends_memberships_and_disabling_does_not(d: Directory) -> None:
    disabled, deleted = d.user(), d.user("nora", externalId="hr-6")
    group = d.group(disabled, deleted, externalId="hr-7")
    d.patch(disabled, ("replace", "active", False))
    _, cursor = d.changes()
    d.delete(deleted)
    d.holds(group, disabled)
    gone = {one["type"]: one for one in d.changes(cursor)[0] if one.get("deleted")}
    same([gone["Member"]["group"], gone["Member"]["id"]], [group, deleted])
    same([gone["User"]["externalId"], gone["User"]["id"]], ["hr-6", deleted])


def test_group_as_a_member_is_not_expanded(d: Directory) -> None:
    inner = d.group(d.user())
    outer = d.group(inner, name="staff")
    d.shows(outer, members=[
        {"value": inner, "type": "Group", "$ref": d.get(inner)["meta"]["location"]}])


def test_old_schema_and_a_single_email_are_accepted(d: Directory) -> None:
    user = d.user(schemas=["urn:scim:schemas:core:2.0"], emails={"value": "n@mill.example"})
    d.shows(user, schemas=[USER], emails=refs("n@mill.example"))


def test_both_media_types_work(d: Directory) -> None:
    for media in "application/scim+json", "application/json":
        headers = {"Content-Type": media + "; charset=UTF-8", "Accept": media}
        answer = d.send(201, "POST", "/Users", person(media), headers)
        same(answer.headers.get_content_type(), media)


def test_patch_answers_with_a_user_but_not_with_a_group(d: Directory) -> None:
    group = d.group(user := d.user())
    same(d.patch(user, ("add", "title", "Miller")), d.get(user))
    same(d.patch(group, ("add", "externalId", "hr-7")), None)


def test_every_attribute_has_a_description(d: Directory) -> None:
    """SCIM-SDK refuses a schema otherwise."""
    attributes = [one for schema in d.read("/Schemas")["Resources"] for one in schema["attributes"]]
    attributes += [sub for one in attributes for sub in one.get("subAttributes", [])]
    same([one["name"] for one in attributes if not one.get("description")], [])


def test_empty_group_has_members_wherever_they_are_asked_for(d: Directory) -> None:
    created = d.send(201, "POST", "/Groups", {"displayName": "late"}).json
    empty, full = created["id"], d.group(user := d.user())
    clear = patch_body(("remove", "members"))
    for group in (created, d.get(empty), d.get(empty, "?attributes=MEMBERS.value"),
                  d.put(empty, {"displayName": "late"}), d.read("/Groups")["Resources"][0],
                  d.send(200, "POST", "/.search", {"filter": 'id eq "g1"'}).json["Resources"][0],
                  d.send(200, "PATCH", f"/Groups/{empty}?attributes=members", clear).json):
        same(group.get("members"), [])
    for other in (d.get(empty, "?excludedAttributes=members"), d.get(empty, "?attributes=id"),
                  d.get(full, "?attributes=members.display"), d.get(user),
                  *(one["resource"] for one in d.changes()[0] if one["type"] == "Group")):
        assert "members" not in other, other


def test_token_may_be_bare_doubled_or_a_password(d: Directory) -> None:
    def forms(token: str) -> dict[str, str]:
        basic = base64.b64encode(f"okta:{token}".encode()).decode()
        return {"bare": token, "doubled": f"bearer  BEARER {token}", "Basic": f"basic {basic}"}

    token = d.bearer["Authorization"].split()[1]
    for name, form in forms(token).items():
        headers = {"Authorization": form}
        d.send(201, "POST", "/Groups", f'{{"displayName":"{name}"}}'.ljust(70000).encode(), headers)
        same(request("GET", d.root + "/users", None, headers | {"Forwarded": "for=x"}).status, 401)
    for name, form in (*forms(token[:-1]).items(), ("another scheme", f"{token} {token}")):
        detail = d.send(401, "GET", "/Users", None, {"Authorization": form}).json["detail"]
        assert name in detail and token[4:12] not in detail, detail


def test_names_of_endpoints_ignore_case(d: Directory) -> None:
    user = d.send(201, "POST", "/users", person()).json
    assert user["meta"]["location"].endswith("/Users/1")
    same(d.read("/USERS/1"), user)
    d.send(201, "POST", "/gROUPS/", b'{"displayName":"bakers"}'.ljust(70000))
    same(d.send(200, "POST", "/groups/.SEARCH", {}).json["Resources"][0]["id"], "g1")
    for path in "/serviceproviderconfig", "/SCHEMAS", "/resourcetypes/user":
        d.read(path)
    d.send(501, "GET", "/me")
    same(d.send(405, "TRACE", "/users/1").headers["Allow"], "GET,HEAD,PUT,PATCH,DELETE")


def test_wrong_url_names_the_right_one(d: Directory) -> None:
    ends = ("/Users", "/groups", "/Users/1", "/ServiceProviderConfig", "/scim", "/scim/users",
            "/v2/Schemas", "/scim/v1/Users", "/SCIM/V2/Users", "//scim/v2/Users", "/scim/v2%20",
            "/scim/v2%20/Users", "/scim/v2/%20/Users", "%20/scim/v2/Users", "/scim/v2/Users/Users",
            "/scim/v2/Users/Groups", "/scim/v2/scim/v2/Users", "x/scim/v2/Users", "x/Users")
    roots = "/Users", "/scim/v2/Users", "/acme/scim/v2/Groups", "/directories/scim/v2/Users"
    for headers in d.bearer, {"Authorization": d.bearer["Authorization"].split()[1]}:
        for path in (*(d.root + end for end in ends), *roots):
            for method, body in ("GET", None), ("POST", {"userName": "noor"}):
                answer = request(method, path, body, headers)
                same([path, answer.status, answer.json["status"]], [path, 404, "404"])
                assert "/directories/{name}/scim/v2" in answer.json["detail"], path
    for path in "/users/noor", "/user":
        same(request("GET", d.root + path, None, d.bearer).json["type"], "/problems/not-found")


def test_trailing_slash_needs_no_user_agent(d: Directory) -> None:
    """http.client sends no User-Agent."""
    d.finds('userName eq "person1"', d.users(2)[1], at="/Users/")
    same(d.read("/Users/?filter=")["totalResults"], 2)


def test_eq_does_not_match_similar_group_names(d: Directory) -> None:
    groups = [d.group(name=name) for name in ("rye-2", "rye", "dark rye", "ry")]
    d.finds('displayName eq "rye"', groups[1], at="/Groups")


def test_escapes_mean_the_same_as_their_characters(d: Directory) -> None:
    name = "j\u00f6rg/\U0001f35e\U0002000b\U0010fffd"
    escaped = r"j\u00f6rg\/\ud83c\udf5e\uD840\uDC0B\udbff\udffd"
    body = f'{{"user\\u004eame":"{escaped}","externalId":"k","{escaped}":"{escaped}"}}'.encode()
    user = d.send(201, "POST", "/Users", body).json["id"]
    patch = json.dumps(patch_body(("add", "roles", refs("@")),
                                  ("add", 'roles[value eq "@"].display', "@")))
    d.send(200, "PATCH", path_of(user), patch.replace("@", escaped).encode())
    d.shows(user, userName=name, roles=[{"value": name, "display": name}], **{name: name})
    for text in name, escaped:
        d.finds(f'userName eq "{text}"', user)
    d.refuses(409, "uniqueness", "POST", "/Users", person(name))
    d.send(400, "POST", "/Users", rb'{"userName":"half \ud83c"}')
    same(request("GET", f"{d.root}/users/{user}").json["name"], name)


def test_password_is_stored_nowhere(d: Directory) -> None:
    """The title shows that each place is readable. The logs are searched after the stop."""
    password, title = PASSWORD, "Keeper of the yeast"
    user = d.user(password=password, title=title)
    d.put(user, {"userName": "noor", "Password": password, "title": title})
    d.patch(user, ("replace", "password", password), ("add", USER + ":password", password),
            ("replace", None, {"password": password, "locale": "nl"}))
    d.send(400, "POST", "/Users", {"password": password})
    d.send(400, "POST", "/Users", f'{{"userName":"nora","password":"{password}'.encode())
    d.send(409, "POST", "/Users", person(password=password))
    d.send(400, "GET", "/Users?filter=" + quote(f'password like "{password}"'))
    places = {"answer": json.dumps(d.get(user)).encode(), "wal": _files("node-*/wal/*.wal")}

    d.users(int(os.environ["ROLLCALL_SNAPSHOT_ENTRIES"]))

    def snapshot() -> bytes:
        rows = b"".join(_redis("HGETALL", key) for key in _redis("--scan").splitlines())
        return rows if title.encode() in rows else b""

    places["redis"] = wait_until(snapshot)
    subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", "backup", STACK / "backup",
                    "--socket", STACK / "node-1/raft.sock"], capture_output=True, check=True)
    places["backup"] = _files("backup")
    for place, content in places.items():
        assert title.encode() in content and password.encode() not in content, place


def test_a_search_that_takes_too_much_work_for_one_user(d):
    user = d.user(x=[1] * 16000)
    d.refuses(400, "tooMany", "POST", "/Users/.search", {"filter": " or ".join(["x eq 2"] * 370)})
    d.finds("x eq 2 or x eq 1", user)
