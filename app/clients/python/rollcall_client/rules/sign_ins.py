"""Decides whether to accept a single sign-on, and stores its identifiers in the account."""

from .binding import Evidence, attach, forget_identity, key_of, update
from .checks import NOBODY, ask_for_own_user, decide_by_answer, decide_locally, refuse_closed
from .draft import Draft
from .forgotten import warn_of_second_account
from .guests import close_guest_of_deleted_user
from .identity import Claims, Identity, identify, lasting_key, same_address
from .issuers import has_subject, same_issuer, uses_issuer
from .lost_users import rebind_lost_user
from .messages import Answer, Found, NotFound
from .recognition import (
    find_account_of_user,
    find_account_without_user,
    is_known_by_subject,
    is_private_google_account,
)
from .records import Account
from .removal import replace_removed
from .steps import Accepted, Detail, Reason, Refusal, Verdict


def admit(draft: Draft, claims: Claims, local: bool) -> Verdict:
    customer = draft.customer
    who = identify(customer.provider, customer.claim, claims)
    if not customer.connected:
        return _admit_without_user(draft, who, None, "no_account")
    # Skip the lookup if the issuer is not the customer's, because a different issuer may use the
    # same external ID for another person.
    if not uses_issuer(customer, who.issuer):
        return _admit_without_lookup(draft, who, "other_issuer")
    if not who.key:
        return _admit_without_lookup(draft, who, "no_claim")
    if customer.claim == "email" and is_private_google_account(customer, who):
        return _admit_without_user(draft, who, None, "no_user")

    if local and (proven := draft.find(lambda one: _is_proven_by(one, who.key))):
        return decide_locally(proven)

    answer = _ask_for_key(draft, who.key, who.hint)
    key = lasting_key(who.key, who.hint)
    if isinstance(answer, NotFound):
        return _admit_without_user(draft, who, key, answer.reason)
    # Only the main email counts, because a secondary one may be a shared mailbox.
    if customer.claim == "email" and not same_address(who.key, answer.user.email):
        return _admit_without_user(draft, who, key, "no_user")
    return _admit_user(draft, who, key and key_of(answer.user), answer)


def _is_proven_by(account: Account, key: str | None) -> bool:
    """Returns True if `key` is the external ID of both the last sign-in and the linked user.

    An earlier sign-in alone does not prove that the provider has assigned the person, because
    unassigned people can sign in before the directory is live.
    """
    is_bound = account.user_id is not None and not account.removed
    return is_bound and account.entered_key == key and account.user_key == key


def _admit_user(draft: Draft, who: Identity, key: str | None, answer: Found) -> Verdict:
    user = answer.user
    rebind_lost_user(draft, answer)
    known = find_account_of_user(draft, who, key, user) or _find_erased(draft, answer)
    if not known and not user.active:
        return Refusal("inactive")

    account = known or draft.create()
    attach(draft, account, user)
    update(draft, account, answer, Evidence.STATE)
    if not account.open:
        return refuse_closed(user)
    if account.removed:
        # Store this sign-in's `sub` claim first. If the application has added a new account for
        # this person, `replace_removed` can then find it by that claim.
        _remember_sign_in(account, who, key)
        account = replace_removed(draft, account, user)
        update(draft, account, answer, Evidence.STATE)
    _remember_sign_in(account, who, key)
    _forget_removed(draft, who, key)
    if not known:
        warn_of_second_account(draft, account, user)
    return Accepted(account)


def _find_erased(draft: Draft, answer: Found) -> Account | None:
    """Finds the erased account of a user that a restore of Rollcall has brought back.

    The search uses former user ids, because the erasure has cleared the external IDs.
    """
    if answer.confirmed:
        return None
    return draft.find(lambda one: one.erased and answer.user.id in one.former_ids)


def _forget_removed(draft: Draft, who: Identity, key: str | None) -> None:
    """Clears the person's subject and external IDs from their removed accounts.

    Otherwise that data would remain when the person's current account is erased.
    """
    for account in draft.accounts:
        if account.removed and is_known_by_subject(draft.customer, account, who, key):
            forget_identity(account)


def _admit_without_lookup(draft: Draft, who: Identity, missed: Reason) -> Verdict:
    """Handles a sign-in that has an unknown issuer, or lacks the external ID.

    The library reports it to Rollcall, because the same sign-in will fail once the directory is
    live. A guest's sign-in is not reported, because guests may use any issuer.
    """
    account = find_account_without_user(draft, who, None)
    if not (account and account.guest):
        draft.report = {"missed": missed, "hint": who.hint} if who.hint else {"missed": missed}
    return _admit_without_user(draft, who, None, missed)


def _admit_without_user(draft: Draft, who: Identity, key: str | None, reason: Reason) -> Verdict:
    """Handles a sign-in for which no directory user was found.

    An existing account may sign in if it is a guest's, or if the directory is not live yet.
    Everybody else is refused with `reason`.
    """
    account = find_account_without_user(draft, who, key)
    if not account:
        return Refusal(reason, _explain_unknown(draft, who, reason))
    answer = ask_for_own_user(draft, account)
    if answer and answer.live:
        return Refusal(reason)

    close_guest_of_deleted_user(draft, account, who, key)
    verdict = decide_by_answer(draft, account, answer)
    if isinstance(verdict, Refusal):
        return verdict
    # Check that the sign-in still matches this account, because the directory's answer may just
    # have changed the account's email.
    if find_account_without_user(draft, who, key) is not account:
        return Refusal(reason)

    # If this sign-in has no external ID, keep the stored ID. But drop the stored ID if the issuer
    # has changed and the customer has never been connected, because the ID would seem to come from
    # the new issuer.
    keeps_key = draft.customer.issuer is not None or same_issuer(account.issuer, who.issuer)
    _remember_sign_in(account, who, key or (account.entered_key if keeps_key else None))
    account.unproven = True
    return verdict


def _explain_unknown(draft: Draft, who: Identity, reason: Reason) -> Detail | None:
    """Explains why a sign-in matched no account.

    The result `newcomer` tells the application that it can safely create the account.
    """
    if not who.address or is_private_google_account(draft.customer, who):
        return "untrusted_address"

    def may_be_theirs(account: Account) -> bool:
        has_address = account.open and same_address(account.email, who.address)
        return has_address or has_subject(draft.customer, account, who.issuer, who.subject)

    if not draft.find(may_be_theirs) and _takes_newcomers(draft, who, reason):
        return "newcomer"
    return None


def _takes_newcomers(draft: Draft, who: Identity, reason: Reason) -> bool:
    """Returns True if the application may still add people by itself.

    Once the directory is live, only the provider adds people.
    """
    if not draft.customer.connected:
        return True
    if reason == "other_issuer":
        return False
    answer = _ask_for_key(draft, who.key, who.hint) if who.key else draft.ask("id", NOBODY)
    return answer.live is False


def _ask_for_key(draft: Draft, key: str, hint: str | None) -> Answer:
    return draft.ask("email" if draft.customer.claim == "email" else "externalId", key, hint)


def _remember_sign_in(account: Account, who: Identity, key: str | None) -> None:
    account.issuer = who.issuer
    account.subject = who.subject
    account.entered_key = key
