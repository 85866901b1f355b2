"""Keeps a login that may be a leaver's from being matched to another person.

A login is a person's credentials in the application. While a customer is disconnected, the class
`Members` cannot tell when the holder of a login was invited. If a leaver had the login's email
during that time, the login may be the leaver's. So the library stores the people who had the email
in `claimants`, and matches nobody else to the login.
"""

from .binding import has_name_of
from .draft import Draft
from .identity import hash_key
from .logins import close_second_login, is_known_only_by_email, note
from .messages import User
from .steps import Listed


def reserve(draft: Draft, step: Listed) -> None:
    """Adds `step.people` to `claimants`, the list of people to whom this account may belong."""
    account = draft.with_id(step.account)
    if not account or not is_known_only_by_email(account):
        return
    hashes = {hash_key(account.customer, one.user.external_id) for one in step.people}
    account.claimants = sorted(hashes.union(account.claimants or []))
    note(draft, step)


def close_reserved(draft: Draft, user: User) -> None:
    """Deactivates unlinked accounts that belong either to this leaver or to an earlier one.

    These accounts have this leaver's email, and their `claimants` show that an earlier leaver had
    that email too. Whichever of the two holds such an account, that person has left.

    `user` is the user as it was before the deactivation.
    """
    if not user.active or not user.external_id:
        return
    for login in filter(is_known_only_by_email, draft.accounts):
        if login.claimants and not login.keep and has_name_of(login, user):
            close_second_login(draft, login)
