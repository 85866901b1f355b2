"""Requests from public reports about other SCIM servers, and from the RFCs.

Each test begins with the request as it was reported, and goes on with other spellings of its kind.
"""
import json
from urllib.parse import quote

import pytest

from scim import ENTERPRISE, USER, Directory, patch_body, path_of, person, refs, request, same

pytestmark = pytest.mark.cluster(nodes=3, ROLLCALL_SNAPSHOT_ENTRIES=100)

ACME = "urn:ietf:params:scim:schemas:extension:acme:2.0:User"
WORK = {"type": "work", "value": "ines@example.org"}
HOME = {"type": "home", "value": "nes@example.net"}
PRIMARY = {"primary": True}


def _as_text(name: str) -> dict[str, str]:
    """Entra ID's role without its flag."""
    return {"value": json.dumps({"id": "r-1", "value": name, "displayName": name + "s"})}


def test_role_in_json_text_is_that_role(d: Directory) -> None:
    user, pilot = d.user(), {"value": "Pilot", "display": "Pilots"}
    d.patch(user, ("Add", "roles", [_as_text("Pilot")]))
    d.finds('roles.value eq "Pilot"', user)
    for name in "roles", "entitlements":
        d.put(user, {"userName": "noor", name: [_as_text("Cook")]})
        d.patch(user, ("Add", None, {name: [_as_text("Pilot")]}),
                ("add", name, _as_text("Pilot")), ("Remove", name, [_as_text("Cook")]))
        d.shows(user, **{name: [pilot]})
    d.shows(d.user("nora", roles=refs("{pilot}")), roles=refs("{pilot}"))


def test_strings_stand_for_elements(d: Directory) -> None:
    user = d.user(roles=["ADMIN", "USER"])
    d.shows(user, roles=refs("ADMIN", "USER"))
    for name in "roles", "entitlements", "emails", "phoneNumbers", "ims":
        same(d.put(user, {"userName": "noor", name: "a", "active": False})[name], refs("a"))
        d.patch(user, ("add", name, ["b", {"value": "c"}]), ("add", None, {name: "d"}),
                ("remove", name, ["a"]), ("remove", name, "c"))
        d.shows(user, active=False, **{name: refs("b", "d")})


def test_groups_of_one_name_differ_by_external_id(d: Directory) -> None:
    a, b = d.users(2)
    first, second = d.group(a, name="crew", externalId="a"), d.group(b, name="crew", externalId="b")
    d.finds('externalId eq "b"', second, at="/Groups")
    d.holds(first, a)
    d.holds(second, b)
    third = d.group(name="deck", externalId="c")
    d.patch(third, ("replace", "displayName", "CREW"), ("add", "members", refs(a)))
    d.holds(third, a)
    d.finds('displayName eq "crew"', first, second, third, at="/Groups")
    for rest in {}, {"externalId": "a"}:
        d.refuses(409, "uniqueness", "POST", "/Groups", {"displayName": "Crew"} | rest)
    same(d.put(second, {"displayName": "crew"})["externalId"], "b")
    request("PATCH", d.root, {"match": "userName"})  # There, a PUT can remove an external ID.
    for rest in {}, {"externalId": "a"}:
        d.refuses(409, "uniqueness", "PUT", path_of(second), {"displayName": "crew"} | rest)
    d.refuses(409, "uniqueness", "PATCH", path_of(second), patch_body(("remove", "externalId")))


def test_former_primary_role_is_added_again(d: Directory) -> None:
    admin, reader = ({"type": "WindowsAzureActiveDirectoryRole", "value": name}
                     for name in ("Admin", "Reader"))
    user = d.user(roles=[admin | PRIMARY])
    for role in reader, admin:
        d.patch(user, ("add", "roles", [role | PRIMARY]))
    d.shows(user, roles=[admin | PRIMARY, reader | {"primary": False}])
    d.finds(f'id eq "{user}" and roles[value eq "Admin" and primary eq true]', user)
    d.patch(user, *(("add", "roles", [role | PRIMARY]) for role in (reader, admin, reader)),
            ("add", None, {"roles": [{"value": "Admin", "display": "Boss"}]}))
    d.shows(user, roles=[admin | {"primary": False, "display": "Boss"}, reader | PRIMARY])


