"""`Members` removes an unverified member with the person who has that email.

app/clients/logins.json has the rules. These stories need a real node, or span several runs.
"""
import json
import re

import pytest

from company import Company, Gateway, ctl, rows_with, sql
from harness import STACK, shell
from migration import migrate, old_user
from rig import claims, failing
from scim import request, same

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


@pytest.fixture(params=["webhooks", "job alone"])
def settle(request, company):
    """Lets the application hear of all changes, and returns its members."""
    def run():
        if request.param == "webhooks":
            company.deliver()
        return company.catch_up()
    return run


def unverified(company, *people, role="member"):
    return [company.invite(person, role, verified=False) for person in people]


def begin(company, settle, *people):
    """Goes live with these people, and returns their users by name."""
    company.connect()
    users = {person: company.assign(person) for person in people}
    company.go_live()
    settle()
    return users


def delete(company, user):
    same(request("DELETE", f"{company.root}/users/{user}").status, 204)


def ties(company):
    """Maps each tied member to its user."""
    rows = sql("SELECT id, data FROM rollcall_items WHERE customer = %s AND kind = 'tie'",
               company.name)
    return {login: user for login, data in rows if (user := json.loads(data)["user_id"])}


def test_every_kind_of_leaver_goes_and_is_confirmed(company, settle):
    people = ["deactivated", "deleted", "erased", "moved", "renamed", "stayer", "succeeded"]
    logins = dict(zip(people, unverified(company, *people)))
    users = begin(company, settle, *people)
    same(company.reasons(), dict.fromkeys(people, "unverified"))

    company.set_email(logins["moved"], "outsider")
    company.rename(users["renamed"], "outsider2")
    for person in "deactivated", "moved", "renamed":
        company.deactivate(users[person])
    delete(company, users["deleted"])
    company.erase(users["erased"])
    delete(company, users["succeeded"])
    company.assign("succeeded", externalId="successor")
    same(settle(), ["stayer"])
    same(company.reasons(), {"stayer": "unverified", "succeeded": "former"})
    same(company.call("due"), [claims("stayer")["email"]])
    company.assert_confirmed(unmanaged=1)
    same(ties(company), {logins["stayer"]: users["stayer"]})


def test_a_member_whom_no_run_has_seen_is_tied_before_the_webhook_applies(company):
    people = ["erased", "renamed", "succeeded"]
    company.connect()
    company.go_live()
    for person in people:
        company.squat(person)
    users = {person: company.assign(person) for person in people}
    company.deliver()
    unverified(company, *people)
    company.erase(users["erased"])
    company.rename(users["renamed"], "outsider")
    delete(company, users["succeeded"])
    company.assign("succeeded", externalId="successor")
    company.deliver()
    same(rows_with("key-erased"), [])
    company.deactivate(users["renamed"])
    company.deliver()
    same(company.catch_up(), [])


@pytest.mark.parametrize("how", ["deactivated", "renamed"])
def test_a_matched_persons_new_second_login_is_tied_before_the_webhook_applies(company, how):
    company.invite("ann")
    [user] = company.begin("ann")
    company.rename(user, "anna")
    same(company.deliver(), ["ann"])
    unverified(company, "anna")
    if how == "renamed":
        company.rename(user, "outsider")
        company.deliver()
    company.deactivate(user)
    company.deliver()
    company.assign("anna", externalId="successor", userName="successor")
    company.deliver()
    same(company.catch_up(), [])


def test_a_strangers_login_does_not_return_with_the_employee(company, settle):
    login = company.squat("ann")
    unverified(company, "ann")
    users = begin(company, settle, "ann")
    company.deactivate(users["ann"])
    same(settle(), [])
    company.reactivate(users["ann"])
    sql("UPDATE logins SET verified = true WHERE id = %s", login)
    same([settle(), company.reasons(), company.call("due")], [[], {"ann": "former"}, []])
    email = claims("ann")["email"]
    same(company.call("accept", email)["refusal"], "unconfirmed")
    same(company.call("accept", email, confirmed=True)["login"], login)
    same(sql("SELECT password FROM logins WHERE id = %s", login), [(None,)])
    company.assert_clean()


@pytest.mark.parametrize("how", ["deactivated", "deleted"])
def test_verifying_after_the_person_has_left_gives_no_successors_membership(company, how):
    [login] = unverified(company, "ann")
    [user] = company.begin("ann")
    company.catch_up()
    if how == "deleted":
        delete(company, user)
    else:
        company.rename(user, "outsider")
        company.deactivate(user)
    company.assign("ann", externalId="successor")
    company.deliver()
    sql("UPDATE logins SET verified = true WHERE id = %s", login)
    same([company.catch_up(), company.reasons()], [[], {"ann": "former"}])


