"""The list of who loses access follows corrections, and no withdrawal removes a member."""
from collections.abc import Callable

import pytest

from company import Company, Gateway, sql, undone
from rig import claims, tokens
from rig_sender import Endpoint
from scim import events, request, same
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


@pytest.fixture
def job(company: Company) -> Callable[[], None]:
    def run() -> None:
        company.app.call("catch_up")
        same(company.app.call("failures"), [])
        company.run_timer()  # It finds the events before their webhook.
        company.deliver()

    return run


def _delete_after(company: Company, interfere: Callable[[], object]) -> None:
    """Runs another job, and calls `interfere` just before its deletion reaches Rollcall."""
    errors = []

    def before(path: str) -> None:
        if "/announcements/" in path:
            try:
                interfere()
            except Exception as error:
                errors.append(error)

    gateway = Gateway(before)
    gateway.app.call("catch_up", company.name)
    same(errors + gateway.app.call("failures"), [])
    same(sum("/announcements/" in path for path in gateway.paths), 1)


def test_the_list_follows_three_corrections_and_later_invitations_hold(company, job):
    company.rehearse("guest", "liz", "expelled", "forgotten")
    company.assign("elizabeth")
    company.deliver()
    company.set_role("guest", "owner")
    company.set_email(company.login("liz"), "elizabeth")
    company.expel("expelled")
    job()
    company.assert_going_live_removes("forgotten")
    company.invite("liz")
    company.invite("expelled")
    job()
    same(list(company.members()), ["elizabeth", "expelled", "guest", "liz"])


def test_corrections_that_are_undone_are_listed_again(company, job):
    company.rehearse("ann", "bob", "cy")
    company.set_role("ann", "owner")
    company.set_email(company.login("bob"), "rob")
    company.expel("cy")
    job()
    same(company.listed(), ["rob"])
    company.set_role("ann", "member")
    company.set_email(company.login("rob"), "bob")
    company.invite("cy")
    job()
    company.assert_going_live_removes("ann", "bob", "cy")


@pytest.mark.parametrize("attributes", ["both", "userName"])
def test_the_provider_renames_a_person_to_a_listed_email(company, job, attributes):
    company.rehearse("liz")
    user = company.assign("elizabeth")
    if attributes == "both":
        company.rename(user, "liz")
    else:
        company.patch(user, ("replace", "userName", claims("liz")["email"]))
    company.deliver()
    job()
    company.assert_going_live_removes()
    same(list(company.members()), ["liz"])
    company.deactivate(user)
    same(company.deliver(), [])


def test_a_match_just_before_the_deletion_holds(company, job):
    company.rehearse("ann")
    company.set_role("ann", "owner")
    users = []
    _delete_after(company, lambda: users.append(company.assign("ann")))
    job()
    company.assert_going_live_removes()
    company.assert_clean()
    company.deactivate(*users)
    same(company.deliver(), [])


def test_an_invitation_just_before_the_deletion_holds(company, job):
    company.rehearse("ann")
    company.expel("ann")
    _delete_after(company, lambda: [company.invite("ann"), company.catch_up()])
    same(company.deliver(), ["ann"])
    job()
    company.assert_going_live_removes("ann")


def test_a_second_job_just_before_the_deletion_binds_nobody(company, job):
    company.rehearse("ann")
    company.set_role("ann", "owner")
    _delete_after(company, lambda: [company.set_role("ann", "member"), company.catch_up(), job()])
    job()
    company.assert_going_live_removes("ann")


def test_going_live_just_before_the_deletion_spares_the_member(company, job):
    company.rehearse("liz", "forgotten")
    company.rename(company.assign("elizabeth"), "liz")
    company.deliver()
    _delete_after(company, company.go_live)
    job()
    same(list(company.members()), ["liz"])
    company.assert_clean()


def test_a_failed_deletion_is_repeated(company, job):
    company.rehearse("ann", "bob")
    company.set_role("ann", "owner")
    company.expel("bob")
    company.invite("cy")
    broken = Gateway(lambda path: 502 if "/announcements/" in path else None).app
    broken.call("catch_up")
    same([len(broken.call("failures")), company.listed()], [1, ["ann", "bob", "cy"]])
    company.invite("bob")
    job()
    company.assert_going_live_removes("bob", "cy")


@pytest.mark.parametrize("status", [403, 404])
def test_a_refused_list_of_placeholders_is_reported(company, status):
    company.rehearse("ann")
    company.set_role("ann", "owner")
    company.invite("bob")
    refused = Gateway(lambda path: status if "/announcements?" in path else None).app
    refused.call("catch_up")
    same([len(refused.call("failures")), company.listed(), company.report()["unmanaged"]],
         [1, ["ann", "bob"], 2])


def test_reconnecting_removes_nobody(company, job):
    company.rehearse("ann", "bob", "cy")
    company.set_role("ann", "owner")
    job()
    company.call("disconnect")
    company.set_role("bob", "owner")
    company.connect()
    job()
    same(company.listed(), ["cy"])
    company.call("disconnect")
    sql("UPDATE members SET role = 'member'")
    company.connect()
    job()
    company.assert_going_live_removes("ann", "bob", "cy")


