"""Marks the unverified members whose email belongs to an imported, deactivated user.

Such a user has no external ID, so nobody is tied to it. Going live removes the marked members, as
rules/marks.py explains. A verified member is marked when Rollcall refuses its placeholder. An
unverified member gets no placeholder, so this module compares the emails itself.
"""

from collections.abc import Sequence
from functools import partial
from itertools import batched

from ..engine.engine import Engine
from ..engine.writer import Writer
from ..http.api import path_of
from ..rules import Customer
from ..rules.identity import fold
from ..rules.marks import is_marked
from ..rules.messages import Found, Json
from ..rules.steps import Mark
from ..storage.rows import Pair

_MARKED_PER_TRANSACTION = 100


def has_imported_leavers(customer: Customer, members: list[Pair], copied: list[Found]) -> bool:
    """Returns True if the local copy suggests that one of these members needs a mark."""
    emails = set() if customer.live else {fold(one) for one in _unmarked(members).values()}
    users = (one.user for one in copied if not one.user.active and not one.user.external_id)
    return bool(emails) and any(fold(user.email) in emails for user in users)


def mark_imported_leavers(engine: Engine, directory: Json, members: list[Pair]) -> None:
    """Once a directory has been live, such a member may have been invited back, and stays."""
    unmarked = _unmarked(members)
    if not unmarked or directory["live"] or directory.get("was_live"):
        return
    users = engine.api.request("GET", f"{path_of(engine.customer)}/users?active=false")["items"]
    inactive = {fold(user.get("email")) for user in users}
    marks = [Mark(login, email, []) for login, email in unmarked.items() if fold(email) in inactive]
    _take(engine, marks)


def unmark_outdated(engine: Engine, members: list[Pair], tied: set[str]) -> None:
    """Clears the mark of each unverified member who has another email now, or is in `tied`.

    A tied member has an assigned person's email, and stays until that person leaves.
    """
    outdated = [
        Mark(login, None, [])
        for login, row, account in members
        if row and not row.email and account and account.marked_hash
        if login in tied or not is_marked(account, row.unverified_email)
    ]
    _take(engine, outdated)


def _unmarked(members: list[Pair]) -> dict[str, str]:
    """Maps each member who could get a mark to its unverified email."""
    return {
        login: row.unverified_email
        for login, row, account in members
        if row and row.unverified_email and not row.keep
        if account and not account.user_id and not account.guest
        if not is_marked(account, row.unverified_email)
    }


def _take(engine: Engine, marks: list[Mark]) -> None:
    def take(portion: Sequence[Mark], writer: Writer) -> None:
        for mark in portion:
            writer.take(mark)

    for portion in batched(marks, _MARKED_PER_TRANSACTION):
        with engine.store.sql.committing():
            engine.write_batch(partial(take, portion))
