"""What `Members` does with the logins of leavers, of people who return, and with second logins."""
import itertools

import pytest

from company import attempts, rows_with, sql
from rig import calls, claims, failing, numbers
from scim import same

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def test_a_former_members_login_passes_on_only_by_invitation(app, company):
    users = company.begin("ann", "bob", "outsider")
    ann, bob = map(company.login, ["ann", "bob"])
    company.expel("bob")
    for user, person in zip(users, ["ann", "bob"]):
        company.deactivate(user)
        company.assign(person, externalId=f"another-{person}")
    same([company.deliver(), company.catch_up()], [[], []])
    same(company.waiting(), [["outsider", None, False], ["ann", ann, False], ["bob", bob, False]])
    company.invite("ann")
    company.invite("outsider")
    sql("UPDATE logins SET email = NULL WHERE id = %s", bob)
    same(company.run_timer(), ["ann", "bob", "outsider"])
    assert company.login("ann") == ann and company.login("bob") != bob
    same([company.waiting(), company.call("status")["unmanaged"]], [[], []])


def test_an_invited_leaver_leaves_again_and_returns_with_the_same_id(app, company):
    [ann] = company.begin("ann")
    login = company.login("ann")
    company.deactivate(ann)
    same(company.deliver(), [])
    company.invite("ann")
    app.call("catch_up")
    same(company.members(), {})
    company.reactivate(ann)
    company.deliver()
    same(company.login("ann"), login)


def test_a_login_with_the_email_of_two_leavers_returns_only_by_invitation(app, company):
    [first] = company.begin("outsider")
    company.deactivate(first)
    company.deactivate(company.assign("outsider", externalId="another"))
    company.deliver()
    for _ in range(2):
        company.invite("outsider")
        same(company.catch_up(), [])
    company.reactivate(first)
    same([company.deliver(), company.catch_up(), len(company.waiting())], [[], [], 1])
    company.invite("outsider")
    same([company.catch_up(), company.call("status")["unmanaged"]], [["outsider"], []])


def test_an_invitation_that_nobody_has_noticed_keeps_no_leaver(app, company):
    early, late = company.begin("outsider1", "outsider2")
    company.invite("outsider1")
    company.delete(early)
    company.deactivate(late)
    same(company.deliver(), [])
    company.invite("outsider2")
    same(company.catch_up(), [])


def test_whoever_accepts_after_being_deleted_leaves_unless_the_user_was_erased(app, company):
    deleted, erased, unseen = company.begin("outsider1", "outsider2", "outsider3")
    company.delete(deleted)
    company.erase(erased)
    company.deliver()
    for person in "outsider1", "outsider2", "outsider3":
        company.invite(person)
    company.delete(unseen)
    with failing("members"):
        app.receive(company)
    assert app.call("failures")
    same(company.catch_up(), ["outsider2"])
    company.reports(unmanaged=[company.login("outsider2")])


def test_a_login_stays_out_after_an_erasure_until_somebody_is_assigned(app, company):
    [zelda] = company.begin("zelda")
    company.erase(zelda)
    same([company.deliver(), company.catch_up()], [[], []])
    company.invite("zelda")
    same([company.catch_up(), rows_with("zelda")], [[], []])
    company.assign("zelda", externalId="another")
    company.deliver()
    company.invite("zelda")
    same([company.catch_up(), company.call("status")["unmanaged"]], [["zelda"], []])


def test_a_former_member_is_known_by_the_email_of_the_login(app, company):
    renamed, erased, moved = company.begin("renamed", "zelda", "ann")
    company.invite("unassigned")
    company.catch_up()
    sql("UPDATE logins SET email = 'moved@x.example' WHERE id = %s", company.login("ann"))
    logins = {person: company.login(person) for person in company.members()}
    company.expel("unassigned")
    company.rename(renamed, "other")
    company.deactivate(renamed)
    company.deactivate(moved)
    company.erase(erased)
    same([company.deliver(), company.catch_up(), rows_with("zelda")], [[], [], []])
    for person in logins:
        company.assign(person, externalId=f"another-{person}")
    company.deliver()
    same(company.waiting(), [[person, login, False] for person, login in logins.items()])


