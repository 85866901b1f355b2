"""Lists the people whose access is not what the provider wants, for the report to Rollcall.

The list has ids of directory users, and no names. It comes from the local tables, so it costs no
request.
"""

from collections import Counter
from typing import NamedTuple

from ..engine.engine import Engine
from ..logins.rules import Rules
from ..provisioning.copy import copied_users
from ..rules.messages import Json
from ..storage.rows import Pair
from .reasons import explain
from .status import read_status

#: The most people that Rollcall accepts in a report.
_PEOPLE_MAX = 100
_STILL_MEMBER = "still_member"


class Roll(NamedTuple):
    #: Each entry has a `user` and a `reason`.
    people: list[Json]
    #: Counts everybody by reason, also those whom `people` omits.
    totals: dict[str, int]

    @classmethod
    def stored_in(cls, report: Json) -> Roll:
        people = report.get("people") or []
        entries = [{"user": one["user"], "reason": one["reason"]} for one in people]
        return cls(entries, report.get("totals") or {})

    def with_leavers(self, user_ids: list[str], count: int) -> Roll:
        """Replaces the leavers. They come first, so that the limit drops other people."""
        people = [{"user": one, "reason": _STILL_MEMBER} for one in user_ids]
        others = [one for one in self.people if one["reason"] != _STILL_MEMBER]
        people += [one for one in others if one["user"] not in user_ids]
        totals = self.totals | {_STILL_MEMBER: count}
        return Roll(people[:_PEOPLE_MAX], {reason: n for reason, n in totals.items() if n})


def read_outsiders(engine: Engine, rules: Rules) -> Roll:
    """Returns the waiting people, and then the pending ones."""
    with engine.store.sql.committing():
        reading = read_status(engine, None)
        waiting = explain(engine, rules, reading).status.waiting
    reasons = {user.id: str(one.reason) for user, one in zip(reading.waiting, waiting)}
    reasons |= {user.id: "pending" for user in reading.pending}
    people = [{"user": user, "reason": reason} for user, reason in reasons.items()]
    return Roll(people[:_PEOPLE_MAX], dict(Counter(reasons.values())))


def find_users_of(engine: Engine, leavers: list[Pair]) -> list[str]:
    """Returns the users of the leavers who are still members. Deleted users are left out.

    An unmatched member counts as the deactivated user who has the member's email, if only one does.
    """
    if not leavers:
        return []
    with engine.store.sql.committing():
        users = {one.person.user.id: one.person.user for one in copied_users(engine.store).all()}
    by_email: dict[str, list[str]] = {}
    for user in users.values():
        if user.email and not user.active:
            by_email.setdefault(user.email.lower(), []).append(user.id)
    found = set()
    for _, row, account in leavers:
        email = (row.email or row.unverified_email or "") if row else ""
        if account and account.user_id in users:
            found.add(str(account.user_id))
        elif len(holders := by_email.get(email.lower(), [])) == 1:
            found.add(holders[0])
    return sorted(found, key=int)[:_PEOPLE_MAX]
