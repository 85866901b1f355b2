"""Keeps a login that may be a leaver's from being matched to another person.

While a customer is disconnected, `Members` cannot tell when a login was invited. If a leaver had
the login's email during that time, the login may be the leaver's. Its possible owners are therefore
stored in `claimants`, and nobody else is matched to it.
"""
from .binding import has_name_of
from .draft import Draft
from .identity import hash_key
from .logins import close_second_login, is_known_only_by_email, note
from .messages import User
from .steps import Listed


def reserve(draft: Draft, step: Listed) -> None:
    """Adds `step.people` to the login's possible owners (`claimants`)."""
    account = draft.with_id(step.account)
    if not account or not is_known_only_by_email(account):
        return
    hashes = {hash_key(account.customer, one.user.external_id) for one in step.people}
    account.claimants = sorted(hashes.union(account.claimants or []))
    note(draft, step)


def close_reserved(draft: Draft, user: User) -> None:
    """Deactivates the logins that have this leaver's email and may be an earlier leaver's.

    Whichever of these people owns such a login, its owner has now left.

    `user` is the user as it was before the deactivation.
    """
    if not user.active or not user.external_id:
        return
    for login in filter(is_known_only_by_email, draft.accounts):
        if login.claimants and not login.keep and has_name_of(login, user):
            close_second_login(draft, login)
