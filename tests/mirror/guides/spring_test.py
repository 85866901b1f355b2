"""Ways in which Spring, Hibernate or Spring Security could keep a leaver, a password or a role.

All tests share one start of the guide's application, with the routes of spring/Traps.java.
"""
import os
from collections.abc import Iterator
from contextlib import suppress

import pytest

import local_stack
from customer import Customer, create_roles
from harness import STACK
from jdbc import falling_silent
from job import raises
from scim import FRONT, same
from server import new_token, url_of
from shop import DATABASES, Shop
from spring_app import MIGRATIONS, PASSWORD, Instance, compile_quickly, guide_files, save, started
from waiting import wait_until

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror", "java"),
    pytest.mark.parametrize("boot, database", [(3, "postgresql"), (4, "mariadb")], scope="module"),
]


def adapt_to_mariadb(files: dict[str, str], shop: Shop) -> None:
    """Also runs the migrations, because this server lacks the system tables that Flyway reads."""
    for name, old, new in [("pom.xml", "flyway-database-postgresql", "flyway-mysql"),
                           ("pom.xml", ">org.postgresql<", ">org.mariadb.jdbc<"),
                           ("pom.xml", ">postgresql<", ">mariadb-java-client<"),
                           (f"{MIGRATIONS}/V1__shop.sql", "bigserial", "bigint AUTO_INCREMENT")]:
        files[name] = files[name].replace(old, new)
    files["src/main/resources/application.properties"] += "spring.flyway.enabled=false"
    shop.script(files[f"{MIGRATIONS}/V1__shop.sql"])
    shop.migrate_for_java()


@pytest.fixture(scope="module")
def shop(boot: int, database: str) -> Iterator[Shop]:
    with local_stack.running(), DATABASES[database]() as shop:
        shop.sql("DROP TABLE logins, memberships")  # The guide has its own.
        yield shop


@pytest.fixture(scope="module")
def app(boot: int, shop: Shop) -> Iterator[Instance]:
    """The tests run the job themselves. Open-in-view is on, as in most existing applications."""
    files = guide_files(boot, "Invitations", "Traps")
    if shop.database == "mariadb":
        adapt_to_mariadb(files, shop)
    save(files, STACK / "shop")
    path = compile_quickly(STACK / "shop", f"boot{boot}-{shop.database}")
    create_roles()
    env = os.environ | {"ROLLCALL_URL": url_of(FRONT), "ROLLCALL_TOKEN": new_token("support"),
                        "SPRING_DATASOURCE_URL": shop.jdbc_url()}
    arguments = ["-cp", path, "shop.Application", "--server.address=127.0.0.1",
                 "--rollcall.cron=-", "--spring.jpa.open-in-view=true"]
    with started(arguments, STACK / "shop/log", env) as instance:
        yield instance


@pytest.fixture
def c(app: Instance, shop: Shop) -> Iterator[Customer]:
    """A live customer with the members Ann, Bob and Cem."""
    customer = Customer(shop, [app])
    customer.connect()
    customer.join("ann", "bob", "cem")
    customer.go_live()
    customer.ends_with("ann", "bob", "cem")
    yield customer
    shop.sql("DELETE FROM rollcall_directories")


def sign_up(c: Customer, name: str, verified: bool = True) -> str:
    c.shop.sql("INSERT INTO logins (email, verified, password_digest) VALUES (%s, %s, %s)",
               c.email(name), verified, PASSWORD)
    return c.login(name)


def name_of(c: Customer, name: str) -> str:
    return c.shop.sql("SELECT name FROM logins WHERE email = %s", c.email(name))[0][0]


def test_only_a_store_that_joins_the_transactions_passes_the_check(app: Instance) -> None:
    app.call("check", wiring="guide")
    app.call("check", wiring="proxy", transactional=True)
    for transactional in False, True:
        with raises(RuntimeError, "outlasted a rollback"):
            app.call("check", wiring="plain", transactional=transactional)
    with raises(RuntimeError, "RollcallException"):
        app.call("check", wiring="jdbc manager")


def test_a_data_source_of_another_manager_is_refused(app: Instance) -> None:
    with raises(RuntimeError, "does not manage this DataSource"):
        app.call("check", wiring="foreign")


def test_a_leavers_session_is_refused_at_the_next_request(app: Instance, c: Customer) -> None:
    c.shop.set_password(c.login("ann"), PASSWORD)
    ann = app.session(c.email("ann"))
    same(ann.visit(f"/orgs/{c.org}").status, 200)
    for path in "other", f"{c.org}/provisioning", f"{c.org}/provisioning/status":
        same(ann.visit(f"/orgs/{path}").status, 403)
    c.leave("ann")
    c.ends_with("bob", "cem")
    same(ann.visit(f"/orgs/{c.org}").status, 403)
    assert c.is_confirmed()


def test_the_store_hides_a_retired_email(c: Customer) -> None:
    ann = c.login("ann")
    c.leave("ann")
    c.ends_with("bob", "cem")
    c.shop.set_email(ann, f"{ann}@former.invalid")
    c.come_back("ann")
    c.run()
    assert c.ends_with("ann", "bob", "cem")["ann"].login != ann


def test_a_former_holders_session_ends(app: Instance, c: Customer) -> None:
    sign_up(c, "dan")
    former = app.session(c.email("dan"))
    c.join("dan")
    assert "dan" in c.run()
    assert "/login" in former.visit(f"/orgs/{c.org}").location


def test_an_ended_password_is_refused_without_an_error(app: Instance, c: Customer) -> None:
    sign_up(c, "dan")
    c.join("dan")
    c.run()
    assert not app.browser().signs_in(c.email("dan"))


