"""What identity providers send, modelled on their documentation and on public bug reports.

The letter of a case names the sender: E is Entra ID, O Okta, A authentik, K Keycloak's plug-in,
J JumpCloud, L OneLogin, and R any client that follows the RFCs.
app/shared/scim/quirks.c has the sources.
"""
from urllib.parse import quote

import pytest

from scim import (ENTERPRISE, GROUP, MESSAGES, USER, Directory, patch_body, path_of, person, refs,
                  request, same)

pytestmark = pytest.mark.cluster(nodes=3, ROLLCALL_SNAPSHOT_ENTRIES=100)

NAME = {"givenName": "Noor", "familyName": "Haddad"}
WORK = {"type": "work", "value": "noor@mill.example"}
HOME = {"type": "home", "value": "noor@cottage.example"}


def _one_name(d: Directory, first: str, second: str) -> None:
    user = d.user(first)
    d.refuses(409, "uniqueness", "POST", "/Users", person(second))
    d.finds(f'userName eq "{first}"', user)
    d.finds(f'userName eq "{second}"', user)
    d.shows(user, userName=first)


def test_e01_connection_test_finds_nobody(d: Directory) -> None:
    d.user()
    page = d.read("/Users?filter=" + quote('userName eq "5b0d77f2-90aa"'))
    same([page["schemas"], page["totalResults"]], [[MESSAGES + "ListResponse"], 0])


def test_e02_meta_empty_roles_and_unused_extension(d: Directory) -> None:
    user = d.user(schemas=[USER, ENTERPRISE], meta={"resourceType": "User"}, roles=[], name=NAME)
    d.shows(user, schemas=[USER], roles=None, name=NAME)


def test_e03_null_is_unset(d: Directory) -> None:
    user = d.get(d.user(title=None, addresses=None, manager=None))
    same(sorted(user), ["active", "externalId", "id", "meta", "schemas", "userName"])


def test_e04_operations_with_capitals(d: Directory) -> None:
    user = d.user(title="Miller", locale="nl")
    d.patch(user, ("Add", "nickName", "No"), ("Replace", "locale", "fy"), ("Remove", "title"))
    d.shows(user, nickName="No", locale="fy", title=None)


def test_e05_active_as_text_in_a_patch(d: Directory) -> None:
    user = d.user()
    for active in False, True:
        d.patch(user, ("Replace", "active", str(active)))
        d.shows(user, active=active)


def test_e06_active_as_text_in_a_post(d: Directory) -> None:
    for active in False, True:
        d.shows(d.user(f"is{active}", active=str(active)), active=active)


def test_e07_disabled_user_is_found_by_what_the_directory_matches(d: Directory) -> None:
    user = d.user(externalId="hr-4")
    d.patch(user, ("Replace", "active", False))
    d.finds('externalId eq "hr-4"', user)
    same(request("PATCH", d.root, {"match": "userName"}).status, 200)
    d.finds('userName eq "noor"', user)


def test_e08_keys_of_a_value_are_paths(d: Directory) -> None:
    user = d.user(name=NAME)
    d.patch(user, ("replace", None, {"name.givenName": "Nora", ENTERPRISE + ":costCenter": "88"}))
    d.shows(user, name=NAME | {"givenName": "Nora"}, **{ENTERPRISE: {"costCenter": "88"}})


def test_e09_filter_replaces_one_value(d: Directory) -> None:
    user = d.user(emails=[HOME, WORK | {"primary": True}])
    d.patch(user, ("Replace", 'emails[type eq "work"].value', "n@oven.example"))
    d.shows(user, emails=[HOME, WORK | {"primary": True, "value": "n@oven.example"}])


def test_e10_add_through_a_filter_creates_the_element(d: Directory) -> None:
    user = d.user()
    d.patch(user, ("Add", 'emails[type eq "work"].value', WORK["value"]))
    d.shows(user, emails=[WORK])


def test_e11_two_adds_make_one_address(d: Directory) -> None:
    user, work = d.user(), 'addresses[type eq "work"].'
    d.patch(user, ("Add", work + "streetAddress", "Dam 4"), ("Add", work + "postalCode", "1012"))
    d.shows(user, addresses=[{"type": "work", "streetAddress": "Dam 4", "postalCode": "1012"}])


def test_e12_another_type_is_another_element(d: Directory) -> None:
    desk = {"type": "work", "value": "201"}
    user = d.user(phoneNumbers=[desk])
    d.patch(user, ("Add", 'phoneNumbers[type eq "mobile"].value', "202"))
    d.shows(user, phoneNumbers=[desk, {"type": "mobile", "value": "202"}])