def test_a_leaver_loses_only_the_membership_at_that_customer(app, company, settle):
    other = Company(app)
    login = company.squat("ann")
    unverified(other, "ann")
    unverified(company, "ann", role="owner")
    other.connect()
    users = begin(company, settle, "ann")
    company.deactivate(users["ann"])
    same([settle(), other.catch_up()], [[], ["ann"]])
    same(sql("SELECT password FROM logins WHERE id = %s", login), [("secret",)])
    assert "last owner" in company.call("status")["warnings"][-1]


def test_a_failed_removal_is_not_confirmed(company, settle):
    [login] = unverified(company, "ann")
    users = begin(company, settle, "ann")
    company.deactivate(users["ann"])
    company.reports(failing=[login], unmanaged=[])
    with failing("synced", open=False):
        company.call("catch_up")
        assert company.app.call("failures")
        same([list(company.members()), company.report()["remaining"]], [["ann"], 1])
        company.reports(failing=[login], unmanaged=[])
    same(settle(), [])
    company.assert_confirmed()


def test_nothing_is_confirmed_until_the_deleted_users_were_read(company, settle):
    users = begin(company, settle, "outsider")
    delete(company, users["outsider"])
    company.deliver()
    unverified(company, "outsider")
    broken = Gateway(before=lambda path: 400 if "type=user.deleted" in path else None)
    broken.app.call("catch_up", company.name)
    assert broken.app.call("failures")
    report = company.report()
    assert report["sequence"] < report["newest"], report
    same(settle(), [])


def test_the_deleted_users_are_read_once_for_each_email(company, settle):
    begin(company, settle)
    [login] = unverified(company, "ann")
    gateway = Gateway()

    def reads():
        gateway.paths.clear()
        gateway.app.call("catch_up", company.name)
        return sum(bool(re.search("type=user.deleted&", path)) for path in gateway.paths)

    same([reads(), reads()], [1, 0])
    company.set_email(login, "bob")
    same([reads(), reads()], [1, 0])


def test_a_member_with_a_placeholder_goes_with_a_capital_outside_ascii(company, settle):
    company.rehearse("åsa")
    user = company.assign("Åsa")
    same(settle(), ["åsa"])
    company.deactivate(user)
    same(settle(), [])
    company.assign("åsa", externalId="successor")
    same(settle(), [])


def test_a_missing_copy_does_not_make_a_successors_member_a_leaver(company):
    """The webhook of the successor is late, so the copy has only the leaver."""
    [leaver] = company.begin("outsider")
    delete(company, leaver)
    company.deliver()
    successor = company.assign("outsider", externalId="successor")
    [login] = unverified(company, "outsider")
    same([company.catch_up(), ties(company)], [["outsider"], {login: successor}])


def test_a_lack_of_seats_does_not_betray_a_strangers_login(company, settle):
    sql("UPDATE logins SET staff = true WHERE id = %s", company.squat("outsider"))
    company.set_seats(0)
    begin(company, settle, "outsider", "outsider2")
    same(company.reasons(), {"outsider": "seat", "outsider2": "seat"})


def test_a_leavers_login_is_not_due_under_a_new_email(company, settle):
    login = company.invite("ann")
    users = begin(company, settle, "ann")
    company.deactivate(users["ann"])
    settle()
    company.set_email(login, "outsider")
    company.assign("outsider")
    settle()
    same([company.reasons(), company.call("due")], [{"outsider": "former"}, []])
    same(company.call("accept", claims("outsider")["email"])["refusal"], "unconfirmed")


def test_former_follows_the_login_and_not_the_email(company, settle):
    """Ann was a member before she verified her email, and the leaver's login has been retired."""
    [ann] = unverified(company, "ann")
    retired = company.invite("outsider")
    users = begin(company, settle, "outsider")
    company.expel("ann")
    company.deactivate(users["outsider"])
    settle()
    sql("UPDATE logins SET verified = true WHERE id = %s", ann)
    company.set_email(retired, "retired")
    company.assign("ann")
    company.assign("outsider", externalId="successor", userName="successor")
    settle()
    same(company.reasons(), {"ann": "former", "outsider": "domain"})
    same(company.call("accept", claims("ann")["email"])["refusal"], "unconfirmed")
    assert company.call("accept", claims("outsider")["email"])["login"] not in (None, retired)


