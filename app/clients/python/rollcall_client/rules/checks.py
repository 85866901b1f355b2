"""Decides whether an account that the application has already identified may be used."""

from .binding import Evidence, is_invitation, update
from .draft import Draft
from .events import find_account, follow
from .issuers import uses_issuer
from .messages import Answer, Found, NotFound, User
from .records import Account, Customer
from .steps import Accepted, Parameter, Refusal, Verdict

#: An id that no user has. The rules look it up just to learn whether the directory is live.
NOBODY = "0"


def check(draft: Draft, account_id: str, local: bool) -> Verdict:
    """Decides whether an account may be used, after its password or API key was verified."""
    known = draft.with_id(account_id)
    if known and known.removed:
        return Refusal("no_account")
    # With the option `tickets`, refuse an unknown account instead of creating it. Otherwise a
    # mistyped customer name, or the loss of the library's tables, would admit everybody.
    if not known and draft.features.tickets:
        return Refusal("no_account")
    account = known or draft.create(account_id)
    if local and account.user_id:
        return decide_locally(account)

    answer = ask_for_own_user(draft, account)
    if isinstance(answer, NotFound) and answer.reason == "no_user":
        answer = _seek_user(draft, account) or answer
    return decide_by_answer(draft, account, answer)


def decide_locally(account: Account) -> Verdict:
    """Decides by the account's last known state, for use during an outage."""
    return Accepted(account) if account.open else Refusal("inactive")


def ask_for_own_user(draft: Draft, account: Account) -> Answer | None:
    """Looks up the account's user.

    Returns None for a guest, or if the customer is not connected.
    """
    if account.guest or not draft.customer.connected:
        return None
    return draft.ask("id", account.user_id or NOBODY)


def decide_by_answer(draft: Draft, account: Account, answer: Answer | None) -> Verdict:
    if isinstance(answer, Found):
        update(draft, account, answer, Evidence.STATE)
        return Accepted(account) if account.open else refuse_closed(answer.user)
    if answer and answer.reason == "no_directory":
        return Refusal("no_directory")
    lacks_its_user = answer and (account.user_id or answer.live)
    if lacks_its_user:
        return Refusal("no_user")
    return Accepted(account) if account.open else Refusal("closed")


def refuse_closed(user: User) -> Verdict:
    return Refusal("unconfirmed" if user.active else "inactive")


def _seek_user(draft: Draft, account: Account) -> Found | None:
    """Searches the directory for the user of an unlinked account, and links the two.

    A webhook normally links them. But the account may have been added after the user's last event,
    or the webhook may not have arrived yet.
    """
    for by, value in _lookups_for(draft.customer, account):
        answer = draft.ask(by, value)
        if isinstance(answer, NotFound) or not answer.confirmed:
            continue
        owner = find_account(draft, answer.user)
        if owner is account or (owner and owner.removed):
            follow(draft, answer, Evidence.STATE)
        if account.user_id == answer.user.id:
            return answer
    return None


def _lookups_for(customer: Customer, account: Account) -> list[tuple[Parameter, str]]:
    subject_is_key = customer.claim == "sub" and uses_issuer(customer, account.issuer)
    key = account.entered_key or account.user_key or (account.subject if subject_is_key else None)
    if key:
        return [("externalId", key)]
    # Search by email only for an invited account that has never had a user. Any other account may
    # belong to a leaver whose email has since passed to another person.
    if not is_invitation(account) or account.stamp or not account.email:
        return []
    return [("email", account.email), ("userName", account.email)]