def test_e13_paths_ignore_case(d: Directory) -> None:
    user = d.user(emails=[WORK | {"type": "other"}])
    d.patch(user, ("Replace", 'emails[type eq "other"].Value', "n@oven.example"))
    d.shows(user, emails=[{"type": "other", "value": "n@oven.example"}])


def test_e14_replace_creates_the_extension(d: Directory) -> None:
    user = d.user()
    d.patch(user, ("Replace", ENTERPRISE + ":department", "Rye"))
    d.shows(user, schemas=[USER, ENTERPRISE], **{ENTERPRISE: {"department": "Rye"}})


def test_e15_manager_as_a_bare_id(d: Directory) -> None:
    boss, user = d.users(2)
    d.patch(user, ("Add", ENTERPRISE + ":manager", boss))
    d.shows(user, **{ENTERPRISE: {"manager": {"value": boss}}})


def test_e16_manager_as_a_list_without_urn(d: Directory) -> None:
    boss, user = d.users(2)
    d.patch(user, ("Add", "manager", refs(boss)))
    d.shows(user, manager=None, **{ENTERPRISE: {"manager": {"value": boss}}})


def test_e17_filter_on_the_manager(d: Directory) -> None:
    boss = d.user("boss")
    user = d.user(**{ENTERPRISE: {"manager": {"value": boss}}})
    text = quote(f'id eq "{user}" and manager eq "{boss}"')
    page = d.read(f"/Users?filter={text}&attributes=id")
    same(page["Resources"], [{"schemas": [USER], "id": user}])
    d.finds(f'id eq "{user}" and manager eq "{user}"')


def test_e18_removing_the_manager_keeps_the_extension(d: Directory) -> None:
    user = d.user(**{ENTERPRISE: {"manager": {"value": d.user("boss")}, "division": "Rye"}})
    d.patch(user, ("Remove", ENTERPRISE + ":manager"))
    d.shows(user, **{ENTERPRISE: {"division": "Rye"}})


def test_e19_rename_keeps_the_user(d: Directory) -> None:
    user = d.user()
    d.patch(user, ("Replace", "userName", "nora@mill.example"))
    d.shows(user, userName="nora@mill.example", active=True)
    d.finds('userName eq "nora@mill.example"', user)
    d.finds('userName eq "noor"')


def test_e20_unquoted_external_id(d: Directory) -> None:
    d.user("other", externalId="nhaddad2")
    d.finds("externalId eq nhaddad", d.user(externalId="nhaddad"))


def test_e21_sub_attribute_after_brackets(d: Directory) -> None:
    d.user("crossed", emails=[HOME | {"type": "work"}, WORK | {"type": "home"}])
    d.finds(f'emails[type eq "work"].value eq "{WORK["value"]}"', d.user(emails=[HOME, WORK]))


def test_e22_primary_as_text_in_a_path(d: Directory) -> None:
    main, other = {"primary": True, "type": "AppRole", "value": "Taster"}, {"value": "Guest"}
    user = d.user(roles=[other, main])
    d.patch(user, ("Replace", 'roles[primary eq "True"].value', "Chef"))
    d.shows(user, roles=[other, main | {"value": "Chef"}])


def test_e23_json_in_a_role_stands_for_that_role(d: Directory) -> None:
    user = d.user()
    d.patch(user, ("Add", "roles", refs('{"id":"4f","value":"Chef","displayName":"Head chef"}')))
    d.shows(user, roles=[{"value": "Chef", "display": "Head chef"}])


def test_e24_unlisted_extension_is_kept(d: Directory) -> None:
    urn = "urn:ietf:params:scim:schemas:extension:Mill:2.0:User"
    d.shows(d.user(**{urn: {"shift": "night"}}), schemas=[USER, urn], **{urn: {"shift": "night"}})


def test_e25_values_return_unchanged(d: Directory) -> None:
    sent = {"emails": refs("Noor.Haddad@Mill.Example"), "phoneNumbers": refs("0 20-555 01 7")}
    d.shows(d.user("Noor.Haddad@Mill.Example", **sent), userName="Noor.Haddad@Mill.Example", **sent)


def test_e26_group_with_a_foreign_schema(d: Directory) -> None:
    foreign = "http://schemas.microsoft.com/2006/11/ResourceManagement/ADSCIM/2.0/Group"
    d.shows(d.group(schemas=[GROUP, foreign]), schemas=[GROUP], displayName="bakers")


def test_e27_members_are_excluded(d: Directory) -> None:
    group, query = d.group(d.user()), "?excludedAttributes=members"
    for shown in d.get(group, query), d.read("/Groups" + query)["Resources"][0]:
        same(sorted(shown), ["displayName", "id", "meta", "schemas"])


