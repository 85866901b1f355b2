"""The model of `match`, `leavers_lose_groups` and `live`, and of what else a backup keeps."""
import random
from typing import Any, NamedTuple, Sequence

from announcements import State
from attention import Attention
from claims import Claim
from model import Changes, Rows, kind_of
from scim import Object

PROVIDERS = [None, "okta", "entra"]
MANAGER_BY = ["externalId", "id", "userName", "email", "employeeNumber"]


class Settings(NamedTuple):
    match: str
    leavers_lose_groups: bool
    live: bool
    has_been_live: bool
    provider: str | None
    checks_sign_ins: bool
    manager_by: str
    manager_by_reset: bool = False
    attention: Attention = Attention()
    marked: frozenset[str] = frozenset()  # No provider has written these groups since a release.
    waiting: Rows = {}  # the mappings of deleted groups. It is never changed in place.
    own_roles: dict[str, str] = {}  # their descriptions by name. It is never changed in place.
    claims: dict[str, Claim] = {}  # by domain. It is never changed in place.
    announced: Sequence[State] = ()  # It is set only for a backup.

    def json(self) -> Object:
        names = "match", "leavers_lose_groups", "live", "provider", "checks_sign_ins", "manager_by"
        return {name: getattr(self, name) for name in names}

    def patched(self, **patch: Any) -> "Settings":
        if "manager_by" in patch:
            patch.setdefault("manager_by_reset", False)
        return self._replace(**patch, has_been_live=self.has_been_live or patch.get("live", False))


def draw(seed: str, rehearses: bool) -> Settings:
    dice = random.Random(seed)
    live = dice.random() < 0.6 and not rehearses
    return Settings(dice.choice(["userName", "externalId"]), dice.random() < 0.5, live, live,
                    dice.choice(PROVIDERS), dice.random() < 0.5, dice.choice(MANAGER_BY))


def unclaimed(rows: Rows) -> list[str]:
    return [key for key, row in rows.items()
            if kind_of(key) == "user" and row["active"] and "externalId" not in row]


def lost_memberships(rows: Rows, changes: Changes, settings: Settings) -> Changes:
    """Returns the removal of the memberships that end for the users whom the changes deactivate."""
    def is_quit(group: str) -> bool:
        return settings.leavers_lose_groups or (
            settings.match == "externalId" and group not in settings.marked
            and "externalId" not in rows.get(group, {}))

    leavers = {key for key, new in changes.items()
               if new and rows.get(key, {}).get("active") and not new["active"]}
    return {key: None for key in rows
            if key.partition("/")[2] in leavers and is_quit(key.partition("/")[0])}
