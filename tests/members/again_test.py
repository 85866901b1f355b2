"""A customer of `Members` returns after `disconnect`."""
import re
from collections.abc import Callable

import pytest

from company import Company, Gateway, ctl
from rig import Application, signed
from rig_sender import Endpoint
from scim import events, same

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def _give_up(company: Company) -> None:
    company.invite("owner", "owner")
    users = company.begin("owner", "ann", "bob")
    company.call("disconnect")
    for user in users:
        company.deactivate(user)


def _follow_advice(company: Company, provider: str) -> tuple[str, dict]:
    """Types the refusal's command, and returns the webhook of the deletion."""
    message = company.refusal(provider=provider)
    program, *words = re.search("`(rollcallctl .*?)`", message)[1].split()
    same([program, *words], ["rollcallctl", "directory", "remove", company.name])
    ctl(*words, input=b"")
    company.bearer, company.cursor = None, ""
    found = [one for one in events("/directories/-", "")[0] if one["directory"] == company.name]
    same(found[-1]["type"], "directory.deleted")
    return signed(found[-1:])


def _assert_only_ann_leaves(company: Company) -> None:
    same([company.deliver(), company.run_timer()], [["ann", "bob", "owner"]] * 2)
    login = company.login("ann")
    _, bob = company.go_live_with("owner", "bob")
    company.assign("ann", externalId="heir")
    same([company.deliver(), company.waiting()], [["bob", "owner"], [["ann", login, False]]])
    company.deactivate(bob)
    same(company.deliver(), ["owner"])


def test_the_refusals_advice_leads_to_a_rehearsal_that_removes_the_leaver(app: Application) -> None:
    ways = [("okta", "early"), ("okta", "late"), ("okta", "lost"), ("entra", "late")]
    for provider, arrival in ways:
        company = Company(app)
        _give_up(company)
        deletion = _follow_advice(company, provider)
        if arrival == "early":
            app.call("receive", *deletion)
        company.connect(provider=provider)
        if arrival == "late":
            app.call("receive", *deletion)
        _assert_only_ann_leaves(company)


def test_the_advice_also_serves_a_forgotten_customer(app: Application, company: Company) -> None:
    _give_up(company)
    company.call("forget")
    assert "another database" in app.fails("connect", company.name, provider="okta").message
    deletion = _follow_advice(company, "okta")
    company.connect()
    app.call("receive", *deletion)
    _assert_only_ann_leaves(company)


def test_a_late_deletion_removes_nobody_after_an_interrupted_connect(app: Application) -> None:
    broken = Gateway(before=lambda path: "/access" in path and 400)
    for provider in "okta", "entra":
        company = Company(app)
        _give_up(company)
        deletion = _follow_advice(company, provider)
        broken.app.fails("connect", company.name, provider=provider)
        company.connect(provider=provider)
        app.call("receive", *deletion)
        _assert_only_ann_leaves(company)


def test_the_timer_repeats_no_forbidden_enrolment(app: Application, company: Company) -> None:
    _give_up(company)
    company.release_keys()
    company.connect()
    company.deliver()
    other = Company(app)
    other.connect()
    other.invite("kim")
    gateway = Gateway()
    for _ in range(3):
        gateway.app.call("catch_up")
    same([gateway.paths.count(f"{one.root}/users") for one in (company, other)], [1, 1])
    same(len([path for path in gateway.paths if "userName" in path]), 1)


def _pause_with_leaver(
        company: Company, leave: Callable = Company.deactivate, role: str = "member") -> str:
    """Kim is assigned and invited in a pause, and leaves. Returns her user."""
    company.match("ann", "bob")
    company.call("disconnect")
    kim = company.assign("kim")
    company.invite("kim", role)
    leave(company, kim)
    return kim


def _resume(company: Company) -> None:
    """Only a rehearsal resumes. It then goes live, so that the status lists who is waiting."""
    company.deliver()
    company.begin()


def _assert_kim_is_unmanaged(company: Company) -> None:
    company.deliver()
    company.run_timer()
    company.reports(unmanaged=[company.login("kim")])
    same(company.waiting(), [["kim", company.login("kim"), False]])


def test_a_login_with_a_leavers_email_stays_unmanaged(app: Application) -> None:
    for leave in Company.deactivate, Company.delete:
        company = Company(app)
        kim = _pause_with_leaver(company, leave)
        heir = company.assign("kim", externalId="heir")
        _resume(company)
        _assert_kim_is_unmanaged(company)
        if leave is Company.deactivate:
            company.delete(kim)
        company.patch(heir, ("replace", "title", "Baker"))
        _assert_kim_is_unmanaged(company)
        endpoint = Endpoint(company, members=True)
        company.connect()
        _assert_kim_is_unmanaged(company)
        company.deactivate(heir)
        endpoint.wait_for("user.deactivated", heir)
        same(list(company.members()), ["ann", "bob"])


def test_a_leaver_who_was_renamed_first_still_counts(app: Application) -> None:
    def rename_first(company: Company, user: str) -> None:
        company.rename(user, "gone")
        company.delete(user)

    def rename_at_once(company: Company, user: str) -> None:
        company.patch(user, ("replace", "active", False), ("replace", "userName", "gone"),
                      ("replace", "emails", [{"value": "gone@x.example"}]))

    for leave in rename_first, rename_at_once:
        company = Company(app)
        _pause_with_leaver(company, leave)
        company.assign("kim", externalId="heir")
        _resume(company)
        _assert_kim_is_unmanaged(company)


def test_a_leaver_who_is_erased_in_the_pause_still_counts(app: Application) -> None:
    for is_deleted_first in False, True:
        company = Company(app)
        kim = _pause_with_leaver(company)
        company.deliver()
        if is_deleted_first:
            company.delete(kim)
            company.deliver()
        company.erase(kim)
        company.assign("kim", externalId="heir")
        _resume(company)
        _assert_kim_is_unmanaged(company)


def test_a_leavers_former_email_counts_without_the_user_name(
        app: Application, company: Company) -> None:
    company.match("ann", "bob")
    company.call("disconnect")
    kim = company.user(userName="k17", externalId="kim", emails=[{"value": "kim@x.example"}])
    company.invite("kim")
    company.rename(kim, "gone")
    company.deactivate(kim)
    company.assign("kim", externalId="heir")
    _resume(company)
    _assert_kim_is_unmanaged(company)


def test_an_heir_who_comes_after_the_pause_gets_no_owners_login(
        app: Application, company: Company) -> None:
    _pause_with_leaver(company, role="owner")
    _resume(company)
    company.assign("kim", externalId="heir")
    _assert_kim_is_unmanaged(company)


def test_the_only_holder_of_the_email_returns_to_the_login(
        app: Application, company: Company) -> None:
    _pause_with_leaver(company, Company.delete)
    _resume(company)
    company.assign("kim")
    company.deliver()
    company.assert_clean()


def test_a_new_invitation_gives_the_login_to_the_heir(app: Application, company: Company) -> None:
    _pause_with_leaver(company)
    company.assign("kim", externalId="heir")
    _resume(company)
    company.expel("kim")
    same(company.catch_up(), ["ann", "bob"])
    company.invite("kim")
    company.catch_up()
    company.assert_clean()
