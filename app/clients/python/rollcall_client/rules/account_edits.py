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
    """Registers an account, but leaves a bound or erased one unchanged.

    The application may repeat this call, which must not undo what the directory has said.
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

    # Ignore `user_id` once the directory has updated the account, because the library's binding is
    # then the newer one.
    if step.user_id and not account.stamp:
        user = User(step.user_id)
        displaced = draft.bound_to(user)
        if displaced and displaced.removed:
            # Clear its identity, because no erasure would find it any more.
            forget_identity(displaced)
        attach(draft, account, user)
        account.stamp = draft.customer.sequence
        account.leaver = None if account.open else "left"
    return Accepted(account)


def _add_key(draft: Draft, account: Account, step: Add) -> None:
    """Stores the external ID of the account's last sign-in.

    The external ID finds the account even if a new app registration or a broker changes the
    subject.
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
    """Returns True if the step invites somebody who is already a member.

    That second account would stay unbound until a new person with the same email got it.
    """
    # Allow it, because `Members` deactivates a second login when its person leaves.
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
    """Repairs a binding. The wrong person may have used the account, so its sessions end."""
    answer = draft.ask("id", user_id)
    if isinstance(answer, NotFound):
        return Refusal(answer.reason)

    # Clear this person's identity from other accounts, so that the next sign-in finds this one.
    key = key_of(answer.user)
    displaced = draft.bound_to(answer.user)
    for other in draft.accounts:
        leads_back = other.entered_key == key if other.entered_key else other is displaced
        if leads_back:
            forget_identity(other)

    account = draft.find_or_create(account_id)
    forget_identity(account)
    account.user_id = None  # That user may be another person's, so it becomes no former id.
    attach(draft, account, answer.user)
    update(draft, account, answer, Evidence.WRITE)
    draft.end_sessions(account)
    return Accepted(account)


def erase(draft: Draft, account: Account) -> Account:
    """Deactivates the account, and deletes its personal data.

    The ids of its users stay, so that a restore of Rollcall does not bring the person back.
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
