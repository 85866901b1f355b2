"""Does the work that webhooks have postponed, in short transactions."""

import math
import time
from collections.abc import Callable, Sequence
from functools import partial
from itertools import batched
from typing import NamedTuple

from ..options import Options
from ..provisioning.copy import LISTED_PER_TRANSACTION, Copy, copied_users
from ..provisioning.groups import copied_groups
from ..storage.backlog import (
    BacklogKind,
    pending_backlogs,
    unfinished_customers,
    unmark_if_finished,
    waiting_ids,
)
from ..storage.locks import expect_writes
from ..storage.store import Store
from .engine import Engine, Transaction
from .reconcile import reconcile, refresh_by_ids, without_account
from .survey import survey_of
from .writer import Writer

REPEATED_PER_TRANSACTION = 100
#: After a transaction that takes longer than this, `catch_up` pauses, so that a waiting webhook can
#: get the customer's lock. If `catch_up` itself had to wait for the lock, it pauses that much
#: longer. Otherwise concurrent `catch_up` calls would keep passing the lock to each other.
_LONG_TRANSACTION_S = 1
_PAUSE_S = 0.15


class _Arrears(NamedTuple):
    """The ids of the groups and accounts to retry callbacks for, and of the users to provision."""

    groups: list[str]
    accounts: list[str]
    users: list[str]


def catch_up(
    engine: Engine, transaction: Transaction, asks_declined: bool = True, seconds: float = math.inf
) -> None:
    """Does the work that webhooks have left for one customer.

    If there is no work, this function reads one row, and on PostgreSQL it takes no lock.
    After `seconds`, it leaves all but the postponed callbacks, which may remove members, to the
    next call.
    """
    deadline = time.monotonic() + seconds

    def reconcile_in_time(writer: Writer, copy: Copy) -> bool:
        return reconcile(writer, copy) or (copy.postponed.is_empty and time.monotonic() > deadline)

    with transaction():
        expect_writes(engine.store.sql)
        pending = _find_pending(engine.store, engine.options)
    if not pending:
        return
    if "survey" in pending:
        _survey(engine, transaction)
    # Give the users whom `create` has declined another try, by moving them to `unprovided`, the
    # queue of users who need an account. Do so only if that queue is empty, because a concurrent
    # call that is draining it might otherwise never finish.
    if asks_declined and "declined" in pending and "unprovided" not in pending:
        _in_portions(engine, transaction, _requeue_declined)
    if engine.options.keeps_copy:
        _in_portions(engine, transaction, reconcile_in_time)


def catch_up_all(engines: list[Engine], transaction: Transaction) -> None:
    """Runs `catch_up` for each customer.

    One customer's error must not hold up the others, so the first error is raised at the end.
    """
    errors = []
    for engine in engines:
        try:
            catch_up(engine, transaction)
        except Exception as error:
            errors.append(error)
    if errors:
        raise errors[0]


def finish_postponed(engine: Engine, transaction: Transaction) -> None:
    """Runs the customer's postponed callbacks.

    `connect` calls this function before it creates a new directory. Afterwards, the old user and
    group ids would refer to other records.
    """
    with transaction():
        expect_writes(engine.store.sql)
        pending = pending_backlogs(engine.store, ["postponed"])
    if pending:
        _in_portions(engine, transaction, reconcile)


def finish_removals(engine: Engine, transaction: Transaction) -> None:
    """Runs the postponed callbacks that remove members, for all customers.

    After a directory is deleted, the application may stop calling `catch_up` for that customer.
    Without this step, that customer's remaining members would keep their access. The option
    `tickets` makes this step unnecessary, because it invalidates sessions without any callback.
    """
    if engine.options.features.tickets or not engine.options.features.provision:
        return
    with transaction():
        customers = unfinished_customers(engine.store.sql)
    for name in customers:
        store = Store(engine.store.sql, name)
        finish_postponed(Engine(engine.options, engine.api, store), transaction)
        with transaction():
            unmark_if_finished(store)


def _find_pending(store: Store, options: Options) -> list[str]:
    """Returns the names of the non-empty work queues, plus `survey` if a full scan is due."""
    kinds: list[BacklogKind] = []
    if options.keeps_copy:
        kinds += ["postponed", "stale", "untold", "closing", "unprovided"]
    if options.features.provision:
        kinds.append("declined")
    pending = pending_backlogs(store, kinds)
    customer = store.customer()
    if options.features.members and not customer.connected:
        return pending  # Retry no callback, as it could remove a disconnected customer's member.
    survey = survey_of(customer)
    return [*pending, "survey"] if survey["requested"] > survey["done"] else pending


def _in_portions(
    engine: Engine, transaction: Transaction, work: Callable[[Writer, Copy], bool]
) -> None:
    """Repeats the work, each time in a new transaction, until it returns True."""
    waited_s = 0.0

    def portion(writer: Writer) -> bool:
        nonlocal waited_s
        waited_s = time.monotonic() - began
        assert writer.copy
        # The transaction's time limit includes the wait for the lock.
        writer.copy.allowance.began = began
        return work(writer, writer.copy)

    while True:
        began = time.monotonic()
        with transaction():
            if engine.write_batch(portion):
                return
        if time.monotonic() - began > _LONG_TRANSACTION_S:
            engine.api.sleep(_PAUSE_S + waited_s)


def _requeue_declined(_: Writer, copy: Copy) -> bool:
    copy.unprovided.append(copy.declined.take())
    return copy.declined.is_empty


def _survey(engine: Engine, transaction: Transaction) -> None:
    """Scans all of the customer's records for unfinished work.

    Failed callbacks are retried, and users without an account are queued for provisioning.
    """
    with transaction():
        request = engine.write_batch(lambda writer: writer.survey.begin(writer.customer))
    # On PostgreSQL, do not lock the customer here, because the scan reads all of its records.
    with transaction():
        expect_writes(engine.store.sql)
        arrears = _find_arrears(engine.store, engine.options.keeps_copy)

    for ids in batched(arrears.groups, REPEATED_PER_TRANSACTION):
        with transaction():
            engine.write_batch(partial(_tell_groups, ids))
    for ids in batched(arrears.accounts, REPEATED_PER_TRANSACTION):
        with transaction():
            engine.write_batch(partial(refresh_by_ids, ids=ids))
    for ids in batched(arrears.users, LISTED_PER_TRANSACTION):
        with transaction(), engine.write() as writer:
            assert writer.copy
            writer.copy.unprovided.append(ids)
    with transaction(), engine.write() as writer:
        writer.survey.finish(request)


def _tell_groups(ids: Sequence[str], writer: Writer) -> None:
    assert writer.copy
    for group_id in ids:
        writer.copy.groups.tell(group_id)


def _find_arrears(store: Store, has_copy: bool) -> _Arrears:
    accounts = store.all_accounts()
    groups = copied_groups(store).all() if has_copy else []
    users = copied_users(store).all() if has_copy else []
    # Skip the users whom `create` has declined, because they are retried from the queue `declined`.
    users = [one for one in users if one.obstacle != "declined"]
    # Skip postponed accounts, because `reconcile` runs their callbacks, and `failed` must not get
    # an error twice.
    postponed = set(waiting_ids(store, "postponed") if has_copy else [])
    return _Arrears(
        groups=[item.group.id for item in groups if item.is_owed],
        accounts=[one.id for one in accounts if one.owed and one.id not in postponed],
        users=without_account(store.customer(), users, accounts),
    )
