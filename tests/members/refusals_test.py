"""What `Members.connect` takes from the application's options, and when it refuses."""
import pytest

from company import Company, Gateway, sql
from rig import OKTA, Application, numbers, tokens
from scim import request, same
from vendor import ask

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def _with_roles(*roles: str) -> Company:
    return Company(Application(members=True, token=tokens["support"], roles=roles))


def _create_role() -> str:
    return ask(201, "POST", "/roles", {"name": f"role{next(numbers)}"})["name"]


def _directory(company: Company) -> dict:
    return ask(200, "GET", company.root)


def _assert_untouched(company: Company) -> None:
    same([request("GET", company.root).status, company.library_rows()], [404, []])


def test_missing_roles_are_refused_before_anything_changes(app):
    missing = [f"missing{next(numbers)}" for _ in range(2)]
    company = _with_roles(missing[0], "baker", missing[1], "member")
    company.invite("ann")
    roles = ask(200, "GET", "/roles")
    message = company.refusal()
    assert all(words in message for words in [*missing, "POST /roles"]), message
    assert "baker" not in message and '"member"' not in message, message
    _assert_untouched(company)
    same(ask(200, "GET", "/roles"), roles)

    for name in missing:
        ask(201, "POST", "/roles", {"name": name})
    company.connect()
    same(company.listed(), ["ann"])


def test_neither_the_last_role_nor_a_custom_one_must_exist(app):
    company = _with_roles("baker", "_auditor", "unknown")
    company.begin("ann")
    same([_directory(company)["default_role"], company.members()["ann"]["role"]], [None, "unknown"])


@pytest.mark.parametrize("status", [403, 500])
def test_roles_that_cannot_be_read_are_not_taken_to_exist(company, status):
    app = Gateway(lambda path: path.startswith("/roles") and status).app
    assert app.fails("connect", company.name).kind in ("ApiError", "Unavailable")
    _assert_untouched(company)


def test_the_last_role_becomes_the_default_role_of_a_new_directory(app):
    default = _create_role()
    company = _with_roles("baker", default)
    [ann] = company.begin("ann")
    same(_directory(company)["default_role"], default)
    same(ask(200, "GET", f"{company.root}/access?id={ann}")["roles"], [default])
    same(company.members()["ann"]["role"], default)


def test_the_settings_and_a_later_choice_outweigh_the_last_role(app):
    company = _with_roles("baker", _create_role())
    company.connect(settings={"default_role": "baker"})
    same(_directory(company)["default_role"], "baker")
    ask(200, "PATCH", company.root, {"default_role": None})
    company.connect()
    same(_directory(company)["default_role"], None)


def test_a_customer_without_a_provider_goes_live_and_loses_a_leaver(company):
    company.invite("ann")
    assert "/setup/" in company.connect(provider=None)
    same(_directory(company).get("provider"), None)
    company.reports(state="rehearsal", provider=None)
    ann, _ = company.go_live_with("ann", "bob")
    company.deactivate(ann)
    same(company.run_timer(), ["bob"])
    company.assert_confirmed()


@pytest.mark.parametrize("chooser", ["application", "page"])
def test_a_call_without_a_provider_changes_none_that_is_stored(company, chooser):
    company.connect(provider="entra" if chooser == "application" else None)
    if chooser == "page":
        ask(200, "PATCH", company.root, {"provider": "entra"})
    [ann] = company.go_live_with("ann")
    company.connect(provider=None)
    same(_directory(company)["provider"], "entra")
    company.shows(ann, externalId="key-ann")
    company.deactivate(ann)
    same(company.deliver(), [])


def test_a_rehearsal_without_a_provider_resumes_and_finds_its_leavers(company):
    for person in "ann", "bob":
        company.invite(person)
    company.connect(provider=None)
    ann, _ = map(company.assign, ["ann", "bob"])
    company.deliver()
    company.call("disconnect")
    company.deactivate(ann)
    company.connect(provider=None)
    same(list(company.members()), ["bob"])
    company.reports(state="rehearsal")


def test_a_new_provider_without_its_issuer_is_refused(company):
    company.connect(**OKTA)
    assert "`issuer`" in company.refusal(provider="entra")


def test_a_mistake_in_the_call_is_no_refusal(app, company):
    assert app.fails("connect", company.name, provider="octa").kind in ("ValueError", "TypeError")
    _assert_untouched(company)


def _assert_stays_off(company: Company, members: list[str]) -> None:
    message = company.refusal()
    assert f"`rollcallctl directory remove {company.name}`" in message, message
    same([list(company.members()), company.run_timer()], [members, members])
    company.reports(state="off")
    same(company.report()["connected"], False)


def test_a_customer_that_has_been_live_does_not_resume(company):
    company.begin("ann")
    company.call("disconnect")
    company.assign("bob")
    _assert_stays_off(company, ["ann"])
    ask(200, "PATCH", company.root, {"live": False})
    _assert_stays_off(company, ["ann"])


@pytest.mark.parametrize("is_delivered", [False, True])
@pytest.mark.parametrize("leave", [Company.deactivate, Company.delete, Company.erase])
def test_the_refusal_removes_the_leavers_whom_rollcall_knows(company, leave, is_delivered):
    company.invite("owner", "owner")
    owner, *_ = company.begin("owner", "ann", "bob")
    company.call("disconnect")
    leave(company, owner)
    if is_delivered:
        company.deliver()
    _assert_stays_off(company, ["ann", "bob"])


def test_the_refusal_removes_an_unverified_leaver(company):
    company.invite("kim", verified=False)
    kim, *_ = company.begin("kim", "ann", "bob")
    company.call("disconnect")
    company.deactivate(kim)
    _assert_stays_off(company, ["ann", "bob"])


def test_after_the_refusal_a_new_directory_gives_no_successor_the_leavers_password(company):
    ann, *_ = company.begin("ann", "bob", "kim")
    sql("UPDATE logins SET password = 'old'")
    company.call("disconnect")
    company.deactivate(ann)
    company.assign("ann", externalId="successor")
    _assert_stays_off(company, ["bob", "kim"])

    company.delete_directory()
    company.bearer, company.cursor = None, ""
    company.connect()
    company.assign("ann", externalId="successor")
    company.go_live_with("bob", "kim")
    company.run_timer()
    same(sql("""SELECT email FROM logins JOIN members ON id = login
                WHERE password = 'old' ORDER BY 1"""), [["bob@x.example"], ["kim@x.example"]])


def test_released_external_ids_let_a_customer_that_has_been_live_begin_again(company):
    company.begin("ann", "bob")
    company.call("disconnect")
    company.release_keys()
    company.connect()
    company.reports(state="rehearsal")
    ann, _ = company.go_live_with("ann", "bob")
    company.deactivate(ann)
    same(company.deliver(), ["bob"])
