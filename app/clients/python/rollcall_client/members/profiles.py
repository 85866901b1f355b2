"""Reads the members' declared attributes and managers, and translates users to logins.

A user's id alone does not identify a person. A placeholder has one too, and after a restore or a
change of provider the id may be another person's. So the user must also have the external ID that
the library knows for that member.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from ..engine.engine import Engine
from ..errors import Unavailable
from ..http.api import path_of
from ..provisioning.copy import copied_users, is_connected_directory
from ..rules import Customer
from ..rules.messages import Json
from ..storage.rows import read_pairs
from .status import is_stale_match

#: A user's id and external ID.
_Identity = tuple[str | None, str | None]


@dataclass(frozen=True)
class MemberProfile:
    """What the provider says about a member, as `Members.profiles` returns it."""

    #: Each attribute of the setting `ROLLCALL_ATTRIBUTES`, except `manager`. A value is None if the
    #: provider has sent none, or several.
    attributes: dict[str, str | None]
    #: The id of the manager's login, or None unless the manager is a matched member too.
    manager: str | None


def read_profiles(engine: Engine) -> dict[str, MemberProfile]:
    _connected_customer(engine)
    users = {_identity_of(user): user for user in _list_users(engine)}
    # Check the directory last, because it may have been replaced between two pages.
    _require_same_directory(engine)
    logins = {one: login for one, login in _matched_members(engine) if one in users}

    def profile_of(user: Json) -> MemberProfile:
        manager = logins.get(_identity_of(user["manager"])) if user["manager"] else None
        return MemberProfile(user["attributes"], manager)

    return {login: profile_of(users[identity]) for identity, login in logins.items()}


def _identity_of(user: Json) -> _Identity:
    return user["id"], user["externalId"]


def _list_users(engine: Engine) -> Iterator[Json]:
    path = f"{path_of(engine.customer)}/profiles"
    page: Json = {"next": "0", "more": True}
    while page["more"]:
        page = engine.api.request("GET", f"{path}?since={page['next']}")
        yield from page["users"]


def _connected_customer(engine: Engine) -> Customer:
    customer = engine.store.customer()
    if not customer.connected:
        raise Unavailable(f"The customer {customer.name} is not connected. Call `connect` first.")
    return customer


def _require_same_directory(engine: Engine) -> None:
    name = engine.customer
    directory = engine.api.request("GET", path_of(name))
    if not is_connected_directory(engine.store, directory.get("created", "")):
        raise Unavailable(f"The directory {name} is not the connected one. Call `connect` again.")


def _matched_members(engine: Engine) -> Iterator[tuple[_Identity, str]]:
    # An account omits an external ID that equals the userName or email, but the copy has it.
    users = [one.person.user for one in copied_users(engine.store).all()]
    keys = {user.id: user.external_id for user in users}
    pairs = read_pairs(engine.options, engine.store, None)
    customer = _connected_customer(engine)
    for pair in pairs:
        account = pair.account
        if not pair.row or not account or not account.user_id:
            continue
        if not account.open or account.removed:
            continue
        if not customer.live and is_stale_match(pair):
            continue
        if key := account.user_key or keys.get(account.user_id):
            yield (account.user_id, key), pair.id
