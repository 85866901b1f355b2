"""Deactivates guests who were later provisioned and have then left.

A guest, such as a contractor, has an account that needs no directory user. But the customer may
later hire and provision that person. When the person leaves, the guest account must be deactivated
too, or its password would go on working.
"""

from .binding import key_of, set_open, set_user_id
from .draft import Draft
from .identity import Identity, same_address
from .issuers import all_subjects_are_keys, has_subject, same_issuer
from .messages import User
from .records import Account, Customer, DeletedUser

DELETED_USERS_KEPT = 100


def exempt(account: Account) -> Account:
    set_user_id(account, None)
    account.guest = True
    set_open(account)
    account.roles = None
    account.user_key = None
    return account


def watch_guests(draft: Draft, user: User, sequence: int, owner: Account | None) -> None:
    """Tracks a user with a guest account's email, and deactivates that account if they leave.

    A guest account, such as a contractor's, needs no directory user. It is not linked to the
    tracked user, who may be a different person.

    `owner` is the user's own account, if there is one.
    """
    guests = [one for one in draft.accounts if one.guest and one.open and one is not owner]
    for guest in guests:
        if not _is_namesake(guest, user):
            continue
        if _is_another_person(draft.customer, guest, owner):
            stop_watching(guest)
        elif user.active:
            guest.namesake = user.id
            # Store the external ID, so that the guest is still found after the user's email
            # changes.
            guest.user_key = key_of(user)
            guest.stamp = sequence
        else:
            stop_watching(guest)
            draft.close(guest)


def _is_namesake(guest: Account, user: User) -> bool:
    if guest.namesake:
        return guest.namesake == user.id
    return bool(user.active and user.external_id) and same_address(guest.email, user.email)


def _is_another_person(customer: Customer, guest: Account, owner: Account | None) -> bool:
    """Returns True if an external ID or `sub` claim shows that the user is not this guest."""
    if guest.entered_key:
        return True
    # Compare subjects only if the customer has a single issuer, because one person may have a
    # different subject at each issuer.
    if not guest.subject or customer.aliases or not same_issuer(guest.issuer, customer.issuer):
        return False
    return all_subjects_are_keys(customer) or bool(owner and owner.entered_key)


def stop_watching(guest: Account) -> None:
    guest.namesake = None
    guest.user_key = None


def remember_deleted_user(draft: Draft, user: User, sequence: int) -> None:
    """Remembers a deleted user's external ID, in case that person also has a guest account.

    If the guest account has a different email, the library cannot yet tell that it is the same
    person's. The guest's next sign-in will carry this external ID, and the library then deactivates
    the account.
    """
    customer = draft.customer
    key = key_of(user)
    if not key or sequence <= customer.released:
        return
    sign_in_adds_nothing = all_subjects_are_keys(customer) or customer.claim == "email"
    if sign_in_adds_nothing or draft.entered_with(key):
        return
    customer.deleted = [*customer.deleted, DeletedUser(id=user.id, key=key)][-DELETED_USERS_KEPT:]


def close_guest_of_deleted_user(
    draft: Draft, account: Account, who: Identity, key: str | None
) -> None:
    """Deactivates a guest who signs in with the external ID of a deleted user.

    Only the guest's first sign-in with an external ID is checked.
    """
    if not account.guest or account.entered_key:
        return
    was_deleted = any(user["key"] == key for user in draft.customer.deleted)
    if was_deleted and has_subject(draft.customer, account, who.issuer, who.subject):
        account.entered_key = key
        draft.close(account)
