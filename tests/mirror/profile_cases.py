"""Attributes and managers by login: rule 18 of app/clients/mirror/README.md."""
import pytest

from customer import Customer
from job import Refused, raises
from scim import ENTERPRISE, patch_body, request, same
from server import api, back_up, before, delete, failing_requests, response, restore

WITH_BOB = {"owner": None, "ann": "bob", "bob": None}
WITHOUT_BOB = {"owner": None, "ann": None}


def _send(c: Customer, name: str, **values: str) -> None:
    body = patch_body(*[("Add", f"{ENTERPRISE}:{field}", one) for field, one in values.items()])
    answer = request("PATCH", f"{c.root}/scim/v2/Users/{c.people[name].id}", body,
                     headers={"Authorization": f"Bearer {c.idp.token}"})
    same(answer.status, 200)


def _profiles(c: Customer, **options: object) -> dict:
    return c.jobs[0].call("profiles", c.org, **options)


def _managers(c: Customer) -> dict:
    names = {member.login: name for name, member in c.members().items()} | {None: None}
    return {names[login]: names[one["manager"]] for login, one in _profiles(c).items()}


def _edit_link(c: Customer, login: str, column: str, value: str) -> None:
    c.shop.sql(f"UPDATE rollcall_links SET {column} = %s WHERE customer = %s AND login = %s",
               value, c.org, login)


@pytest.fixture
def bob(c: Customer) -> str:
    """Goes live with Bob as Ann's manager, and returns his login."""
    members = c.begin("ann", "bob")
    _send(c, "ann", manager=c.people["bob"].key, costCenter="Zürich 0047")
    same(_managers(c), WITH_BOB)
    return members["bob"].login


def test_both_constructors_return_profiles_and_write_nothing(c: Customer, bob: str) -> None:
    def stored() -> list:
        tables = [c.shop.sql(f"SELECT * FROM rollcall_{one}") for one in ("links", "directories")]
        return [c.members(), tables]

    c.join("cem")
    c.invite("cem")
    c.leave("owner")
    earlier = stored()
    expected = {
        c.members()["ann"].login: {"attributes": {"costCenter": "Zürich 0047"}, "manager": bob},
        bob: {"attributes": {"costCenter": None}, "manager": None}}
    writes = []
    with before("^(?!GET)", lambda: writes.append(True)) as url:
        same(_profiles(c, url=url), expected)
        same(_profiles(c, url=url, watch=lambda **_: "run"), expected)
    same([stored(), writes], [earlier, []])


@pytest.mark.parametrize("manager", ["bob", "announced", "guest", "waiting", "unverified"])
def test_a_rehearsal_names_only_matched_members(c: Customer, manager: str) -> None:
    for name in "ann", "bob", "announced":
        c.invite(name)
    c.invite("guest", "guest")
    c.invite("unverified", verified=False)
    c.connect()
    c.run()
    same(_profiles(c), {})
    c.join("ann", "bob", "waiting", "unverified")
    api("PATCH", c.root, {"manager_by": "email"})
    _send(c, "ann", manager=c.email(manager))
    c.run()
    same(_managers(c), {"ann": "bob" if manager == "bob" else None, "bob": None})


@pytest.mark.parametrize("how", ["leave", "delete", "expel"])
def test_a_manager_who_is_gone_is_omitted_at_once(c: Customer, bob: str, how: str) -> None:
    if how == "expel":
        c.shop.expel(c.org, bob)
    else:
        getattr(c, how)("bob")
    same(_managers(c), WITHOUT_BOB)
    c.run()
    same(_managers(c), WITHOUT_BOB)


def test_only_a_link_with_a_version_counts(c: Customer, bob: str) -> None:
    for state in "", "out", "leaving":
        _edit_link(c, bob, "state", state)
        same(_managers(c), WITHOUT_BOB)
    _edit_link(c, bob, "state", "0" * 64 + "?!")
    same(_managers(c), WITH_BOB)