def test_a_second_login_leaves_with_its_person(app, company):
    company.begin()
    ways = [company.deactivate, company.delete, company.erase]
    for leave, is_compared in itertools.product(ways, [True, False]):
        first, second, third = (f"zelda{next(numbers)}x" for _ in range(3))
        user = company.assign(first)
        company.deliver()
        company.rename(user, second)
        company.patch(user, ("replace", "userName", claims(third)["email"]))
        company.deliver()
        company.invite(second)
        company.invite(third)
        if is_compared:
            same(len(company.catch_up()), 3)
        leave(user)
        # The event of an erasure has no userName, so an unseen login with that address stays.
        unseen = [third] if leave == company.erase and not is_compared else []
        same(company.deliver(), unseen)
        if leave == company.erase:
            same(rows_with(f"{first}|{second}|{third}"), [])
        same([company.catch_up(), len(company.call("status")["unmanaged"])], [unseen, len(unseen)])
        sql("DELETE FROM members")


def test_a_second_login_leaves_after_a_rename(app, company):
    ways = [company.deactivate, company.delete, company.erase]
    for prepare, leave in itertools.product([company.connect, company.begin], ways):
        prepare()
        first, second, third, last = (f"zelda{next(numbers)}x" for _ in range(4))
        company.invite(first)
        user = company.assign(first)
        company.rename(user, second)
        company.patch(user, ("replace", "userName", claims(third)["email"]))
        company.deliver()
        company.invite(second)
        company.invite(third)
        company.catch_up()
        company.rename(user, last)
        company.deliver()
        same(len(company.catch_up()), 3)
        leave(user)
        same([company.deliver(), rows_with(f"{second}|{third}")], [[], []])


def test_a_second_login_leaves_after_losing_its_email(app, company):
    [ann] = company.begin("ann")
    company.rename(ann, "anna")
    company.deliver()
    login = company.invite("anna")
    company.catch_up()
    sql("UPDATE logins SET verified = false WHERE id = %s", login)
    company.deactivate(ann)
    company.deliver()
    same(company.catch_up(), [])


def test_a_second_login_of_the_rehearsal_leaves_even_if_members_fails(app, company):
    company.invite("ann")
    company.connect()
    ann = company.assign("ann")
    company.rename(ann, "anna")
    company.deliver()
    company.invite("anna")
    company.catch_up()
    company.deactivate(ann)
    with failing("members"):
        app.receive(company)
    assert app.call("failures")
    same([list(company.members()), company.catch_up()], [[], []])


def test_only_the_job_removes_a_second_login_that_was_promoted_or_may_be_anothers(app, company):
    """The job follows the ties. The founder has been an owner from the start, and so has none."""
    *leavers, heir = company.begin("ann", "bob", "kim", "lee", "heir")
    people = ["promoted", "shared", "passed", "founder"]
    for user, person in zip(leavers, people):
        company.patch(user, ("replace", "emails", [{"value": claims(person)["email"]}]))
        company.invite(person, "owner" if person == "founder" else "member")
    company.patch(heir, ("replace", "userName", "shared@x.example"))
    company.deliver()
    company.catch_up()
    company.rename(leavers[2], "kim")
    company.patch(heir, ("replace", "emails", [{"value": "passed@x.example"}]))
    company.deliver()
    company.set_role("promoted", "owner")
    for user in leavers:
        company.erase(user)
    same([company.deliver(), company.catch_up()], [sorted([*people, "heir"]), ["founder", "heir"]])


