"""The application's report: its fields, its rights, and the changes that it has to confirm."""
from typing import Callable

import pytest

from harness import shell
from reporting import confirm, connected, deactivate, has_no_report, is_confirmed, stored
from scim import Directory, events, patch_body, same
from vendor import access, account, ask, bearer, configure
from webhooks import name_of

DISCONNECTED = {"connected": False}
CTL = '"$ROLLCALL_BIN"/rollcallctl --socket $N/raft.sock'


def _is_listed_as(d: Directory, mark: str) -> bool:
    return any(one["name"] == name_of(d) and mark in one["marks"]
               for one in ask(200, "GET", f"/directories?search={mark}"))


def test_a_report_is_stored_without_event_or_audit_record(d: Directory) -> None:
    newest = access(d, id=d.user())["sequence"]
    audit = f"/audit?directory={name_of(d)}"
    records = ask(200, "GET", audit)["records"]
    assert has_no_report(d)
    confirm(d, unmanaged=2**53 - 1, needed=99, newest=99, sequences=[{}])
    report = stored(d)
    assert report.pop("received")
    same(report, connected(newest, unmanaged=2**53 - 1, unconfirmed_since=None, newest=newest,
                           totals={}, people=[]))
    ask(204, "PUT", d.root + "/report", DISCONNECTED | {"sequences": 7, "remaining": 1})
    same([stored(d)[name] for name in connected(0)], [False, None, None, None])
    same(ask(200, "GET", audit)["records"], records)


def test_a_wrong_report_is_told_its_cause(d: Directory) -> None:
    path = d.root + "/report"
    for field in connected(0):
        other_type = 1 if field == "connected" else True
        for value in (-1, 0.5, "0", "true", None, [], 2**53, 2**64, other_type):
            assert ask(422, "PUT", path, connected(0) | {field: value})["detail"].startswith(field)
        partial = {name: value for name, value in connected(0).items() if name != field}
        assert ask(422, "PUT", path, partial)["detail"].startswith(field)
    d.users(2)
    assert "above the directory's 2" in ask(409, "PUT", path, connected(3))["detail"]
    assert has_no_report(d)
    confirm(d)
    assert "below the last report's 2" in ask(409, "PUT", path, connected(1))["detail"]
    same(stored(d)["sequence"], 2)


def test_only_the_vendor_reports_and_even_while_frozen(d: Directory) -> None:
    support, link = bearer(None, "support"), bearer(d, "setup", may_map=True)
    configure(d, frozen=True)
    for other in (d.bearer, link, bearer(None, "read"), bearer(None, "write")):
        ask(403, "PUT", d.root + "/report", DISCONNECTED, other)
        ask(403, "DELETE", d.root + "/warnings/application", None, other)
        ask(200, "GET", d.root + "/report", None, other)
    ask(204, "PUT", d.root + "/report", connected(0), support)
    assert is_confirmed(d)
    ask(204, "DELETE", d.root + "/warnings/application", None, support)
    assert has_no_report(d)


def test_a_connected_report_belongs_to_the_name_of_its_token(d: Directory) -> None:
    path = d.root + "/report"
    shop, forum = (bearer(None, "support", name=name) for name in ("shop", "forum"))
    ask(204, "PUT", path, connected(0, remaining=1), shop)
    for body in connected(0), DISCONNECTED:
        problem = ask(409, "PUT", path, body, forum)
        same(problem["type"], "/problems/other-application")
        assert '"shop"' in problem["detail"] and "/warnings/application" in problem["detail"]
    assert not is_confirmed(d)

    ask(204, "PUT", path, connected(0), bearer(None, "support", name="shop"))
    ask(204, "DELETE", d.root + "/warnings/application", None, forum)
    ask(204, "PUT", path, connected(0), forum)
    ask(409, "PUT", path, connected(0), shop)
    ask(204, "PUT", path, DISCONNECTED, forum)
    ask(204, "PUT", path, connected(0), shop)


def _go_live(d: Directory, _: str) -> None:
    account(d, "old@x.example")
    configure(d, live=True)


def _run_source(d: Directory, user: str) -> None:
    run = ask(201, "POST", d.root + "/source/runs", {"type": "ldap"}, d.bearer)["run"]
    d.send(200, "PATCH", f"/Users/{user}", patch_body(("replace", "active", False)),
           d.bearer | {"Rollcall-Run": str(run)})


def _erase_after_deleting(d: Directory, user: str) -> None:
    d.delete(user)
    confirm(d)
    ask(204, "DELETE", f"{d.root}/users/{user}?erase=true")


REMOVALS: dict[str, Callable[[Directory, str], object]] = {
    "scim-patch": deactivate,
    "scim-put": lambda d, user: d.put(user, d.get(user) | {"active": False}),
    "scim-delete": Directory.delete,
    "patch": lambda d, user: ask(200, "PATCH", f"{d.root}/users/{user}", {"active": False}),
    "delete": lambda d, user: ask(204, "DELETE", f"{d.root}/users/{user}"),
    "erasure": lambda d, user: ask(204, "DELETE", f"{d.root}/users/{user}?erase=true"),
    "late-erasure": _erase_after_deleting,
    "going-live": _go_live,
    "source": _run_source,
}


@pytest.mark.parametrize("way", REMOVALS)
def test_each_removal_needs_a_report_that_reaches_its_event(d: Directory, way: str) -> None:
    customer = Directory(way, match="externalId", live=way != "going-live")
    user = customer.user(externalId="key")
    confirm(customer)
    confirm(d)
    REMOVALS[way](customer, user)
    assert not is_confirmed(customer)
    needed = events(customer.root, type="user.deactivated,user.deleted")[0][-1]["sequence"]
    ask(204, "PUT", customer.root + "/report", connected(needed - 1))
    assert _is_listed_as(customer, "unconfirmed")
    customer.user("joiner", externalId="other")
    ask(204, "PUT", customer.root + "/report", connected(needed))
    assert is_confirmed(customer) and not _is_listed_as(customer, "unconfirmed")
    assert is_confirmed(d)


def test_a_disconnected_directory_is_listed_and_awaits_nothing(d: Directory) -> None:
    confirm(d, remaining=1)
    assert not _is_listed_as(d, "disconnected")
    ask(204, "PUT", d.root + "/report", DISCONNECTED)
    deactivate(d, d.user())
    assert _is_listed_as(d, "disconnected") and stored(d)["unconfirmed_since"] is None
    ask(204, "PUT", d.root + "/report", connected(0))
    assert not is_confirmed(d)


def test_a_report_goes_with_a_reclaim_and_with_its_directory(d: Directory) -> None:
    confirm(d)
    configure(d, frozen=True)
    shell(f"{CTL} directory reclaim {name_of(d)}")
    assert has_no_report(d)
    confirm(d, remaining=1)
    ask(204, "DELETE", f"{d.root}?confirm={name_of(d)}")
    ask(404, "GET", d.root + "/report")
    ask(404, "PUT", d.root + "/report", DISCONNECTED)
    assert has_no_report(Directory(name_of(d)))
