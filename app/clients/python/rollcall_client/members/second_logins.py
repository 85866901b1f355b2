"""A user has one account, but further members may have that person's email or userName."""
from collections.abc import Iterable

from ..provisioning.copy import Copy
from ..rules import Account
from ..rules.identity import fold, same_address
from ..rules.logins import is_known_only_by_email
from ..rules.messages import Message, User
from ..rules.steps import Leave, Match
from ..storage.scope import concerns_everybody
from ..writer import Writer
from .rows import Row, read_rows


def close_second_logins(writer: Writer, copy: Copy, message: Message) -> None:
    """Closes the known second logins of this message's leavers. `catch_up` finds the others."""
    leavers = copy.departures.take_recent() if copy.departures else []
    if not writer.customer.connected or concerns_everybody(message):
        return
    for leaver in leavers:
        if leaver.sequence > writer.customer.released:
            decide_second_logins(writer, copy, leaver.user, Leave)


def decide_second_logins(
    writer: Writer, copy: Copy, user: User, step: type[Leave] | type[Match]
) -> None:
    """Takes a step for each known second login of this user. All lookups use an index."""
    own = writer.store.accounts([("user_id", user.id)])
    noted = writer.store.accounts([("id", one) for one in second_logins_of(own)])
    emails = [one.email for one in noted if is_known_only_by_email(one)]
    names = [user.email, user.user_name, *emails]
    accounts = writer.store.accounts([("address", fold(name)) for name in names])
    logins = [account for account in accounts if is_known_only_by_email(account)]
    if not logins:
        return
    holders = filter(None, (one.user_id or one.user_name_of for one in accounts))
    people = [one.person for one in map(copy.users.get, [user.id, *holders]) if one]
    rows = _try_read_rows(writer, copy, logins)
    for login in logins:
        row = rows.get(login.id)
        if row and same_address(row.email, login.email):
            writer.take(step(login.id, login.email, people, row.keep))


def second_logins_of(accounts: Iterable[Account]) -> set[str]:
    return {login for account in accounts for login in account.second_logins or []}


def _try_read_rows(writer: Writer, copy: Copy, accounts: list[Account]) -> dict[str, Row]:
    """A failure of `list` must hold up no leaver."""
    rows: dict[str, Row] = {}

    def read(*_: object) -> None:
        rows.update(read_rows(writer.app, writer.store, [account.id for account in accounts]))

    copy.callbacks.attempt(read, accounts[0])
    return rows
