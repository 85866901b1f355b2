"""Calls `create` to get a new account's id, which may be the id of a removed account."""

import re
import uuid
from copy import copy
from typing import NamedTuple

from ..options import Options
from ..rules import Account
from ..rules.records import VACATED
from ..rules.roster import may_take_login
from ..storage.store import Store
from .callbacks import Callbacks

_IDS_PER_BLOCK = 32


class Created(NamedTuple):
    """The id that `create` returned, and whether a stored account already has that id."""

    id: str
    is_taken: bool


class _Declined(Exception):
    """Raised when `create` returns None, to roll back whatever that callback has written."""


def create(callbacks: Callbacks, store: Store, account: Account) -> Created | None:
    """Calls the application's `create`.

    Returns None if the callback has declined to create an account, or if its error was passed to
    `failed`.
    """
    # If `create` declines the person, its writes must be undone, normally by a savepoint. A bulk
    # write is instead rolled back as a whole and retried. The class `Members` always uses a
    # savepoint, because its `create` declines often, and the retries would cost more.
    if store.is_batch and not callbacks.app.list_members:
        return _call_create(callbacks.app, store, account)
    try:
        with callbacks.savepoint():
            return _call_create(callbacks.app, store, account)
    except _Declined:
        return None
    except Exception as error:
        callbacks.report(error, account)
        return None


def _call_create(app: Options, store: Store, account: Account) -> Created:
    result = app.create(store.sql.db, account)
    if result is None:
        raise _Declined
    account_id = str(result)
    if not account_id:
        raise TypeError("`create` must return the id of the new account, or None.")

    # Check whether another account already has this id. If `create` looks people up by email, it
    # may return a leaver's id for a new person with the same email.
    if app.list_members:
        store.preload([("id", one) for one in _block_of(account_id)])
    occupant = store.occupant(account_id)
    if app.list_members and occupant and not may_take_login(account, occupant):
        raise _Declined
    if app.features.provision and occupant and not occupant.removed:
        raise ValueError(
            f"`create` returned the id {account_id}, which {store.name} already uses. "
            "Return a new id, and call `remove` when you delete an account."
        )
    return Created(account_id, is_taken=occupant is not None)


def _block_of(account_id: str) -> list[str]:
    """Returns the block of consecutive numeric ids that contains this id.

    The application's new users usually get consecutive ids, so preloading the block saves a query
    for each of the next accounts.
    """
    if not re.fullmatch("[1-9][0-9]{0,14}", account_id):
        return [account_id]
    first = int(account_id) - int(account_id) % _IDS_PER_BLOCK
    return [str(first + offset) for offset in range(_IDS_PER_BLOCK)]


def vacated_id() -> str:
    return f"{VACATED}{uuid.uuid4()}"


def vacate(store: Store, removed: Account) -> None:
    """Makes a removed account's id available for a new account.

    If the old record has a user id or an external ID, it is kept under a generated id.
    """
    store.delete(removed.id)
    # Keep the record only if it has a user id or an external ID. A request to erase the person can
    # find the record only by those ids.
    clues = [removed.user_id, removed.user_key, removed.entered_key]
    if any(clues) or removed.former_ids:
        renamed = copy(removed)
        renamed.id = vacated_id()
        store.save(renamed)
