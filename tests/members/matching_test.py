"""How `Members` matches the application's members with the provider's people."""
import itertools

import pytest

from company import Company, renaming, sql
from rig import OKTA, claims, numbers
from scim import request, same

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def test_a_rehearsal_changes_nobody_but_leavers(app, company):
    for person in "ann", "bob":
        company.invite(person, "admin")
    before = company.members()
    link = company.connect(name="Birch Ltd", settings={"default_role": "baker"})
    same(request("GET", company.root).json["display_name"], "Birch Ltd")
    ann, bob, _ = map(company.assign, ["ann", "bob", "kim"])
    company.deliver()
    assert company.connect() != link
    same([company.members(), company.call("status")["state"]], [before, "rehearsal"])
    company.deactivate(bob)
    same(company.deliver(), ["ann"])
    company.patch(ann, ("replace", "emails", [{"value": "anna@x.example"}]))
    company.go_live()
    same(company.deliver(), ["ann", "kim"])
    same(company.members()["ann"], before["ann"] | {"role": "baker"})


def test_going_live_removes_only_listed_members(app):
    for options in {}, OKTA:
        company = Company(app)
        kept = [company.invite("owner", "owner"), company.invite("unverified", verified=False),
                company.invite("promoted")]
        company.invite("forgotten")
        company.connect(**options)
        company.invite("invited")
        company.deliver()
        company.catch_up()
        sql("UPDATE members SET role = 'owner' WHERE login = %s", kept[2])
        kept.append(company.invite("late"))
        company.go_live()
        company.deliver()
        same(company.catch_up(), ["late", "owner", "promoted", "unverified"])
        same(sorted(company.call("status")["unmanaged"]), sorted(kept))
        company.deactivate(company.assign("owner"))
        same(company.deliver(), ["late", "promoted", "unverified"])


def test_an_email_that_an_unmanaged_member_gave_up_finds_that_login_no_more(app, company):
    company.begin()
    login = company.invite("ann")
    company.catch_up()
    sql("UPDATE logins SET email = 'moved@x.example', verified = false WHERE id = %s", login)
    company.assign("ann")
    same([company.deliver(), company.call("status")["unmanaged"]], [["ann", "moved"], [login]])


def test_an_email_that_is_corrected_in_the_rehearsal_is_matched(app):
    notices = [Company.run_timer, Company.connect, Company.deliver]
    for notice, is_assigned_first in itertools.product(notices, [True, False]):
        company = Company(app)
        person = f"roe{next(numbers)}"
        login = company.invite("liz")
        company.connect()
        if is_assigned_first:
            user = company.assign(person)
        company.deliver()
        company.set_email(login, person)
        notice(company)
        if not is_assigned_first:
            user = company.assign(person)
        before = company.members()
        company.go_live()
        company.deliver()
        company.run_timer()
        same([notice.__name__, company.members()], [notice.__name__, before])
        company.assert_clean()
        company.deactivate(user)
        same(company.deliver(), [])


def test_a_login_does_not_go_to_the_person_with_its_former_email(app):
    for notice in Company.run_timer, Company.deliver:
        company = Company(app)
        info, pat = f"info{next(numbers)}", f"pat{next(numbers)}"
        login = company.invite(info)
        company.connect()
        company.set_email(login, pat)
        with renaming():
            notice(company)
            other, _ = company.go_live_with(info, pat)
        same([company.run_timer(), company.login(pat)], [[info, pat], login])
        company.deactivate(other)
        same(company.deliver(), [pat])


def test_members_who_swap_emails_in_the_rehearsal_are_matched_anew(app, company):
    first, second = company.invite("ann"), company.invite("bob")
    company.connect()
    company.deliver()
    for login, person in (first, "spare"), (second, "ann"), (first, "bob"):
        company.set_email(login, person)
    company.run_timer()
    ann, _ = company.go_live_with("ann", "bob")
    company.deactivate(ann)
    same([company.deliver(), company.login("bob")], [["bob"], first])


def test_a_member_with_a_key_keeps_the_match_under_another_email(app, company):
    login = company.invite("ann")
    company.connect()
    ann = company.assign("ann")
    company.deliver()
    company.set_email(login, "private")
    company.run_timer()
    company.deactivate(ann)
    same(company.deliver(), [])


def test_a_login_matched_by_user_name_keeps_it_until_that_changes(app, company):
    def set_email(email):
        company.patch(user, ("replace", "emails", [{"value": email}]))

    login = company.invite("tq123")
    company.connect()
    with renaming():
        user = company.assign("tq123", emails=[{"value": "tess@x.example"}])
        same(company.deliver(), ["tq123"])
        company.go_live()
        set_email("quill@x.example")
        same([company.deliver(), company.run_timer()], [["tq123"], ["tq123"]])
        company.deactivate(user)
        same(company.deliver(), [])
        company.reactivate(user)
        same(company.deliver(), ["tq123"])
        company.reports(differing={}, unmanaged=[])
        company.rename(user, "moved")
        same([company.deliver(), company.login("moved")], [["moved"], login])


def test_an_invited_login_keeps_its_user_name_and_a_created_one_follows_the_email(app, company):
    [ann] = company.begin("ann")
    company.assign("tq123", emails=[{"value": claims("outsider")["email"]}])
    company.patch(ann, ("replace", "emails", [{"value": "anna@x.example"}]))
    with renaming():
        company.deliver()
        company.invite("tq123")
        same(company.run_timer(), ["anna", "tq123"])
    company.assert_clean()


def test_a_new_link_removes_nobody_who_once_had_keep(app, company):
    carl = company.invite("carl")
    company.connect()
    company.deliver()
    company.set_role("carl", "owner")
    company.run_timer()
    company.go_live_with("ann")
    company.set_role("carl", "member")
    same(company.run_timer(), ["ann", "carl"])
    company.connect()
    same([company.deliver(), company.run_timer()], [["ann", "carl"]] * 2)
    company.reports(unmanaged=[carl], failing=[])


def test_a_member_who_gets_keep_before_the_first_webhook_stays(app, company):
    company.invite("carl")
    company.connect()
    company.set_role("carl", "owner")
    company.run_timer()
    company.go_live()
    same(company.deliver(), ["carl"])
