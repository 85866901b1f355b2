"""Managers and employee numbers, and the profiles that resolve them."""
from typing import Any

from directory import Directory
from fleet import Actor, operation
from operations.roles import link_of
from scim import ENTERPRISE, Object, patch_body, path_of
from settings import MANAGER_BY


def value_of(d: Directory, user: str, by: str) -> str:
    row = d.rows[user]
    emails = row.get("emails") or [{}]
    main = next((one for one in emails if one.get("primary")), emails[0])
    values = {"id": user, "email": main.get("value"),
              "employeeNumber": row.get(ENTERPRISE, {}).get("employeeNumber")}
    return values.get(by, row.get(by)) or ""


def manager_of(d: Directory, user: str, by: str) -> Object | None:
    """An empty `by` stands for the directory's choice."""
    def fold(text: str) -> str:
        return text if by == "externalId" else text.lower()

    sent = d.rows[user].get(ENTERPRISE, {}).get("manager", {}).get("value")
    if sent is None:
        return None
    if not by and d.settings.manager_by_reset:
        return {"sent": sent, "id": None}
    by = by or d.settings.manager_by
    fitting = [one for one in d.ids("user") if one != user and d.rows[one]["active"]
               and fold(value_of(d, one, by)) == fold(sent)]
    return {"sent": sent, "id": fitting[0] if len(fitting) == 1 else None}


def set_in_enterprise(d: Directory, user: str, name: str, value: Any) -> None:
    row = d.rows[user]
    d.scim("PATCH", path_of(user), patch_body(("replace", f"{ENTERPRISE}:{name}", value)))
    d.commit({user: row | {ENTERPRISE: row.get(ENTERPRISE, {}) | {name: value}}})


@operation("provider", 4)
def send_manager(a: Actor, d: Directory) -> None:
    """Employee numbers are so few that several people share one."""
    user, boss = a.user(d), a.user(d)
    set_in_enterprise(d, boss, "employeeNumber", f"E{a.randrange(3)}")
    by = a.choice([d.settings.manager_by, *MANAGER_BY])
    # A manager's name would outlive an erasure, so only these two values are sent.
    set_in_enterprise(d, user, "manager", {"value": value_of(
        d, boss, by if by == "id" else "employeeNumber")})
    list_profiles(a, d)


@operation("provider")
def choose_manager_by(a: Actor, d: Directory) -> None:
    with link_of(d) as link:
        d.configure(a.choice(["", link, a.fleet.support_token]), manager_by=a.choice(MANAGER_BY))
    list_profiles(a, d)


@operation("provider", 2)
def list_profiles(a: Actor, d: Directory) -> None:
    by = a.choice(["", "id", "employeeNumber"])
    listed, _ = d.client.follow(f"{d.root}/profiles?limit={a.choice([3, 100])}{by and '&by=' + by}",
                                owner=d.name, token=a.fleet.read_token)
    found = [(one["id"], one["attributes"], one["manager"] and
              {name: one["manager"][name] for name in ("sent", "id")}) for one in listed]
    wanted = [(user, {"title": d.rows[user].get("title"), "badge": None},
               manager_of(d, user, by))
              for user in sorted(d.ids("user"), key=int) if d.rows[user]["active"]]
    assert found == wanted, f"{d.name} has the profiles {found} instead of {wanted}"
