"""Reserves logins that may belong to leavers.

While a customer is disconnected, `Members` cannot tell when a login was invited. If a leaver had
the login's email in that time, the login may be the leaver's, so nobody else is matched to it.
"""
from .binding import has_name_of
from .draft import Draft
from .identity import hash_key
from .logins import close_second_login, is_known_only_by_email, note
from .messages import User
from .steps import Listed


def reserve(draft: Draft, step: Listed) -> None:
    """Records the step's people as the possible owners of this login."""
    account = draft.with_id(step.account)
    if not account or not is_known_only_by_email(account):
        return
    hashes = {hash_key(account.customer, one.user.external_id) for one in step.people}
    account.claimants = sorted(hashes.union(account.claimants or []))
    note(draft, step)


def close_reserved(draft: Draft, user: User) -> None:
    """Deactivates a reserved login when its email's new holder leaves too.

    All its possible owners have then left. `user` is the user before it left.
    """
    if not user.active or not user.external_id:
        return
    for login in filter(is_known_only_by_email, draft.accounts):
        if login.claimants and not login.keep and has_name_of(login, user):
            close_second_login(draft, login)
