"""Requests to every route: the rows of the OpenAPI test, a customer's life, and all reads."""
import json
import re
import sys
from itertools import product

from local_stack import ROOT
from openapi import Document
from scim import ENTERPRISE, USER, patch_body
from twins import BY_NAME
from waiting import wait_until
from web import bearer

sys.path.append(str(ROOT / "tests/e2e/api"))
import openapi_test  # noqa: E402

GROUP = "urn:ietf:params:scim:schemas:core:2.0:Group"
CUSTOM = "urn:ietf:params:scim:schemas:extension:custom:2.0:User"
EVERY_ATTRIBUTE = {
    "displayName": "Zoë O'Neil", "nickName": "Z", "title": "Baker", "userType": "Employee",
    "name": {"givenName": "Zoë", "familyName": "O'Neil", "middleName": "M", "formatted": "Zoë O."},
    "locale": "de-CH", "timezone": "Europe/Zurich", "preferredLanguage": "de",
    "profileUrl": "https://example.org/z", "roles": [{"value": "r"}],
    "phoneNumbers": [{"value": "+41 1", "type": "work"}, {"value": "+41 2", "type": "mobile"}],
    "addresses": [{"country": "CH", "type": "work"}], "entitlements": [{"value": "e"}],
    ENTERPRISE: {"employeeNumber": "E1", "costCenter": "4711", "organization": "Mill",
                 "division": "North", "department": "Ovens", "manager": {"value": "2"}},
    CUSTOM: {"badge": "B1"}}
PATHS = ["active", "title", "name.givenName", "externalId", "groups", "phoneNumbers",
         'emails[type eq "work"].value', f"{ENTERPRISE}:manager", f"{CUSTOM}:badge"]
VALUES = [None, False, "False", "", "null", "3", {"value": "2"}, [], [{"value": "g1"}]]
#: The values for the parameters of paths and queries that have no list of values.
ARGUMENTS = {
    "directory": ["life", "absent"], "id": ["1", "3"], "role": ["staff", "_own"], "group": ["g1"],
    "domain": ["life.test"], "type": ["user.deactivated"], "kind": ["refused"], "user": ["2"],
    "attribute": ["title", "department"], "userName": ["U1@life.test"], "externalId": ["2"],
    "email": ["u2@life.test"], "prefix": ["z"], "search": ["a"], "limit": ["2"], "after": ["1"],
    "attributes": ["title,name"], "excludedAttributes": ["emails"], "startIndex": ["3"],
    "filter": ['title+eq+"baker"', "userName+sw+%22u%22+OR+active+eq+false", "emails[value+pr]"]}
#: These answers describe the program or its machine, so only their status counts.
ABOUT_THE_PROGRAM = ("/openapi.json", "/metrics", "/doctor", "/cluster")


def await_test_event(twins, endpoint):
    """The next answer shows the test's result only if the sender has noted it by then."""
    for side in twins.sides:
        wait_until(lambda: "last_test" in side.ask("GET", endpoint)["body"])


def ask_rows(twins, document, rows):
    """A lookup of a domain would race with the next row, so `domain check` stands for it."""
    for name, path, headers, body, status, *_ in rows:
        if (name, status) == ("createDirectory", 201):
            body = json.dumps(BY_NAME | json.loads(body))
        if (operation := document.operations.get(name)) and "checking" not in (body or ""):
            twins.ask(name, operation.method, path, body, headers)
        if (name, status) == ("testWebhook", 202):
            await_test_event(twins, path.removesuffix("/test"))


def read_everything(twins, document, case):
    """Asks each route for reading without a query, and with each parameter in turn."""
    for operation in document.operations.values():
        if operation.method != "GET" or operation.path in ABOUT_THE_PROGRAM:
            continue
        names = re.findall("{(.*?)}", operation.path)
        queries = [""] + [
            f"?{name}={value}" for name, parameter in operation.parameters.items()
            if parameter["in"] == "query" and name != "consistency"
            for value in parameter["schema"].get("enum") or ARGUMENTS.get(name) or
            (["true", "false"] if parameter["schema"].get("type") == "boolean" else [])]
        for values, query in product(product(*(ARGUMENTS[name] for name in names)), queries):
            if not (query and "absent" in values):
                twins.ask(case, "GET", operation.path.format(**dict(zip(names, values))) + query,
                          headers=bearer("{life}") if "/scim/" in operation.path else {})


def provision(twins, name, count, **settings):
    provider = twins.directory(name, name, **settings)

    def send(case, method, path, body=None):
        return twins.ask(case, method, f"/directories/{name}/scim/v2{path}", body, provider)

    for number in range(1, count + 1):
        email = f"u{number}@{name}.test"
        send(name, "POST", "/Users", EVERY_ATTRIBUTE | {
            "schemas": [USER], "userName": email, "externalId": str(count + 1 - number),
            "emails": [{"value": email, "type": "work", "primary": True}]})
    send(name, "POST", "/Groups", {
        "schemas": [GROUP], "displayName": "All", "externalId": "all",
        "members": [{"value": str(number)} for number in range(1, count + 1)]})
    return send


