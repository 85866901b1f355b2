"""Finds the customers that should not wait for their turn, because their directories have changed.

The job reads the events of all directories from a stored cursor. They are only a hint: whatever
they miss is found when the customer's turn comes.
"""

from dataclasses import asdict, dataclass

from ..errors import ApiError
from ..http.api import Api
from ..rules.messages import Json
from ..storage.items import NO_CUSTOMER, Items
from ..storage.sql import Sql
from ..storage.store import Store
from .feed import EVENTS_PER_PAGE

_PAGES_PER_CALL = 20
#: The statuses for a cursor that is too old, from another cluster, or from before a restore.
_REFUSED_CURSOR = (400, 410)


@dataclass(frozen=True)
class _Cursor:
    since: str
    #: The customers that the last run has not finished, in the order in which they are served.
    pending: list[str]

    def to_json(self) -> Json:
        return asdict(self)


class Hints:
    def __init__(self, sql: Sql, api: Api) -> None:
        self._sql = sql
        self._api = api.hasty()
        with sql.committing():
            self._stored = self._items().get("events") or _Cursor("now", [])
        self._since = self._stored.since
        #: Maps each customer to the highest sequence number that is known of its directory.
        self.customers = dict.fromkeys(self._stored.pending, 0)

    def read(self) -> None:
        """Adds the directories that have had events since the last run."""
        for _ in range(_PAGES_PER_CALL):
            page = self._read_page()
            for event in page["events"]:
                name = event["directory"]
                self.customers[name] = max(self.customers.get(name, 0), event["sequence"])
            # Keep the cursor after an empty last page, so that an idle run writes nothing.
            if page["events"] or page["more"] or self._since == "now":
                self._since = page["next"]
            if not page["more"]:
                return

    def save(self, pending: list[str]) -> None:
        cursor = _Cursor(self._since, pending)
        if cursor == self._stored:
            return
        with self._sql.committing():
            items = self._items()
            items.put("events", cursor)
            items.flush()

    def _read_page(self) -> Json:
        path = f"/directories/-/events?limit={EVENTS_PER_PAGE}&since={self._since}"
        try:
            return self._api.request("GET", path)
        except ApiError as error:
            if self._since == "now" or error.status not in _REFUSED_CURSOR:
                raise
        self._since = "now"
        return self._read_page()

    def _items(self) -> Items[_Cursor]:
        return Items(Store(self._sql, NO_CUSTOMER), "cursor", lambda data: _Cursor(**data))
