"""Stores the directory's groups, and calls `group` to keep the application's teams in step.

A team is created before any account lists its group, and closed after the last account has left it.

While a customer is disconnected, `group` is not called, so teams can outlast their directory. A new
directory gives the same ids to other groups. These former teams are therefore stored separately,
and are closed without removing their members when the customer connects.
"""
from collections.abc import Callable
from dataclasses import asdict, dataclass, replace

# The engine passes this object in, so only its type is needed.
from ..engine.callbacks import Callbacks  # pylint: disable=deprecated-module
from ..options import Group
from ..rules.messages import GroupSummary, Json
from ..storage.backlog import Backlog
from ..storage.items import Items
from ..storage.store import Store
from .group_keys import GroupKeys

CLOSED_PER_TRANSACTION = 1000


@dataclass(frozen=True)
class CopiedGroup:
    #: The group as the directory has it.
    group: Group
    #: The group as the application has it, or None if `group` has never succeeded.
    told: Group | None
    sequence: int
    #: True if the callback `group` has really run, and has missed nothing since. `told` cannot show
    #: that, because it is also set without the callback. Releases up to 0.10.0 did not store this
    #: field.
    heard: bool = False

    @property
    def is_owed(self) -> bool:
        return self.group != self.told

    def to_json(self) -> Json:
        data = asdict(self)
        if not self.heard:
            del data["heard"]
        return data


def copied_groups(store: Store, kind: str = "group") -> Items[CopiedGroup]:
    def parse(group: Json) -> Group:
        return Group(group["customer"], group["id"], group["key"], group["name"], group["open"])

    def from_json(data: Json) -> CopiedGroup:
        told = parse(data["told"]) if data["told"] else None
        return CopiedGroup(parse(data["group"]), told, data["sequence"], data.get("heard", False))

    return Items(store, kind, from_json)


class Groups:
    """Keeps the copy's groups, and calls `group` when they change.

    `touch` notes that the accounts in a group must be brought up to date.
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
        #: The groups that got their teams in this transaction, but that accounts already listed.
        self.introduced: set[str] = set()
        #: The groups whose members this transaction has changed without the callback `group`.
        self._missed: set[str] = set()
        self._customer = store.name
        self._callbacks = callbacks
        self._touch = touch
        self._is_connected = is_connected
        self._former = copied_groups(store, "former_group")
        #: The ids of former teams that failed to close. It is unset until `close_former` has run.
        self._unclosed: set[str] | None = None
        #: The external IDs of the teams that this transaction has closed and not reopened.
        self._closed_keys: set[str] = set()

    def put(self, summary: GroupSummary, sequence: int) -> None:
        # Close the old team first, because a new directory gives the same ids to other groups.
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
        """Deletes the groups that no message has named since `sequence`."""
        ids = [item.group.id for item in self.items.all() if item.sequence < sequence]
        self.items.load(ids)
        for group_id in ids:
            self.delete(group_id)

    def retire_all(self) -> None:
        """Deletes all groups, and leaves their teams to `close_former`."""
        self._keep_as_former(self.items.all())
        self.items.clear()

    def close_former(self) -> set[str]:
        """Closes the former teams, and returns the ids of those whose callback has failed."""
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
        """Calls `group` if the application does not have this group's present state."""
        item = self.items.get(group_id)
        if not item or not item.is_owed or not self._is_connected():
            return
        # Close former teams first, because a script without callbacks may have connected the
        # customer and left them open.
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
        """Calls `group` for groups that were copied before the application had that callback."""
        if not self._callbacks.app.group:
            return
        self.items.load(ids)
        for item in map(self.items.get, ids):
            if item and not item.heard and not item.is_owed:
                self._tell_again(item)

    def note_membership(self, group_id: str) -> None:
        if not self._callbacks.app.group:
            self._missed.add(group_id)

    def close_deleted(self) -> None:
        """Closes the teams of deleted groups. Call this only once all accounts are up to date."""
        for group_id in self.closing.take():
            self._close(group_id)

    def reopen_by_key(self) -> None:
        """Calls `group` again for each group with the external ID of a team that just closed.

        A sync adds a recreated group before it deletes the old one. An application that finds teams
        by external ID has then closed the new group's team by mistake. This call reopens it.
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
        """Returns the given groups that still exist and that the application knows."""
        self.items.load(ids)
        items = [self.items.get(group_id) for group_id in ids]
        return [item.group.id for item in items if item and item.told and item.group.open]

    def _tell_again(self, item: CopiedGroup) -> None:
        """Repeats the call of `group`.

        The call stays pending if it fails, and accounts keep the group in `groups`.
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