def test_nobody_is_due_or_admitted_during_an_outage(app, company, settle):
    rehearsing = Company(app)
    rehearsing.connect()
    begin(company, settle, "outsider")
    email = claims("outsider")["email"]
    same(company.call("due"), [email])
    cut_off = Gateway(before=lambda path: 400).app
    same(cut_off.call("due", company.name), [])
    same(cut_off.call("accept", rehearsing.name, email)["refusal"], "unavailable")


def test_a_tie_moves_to_the_new_providers_user(company, settle):
    """The new provider gives the key of a person whom it skips to somebody else."""
    unverified(company, "moved", "skipped", "taken")
    unverified(company, "owner", role="owner")
    unverified(company, "guest", role="guest")
    company.connect()
    old = {person: company.assign(person) for person in ("guest", "owner", "skipped", "taken")}
    old["moved"] = company.assign("outsider", userName=claims("moved")["email"])
    company.go_live()
    settle()
    company.release_keys()
    company.connect(provider="entra")
    moved = company.assign("moved", externalId="key-skipped", userName="m@x.example")
    same(company.assign("taken", externalId="new-taken"), old["taken"])
    company.go_live()
    same(settle(), ["guest", "moved", "owner", "taken"])
    company.reports(failing=[])
    company.deactivate(moved)
    company.deactivate(old["taken"])
    same(settle(), ["guest", "owner"])


def test_a_tie_does_not_apply_again_once_its_member_was_matched(company):
    """No comparison runs between the match and the release of the external IDs."""
    [login] = unverified(company, "ann")
    company.connect()
    ann = company.assign("ann")
    company.deliver()
    company.catch_up()
    sql("UPDATE logins SET verified = true WHERE id = %s", login)
    company.patch(ann, ("replace", "displayName", "Ann"))
    company.deliver()
    company.call("disconnect")
    company.deactivate(ann)
    company.release_keys()
    company.deliver()
    company.connect()
    same([company.catch_up(), ties(company)], [["ann"], {}])


def test_ties_end_with_their_directory(company, settle):
    """The new directory gives Ann's user id to Bob."""
    unverified(company, "ann")
    company.connect()
    ann = company.assign("ann")
    settle()
    same(list(ties(company).values()), [ann])
    company.call("disconnect")
    company.delete_directory()
    company.bearer = None
    company.connect()
    same(ties(company), {})
    company.deactivate(company.assign("bob"))
    same(company.catch_up(), ["ann"])
    company.assign("ann")
    company.catch_up()
    assert ties(company)
    company.call("forget")
    same(company.library_rows(), [])


@pytest.mark.parametrize("is_seen_at_connect", [True, False])
def test_going_live_removes_an_imported_leaver(company, settle, is_seen_at_connect):
    people = ["assigned", "leaver", "moved", "owner"]
    emails = [claims(person)["email"] for person in people]
    migrate(company.name, [old_user("with_emails", email, active=False) for email in emails])
    if not is_seen_at_connect:
        company.connect()
        company.catch_up()
    *_, moved = unverified(company, "assigned", "leaver", "moved")
    unverified(company, "owner", role="owner")
    if is_seen_at_connect:
        company.connect()
    else:
        company.catch_up()
    warnings = " ".join(company.call("status")["warnings"])
    same([email for email in emails if email in warnings], emails[:3])

    company.set_email(moved, "other")
    company.assign("assigned")
    company.go_live()
    same(settle(), ["assigned", "other", "owner"])
    company.assign("leaver")
    same([settle(), company.reasons()["leaver"]], [["assigned", "other", "owner"], "former"])
    company.invite("moved", verified=False)
    assert "moved" in settle()


def test_a_user_whom_a_backup_lacks_has_not_left_until_the_dismissal(company):
    """The application has applied a sync of the backup, as after resuming its endpoint early."""
    unverified(company, "early", "late", "leaver")
    _, leaver = company.begin("early", "leaver")
    shell("rm -f backup")
    ctl("backup", STACK / "backup")
    late = company.assign("late")
    company.catch_up()
    company.delete_directory()
    ctl("directory", "load", company.name, STACK / "backup")
    sql("DELETE FROM rollcall_items WHERE customer = %s AND kind = 'user' AND id = %s",
        company.name, late)
    same(company.catch_up(), ["early", "late", "leaver"])
    same([company.reasons()["early"], company.call("due")], ["restored", []])

    delete(company, leaver)
    same(company.catch_up(), ["early", "late"])
    same(request("DELETE", f"{company.root}/warnings/restored").status, 204)
    same(company.catch_up(), ["early"])
