"""The rules for the events of a directory's warnings, which the leader adds at any time:

1. Only a source's new state, or a large loss of roles, is announced without an end before it.
2. An end has the `since` of its beginning, if that was announced.
3. A kind begins at most once an hour, unless it is a large loss of roles.
4. Soon the announced kinds are those of `warnings`, except for any that has to wait.
5. A warning that a read has shown gets its end, even if it was never announced.

A restore or a load goes on from what was announced at the backup. The model does not know that
moment exactly, so it keeps all states that the backup may have, until events rule them out.
"""
import time
from datetime import datetime
from typing import Callable, NamedTuple, Sequence

from journal import PATIENCE_S, wait_until
from scim import Object

BEGIN, END = TYPES = "directory.warning", "directory.warning_ended"
AFTER_RESTORE = f"/events?limit=1000&type=directory.restored,{BEGIN},{END}"
HOUR_S = 3600
LOSS_WAITS_S = 20  # before `roles_lost` is announced
DETAILS = {"mass_removal": ["users"], "roles_lost": ["roles", "users"], "restored": ["backup"],
           "unclaimed": ["users"], "quota": ["bytes", "quota_bytes"], "source": ["state"],
           "keys": ["cause", "users"], "refused": ["users", "groups"], "token": ["expires"],
           "delivery": [], "skipped": ["users"], "roles_kept": [], "sign_ins": ["reason", "users"],
           "cut_off": ["cause"], "application": [],
           "group_replaced": ["groups", "group", "group_name", "roles"]}
UNREAD_MAX = 2 * len(DETAILS)  # So many events may follow the last write.


class Announced(NamedTuple):
    began_s: float = 0
    warning: Object | None = None  # None after its end


State = dict[str, Announced]  # by kind


def by_kind(warnings: list[Object]) -> dict[str, Object]:
    for one in warnings:
        assert one.keys() == {"kind", "since", "message", *DETAILS[one["kind"]]}, one
        assert one["message"].endswith("."), one
    kinds = {one["kind"]: one for one in warnings}
    assert len(kinds) == len(warnings), warnings
    return kinds


def seconds_of(text: str) -> float:
    return datetime.fromisoformat(text).timestamp()


def after(state: State, message: Object) -> State | None:
    """Returns the next state, or None if the event breaks a rule."""
    warning = message["data"]["warning"]
    old = state.get(warning["kind"], Announced())
    if message["type"] == END:
        is_right = not old.warning or old.warning["since"] == warning["since"]
        new = old._replace(warning=None)
    elif warning["kind"] == "roles_lost" and (warning["users"] > 1 or not warning["roles"]):
        is_right = True  # It may be a large loss that has shrunk since.
        new = Announced(seconds_of(message["timestamp"]), warning)
    elif old.warning:
        is_right = old.warning.get("state") != warning.get("state")
        new = old._replace(warning=warning)
    else:
        new = Announced(seconds_of(message["timestamp"]), warning)
        is_right = new.began_s > old.began_s + HOUR_S - PATIENCE_S
    return state | {warning["kind"]: new} if is_right else None


def is_due(state: State, warning: Object) -> bool:
    kind = warning["kind"]
    if kind == "roles_lost" and time.time() < seconds_of(warning["since"]) + LOSS_WAITS_S:
        return False
    return time.time() > state.get(kind, Announced()).began_s + HOUR_S


def agrees(state: State, shown: dict[str, Object]) -> bool:
    announced = {kind: one.warning.get("state") for kind, one in state.items() if one.warning}
    due = {kind: one.get("state") for kind, one in shown.items()
           if kind in announced or is_due(state, one)}
    return announced == due


class Announcements:
    def __init__(self, name: str, catch_up: Callable[[], None]) -> None:
        """`catch_up` reads the directory's new events, and gives those of warnings to `take`."""
        self.name, self.catch_up = name, catch_up
        self.begin_with([{}])

    def begin_with(self, possible: Sequence[State]) -> None:
        self.possible = list(possible)
        self.former: list[State] = []
        self.seen: set[str] = set()  # No end of these kinds has come since a read showed them.

    def see(self, warnings: list[Object]) -> dict[str, Object]:
        shown = by_kind(warnings)
        self.seen.update(shown)
        return shown

    def take(self, message: Object) -> None:
        if message["type"] == BEGIN:
            by_kind([message["data"]["warning"]])
        else:
            self.seen.discard(message["data"]["warning"]["kind"])
        following = [new for state in self.possible if (new := after(state, message))]
        assert following, f"{self.name}: {message} cannot follow {self.possible}"
        self.former += self.possible
        self.possible = following

    def at_backup(self) -> list[State]:
        """Is called after a backup. No event may have been read since the backup began."""
        self.former = []
        self.catch_up()
        return self.former + self.possible

    def await_end(self, kind: str) -> None:
        def has_ended() -> bool:
            self.catch_up()
            return kind not in self.seen

        wait_until(has_ended, lambda: f"the end of `{kind}` in {self.name}")

    def await_agreement(self, warnings: Callable[[], dict[str, Object]]) -> None:
        def is_announced() -> bool:
            self.catch_up()
            shown = warnings()
            return self.seen <= shown.keys() and any(agrees(one, shown) for one in self.possible)

        wait_until(is_announced, lambda: f"the events of {warnings()} in {self.name}, "
                                         f"which has shown {self.seen}, after {self.possible}")
