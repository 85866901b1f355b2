"""Plays logins.json and stores.json of app/clients with a mirror and a real node.

Each language has a file that imports these tests, so that the languages run side by side.
"""
import json
import re
import sys
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from typing import Any, NamedTuple

import pytest

import local_stack
import server
from customer import Customer
from harness import STACK
from job import ROOT, Job, Refused, build, raises
from relayed_store import OLD_PASSWORD, Serve, StoreError, Tables, call, create_tables, plainly
from scim import FRONT, request, same
from server import api, new_token, url_of
from shop import DATABASES, Shop
from waiting import wait_until
from web import PATIENCE_S

sys.path.append(str(ROOT / "app/clients/python/tests"))
import sql_stores  # noqa: E402

FILE = json.loads((ROOT / "app/clients/logins.json").read_text())
CASES = [case for case in FILE["cases"] if case.get("only") != "members"]
ORG = "maple"


class Application(NamedTuple):
    shop: Shop
    jobs: list[Job]


#: Returns the application on a database, with empty tables.
Start = Callable[[str], Application]


@pytest.fixture(scope="module")
def start(language: str) -> Iterator[Start]:
    started: dict[str, Application] = {}

    def start_on(database: str) -> Application:
        if database not in started:
            shop = cleanup.enter_context(DATABASES[database]())
            create_tables(shop)
            command = build(language, STACK, program="logins")
            settings = (["env", f"MIRROR_DATABASE={database}", *command], STACK / "job.log",
                        url_of(FRONT), new_token("support"))
            jobs = [cleanup.enter_context(closing(Job(*settings))) for _ in range(2)]
            started[database] = Application(shop, jobs)
        for table in Shop.TABLES:
            started[database].shop.sql(f"DELETE FROM {table}")
        request("DELETE", f"/directories/{ORG}?confirm={ORG}")
        return started[database]

    with local_stack.running(), ExitStack() as cleanup:
        granted = {role for case in CASES for step in case["steps"] if step["do"] == "grant"
                   for role in step["roles"]}
        for role in sorted(granted | {"admin", "member"}):
            api("POST", "/roles", {"name": role})
        yield start_on


