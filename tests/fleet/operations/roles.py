"""The catalogue, mappings, nested groups, and the lookup at login."""
from contextlib import contextmanager
from typing import Iterator
from urllib.parse import urlencode

from directory import Directory
from fleet import Actor, operation
from grants import CATALOGUE, DEFAULT, groups_of
from model import kind_of
from operations.administration import delete_and_create
from operations.writes import create_group, group_of
from scim import patch_body, path_of, refs


@contextmanager
def link_of(d: Directory, may_map: bool = True) -> Iterator[str]:
    link = d.issue("setup", may_map=may_map)
    yield link["token"]
    d.client.ask("DELETE", f"/tokens/{link['id']}", None, (204,))


def change_member(d: Directory, verb: str, group: str, member: str) -> None:
    d.scim("PATCH", path_of(group), patch_body((verb, "members", refs(member))), (204,))
    d.commit({f"{group}/{member}": {} if verb == "add" else None})


@operation("provider", 6)
def map_group(a: Actor, d: Directory) -> None:
    group = group_of(a, d)
    roles = [] if d.chosen(group) and a.randrange(2) else a.some(d.catalogue(), 2)
    if a.randrange(3):
        d.choose(group, roles)
    else:
        with link_of(d) as link:
            d.choose(group, roles, link)


def condition_on(d: Directory, group: str) -> dict[str, str]:
    """Reads the mapping as a page does, and returns the header of the page's next write."""
    if not d.chosen(group):
        return {"If-None-Match": "*"}
    shown = d.ask("GET", f"/mappings/{group}")
    holders = [user for user in d.ids("user")
               if d.rows[user]["active"] and group in groups_of(d.rows, user)]
    assert shown.json["active_users"] == len(holders), f"{shown.json} in spite of {holders}"
    return {"If-Match": shown.json["version"]}


@operation("provider", 3)
def map_group_twice_at_once(a: Actor, d: Directory) -> None:
    """Two editors have read the same mapping, and the second must not overwrite the first."""
    group = group_of(a, d)
    path, read = f"/mappings/{group}", condition_on(d, group)
    first = [a.choice([role for role in CATALOGUE if [role] != d.chosen(group)])]
    d.choose(group, first, condition=read)
    d.ask("PUT", path, {"roles": CATALOGUE}, (412,), condition=read)
    d.ask("DELETE", path, None, (412,), condition=read)
    assert condition_on(d, group) != read, f"{path} of {d.name} has kept its version"
    d.commit({})


@operation("provider", 2)
def set_default_role(a: Actor, d: Directory) -> None:
    d.choose(DEFAULT, a.sample(CATALOGUE, a.randrange(2)))


@operation("provider")
def send_refused_mappings(a: Actor, d: Directory) -> None:
    path, body = f"/mappings/{group_of(a, d)}", {"roles": CATALOGUE}
    with link_of(d, may_map=False) as link:
        for token in (link, d.token["token"], a.fleet.read_token):
            d.ask("PUT", path, body, (403,), token=token)
    d.ask("PUT", path, {"roles": [*CATALOGUE, "unknown"]}, (422,))
    d.ask("PUT", f"/mappings/g{1 << 52}", body, (404,))
    d.commit({})


@operation("provider")
def map_while_frozen(a: Actor, d: Directory) -> None:
    """The refused write is repeated under its key, because a late try may follow the thaw."""
    group, key = group_of(a, d), d.text()
    d.ask("PATCH", "", {"frozen": True})
    d.ask("PUT", f"/mappings/{group}", {"roles": CATALOGUE[:1]}, (429,), key=key)
    d.commit({})
    d.ask("PATCH", "", {"frozen": False})
    d.choose(group, CATALOGUE[:1], key=key)


@operation("provider", 4)
def nest_group(a: Actor, d: Directory) -> None:
    group, member = group_of(a, d), group_of(a, d)
    change_member(d, "remove" if f"{group}/{member}" in d.rows else "add", group, member)


@operation("provider", 2)
def cut_off_cycle(a: Actor, d: Directory) -> None:
    """The groups of a cycle must not keep a role for each other."""
    while len(d.ids("group")) < 3:
        create_group(a, d)
    top, first, second = a.sample(d.ids("group"), 3)
    d.choose(top, a.some(d.catalogue(), 2))
    links = [(top, first), (first, second), (second, first), (second, a.user(d))]
    for group, member in a.sample(links, len(links)):
        change_member(d, "add", group, member)
    look_up_access(a, d)
    a.choice([lambda: change_member(d, "remove", top, first), lambda: d.choose(top, []),
              lambda: d.delete(top)])()


@operation("provider", 2)
def add_and_delete_role(a: Actor, d: Directory) -> None:
    """Its name has the directory's mark, and its events may be sent after another has its slot."""
    ask, name, holder = d.client.ask, d.text(), a.choice([DEFAULT, group_of(a, d), *d.rules()])
    path = f"/roles/{name}"
    ask("POST", "/roles", {"name": name}, (201,))
    d.choose(holder, [name])
    role = ask("PATCH", path, {"description": d.name}).json
    assert role["description"] == d.name and role == ask("GET", path).json, role
    assert role in ask("GET", "/roles", token=a.fleet.read_token).json, f"/roles lacks {role}"
    ask("DELETE", path, None, (409,))
    if a.randrange(6) == 0:
        delete_and_create(a, d)
    elif holder in d.rows and a.randrange(2):
        d.delete(holder)
    else:
        d.choose(holder, [])
    ask("DELETE", path, None, (204, 404))  # A late try of the refused deletion may come first.
    ask("GET", path, None, (404,))


@operation("provider", 4)
def look_up_access(a: Actor, d: Directory) -> None:
    user = a.user(d)
    row, last = d.rows[user], d.last
    keys = [("id", user), ("userName", row["userName"].upper()),
            ("externalId", row.get("externalId")), ("email", row["emails"][0]["value"])]
    query = urlencode([a.choice([(name, value) for name, value in keys if value]),
                       *a.choice([[], [("hint", row["emails"][0]["value"])]])])
    shown = d.ask("GET", f"/access?{query}", token=a.fleet.read_token).json
    assert shown["user"]["id"] == user, shown
    d.check_access(shown)
    missing = d.ask("GET", f"/access?userName={d.text()}", None, (404,)).json
    assert missing["reason"] == "no_user", missing
    d.catch_up()
    for one in (shown, missing):
        assert last <= one["sequence"] <= d.last and one["live"] == d.settings.live, (one, d.last)


@operation("provider", 2)
def rename_and_search_group(a: Actor, d: Directory) -> None:
    group, name = group_of(a, d), d.text()
    d.change(group, displayName=name)
    kinds = [kind_of(key.split("/")[1]) for key in d.rows if key.startswith(group + "/")]
    with link_of(d) as link:
        found = d.ask("GET", f"/groups?search={name[2:].upper()}", token=link).json
    assert found == [{"id": group, "displayName": name, "members": len(kinds),
                      "users": kinds.count("user"), "groups": kinds.count("group"),
                      "roles": d.chosen(group)}], f"{name} finds {found}"
