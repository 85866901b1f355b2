"""Finds the account of the person who is signing in."""

from .binding import entered_with_another_key, invitation_for
from .draft import Draft
from .identity import Identity, same_address
from .issuers import GOOGLE, has_subject, same_issuer, uses_issuer
from .messages import User
from .records import Account, Customer
from .removal import current_account_of


def find_account_of_user(
    draft: Draft, who: Identity, key: str | None, user: User
) -> Account | None:
    """Finds the account for a sign-in whose user was found in the directory.

    The search tries the identifiers from earlier sign-ins, then the account that is linked to the
    user, and last the email. Earlier sign-ins take precedence over the link, because a provider may
    reuse a leaver's user for a new person with the same email.

    `key` is the sign-in's external ID, or None if that ID merely repeats a userName or email.
    """

    def had_user_with_key(account: Account) -> bool:
        return key is not None and account.user_key == key and not account.guest

    account = (
        draft.entered_with(key)
        or draft.find(lambda one: is_known_by_subject(draft.customer, one, who, key))
        or draft.find(lambda one: one.user_id == user.id and not _excludes(one, who, key))
        or draft.find(lambda one: had_user_with_key(one) and not _excludes(one, who, key))
        or invitation_for(draft, user)
    )
    current = current_account_of(draft, user) if account and account.removed else None
    return current if current and not _excludes(current, who, key) else account


def find_account_without_user(draft: Draft, who: Identity, key: str | None) -> Account | None:
    """Finds the account of a sign-in for which the directory has no user."""

    def is_known_by_email(account: Account) -> bool:
        if is_private_google_account(draft.customer, who) and not account.guest:
            return False
        if _excludes(account, who, key) or _has_another_proven_key(account, key):
            return False
        return same_address(account.email, who.address)

    by_subject = draft.find(lambda one: is_known_by_subject(draft.customer, one, who, key))
    return by_subject if by_subject and not by_subject.removed else draft.find(is_known_by_email)


def is_known_by_subject(
    customer: Customer, account: Account, who: Identity, key: str | None
) -> bool:
    matches = has_subject(customer, account, who.issuer, who.subject)
    return matches and not _has_another_proven_key(account, key)


def is_private_google_account(customer: Customer, who: Identity) -> bool:
    """Returns True if the sign-in uses a Google account that no organisation manages.

    Its email cannot be trusted, because a leaver can keep a private Google account with the company
    email.
    """
    is_customer_of_google = customer.connected and uses_issuer(customer, GOOGLE)
    return is_customer_of_google and same_issuer(who.issuer, GOOGLE) and who.lacks_domain


def _has_another_proven_key(account: Account, key: str | None) -> bool:
    """Returns True if the account has a verified external ID other than `key`.

    An ID is verified if both the last sign-in and the linked user have it. A sign-in alone does not
    verify the ID, because the claim that carries it may have been misconfigured.

    Callers use this to tell a leaver from a new person with the same email. The `sub` claim may be
    the same for both, because some sign-in brokers derive it from the email.
    """
    return entered_with_another_key(account, key) and account.entered_key == account.user_key


def _excludes(account: Account, who: Identity, key: str | None) -> bool:
    """Returns True if this sign-in is by a different person than the account's last sign-in.

    If both sign-ins have a `sub` claim from the same issuer, those claims are compared. If the
    issuers differ, the external IDs are compared, because a person may have a different `sub` at
    each issuer. The external IDs are also compared if this sign-in has an external ID but no `sub`.
    """
    if key and not who.subject:
        return entered_with_another_key(account, key)
    if account.subject is not None and same_issuer(account.issuer, who.issuer):
        return account.subject != who.subject
    return entered_with_another_key(account, key)
