"""An index of groups by external ID.

When a group is deleted, the library looks for another group with the same external ID. The index
avoids reading all groups for that.
"""

import hashlib
from dataclasses import dataclass
from typing import TYPE_CHECKING

from ..options import Group
from ..rules.messages import Json
from ..storage.items import Items
from ..storage.store import Store

if TYPE_CHECKING:
    from .groups import CopiedGroup

#: The id of a marker entry, which shows that the index has been built. Tables from release 0.8.0
#: have groups but no index, so an empty index may be incomplete.
_BUILT = "built"


@dataclass(frozen=True)
class _Entry:
    ids: list[str]

    def to_json(self) -> Json:
        return {"ids": self.ids}


class GroupKeys:
    def __init__(self, store: Store, groups: Items[CopiedGroup]) -> None:
        self._groups = groups
        #: Maps the hash of each external ID to the groups that have or once had it.
        self._entries = Items(store, "group_key", lambda data: _Entry(data["ids"]))

    def add(self, group: Group) -> None:
        if not group.key:
            return
        ids = self._ids_of(group.key)
        if group.id not in ids:
            self._entries.put(_hash_of(group.key), _Entry([*ids, group.id]))

    def find_open(self, key: str) -> list[str]:
        """Returns the ids of the existing groups with this external ID.

        Groups that were deleted, or whose external ID has changed, are dropped from the index
        entry.
        """
        groups = [item.group for item in map(self._groups.get, self._ids_of(key)) if item]
        ids = [group.id for group in groups if group.open and group.key == key]
        if ids:
            self._entries.put(_hash_of(key), _Entry(ids))
        else:
            self._entries.delete(_hash_of(key))
        return ids

    def clear(self) -> None:
        """Deletes the index. The next use builds the index again."""
        self._entries.clear()

    def flush(self) -> None:
        self._entries.flush()

    def _ids_of(self, key: str) -> list[str]:
        if not self._entries.get(_BUILT):
            self._build()
        entry = self._entries.get(_hash_of(key))
        return entry.ids if entry else []

    def _build(self) -> None:
        self._entries.put(_BUILT, _Entry([]))
        groups = [item.group for item in self._groups.all() if item.group.open]
        self._entries.load(_hash_of(group.key) for group in groups if group.key)
        for group in groups:
            self.add(group)


def _hash_of(key: str) -> str:
    """Hashes an external ID, because the ID itself may be too long for a PostgreSQL index."""
    return hashlib.sha256(key.encode()).hexdigest()