def test_replace_by_any_type_creates_the_element(d: Directory) -> None:
    user = d.user()
    d.patch(user, ("Replace", 'roles[type eq "app"].value', "Reader"),
            ("Replace", "active", "False"))
    d.shows(user, active=False, roles=[{"type": "app", "value": "Reader"}])
    d.patch(user, ("replace", 'entitlements[TYPE EQ "seat"].value', "pro"),
            ("replace", None, {'addresses[type eq "boat"].locality': "Kiel"}),
            ("replace", ACME + ':badges[type eq "door"].value', "7"))
    d.shows(user, entitlements=[{"type": "seat", "value": "pro"}],
            addresses=[{"type": "boat", "locality": "Kiel"}],
            **{ACME: {"badges": [{"type": "door", "value": "7"}]}})


def test_integer_stands_for_its_digits(d: Directory) -> None:
    (a, b), group = d.users(2), d.group()
    d.put(group, {"displayName": "bakers", "members": [{"value": int(a)}]})
    d.holds(group, a)
    d.patch(group, ("add", "members", [int(b)]), ("remove", "members", [{"value": int(a)}]))
    d.holds(group, b)
    user = d.user(externalId=12345678901234567890123, **{ENTERPRISE: {"manager": {"value": 1}}})
    d.patch(user, ("add", ENTERPRISE + ":employeeNumber", 4711))
    d.shows(user, externalId="12345678901234567890123",
            **{ENTERPRISE: {"employeeNumber": "4711", "manager": {"value": "1"}}})


def test_members_come_in_the_same_forms_for_each_operation(d: Directory) -> None:
    a, b = d.users(2)
    group = d.group(a, b)
    for form in {"members": refs(a)}, {"Members": [a]}, a, [a], int(a), {"value": a}:
        d.patch(group, ("remove", "members", form))
        d.holds(group, b)
        d.patch(group, ("replace", "members", form))
        d.holds(group, a)
        d.patch(group, ("replace", "members", refs(b)), ("add", "members", form))
        d.holds(group, a, b)


def test_name_of_the_manager_is_kept(d: Directory) -> None:
    manager = {"value": "boss@example.org", "displayName": "Ida Berg"}
    user = d.user(**{ENTERPRISE: {"manager": manager}})
    d.shows(user, **{ENTERPRISE: {"manager": manager}})
    d.patch(user, ("Add", ENTERPRISE + ":manager.displayName", "Ida"), ("Replace", "active", False))
    d.shows(user, active=False, **{ENTERPRISE: {"manager": manager | {"displayName": "Ida"}}})
    only_name = {"manager": {"displayName": "Olaf"}}
    same(d.put(user, {"userName": "noor", ENTERPRISE: only_name})[ENTERPRISE], only_name)


def _stores_one_extension(d: Directory, op: str, urn: str) -> None:
    users = d.users(3)
    d.patch(users[0], (op, urn, {"badge": "7"}))
    d.patch(users[1], (op, None, {urn: {"badge": "7"}}))
    d.patch(users[2], (op, urn + ":badge", "7"))
    users += [d.user("nested", **{urn: {"badge": "7"}}), d.user("flat", **{urn + ":badge": "7"})]
    for user in users:
        d.shows(user, schemas=[USER, urn], **{urn: {"badge": "7"}})
    d.finds(urn + ':badge eq "7"', *users)


def test_path_is_the_urn_of_a_new_extension(d: Directory) -> None:
    _stores_one_extension(d, "replace", "urn:ietf:params:scim:schemas:custom:Space")


def test_urn_of_an_extension_ends_in_lower_case(d: Directory) -> None:
    _stores_one_extension(d, "add", "urn:example:scim:acme:1.0:user:custom")


def test_endpoint_in_lower_case(d: Directory) -> None:
    user = d.user("ines@example.org")
    for endpoint in "/users", "/USERS/", "//users":
        d.finds('userName eq "ines@example.org"', user, at=endpoint)
    d.finds(f'members eq "{user}"', d.group(user), at="/groups")


