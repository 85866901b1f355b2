"""Rule 15 of app/clients/mirror/README.md."""
from collections.abc import Callable

import pytest

import server
from customer import Customer
from scim import request, same
from server import api, before, response

in_rehearsal = pytest.mark.usefixtures("rehearsal")


@pytest.fixture
def rehearsal(c: Customer) -> None:
    """Ann is assigned, and Liz and Tom are listed."""
    for name in "ann", "liz", "tom":
        c.invite(name)
    c.connect()
    c.join("ann")
    lists(c, "liz", "tom")


def run_both(c: Customer) -> None:
    for job in c.jobs[1], c.jobs[0]:
        job.call("catch_up", c.org)


def lists(c: Customer, *names: str) -> None:
    members = c.members()
    same([c.run(), c.unassigned()], [members, list(names)])
    run_both(c)
    same([c.members(), c.unassigned()], [members, list(names)])


def goes_live_with(c: Customer, *names: str) -> None:
    c.go_live()
    run_both(c)
    same(sorted(c.members()), sorted(names))


def withdraw_liz_after(c: Customer, act: Callable[[], object]) -> None:
    """Liz gets `keep`, and `act` happens just before her announcement is deleted."""
    acts = [act]
    c.invite("liz", "guest")
    with before("DELETE", lambda: acts.pop()()) as url:
        c.run(url=url)
    assert not acts, "nothing was withdrawn"


@in_rehearsal
def test_the_list_follows_corrections_and_spares_later_invitations(c: Customer) -> None:
    c.invite("gil")
    c.invite("rob")
    c.join("elizabeth")
    lists(c, "gil", "liz", "rob", "tom")
    c.invite("gil", "guest")
    c.shop.set_email(c.login("liz"), c.email("elizabeth"))
    c.shop.expel(c.org, c.login("rob"))
    lists(c, "tom")
    goes_live_with(c, "ann", "elizabeth", "gil")
    for name in "gil", "liz", "rob":
        c.invite(name)
    lists(c)


@in_rehearsal
def test_nothing_is_withdrawn_if_the_option_report_is_off(c: Customer) -> None:
    """A second application with the same token name has announced Bea."""
    bearer = {"Authorization": "Bearer " + server.new_token("support")}
    request("POST", f"{c.root}/users", {"name": "Bea", "email": c.email("bea")}, headers=bearer)
    c.shop.expel(c.org, c.login("liz"))
    c.invite("gil")
    c.run(without="report")
    same(c.unassigned(), ["bea", "gil", "liz", "tom"])


@in_rehearsal
def test_the_provider_can_rename_a_person_to_a_listed_email(c: Customer) -> None:
    c.join("elizabeth")
    c.rename("elizabeth", "liz")
    lists(c, "tom")
    goes_live_with(c, "ann", "liz")
    c.leave("liz")
    c.ends_with("ann")


@in_rehearsal
def test_a_second_login_with_an_assigned_email_is_not_listed(c: Customer) -> None:
    c.rename("ann", "liz")
    lists(c, "tom")
    goes_live_with(c, "ann", "liz")


@in_rehearsal
def test_a_match_just_before_the_deletion_stays(c: Customer) -> None:
    withdraw_liz_after(c, lambda: c.join("liz"))
    c.invite("liz")
    lists(c, "tom")
    goes_live_with(c, "ann", "liz")
    c.leave("liz")
    c.ends_with("ann")


@in_rehearsal
def test_an_invitation_just_before_the_deletion_is_listed_again(c: Customer) -> None:
    withdraw_liz_after(c, lambda: (c.invite("liz"), c.jobs[1].call("catch_up", c.org)))
    c.jobs[1].call("catch_up", c.org)
    lists(c, "liz", "tom")
    goes_live_with(c, "ann")


@in_rehearsal
def test_a_second_job_may_withdraw_first(c: Customer) -> None:
    withdraw_liz_after(c, lambda: c.jobs[1].call("catch_up", c.org))
    lists(c, "tom")
    goes_live_with(c, "ann", "liz")


@in_rehearsal
def test_going_live_just_before_the_deletion_spares_the_guest(c: Customer) -> None:
    withdraw_liz_after(c, c.go_live)
    c.ends_with("ann", "liz")


@in_rehearsal
def test_a_failed_withdrawal_is_repeated(c: Customer) -> None:
    c.invite("gil")
    withdraw_liz_after(c, lambda: response({}, 503))
    for failure in response({}, 503), response({"status": 404}, 404), response({}), response([1]):
        with before("GET .*/announcements", [failure].pop) as url:
            c.run(url=url)
    assert c.has_logged(f"GET {c.root}/announcements: status 404")
    api("PATCH", c.root, {"frozen": True})
    lists(c, "gil", "liz", "tom")
    api("PATCH", c.root, {"frozen": False})
    lists(c, "gil", "tom")


@in_rehearsal
def test_a_customer_connects_again_after_a_withdrawal(c: Customer) -> None:
    c.invite("liz", "guest")
    lists(c, "tom")
    c.jobs[0].call("disconnect", c.org)
    c.connect()
    c.invite("liz")
    c.invite("tom", "guest")
    lists(c, "liz")
    goes_live_with(c, "ann", "tom")
    assert c.is_confirmed()


@in_rehearsal
def test_a_restored_database_loses_no_member(c: Customer) -> None:
    with c.shop.set_back():
        c.shop.expel(c.org, c.login("liz"))
        lists(c, "tom")
    run_both(c)
    lists(c, "liz", "tom")


@in_rehearsal
def test_users_of_staff_and_of_another_token_stay(c: Customer) -> None:
    api("POST", f"{c.root}/users", {"name": "Imported", "email": c.email("imported")})
    bearer = {"Authorization": "Bearer " + server.new_token("support", name="other")}
    request("POST", f"{c.root}/users", {"name": "Other", "email": c.email("other")}, headers=bearer)
    c.invite("liz", "guest")
    lists(c, "imported", "other", "tom")


@in_rehearsal
def test_users_whose_keys_are_released_stay(c: Customer) -> None:
    c.join("liz", "new")
    c.shop.expel(c.org, c.login("liz"))
    c.change_provider("okta")
    lists(c, "ann", "liz", "new", "tom")


@in_rehearsal
def test_a_matched_user_that_a_restore_has_made_an_announcement_stays(c: Customer) -> None:
    server.back_up()
    c.join("liz")
    c.run()
    c.rename("liz", "beth")
    c.run()
    server.restore()
    c.run()
    api("DELETE", f"{c.root}/warnings/restored")
    logins = sorted(c.members().values())
    run_both(c)
    same([sorted(c.members().values()), len(logins)], [logins, 3])


@in_rehearsal
def test_an_inactive_users_email_is_announced_only_after_the_deletion(c: Customer) -> None:
    c.join("rob")
    c.leave("rob")
    for _ in range(2):  # Rule 6 removes the member once.
        c.invite("rob")
        c.run()
    posts = []
    with before("POST .*/users", lambda: posts.append("rob")) as url:
        c.ends_with("ann", "liz", "rob", "tom", url=url)
    same([posts, c.unassigned()], [[], ["liz", "tom"]])
    c.delete("rob")
    lists(c, "liz", "rob", "tom")
