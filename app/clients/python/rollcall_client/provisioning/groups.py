"""Stores the directory's groups, and syncs the application's teams through the `group` callback.

A team is created before any account lists its group. When the group is deleted, the team is
deactivated (`open` is False) after the last account has left it.

The callback does not run while a customer is disconnected, so teams can outlive a deleted
directory. These "former teams" are stored separately, because a new directory reuses their ids for
other groups. When the customer reconnects, the library deactivates the former teams without
removing their members.
"""

from collections.abc import Callable
from dataclasses import asdict, dataclass, replace

# Import `Callbacks` only for type hints. The engine creates the instance and passes it in.
from ..engine.callbacks import Callbacks  # noqa: TID251
from ..options import Group
from ..rules.messages import GroupSummary, Json
from ..storage.backlog import Backlog
from ..storage.items import Items
from ..storage.store import Store
from .group_keys import GroupKeys

CLOSED_PER_TRANSACTION = 1000


@dataclass(frozen=True)
class CopiedGroup:
    #: The group's current state in the directory.
    group: Group
    #: The state that the `group` callback last accepted, or None if no call has succeeded yet.
    told: Group | None
    sequence: int
    #: True if the `group` callback has run for this group, and has missed no change since. The
    #: field `told` is no proof of a call, because the library sets it even if the application has
    #: no `group` callback. Releases up to 0.11.0 may omit this field. Such a group counts as heard,
    #: because a needless call of `changed` could overwrite a role that was set by hand.
    heard: bool = False

    @property
    def is_owed(self) -> bool:
        return self.group != self.told

    def to_json(self) -> Json:
        return asdict(self)


def copied_groups(store: Store, kind: str = "group") -> Items[CopiedGroup]:
    def parse(group: Json) -> Group:
        return Group(group["customer"], group["id"], group["key"], group["name"], group["open"])

    def from_json(data: Json) -> CopiedGroup:
        told = parse(data["told"]) if data["told"] else None
        return CopiedGroup(parse(data["group"]), told, data["sequence"], data.get("heard", True))

    return Items(store, kind, from_json)


