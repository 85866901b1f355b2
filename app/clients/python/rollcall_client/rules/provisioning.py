"""Which users get an account before their first sign-in."""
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
    """Returns True if the person is active, assigned and confirmed, and the directory is live.

    Before the directory is live its external IDs may be wrong, and people would get second
    accounts. A user that is not confirmed may be a leaver whom a restore has brought back.
    """
    has_key = bool(person.user.external_id) and person.sequence > customer.released
    return customer.live and person.user.active and person.confirmed and has_key


def provide(draft: Draft, person: Found) -> None:
    """Gives the person an account, unless one exists or may exist."""
    # End the warning about a declined user. If `create` declines again, this whole decision is
    # discarded, so the warning stays.
    end_declined_warning(draft, person.user.id)
    known = find_account(draft, person.user)
    is_followed = draft.features.members and draft.customer.connected and person.user.active
    if is_followed and known and not known.user_id:
        follow(draft, person, Evidence.STATE)  # The user's last event may have come in a pause.
    if not is_due_an_account(draft.customer, person):
        return
    if not known:
        if not _may_have_account(draft, person.user):
            account = draft.create()
            _fill(draft, account, person)
            warn_of_second_account(draft, account, person.user)
    elif known.removed:
        _provide_again(draft, known, person)
    elif not known.stamp:  # The application has added it since the user's last event.
        follow(draft, person, Evidence.STATE)


def _provide_again(draft: Draft, removed: Account, person: Found) -> None:
    user = person.user
    if not removed.open or removed.user_id != user.id:
        return
    is_held_back = removed.withheld or _may_have_account(draft, user)
    if successor_of(draft, removed, user) or not is_held_back:
        _fill(draft, replace_removed(draft, removed, user), person)


def _may_have_account(draft: Draft, user: User) -> bool:
    """Returns True if an unbound account may be this user's.

    Only a sign-in can show whether a guest or an older account with this email is the user's.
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
