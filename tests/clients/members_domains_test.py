"""With `domains`, callbacks get `owns`, and a new domain retries what they have skipped."""
from contextlib import AbstractContextManager

import pytest

from company import Company, Gateway, attempts, sql
from rig import Application, after, calls, failing, is_blocked
from scim import same
from vendor import ask

pytestmark = [
    pytest.mark.group("database/members_domains_in_{language}"),
    pytest.mark.needs("clients"),
    pytest.mark.application(members=True),
]


def _verify(company: Company, domain: str = "x.example") -> None:
    ask(201, "POST", f"{company.root}/domains", {"name": domain})
    ask(200, "PATCH", f"{company.root}/domains/{domain}", {"verified": True})


def _delete_domain(company: Company) -> None:
    ask(204, "DELETE", f"{company.root}/domains/x.example")


def _begin(company: Company, *people: str) -> list[str]:
    company.connect()
    _verify(company)
    company.catch_up()
    return company.go_live_with(*people)


def _renaming() -> AbstractContextManager[None]:
    return after("synced", """UPDATE logins SET email = account ->> 'email'
                               WHERE id = (account ->> 'id')::INT AND account -> 'owned' <> '[]'""")


def _skip_a_rename_and_a_joiner(company: Company) -> None:
    """Ann becomes Anna, and Cy joins, both in y.example, which is verified only afterwards."""
    ann, _ = _begin(company, "ann", "bob")
    company.patch(ann, ("replace", "userName", "anna@y.example"),
                  ("replace", "emails", [{"value": "anna@y.example"}]))
    company.assign("cy", emails=[{"value": "cy@y.example"}])
    company.deliver()
    # After this run for all customers, only a new domain makes `catch_up(customer)` ask about Cy.
    same(company.run_timer(), ["ann", "bob"])
    _verify(company, "y.example")


def test_owns_accepts_exactly_the_customers_verified_domains(app, company):
    owned = ["a@x.example", "A@X.Example", "é@kx.example"]
    foreign = [None, "", "x.example", "a@sub.x.example", "a@notx.example", "a@x.example.",
               "a@x.example ", "a@b@x.example", "a@x.example@b", "a@\N{KELVIN SIGN}x.example",
               "a@claimed.example", "a@other.example"]
    other = Company(app)
    other.connect()
    _verify(other, "other.example")
    company.app = Application(members=True, probes=owned + foreign)
    assert "/setup/?domains#" in company.connect()
    _verify(company)
    _verify(company, "kx.example")
    ask(201, "POST", f"{company.root}/domains", {"name": "claimed.example"})
    company.run_timer()
    company.assign("ann", emails=[{"value": "ann@foreign.example"}])
    company.go_live()
    same(company.deliver(), ["ann"])  # This `create` accepts her, and the library declines nobody.
    same([calls("add_login", "owned"), calls("synced", "owned")], [[owned], [owned]])


def test_an_international_domain_covers_both_spellings_unless_one_is_unsafe(company):
    owned = ["a@bäcker.example", "a@BäCKER.Example", "a@xn--bcker-gra.example",
             "a@xn--acme-ue8a.example"]
    foreign = ["a@BÄCKER.example", "a@ba\N{COMBINING DIAERESIS}cker.example", "a@backer.example",
               "a@kacme.example", "a@\N{KELVIN SIGN}acme.example", "a@bücher.example"]
    company.app = Application(members=True, probes=owned + foreign)
    company.connect()
    _verify(company, "xn--bcker-gra.example")
    _verify(company, "xn--acme-ue8a.example")
    ask(201, "POST", f"{company.root}/domains", {"name": "xn--bcher-kva.example"})
    company.run_timer()
    company.go_live_with("ann")
    same(calls("add_login", "owned"), [owned])


def test_a_person_who_was_declined_for_a_unicode_email_gets_a_login_after_the_upgrade(company):
    company.connect()
    _verify(company, "xn--bcker-gra.example")
    company.go_live_with()
    company.run_timer()
    sql("""UPDATE rollcall_items SET data = '{"names": ["xn--bcker-gra.example"], "added": []}'
           WHERE kind = 'domains'""")  # This is what 0.11.0 stored.
    company.assign("ann", emails=[{"value": "ann@bäcker.example"}])
    same([company.deliver(), company.catch_up()], [[], ["ann"]])


def test_without_the_option_nothing_is_asked_or_passed(app, company):
    gateway = Gateway()
    company.app = gateway.app
    assert "?domains" not in company.connect()
    _begin(company, "ann")
    same([company.run_timer(), calls("add_login", "owned")], [["ann"], [None]])
    same([path for path in gateway.paths if "domains" in path], [])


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
    with _renaming():
        _skip_a_rename_and_a_joiner(company)
        attempts("admissions")
        same([run(company), attempts("admissions")], [["anna", "bob", "cy"], 2])
    company.set_email(company.login("bob"), "robert")
    _verify(company, "z.example")
    same([run(company), attempts("admissions")], [["anna", "cy", "robert"], 0])


def test_one_call_admits_more_people_than_one_transaction(app, company):
    company.begin(*range(120))
    same(company.run_timer(), [])
    _verify(company)
    same(len(company.catch_up()), 120)


@pytest.mark.parametrize("callback", ["list", "create", "changed"])
def test_a_retry_outlasts_a_failing_callback(app, company, callback):
    with _renaming():
        _skip_a_rename_and_a_joiner(company)
        with failing(callback):
            company.call("catch_up")
        assert app.call("failures")
        same(company.run_timer(), ["anna", "bob", "cy"])


def test_a_retry_outlasts_a_crash(app, company):
    with _renaming():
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
    _verify(company, "y.example")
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
    for one in [company, *(Company(app) for _ in range(3))]:
        one.deactivate(*_begin(one, "ann"))
    job = Gateway(before=fail).app
    job.call("catch_up")
    same([remaining, len(job.call("failures"))], [[0, 0, 0], 3])
    company.assign("bob")
    same(company.deliver(), ["bob"])


def test_a_domain_that_was_deleted_in_a_pause_admits_nobody(app, company):
    _begin(company, "ann")
    company.call("disconnect")
    _delete_domain(company)
    company.assign("bob")
    company.deliver()
    company.connect()
    same(company.catch_up(), ["ann"])
    _verify(company)
    same(company.catch_up(), ["ann", "bob"])


def _return_in_a_pause(company: Company) -> None:
    """Ann leaves, and is active again when the customer reconnects."""
    ann, _ = _begin(company, "ann", "bob")
    company.deactivate(ann)
    company.deliver()
    company.call("disconnect")
    company.patch(ann, ("replace", "active", True))
    company.deliver()


def test_connect_readmits_with_the_domains_that_are_verified_now(company):
    company.app = Application(members=True, probes=["a@x.example", "a@y.example"])
    _return_in_a_pause(company)
    _delete_domain(company)
    _verify(company, "y.example")
    company.connect()
    same([company.deliver(), calls("synced", "owned")[-1]], [["ann", "bob"], ["a@y.example"]])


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
    _verify(company)
    same(company.catch_up(), [])


def test_a_customer_that_is_forgotten_during_the_fetch_leaves_no_row(app, company):
    company.begin("ann")
    _verify(company)
    job = Gateway(after=lambda path: path.endswith("/domains") and company.call("forget"),
                  domains=True).app
    job.call("catch_up", company.name)
    same([company.library_rows(), company.members()], [[], {}])
