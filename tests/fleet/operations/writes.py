"""What providers write."""
from directory import Directory
from fleet import USERS_MAX, Actor, at_once, operation
from scim import patch_body, path_of, refs


def group_of(a: Actor, d: Directory) -> str:
    if not d.ids("group"):
        create_group(a, d)
    return a.choice(d.ids("group"))


@operation("provider", 20)
def create_user(a: Actor, d: Directory) -> None:
    d.add_user()
    while len(d.ids("user")) > USERS_MAX:
        delete_user(a, d)


@operation("provider", 2)
def create_duplicate(a: Actor, d: Directory) -> None:
    d.scim("POST", "/Users", {"userName": d.rows[a.user(d)]["userName"].upper()}, (409,),
           token=a.fleet.vendor_token)


@operation("provider", 10)
def replace_user(a: Actor, d: Directory) -> None:
    user = a.user(d)
    attributes = d.person(d.rows[user]["userName"])
    is_too_late = not d.rows[user]["active"] and "externalId" not in d.rows[user]
    if is_too_late:  # In a live directory, a provider gives no key to a leaver.
        d.change(user, active=True)
    d.scim("PUT", path_of(user), attributes)
    d.commit({user: attributes})


@operation("provider", 30)
def toggle_user(a: Actor, d: Directory) -> None:
    """Causes an event that every receiver wants."""
    with d.lock:
        user = a.user(d)
        d.change(user, active=not d.rows[user]["active"])


@operation("provider", 6)
def toggle_user_without_scim(a: Actor, d: Directory) -> None:
    """The new name and `active` must be one event. Only a PATCH reactivates."""
    user, method = a.user(d), a.choice(["PUT", "PATCH"])
    old = d.rows[user]
    name = f"{old['userName']} {d.text()}"
    body = d.ask("GET", f"/users/{user}").json | {"name": name, "active": not old["active"]}
    shown = d.ask(method, f"/users/{user}", body, token=d.token["token"]).json
    is_active = method == "PATCH" and not old["active"]
    assert shown.get("active", True) == is_active, f"{method} of {body} gives {shown}"
    d.commit({user: old | {"displayName": name, "active": is_active}})


@operation("provider", 6)
def change_extension_and_roles(a: Actor, d: Directory) -> None:
    user, urn = a.user(d), a.choice(["urn:acme:hr", "urn:acme:1.0", "urn:acme:2.0:user"])
    east, west = ({"value": "editor", "site": site} for site in ("east", "west"))
    city = d.text()
    d.change(user, roles=[east], **{urn: {"badges": refs("gate"), "home": {"zip": 1, "city": "A"}}})
    d.scim("PATCH", path_of(user), patch_body(
        ("add", f"{urn}:badges", {"value": "lab"}), ("replace", f"{urn}:home", {"city": city}),
        ("add", "roles", [west])))
    extension = {"badges": refs("gate", "lab"), "home": {"zip": 1, "city": city}}
    d.commit({user: d.rows[user] | {"roles": [east, west], urn: extension}})


@operation("provider", 4)
def delete_user(a: Actor, d: Directory) -> None:
    d.delete(a.user(d))


@operation("provider", 4)
def create_group(a: Actor, d: Directory) -> None:
    attributes, members = {"displayName": d.text()}, a.some(d.ids("user") + d.ids("group"), 8)
    group = d.scim("POST", "/Groups", attributes | {"members": refs(*members)}, (201,))["id"]
    d.commit({group: attributes} | {f"{group}/{one}": {} for one in members})


@operation("provider", 3)
def replace_group_in_stages(a: Actor, d: Directory) -> None:
    """Members that do not exist make the write larger than an entry of the log."""
    group, members = group_of(a, d), a.some(d.ids("user"), USERS_MAX)
    unknown = map(str, range(1 << 51, (1 << 51) + 8000))
    attributes = {"displayName": d.text()}
    d.scim("PUT", path_of(group), attributes | {"members": refs(*unknown, *members)})
    d.commit({key: None for key in d.rows if key.startswith(group + "/")} |
             {f"{group}/{one}": {} for one in members} | {group: attributes})


@operation("provider", 6)
def change_members_at_once(a: Actor, d: Directory) -> None:
    group = group_of(a, d)
    verbs = {a.user(d): a.choice(["add", "remove"]) for _ in range(4)}
    at_once(lambda body: d.scim("PATCH", path_of(group), body, (204,)),
            [patch_body((verb, "members", refs(user))) for user, verb in verbs.items()])
    d.commit({f"{group}/{user}": {} if verb == "add" else None for user, verb in verbs.items()})


@operation("provider", 4)
def delete_group(a: Actor, d: Directory) -> None:
    d.delete(group_of(a, d))
