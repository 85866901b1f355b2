"""Updates the application's accounts and teams from the local copy of the directory.

Each transaction does a limited amount of this work.
"""

from collections.abc import Container, Sequence
from dataclasses import replace

from ..provisioning.copy import CopiedUser, Copy, Obstacle
from ..rules import Account, Customer
from ..rules.provisioning import is_due_an_account
from ..rules.steps import Decline, Provide, Refusal, Remove
from ..storage.backlog import Backlog
from ..storage.rows import Pair, change_of, read_rows
from ..storage.scope import matches_of
from .writer import Writer

#: If the application uses `Members`, a transaction stops creating accounts after this time. The
#: remaining users stay queued for the next transaction.
_JOINING_S = 3


def reconcile(writer: Writer, copy: Copy) -> bool:
    """Processes one transaction's share of the work queues. Returns True if all are now empty."""
    backlogs = [copy.postponed, copy.stale, copy.untold, copy.groups.closing, copy.unprovided]
    if copy.allowance.covers_stored:
        Backlog.probe(writer.store, backlogs)
    refresh_teams(writer, copy)
    copy.groups.reopen_by_key()
    writer.check_rows()
    _provide(writer, copy, copy.unprovided.take())
    writer.check_rows()
    return all(backlog.is_empty for backlog in backlogs)


def refresh_teams(writer: Writer, copy: Copy) -> None:
    """Updates the groups and profiles of the queued accounts.

    Once no account is queued, this function tells the application to remove the teams of deleted
    groups.
    """
    refresh_by_ids(writer, copy.postponed.take())
    stale = copy.take_stale()
    untold = copy.untold.take()
    user_ids = list(dict.fromkeys(stale + untold))
    copy.users.load(user_ids)
    accounts = writer.store.accounts_of_users(user_ids)
    _refresh_all(writer, accounts, set(untold))
    if copy.postponed.is_empty and copy.stale.is_empty:
        copy.groups.close_deleted()

    users = [user for user in map(copy.users.get, user_ids) if user]
    for user_id in without_account(writer.customer, users, accounts):
        copy.unprovided.add_named(user_id)


def refresh_by_ids(writer: Writer, ids: Sequence[str]) -> None:
    _refresh_all(writer, writer.store.accounts([("id", one) for one in ids]))


def _refresh_all(
    writer: Writer, accounts: list[Account], untold: Container[str | None] = ()
) -> None:
    """Updates these accounts from the local copy of the directory.

    If the application has removed a member, that account is marked as removed instead of being
    updated. `untold` lists the ids of users whose active accounts need a call of `changed` even if
    nothing has changed.
    """
    if writer.copy:
        writer.copy.load([one.user_id for one in accounts if one.open and one.user_id])
    removed = _find_removed(writer, accounts)
    for account in accounts:
        if account.id in removed:
            writer.take(Remove(account.id))
        else:
            writer.refresh(account, account.open and account.user_id in untold)


def _find_removed(writer: Writer, accounts: list[Account]) -> set[str]:
    """Finds the members whom the application has just removed from its table.

    `changed` must not be called for them, because it would add them again.
    """
    removed = set()
    due = [one for one in accounts if not one.removed and (one.open or one.owed)]

    def compare(*_: object) -> None:
        rows = read_rows(writer.app, writer.store, [account.id for account in due])
        for account in due:
            pair = Pair(account.id, rows.get(account.id), account)
            if change_of(writer.customer, pair) == "removed" and pair.id not in writer.unchecked:
                removed.add(account.id)

    if writer.app.list_members and writer.copy and due:
        writer.copy.callbacks.attempt(compare, due[0])
    return removed


def _provide(writer: Writer, copy: Copy, user_ids: list[str]) -> None:
    if not writer.app.features.provision:
        copy.declined.append(user_ids)
        return
    copy.load(user_ids)
    users = [user for user in map(copy.users.get, user_ids) if user]
    writer.store.preload(matches_of([user.person for user in users]))
    for done, user in enumerate(users):
        if done and writer.app.list_members and copy.allowance.elapsed_s > _JOINING_S:
            copy.unprovided.add(user.person.user.id)
            continue
        obstacle = _provide_one(writer, copy, user)
        if obstacle:
            copy.declined.add(user.person.user.id)
        if obstacle == "declined" and writer.app.warning:
            writer.take(Decline(user.person))
        if writer.app.list_members and obstacle != user.obstacle:
            copy.users.put(user.person.user.id, replace(user, obstacle=obstacle))


def _provide_one(writer: Writer, copy: Copy, user: CopiedUser) -> Obstacle | None:
    failures = copy.callbacks.failures
    outcome = writer.take(Provide(user.person))
    if isinstance(outcome.verdict, Refusal):
        return "failed" if copy.callbacks.failures > failures else "declined"
    if without_account(outcome.customer, [user], outcome.accounts):
        writer.survey.has_waiting = True
    return None


def without_account(
    customer: Customer, users: list[CopiedUser], accounts: list[Account]
) -> list[str]:
    """Returns the ids of the users who have no account, and may need one."""
    served = {account.user_id for account in accounts if not account.removed}
    due = [one.person.user.id for one in users if is_due_an_account(customer, one.person)]
    return [user_id for user_id in due if user_id not in served]
