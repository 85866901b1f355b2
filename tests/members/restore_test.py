"""`Members` after a restore or a load, with the node's own sender. Nobody requests a sync."""
import pytest

from company import Company, ctl, sql
from harness import STACK, down, kill, shell, up
from rig import claims, cleanup, numbers, tokens
from rig_sender import Endpoint
from scim import request, same
from waiting import wait_until
from web import CLOSE

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]

# The key of each "named" person is the email.
STAYERS = ["ann", "named", "owner"]
LEAVERS = ["deactivated", "deleted", "erased", "named-leaver", "timed"]
REMOVED = ["just-removed", "named-removed", "removed"]


class _Incident:
    """People of each company leave after the backup, in every way that the application sees."""

    def __init__(self, *companies):
        self.companies = companies
        for company in companies:
            company.invite("owner", "owner")
            company.invite("contractor", "owner")
            company.connect()
            cleanup.callback(company.delete_directory)
        self.endpoint = Endpoint(companies[0], is_bound=False, members=True,
                                 token=tokens["support"])
        for company in companies:
            company.users = {one: _assign(company, one) for one in STAYERS + LEAVERS + REMOVED}
            company.go_live()
            self.settle()  # The companies share logins, so their webhooks would block each other.
            # On a busy machine, the webhook leaves some joiners to the timer.
            same(company.run_timer(), sorted([*company.users, "contractor"]))
        shell("rm -f backup")
        ctl("backup", STACK / "backup")

        self.pause(True)
        for company in companies:
            company.logins = {one: company.login(one) for one in company.members()}
            company.deactivate(company.users["timed"])
            company.expel("removed")
            company.expel("named-removed")
            assert "timed" not in company.run_timer()
        self.pause(False)
        for company in companies:
            company.deactivate(company.users["deactivated"])
            company.deactivate(company.users["named-leaver"])
            same(request("DELETE", f"{company.root}/users/{company.users['deleted']}").status, 204)
            company.erase(company.users["erased"])
        self.settle()
        sql("DELETE FROM logins WHERE email ~ '^erased'")
        for company in companies:
            company.expel("just-removed")

    def pause(self, paused):
        same(request("PATCH", self.endpoint.path, {"paused": paused}).status, 200)

    def settle(self):
        def is_idle():
            assert not self.endpoint.errors, self.endpoint.errors
            shown = request("GET", self.endpoint.path, headers=CLOSE).json
            return shown["waiting"] == 0 and shown["syncing"] == 0
        wait_until(is_idle)

    def delete(self, *companies):
        for company in companies:
            company.delete_directory()
        self.settle()
        for company in companies:
            same(list(company.members()), ["contractor"])

    def await_dismissal(self):
        for company in self.companies:
            access = f"{company.root}/access?id={company.users['ann']}"
            wait_until(lambda: request("GET", access).json["confirmed"])

    def assert_undone(self, omitted=()):
        self.await_dismissal()
        self.settle()
        same(self.endpoint.app.call("failures"), [])
        self.pause(True)
        for company in self.companies:
            members = sorted([*STAYERS, "contractor"])
            same([list(company.members()), company.run_timer()], [members, members])
            same([company.login(one) for one in members], [company.logins[one] for one in members])
            company.reports(state="live", checked=True, warnings=[], failing=[], pending=[],
                            unmanaged=[company.logins["contractor"]])
            same({name: removed for name, _, removed in company.waiting()},
                 {name: name in REMOVED for name in LEAVERS + REMOVED if name not in omitted})
            company.connect()
            company.deactivate(company.users["ann"])
            same(company.run_timer(), ["contractor", "named", "owner"])
            company.deactivate(company.users["deactivated"])
            company.reactivate(company.users["deactivated"])
        self.pause(False)
        self.settle()
        for company in self.companies:
            same(list(company.members()), ["contractor", "deactivated", "named", "owner"])


def _assign(company, person):
    key = claims(person)["email" if person.startswith("named") else "sub"]
    return company.assign(person, externalId=key)


def _restore_after_deletions(app, untouched):
    deleted, reconnected = Company(app), Company(app)
    incident = _Incident(untouched, deleted, reconnected)
    incident.delete(deleted, reconnected)
    reconnected.connect()
    incident.settle()
    down()
    shell('rm -r $N && "$ROLLCALL_BIN"/rollcallctl restore backup --dir $N/wal '
          f"--cluster restored{next(numbers)}")
    up()
    wait_until(lambda: request("GET", "/roles").status == 200)
    return incident


def test_a_load_brings_back_all_but_the_leavers_although_the_sender_restarts(app):
    deleted = Company(app)
    reconnected = Company(app)
    incident = _Incident(deleted, reconnected)
    incident.delete(deleted, reconnected)
    reconnected.connect()
    incident.delete(reconnected)
    for company in incident.companies:
        ctl("directory", "load", company.name, STACK / "backup")
    incident.settle()
    same(list(deleted.members()), ["contractor"])

    killed = []

    def kill_at_first_page(messages):
        if messages[0]["type"] == "sync.page" and not killed:
            kill("sender", "KILL")
            killed.append(True)
    incident.endpoint.before = kill_at_first_page
    same(request("DELETE", f"{deleted.root}/warnings/restored").status, 204)
    wait_until(lambda: killed)
    same(request("DELETE", f"{reconnected.root}/warnings/restored").status, 204)
    up()
    incident.assert_undone(omitted=["erased"])


def test_a_restore_brings_back_all_but_the_leavers(app, company):
    incident = _restore_after_deletions(app, company)
    incident.pause(False)
    incident.settle()
    for one in incident.companies:
        one.connect()
    ctl("dismiss-restored")
    incident.assert_undone()


def test_the_endpoint_may_be_resumed_after_the_dismissal(app, company):
    incident = _restore_after_deletions(app, company)
    ctl("dismiss-restored")
    incident.await_dismissal()
    incident.pause(False)
    incident.assert_undone()
