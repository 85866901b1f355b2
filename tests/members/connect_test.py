"""How `Members` connects a customer: after a pause, without its rows, or to another provider."""
import itertools
from http.server import BaseHTTPRequestHandler

import pytest

from company import Company, sql
from rig import OKTA, Application, calls, claims, serve
from scim import request, same
from web import CLOSE

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def test_connecting_again_removes_a_member_who_was_deleted_meanwhile(app, company):
    ann, bob, kim, _ = company.match("ann", "bob", "kim", "lee")
    company.call("disconnect")
    company.delete(kim)
    company.assign("kim")
    company.delete(ann)
    company.deactivate(bob)
    company.deliver()
    sql("UPDATE logins SET verified = false WHERE id <> %s", company.login("ann"))
    company.connect()
    company.deliver()
    same([company.catch_up(), company.call("status")["unmanaged"]], [["kim", "lee"], []])


def test_disconnecting_changes_nobody_and_connecting_again_finds_leavers(app, company):
    ann, bob, *_ = company.begin("ann", "bob", "lee", "max", settings={"default_role": "baker"})
    company.group(ann)
    company.deactivate(bob)
    company.deliver()
    company.invite("bob")
    sql("UPDATE members SET role = 'owner' WHERE login = %s", company.login("ann"))
    before = company.members()
    company.call("disconnect")
    company.deactivate(ann)
    company.assign("kim")
    company.deliver()
    company.catch_up()
    same([company.members(), company.call("status")["state"]], [before, "off"])
    same(calls("group", "open"), [True])
    company.refusal()
    same(list(company.members()), ["lee", "max"])


def test_a_forgotten_customer_keeps_its_members_and_is_ignored(app, company):
    [ann] = company.begin("ann")
    company.group(ann)
    company.deliver()
    before = company.members()
    same([company.call("forget"), calls("group", "open")], [False, [True, False]])
    company.deactivate(ann)
    company.deliver()
    company.catch_up()
    same([company.members(), company.library_rows()], [before, []])
    _assert_refused(company)
    same(Application(members=True).call("forget", company.name), True)
    company.connect()
    same(list(company.members()), ["ann"])


def test_the_step_up_keeps_every_row_and_the_providers_token(app, company):
    owner = company.invite("owner", "owner")
    ann, bob = company.begin("ann", "bob")
    company.group(ann)
    company.deactivate(bob)
    company.deliver()
    accounts = "SELECT * FROM rollcall_accounts ORDER BY id"
    before = [company.members(), sql(accounts)]
    company.app = app = Application(members=True, tickets=True)
    company.connect(**OKTA)
    company.connect()
    same([company.members(), sql(accounts)], before)
    assert "`issuer`" in app.fails("connect", company.name, provider="entra").message

    admitted = company.call("rollcall.admit", claims("ann"))
    same(admitted["id"], company.login("ann"))
    same(app.fails("rollcall.check", company.name, owner).reason, "no_user")
    company.call("rollcall.exempt", owner)
    same(company.call("rollcall.check", owner)["id"], owner)
    company.deactivate(ann)
    same([company.deliver(), app.call("rollcall.valid", admitted["ticket"])], [["owner"], None])


def test_the_setting_for_sign_ins_follows_the_issuer(app, company):
    for options, checks in ({}, False), ({}, False), (OKTA, True), ({}, True):
        company.connect(**options)
        same(request("GET", company.root).json["checks_sign_ins"], checks)


@pytest.mark.parametrize("settings", [{}, {"leavers_lose_groups": True}])
def test_only_the_application_sets_leavers_lose_groups(company, settings):
    company.connect(provider="okta", settings=settings)
    same(request("GET", company.root).json["leavers_lose_groups"], bool(settings))


