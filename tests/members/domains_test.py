"""Only verified domains give logins, and a new domain retries what the library has skipped."""
import pytest

from company import Company, Gateway, attempts, renaming, sql
from rig import Application, after, failing, is_blocked
from scim import same
from staff import Staff
from vendor import ask

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


@pytest.fixture
def company(app: Application) -> Company:
    return Company(app, domain=None)


def _delete_domain(company: Company) -> None:
    ask(204, "DELETE", f"{company.root}/domains/x.example")


def _begin(company: Company, *people: str) -> list[str]:
    company.connect()
    company.verify()
    company.catch_up()
    return company.go_live_with(*people)


def _admitted(company: Company, emails: list[str | None]) -> list[str]:
    """Returns the emails that get a login. The webhooks are forged, as Rollcall refuses some."""
    staff = Staff(company.app, company, len(emails))
    staff.go_live()
    for user_id, email in zip(staff.ids, emails):
        user = staff.person(user_id)["user"] | {"userName": user_id, "email": email}
        staff.send(("user.created", {"user": user}))
    same(company.app.call("failures"), [])
    return [email for [email] in sql("SELECT email FROM logins ORDER BY id")]


def _skip_a_rename_and_a_joiner(company: Company) -> None:
    """Ann becomes Anna, and Cy joins, both in y.example, which is verified only afterwards."""
    ann, _ = _begin(company, "ann", "bob")
    company.patch(ann, ("replace", "userName", "anna@y.example"),
                  ("replace", "emails", [{"value": "anna@y.example"}]))
    company.assign("cy", emails=[{"value": "cy@y.example"}])
    company.deliver()
    # After this run for all customers, only a new domain makes `catch_up(customer)` ask about Cy.
    same(company.run_timer(), ["ann", "bob"])
    company.verify("y.example")


def test_exactly_the_customers_verified_domains_give_logins(app, company):
    owned = ["a@x.example", "B@X.Example", "é@kx.example"]
    foreign = [None, "", "x.example", "c@sub.x.example", "c@notx.example", "c@x.example.",
               "c@x.example ", "c@b@x.example", "c@x.example@b", "c@\N{KELVIN SIGN}x.example",
               "c@claimed.example", "c@other.example"]
    Company(app, domain="other.example").connect()
    assert "/setup/?domains#" in company.connect()
    company.verify()
    company.verify("kx.example")
    ask(201, "POST", f"{company.root}/domains", {"name": "claimed.example"})
    company.run_timer()
    same(_admitted(company, owned + foreign), [email.lower() for email in owned])


def test_an_international_domain_covers_both_spellings_unless_one_is_unsafe(company):
    owned = ["a@bäcker.example", "b@BäCKER.Example", "a@xn--bcker-gra.example",
             "a@xn--acme-ue8a.example"]
    foreign = ["c@BÄCKER.example", "c@ba\N{COMBINING DIAERESIS}cker.example", "c@backer.example",
               "c@kacme.example", "c@\N{KELVIN SIGN}acme.example", "c@bücher.example"]
    company.connect()
    company.verify("xn--bcker-gra.example")
    company.verify("xn--acme-ue8a.example")
    ask(201, "POST", f"{company.root}/domains", {"name": "xn--bcher-kva.example"})
    company.run_timer()
    same(_admitted(company, owned + foreign), [email.lower() for email in owned])


def test_a_person_who_was_declined_for_a_unicode_email_gets_a_login_after_the_upgrade(company):
    company.connect()
    company.verify("xn--bcker-gra.example")
    company.go_live_with()
    company.run_timer()
    sql("""UPDATE rollcall_items SET data = '{"names": ["xn--bcker-gra.example"], "added": []}'
           WHERE kind = 'domains'""")  # This is what 0.11.0 stored.
    company.assign("ann", emails=[{"value": "ann@bäcker.example"}])
    same([company.deliver(), company.catch_up()], [[], ["ann"]])


def test_no_webhook_fetches_the_list_and_a_quiet_run_writes_nothing(app, company):
    gateway = Gateway()
    company.app = gateway.app
    [ann] = _begin(company, "ann")
    company.run_timer()
    gateway.paths.clear()
    app.call("close")
    with company.app.counting() as cost:
        company.run_timer()
    same([gateway.paths[1:], cost["writes"]], [[f"{company.root}/domains"], 0])

    gateway.paths.clear()
    company.assign("bob")
    company.deactivate(ann)
    same(company.deliver(), ["bob"])
    same([path for path in gateway.paths if "domains" in path], [])


@pytest.mark.parametrize("run", [Company.catch_up, Company.run_timer])
def test_a_new_domain_retries_once_and_only_whom_it_concerns(app, company, run):
    with renaming():
        _skip_a_rename_and_a_joiner(company)
        attempts("admissions")
        same([run(company), attempts("admissions")], [["anna", "bob", "cy"], 2])
    company.set_email(company.login("bob"), "robert")
    company.verify("z.example")
    same([run(company), attempts("admissions")], [["anna", "cy", "robert"], 0])