class Player:
    """Has a method `do_NAME` for each kind of step."""

    def __init__(self, application: Application, cleanup: ExitStack, **options: Any) -> None:
        self.job = application.jobs[0]
        self.tables = Tables(application.shop.sql)
        self.customer = Customer(application.shop, application.jobs, ORG)
        self.cleanup = cleanup
        self.options = options
        self.runs = False
        self.is_down = False
        self.seats: int | None = None
        self.failing: set[str] = set()
        self.races: dict[str, str] = {}
        self.calls: set[str] = set()
        self.errors: list[str] = []

    def play(self, *steps: dict) -> None:
        for step in steps:
            fields = {name: value for name, value in step.items() if name != "do"}
            getattr(self, "do_" + step["do"])(**fields)
            if self.runs and step["do"] != "accept":
                self.call("catch_up")

    def call(self, name: str, **options: Any) -> Any:
        return call(self.job, name, self.serve, **self.options, **options)

    def serve(self, tables: Tables, method: str, arguments: list) -> Any:
        if method == "report":
            return self.errors.append(arguments[0])
        is_leaver = method == "synced" and not arguments[2]
        self.calls.add("synced_leaver" if is_leaver else method)
        if method in self.races:
            self.race(self.races.pop(method), arguments[1])
        if method in self.failing:
            raise StoreError(f"the test makes {method} fail")
        if method == "has_seat" and self.seats is not None:
            return len(tables.members(ORG)) < self.seats
        return plainly(tables, method, arguments)

    def race(self, event: str, login: str) -> None:
        if event == "promotion":
            self.tables.sql("UPDATE memberships SET roles = 'owner' WHERE login_id = {}", login)
        elif event == "new_email":
            self.do_edit(login, "ceo@maple.example")
        else:
            same(event, "outage")
            self.is_down = True

    def logins(self) -> list[dict]:
        return [row | {"old_password": self.tables.signs_in(row["id"])}
                for row in self.tables.rows("TRUE")]

    def use_proxy(self) -> None:
        """A proxy stands in for an outage, because stopping the node would take seconds."""
        url = self.cleanup.enter_context(server.failing_requests(lambda: self.is_down))
        self.options["url"] = url

    def do_login(self, email: str | None, verified: bool = True, roles: dict | None = None,
                 **fields: Any) -> None:
        id = self.tables.insert(email, "Old", verified, OLD_PASSWORD, **fields)
        for org, names in (roles or {}).items():
            self.tables.add_member(org, id, names)

    def do_connect(self, domain: str = "maple.example") -> None:
        self.call("connect")
        # Most cases have no owner. integration_test.py tests that warning.
        self.errors = [one for one in self.errors if "nobody with the role" not in one]
        self.customer.use("entra")
        self.customer.verify(domain)
        self.runs = True

    def do_live(self) -> None:
        api("PATCH", self.customer.root, {"live": True})

    def do_pause(self) -> None:
        self.runs = False

    def do_resume(self) -> None:
        self.runs = True

    def do_freeze(self) -> None:
        api("PATCH", self.customer.root, {"frozen": True})

    def do_disconnect(self) -> None:
        self.call("disconnect")

    def do_join(self, person: str, email: str) -> None:
        self.customer.people[person] = self.customer.idp.person(person, email)
        self.customer.come_back(person)

    def do_leave(self, person: str) -> None:
        self.customer.leave(person)

    def do_rejoin(self, person: str) -> None:
        self.customer.come_back(person)

    def do_delete(self, person: str) -> None:
        self.customer.delete(person)

    def do_erase(self, person: str) -> None:
        api("DELETE", f"{self.customer.root}/users/{self.customer.people[person].id}?erase=true")

    def do_recreate(self, person: str, email: str) -> None:
        self.customer.people[person].email = email
        self.customer.come_back(person)

    def do_run(self) -> None:
        self.call("catch_up")

    def do_mail(self, person: str, email: str, user_name: str | None = None) -> None:
        self.customer.idp.rename(self.customer.people[person], email)
        if user_name:
            self.customer.set_user_name(self.customer.people[person], user_name)

    def do_rename(self, person: str, name: str) -> None:
        self.customer.people[person].name = name
        self.do_mail(person, self.customer.people[person].email)

    def do_grant(self, person: str, roles: list[str]) -> None:
        idp, user = self.customer.idp, self.customer.people[person]
        group = f"Group {len(idp.group_ids)}"
        api("PUT", f"{self.customer.root}/mappings/{idp.group(group)}", {"roles": roles})
        idp.set_groups(user, [*user.groups, group])

    def do_remove(self, login: str) -> None:
        self.tables.remove_member(ORG, login)

    def do_promote(self, login: str, roles: list[str]) -> None:
        self.do_remove(login)
        self.tables.add_member(ORG, login, roles)

    def do_edit(self, login: str, email: str | None, verified: bool = False) -> None:
        self.tables.sql("UPDATE logins SET email = {}, verified = {} WHERE id = {}",
                        email, int(verified), login)

    def do_anonymise(self, login: str) -> None:
        self.do_edit(login, "anonymous@other.example")
        self.tables.sql("UPDATE logins SET hidden = 1 WHERE id = {}", login)

    def do_seats(self, count: int) -> None:
        self.seats = count

    def do_fail(self, method: str) -> None:
        self.failing.add(method)

    def do_race(self, before: str, event: str) -> None:
        self.races[before] = event
        if event == "outage":
            self.use_proxy()

    def do_down(self) -> None:
        self.use_proxy()
        self.is_down = True
        self.runs = False

    def do_restore(self) -> None:
        server.back_up()
        server.restore()
        self.runs = False

    def do_accept(self, email: str, result: str, expired: bool = False, **flags: bool) -> None:
        try:
            answer = self.call("accept", invitation=invitation(email, expired, **flags))
        except Refused as error:
            assert result == "error" and "the test makes" in str(error), error
            return
        same(answer["refusal"] or "ok", result)
        members = {row["email"]: row["id"] for row in self.tables.members(ORG)}
        same(answer["login"] or None, members[email.strip().lower()] if result == "ok" else None)

    def listed(self, field: str) -> list:
        return self.call("catch_up")[field] or []

    def do_due(self, emails: list[str]) -> None:
        """The mirror has no such call."""

    def do_waiting(self, reasons: dict[str, str]) -> None:
        same({one["email"]: one["reason"] for one in self.listed("waiting")}, reasons)

    def do_differing(self, logins: list[str]) -> None:
        same(sorted(self.listed("differing")), logins)

    def do_unmanaged(self, logins: list[str]) -> None:
        same(sorted(self.listed("unmanaged")), logins)

    def do_failing(self, logins: list[str]) -> None:
        same(sorted(self.listed("failing")), logins)

    def do_warned(self, words: str) -> None:
        assert any(words in warning for warning in self.listed("warnings"))

    def do_remaining(self, count: int) -> None:
        same([self.customer.report()["remaining"], self.customer.is_confirmed()],
             [count, count == 0])

    def do_reported(self, people: list[list[str]], totals: dict[str, int]) -> None:
        report = self.customer.report()
        listed = [[self.customer.people[name].id, reason] for name, reason in people]
        same([[one["user"], one["reason"]] for one in report["people"]], listed)
        same(report["totals"], totals)

    def do_calls(self, made: list[str], not_made: list[str]) -> None:
        same(sorted(self.calls & {*made, *not_made}), sorted(made))
        self.calls.clear()


