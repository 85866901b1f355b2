"""Handles members who can have no placeholder, because an inactive user has their email.

An import brings such users: those whom the customer's former server had deactivated. Going live
removes an unassigned member by deactivating the member's placeholder. So the class `Members` marks
a member who cannot get one, and removes that member itself.
"""

from .binding import awaits_user
from .draft import Draft
from .logins import close_second_login, hash_email
from .records import Account
from .steps import Listed


def mark(draft: Draft, step: Listed) -> None:
    """Records that an inactive user has `step.email`, unless the customer has gone live.

    A step without an email clears the mark.
    """
    account = draft.with_id(step.account)
    if account and not draft.customer.live:
        account.marked_hash = hash_email(account.customer, step.email) if step.email else None


def is_marked(account: Account, email: str | None) -> bool:
    """Returns True if the account is an unmatched member's, and was marked for this email."""
    if not account.marked_hash or not email or account.guest or not awaits_user(account):
        return False
    return account.marked_hash == hash_email(account.customer, email)


def close_marked(draft: Draft, has_just_gone_live: bool) -> None:
    """Deactivates the marked accounts at going live. In a live directory, no mark remains."""
    for account in draft.accounts:
        if has_just_gone_live and not account.keep and _bears_mark(account):
            account.login_hash = account.marked_hash
            close_second_login(draft, account)
        account.marked_hash = None


def _bears_mark(account: Account) -> bool:
    """An account lacks an unverified email, so `Members` itself clears such an outdated mark."""
    if account.email:
        return is_marked(account, account.email)
    return bool(account.marked_hash) and not account.guest and awaits_user(account)
