"""An event says why a user was deactivated or got other roles."""
from uuid import uuid4

import pytest

from scim import Directory, Object, events, refs, request, same
from vendor import account, ask, configure, fitting, map_group, now

pytestmark = pytest.mark.usefixtures("cluster")

LIVE = {"type": "going_live"}


def _causes(d: Directory, since: str, user: str) -> list[tuple[str, Object | None]]:
    return [(one["type"], fitting("Event", one)["data"].get("cause"))
            for one in events(d.root, since, user=user)[0]]


def _of_group(kind: str, group: str, name: str) -> Object:
    return {"type": kind, "group": {"id": group, "displayName": name, "externalId": None}}


def test_going_live_is_told_from_a_deactivation_by_hand():
    d = Directory("d" + uuid4().hex, live=False)
    unmatched, member = account(d, "old@acme.example"), d.user()
    request("POST", "/roles", {"name": "viewer"})
    since = now(d)
    configure(d, live=True, default_role="viewer")
    d.patch(member, ("replace", "active", False))
    same(_causes(d, since, unmatched), [("user.deactivated", LIVE), ("user.roles_changed", LIVE)])
    same(_causes(d, since, member),
         [("user.roles_changed", LIVE), ("user.deactivated", None), ("user.roles_changed", None)])


def test_a_mapping_names_its_group_as_it_was(d):
    member, other = d.users(2)
    group = d.group(member, name="Managers")
    since = now(d)
    map_group(d, group, "manager")
    d.patch(group, ("replace", "displayName", "Leads"))
    ask(204, "DELETE", f"{d.root}/mappings/{group}")
    d.delete(group)
    same(_causes(d, since, member),
         [("user.roles_changed", _of_group("mapping", group, "Managers")),
          ("user.roles_changed", _of_group("mapping", group, "Leads")),
          ("group.member_removed", None)])
    same(_causes(d, since, other), [("user.roles_changed", None)])


def test_the_other_settings_of_roles_are_causes(d):
    user = d.user(title="Baker")
    request("POST", "/roles", {"name": "viewer"})
    ask(201, "POST", d.root + "/roles", {"name": "_baker"})
    since = now(d)
    configure(d, live=True, default_role="viewer")  # The directory was live already.
    rule = {"attribute": "title", "value": "Baker", "roles": ["_baker"]}
    ask(200, "PUT", d.root + "/rules", {"rules": [rule]})
    ask(204, "DELETE", d.root + "/roles/_baker?unmap=true")
    same(_causes(d, since, user), [("user.roles_changed", {"type": kind})
                                   for kind in ("default_role", "rules", "role_deleted")])


def test_a_group_is_the_cause_only_for_those_who_are_not_its_members(d):
    near, far = d.users(2)
    inner, outer = d.group(far, name="inner"), map_group(d, d.group(name="outer"), "manager")
    since = now(d)
    d.patch(outer, ("add", "members", refs(near, inner)))
    d.delete(outer)
    same(_causes(d, since, far), 2 * [("user.roles_changed", _of_group("group", outer, "outer"))])
    same(_causes(d, since, near), [("group.member_added", None), ("user.roles_changed", None),
                                   ("group.member_removed", None), ("user.roles_changed", None)])