def test_listed_role_is_removed_however_it_is_spelt(d: Directory) -> None:
    for number, listed in enumerate(({"value": "admin"}, {"value": "Admin", "primary": False},
                                     {"VALUE": "ADMIN", "display": "Boss"})):
        user = d.user(f"person{number}", roles=refs("Admin", "Reader"))
        d.patch(user, ("remove", "roles", [listed]))
        d.shows(user, roles=refs("Reader"))
    user = d.user(emails=[WORK, WORK | {"type": "home"}])
    d.patch(user, ("remove", "emails", [WORK | {"type": "HOME"}]))
    d.shows(user, emails=[WORK])


def test_missing_primary_is_false(d: Directory) -> None:
    user, _ = d.user(emails=[WORK | PRIMARY, HOME]), d.user("nora", emails=[WORK | PRIMARY])
    d.finds(f'id eq "{user}" and emails[type eq "home" and primary eq false]', user)
    for text in "emails[primary eq false]", "emails.primary eq false", "emails[primary ne true]":
        d.finds(text, user)
    d.patch(user, ("add", "emails[primary eq false].display", "Home"))
    d.shows(user, emails=[WORK | PRIMARY, HOME | {"display": "Home"}])
    d.patch(user, ("remove", "emails[primary eq false]"))
    d.shows(user, emails=[WORK | PRIMARY])


def test_attribute_of_an_extension_is_named_like_a_type(d: Directory) -> None:
    for name in "Group", "User":
        user = d.user(name, **{ACME: {name: "ops", "floor": "2"}})
        d.patch(user, ("Replace", f"{ACME}:{name}", "dev"), ("Replace", "active", "False"))
        d.shows(user, active=False, **{ACME: {name: "dev", "floor": "2"}})
        d.finds(f'{ACME}:{name} eq "dev"', user)
        same(d.get(user, "?attributes=" + quote(f"{ACME}:{name}"))[ACME], {name: "dev"})
        d.patch(user, ("Remove", f"{ACME}:{name}"))
        d.shows(user, **{ACME: {"floor": "2"}})


def test_present_email_is_not_added_again(d: Directory) -> None:
    user = d.user(emails=[WORK | PRIMARY])
    for email in WORK, {"type": "WORK", "value": "INES@example.org"}, {"value": WORK["value"]}:
        d.patch(user, ("add", "emails", [email]))
        d.shows(user, emails=[WORK | PRIMARY])
    d.patch(user, ("add", "emails", [WORK | {"type": "home"}]))
    d.shows(user, emails=[WORK | PRIMARY, WORK | {"type": "home"}])


def test_null_active_enables_nobody(d: Directory) -> None:
    user = d.user(active=False)
    for operation in (("replace", None, {"title": "Pilot", "active": None}), ("remove", "active"),
                      ("replace", USER + ":ACTIVE", None), ("add", "active", None)):
        d.patch(user, operation)
        d.shows(user, active=False, title="Pilot")
    d.finds("active eq false", user)


def test_new_manager_drops_the_old_ref(d: Directory) -> None:
    old, new = d.users(2)
    path, manager = ENTERPRISE + ":manager", {"value": old, "$ref": "../Users/" + old}
    for number, operation in enumerate((
            ("Replace", path, new), ("Add", "manager", refs(new)), ("add", path + ".value", new),
            ("replace", None, {ENTERPRISE: {"manager": {"value": new}}}))):
        user = d.user(f"report{number}", **{ENTERPRISE: {"manager": manager}})
        d.patch(user, operation)
        d.shows(user, **{ENTERPRISE: {"manager": {"value": new}}})
    d.finds(f'{path}.$ref eq "../Users/{old}"')


def test_bulk_announces_the_operations_of_a_patch(d: Directory) -> None:
    for path in "/ServiceProviderConfig", "/serviceProviderConfig/":
        bulk = d.read(path)["bulk"]
        same([bulk["supported"], bulk["maxOperations"]], [False, 1000])