def test_e28_members_with_a_null_ref(d: Directory) -> None:
    users, group = d.users(2), d.group()
    d.patch(group, ("Add", "members", [{"$ref": None, "value": user} for user in users]))
    d.holds(group, *users)


def test_e29_remove_with_a_value_removes_only_that_member(d: Directory) -> None:
    a, b, c = d.users(3)
    group = d.group(a, b, c)
    d.patch(group, ("Remove", "members", refs(b)))
    d.holds(group, a, c)


def test_e30_renaming_a_group_keeps_members(d: Directory) -> None:
    group = d.group(user := d.user())
    d.patch(group, ("Replace", "displayName", "millers"))
    d.shows(group, displayName="millers")
    d.holds(group, user)


def test_e31_group_names_are_unique(d: Directory) -> None:
    d.group()
    d.refuses(409, "uniqueness", "POST", "/Groups", {"displayName": "bakers"})


def test_e32_filter_on_members(d: Directory) -> None:
    inside, outside = d.users(2)
    group = d.group(inside)
    d.finds(f'id eq "{group}" and members eq "{inside}"', group, at="/Groups")
    d.finds(f'id eq "{group}" and members eq "{outside}"', at="/Groups")


def test_e33_flag_of_the_tenant_url_is_ignored(d: Directory) -> None:
    user = d.send(201, "POST", "/Users?aadOptscim062020", person()).json
    same(d.read("/Users?aadOptscim062020&filter=userName%20pr")["Resources"], [user])


def test_e34_schemas_are_a_list_response(d: Directory) -> None:
    page = d.read("/Schemas")
    same(page["schemas"], [MESSAGES + "ListResponse"])
    assert {one["id"] for one in page["Resources"]} >= {USER, GROUP, ENTERPRISE}


def test_o01_paging_fields_are_numbers(d: Directory) -> None:
    d.users(2)
    page = d.read("/Users?count=1&startIndex=1")
    same([page["totalResults"], page["itemsPerPage"], page["startIndex"]], [2, 1, 1])


def test_o02_create_with_password_and_groups(d: Directory) -> None:
    d.finds('userName eq "noor"')
    sent = person(password="sourdough", groups=[])
    created = d.send(201, "POST", "/Users", sent)
    same(sorted(created.json), ["active", "externalId", "id", "meta", "schemas", "userName"])
    same(created.headers["Location"], created.json["meta"]["location"])
    same(d.get(created.json["id"]), created.json)


def test_o03_repeated_post_changes_nothing(d: Directory) -> None:
    before = d.get(d.user(externalId="first"))
    d.refuses(409, "uniqueness", "POST", "/Users", {"userName": "noor", "externalId": "second"})
    same(d.read("/Users")["Resources"], [before])


def test_o04_put_of_what_was_read_keeps_memberships(d: Directory) -> None:
    group = d.group(user := d.user())
    same(d.put(user, d.get(user) | {"groups": [], "title": "Miller"})["title"], "Miller")
    d.holds(group, user)


def test_o05_disable_without_a_path(d: Directory) -> None:
    user = d.user(name=NAME)
    d.patch(user, ("replace", None, {"active": False}))
    d.shows(user, active=False, name=NAME)


def test_o06_disable_by_put(d: Directory) -> None:
    user = d.user()
    d.put(user, d.get(user) | {"active": False})
    d.shows(user, active=False)


def test_o07_rename_repeats_the_id(d: Directory) -> None:
    group = d.group(user := d.user())
    d.patch(group, ("replace", None, {"id": group, "displayName": "millers"}))
    d.shows(group, displayName="millers")
    d.holds(group, user)


def test_o08_remove_and_add_together(d: Directory) -> None:
    a, b, c = d.users(3)
    group = d.group(a, b)
    d.patch(group, ("remove", f'members[value eq "{a}"]'),
            ("add", "members", [{"value": c, "display": "person2"}]))
    d.holds(group, b, c)


def test_o09_replace_members(d: Directory) -> None:
    a, b, c = d.users(3)
    group = d.group(a, b)
    d.patch(group, ("replace", "members", refs(b, c)))
    d.holds(group, b, c)


def test_o10_replace_members_by_none(d: Directory) -> None:
    group = d.group(*d.users(2))
    d.patch(group, ("replace", "members", []))
    d.holds(group)


def test_o11_put_sets_the_members(d: Directory) -> None:
    a, b, c = d.users(3)
    group = d.group(a, b)
    d.put(group, {"schemas": [GROUP], "displayName": "bakers", "members": refs(b, c)})
    d.holds(group, b, c)


