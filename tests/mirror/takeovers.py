"""No login passes to another person through a collation, an interrupted run or a new provider.

The tests have no parameters, because pytest would then start the application again for each.
"""
from collections.abc import Callable
from contextlib import ExitStack, suppress

from customer import Customer
from job import Crashed, Refused, raises
from scim import same
from server import answering_domains, api, response

NewCustomer = Callable[[], Customer]


def test_an_accented_email_takes_no_other_login(c: Customer) -> None:
    c.begin()
    others = {c.shop.sign_up(c.email(name)) for name in ("rene", "zoë", "strasse")}
    names = ["rené", "straße", "zoe"]
    c.join(*names)
    members = c.run()
    assert not others & {member.login for member in members.values()}, members
    waiting = [person["email"].partition("@")[0] for person in c.status["waiting"]]
    same(sorted([*members, *waiting]), ["owner", *names])


def test_an_accented_domain_is_not_the_verified_one(c: Customer) -> None:
    c.begin("ann")
    before = sorted(c.shop.members(c.org))
    c.idp.join(c.idp.person("Kim Lee", f"bob@{c.org}.exámple"))
    c.idp.rename(c.people["ann"], f"anna@{c.org}.exámple")
    c.run()
    same(sorted(c.shop.members(c.org)), before)
    c.run()
    c.reports(waiting=["bob"], differing=["ann"])


def test_an_international_domain_covers_both_spellings(c: Customer) -> None:
    """The Unicode spelling of the second domain begins with the Kelvin sign."""
    c.begin()
    c.verify(f"xn--bcker-gra.{c.org}.example")
    c.verify(f"xn--acme-ue8a.{c.org}.example")
    api("POST", f"{c.root}/domains", {"name": f"xn--bcher-kva.{c.org}.example"})
    for start in "ann@Bäcker", "bob@xn--bcker-gra", "cem@backer", "dan@kacme", "eve@bücher":
        c.idp.join(c.idp.person("Kim Lee", f"{start}.{c.org}.example"))
    c.ends_with("owner", "ann", "bob")
    c.reports(waiting=["cem", "dan", "eve"])


def test_a_former_employees_password_does_not_open_a_successors_login(c: Customer) -> None:
    """Ann left before the customer connected, and Bob's external ID is reused."""
    c.begin("bob")
    for login in c.shop.sign_up(c.email("ann")), c.login("bob"):
        c.shop.set_password(login, "old")
    c.delete("bob")
    c.run()
    c.join("ann")
    c.join("bob", key=c.people["bob"].key)
    with answering_domains(lambda: response({}, 503)) as url:
        c.ends_with("owner", url=url)
    c.reports(pending=["ann", "bob"])
    c.ends_with("owner", "ann", "bob")
    same(c.shop.opens(c.org, "old"), [])


def test_sitting_members_and_other_domains_keep_their_passwords(c: Customer) -> None:
    logins = [c.invite("ann"), c.invite("outbob")]
    for login in logins:
        c.shop.set_password(login, "kept")
    c.begin("ann", "outbob")
    c.rename("ann", "anna")
    c.idp.set_groups(c.people["anna"], ["Admins"])
    c.leave("outbob")
    c.run()
    c.come_back("outbob")
    c.ends_with("owner", "anna", "outbob")
    same(sorted(c.shop.opens(c.org, "kept")), sorted(logins))


class Silent:
    """Lets `changed` do nothing for a login. `then` gives the verdict for the next `list`."""

    def __init__(self, login: str, then: Callable[[], str | None] | None = None) -> None:
        self.login = login
        self.then = then
        self.has_skipped = False

    def __call__(self, callback: str, login: str, key: str) -> str | None:
        if callback == "changed" and login == self.login:
            self.has_skipped = True
            return "skip"
        if callback == "list" and self.has_skipped and self.then:
            then, self.then = self.then, None
            return then()
        return None


def stays_failing(new_customer: NewCustomer, interrupt: Callable[[Customer, str], None],
                  causes: tuple[str, ...] = ("leaving", "going live")) -> None:
    """An interruption that ends the job's process gets one cause, because each start is slow."""
    for cause in causes:
        c = new_customer()
        # Removals go by login. The first is stuck, so that a request for the second follows it.
        login, name = min((c.invite(name), name) for name in ("sam", "tom"))
        if cause == "leaving":
            c.begin("sam", "tom")
            c.leave("sam", "tom")
        else:
            c.invite("owner", "owner")
            c.connect()
            c.join("owner")
            c.run()
            c.go_live()
        interrupt(c, login)
        c.ends_with("owner", name, watch=Silent(login))
        c.reports(failing=[name])
        if cause == "leaving":
            c.join(name)
            c.ends_with("owner", name, watch=Silent(login))
            c.reports(failing=[name], waiting=[name])
        c.ends_with("owner")


def test_a_stuck_leaver_stays_failing_after_another_run(new_customer: NewCustomer) -> None:
    def interrupt(c: Customer, login: str) -> None:
        def overtake() -> None:
            c.idp.set_groups(c.people["owner"], ["Admins"])  # This makes the other run write.
            same(c.jobs[1].call("catch_up", c.org, Silent(login))["failing"], [login])

        watch = Silent(login, overtake)
        c.run(watch=watch)
        assert not watch.then, "the other run has not begun"
        assert login in c.status["failing"], c.status

    stays_failing(new_customer, interrupt)


def test_a_stuck_leaver_stays_failing_after_a_crash(new_customer: NewCustomer) -> None:
    def interrupt(c: Customer, login: str) -> None:
        with raises(Crashed, ""):
            c.run(watch=Silent(login, lambda: "crash"))

    stays_failing(new_customer, interrupt, causes=("going live",))


def test_a_stuck_leaver_stays_failing_after_a_lost_database(new_customer: NewCustomer) -> None:
    def interrupt(c: Customer, login: str) -> None:
        # A driver that reconnects lets the run end without an error.
        with ExitStack() as stack, suppress(Refused):
            watch = Silent(login, lambda: stack.enter_context(c.shop.outage()))
            c.run(watch=watch)
        for job in c.jobs:
            job.close()
        assert not watch.then, "the outage has not begun"

    stays_failing(new_customer, interrupt, causes=("leaving",))


def test_a_login_that_was_renamed_in_the_application_follows_its_email(c: Customer) -> None:
    before = c.begin("liz")["liz"]
    c.shop.set_email(before.login, c.email("beth"))
    c.run()
    c.reports(differing=["beth"])
    c.change_provider("okta")
    c.join("owner", "beth")
    c.run()
    c.go_live()
    same(c.ends_with("owner", "beth")["beth"], before)


def test_owners_leave_before_a_run_has_seen_their_new_keys(c: Customer) -> None:
    for name in "ann", "bob":
        c.invite(name, "owner")
    c.begin("ann", "bob")
    c.change_provider("entra")
    c.join("ann", "bob", "cem")
    c.go_live()
    c.leave("ann")
    c.delete("bob")
    c.ends_with("owner", "cem")
    c.reports(unmanaged=["owner"])
