"""A customer's lifecycle: it connects, goes live, changes its provider, and leaves."""

from .binding import awaits_user, set_user_id
from .draft import Draft
from .forgotten import resume_unassigned, second_account_warnings
from .identity import spell
from .issuers import FORMER, changes_provider, is_same_tenant, uses_issuer
from .lost_users import remember_lost_user
from .messages import Status
from .records import was_connected
from .steps import Connect

LOST = "The connection to your identity provider was lost, and must be set up again."


def connect(draft: Draft, step: Connect) -> None:
    customer = draft.customer
    if step.created:
        _forget_directory(draft)
    if step.rewound is not None:
        _rewind(draft, step.rewound)

    is_released = step.released is not None
    if not was_connected(customer):
        _keep_added_keys(draft, step)
    elif is_released or not is_same_tenant(customer, step):
        _forget_keys(draft)
        if is_released and changes_provider(customer, step):
            _mark_subjects_as_former(draft, step)
    elif step.claim != customer.claim:
        for account in draft.accounts:
            account.entered_key = None
    if step.sequence is not None:
        customer.sequence = step.sequence
    if step.released is not None:
        customer.released = step.released
    customer.connected = True
    customer.issuer = step.issuer
    customer.aliases = step.aliases
    customer.provider = step.provider or customer.provider
    customer.unnamed_provider = not customer.provider
    customer.claim = step.claim


def _rewind(draft: Draft, sequence: int) -> None:
    """Lowers the stored sequence number after Rollcall was restored from a backup.

    Otherwise new messages would look outdated.
    """
    draft.customer.sequence = min(draft.customer.sequence, sequence)
    draft.customer.released = 0
    for account in draft.accounts:
        account.stamp = 0
        if account.leaver:
            account.leaver = "restored"


def _keep_added_keys(draft: Draft, step: Connect) -> None:
    """Checks the external IDs that `add` stored before the first `connect`.

    The customer's issuers and provider were unknown until now. IDs from other issuers are dropped,
    and the rest are converted to the provider's format.
    """
    for account in draft.accounts:
        key = account.entered_key if uses_issuer(step, account.issuer) else None
        account.entered_key = key and spell(step.provider, key)
        account.user_key = None


def _mark_subjects_as_former(draft: Draft, step: Connect) -> None:
    """Marks the accounts' stored `sub` claims as coming from a former provider.

    The mark is needed because a sign-in broker keeps its issuer when the customer changes
    providers, but may give the same people new `sub` claims.
    """
    for account in draft.accounts:
        if uses_issuer(step, account.issuer):
            account.issuer = f"{FORMER}{account.issuer}"


def _forget_keys(draft: Draft) -> None:
    """Clears all external IDs, because a new provider may give them to other people."""
    draft.customer.deleted = []
    for account in draft.accounts:
        account.entered_key = None
        account.user_key = None
        account.lost_id = None
        account.claimants = None
        # If a deactivated member has the flag `keep`, cancel the pending callback (`owed`) that
        # would remove the member. The new provider now decides whether that member stays.
        if account.keep and not account.open:
            account.owed = False


def settle(draft: Draft, status: Status) -> None:
    """Stores the directory's warnings, and whether it is live.

    If it is live, the sessions of people who signed in without a directory user are ended.
    """
    if status.warnings is not None:
        draft.customer.warnings = {**status.warnings, **second_account_warnings(draft.customer)}
    if not status.live:
        draft.customer.live = False
        resume_unassigned(draft)
        return
    if draft.features.provision and draft.customer.connected:
        draft.customer.live = True
    for account in draft.accounts:
        lacks_proof = account.unproven or not account.user_id
        if account.open and not account.guest and lacks_proof:
            draft.end_sessions(account)


def disconnect(draft: Draft, forgets_roles: bool) -> None:
    """Disconnects the customer, and unlinks its accounts from their users.

    If `forgets_roles` is set, the stored roles are cleared too, so that reconnecting does not
    overwrite the roles that were assigned by hand in the meantime.
    """
    resume_unassigned(draft)
    draft.customer.connected = False
    draft.customer.live = False
    draft.customer.warnings = {}
    for account in draft.accounts:
        set_user_id(account, None)
        # Stop marking the account as a leaver's. The library ignores a disconnected customer's user
        # updates, so it would not learn that the person has returned.
        account.leaver = None
        account.marked_hash = None
        if forgets_roles:
            account.roles = None


def delete_directory(draft: Draft) -> None:
    """Handles a deleted directory by ending the access of everybody except guests.

    Without the directory, the application would no longer learn who leaves.
    """
    for account in draft.accounts:
        if not draft.customer.connected or account.guest:
            continue
        if not account.open and awaits_user(account):
            continue  # Skip the account, so that it can still be linked to a user later.
        if account.user_id:
            # Preserve the flag `withheld`, which `close` clears. The flag keeps the library from
            # recreating a member whom the application has removed, and is needed again if the
            # directory is restored from a backup.
            withheld = account.withheld
            draft.close(account)
            account.withheld = withheld
        draft.end_sessions(account)
    _forget_directory(draft)


def lose_directory(draft: Draft) -> None:
    """Handles a directory that is missing after Rollcall was restored from an older backup.

    The customer gets a warning. No account is deactivated, because nobody has left.
    """
    _forget_directory(draft)
    if draft.customer.connected:
        draft.customer.warnings["directory_lost"] = LOST


def _forget_directory(draft: Draft) -> None:
    """Clears all user ids, because a new directory gives the same ids to other people."""
    draft.customer.deleted = []
    draft.customer.warnings = {}
    draft.customer.live = False
    for account in draft.accounts:
        remember_lost_user(account)
        account.user_id = None
        account.namesake = None
        account.marked_hash = None
        account.former_ids = []
        if not draft.customer.connected:
            # Clear the list of people to whom the account may belong (`claimants`), because a
            # disconnected customer will review all its members before a new directory goes live.
            account.claimants = None
        account.stamp = 0
