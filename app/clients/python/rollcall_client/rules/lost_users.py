"""Rebinds accounts to their users when a deleted directory comes back from a backup.

The external ID usually finds the account again. But an erased account has none, and one that is a
name is not stored. So the account remembers its lost user's id. Without it, such a member would
stay out, and such a leaver would get a new account.
"""
from .binding import RESTORE_GAP, attach, has_name_of, key_of
from .draft import Draft
from .logins import hash_email
from .messages import Found, User
from .records import Account


def remember_lost_user(draft: Draft, account: Account) -> None:
    """Stores the id of the account's user, whose directory is gone.

    Release 0.7.0 rejects new fields, so without provisioning only an erasure justifies one.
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
    # Mark the account as removed if only the id matched, which keeps the user out. If the provider
    # writes that user, it gets a new account.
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
    """Returns True if this account now belongs to the user's person.

    The person may have got another account since the deletion.
    """
    if account.user_key:
        return account.user_key == key_of(user)
    return account.user_id == user.id and has_name_of(account, user)
