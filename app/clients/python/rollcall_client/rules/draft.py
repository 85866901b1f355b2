"""A working copy of a customer and its accounts, which the rules modify during `decide`."""

from collections.abc import Callable
from copy import copy

from .messages import Answer, User
from .records import Account, Customer
from .steps import Answers, Features, Parameter, Question


class Unanswered(Exception):
    """Raised by a rule that needs an answer from Rollcall before it can decide."""

    def __init__(self, question: Question) -> None:
        self.question = question


class Draft:
    """Holds the copies of the records that the rules modify.

    The copies are shallow, so a rule must assign a new list to a field instead of modifying the
    list in place.
    """

    def __init__(
        self, customer: Customer, accounts: list[Account], answers: Answers, features: Features
    ) -> None:
        self.features = features
        self.customer = copy(customer)
        self.customer.warnings = dict(customer.warnings)
        self.accounts = [copy(account) for account in accounts]
        self.ended: set[str] = set()
        self.report: dict[str, str] | None = None
        self._answers = answers
        self._newest = newest_sequence(customer, accounts)

    def ask(self, by: Parameter, value: str, hint: str | None = None) -> Answer:
        """Returns a user lookup's result, or raises `Unanswered` so that the engine fetches it.

        A result that is older than the stored records is fetched again, because the user may have
        been deactivated since.
        """
        answer = self._answers.get((by, value))
        if answer and (answer.sequence is None or answer.sequence >= self._newest):
            return answer
        raise Unanswered(Question(by, value, hint))

    def find(self, matches: Callable[[Account], bool]) -> Account | None:
        """Returns a matching account, and prefers an active one. A removed account comes last."""
        found = [account for account in self.accounts if matches(account)]
        return max(found, key=lambda one: (not one.removed, one.open)) if found else None

    def with_id(self, account_id: str) -> Account | None:
        return self.find(lambda account: account.id == account_id)

    def bound_to(self, user: User) -> Account | None:
        return self.find(lambda account: account.user_id == user.id)

    def entered_with(self, key: str | None) -> Account | None:
        return self.find(lambda account: account.entered_key == key) if key else None

    def create(self, account_id: str = "") -> Account:
        """Adds a new account. If its id is empty, the callback `create` supplies the id later."""
        account = Account(self.customer.name, account_id)
        self.accounts.append(account)
        return account

    def find_or_create(self, account_id: str) -> Account:
        return self.with_id(account_id) or self.create(account_id)

    def end_sessions(self, account: Account) -> None:
        account.unproven = False
        account.ticket = None
        self.ended.add(account.id)

    def close(self, account: Account) -> None:
        if account.open:
            self.end_sessions(account)
        account.open = False
        account.unproven = False
        account.withheld = False


def newest_sequence(customer: Customer, accounts: list[Account]) -> int:
    """Returns the highest sequence number that any of these records has seen."""
    return max([customer.sequence, *(account.stamp for account in accounts)])
