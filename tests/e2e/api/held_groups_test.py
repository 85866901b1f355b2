"""A group that gives roles keeps its external ID. `d` sends as the provider."""
import uuid

import pytest

from harness import STACK, down, shell, up
from importing import ctl
from scim import Directory, Object, patch_body, refs, same
from vendor import as_vendor, ask, bearer, configure, entry, fitting, map_group, now, shown, told
from waiting import wait_until

NEW_KEY = patch_body(("replace", "externalId", "second"))


class Company(Directory):
    """Ann and Bob are in the group IT, which gives a role. Eve is in no group."""

    def __init__(self, **settings: object) -> None:
        self.name = uuid.uuid4().hex
        super().__init__(self.name, match="externalId", **settings)
        self.ann, self.bob, self.eve = self.users(3)
        self.it = map_group(self, self.group(self.ann, self.bob, name="IT", externalId="first"),
                            "admin")

    def is_refused(self, group: str, body: Object, method: str = "PATCH") -> str:
        detail = self.send(409, method, f"/Groups/{group}", body).json["detail"]
        assert group in detail and "dismiss the warning group_replaced" in detail, detail
        return detail

    def cannot_add_eve(self, group: str) -> None:
        self.is_refused(group, patch_body(("add", "members", refs(self.eve))))
        self.shows(self.eve, groups=None)

    def warned(self) -> list[object]:
        return [one[field] for one in shown(self, "warnings")[0] if one["kind"] == "group_replaced"
                for field in ("groups", "group", "roles")]

    def dismiss(self) -> None:
        ask(204, "DELETE", self.root + "/warnings/group_replaced")


@pytest.fixture
def d(cluster: object) -> Company:
    return Company()


@pytest.mark.parametrize("live", [True, False])
def test_a_second_group_of_the_same_name_does_not_get_the_role(cluster: object, live: bool) -> None:
    d = Company(live=live)
    d.is_refused(d.it, NEW_KEY)
    d.is_refused(d.it, patch_body(("Add", None, {"externalId": "second"})))
    d.is_refused(d.it, patch_body(("remove", "externalId"), ("add", "externalId", "second")))
    d.is_refused(d.it, {"displayName": "IT", "externalId": "second", "members": refs(d.eve)}, "PUT")
    d.cannot_add_eve(d.it)
    d.shows(d.it, externalId="first")
    d.holds(d.it, d.ann, d.bob)
    same(d.warned(), [1, d.it, ["admin"]])
    same(fitting("Mapping", ask(200, "GET", d.root + "/mappings")[0])["replaced"], True)
    configure(d, live=True)
    same(entry(d, id=d.eve), [d.eve, True, []])
    d.cannot_add_eve(d.it)
    d.dismiss()
    d.patch(d.it, ("add", "members", refs(d.eve)))
    d.is_refused(d.it, NEW_KEY)


def test_a_write_without_the_external_id_keeps_it(d: Company) -> None:
    for operation in (("remove", "externalId"), ("replace", "externalId", ""),
                      ("replace", None, {"externalId": None, "displayName": "Tech"})):
        d.patch(d.it, operation)
        d.shows(d.it, externalId="first")
    d.put(d.it, {"displayName": "IT", "members": refs(d.eve)})
    d.send(204, "PATCH", f"/Groups/{d.it}", patch_body(("remove", "externalId")), as_vendor())
    d.shows(d.it, externalId="first")
    same(d.warned(), [])


@pytest.mark.parametrize("way", ["operations", "replace", "put"])
def test_a_request_that_adds_changes_nothing_and_one_that_removes_works(
        d: Company, way: str) -> None:
    d.is_refused(d.it, NEW_KEY)
    members, since = refs(d.bob, d.eve), now(d)
    body = {"operations": patch_body(("add", "members", members),
                                     ("remove", f'members[value eq "{d.ann}"]')),
            "replace": patch_body(("replace", "members", members)),
            "put": {"displayName": "Other", "externalId": "first", "members": members}}[way]
    assert "removals" in d.is_refused(d.it, body, "PUT" if way == "put" else "PATCH")
    d.holds(d.it, d.ann, d.bob)
    d.shows(d.it, displayName="IT")
    d.put(d.it, {"displayName": "IT", "members": refs(d.bob)})
    same(told(d, since), [("group.member_removed", d.ann), ("user.roles_changed", d.ann)])
    d.patch(d.it, ("remove", "members"))
    d.holds(d.it)


def test_nested_groups_are_protected_and_cannot_be_added(d: Company) -> None:
    inner, other = d.group(externalId="inner"), d.group(name="Other", externalId="other")
    d.patch(d.it, ("add", "members", refs(inner)))
    d.is_refused(inner, NEW_KEY)
    d.cannot_add_eve(inner)
    d.is_refused(inner, patch_body(("add", "members", refs(other))))
    same(d.warned(), [1, inner, ["admin"]])
    d.patch(other, ("replace", "externalId", "changed"), ("add", "members", refs(d.eve)))
    d.patch(d.it, ("remove", "members", refs(inner)))
    same(d.warned(), [])
    d.patch(inner, ("replace", "externalId", "second"), ("add", "members", refs(d.eve)))


def test_each_group_is_held_until_its_roles_go(d: Company) -> None:
    sales, board = (map_group(d, d.group(name=name, externalId=name), name)
                    for name in ("sales", "board"))
    for group in d.it, sales:
        d.is_refused(group, NEW_KEY)
    for group in d.it, sales:
        d.cannot_add_eve(group)
    d.patch(board, ("add", "members", refs(d.ann)))
    same(d.warned(), [2, d.it, ["admin", "sales"]])
    ask(204, "DELETE", f"{d.root}/mappings/{d.it}")
    d.patch(d.it, ("replace", "externalId", "second"), ("add", "members", refs(d.bob)))
    d.cannot_add_eve(sales)
    d.delete(sales)
    same(d.warned(), [])


def test_the_next_provider_takes_the_group_over_after_a_release(d: Company) -> None:
    d.is_refused(d.it, NEW_KEY)
    ask(200, "POST", d.root + "/release-keys")
    d.bearer = bearer(d, "write")
    same(d.group(d.eve, name="IT", externalId="second"), d.it)
    d.holds(d.it, d.eve)
    same(d.warned(), [])


def test_the_hold_moves_with_its_directory(d: Company) -> None:
    d.is_refused(d.it, NEW_KEY)
    ctl(0, "backup", STACK / d.name, "--directory", d.name)
    ctl(0, "directory", "remove", d.name)
    ctl(0, "directory", "load", d.name, STACK / d.name)
    d.bearer = bearer(d, "write")
    d.cannot_add_eve(d.it)
    d.dismiss()
    d.patch(d.it, ("add", "members", refs(d.eve)))


def test_the_hold_outlasts_a_restore_and_a_restart(d: Company) -> None:
    d.is_refused(d.it, NEW_KEY)
    ctl(0, "backup", STACK / "saved")
    down()
    shell('rm -r $N nodes && mkdir -m 700 $N && '
          '"$ROLLCALL_BIN"/rollcallctl restore saved --dir $N/wal --cluster again')
    up()
    d.cannot_add_eve(d.it)
    down()
    up()
    d.cannot_add_eve(d.it)
    wait_until(lambda: d.warned() == [1, d.it, ["admin"]])