def invitation(email: str, expired: bool = False, **flags: bool) -> dict:
    year = 2020 if expired else 2999
    return {"email": email, "expires": f"{year}-01-01T00:00:00Z"} | flags


def options_of(case: dict) -> dict:
    return case.get("options", {}) | {name: case[name] for name in ("without", "callbacks")
                                      if name in case}


def name_of(case: dict) -> str:
    return re.sub(r"\W+", "_", case["name"])


@pytest.fixture
def cleanup() -> Iterator[ExitStack]:
    with ExitStack() as stack:
        yield stack


@pytest.mark.parametrize("mistake", FILE["mistakes"], ids=name_of)
def test_a_mistake_is_named(start: Start, mistake: dict) -> None:
    try:
        same(call(start("postgresql").jobs[0], "new", **options_of(mistake)), "impossible")
    except Refused as error:
        assert mistake["error"] in str(error).lower()


@pytest.mark.parametrize("case", CASES, ids=name_of)
def test_a_case_passes(start: Start, cleanup: ExitStack, case: dict) -> None:
    application = start("mariadb" if case.get("ignores_accents") else "postgresql")
    player = Player(application, cleanup, **options_of(case))
    player.play(*case["steps"])

    same(player.races, {})
    if not case.get("may_report_errors"):
        same(player.errors, [])
    found = player.logins()
    assert len(found) == len(case["logins"]), found
    same([{field: row[field] for field in expected}
          for row, expected in zip(found, case["logins"])], case["logins"])


@pytest.fixture
def player(start: Start, cleanup: ExitStack) -> Player:
    """The customer is in rehearsal, on PostgreSQL."""
    player = Player(start("postgresql"), cleanup)
    player.play({"do": "connect"})
    return player


def test_two_simultaneous_acceptances_give_one_membership(player: Player) -> None:
    """The first acceptance pauses before its last write, until the second waits for its lock."""
    first, second = player.customer.jobs
    has_paused = threading.Event()
    player.do_login("eve@other.example")

    def pause(tables: Tables, method: str, arguments: list) -> Any:
        if method == "set_email":
            has_paused.set()
            wait_until(lambda: player.tables.sql("SELECT 1 FROM pg_locks WHERE NOT granted")
                       or later.done())
        return plainly(tables, method, arguments)

    def accept_later() -> dict:
        assert has_paused.wait(PATIENCE_S)
        return call(second, "accept", invitation=invitation("eve@other.example"))

    call(second, "new")
    with ThreadPoolExecutor(1) as threads:
        later = threads.submit(accept_later)
        earlier = call(first, "accept", pause, invitation=invitation("eve@other.example"))
    same([earlier["login"], later.result()["refusal"]], ["1", "member"])
    same(player.tables.sql("SELECT org FROM memberships"), [(ORG,)])


def test_a_disconnection_during_the_run_refuses_an_acceptance(player: Player) -> None:
    def disconnect(tables: Tables, method: str, arguments: list) -> Any:
        if method == "members":
            player.tables.sql("UPDATE rollcall_directories SET directory = ''")
        return plainly(tables, method, arguments)

    answer = call(player.job, "accept", disconnect, invitation=invitation("eve@other.example"))
    same([answer["refusal"], player.logins()], ["off", []])