def _sync(company: Company) -> None:
    request("DELETE", Endpoint(company, members=True, token=tokens["support"]).path)


def test_a_sync_removes_nobody(company):
    company.rehearse("ann", "bob")
    company.set_role("ann", "owner")
    company.run_timer()
    _sync(company)
    same(company.run_timer(), ["ann", "bob"])
    company.assert_going_live_removes("bob")


def _show_gap(company: Company) -> None:
    company.group()
    company.deliver()


def _expire_events(company: Company) -> None:
    user = company.assign("outsider")
    same(request("PATCH", company.root, {"quota_bytes": 100_000}).status, 200)
    for number in range(60):
        company.patch(user, ("replace", "title", f"{number:030000}"))
    wait_until(lambda: not events(company.root, type="user.deleted")[0])


def _sync_after_expiry(company: Company) -> None:
    _expire_events(company)
    same(company.run_timer(), ["ann"])
    _sync(company)


def _reconnect(company: Company) -> None:
    company.assign("outsider")  # Otherwise the keys look released, and nobody is looked up.
    company.call("disconnect")
    company.connect()


def _repeat_webhook(company: Company) -> None:
    company.cursor = ""
    same(company.run_timer(), ["ann"])
    company.deliver()


def _lose_withdrawal(company: Company) -> None:
    company.rehearse("ann")
    with undone():
        company.set_role("ann", "owner")
        company.run_timer()
        company.deliver()
    same(company.listed(), [])


@pytest.mark.parametrize("then",
                         [_sync, _show_gap, _sync_after_expiry, _reconnect, _repeat_webhook])
def test_a_restore_of_the_application_removes_nobody(company, then):
    _lose_withdrawal(company)
    then(company)
    same(company.run_timer(), ["ann"])
    company.assert_going_live_removes("ann")


def test_a_second_login_whose_announcement_was_lost_is_not_listed(company):
    company.rehearse("liz")
    user = company.assign("liz")
    company.deliver()
    company.invite("beth")
    with undone():
        company.run_timer()
    company.rename(user, "beth")
    company.rename(user, "eliza")
    same(company.listed(), ["beth"])
    company.deliver()
    company.run_timer()
    company.assert_going_live_removes()
    company.deactivate(user)
    company.deliver()
    same(list(company.members()), [])


@pytest.mark.parametrize("then", [_sync, _expire_events])
def test_a_missed_leaver_whose_external_id_is_an_email_is_not_taken_for_withdrawn(company, then):
    company.rehearse("ann", "bob")
    user = company.assign("bob", externalId=claims("bob")["email"])
    company.deliver()
    with undone():
        company.delete(user)
        company.deliver()
    then(company)
    same(company.run_timer(), ["ann"])


def test_going_live_after_a_restore_removes_no_unlisted_member(company):
    _lose_withdrawal(company)
    company.go_live_with()
    company.run_timer()
    _sync(company)
    same(list(company.members()), ["ann"])


def test_imported_users_and_another_tokens_announcements_stay(company):
    company.rehearse("ann")
    other = request("POST", "/tokens", {"name": company.name, "role": "support"}).json["token"]
    for name, token in ("imported", tokens["admin"]), ("other", other):
        body = {"name": name, "email": claims(name)["email"]}
        headers = {"Authorization": f"Bearer {token}"}
        same(request("POST", f"{company.root}/users", body, headers).status, 201)
    company.deliver()
    company.expel("ann")
    company.run_timer()
    same(company.listed(), ["imported", "other"])


def test_users_whose_keys_were_released_stay(company):
    company.rehearse("ann")
    company.assign("ann")
    company.assign("bob")
    company.release_keys()
    company.deliver()
    company.set_role("ann", "owner")
    same([company.run_timer(), company.listed()], [["ann"], ["ann", "bob"]])


def test_the_list_is_corrected_without_any_webhook(company):
    company.invite("ann")
    company.connect()
    company.set_role("ann", "owner")
    company.run_timer()
    company.assert_going_live_removes()


def test_a_quiet_rehearsal_and_a_live_customer_ask_for_no_announcements(company):
    company.rehearse("ann")
    timer = Gateway()
    timer.app.call("catch_up")
    company.go_live()
    timer.app.call("catch_up")
    same([company.members(), [path for path in timer.paths if "announcements" in path]], [{}, []])


def test_without_report_a_placeholder_stays_for_other_applications(company):
    gateway = Gateway(report=False)
    company.app = gateway.app
    company.rehearse("ann", "bob")
    company.set_role("ann", "owner")
    company.expel("bob")
    company.run_timer()
    company.group()  # The next run lacks an event.
    company.run_timer()
    same(company.listed(), ["ann", "bob"])
    same([path for path in gateway.paths if "announcements" in path], [])
    company.go_live_with()
    same(company.run_timer(), ["ann"])