@pytest.mark.parametrize("column", ["user_id", "user_key"])
def test_one_equal_id_is_no_match(c: Customer, bob: str, column: str) -> None:
    _edit_link(c, bob, column, "999")
    same(_managers(c), WITHOUT_BOB)


def test_a_manager_with_two_logins_is_not_named(c: Customer, bob: str) -> None:
    owner = c.members()["owner"].login
    _edit_link(c, owner, "user_id", c.people["bob"].id)
    _edit_link(c, owner, "user_key", c.people["bob"].key)
    same(_managers(c), WITH_BOB | {"ann": None})


def test_released_ids_match_nobody_until_the_new_provider_sends_them(c: Customer, bob: str) -> None:
    old_key = c.people["bob"].key
    c.change_provider("okta")
    c.run()
    same(_profiles(c), {})
    c.join("ann", "bob")
    c.join("cem", key=old_key)
    _send(c, "ann", manager=old_key)
    c.run()
    same(_managers(c), {"ann": None, "bob": None})
    _send(c, "ann", manager=c.people["bob"].key)
    same(_managers(c), {"ann": "bob", "bob": None})


def test_a_restore_brings_no_leaver_back_as_a_manager(c: Customer, bob: str) -> None:
    back_up()
    c.leave("bob")
    c.join("lost")
    c.run()
    restore()
    c.join("out")
    c.ends_with("owner", "ann", "lost")
    same(_managers(c), WITHOUT_BOB)
    api("DELETE", f"{c.root}/warnings/restored")
    same(_managers(c), WITHOUT_BOB)


def test_only_the_connected_directory_is_read(c: Customer, bob: str) -> None:
    def recreate() -> None:
        delete(c.org)
        api("POST", "/directories", {"name": c.org})

    with before("/profiles", recreate) as url, raises(Refused, "not the directory"):
        _profiles(c, url=url)
    with before("/profiles", lambda: response({}, 503)) as url:
        with raises(Refused, "not the directory"):
            _profiles(c, url=url)
    c.jobs[0].call("disconnect", c.org)
    for org in c.org, "unknown":
        with raises(Refused, "not connected"):
            c.jobs[0].call("profiles", org)


def test_a_failure_gives_no_result(c: Customer, bob: str) -> None:
    with failing_requests(lambda: True) as url, raises(Refused, "503"):
        _profiles(c, url=url)
    with raises(Refused, "makes this callback fail"):
        _profiles(c, watch=lambda **_: "fail")


def test_all_pages_are_read(c: Customer, bob: str) -> None:
    first = api("GET", f"{c.root}/profiles?limit=2")
    same(first["more"], True)
    pages = [None, response(first), response({"users": [], "more": True, "next": "skipped"})]
    with before("/profiles", pages.pop) as url:
        same([_profiles(c, url=url), pages], [_profiles(c), []])


def test_without_declared_attributes_a_profile_has_none(c: Customer, bob: str) -> None:
    page = api("GET", f"{c.root}/profiles")
    page["users"] = [user | {"attributes": {}} for user in page["users"]]
    with before("/profiles", lambda: response(page)) as url:
        same(_profiles(c, url=url)[bob], {"attributes": {}, "manager": None})


def test_a_malformed_page_is_refused(c: Customer, bob: str) -> None:
    page = api("GET", f"{c.root}/profiles")
    user = page["users"][0]
    wrong = {"id": [None, "", 1], "externalId": [1, {}],
             "attributes": [None, [], "", {"costCenter": 1}, {"costCenter": False}],
             "manager": ["3", [], {}, False, {"id": "3"}, {"id": 3, "externalId": "a"}]}
    items = [None, [], 7]
    for field, values in wrong.items():
        items.append({name: value for name, value in user.items() if name != field})
        items.extend(user | {field: value} for value in values)
    answers = [b"<html>", [], {"users": []}, page | {"more": True, "next": None}]
    answers += [page | {"users": users} for users in [None, {}, *([item] for item in items)]]
    for answer in answers:
        with before("/profiles", [response(answer)].pop) as url:
            with raises(Refused, "incomplete", msg=repr(answer)):
                _profiles(c, url=url)
