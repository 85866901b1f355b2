"""`Members` while other work is unfinished: late webhooks, or an owed `changed`."""
import pytest

from company import Company, Gateway, undone
from rig import failing
from scim import Directory, same

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def test_an_owed_removal_rests_in_a_pause_and_ends_with_a_release(app, company):
    login = company.invite("ann", "owner")
    [ann] = company.begin("ann")
    company.deactivate(ann)
    with failing("synced"):
        app.receive(company)
    assert app.call("failures")
    company.call("disconnect")
    same(company.run_timer(), ["ann"])
    company.release_keys()
    company.begin("ann")
    same([company.run_timer(), company.login("ann")], [["ann"], login])
    company.assert_clean()


def test_going_live_after_a_release_keeps_the_owner_although_webhooks_are_late(app):
    for first in Company.run_timer, Company.deliver:
        company = Company(app)
        login = company.invite("ann", "owner")
        company.begin("ann", "bob")
        company.release_keys()
        company.connect()
        company.assign("bob")
        company.go_live()
        same([first(company), company.deliver(), company.run_timer()], [["ann", "bob"]] * 3)
        company.reports(unmanaged=[login], failing=[])


def test_members_who_were_invited_in_the_pause_count_for_the_refusal(app, company):
    _, *users = company.begin("ann", "outsider1", "outsider2")
    company.call("disconnect")
    for number, user in enumerate(users, 1):
        company.deactivate(user)
        company.invite(f"outsider{number}")
    company.deliver()
    assert "2 of its 3" in app.fails("connect", company.name, provider="okta").message


def test_a_person_who_was_deleted_in_the_pause_stays_out_although_the_webhook_is_late(app, company):
    ann, *_ = company.match("ann", "bob", "kim")
    company.call("disconnect")
    company.delete(ann)
    company.connect()
    same(list(company.members()), ["bob", "kim"])


@pytest.mark.parametrize("webhooks", ["late", "in the pause", "lost"])
def test_a_person_who_was_assigned_and_deleted_unseen_returns_to_the_login(app, company, webhooks):
    company.rehearse("ann", "bob", "kim")
    login = company.login("ann")
    company.assign("bob")
    company.assign("kim")
    company.deliver()
    company.run_timer()
    company.delete(company.assign("ann"))
    if webhooks == "lost":
        with undone():
            company.deliver()
        company.assign("lee")
        company.deliver()
    else:
        company.call("disconnect")
        if webhooks == "in the pause":
            company.deliver()
        company.connect()
    same(company.run_timer(), ["bob", "kim"])
    company.go_live_with("ann")
    assert "ann" in company.run_timer()
    same(company.login("ann"), login)


def test_a_deleted_holder_of_a_former_email_gets_no_claim_to_the_login(app, company):
    company.rehearse("ann", "bob", "kim")
    login = company.login("ann")
    company.assign("bob")
    company.assign("kim")
    company.deliver()
    company.call("disconnect")
    company.set_email(login, "anna")
    company.delete(company.assign("ann"))
    company.connect()
    company.go_live_with("ann")
    same(company.run_timer(), ["ann", "bob", "kim"])
    assert company.login("ann") != login


def test_a_release_also_holds_for_a_directory_that_an_earlier_connect_recreated(app, company):
    company.invite("ann", "owner")
    company.begin("ann")
    company.call("disconnect")
    company.delete_directory()
    Directory.__init__(company, company.name, match="externalId", live=False)
    company.cursor, company.bearer = "", None
    company.connect(release=True)
    company.assign("eve", externalId="key-ann")
    company.go_live_with()
    same(company.run_timer(), ["ann", "eve"])


@pytest.mark.parametrize("webhooks", ["delivered", "lost"])
def test_an_unlinked_owner_who_is_assigned_and_deleted_leaves(app, company, webhooks):
    company.rehearse("ann", "bob", "kim")
    company.assign("bob")
    company.assign("kim")
    company.deliver()
    company.run_timer()
    company.call("disconnect")
    company.set_role("ann", "owner")
    company.connect()
    company.delete(company.assign("ann"))
    if webhooks == "lost":
        with undone():
            company.deliver()
    company.go_live_with("lee")
    company.run_timer()
    same(company.run_timer(), ["bob", "kim", "lee"])


def test_a_new_link_does_not_go_live_ahead_of_the_webhooks(app, company):
    company.connect()
    wrong = company.assign("ann", externalId="wrong")
    company.deliver()
    company.delete(wrong)
    company.assign("ann")
    company.go_live()
    company.connect()
    same([company.members(), company.deliver()], [{}, ["ann"]])


def test_a_pause_loses_nothing_if_the_keys_are_names(app, company):
    company.rehearse("bob", "ann", "kim", "lee")
    bob, *_ = [company.assign(one, externalId=one) for one in ("bob", "ann", "kim", "lee")]
    company.deliver()
    company.call("disconnect")
    company.delete(bob)
    company.expel("ann")
    company.deliver()
    company.begin()
    same([company.run_timer(), company.waiting()], [["kim", "lee"], [["ann", None, True]]])


def test_a_repeated_takeover_still_gets_its_copy(app, company):
    company.connect()
    company.assign("ann")
    company.deliver()
    company.call("forget")
    broken = Gateway(before=lambda path: path.endswith("/domains") and 500)
    broken.app.fails("connect", company.name, provider="okta")
    company.assign("bob")
    company.deliver()
    company.connect()
    company.go_live_with()
    same(company.run_timer(), ["ann", "bob"])


def test_a_late_return_does_not_readmit_a_person_who_has_left_again(app, company):
    [ann] = company.begin("ann")
    company.delete(ann)
    again = company.assign("ann")
    late = company.webhook()
    company.deactivate(again)
    same(company.run_timer(), [])
    app.call("receive", *late)
    same(company.members(), {})


def test_the_next_holder_of_a_changed_email_is_pending_before_any_webhook(app, company):
    login = company.invite("ann")
    company.connect()
    company.set_email(login, "anna")
    company.assign("ann")
    company.go_live()
    same([company.pending(), company.call("status")["unmanaged"]], [["ann"], [login]])
