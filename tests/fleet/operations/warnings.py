"""Lost roles and dismissals. Directory.check compares all warnings with their model."""
from attention import Attention, mapped_roles, steady
from audit import ledger
from directory import Directory
from fleet import Actor, Skip, operation
from grants import DEFAULT
from model import attributes_of
from operations.roles import link_of
from scim import Object, refs


def warnings_of(d: Directory) -> dict[str, Object]:
    shown = steady(d.ask("GET", "").json["warnings"])
    for query in "", f"&search={d.name}", "&filter=marked&limit=1000":
        listed = d.client.ask("GET", f"/directories?warnings=true{query}").json
        own = [one["warnings"] for one in listed if one["name"] == d.name]
        assert all(own) and steady(sum(own, [])) == shown, \
            f"the list{query} does not have {shown} for {d.name}"
    return shown


@operation("provider")
def lose_role(a: Actor, d: Directory) -> None:
    free = sorted(set(d.catalogue()) - mapped_roles(d.rows, d.choices) - {*d.chosen(DEFAULT)})
    users = [one for one in d.ids("user") if d.rows[one]["active"] and "externalId" in d.rows[one]]
    if not free or not users or not d.settings.has_been_live:
        raise Skip
    role, user, body = a.choice(free), a.choice(users), {"displayName": d.text()}
    group = d.scim("POST", "/Groups", body | {"members": refs(user)}, (201,))["id"]
    d.commit({group: body, f"{group}/{user}": {}})
    d.choose(group, [role])
    if is_intended := a.randrange(3) == 0:
        d.choose(group, [])
    d.delete(group)
    lost = warnings_of(d).get("roles_lost", {}).get("roles", [])
    assert (role in lost) != is_intended, f"{d.name} shows {lost} after the end of {role}"


@operation("provider")
def dismiss_warning(a: Actor, d: Directory) -> None:
    wanted = warnings_of(d)
    kind = a.choice([*sorted(wanted.keys() - {"keys"}), "restored", "token", "delivery"])
    was_restored = kind == "restored" and kind in d.warnings()
    is_refused = kind in ("unclaimed", "quota", "token", "delivery")
    tokens = ["", a.fleet.support_token]
    with link_of(d, may_map := a.randrange(4) > 0) as link:
        if may_map and kind == "roles_lost":
            tokens.append(link)
        else:
            d.ask("DELETE", f"/warnings/{kind}", None, (403, 409) if is_refused else (403,),
                  token=link)
        d.ask("DELETE", f"/warnings/{kind}", None, (409 if is_refused else 204,),
              token=a.choice(tokens))
    if not is_refused and wanted.pop(kind, None):
        ledger.acknowledged[object()] = "warning.dismissed", d.name
    if kind == "restored":
        d.settings = d.settings._replace(attention=Attention())
    assert warnings_of(d) == wanted, f"{d.name} differs from {wanted} after dismissing {kind}"
    if was_restored:
        d.announced.await_end(kind)  # Only then does /access confirm everybody.


@operation("provider")
def help_as_support(a: Actor, d: Directory) -> None:
    token, contact = a.fleet.support_token, d.text()
    link = d.issue("setup", token, contact=contact)
    assert d.client.ask("GET", "/whoami", token=link["token"]).json["contact"] == contact
    found = d.client.ask("GET", f"/tokens?search={d.name}&limit=1000", token=token).json
    assert link["id"] in [one["id"] for one in found], f"the search misses a link of {d.name}"
    for endpoint in d.client.ask("GET", f"/webhooks?backlog_of={d.name}", token=token).json:
        assert endpoint["syncing"] <= 1, f"the backlog of {d.name} has other directories"
    d.client.ask("DELETE", f"/tokens/{link['id']}", None, (204,), token=token)
    d.client.ask("DELETE", f"/tokens/{d.token['id']}", None, (403,), token=token)
    d.ask("DELETE", f"?confirm={d.name}", None, (403,), token=token)
    if d.settings.has_been_live:
        d.ask("POST", "/users", {"name": d.text()}, (403,), token=token)
        d.commit({})
    else:
        user = str(d.ask("POST", "/users", {"name": d.text()}, (201,), token=token).json["id"])
        d.commit({user: attributes_of(d.scim("GET", f"/Users/{user}"))})
        d.delete(user)  # Other operations expect a key and an email.
