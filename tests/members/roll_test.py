"""The report lists who is kept out, at little cost. logins.json has the cases for its content."""
import json
from datetime import UTC, datetime, timedelta

import pytest

from company import Company, Gateway, sql
from rig import failing
from scim import same

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def _listed(company: Company) -> list[list[str]]:
    return [[one["user"], one["reason"]] for one in company.report()["people"]]


def _with_age(minutes: float) -> Gateway:
    """The application is told that Rollcall received the report so long ago."""
    def edit(body: bytes) -> bytes:
        if b'"newest"' not in body:
            return body
        received = datetime.now(UTC) - timedelta(minutes=minutes)
        return json.dumps(json.loads(body) | {"received": received.isoformat()}).encode()

    return Gateway(edit=edit)


def test_a_hundred_people_are_listed_with_the_leaver_first_and_all_are_counted(app, company):
    company.connect()
    outsiders = [company.assign(f"outsider{number}") for number in range(101)]
    [ann] = company.go_live_with("ann")
    company.run_timer()
    company.deactivate(ann)
    with failing("synced", open=False):
        app.call("catch_up")
    assert app.call("failures")
    same(_listed(company), [[ann, "still_member"], *([one, "domain"] for one in outsiders[:99])])
    same(company.report()["totals"], {"still_member": 1, "domain": 101})
    company.run_timer()
    same(_listed(company), [[one, "domain"] for one in outsiders[:100]])


def test_a_quiet_run_costs_no_more_because_of_the_list(company):
    company.squat("taken")
    company.begin("ann", "outsider", "removed", "taken")
    company.expel("removed")
    company.run_timer()
    same(company.report()["totals"], {"domain": 1, "removed": 1, "unverified": 1})
    reporting, silent = Gateway(), Gateway(report=False)
    statements = []
    company.app.call("close")  # The counts arrive only when all connections have ended.
    for gateway in reporting, silent:
        gateway.app.call("catch_up")
        gateway.paths.clear()
        with gateway.app.counting() as cost:
            gateway.app.call("catch_up")
        statements.append(cost["statements"])
    same(reporting.paths, [f"{company.root}/report", f"{company.root}/domains"])
    assert statements[0] - statements[1] <= 3, statements  # Those look for lost disconnections.


def test_a_verified_domain_changes_a_reason_in_the_same_run(app):
    company = Company(app, domain=None)
    company.squat("ann")
    [ann] = company.begin("ann")
    company.run_timer()
    same(_listed(company), [[ann, "domain"]])
    company.verify()
    company.run_timer()
    same(_listed(company), [[ann, "unverified"]])


def test_a_reason_that_changes_unnoticed_is_reviewed_every_eleven_minutes(company):
    [outsider] = company.begin("outsider")
    company.run_timer()
    for seats, minutes, reason in (0, 9.2, "domain"), (0, 10.2, "seat"), (1, 21.2, "domain"):
        company.set_seats(seats)
        _with_age(minutes).app.call("catch_up")
        same(_listed(company), [[outsider, reason]])
    gateway = _with_age(10.2)
    gateway.app.call("catch_up")
    same(gateway.paths, [f"{company.root}/report", f"{company.root}/domains"])


def test_a_person_whom_the_application_removes_is_reported_out_of_turn(company):
    [ann] = company.begin("ann")
    company.run_timer()
    sql("INSERT INTO rollcall_customers SELECT '0-' || n, '{}' FROM generate_series(1, 110) n")
    company.expel("ann")
    company.run_timer()
    same(_listed(company), [[ann, "removed"]])


def test_removals_are_confirmed_although_the_reasons_cannot_be_read(app, company):
    ann, outsider = company.begin("ann", "outsider")
    company.run_timer()
    company.deactivate(ann)
    sql("ALTER FUNCTION store_holders RENAME TO hidden_holders")
    try:
        app.call("catch_up")
    finally:
        sql("ALTER FUNCTION hidden_holders RENAME TO store_holders")
    assert app.call("failures")
    company.assert_confirmed()
    same(_listed(company), [[outsider, "domain"]])


def test_a_report_that_was_stored_without_people_gets_them_although_nothing_changes(company):
    """So it is after an upgrade of the library, or once the cluster's format has risen."""
    [outsider] = company.begin("outsider")

    def drop_people(body: bytes) -> bytes:
        if b'"newest"' not in body:
            return body
        received = (datetime.now(UTC) - timedelta(minutes=10.2)).isoformat()
        emptied = {"people": [], "totals": {}, "received": received}
        return json.dumps(json.loads(body) | emptied).encode()

    company.run_timer()
    before = company.report()["received"]
    Gateway(edit=drop_people).app.call("catch_up")
    assert company.report()["received"] > before
    same(_listed(company), [[outsider, "domain"]])
