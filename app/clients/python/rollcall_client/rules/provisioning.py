"""Decides which users get an account before their first sign-in."""

from .binding import Evidence, attach, awaits_user, has_name_of, update
from .declined import end_declined_warning
from .draft import Draft
from .events import find_account, follow
from .forgotten import warn_of_second_account
from .logins import hash_email
from .messages import Found, User
from .records import Account, Customer
from .removal import replace_removed, successor_of


def is_due_an_account(customer: Customer, person: Found) -> bool:
    """Returns True if the person should get an account now.

    The directory must be live, because until then the provider may send wrong external IDs, which
    would create duplicate accounts. The flag `confirmed` must not be False. If it is, the user's
    data comes from a restored backup, which may show a leaver as active.
    """
    has_key = bool(person.user.external_id) and person.sequence > customer.released
    return customer.live and person.user.active and person.confirmed and has_key


def provide(draft: Draft, person: Found) -> None:
    """Creates an account for the person, unless an existing account is or may be theirs."""
    # Clear any warning that the callback `create` has declined this user. If `create` declines
    # again, the warning stays, because its removal is then not saved.
    end_declined_warning(draft, person.user.id)
    known = find_account(draft, person.user)
    is_followed = draft.features.members and draft.customer.connected and person.user.active
    if is_followed and known and not known.user_id:
        # Link the existing account to its user now. An event normally does this, but the library
        # ignores user updates while a customer is disconnected.
        follow(draft, person, Evidence.STATE)
    if not is_due_an_account(draft.customer, person):
        return
    if not known:
        if not _may_have_account(draft, person.user):
            account = draft.create()
            _fill(draft, account, person)
            warn_of_second_account(draft, account, person.user)
    elif known.removed:
        _provide_again(draft, known, person)
    # Link the account now, because the application added it after the user's last event.
    elif not known.stamp:
        follow(draft, person, Evidence.STATE)


def _provide_again(draft: Draft, removed: Account, person: Found) -> None:
    user = person.user
    if not removed.open or removed.user_id != user.id:
        return
    is_held_back = removed.withheld or _may_have_account(draft, user)
    if successor_of(draft, removed, user) or not is_held_back:
        _fill(draft, replace_removed(draft, removed, user), person)


def _may_have_account(draft: Draft, user: User) -> bool:
    """Returns True if an unlinked account, such as a guest's, may belong to this user.

    Only a sign-in can show whether the account really is this user's.
    """
    unbound = [account for account in draft.accounts if awaits_user(account)]
    return any(has_name_of(account, user) or account.namesake == user.id for account in unbound)


def _fill(draft: Draft, account: Account, person: Found) -> None:
    if not account.id:
        account.provided = True
    attach(draft, account, person.user)
    update(draft, account, person, Evidence.STATE)
    if draft.features.members and account.email and not account.login_hash:
        account.login_hash = hash_email(account.customer, account.email)
