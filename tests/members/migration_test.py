"""`Members` with a customer whose users were imported as docs/guides/migrate.md shows."""
import pytest

from company import Company, sql
from migration import FORMS, migrate, old_user, users_of_the_guide
from rig import claims
from scim import request, same

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def email(person: str) -> str:
    return claims(person)["email"]


def with_leavers(company: Company, *people: str) -> None:
    """Connects the customer, whose members are these leavers."""
    for person in people:
        company.invite(person)
    migrate(company.name, [old_user("with_emails", email(one), active=False) for one in people])
    company.connect()


def named_in_warnings(company: Company, *people: str) -> list[str]:
    warnings = " ".join(company.call("status")["warnings"])
    return [person for person in people if email(person) in warnings]


@pytest.mark.parametrize("form", FORMS)
def test_the_guide_leads_to_a_confirmed_removal(company, form):
    """The old handler has missed Bob's deactivation, and Cy has left since the export."""
    for person in "ann", "bob", "cy":
        company.invite(person)
    login = company.login("ann")
    migrate(company.name, [*users_of_the_guide(form, email), old_user(form, email("cy"))])
    company.connect()
    ann = company.assign("ann")
    same(company.run_timer(), ["ann", "bob", "cy"])
    company.go_live()
    same([company.catch_up(), company.login("ann")], [["ann"], login])
    company.reports(warnings=[], unmanaged=[], waiting=[], failing=[])
    company.deactivate(ann)
    company.deliver()
    same(company.catch_up(), [])
    company.assert_confirmed()


@pytest.mark.parametrize("form", FORMS)
def test_an_assigned_member_stays_if_going_live_comes_before_the_job(company, form):
    login = company.invite("ann")
    migrate(company.name, [old_user(form, email("ann"))])
    company.connect()
    company.deliver()
    company.assign("ann")
    company.go_live()
    same([company.deliver(), company.login("ann")], [["ann"], login])


def test_going_live_spares_an_owner_another_email_and_a_match(company):
    people = ["bob", "matched", "moved", "owner"]
    with_leavers(company, *people)
    same(named_in_warnings(company, *people), people)
    assert "Remove former employees now" in company.call("status")["warnings"][0]
    company.assign("matched")
    company.deliver()
    sql("UPDATE members SET role = 'owner' WHERE login = %s", company.login("owner"))
    sql("UPDATE logins SET email = 'new@x.example' WHERE id = %s", company.login("moved"))
    same(named_in_warnings(company, *people), ["bob"])
    company.go_live()
    same(sorted(company.deliver()), ["matched", "new", "owner"])


def test_an_owner_is_spared_among_many_new_members(company):
    """A webhook records only a hundred changes of members whom it does not name."""
    for number in range(120):
        company.invite(f"early{number}")
    early = sql("DELETE FROM members RETURNING org, login")
    with_leavers(company, "owner")
    company.deliver()
    sql("UPDATE members SET role = 'owner'")
    for org, login in early:
        sql("INSERT INTO members (org, login, role, serial) VALUES (%s, %s, 'member', 0)",
            org, login)
    company.go_live()
    assert "owner" in company.deliver()


def test_a_member_with_the_email_of_two_leavers_is_removed(company):
    company.invite("bob")
    leaver = old_user("with_emails", email("bob"), active=False)
    migrate(company.name, [leaver, leaver | {"userName": "bob2", "externalId": "second"}])
    company.connect()
    same(company.go_live_with() + company.deliver(), [])


def test_the_job_finds_a_leaver_who_joins_during_the_rehearsal(company):
    migrate(company.name, [old_user("with_emails", email("bob"), active=False)])
    company.connect()
    company.invite("bob")
    same([company.catch_up(), named_in_warnings(company, "bob")], [["bob"], ["bob"]])
    same(company.go_live_with() + company.deliver(), [])


def test_a_successor_does_not_get_the_login_after_going_live(company):
    with_leavers(company, "bob")
    login = company.login("bob")
    company.go_live_with()
    company.assign("bob")
    same([company.deliver(), company.catch_up()], [[], []])
    same(company.waiting(), [["bob", login, False]])


def test_a_member_who_was_invited_back_survives_a_second_going_live(company):
    with_leavers(company, "bob")
    same(company.go_live_with() + company.deliver(), [])
    company.invite("bob")
    same(company.catch_up(), ["bob"])
    same(request("PATCH", company.root, {"live": False}).status, 200)
    company.deliver()
    company.connect()
    same([company.catch_up(), named_in_warnings(company, "bob")], [["bob"], []])
    same(company.go_live_with() + company.catch_up(), ["bob"])
