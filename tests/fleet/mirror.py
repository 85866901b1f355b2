"""A receiver's copy of one directory that follows only the rules of sync, and asks for nothing.

Besides the rules of lane.py, these hold:

1. A page is the model as of its sequence number, and comes after the event of that number.
2. Neither sync.finished nor sync.directories deletes a row that exists.
3. When the server has nothing left to send, the copy is the model (receiver.py).
4. sync.finished has `live` as of its event, and the present warnings (operations/sync.py).
5. The end of the warning `restored` is followed by a whole sync (receiver.py).
"""
from typing import Any

import model
from attention import steady
from lane import Lane
from scim import Object


def rows_of(page: Object) -> model.Changes:
    return ({one[kind]["id"]: model.attributes_of(one["resource"])
             for kind in ("user", "group") for one in page[kind + "s"]} |
            dict(model.roles_row(one["user"]["id"], one["roles"]) for one in page["users"]) |
            {f"{one['group']}/{one['member']}": {} for one in page["members"]})


class Mirror(Lane):
    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.rows, self.applied = {}, 0
        self.stamps: dict[str, int] = {}
        self.warnings: dict[str, Object] | None = None  # of the last sync.finished
        self.confirmed = 0  # the last end of `restored`, until a later sync has finished

    def copy_again(self) -> None:
        """A sync takes the place of the copy."""

    def is_complete(self) -> bool:
        return False  # Only the server knows whether a sync is due.

    def store(self, key: str, value: Object | None) -> None:
        super().store(key, value)
        self.stamps[key] = self.applied

    def take_page(self, sequence: int, page: Object) -> None:
        rows, true = rows_of(page), self.d.rows_at(sequence)
        model.check_rows(rows, {key: true.get(key) for key in rows},
                         f"{self.name}, page at {sequence}")
        self.check_order(sequence + 1, f"a page at {sequence}")
        if sequence >= self.applied:
            self.applied = sequence
            for key, value in rows.items():
                self.store(key, value)

    def delete_below(self, stamp: int, message: Object) -> None:
        self.applied = max(self.applied, message.get("sequence", stamp))
        if stamp >= self.confirmed:
            self.confirmed = 0
        old = {key for key in self.rows if self.stamps[key] < stamp}
        existing = old & self.d.rows_at(self.applied).keys()
        assert not existing, f"{self.name}: {existing} exist, but are deleted by {message}"
        for key in old:
            del self.rows[key]

    def note_confirmation(self, event: Object) -> None:
        if event["type"] == "directory.deleted":
            self.confirmed = 0
        elif event["type"] == "directory.warning_ended":
            if event["data"]["warning"]["kind"] == "restored":
                self.confirmed = event["sequence"]

    def take_message(self, message: Object) -> None:
        data, name = message["data"], self.d.name
        if message["type"] == "sync.page":
            self.take_page(message["sequence"], data)
        elif message["type"] == "sync.finished":
            assert self.d.live_at.get(message["sequence"]) in (data["live"], None), message
            self.warnings = steady(data["warnings"])
            self.delete_below(data["from"], message)
        elif message["type"] == "sync.directories":
            is_covered = (data["after"] or "") < name <= (data["through"] or name)
            if is_covered and name not in data["names"] and self.applied < data["from"]:
                self.delete_below(data["from"], message)
        else:
            if message["sequence"] > self.applied:
                self.note_confirmation(message)
            super().take_message(message)
            self.applied = max(self.applied, message["sequence"])
