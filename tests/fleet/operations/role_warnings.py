"""What begins and ends the warnings about roles, each in a new directory."""
from directory import Directory
from fleet import Actor, operation
from grants import Rule
from operations.administration import delete_and_load
from operations.connecting import add_mapped_group
from operations.mistakes import begin, dismiss, expect
from operations.roles import change_member, link_of
from operations.rules import set_attribute
from scim import patch_body, path_of, refs


def dismiss_by_link(d: Directory, kind: str) -> None:
    with link_of(d, may_map=False) as link:
        d.ask("DELETE", f"/warnings/{kind}", None, (403,), token=link)
    with link_of(d) as link:
        dismiss(d, kind, link)


def add_project(d: Directory, *members: str) -> tuple[str, str]:
    """Returns a new custom role, and the only group that gives it."""
    d.declare_role(role := f"_{d.text()}")
    group = add_mapped_group(d, {"displayName": d.text()}, [role])
    for user in members:
        change_member(d, "add", group, user)
    return role, group


@operation("careless", 2)
def change_last_holder(a: Actor, d: Directory) -> None:
    """Neither a move to another project nor a leaver is a loss."""
    user, _, _ = begin(a, d)
    _, old = add_project(d, user)
    _, new = add_project(d, user)
    change_member(d, "remove", old, user)
    expect(d, "roles_lost", False)
    a.choice([lambda: d.change(user, active=False), lambda: d.delete(user)])()
    for group in old, new:
        d.delete(group)
        expect(d, "roles_lost", False)


@operation("careless", 2)
def end_loss_of_role(a: Actor, d: Directory) -> None:
    """The warning is mostly too brief to be announced, and must still get its end."""
    user, other, _ = begin(a, d)
    role, group = add_project(d, user)
    change_member(d, "remove", group, user)
    if a.randrange(4) == 0:
        delete_and_load(a, d)
    shown = d.warnings().get("roles_lost", {})
    assert (shown.get("roles"), shown.get("users")) == ([role], 1), f"{d.name}: {shown}"
    a.choice([lambda: d.change(user, active=False), lambda: d.delete_role(role),
              lambda: add_project(d, user), lambda: change_member(d, "add", group, other),
              lambda: dismiss_by_link(d, "roles_lost")])()
    expect(d, "roles_lost", False)
    d.await_announcements()


@operation("careless", 2)
def demote_as_entra(a: Actor, d: Directory) -> None:
    """The mark belongs to the user, so it needs no rule yet, and outlasts a deactivation."""
    user, other, _ = begin(a, d)
    role = {"value": "editor", "type": "WindowsAzureActiveDirectoryRole"}
    d.scim("PATCH", path_of(user), patch_body(("add", "roles", [role])))
    d.commit({user: d.rows[user] | {"roles": [*d.rows[user]["roles"], role]}})
    expect(d, "roles_kept", False)
    d.choose(Rule("roles.value", "owner"), ["admin"])
    set_attribute(d, other, "roles.value", ["editor"])
    if a.randrange(4) == 0:
        delete_and_load(a, d)
    for is_active in True, False, True:
        d.change(user, active=is_active)
        expect(d, "roles_kept", is_active)
    a.choice([d.release_keys, lambda: dismiss_by_link(d, "roles_kept"), lambda: d.delete(user),
              lambda: set_attribute(d, user, "roles.value", ["editor"])])()
    expect(d, "roles_kept", False)


@operation("careless")
def replace_mapped_group(a: Actor, d: Directory) -> None:
    """The second key is refused. The warning and the group's hold outlast a load."""
    user, other, _ = begin(a, d)
    name, roles = d.text(), sorted(a.some(d.catalogue(), 2))
    group = add_mapped_group(d, {"displayName": name}, roles)
    d.change(group, externalId=d.text())
    change_member(d, "add", group, user)
    d.scim("PATCH", path_of(group), patch_body(("remove", "externalId")), (204,))
    expect(d, "group_replaced", False)
    d.scim("PATCH", path_of(group), patch_body(("replace", "externalId", d.text())), (409,))
    if a.randrange(2):
        delete_and_load(a, d)
    d.scim("PUT", path_of(group), d.rows[group] | {"members": refs(other)}, (409,))
    change_member(d, "remove", group, user)
    wanted = {"groups": 1, "group": group, "group_name": name, "roles": roles}
    shown = d.warnings().get("group_replaced", {})
    assert wanted.items() <= shown.items(), f"{d.name} shows {shown} instead of {wanted}"
    if a.randrange(2):
        dismiss_by_link(d, "group_replaced")
    else:
        d.choose(group, [])
    expect(d, "group_replaced", False)
    change_member(d, "add", group, other)
