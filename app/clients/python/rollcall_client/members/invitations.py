"""Decides from a customer's status who may accept an invitation, and who may get one."""
import time
from datetime import datetime

from ..logins.rules import Refusal
from ..rules.identity import fold
from .status import MembersStatus, Reading, Waiting


def refusal_of_invitation(email: str, expires: datetime) -> Refusal | None:
    if expires.timestamp() <= time.time():
        return "expired"
    # The Kelvin sign becomes "k" in lower case, but a mail host may keep the two mailboxes apart.
    if not email or email.lower() != fold(email):
        return "spelling"
    return None


def refusal_by_status(
    reading: Reading, email: str, is_guest: bool, is_confirmed: bool
) -> Refusal | None:
    """Takes the email in lower case."""
    status = reading.status
    if status.state == "off":
        return "off"
    # The directory may be live while its webhook is late. Going live has then already removed the
    # unassigned people, and so would miss this one.
    if status.state == "rehearsal" and not reading.is_directory_live:
        return None
    # A pending person may turn out to be a leaver's successor.
    if _with_email(status.pending, email):
        return "unavailable"
    entries = _with_email(status.waiting, email)
    if any(map(_is_doubtful, entries)) and not is_confirmed:
        return "unconfirmed"
    if is_guest:
        return None
    if not status.checked:
        return "unavailable"
    return None if any(map(_can_be_matched, entries)) else "unassigned"


def due_emails(status: MembersStatus) -> list[str]:
    people = [one for one in status.waiting if _can_be_matched(one) and not _is_doubtful(one)]
    return [(one.email or "").lower() for one in people]


def _can_be_matched(person: Waiting) -> bool:
    """The library matches emails only within ASCII, so the login åsa@ would never follow Åsa@."""
    return (person.email or "").lower() == fold(person.email)


def _with_email(people: list[Waiting], email: str) -> list[Waiting]:
    return [one for one in people if (one.email or "").lower() == email]


def _is_doubtful(person: Waiting) -> bool:
    """Returns True if the person may get a leaver's login, or was removed by the application."""
    return bool(person.former or person.removed)
