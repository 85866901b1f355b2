"""Removes the leavers ahead of their events, which may wait behind many others."""

from functools import partial
from itertools import batched

from ..engine.engine import Engine
from ..engine.leavers import close_leavers, leavers_after
from ..rules.binding import key_of
from ..rules.messages import Found
from .directory import find_person, has_left, read_events

_LEAVERS_PER_TRANSACTION = 100


def remove_leavers_after(engine: Engine, sequence: int) -> list[Found]:
    """Removes the matched members who have left since then. Returns all leavers, newest first."""
    found: list[Found] = []
    events = read_events(engine, ["user.deactivated", "user.deleted"], sequence + 1)
    for portion in batched(events, _LEAVERS_PER_TRANSACTION):
        leavers = leavers_after(sequence, portion)
        found += leavers
        if confirmed := _confirm(engine, leavers):
            with engine.store.sql.committing():
                engine.write_batch(partial(close_leavers, leavers=confirmed))
    return found


def _confirm(engine: Engine, leavers: list[Found]) -> list[Found]:
    """Returns the leavers who still have an active account, and have not rejoined since."""
    keys = {one.user.id: key_of(one.user) for one in leavers}
    with engine.store.sql.committing():
        accounts = engine.store.accounts_of_users(list(keys))
    present = [one.user_id for one in accounts if one.open and one.user_id]
    gone = {one for one in present if has_left(find_person(engine, one, keys[one]))}
    return [_with_last_departure(one, leavers) for one in leavers if one.user.id in gone]


def _with_last_departure(leaver: Found, leavers: list[Found]) -> Found:
    """Returns the leaver with the sequence number of that person's last departure.

    A deleted person may have returned as a new user, and left again. `leavers` is sorted newest
    first.
    """
    key = key_of(leaver.user)
    last = next((one for one in leavers if key and key_of(one.user) == key), leaver)
    return Found(leaver.user, last.sequence)
