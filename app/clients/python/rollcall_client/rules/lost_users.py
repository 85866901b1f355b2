"""Links accounts to their users again when a deleted directory is restored from a backup.

The library usually finds a user's account by the external ID. But an erased account has no external
ID, and the library never stores one that equals the userName or email. So when a directory is
deleted, each account saves its user's id in `lost_id`. Without that id, some members would stay
locked out, and an erased leaver would get a new account.
"""

from .binding import RESTORE_GAP, attach, has_name_of, key_of
from .draft import Draft
from .logins import hash_email
from .messages import Found, User
from .records import Account


def remember_lost_user(account: Account) -> None:
    """Stores the user's id in `lost_id` when the directory is deleted or lost."""
    user_id = account.user_id or (account.former_ids or [""])[-1]
    if user_id:
        account.lost_id = user_id


def rebind_lost_user(draft: Draft, person: Found) -> None:
    """Gives a restored user the account that it had before its directory was deleted."""
    user = person.user
    if person.sequence < RESTORE_GAP or not user.external_id:
        return
    known = draft.find(lambda one: _has_lost(one, user))
    account = known or _find_erased(draft, person)
    if not account or draft.find(lambda one: one is not account and _has_taken_over(one, user)):
        return
    if account.user_id != user.id:
        # Drop the user ids that the account has stored, because they belong to a directory that the
        # restore has replaced.
        account.user_id = None
        account.former_ids = [user.id]
        attach(draft, account, user)
    account.lost_id = None
    # An erased account is matched by the user id alone, so it may be another person's. Mark such an
    # account as removed, so that nobody gets it. The user stays locked out until the provider next
    # updates that user, and then gets a new account.
    account.removed |= not known


def _find_erased(draft: Draft, person: Found) -> Account | None:
    """Finds a restored user's erased account by `lost_id`, which an erasure does not clear."""
    if person.confirmed or draft.bound_to(person.user):
        return None
    return draft.find(lambda one: one.erased and one.lost_id == person.user.id)


def _has_lost(account: Account, user: User) -> bool:
    """Returns True if the account was linked to this user before the directory was lost.

    The external ID or the email must match as well as the id, because a new directory reuses ids
    for other people.
    """
    if account.lost_id != user.id or account.guest:
        return False
    if account.user_key:
        return account.user_key == user.external_id
    hashes = [hash_email(account.customer, name) for name in (user.email, user.user_name) if name]
    return has_name_of(account, user) or account.login_hash in hashes


def _has_taken_over(account: Account, user: User) -> bool:
    """Returns True if the person was given this account after the directory was deleted."""
    if account.user_key:
        return account.user_key == key_of(user)
    return account.user_id == user.id and has_name_of(account, user)
