"""Stores a customer's verified domains, so that callbacks can check an email without a request."""

from dataclasses import dataclass

from ..rules.identity import fold
from ..rules.messages import Json
from .items import Items
from .store import Store


@dataclass(frozen=True)
class Domains:
    #: The verified domains. An international domain is listed in both of its spellings.
    names: frozenset[str] = frozenset()
    #: The newly verified domains. While a domain was unverified, the application may have refused
    #: to give members an email address in that domain. The domain stays in this list until the
    #: library has queued the `changed` callback for those members.
    added: frozenset[str] = frozenset()

    def owns(self, email: str | None) -> bool:
        return domain_of(email) in self.names

    def to_json(self) -> Json:
        return {"names": sorted(self.names), "added": sorted(self.added)}


def domain_of(email: str | None) -> str:
    """Returns the text after the first `@`, so an email with two `@` matches no domain."""
    return (fold(email) or "").partition("@")[2]


def read_domains(store: Store) -> Domains:
    return _items(store).get(store.name) or Domains()


def save_domains(store: Store, domains: Domains) -> None:
    """Stores the verified domains. The caller holds the customer's lock."""
    items = _items(store)
    items.put(store.name, domains)
    items.flush()


def clear_domains(store: Store) -> None:
    _items(store).clear()


def _items(store: Store) -> Items[Domains]:
    return Items(
        store, "domains", lambda data: Domains(frozenset(data["names"]), frozenset(data["added"]))
    )
