"""The warning `group_replaced`: a mapped group gets another external ID.

In a directory that matches by external ID, only the vendor can cause that (held_groups_test.py).
"""
import uuid

import pytest

from scim import Directory, Object, events, same
from vendor import as_vendor, ask, bearer, configure, fitting, map_group, shown
from waiting import wait_until


@pytest.fixture(params=["externalId", "userName"])
def d(cluster: object, request: pytest.FixtureRequest) -> Directory:
    directory = Directory(uuid.uuid4().hex, match=request.param)
    if request.param == "externalId":
        directory.bearer = as_vendor()
    return directory


def _mapped(d: Directory, name: str = "IT", role: str = "admin") -> str:
    return map_group(d, d.group(name=name, externalId="first"), role)


def _set_key(d: Directory, group: str, key: str) -> None:
    d.patch(group, ("replace", "externalId", key))


def _details(warnings: list[Object]) -> list[object]:
    return [one[field] for one in warnings if one["kind"] == "group_replaced"
            for field in ("groups", "group", "group_name", "roles")]


def _warning(d: Directory) -> list[object]:
    return _details(shown(d, "warnings")[0])


def _marked(d: Directory) -> list[str]:
    mappings = [fitting("Mapping", one) for one in ask(200, "GET", d.root + "/mappings")]
    return [one["group"] for one in mappings if "replaced" in one]


def test_it_names_the_groups_that_are_still_mapped(d: Directory) -> None:
    it, sales = _mapped(d), _mapped(d, "Sales", "viewer")
    _mapped(d, "Board", "owner")
    _set_key(d, it, "second")
    d.put(sales, {"displayName": 'The "Sales"', "externalId": "third"})
    same([_warning(d), _marked(d)], [[2, it, "IT", ["admin", "viewer"]], [it, sales]])
    d.delete(it)
    map_group(d, sales, "editor")
    same(_warning(d), [1, sales, 'The "Sales"', ["editor"]])
    ask(204, "DELETE", f"{d.root}/mappings/{sales}")
    same(_warning(d), [])


def test_the_customer_is_told_and_dismisses_it(cluster: object) -> None:
    d = Directory("told", match="userName")
    it, sales = _mapped(d), _mapped(d, "Sales", "viewer")
    _set_key(d, it, "second")
    wait_until(lambda: events(d.root, type="directory.warning")[0])
    [event] = events(d.root, type="directory.warning")[0]
    same(_details([fitting("Event", event)["data"]["warning"]]), [1, it, "IT", ["admin"]])
    path = d.root + "/warnings/group_replaced"
    ask(403, "DELETE", path, None, d.bearer)
    ask(204, "DELETE", path, None, bearer(d, "setup", may_map=True))
    same([_warning(d), _marked(d)], [[], []])
    record = ask(200, "GET", "/audit?directory=told")["records"][-1]
    same(_details(record["before"]["warnings"]), [1, it, "IT", ["admin"]])
    _set_key(d, sales, "third")
    same(_warning(d), [1, sales, "Sales", ["viewer"]])


def test_a_removed_key_is_compared_with_the_next(d: Directory) -> None:
    configure(d, match="userName")
    it = _mapped(d)
    for key in "first", "second":
        d.patch(it, ("remove", "externalId"))
        same(_warning(d), [])
        _set_key(d, it, key)
    same(_marked(d), [it])


def test_first_keys_unmapped_groups_and_rehearsals_raise_none(d: Directory) -> None:
    _set_key(d, map_group(d, d.group(name="Keyless"), "admin"), "a")
    _set_key(d, d.group(name="Unmapped", externalId="b"), "c")
    configure(d, live=False)
    _set_key(d, rehearsed := _mapped(d), "second")
    configure(d, live=True)
    same(_warning(d), [])
    _set_key(d, rehearsed, "third")
    same(_marked(d), [rehearsed])


def test_a_release_forgets_the_keys(d: Directory) -> None:
    it, sales = _mapped(d), _mapped(d, "Sales")
    configure(d, match="userName")
    d.patch(sales, ("remove", "externalId"))
    ask(200, "POST", d.root + "/release-keys")
    configure(d, live=True)
    d.bearer = bearer(d, "write")
    for group in it, sales:
        d.patch(group, ("replace", "displayName", group))
        _set_key(d, group, "second")
    same(_warning(d), [])
    _set_key(d, sales, "third")
    same(_marked(d), [sales])


def test_long_names_and_many_roles_are_cut(d: Directory) -> None:
    roles = [f"{number}".ljust(63, "r") for number in range(4)]
    groups = [_mapped(d, "€" * 100 + role, role) for role in roles]
    for group in groups:
        _set_key(d, group, "second")
    same(_details(configure(d, display_name="Acme")["warnings"]),
         [4, groups[0], "€" * 42, roles[:3]])
