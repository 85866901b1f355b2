"""The table `rollcall_memberships`: the direct members of a customer's groups."""

from collections.abc import Callable, Iterable

from ..rules.messages import Membership
from .store import Store, rows_by_ids

_STAMP = "CAST(CAST(? AS TEXT) AS BIGINT)"
_OF_CUSTOMER = "FROM rollcall_memberships WHERE customer = ?"
#: The condition on `group_id` is always true, and lets the planner use the partial index.
_ALL = f"{_OF_CUSTOMER} AND group_id > ''"
_UPSERT = """
    INSERT INTO rollcall_memberships (customer, group_id, member_id, stamp) VALUES {rows}
    ON CONFLICT (member_id, customer, group_id) DO UPDATE SET stamp = excluded.stamp"""


class Memberships:
    """A customer's group memberships.

    `add` only buffers a row. The buffer is written by `flush`, and before any read or deletion.
    """

    def __init__(self, store: Store) -> None:
        self._sql = store.sql
        self._customer = store.name
        self._unsaved: dict[Membership, int] = {}
        self._parents: dict[str, set[str]] = {}  # Caches each member's direct groups.

    def add(self, membership: Membership, sequence: int) -> None:
        self._unsaved[membership] = sequence
        if membership.member in self._parents:
            self._parents[membership.member].add(membership.group)

    def remove(self, membership: Membership) -> None:
        if membership.member in self._parents:
            self._parents[membership.member].discard(membership.group)
        row = f"{_OF_CUSTOMER} AND group_id = ? AND member_id = ?"
        self._delete(row, membership.group, membership.member)

    def remove_member(self, member: str) -> None:
        self._parents.pop(member, None)
        self._delete(f"{_OF_CUSTOMER} AND member_id = ?", member)

    def remove_older(self, sequence: int) -> list[str]:
        """Removes the memberships last seen before `sequence`, and returns their members."""
        self.flush()
        older = f"{_ALL} AND stamp < {_STAMP}"
        members = self._sql.column(f"SELECT member_id {older}", self._customer, str(sequence))
        self._parents.clear()
        self._delete(older, str(sequence))
        return members

    def clear(self) -> None:
        self._parents.clear()
        self._delete(_ALL)

    def filter_new(self, memberships: list[Membership]) -> list[Membership]:
        self._load_parents({one.member for one in memberships})
        return [one for one in memberships if one.group not in self._parents[one.member]]

    def groups_above(self, members: Iterable[str]) -> list[str]:
        """Returns the groups that contain any of these members, directly or by nesting.

        Groups may form cycles.
        """

        def parents(level: set[str]) -> set[str]:
            self._load_parents(level)
            return {group for member in level for group in self._parents[member]}

        return _reachable(members, parents)

    def users_below(self, groups: Iterable[str]) -> list[str]:
        """Returns the users in any of these groups or their subgroups. Groups may form cycles."""

        def children(level: set[str]) -> set[str]:
            return {one.member for one in self._select("group_id", filter(is_group_id, level))}

        return [member for member in _reachable(groups, children) if not is_group_id(member)]

    def flush(self) -> None:
        rows = [
            [self._customer, one.group, one.member, str(sequence)]
            for one, sequence in self._unsaved.items()
        ]
        self._unsaved.clear()
        self._sql.insert_each(_UPSERT, f"(?, ?, ?, {_STAMP})", rows)

    def _load_parents(self, members: set[str]) -> None:
        unknown = [member for member in members if member not in self._parents]
        if not unknown:
            return
        found = self._select("member_id", unknown)
        for member in unknown:
            self._parents[member] = set()
        for one in found:
            self._parents[one.member].add(one.group)

    def _select(self, column: str, ids: Iterable[str]) -> list[Membership]:
        self.flush()
        query = f"SELECT group_id, member_id {_OF_CUSTOMER}"
        if column == "member_id":
            rows = rows_by_ids(self._sql, query, [self._customer], column, list(ids))
        else:  # Query each group separately, because the best plan depends on its size.
            lists = [[self._customer, one] for one in ids]
            rows = self._sql.rows_of_each(f"{query} AND {column} = ?", lists)
        return [Membership(*row) for row in rows]

    def _delete(self, rows: str, *values: str) -> None:
        self.flush()
        self._sql.run(f"DELETE {rows}", self._customer, *values)


def is_group_id(item_id: str) -> bool:
    """Returns True for a group's id, which is a `g` and a number. A user's id is only a number."""
    return item_id.startswith("g")


def _reachable(start: Iterable[str], neighbours: Callable[[set[str]], set[str]]) -> list[str]:
    """Returns all ids that can be reached from `start`.

    It searches breadth first, so that each level needs only one query.
    """
    seen: set[str] = set()
    level = set(start)
    while level:
        level = neighbours(level) - seen
        seen |= level
    return sorted(seen)
