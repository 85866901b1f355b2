"""Runs the library's operations (`Step`), and fetches from Rollcall the users that they need."""

from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace
from functools import partial
from typing import Any

from ..errors import Refused, Unavailable
from ..http.api import Api
from ..options import Options
from ..rules import Account, Customer, decide
from ..rules.steps import Accepted, Answers, Outcome, Question, Refusal, Step
from ..storage.locks import expect_writes
from ..storage.scope import load_scope
from ..storage.store import Store
from .lookups import is_local, look_up
from .writer import Writer, write_batch, writing

LOOKUPS_MAX = 10

#: A function that returns a context manager, which runs its block in a transaction and commits. For
#: `AsyncRollcall`, the context manager is asynchronous.
Transaction = Callable[[], Any]


class Engine:
    """Runs the operations of one library call, for one customer."""

    def __init__(self, options: Options, api: Api, store: Store) -> None:
        self.options = options
        self.api = api
        self.store = store
        self.customer = store.name

    def write(self) -> AbstractContextManager[Writer]:
        """Locks the customer until the transaction ends."""
        return writing(self.options, self.store)

    def write_batch[T](self, work: Callable[[Writer], T]) -> T:
        """Locks the customer, and runs one transaction's work for `catch_up`.

        After an error, `work` may be rolled back and run again.
        """
        return write_batch(self.options, self.store, "catch_up", work)

    def take(self, step: Step) -> Outcome:
        """Locks the customer, and runs an operation that needs no request to Rollcall."""
        with self.write() as writer:
            return writer.take(step)

    def ask_and_take(
        self, step: Step, needs_lock: bool = True, answers: Answers | None = None
    ) -> Account:
        """Runs an operation that may need lookups in Rollcall.

        The lookups run before the customer is locked, so that a slow response blocks no other
        request. A webhook may change the user before the lock is taken. In that case, the lookup is
        repeated under the lock.
        """
        if needs_lock:
            expect_writes(self.store.sql)
        answers = answers or {}
        customer = self.store.customer()
        accounts = load_scope(self.store, customer, step, answers)
        attempt = partial(decide, customer, accounts, step, features=self.options.features)
        preview = self._answer(customer, step, answers, attempt)
        if preview.report and not is_local(step):
            self.api.report(self.customer, preview.report)
        if not needs_lock and not self._must_write(accounts, preview):
            return account_of(preview)

        # Begin a transaction for the write if necessary. A caller that expected only to read may be
        # in autocommit mode.
        transaction = nullcontext() if needs_lock else self.store.sql.transaction()
        with transaction, self.write() as writer:
            outcome = self._answer(writer.customer, step, answers, partial(writer.take, step))
        return account_of(outcome)

    def _must_write(self, before: list[Account], outcome: Outcome) -> bool:
        if not _changes_only_stamps(before, outcome):
            return True
        if not isinstance(outcome.verdict, Accepted):
            return False
        account = outcome.verdict.account
        lacks_ticket = self.options.features.tickets and not account.ticket
        return lacks_ticket or account.owed or account.owed_ending

    def _answer(
        self,
        customer: Customer,
        step: Step,
        answers: Answers,
        attempt: Callable[[Answers], Outcome],
    ) -> Outcome:
        """Calls `attempt` until it reaches a decision, and runs each lookup that it requests."""
        for _ in range(LOOKUPS_MAX):
            outcome = attempt(answers)
            question = outcome.verdict
            if not isinstance(question, Question):
                return outcome
            answers[question.by, question.value] = look_up(self.api, customer, step, question)
        raise Unavailable(f"Rollcall's answers for {self.customer} are older than its events.")


def _changes_only_stamps(before: list[Account], outcome: Outcome) -> bool:
    """Returns True if the outcome changes only the accounts' sequence numbers (`stamp`).

    The new numbers alone are not worth a write, because they rise with every event in the
    directory.
    """

    def unstamped(accounts: list[Account]) -> list[Account]:
        return [replace(account, stamp=0) for account in accounts]

    return not outcome.ended and unstamped(before) == unstamped(outcome.accounts)


def account_of(outcome: Outcome) -> Account:
    """Returns the account of an accepted outcome, or raises `Refused`."""
    verdict = outcome.verdict
    if isinstance(verdict, Accepted):
        return verdict.account
    if isinstance(verdict, Refusal):
        raise Refused(verdict.reason, verdict.detail)
    raise Refused("no_account")