@pytest.mark.parametrize("setting", ["checks_sign_ins", "provider"])
def test_connecting_fails_if_a_setting_is_refused(app, company, setting):
    class Refusing(BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if self.command == "PATCH" and setting.encode() in body and refusals:
                status, content = refusals.pop(), b"{}"
            else:
                headers = {name: self.headers[name] for name in ("Authorization", "Accept")}
                answer = request(self.command, self.path, body or None, headers | CLOSE)
                status, content = answer.status, answer.body
            self.wfile.write(f"HTTP/1.0 {status} X\r\n\r\n".encode() + content)

        do_POST = do_PATCH = do_GET

    refusals = [422]
    company.connect(provider="entra")
    company.app = Application(members=True, url=serve(Refusing))
    assert "422" in company.app.fails("connect", company.name, **OKTA).message
    company.connect(**OKTA)
    directory = request("GET", company.root).json
    same([directory["provider"], directory["checks_sign_ins"]], ["okta", True])


def _assert_refused(company, provider="okta"):
    before = company.snapshot()
    message = company.refusal(provider=provider)
    is_off = company.call("status")["state"] == "off"
    command = f"remove {company.name}" if is_off else f"release-keys {company.name} --revoke-tokens"
    assert f"`rollcallctl directory {command}`" in message, message
    if not is_off:
        advice = f"repeat the call with the stored provider `{company.call('status')['provider']}`"
        assert advice in message.split("To begin a new rehearsal")[0], message
    same(company.snapshot(), before)


def _assert_starts_anew(company, provider="okta"):
    """After the staff's step, everybody stays, and is matched with the provider's new keys."""
    before = company.members()
    company.release_keys()
    for _ in range(2):  # The second call only asks for a new link.
        company.connect(provider=provider)
        company.deliver()
        company.run_timer()
        same(company.members(), before)
    company.reports(state="rehearsal", provider=provider, failing=[])
    users = [company.assign(person, externalId=f"new-{person}") for person in before]
    company.go_live()
    company.deliver()
    same(company.members(), before)
    company.assert_clean()
    company.deactivate(users[0])
    same(company.deliver(), list(before)[1:])


def test_a_customer_that_gave_up_is_refused_until_staff_releases_the_keys(app):
    ways = itertools.product([Company.deactivate, Company.delete], [True, False])
    for leave, is_delivered in ways:
        company = Company(app)
        company.invite("owner", "owner")
        users = company.begin("owner", "ann", "bob")
        company.call("disconnect")
        for user in users:
            leave(company, user)
        if is_delivered:
            company.deliver()
        _assert_refused(company)
        same(company.run_timer(), ["ann", "bob", "owner"])
        company.reports(state="off")
        _assert_starts_anew(company)


@pytest.mark.parametrize("is_live", [False, True])
def test_a_pause_may_cost_half_of_the_members_with_a_key_but_no_more(app, is_live):
    """The owner counts. Unmanaged members, earlier leavers and people who wait do not."""
    for keyed, leavers in (1, 1), (2, 1), (2, 2), (3, 2), (4, 2):
        company = Company(app)
        people = ["ann", "bob", "eve", "kim"][:keyed]
        company.invite("ann", "owner")
        *users, former = company.match(*people, "former")
        company.assign("outsider")
        if is_live:
            company.go_live()
        company.deactivate(former)
        company.deliver()
        for person in "visitor1", "visitor2":
            company.invite(person)
        company.run_timer()
        company.call("disconnect")
        for user in users[:leavers]:
            company.deactivate(user)
        company.deliver()
        if 2 * leavers > keyed:
            _assert_refused(company)
            continue
        if is_live:
            company.refusal()
        else:
            company.connect()
        same(list(company.members()), [*people[leavers:], "visitor1", "visitor2"])


def test_members_whom_the_application_removed_in_the_pause_do_not_count(app, company):
    ann, *_ = company.begin("ann", "bob", "kim")
    company.call("disconnect")
    company.expel("bob")
    company.expel("kim")
    company.deactivate(ann)
    _assert_refused(company)


def test_a_refusal_ends_when_the_provider_assigns_the_people_again(app, company):
    ann, bob, kim = company.match("ann", "bob", "kim")
    company.call("disconnect")
    company.deactivate(ann)
    company.delete(bob)
    company.delete(kim)
    _assert_refused(company)
    company.reactivate(ann)
    company.assign("bob")
    company.deliver()
    company.connect()
    same(company.run_timer(), ["ann", "bob"])


def test_without_a_pause_many_leavers_refuse_no_link(app, company):
    for user in company.begin("ann", "bob"):
        company.deactivate(user)
    assert company.connect()
    same(company.deliver(), [])


def test_the_login_of_an_owner_who_left_in_a_pause_does_not_pass_on(app):
    for leave in Company.deactivate, Company.delete:
        company = Company(app)
        login = company.invite("ann", "owner")
        ann, *_ = company.match("ann", "bob", "kim")
        company.call("disconnect")
        leave(company, ann)
        company.assign("ann", externalId="another")
        company.deliver()
        company.begin()
        same([company.run_timer(), company.waiting()], [["bob", "kim"], [["ann", login, False]]])


def test_whoever_the_application_removed_in_a_pause_stays_out(app, company):
    company.match("ann", "bob")
    company.call("disconnect")
    company.expel("ann")
    company.begin()
    same([company.deliver(), company.run_timer()], [["bob"], ["bob"]])
    [[_, former, removed]] = company.waiting()
    assert former or removed, "the guides would invite her"


def _lose_rows(company):
    sql("TRUNCATE rollcall_customers, rollcall_accounts, rollcall_items, rollcall_memberships")


def _forget(company):
    company.call("forget")


def test_a_live_customer_without_rows_needs_the_staffs_step(app):
    for lose in _forget, _lose_rows:
        company = Company(app)
        company.invite("owner", "owner")
        company.begin("ann", "bob", "owner", "removed")
        lose(company)
        company.expel("removed")
        _assert_refused(company)
        _assert_starts_anew(company)


def test_a_live_customers_new_provider_needs_the_staffs_step(app, company):
    company.invite("owner", "owner")
    ann, *_ = company.begin("ann", "bob", "owner")
    _assert_refused(company, "entra")
    company.shows(ann, externalId="key-ann")
    _assert_starts_anew(company, "entra")


def test_going_back_to_the_rehearsal_does_not_replace_the_staffs_step(app, company):
    company.begin("ann", "bob")
    same(request("PATCH", company.root, {"live": False}).status, 200)
    company.deliver()
    _assert_refused(company, "entra")


def test_a_rehearsal_changes_its_provider_without_staff(app, company):
    company.invite("ann")
    company.connect()
    company.assign("ann")
    company.deliver()
    company.connect(provider="entra")
    company.send(401, "GET", "/Users")
    same(company.deliver(), ["ann"])


def test_a_rehearsal_without_rows_is_taken_over_with_a_copy(app, company):
    """Only the job's copy of the directory can tell the application of Kim and her group."""
    company.invite("ann")
    company.connect()
    ann, kim = map(company.assign, ["ann", "kim"])
    group = company.group(kim)
    company.deliver()
    _lose_rows(company)
    company.connect()
    same(company.run_timer(), ["ann"])
    company.go_live()
    company.deactivate(ann)
    same([company.run_timer(), company.members()["kim"]["groups"]], [["kim"], [group]])


def test_taking_over_a_rehearsal_empties_no_customer(app, company):
    company.invite("ann", "owner")
    company.invite("bob")
    company.connect()
    users = [company.assign(person) for person in ("ann", "bob")]
    company.deliver()
    _forget(company)
    for user in users:
        company.deactivate(user)
    assert "would remove" in company.refusal()
    same(company.run_timer(), ["ann", "bob"])
    _assert_starts_anew(company)


def test_going_live_in_a_pause_with_nobody_assigned_empties_no_customer(app):
    for is_delivered in True, False:
        company = Company(app)
        company.invite("ann")
        company.connect()
        company.deliver()
        company.call("disconnect")
        company.go_live()
        if is_delivered:
            company.deliver()
        company.refusal()
        same([company.deliver(), company.run_timer()], [["ann"], ["ann"]])


def test_a_directory_that_was_deleted_in_a_pause_empties_no_customer(app, company):
    company.deactivate(*company.begin("ann"))
    company.call("disconnect")
    company.deliver()
    company.delete_directory()
    company.connect()
    same(company.run_timer(), ["ann"])
    company.reports(state="rehearsal", checked=True, failing=[])


def test_a_rehearsal_that_was_given_up_empties_no_customer(app, company):
    company.invite("ann", "owner")
    company.invite("bob")
    company.connect()
    users = [company.assign(person) for person in ("ann", "bob")]
    company.deliver()
    company.call("disconnect")
    for user in users:
        company.deactivate(user)
    company.deliver()
    _assert_refused(company)
    _assert_starts_anew(company)