def test_a_member_without_the_customers_key_fails_the_run(player: Player) -> None:
    def misspell(tables: Tables, method: str, arguments: list) -> Any:
        if method == "members":
            return [row | {"roles": {"Maple": ["owner"]}} for row in tables.members(ORG)]
        return plainly(tables, method, arguments)

    player.do_login("ann@maple.example", roles={ORG: ["owner"]})
    player.do_live()
    with raises(Refused, "(?i)members"):
        call(player.job, "catch_up", misspell)
    same(len(player.tables.members(ORG)), 1)


def test_a_hundred_people_are_reported_once_and_all_are_counted(player: Player) -> None:
    outsiders = [f"p{number}" for number in range(101)]
    for name in outsiders:
        player.do_join(name, f"{name}@other.example")
    player.play({"do": "join", "person": "ann", "email": "ann@maple.example"}, {"do": "live"},
                {"do": "fail", "method": "remove_member"}, {"do": "leave", "person": "ann"})
    listed = [["ann", "still_member"], *([name, "domain"] for name in outsiders[:99])]
    player.do_reported(listed, {"still_member": 1, "domain": 101})
    writes = []
    with server.before("PUT", lambda: writes.append("PUT")) as url:
        player.call("catch_up", url=url)
    same(writes, [])


def test_removals_are_confirmed_although_the_reasons_cannot_be_read(player: Player) -> None:
    player.do_join("ann", "ann@maple.example")
    player.play({"do": "join", "person": "bob", "email": "bob@other.example"}, {"do": "live"})
    player.do_leave("ann")
    player.do_fail("holders")
    with raises(Refused, "the test makes"):
        player.do_run()
    player.do_remaining(0)
    player.do_reported([["bob", "domain"]], {"domain": 1})


def test_a_refusal_keeps_the_revision(player: Player) -> None:
    player.do_seats(0)
    before = player.tables.sql("SELECT revision FROM rollcall_directories")
    player.do_accept("eve@other.example", "full")
    same(player.tables.sql("SELECT revision FROM rollcall_directories"), before)


def test_a_failed_read_after_an_acceptance_is_only_reported(player: Player) -> None:
    player.do_fail("login")
    player.do_accept("eve@other.example", "ok")
    assert any("the test makes login fail" in error for error in player.errors), player.errors


def open_application(start: Start, case: dict) -> tuple[sql_stores.Application, Serve]:
    """Returns an application of stores.json, and a function that answers its store's methods."""
    application = sql_stores.Application(case, start("postgresql").shop.sql)

    def serve(tables: Tables, method: str, arguments: list) -> Any:
        if method == "clear_email":
            return tables.sql("UPDATE users SET email = NULL WHERE id = {}", *arguments)
        try:
            return application.call(method, *arguments, run=tables.run)
        except sql_stores.Refusal as refusal:
            raise StoreError(refusal) from refusal

    return application, serve


def check(start: Start, case: dict) -> None:
    application, serve = open_application(start, case)
    call(start("postgresql").jobs[0], "check", serve, url="http://127.0.0.1:0",
         check=application.check, **application.options)


@pytest.mark.parametrize("case", sql_stores.cases("right", "mirror"), ids=name_of)
def test_check_logins_passes_a_correct_store(start: Start, case: dict) -> None:
    check(start, case)


@pytest.mark.parametrize("case", sql_stores.cases("wrong", "mirror"), ids=name_of)
def test_check_logins_names_the_wrong_method(start: Start, case: dict) -> None:
    with pytest.raises(Refused) as caught:
        check(start, case)
    sql_stores.require_message(case, str(caught.value))


@pytest.mark.parametrize("life", sql_stores.FILE["lives"], ids=name_of)
def test_a_customers_life_passes(start: Start, cleanup: ExitStack, life: dict) -> None:
    application, serve = open_application(start, life)
    player = Player(start("postgresql"), cleanup, without=["has_seat", "set_name", "synced"])
    logs = player.serve
    player.serve = lambda tables, method, arguments: (
        logs if method == "report" else serve)(tables, method, arguments)
    for step in "do_sql", "do_sign_up", "do_expect", "do_signed_in":
        setattr(player, step, getattr(application, step))
    player.play(*life["steps"])
    same(player.errors, [])
