"""`Members.status` names each difference between the application and the directory."""
import threading

import pytest

from company import Company, Gateway, ctl, renaming, sql
from rig import Application, cleanup, failing, numbers
from scim import request, same
from web import PATIENCE_S

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def test_a_warning_stands_after_the_last_owner_has_left(app, company):
    [ann] = company.begin("ann")
    assert not _lacks_owner(company)
    sql("UPDATE members SET role = 'owner'")
    company.deactivate(ann)
    company.deliver()
    assert _lacks_owner(company)
    company.invite("bob", "owner")
    assert not _lacks_owner(company)


def test_nobody_waits_for_an_invitation_until_the_library_has_declined(app, company):
    """One webhook seeks a login for only 100 people."""
    company.connect()
    for person in "outsider", "ann", *(f"colleague{number}" for number in range(105)):
        company.assign(person)
    company.deliver()
    company.go_live()
    with failing("add_login", email="ann@x.example"):
        app.receive(company)
        assert {person for person, *_ in company.waiting()} <= {"outsider"}
        company.call("catch_up")
    assert app.call("failures")
    same(company.waiting(), [["outsider", None, False]])
    same([one["email"] for one in company.call("status")["pending"]], ["ann@x.example"])
    assert "ann" in company.catch_up()
    same(company.call("status")["pending"], [])


def test_a_healthy_customer_is_checked_without_a_write(app, company):
    company.reports(state="off", checked=False, differing={})
    ann, _ = company.begin("ann", "bob", settings={"default_role": "baker"})
    company.reports(state="live", checked=True, differing={}, warnings=[])
    company.assert_clean()
    company.deactivate(ann)
    with app.counting() as cost:
        company.reports(failing=[company.login("ann")])
    same([cost["writes"], list(company.members())], [0, ["ann", "bob"]])


def test_a_leaver_whom_the_store_does_not_remove_is_failing(app, company):
    company.invite("ann", "owner")
    users = company.begin("ann", "bob", "kim", "stays")
    sql("""CREATE FUNCTION skip() RETURNS TRIGGER LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
           CREATE TRIGGER stubborn BEFORE DELETE ON members FOR EACH ROW EXECUTE FUNCTION skip()""")
    for leave, user in zip([company.deactivate, company.delete, company.erase], users):
        leave(user)
    for step in company.deliver, company.run_timer:
        step()
        same(_people(company, "failing"), ["ann", "bob", "kim"])
        company.reports(unmanaged=[])
    login = company.login("ann")
    company.assign("ann", externalId="another")
    company.deliver()
    company.run_timer()
    sql("DROP TRIGGER stubborn ON members")
    same([company.run_timer(), company.waiting()], [["stays"], [["ann", login, False]]])


def _people(company, field):
    ids = company.call("status")[field]
    names = {str(row["login"]): person for person, row in company.members().items()}
    return sorted(names[one] for one in ids)


def test_a_leaver_whose_webhook_is_late_is_failing(app):
    for is_live in False, True:
        company = Company(app)
        people = ["ann", "bob", "kim", "stays"]
        for person in people:
            company.invite(person)
        company.connect()
        users = [company.assign(person) for person in people]
        if is_live:
            company.go_live()
        company.deliver()
        for leave, user in zip([company.deactivate, company.delete, company.erase], users):
            leave(user)
        same(_people(company, "failing"), ["ann", "bob", "kim"])
        company.reports(checked=True, unmanaged=[])


def test_an_invited_leaver_is_failing_before_any_timer(app, company):
    company.deactivate(*company.begin("ann"))
    company.deliver()
    company.reports(failing=[company.invite("ann")], unmanaged=[])


def test_a_member_whose_roles_are_behind_is_failing(app, company):
    ann, _ = company.begin("ann", "bob")
    group = company.map_bakers()
    company.deliver()
    company.patch(group, ("add", "members", [{"value": ann}]))
    same(_people(company, "failing"), ["ann"])
    company.deliver()
    company.assert_clean()
    company.delete(group)
    same(_people(company, "failing"), ["ann"])
    company.run_timer()
    company.assert_clean()


def test_a_rehearsal_has_unmanaged_members_but_nobody_is_late(app, company):
    company.invite("ann")
    bob = company.invite("bob")
    company.connect(settings={"default_role": "baker"})
    company.map_bakers(company.assign("ann"), company.assign("kim"))
    company.deliver()
    company.reports(state="rehearsal", failing=[], unmanaged=[bob], waiting=[], pending=[])


def test_a_person_whose_webhook_is_late_is_pending(app, company):
    ann, _ = company.begin("ann", "outsider")
    company.deactivate(ann)
    company.deliver()
    company.reactivate(ann)
    company.assign("bob")
    same([company.pending(), company.waiting()], [["ann", "bob"], [["outsider", None, False]]])


def test_a_waiting_person_who_has_left_needs_no_invitation(app, company):
    company.deactivate(*company.begin("outsider"))
    company.assert_clean()


