"""A ticket is a string that the application keeps in a session: `customer:id:secret`.

The session is valid while the account stores the same ticket. The secret is random, so that an old
ticket never becomes valid again. A counter could repeat if the database were restored from a
backup, or if an account's id were reused.
"""

import re
import secrets
from urllib.parse import quote, unquote

from ..rules import Account

_TICKET = re.compile("([^:]+):([^:]+):[0-9a-f]{32}")


def new_ticket(account: Account) -> str:
    parts = [account.customer, account.id, secrets.token_hex(16)]
    return ":".join(quote(part, safe="") for part in parts)


def parse_ticket(ticket: object) -> tuple[str, str] | None:
    """Returns the customer and account id in a session's ticket, or None if it is malformed."""
    match = _TICKET.fullmatch(ticket) if isinstance(ticket, str) and ticket.isascii() else None
    if not match or "\0" in unquote(match[0]):
        return None
    return unquote(match[1]), unquote(match[2])


def has_ticket(account: Account, ticket: str) -> bool:
    return secrets.compare_digest(account.ticket or "", ticket)
