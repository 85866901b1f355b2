"""A leaver may have a second login that no comparison has seen yet.

A webhook must not list all members to find it. So each departure is stored until the next
comparison of the whole customer.
"""
from dataclasses import asdict, dataclass

from ..rules.logins import hash_email
from ..rules.messages import Found, Json
from ..storage.items import Items
from ..storage.store import Store


@dataclass(frozen=True)
class Departure:
    """The hashes are of the email and the userName that the user had at this sequence number."""

    user_id: str
    sequence: int
    hashes: list[str]

    @property
    def id(self) -> str:
        return f"{self.user_id}/{self.sequence}"

    def to_json(self) -> Json:
        return asdict(self)


class Departures:
    def __init__(self, store: Store) -> None:
        self.items = Items(store, "departure", _from_json)
        self._customer = store.name
        self._recent: list[Found] = []

    def add(self, person: Found) -> None:
        """`person` is the person before leaving."""
        user = person.user
        if not user.external_id:
            return
        hashes = [hash_email(self._customer, name) for name in (user.email, user.user_name) if name]
        departure = Departure(user.id, person.sequence, hashes)
        self.items.put(departure.id, departure)
        # An earlier leaver's email may have passed on, so a whole comparison must decide.
        if user.active:
            self._recent.append(person)

    def take_recent(self) -> list[Found]:
        """Returns the people who have lost access since the last call."""
        recent = self._recent
        self._recent = []
        return recent

    def delete(self, departures: list[Departure]) -> None:
        ids = {departure.id for departure in departures}
        self.items.delete_where(lambda departure: departure.id in ids)


def _from_json(data: Json) -> Departure:
    return Departure(data["user_id"], data["sequence"], data["hashes"])