class Groups:
    """Stores the directory's groups, and calls the `group` callback when they change.

    The argument `touch` is a function that queues a group's accounts for an update.
    """

    def __init__(
        self,
        store: Store,
        callbacks: Callbacks,
        touch: Callable[[str], None],
        is_connected: Callable[[], bool],
    ) -> None:
        self.items = copied_groups(store)
        self.keys = GroupKeys(store, self.items)
        #: Deleted groups that accounts may still list in `groups`.
        self.closing = Backlog(store, "closing", CLOSED_PER_TRANSACTION)
        #: The groups that were already in `account.groups` when this transaction created their
        #: teams. The `changed` callback must run again, to add the members to the teams.
        self.introduced: set[str] = set()
        #: The groups whose members changed in this transaction while no `group` callback was
        #: configured.
        self._missed: set[str] = set()
        self._customer = store.name
        self._callbacks = callbacks
        self._touch = touch
        self._is_connected = is_connected
        self._former = copied_groups(store, "former_group")
        #: The cached result of `close_former`: the ids of the teams that it failed to deactivate.
        self._unclosed: set[str] | None = None
        #: The external IDs of the teams that this transaction has deactivated and not reactivated.
        self._closed_keys: set[str] = set()

    def put(self, summary: GroupSummary, sequence: int) -> None:
        # If a deleted group had this id, deactivate its team first. A recreated directory reuses
        # the old ids for different groups.
        self._close(summary.id)
        key = summary.external_id and summary.external_id.replace("\0", "\ufffd")
        group = Group(self._customer, summary.id, key, summary.name, open=True)
        old = self.items.get(group.id)
        if old and not old.group.open and not self._is_connected():
            self._keep_as_former([old])
        told = old.told if old and old.group.open else None
        self.items.put(group.id, CopiedGroup(group, told, sequence, bool(old and old.heard)))
        if not old or not old.group.open or old.group.key != key:
            self.keys.add(group)
        self.tell(group.id)

    def delete(self, group_id: str) -> None:
        item = self.items.get(group_id)
        if not item:
            return
        self.items.put(group_id, replace(item, group=replace(item.group, open=False)))
        self._touch(group_id)
        self.closing.add(group_id)

    def delete_older(self, sequence: float) -> None:
        """Deletes the groups that were last written before this sequence number."""
        ids = [item.group.id for item in self.items.all() if item.sequence < sequence]
        self.items.load(ids)
        for group_id in ids:
            self.delete(group_id)

    def retire_all(self) -> None:
        """Deletes all groups, but remembers their teams for `close_former` to deactivate."""
        self._keep_as_former(self.items.all())
        self.items.clear()

    def close_former(self) -> set[str]:
        """Deactivates the teams that are left over from a deleted directory.

        Returns the ids of the teams for which the `group` callback failed.
        """
        if self._unclosed is None:
            self._unclosed = set()
            for item in self._former.all():
                if self._call(item.group):
                    self._former.delete(item.group.id)
                else:
                    self._unclosed.add(item.group.id)
        return self._unclosed

    def tell_all(self) -> None:
        for item in self.items.all():
            if item.is_owed:
                self.tell(item.group.id)

    def tell(self, group_id: str) -> None:
        """Calls the `group` callback if the group has changed since the last successful call."""
        item = self.items.get(group_id)
        if not item or not item.is_owed or not self._is_connected():
            return
        # Before creating a team, deactivate the teams left over from a deleted directory, which may
        # use the same id. `connect` normally does this, but cannot if it runs in a script without
        # callbacks.
        if not item.told and group_id in self.close_former():
            return
        if not item.group.open:
            self.closing.add(group_id)
        elif self._call(item.group):
            heard = bool(self._callbacks.app.group)
            self.items.put(group_id, replace(item, told=item.group, heard=heard))
            if not item.told:
                self._touch(group_id)
            elif heard and not item.heard:
                self.introduced.add(group_id)

    def introduce(self, ids: list[str]) -> None:
        """Creates teams for groups that were stored before the `group` callback was added.

        With the option `repeat_callbacks`, the callback gets the other groups too.
        """
        app = self._callbacks.app
        if not app.group:
            return
        self.items.load(ids)
        for item in map(self.items.get, dict.fromkeys(ids)):
            if item and not item.is_owed and (app.repeat_callbacks or not item.heard):
                self._tell_again(item)

    def note_membership(self, group_id: str) -> None:
        if not self._callbacks.app.group:
            self._missed.add(group_id)

    def close_deleted(self) -> None:
        """Deactivates the teams of deleted groups.

        Call this only after all accounts are updated, so that members leave a team before it is
        deactivated.
        """
        for group_id in self.closing.take():
            self._close(group_id)

    def reopen_by_key(self) -> None:
        """Reactivates the teams of groups that were recreated with the same external ID.

        A full sync adds the new group before it deletes the old one. If the application finds teams
        by external ID, both groups share one team, which the deletion has just deactivated. So call
        the `group` callback again for the new group.
        """
        for key in sorted(self._closed_keys):
            ids = self.filter_open(self.keys.find_open(key))
            if ids and (item := self.items.get(ids[0])):
                self._tell_again(item)

    def flush(self) -> None:
        self.items.load(self._missed)
        for item in map(self.items.get, self._missed):
            if item and item.heard:
                self.items.put(item.group.id, replace(item, heard=False))
        self.items.flush()
        self.keys.flush()
        self.closing.flush()

    def filter_open(self, ids: list[str]) -> list[str]:
        """Filters these ids to the groups that still exist and were passed to the application."""
        self.items.load(ids)
        items = [self.items.get(group_id) for group_id in ids]
        return [item.group.id for item in items if item and item.told and item.group.open]

    def _tell_again(self, item: CopiedGroup) -> None:
        """Calls the `group` callback again, although the group has not changed.

        If the call fails, it is retried later. Meanwhile the group stays in `account.groups`.
        """
        self.items.put(item.group.id, replace(item, told=replace(item.group, open=False)))
        self.tell(item.group.id)

    def _keep_as_former(self, items: list[CopiedGroup]) -> None:
        for item in items:
            if item.told:
                self._former.put(item.told.id, replace(item, group=replace(item.told, open=False)))
        self._former.flush()

    def _close(self, group_id: str) -> None:
        item = self.items.get(group_id)
        if not item or item.group.open:
            return
        if not item.told or (self._is_connected() and self._call(item.group)):
            self.items.delete(group_id)

    def _call(self, group: Group) -> bool:
        if group.key and group.open:
            self._closed_keys.discard(group.key)
        elif group.key:
            self._closed_keys.add(group.key)
        return self._callbacks.attempt(self._callbacks.app.group, group)