def test_a_leaver_with_a_second_login_reads_few_rows(app, company):
    [ann] = company.begin("ann")
    for number in range(60):
        company.assign(f"colleague{number}")
    company.rename(ann, "anna")
    company.deliver()
    company.invite("anna")
    company.catch_up()
    company.delete(ann)
    sql("TRUNCATE calls")
    with app.counting() as cost:
        same(len(company.deliver()), 60)
    assert cost["rows"] <= 30 and None not in calls("members", "ids"), cost


def test_a_removed_member_stays_out_until_invited_or_reactivated(app, company):
    ann, bob = company.begin("ann", "bob")
    login = company.login("bob")
    inner = company.group(bob)
    company.deliver()
    company.expel("ann")
    company.expel("bob")
    company.patch(ann, ("replace", "displayName", "Anna"))
    company.group(inner, name="outer")
    same([company.deliver(), company.catch_up()], [[], []])
    same(company.waiting(), [["ann", None, True], ["bob", None, True]])
    company.invite("ann")
    company.deactivate(bob)
    company.reactivate(bob)
    company.deliver()
    same([company.catch_up(), company.login("bob"), company.waiting()], [["ann", "bob"], login, []])


def test_a_removed_leaver_cannot_enter_with_another_login_ahead_of_the_webhook(app, company):
    [ann] = company.begin("ann")
    company.expel("ann")
    company.rename(ann, "anna")
    company.deliver()
    company.delete(ann)
    company.run_timer()
    company.invite("anna")
    same([company.run_timer(), company.deliver()], [[], []])
    company.assign("ann")
    same(company.deliver(), ["ann"])


def test_a_new_login_leaves_if_a_look_ahead_hides_the_old_ones_removal(app, company):
    ann, bob = company.begin("ann", "bob")
    company.rename(ann, "anna")
    company.deliver()
    company.group(bob)
    earlier = company.webhook()
    company.expel("ann")
    company.invite("anna")
    company.delete(ann)
    app.call("receive", *earlier)
    same([company.deliver(), company.run_timer()], [["bob"], ["bob"]])


def test_a_person_whose_login_was_deleted_returns_as_a_joiner(app, company):
    [ron] = company.begin("ron")
    for leave, is_compared in itertools.product([company.deactivate, company.delete],
                                                [False, True]):
        login = company.login("ron")
        leave(ron)
        company.deliver()
        sql("DELETE FROM logins")
        if is_compared:
            company.run_timer()
        if leave == company.delete:
            ron = company.assign("ron")
        else:
            company.reactivate(ron)
        same([company.deliver(), company.run_timer()], [["ron"], ["ron"]])
        assert company.login("ron") != login
        company.assert_clean()


def test_a_return_whose_callback_failed_is_checked_when_it_is_repeated(app, company):
    [ron] = company.begin("ron")
    for callback in "synced", "members", "add_login":
        company.deactivate(ron)
        company.deliver()
        sql("DELETE FROM logins")
        company.reactivate(ron)
        with failing(callback):
            app.receive(company)
        assert app.call("failures")
        same([callback, company.run_timer()], [callback, ["ron"]])


def test_a_return_goes_to_the_old_login_without_a_search(app, company):
    company.invite("outsider")
    users = company.begin("ann", "outsider")
    for user in users:
        company.deactivate(user)
    company.deliver()
    company.rename(users[0], "anna")
    for user in users:
        company.reactivate(user)
    attempts("searches")
    same([company.deliver(), attempts("searches")], [["ann", "outsider"], 0])


def test_a_return_waits_for_a_seat(app, company):
    ann, bob = company.begin("ann", "bob")
    login = company.login("ann")
    company.deactivate(ann)
    company.assign("kim")
    company.deliver()
    company.set_seats(2)
    company.reactivate(ann)
    same([company.deliver(), company.run_timer()], [["bob", "kim"]] * 2)
    same([company.waiting(), company.reasons()], [[["ann", None, False]], {"ann": "seat"}])
    company.deactivate(bob)
    company.deliver()
    same([company.run_timer(), company.login("ann")], [["ann", "kim"], login])
