"""Provokes the warnings of release 0.6.0, for attention.py and tests/upgrade/provider.py."""
from typing import Any, Callable

Ask = Callable[..., Any]  # It takes a method, a path and a body, and fails on a refusal.
# Up to 0.14.0, this message named the provider, although staff can cause the warning too.
ROLES_LOST = "Roles were lost, because "
BLAMING = ROLES_LOST + "your identity provider"
KINDS = ["mass_removal", "roles_lost", "unclaimed", "quota", "source"]


def report_run(ask: Ask, path: str, **report: Any) -> None:
    run = ask("POST", path + "/source/runs", {"type": "ldap", "every": 600})["run"]
    ask("PUT", f"{path}/source/runs/{run}", report)


def set_members(ask: Ask, path: str, count: int) -> None:
    ask("PUT", path + "/scim/v2/Groups/g1", {"displayName": "Staff", "externalId": "staff",
                                             "members": [str(i + 1) for i in range(count)]})


def set_active(ask: Ask, path: str, active: bool) -> None:
    for i in range(13, 23):
        ask("PUT", f"{path}/scim/v2/Users/{i}",
            {"userName": f"u{i}", "externalId": f"k{i}", "active": active})


def provoke(ask: Ask, name: str, member: str, admin: str) -> str:
    """Creates a directory that has all KINDS, and returns its path. Both roles must exist."""
    path = f"/directories/{name}"
    ask("POST", "/directories", {"name": name, "match": "externalId"})
    for i in range(1, 23):
        ask("POST", path + "/scim/v2/Users", {"userName": f"u{i}", "externalId": f"k{i}"})
    ask("POST", path + "/users", {"name": "Unclaimed", "email": "old@example.org"})
    for group, role in ("Staff", member), ("Admins", admin):
        made = ask("POST", path + "/scim/v2/Groups",
                   {"displayName": group, "externalId": group.lower(), "members": ["1"]})
        ask("PUT", f"{path}/mappings/{made['id']}", {"roles": [role]})
    for count in 12, 1:
        set_members(ask, path, count)
    ask("DELETE", path + "/scim/v2/Groups/g2")
    set_active(ask, path, False)
    report_run(ask, path, written=3, held={"id": "a" * 32, "users": 2, "groups": 0,
                                           "memberships": 1, "items": ["2", "3", "g1:1"]})
    directory = ask("PATCH", path, {"quota_bytes": ask("GET", path)["bytes"] + 100})
    assert kinds_of(directory) == KINDS, directory
    return path


def repair(ask: Ask, path: str, admin: str) -> None:
    """Removes one cause after the other. Each step must end its own warning and no other."""
    def expect_end(kind: str) -> None:
        left.remove(kind)
        assert kinds_of(ask("GET", path)) == left, (path, kind)

    left = KINDS.copy()
    ask("PATCH", path, {"quota_bytes": None})
    expect_end("quota")
    ask("POST", path + "/source/run", {"approve": "a" * 32})
    report_run(ask, path)
    expect_end("source")
    ask("POST", path + "/scim/v2/Users", {"userName": "old@example.org", "externalId": "old"})
    expect_end("unclaimed")
    # This ends only one of the two causes of roles_lost.
    group = ask("POST", path + "/scim/v2/Groups", {"displayName": "Chiefs", "members": ["1"]})
    ask("PUT", f"{path}/mappings/{group['id']}", {"roles": [admin]})
    set_active(ask, path, True)
    expect_end("mass_removal")
    set_members(ask, path, 12)
    expect_end("roles_lost")


def kinds_of(directory: Any) -> list[str]:
    return [warning["kind"] for warning in directory["warnings"] if warning["kind"] in KINDS]


def must_contain(now: Any, old: Any, where: str, ignored: str = "") -> None:
    """Allows `now` further members, and warnings of the `ignored` kind or of later releases."""
    if where.endswith(".warnings"):
        known = {*KINDS, "restored"} - {ignored}
        now, old = ([one for one in side if one["kind"] in known] for side in (now, old))
    if where.endswith(".message") and ROLES_LOST in str(old):
        is_reworded = now.startswith(ROLES_LOST) and BLAMING in now + old
        assert now == old or is_reworded, f"{where} was {old}, and is {now}"
    elif isinstance(old, dict) and isinstance(now, dict):
        for key, value in old.items():
            assert key in now, f"{where} lacks {key}"
            must_contain(now[key], value, f"{where}.{key}", ignored)
    elif isinstance(old, list) and isinstance(now, list) and len(now) == len(old):
        for i, value in enumerate(old):
            must_contain(now[i], value, f"{where}[{i}]", ignored)
    else:
        assert type(now) is type(old) and now == old, f"{where} was {old}, and is {now}"