def test_o12_pages_have_one_order_and_the_full_total(d: Directory) -> None:
    users = d.users(11)
    for start in range(0, 16, 4):
        page = d.read(f"/Users?startIndex={start + 1}&count=4")
        same([one["id"] for one in page["Resources"]], users[start:start + 4])
        same(page["totalResults"], 11)
        d.patch(users[0], ("replace", "title", f"Grade {start}"))


def test_o13_user_name_in_capitals(d: Directory) -> None:
    d.finds('userName eq "NOOR@MILL.EXAMPLE"', d.user("noor@mill.example"))


def test_o14_foreign_id_is_not_found(d: Directory) -> None:
    for endpoint in "/Users/", "/Groups/":
        d.send(404, "GET", endpoint + "9c4e01d7b6a2435f8e11")


def test_o15_deleting_a_group_keeps_its_users(d: Directory) -> None:
    d.delete(group := d.group(user := d.user()))
    d.send(404, "GET", path_of(group))
    d.shows(user, userName="noor", groups=None)


def test_a01_replace_with_schemas_and_id(d: Directory) -> None:
    group = d.group(user := d.user())
    value = {"schemas": [GROUP], "id": group, "externalId": "ak-3", "displayName": "millers"}
    d.patch(group, ("replace", None, value))
    d.shows(group, **value)
    d.holds(group, user)


def test_a02_one_operation_for_each_member(d: Directory) -> None:
    users = d.users(6)
    group = d.group(*users[:3])
    d.patch(group, *[("add", "members", refs(user)) for user in users[3:]],
            *[("remove", "members", refs(user)) for user in users[:2]])
    d.holds(group, *users[2:])


def test_a03_unquoted_user_name(d: Directory) -> None:
    d.finds("userName eq noor@mill.example", d.user("noor@mill.example"))


def test_a04_patch_and_filter_are_announced(d: Directory) -> None:
    config = d.read("/ServiceProviderConfig")
    same([config["patch"]["supported"], config["filter"]["supported"]], [True, True])


def test_k01_members_with_a_relative_ref(d: Directory) -> None:
    user = d.user()
    d.holds(d.group(members=[{"value": user, "$ref": "Users/" + user}]), user)


def test_k02_bare_user_and_relative_location(d: Directory) -> None:
    user = d.user(emails=[])
    location = d.get(user)["meta"]["location"]
    answer = d.put(user, {"userName": "noor", "emails": [], "meta": {"location": "Users/" + user}})
    same([answer["meta"]["location"], answer.get("emails")], [location, None])


def test_j01_null_clears_emails(d: Directory) -> None:
    user = d.user(emails=[WORK])
    d.put(user, {"schemas": [USER], "userName": "noor", "emails": None})
    d.shows(user, emails=None)


def test_j02_extension_first_and_no_numbers(d: Directory) -> None:
    user = d.user(phoneNumbers=refs("201"))
    d.put(user, {"schemas": [ENTERPRISE, USER], "userName": "noor", "phoneNumbers": []})
    d.shows(user, phoneNumbers=None)


def test_j03_activation_leaves_nothing(d: Directory) -> None:
    group = d.group(user := d.user())
    d.delete(user)
    d.delete(group)
    same([d.read(endpoint)["totalResults"] for endpoint in ("/Users", "/Groups")], [0, 0])


def test_l01_plus_is_a_space_and_empty_parts_are_ignored(d: Directory) -> None:
    user = d.users(2)[1]
    same(d.read("/Users?filter=userName+eq+%22person1%22&")["Resources"], [d.get(user)])
    d.send(200, "PUT", path_of(user) + "?", {"userName": "nora"})
    d.shows(user, userName="nora")


def test_r01_names_ignore_ascii_case(d: Directory) -> None:
    _one_name(d, "noor", "NOOR")


def test_r02_names_ignore_unicode_case(d: Directory) -> None:
    _one_name(d, "åsa.öberg", "ÅSA.ÖBERG")


def test_r03_names_ignore_composition(d: Directory) -> None:
    _one_name(d, "zo\u00eb", "zoe\u0308")


def test_r04_deleted_name_is_free_but_not_its_id(d: Directory) -> None:
    d.delete(old := d.user(externalId="hr-5"))
    d.finds('externalId eq "hr-5"', d.user(externalId="hr-5"))
    d.send(404, "GET", path_of(old))


def test_r05_email_may_be_shared(d: Directory) -> None:
    d.finds(f'emails eq "{WORK["value"]}"', d.user(emails=[WORK]), d.user("twin", emails=[WORK]))