def test_a_removal_that_no_timer_has_seen_is_named(app, company):
    company.begin("ann")
    company.expel("ann")
    same(company.pending() + [person for person, *_ in company.waiting()], ["ann"])


def test_a_skipped_rename_is_differing(app, company):
    company.invite("owner", "owner")
    kim, second, owner, ann = company.begin("kim", "kim2", "owner", "ann")
    company.patch(ann, ("replace", "userName", "a123@x.example"))
    company.set_email(company.login("ann"), "A123")
    with renaming():
        company.rename(owner, "boss")
        company.patch(second, ("replace", "userName", "k2"),
                      ("replace", "emails", [{"value": "kim@x.example"}]))
        company.deliver()
        company.rename(kim, "kim.a")
        company.deliver()
    expected = {company.login("owner"): "boss@x.example"}
    company.reports(differing=expected | {company.login("kim2"): "kim@x.example"}, failing=[])
    company.set_email(company.login("kim2"), "KIM")
    company.reports(differing=expected)


def test_the_warning_stands_if_the_owner_returns_as_a_member(app, company):
    company.invite("ann", "owner")
    [ann] = company.begin("ann")
    for change in company.deactivate, company.reactivate, company.deactivate, company.delete:
        change(ann)
        company.deliver()
        company.run_timer()
        assert _lacks_owner(company), change
    company.invite("bob", "owner")
    assert not _lacks_owner(company)


def test_an_owner_who_was_never_provisioned_leaves_no_warning(app, company):
    company.invite("founder", "owner")
    company.begin("ann")
    company.expel("founder")
    company.run_timer()
    assert not _lacks_owner(company)


def _lacks_owner(company):
    return "owner" in str(company.call("status")["warnings"])


def test_a_person_who_joins_during_the_call_is_no_failure(app, company):
    def join(path):
        if len(company.members()) < 9:
            company.assign(f"joiner{next(numbers)}")
            company.deliver()

    company.begin("ann", settings={"default_role": "baker"})
    status = Gateway(before=join, after=join).app.call("status", company.name)
    same([status.get("checked"), status["failing"], status["unmanaged"]], [True, [], []])
    same(status["waiting"], [])


def test_every_page_of_the_directory_is_compared(app, company):
    company.begin("ann")
    for number in range(1000):
        company.assign(f"outsider{number}")
    company.webhook()  # The application need not hear of them.
    company.assign("bob")
    kim = company.assign("kim")
    company.deliver()
    company.deactivate(kim)
    company.reports(checked=True, failing=[company.login("kim")], unmanaged=[])


def _with_unmanaged_and_waiting(company):
    """Returns what `status` says if it has only the copy."""
    company.begin("ann", "outsider")
    company.invite("guest")
    status = company.call("status")
    same([len(status[field]) for field in ("unmanaged", "waiting", "failing")], [1, 1, 0])
    return status | {"checked": False}


def test_after_an_error_or_silence_the_copy_answers_without_requests(app, company):
    def stay_silent(path):
        ended.wait(PATIENCE_S)

    ended = threading.Event()
    cleanup.callback(ended.set)
    from_copy = _with_unmanaged_and_waiting(company)
    other = Company(app)
    other.begin()
    for gateway in Gateway(lambda path: 502), Gateway(stay_silent):
        same(gateway.app.call("status", company.name), from_copy)
        gateway.paths.clear()
        same(gateway.app.call("status", company.name), from_copy)
        same([gateway.app.call("status", other.name)["checked"], gateway.paths], [False, []])


def test_with_a_refused_token_the_copy_answers(app, company):
    from_copy = _with_unmanaged_and_waiting(company)
    malformed = Application(members=True, token="no token")
    for other in malformed, Gateway(lambda path: 401).app, Gateway(lambda path: 403).app:
        same(other.call("status", company.name), from_copy)


def test_a_missing_or_another_directory_is_unchecked_but_no_outage(app):
    healthy = Company(app)
    healthy.begin()
    lost = "The connection to your identity provider was lost, and must be set up again."
    for change, warnings in (Company.delete_directory, [lost]), (Company.replace_directory, []):
        company = Company(app)
        from_copy = _with_unmanaged_and_waiting(company)
        change(company)
        same(company.call("status"), from_copy | {"warnings": warnings})
        healthy.reports(checked=True)


def test_a_restored_directory_is_unchecked_until_the_warning_ends(app, company):
    company.begin("ann")
    backup = ctl("backup", "-", "--directory", company.name)
    company.assign("later")
    company.deliver()
    company.delete_directory()
    ctl("directory", "load", company.name, "-", input=backup)
    company.reports(checked=False, failing=[], unmanaged=[])
    same(company.run_timer(), ["ann", "later"])
    same(request("DELETE", f"{company.root}/warnings/restored").status, 204)
    company.reports(checked=True, failing=[company.login("later")])
