"""The cases of the life. The first one goes live, and each of the others has its own people."""

import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from typing import Callable

from harness import down, up
from postgres import query
from scim import patch_body, refs, same
from vendor import ask
from waiting import wait_until
from web import connections

from .adapter import Adapter, Session, Unavailable
from .stage import Person, Stage, person

ANN = person("ann")
BOB = person("bob")


class Life:
    def __init__(self, app: Adapter) -> None:
        self.app = app
        self.stage = app.stage
        self.customer = app.stage.customer

    def cases(self) -> list[Callable[[], None]]:
        return [
            self.going_live_keeps_an_older_account_only_if_it_is_assigned,
            self.a_colleague_has_an_account_before_signing_in,
            self.a_team_follows_its_group,
            self.thirty_simultaneous_sign_ins_enter_one_account,
            self.a_removed_member_is_out_until_the_next_sign_in,
            self.a_leaver_is_out_and_returns_to_the_account,
            self.a_new_person_with_a_leavers_email_gets_another_account,
            *self.app.extra_cases(),
            self.an_outage_of_rollcall_stops_only_sign_ins,
            self.the_application_survives_a_restart_of_postgresql,
            self.warnings_go_to_the_customer,
        ]

    def join(self, who: Person) -> tuple[str, str]:
        """Provisions a person, and returns the user and the account."""
        user = self.customer.assign(who)
        self.stage.settle()
        [account] = self.app.accounts(who.email)
        return user, account

    def set_active(self, user: str, active: bool) -> None:
        self.customer.set_active(user, active)
        self.stage.settle()

    def account_of(self, session: Session) -> str:
        """The session must be admitted everywhere."""
        assert session is not None, "The sign-in was refused."
        routes = self.app.own_routes(session)
        assert all(routes.values()), routes
        member = self.app.member(session)
        assert member, "The session was refused."
        return member.account

    def enter(self, who: Person, account: str) -> Session:
        session = self.app.sign_in(who)
        same(self.account_of(session), account)
        return session

    def sign_in_with_others(self, who: Person) -> Session:
        """On an overloaded machine, the queue for the customer's lock outlasts the library's
        timeout. Anywhere else, a request to try again points to a deadlock."""
        for _ in range(10):
            try:
                return self.app.sign_in(who)
            except Unavailable:
                if os.getloadavg()[0] < 4 * len(os.sched_getaffinity(0)):
                    raise
        raise AssertionError("Ten sign-ins in a row were asked to try again.")

    def expect_out(self, session: Session) -> None:
        # The framework's routes come first, because the guide's route may delete the session.
        routes = self.app.own_routes(session)
        assert not any(routes.values()), routes
        same(self.app.member(session), None)

    def expect_refusal(self, who: Person) -> None:
        assert self.app.sign_in(who) is None, f"{who.name} has signed in."

    def expect_team(self, name: str, accounts: list[str]) -> None:
        self.stage.settle()
        found = self.app.team(name)
        same(found and sorted(found), sorted(accounts))

    def going_live_keeps_an_older_account_only_if_it_is_assigned(self) -> None:
        [ann] = self.app.accounts(ANN.email)
        [bob] = self.app.accounts(BOB.email)
        same(self.join(ANN)[1], ann)
        assigned = self.enter(ANN, ann)
        forgotten = self.enter(BOB, bob)

        self.customer.configure(live=True)
        self.stage.settle()
        same(self.app.member(assigned), [ann, [self.app.role]])
        self.expect_out(forgotten)
        self.expect_refusal(BOB)
        self.expect_refusal(person("stranger"))
        same(self.app.accounts(person("stranger").email), [])

    def a_colleague_has_an_account_before_signing_in(self) -> None:
        who = person("colleague")
        _, account = self.join(who)
        same(self.app.member(self.enter(who, account)), [account, [self.app.role]])
        same(self.app.accounts(who.email), [account])

    def a_team_follows_its_group(self) -> None:
        stayer, stayers_account = self.join(person("stayer"))
        mover, movers_account = self.join(person("mover"))
        path = "/Groups/" + self.customer.push_group("Sales", stayer, mover)
        self.expect_team("Sales", [stayers_account, movers_account])

        change = patch_body(("replace", "displayName", "Field"), ("remove", "members", refs(mover)))
        self.customer.scim(204, "PATCH", path, change)
        self.expect_team("Field", [stayers_account])
        same(self.app.team("Sales"), None)

        self.customer.scim(204, "DELETE", path)
        self.stage.settle()
        assert not self.app.team("Field")

    def thirty_simultaneous_sign_ins_enter_one_account(self) -> None:
        who = person("crowd")
        self.stage.endpoint.patch(paused=True)  # So the sign-ins race to create the account.
        try:
            self.customer.assign(who)
            with ThreadPoolExecutor(30) as pool:
                sessions = list(pool.map(self.sign_in_with_others, [who] * 30))
        finally:
            vars(connections).clear()  # nginx may have closed them meanwhile.
            self.stage.endpoint.patch(paused=False)
        self.stage.settle()
        [account] = self.app.accounts(who.email)
        same([self.account_of(session) for session in sessions], [account] * 30)

    def a_removed_member_is_out_until_the_next_sign_in(self) -> None:
        who = person("removed")
        user, account = self.join(who)
        self.customer.push_group("Legal", user)
        self.expect_team("Legal", [account])
        session = self.enter(who, account)

        self.app.remove(account)
        self.expect_out(session)
        self.customer.push_group("Audit", user)  # An event must not bring the member back.
        self.expect_team("Legal", [])
        same(self.app.accounts(who.email), [])

        again = self.account_of(self.app.sign_in(who))
        self.expect_team("Legal", [again])
        self.expect_out(session)

    def a_leaver_is_out_and_returns_to_the_account(self) -> None:
        who = person("leaver")
        user, account = self.join(who)
        path = "/Groups/" + self.customer.push_group("Support", user)
        self.expect_team("Support", [account])
        session = self.enter(who, account)
        unused_while_away = self.enter(who, account)

        self.set_active(user, False)
        self.expect_out(session)
        self.expect_refusal(who)
        self.expect_team("Support", [])

        self.set_active(user, True)
        # At Okta a leaver loses its groups, so the provider sends them again.
        self.customer.scim(204, "PATCH", path, patch_body(("add", "members", refs(user))))
        self.expect_team("Support", [account])
        self.enter(who, account)
        self.expect_out(session)
        self.expect_out(unused_while_away)

    def a_new_person_with_a_leavers_email_gets_another_account(self) -> None:
        first = person("namesake")
        second = first._replace(key="k-second")
        user, account = self.join(first)
        session = self.enter(first, account)

        self.customer.delete(user)
        self.customer.assign(second)
        self.stage.settle()
        other = self.account_of(self.app.sign_in(second))
        assert other != account, "The new person has entered the leaver's account."
        self.expect_out(session)
        self.expect_refusal(first)

        returned = first._replace(email="returned@birch.example")
        self.customer.assign(returned)
        self.stage.settle()
        self.enter(returned, account)
        self.enter(second, other)

    def an_outage_of_rollcall_stops_only_sign_ins(self) -> None:
        who = person("patient")
        user, account = self.join(who)
        session = self.enter(who, account)

        down()
        try:
            with suppress(Unavailable):
                self.app.sign_in(who)
                raise AssertionError("The person was not asked to try again.")
            same(self.account_of(session), account)
        finally:
            up("NODES=1;")
        self.enter(who, account)
        self.set_active(user, False)
        self.expect_out(session)

    def the_application_survives_a_restart_of_postgresql(self) -> None:
        who = person("survivor")
        user, account = self.join(who)
        session = self.enter(who, account)

        def is_admitted() -> bool:
            """A request may fail without the database, or on a connection that has broken."""
            with suppress(AssertionError, Unavailable, ValueError):
                return self.app.member(session) is not None
            return False

        self.stage.postgres.stop()
        try:
            assert not is_admitted(), "A session was admitted without a check."
        finally:
            self.stage.postgres.start()
        wait_until(is_admitted)
        self.enter(who, account)
        self.set_active(user, False)
        self.expect_out(session)

    def warnings_go_to_the_customer(self) -> None:
        def announce(sequence: int, event_type: str, kind: str) -> list[str]:
            event = {"type": event_type, "directory": self.customer.name, "sequence": sequence}
            warning = {"kind": kind, "message": f"A test of {kind}."}
            self.stage.deliver(event | {"data": {"warning": warning}})
            return query(f"SELECT kind FROM {self.app.notices_table} WHERE message LIKE 'A test%%'")

        same(announce(10_002, "directory.warning", "cut_off"), ["cut_off"])
        same(announce(10_003, "directory.warning_ended", "cut_off"), [])


def live(adapter: type[Adapter]) -> None:
    """Runs all cases in order, on the cluster of the calling test."""
    with ExitStack() as cleanup:
        stage = Stage(cleanup, adapter.webhook_path)
        ask(201, "POST", "/roles", {"name": adapter.role})
        app = adapter(stage)
        app.start([ANN, BOB])
        vars(connections).clear()  # nginx may have closed them during a slow start.
        stage.customer.configure(default_role=app.role)
        stage.endpoint.patch(paused=False)
        for case in Life(app).cases():
            case()