def test_a_concurrent_edit_does_not_restore_the_password(app: Instance, c: Customer) -> None:
    dan = sign_up(c, "dan")
    c.join("dan")
    app.call("concurrent_edit", c.org, id=dan)
    assert "dan" in c.members()
    same((name_of(c, "dan"), c.shop.opens(c.org, PASSWORD)), ("edited", []))


def test_a_concurrent_acceptance_verifies_no_other_email(app: Instance, c: Customer) -> None:
    login = sign_up(c, "outsider", verified=False)
    app.call("concurrent_email", c.org, id=login, email=c.email("boss"))
    same(c.members()["boss"].role, "guest")
    assert not c.shop.sql("SELECT 1 FROM logins WHERE id = %s AND verified", login)


def test_no_run_begins_in_the_callers_transaction(app: Instance, c: Customer) -> None:
    c.leave("ann")
    for method in "catchUp", "accept":
        with raises(RuntimeError, f"call {method} outside your transactions"):
            app.call("in_transaction", c.org, method=method)
    assert not c.is_confirmed()


def test_the_callers_rollback_does_not_undo_what_was_reported(app: Instance, c: Customer) -> None:
    app.call("in_transaction", c.org, method="disconnect")
    assert not c.report()["connected"]
    same(app.call("catch_up", c.org)["state"], "OFF")


def test_a_failed_step_is_undone_alone(app: Instance, c: Customer) -> None:
    faults = ["exception", "flush", "swallowed by JPA"]
    if c.shop.database == "postgresql":  # Only there does a failed statement end its transaction.
        faults.append("swallowed by JDBC")
    c.join("dan")
    for number, fault in enumerate(faults):
        c.join(f"new{number}")
        status = app.call("failing_step", c.org, email=c.email("dan"), fault=fault)
        assert [one["email"] for one in status["pending"]] == [c.email("dan")], fault
        assert f"new{number}" in c.members() and not c.login("dan"), fault
    c.leave("ann")
    for fault in faults:
        status = app.call("failing_step", c.org, email=c.email("ann"), fault=fault)
        assert status["failing"] == [c.login("ann")] and not c.is_confirmed(), fault


@pytest.mark.parametrize("route", ["stale_request", "stale_method"])
def test_a_run_does_not_share_the_callers_entities(app: Instance, c: Customer, route: str) -> None:
    c.rename("ann", "anna")
    is_attached = app.call(route, c.org, id=c.login("ann"))
    same((c.members()["anna"].role, name_of(c, "anna"), is_attached), ("member", "Kim Lee", True))


def test_a_hook_that_fails_after_the_commit_keeps_no_leaver(app: Instance, c: Customer) -> None:
    c.leave("ann", "bob", "cem")
    status = app.call("failing_hook", c.org)
    same((c.members(), status["failing"]), ({}, []))
    assert c.is_confirmed() and app.errors("a hook has failed")


def test_an_overtaken_job_raises_no_alarm(app: Instance, c: Customer) -> None:
    c.leave("ann", "bob", "cem")
    app.call("job", c.org, overtaken=True)
    same((c.members(), app.errors(f"{c.org}:")), ({}, []))


def test_the_job_reports_each_customers_failure(app: Instance, c: Customer) -> None:
    c.shop.sql("INSERT INTO rollcall_directories VALUES ('absent', '2020', 0)")
    c.leave("ann")
    app.call("job", c.org)
    assert app.errors("absent: leavers may still have access")
    assert app.errors(f"{c.org}: cannot update the logins [{c.login('ann')}]")


def test_a_scheduled_method_that_hangs_delays_no_removal(app: Instance, c: Customer) -> None:
    c.leave("ann")
    app.call("schedule_job")
    wait_until(c.is_confirmed)


@pytest.mark.parametrize("statement", ["delete from memberships", "COMMIT"])
def test_a_silent_connection_delays_a_removal_by_one_run(app: Instance, c: Customer,
                                                         statement: str) -> None:
    c.leave("ann")
    with falling_silent(statement), suppress(RuntimeError):
        app.call("impatient_run", c.org)
    c.ends_with("bob", "cem")


def test_a_write_that_hibernate_holds_back_has_the_lock_limit(c: Customer) -> None:
    """A trigger notes the limit, in seconds, under which the membership is deleted."""
    c.shop.sql("CREATE TABLE limits (seconds float)")
    if c.shop.database == "mariadb":
        c.shop.sql("""CREATE TRIGGER note AFTER DELETE ON memberships FOR EACH ROW
                      INSERT INTO limits VALUES (@@innodb_lock_wait_timeout)""")
    else:
        c.shop.sql("""CREATE RULE note AS ON DELETE TO memberships DO ALSO INSERT INTO limits
                      VALUES (extract(epoch FROM current_setting('lock_timeout')::interval))""")
    c.leave("ann")
    c.ends_with("bob", "cem")
    [[seconds]] = c.shop.sql("SELECT seconds FROM limits")
    assert 0 < seconds <= 5


def test_an_invitation_verifies_the_login_and_ends_its_password(app: Instance, c: Customer) -> None:
    login = sign_up(c, "outsider", verified=False)
    same(app.call("accept", c.org, email=c.email("outsider"))["refusal"], "UNASSIGNED")
    c.join("outsider")
    same(app.call("accept", c.org, email=c.email("outsider"))["login"], login)
    same((c.members()["outsider"].role, c.shop.opens(c.org, PASSWORD)), ("member", []))
    c.leave("outsider")
    c.ends_with("ann", "bob", "cem")