def test_r06_external_id_is_case_exact(d: Directory) -> None:
    d.finds('externalId eq "Hr-5"', d.user(externalId="Hr-5"))
    d.finds('externalId eq "hr-5"')


def test_r07_rename_onto_a_taken_name(d: Directory) -> None:
    d.user("taken")
    before = d.get(user := d.user())
    d.refuses(409, "uniqueness", "PATCH", path_of(user),
              patch_body(("replace", "userName", "Taken")))
    d.refuses(409, "uniqueness", "PUT", path_of(user), {"userName": "taken"})
    same(d.get(user), before)


def test_r08_adding_a_member_again_changes_nothing(d: Directory) -> None:
    before = d.get(group := d.group(user := d.user()))
    d.patch(group, ("add", "members", refs(user, user)))
    same(d.get(group), before)


def test_r09_removing_a_stranger_changes_nothing(d: Directory) -> None:
    member, stranger = d.users(2)
    before = d.get(group := d.group(member))
    d.patch(group, ("remove", f'members[value eq "{stranger}"]'))
    same(d.get(group), before)


def test_r10_remove_all_members(d: Directory) -> None:
    group = d.group(*d.users(2))
    d.patch(group, ("remove", "members"))
    d.holds(group)


def test_r11_remove_members_joined_by_or(d: Directory) -> None:
    a, b, c = d.users(3)
    group = d.group(a, b, c)
    d.patch(group, ("remove", f'members[value eq "{a}" or value eq "{c}"]'))
    d.holds(group, b)


def test_r12_patch_is_all_or_nothing(d: Directory) -> None:
    before = d.get(user := d.user())
    good = ("add", "title", "Miller"), ("replace", "active", False)
    # The worker refuses the first of these, and only the state can refuse the second.
    for bad in ("remove", None), ("replace", 'emails[value co "@"].type', "home"):
        d.refuses(400, "noTarget", "PATCH", path_of(user), patch_body(*good, bad))
        same(d.get(user), before)


def test_r13_replace_merges_into_a_name(d: Directory) -> None:
    user = d.user(name=NAME)
    d.patch(user, ("replace", "name", {"givenName": "Nora"}))
    d.shows(user, name=NAME | {"givenName": "Nora"})


def test_r14_new_primary_ends_the_old_one(d: Directory) -> None:
    user = d.user(emails=[WORK | {"primary": True}])
    d.patch(user, ("add", "emails", [HOME | {"primary": True}]))
    d.shows(user, emails=[WORK | {"primary": False}, HOME | {"primary": True}])


def test_r15_count_and_start_index_of_zero(d: Directory) -> None:
    first, _ = d.users(2)
    page = d.read("/Users?count=0")
    same([page["totalResults"], page.get("Resources", [])], [2, []])
    page = d.read("/Users?startIndex=0&count=1")
    same([page["startIndex"], page["Resources"]], [1, [d.get(first)]])


def test_r16_unknown_operator(d: Directory) -> None:
    d.refuses(400, "invalidFilter", "GET", "/Users?filter=" + quote('title like "M"'))


def test_r17_and_binds_tighter_than_or(d: Directory) -> None:
    a, _, c = d.user("a"), d.user("b", title="Miller"), d.user("c", title="Miller", locale="nl")
    d.finds('userName eq "a" or title eq "Miller" and locale eq "nl"', a, c)


def test_r18_punctuation_in_a_value(d: Directory) -> None:
    d.finds(r'''userName eq "MILL\\d'arcy+rye"''', d.user(r"MILL\d'arcy+rye"))


def test_r19_filters_ignore_the_case_of_names(d: Directory) -> None:
    d.finds('USERNAME Eq "person1"', d.users(2)[1])


def test_r20_client_cannot_choose_an_id(d: Directory) -> None:
    for wanted in "mine", "4711":
        assert d.user("as-" + wanted, id=wanted) != wanted
        d.send(404, "PUT", "/Users/" + wanted, {"userName": "nora"})


def test_r21_user_name_is_required(d: Directory) -> None:
    d.refuses(400, "invalidValue", "POST", "/Users", {"schemas": [USER], "name": NAME})


def test_r22_attributes_select_what_is_returned(d: Directory) -> None:
    group = d.group(user := d.user(name=NAME, title="Miller"))
    same(d.get(user, "?attributes=title"), {"schemas": [USER], "id": user, "title": "Miller"})
    for one, schema in (user, USER), (group, GROUP):
        answer = d.send(200, "PATCH", path_of(one) + "?attributes=displayName",
                        patch_body(("replace", "displayName", "Rye")))
        same(answer.json, {"schemas": [schema], "id": one, "displayName": "Rye"})