def test_empty_group_has_members(d: Directory) -> None:
    d.shows(d.send(201, "POST", "/Groups", {"displayName": "Late"}).json["id"], members=[])
    group = d.group(user := d.user())
    d.delete(user)
    d.shows(group, members=[])


def test_equal_elements_are_stored_once(d: Directory) -> None:
    user = d.send(201, "POST", "/Users", person(emails=[WORK, WORK])).json
    same(user["emails"], [WORK])
    twice = [WORK, HOME, WORK | {"value": "INES@example.org"}]
    same(d.put(user["id"], {"userName": "noor", "emails": twice})["emails"], [WORK, HOME])
    d.patch(user["id"], ("replace", "emails", twice), ("add", "roles", ["Admin", "admin"]))
    d.shows(user["id"], emails=[WORK, HOME], roles=refs("Admin"))


def test_urn_with_a_final_colon_is_the_whole_schema(d: Directory) -> None:
    for urn in ENTERPRISE, ACME, "urn:acme:hr", "urn:acme:1.0", "urn:acme:1.0:user:custom":
        user = d.user(urn, **{urn: {"division": "East"}})
        d.patch(user, ("remove", urn + ":"), ("replace", None, {"active": False}))
        d.shows(user, active=False, **{urn: None})
        d.patch(user, ("add", urn + ":", {"division": "West"}),
                ("replace", urn + ":", {"department": "Deck"}),
                ("add", None, {urn + ":": {"costCenter": "7"}}))
        d.shows(user, **{urn: {"division": "West", "department": "Deck", "costCenter": "7"}})
    same(d.patch(user, ("replace", USER + ":", {"title": "Cook"}))["title"], "Cook")
    d.refuses(400, "invalidPath", "PATCH", path_of(user), patch_body(("remove", "title:")))


def test_patch_without_operations_changes_nothing(d: Directory) -> None:
    user = d.user()
    for resource in user, d.group(user):
        before = d.get(resource)
        d.patch(resource)
        same(d.get(resource), before)
        d.send(412, "PATCH", path_of(resource), patch_body(), {"If-Match": 'W/"1"'})
        for body in {}, {"Operations": None}, {"Operations": {}}:
            d.refuses(400, "invalidSyntax", "PATCH", path_of(resource), body)
    d.send(404, "PATCH", "/Users/99", patch_body())


def _tag(d: Directory, user: str, status: int = 200, known: str = '"0"') -> str:
    return d.send(status, "GET", path_of(user), None, {"If-None-Match": known}).headers["ETag"]


def test_user_is_modified_whenever_its_groups_are(d: Directory) -> None:
    user, other = d.users(2)
    group, version, untouched = d.group(), d.get(user)["meta"]["version"], _tag(d, other)
    tag = _tag(d, user, 304, version)
    join = "add", "members", refs(user)
    operations = join, ("replace", "displayName", "cooks"), ("remove", "members"), join
    for step, operation in enumerate(operations):
        d.patch(group, operation)
        tag = _tag(d, user, 200, tag)
        _tag(d, user, 200, version)  # Ping's SDK sends meta.version.
        _tag(d, other, 304, untouched)
        d.patch(group, ("add", "members", refs(d.user(f"new{step}"))))
        same(_tag(d, user, 304, tag), tag)
    _tag(d, user + "?excludedAttributes=groups", 304, version)
    d.delete(group)
    _tag(d, user, 200, tag)
    _tag(d, user, 200, version)
    for status in 200, 412:
        d.send(status, "PATCH", path_of(user), patch_body(("add", "title", "x")), {"If-Match": tag})


def test_long_lists_hide_no_lost_group(d: Directory) -> None:
    user, other = d.users(2)
    groups = [d.group(user, name=f"{number:0250}") for number in range(100)]
    tag, version = _tag(d, user), _tag(d, other)
    d.patch(groups[-1], ("remove", "members"))
    _tag(d, user, 200, tag)
    for group in *groups[:70], d.group(other):
        d.patch(group, ("remove", "members"))
    _tag(d, other, 200, version)