def test_one_call_admits_more_people_than_one_transaction(app, company):
    company.begin(*range(120))
    same(company.run_timer(), [])
    company.verify()
    same(len(company.catch_up()), 120)


@pytest.mark.parametrize("callback", ["members", "add_login", "synced"])
def test_a_retry_outlasts_a_failing_callback(app, company, callback):
    with renaming():
        _skip_a_rename_and_a_joiner(company)
        with failing(callback):
            company.call("catch_up")
        assert app.call("failures")
        same(company.run_timer(), ["anna", "bob", "cy"])


def test_a_retry_outlasts_a_crash(app, company):
    with renaming():
        _skip_a_rename_and_a_joiner(company)
        job = Application(members=True)
        with after("add_login", "PERFORM pg_advisory_xact_lock(1)"):
            sql("SELECT pg_advisory_lock(1)")
            has_begun = is_blocked(job.start("catch_up", company.name))
            job.stop()
            sql("SELECT pg_advisory_unlock(1)")
        same([has_begun, list(company.members())], [True, ["ann", "bob"]])
        same(company.catch_up(), ["anna", "bob", "cy"])


def test_a_deleted_domain_keeps_members_and_admits_nobody(app, company):
    _begin(company, "ann")
    _delete_domain(company)
    attempts("admissions")
    company.catch_up()
    company.assign("bob")
    same([company.deliver(), attempts("admissions")], [["ann"], 0])


def test_an_overtaken_job_brings_no_deleted_domain_back(app, company):
    def overtake(path: str) -> None:
        if path.endswith("/domains") and gateway.paths.count(path) == 1:
            _delete_domain(company)
            company.catch_up()

    _begin(company)
    company.verify("y.example")
    gateway = Gateway(after=overtake)
    gateway.app.call("catch_up", company.name)
    company.assign("ann")
    same([company.deliver(), gateway.app.call("failures")], [[], []])


def test_failing_lists_keep_no_leaver_and_the_stored_domains_count(app, company):
    def fail(path: str) -> int | None:
        if not path.endswith("/domains"):
            return None
        remaining.append(len(sql("SELECT 1 FROM members")))
        return 500

    remaining = []
    for one in [company, *(Company(app, domain=None) for _ in range(3))]:
        one.deactivate(*_begin(one, "ann"))
    job = Gateway(before=fail).app
    job.call("catch_up")
    same([remaining, len(job.call("failures"))], [[0, 0, 0], 3])
    company.assign("bob")
    same(company.deliver(), ["bob"])


def test_a_domain_that_was_deleted_in_a_pause_admits_nobody(app, company):
    company.connect()
    company.verify()
    company.catch_up()
    company.call("disconnect")
    _delete_domain(company)
    company.connect()
    company.go_live_with("bob")
    same([list(company.members()), company.catch_up()], [[], []])
    company.verify()
    same(company.catch_up(), ["bob"])


def _return_in_a_pause(company: Company) -> None:
    """Ann leaves in the rehearsal, and is active again when the customer reconnects."""
    company.rehearse("ann", "bob")
    ann, _ = map(company.assign, ["ann", "bob"])
    company.deactivate(ann)
    same(company.deliver(), ["bob"])
    company.call("disconnect")
    company.reactivate(ann)
    company.deliver()


def test_connect_readmits_with_the_domains_that_are_verified_now(company):
    """A returning login loses its password only in a verified domain."""
    _return_in_a_pause(company)
    sql("UPDATE logins SET password = 'old'")
    company.verify()
    company.connect()
    same(company.deliver(), ["ann", "bob"])
    same(sql("SELECT email FROM logins WHERE password IS NULL"), [["ann@x.example"]])


def test_connect_readmits_nobody_if_it_cannot_read_the_domains(app, company):
    _return_in_a_pause(company)
    path = f"{company.root}/domains"
    gateway = Gateway(before=lambda asked: 500 if asked == path else None)
    gateway.app.fails("connect", company.name, provider="okta")
    same([company.catch_up(), company.name in app.call("customers")], [["bob"], False])
    company.connect()
    same(company.deliver(), ["ann", "bob"])


def test_a_new_directory_inherits_no_domain(app, company):
    _begin(company)
    company.delete_directory()
    company.bearer, company.cursor = None, ""
    company.begin("ann")
    same([company.members(), company.waiting()], [{}, [["ann", None, False]]])


def test_another_directory_of_the_same_name_gives_no_domain(app, company):
    company.begin("ann")
    company.replace_directory()
    company.verify()
    same(company.catch_up(), [])


def test_a_customer_that_is_forgotten_during_the_fetch_leaves_no_row(app, company):
    company.begin("ann")
    company.verify()
    job = Gateway(after=lambda path: path.endswith("/domains") and company.call("forget")).app
    job.call("catch_up", company.name)
    same([company.library_rows(), company.members()], [[], {}])
