"""The rules for the application's own calls on an account: `add`, `bind` and `erase`."""

from .binding import Evidence, attach, forget_identity, is_invitation, key_of, set_open, update
from .draft import Draft
from .forgotten import end_warning_about
from .identity import lasting_key, lasting_subject, same_address, spell
from .issuers import same_issuer, uses_issuer
from .messages import NotFound, User
from .records import Account
from .steps import Accepted, Add, Refusal, Verdict


def add(draft: Draft, step: Add) -> Verdict:
    """Registers an account that the application has created.

    An account that is erased or already linked to a user is left unchanged, so that a repeated call
    cannot undo the directory's changes.
    """
    if _invites_member(draft, step):
        return Refusal("exists")
    account = draft.find_or_create(step.account)
    if step.open is False:
        end_warning_about(draft, account)
    if account.user_id or account.erased:
        return Accepted(account)

    account.name = step.name or account.name
    account.email = step.email or account.email
    if lasting_subject(step.subject) and not account.subject:
        account.issuer = step.issuer
        account.subject = step.subject
    _add_key(draft, account, step)
    if step.open is False:
        draft.close(account)
    if step.open:
        set_open(account)

    # Link the account to the caller's `user_id` only if the directory has never updated the account
    # (`stamp` is 0). After an update, the library's data is newer than the caller's.
    if step.user_id and not account.stamp:
        user = User(step.user_id)
        displaced = draft.bound_to(user)
        if displaced and displaced.removed:
            # If the user was linked to a removed account, clear that account's sign-in identifiers
            # now. The link is about to move, so erasing the user later would not find that account.
            forget_identity(displaced)
        attach(draft, account, user)
        account.stamp = draft.customer.sequence
        account.leaver = None if account.open else "left"
    return Accepted(account)


def _add_key(draft: Draft, account: Account, step: Add) -> None:
    """Stores the external ID that the application has passed to `add`.

    With this ID, a sign-in finds the account even if a new app registration or a sign-in broker has
    changed the person's `sub` claim.
    """
    customer = draft.customer
    key = lasting_key(step.key, account.email)
    if not key or account.entered_key:
        return
    account.issuer = account.issuer or step.issuer
    if customer.issuer:
        is_of_tenant = uses_issuer(customer, step.issuer)
    else:
        is_of_tenant = same_issuer(account.issuer, step.issuer)
    if is_of_tenant:
        account.entered_key = spell(customer.provider, key)


def _invites_member(draft: Draft, step: Add) -> bool:
    """Returns True if this call to `add` invites somebody with an active member's email.

    `add` refuses the call, because the member would never use the invitation, and the next person
    with that email would get the invited account.
    """
    # With the class `Members`, allow a second account with a member's email. `Members` deactivates
    # both accounts when that member leaves.
    if draft.features.members:
        return False
    if not draft.features.provision or not draft.customer.live:
        return False
    if not _is_new_invitation(draft.with_id(step.account), step):
        return False
    members = [account for account in draft.accounts if account.open and account.user_id]
    return any(same_address(member.email, step.email) for member in members)


def _is_new_invitation(known: Account | None, step: Add) -> bool:
    if lasting_subject(step.subject) or step.user_id or step.open is False:
        return False
    if not known:
        return True
    return is_invitation(known) and not known.guest and not same_address(known.email, step.email)


def bind(draft: Draft, account_id: str, user_id: str) -> Verdict:
    """Links the account to the given user, to repair a wrong or missing match.

    The account's sessions end, because the wrong person may have used the account.
    """
    answer = draft.ask("id", user_id)
    if isinstance(answer, NotFound):
        return Refusal(answer.reason)

    # Clear this person's identity from other accounts, so that the next sign-in finds the chosen
    # account.
    key = key_of(answer.user)
    displaced = draft.bound_to(answer.user)
    for other in draft.accounts:
        leads_back = other.entered_key == key if other.entered_key else other is displaced
        if leads_back:
            forget_identity(other)

    account = draft.find_or_create(account_id)
    forget_identity(account)
    # Clear `user_id` first, so that `attach` does not save it in `former_ids`. The old link may
    # have been to another person's user.
    account.user_id = None
    attach(draft, account, answer.user)
    update(draft, account, answer, Evidence.WRITE)
    draft.end_sessions(account)
    return Accepted(account)


def erase(draft: Draft, account: Account) -> Account:
    """Deactivates the account, and erases its personal data.

    The user ids are kept, so that the person stays locked out if Rollcall is restored from an older
    backup.
    """
    user_ids = [account.user_id, *account.former_ids]
    draft.customer.deleted = [user for user in draft.customer.deleted if user["id"] not in user_ids]
    forget_identity(account)
    draft.close(account)
    account.name = None
    account.email = None
    account.erased = True
    account.leaver = "left"
    return account
