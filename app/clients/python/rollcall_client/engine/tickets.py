"""A ticket ties a session to its account: `customer:id:secret`.

The secret is random, because a counter would repeat after a restore or a reused id, and revive
another person's ticket.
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
    """Returns the customer and the id that a ticket names, or None if it is malformed."""
    match = _TICKET.fullmatch(ticket) if isinstance(ticket, str) and ticket.isascii() else None
    if not match or "\0" in unquote(match[0]):
        return None
    return unquote(match[1]), unquote(match[2])


def has_ticket(account: Account, ticket: str) -> bool:
    return secrets.compare_digest(account.ticket or "", ticket)
