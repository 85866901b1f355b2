"""Reports on a directory, as an application's reconciliation job does."""
from scim import Directory, Object
from vendor import ask, fitting


def stored(d: Directory) -> Object:
    return fitting("Report", ask(200, "GET", d.root + "/report"))


def connected(sequence: int, **fields: object) -> Object:
    return {"connected": True, "sequence": sequence, "remaining": 0, "unmanaged": 0} | fields


def confirm(d: Directory, **fields: object) -> None:
    ask(204, "PUT", d.root + "/report", connected(stored(d)["newest"], **fields))


def is_confirmed(d: Directory) -> bool:
    report = stored(d)
    assert report["connected"], report
    return report["unconfirmed_since"] is None


def has_no_report(d: Directory) -> bool:
    return [name for name, value in stored(d).items() if value not in (None, [], {})] == ["newest"]


def deactivate(d: Directory, user: str) -> None:
    d.patch(user, ("replace", "active", False))
