"""Rebinds accounts to their users when a deleted directory is restored from a backup.

The external ID usually finds the account again. But an erased account has none, and an external ID
that equals a name is not stored. So each account also remembers its user's id. Otherwise such a
member would stay locked out, and an erased leaver would get a new account.
"""
from .binding import RESTORE_GAP, attach, has_name_of, key_of
from .draft import Draft
from .logins import hash_email
from .messages import Found, User
from .records import Account


def remember_lost_user(draft: Draft, account: Account) -> None:
    """Stores the user's id in `lost_id` when its directory is deleted or lost.

    Without provisioning, only an erased account gets it, because release 0.7.0 rejects new fields.
    """
    user_id = account.user_id or (account.former_ids or [""])[-1]
    if user_id and (draft.features.provision or account.erased):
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
        # Drop the account's present ids, because they belong to a directory that the restore has
        # replaced.
        account.user_id = None
        account.former_ids = [user.id]
        attach(draft, account, user)
    account.lost_id = None
    # If only the id matched, mark the account as removed, which keeps the user out. The user gets a
    # new account once the provider updates that user.
    account.removed |= not known


def _find_erased(draft: Draft, person: Found) -> Account | None:
    """Finds a restored user's erased account by the id, since an erasure may leave nothing else."""
    if person.confirmed or draft.bound_to(person.user):
        return None
    return draft.find(lambda one: one.erased and one.lost_id == person.user.id)


def _has_lost(account: Account, user: User) -> bool:
    """Returns True if the account had this user before the directory was lost.

    A new directory gives the same id to another person, so the external ID or the email must agree.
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