def patch_in_every_way(twins):
    """Each PATCH meets a user of its own, who is a member of a group."""
    cases = list(product(["add", "replace", "remove"], PATHS, VALUES))
    send = provision(twins, "patches", 2 * len(cases))
    for number, (op, path, value) in enumerate(cases):
        case = f"{op} {path} {value!r}"
        send(case, "PATCH", f"/Users/{2 * number + 1}",
             {"Operations": [{"op": op, "path": path, "value": value}]})
        send(f"without a path, {case}", "PATCH", f"/Users/{2 * number + 2}",
             {"Operations": [{"op": op, "value": {"active": False, path: value}}]})


def await_notes(twins, send):
    """Some reads had a wrong URL. If their token is revoked before a worker has noted them, they
    raise `cut_off`, so that warning would depend on timing."""
    send("life", "DELETE", "/Users/99")
    for side in twins.sides:
        wait_until(lambda: any(one["path"].endswith("/Users/99") for one in
                               side.ask("GET", "/directories/life/refusals")["body"]))


def live_through_a_customer(twins, document):
    def ask(method, path, body=None):
        twins.ask("life", method, "/directories/life" + path, body)

    send = provision(twins, "life", 4, match="externalId", live=False)
    twins.ask("life", "POST", "/roles", {"name": "staff"})
    ask("POST", "/users", {"name": "Placeholder", "email": "unassigned@life.test"})
    ask("POST", "/roles", {"name": "_own"})
    ask("PUT", "/mappings/g1", {"roles": ["staff", "_own"]})
    ask("PUT", "/rules", {"rules": [{"attribute": "title", "value": "Baker", "roles": ["staff"]}]})
    ask("POST", "/domains", {"name": "life.test"})
    ask("PATCH", "/domains/life.test", {"verified": True})
    ask("PUT", "/report", {"connected": True, "sequence": 0, "remaining": 0, "unmanaged": 0})
    ask("PATCH", "", {"live": True, "manager_by": "id", "default_role": "staff"})
    send("life", "PATCH", "/Users/3", patch_body(("replace", "active", False)))
    send("life", "PUT", "/Users/2", {"schemas": [USER], "userName": "u2@life.test", "title": "B"})
    send("life", "POST", "/Users", {"schemas": [USER], "userName": "u1@life.test"})
    send("life", "PATCH", "/Groups/g1", patch_body(("remove", 'members[value eq "1"]')))
    send("life", "DELETE", "/Users/4")
    for path in "/ServiceProviderConfig", "/Schemas", "/ResourceTypes", "/Groups", "/Users/1":
        send("life", "GET", path)
    read_everything(twins, document, "life")
    await_notes(twins, send)
    ask("POST", "/release-keys", {})
    twins.contents("released keys", "life")


def leave_a_group_without_an_external_id(twins):
    send = provision(twins, "leaver", 1, match="externalId")
    send("leaver", "POST", "/Groups", {"displayName": "Okta's", "members": [{"value": "1"}]})
    send("leaver", "PATCH", "/Users/1?attributes=active", patch_body(("replace", "active", False)))
    send("leaver", "GET", "/Users/1?attributes=groups")


def create_with_the_defaults(twins):
    """This comes last, because every later list of directories would repeat its differences."""
    case = "defaults"
    twins.ask(case, "POST", "/directories", {"name": "by-api"})
    twins.ctl(case, "directory add by-command")
    twins.ask(case, "GET", "/directories/by-command")
    twins.keep("by_api", twins.ask(case, "POST", "/tokens", {
        "name": "provider", "role": "write", "directory": "by-api"}), "token")
    for user in {"userName": "ann", "externalId": "00u1"}, {"userName": "bob"}:
        twins.both(f"{case}: the user {user['userName']}", lambda side: side.ask(
            "POST", "/directories/by-api/scim/v2/Users", user, bearer("{by_api}"))["status"])


def compare(twins):
    """The last release's document says which routes there are."""
    document = Document(twins.sides[0].port)
    ask_rows(twins, document, openapi_test.ROWS)
    twins.keep("default", twins.ask("group", "POST", "/tokens", {
        "name": "provider", "role": "write", "directory": "default"}), "token")
    twins.ask("group", "POST", "/scim/v2/Groups", {"displayName": "Staff"}, bearer("{default}"))
    twins.ask("role", "POST", "/roles", {"name": "r"})
    ask_rows(twins, document, openapi_test.MAPPINGS)
    live_through_a_customer(twins, document)
    for operation in document.operations.values():
        path = openapi_test.path_of(operation.path)
        if operation.path in ABOUT_THE_PROGRAM:
            twins.both(path, lambda side: side.ask(operation.method, path)["status"], settles=True)
        else:
            twins.ask(operation.id, operation.method, path, {} if operation.content else None)
    patch_in_every_way(twins)
