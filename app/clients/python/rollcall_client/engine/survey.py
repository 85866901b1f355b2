"""Requests surveys, which search a customer's records for remaining work.

Most work for `catch_up` is listed in backlogs, and a survey finds the rest. That work arises
rarely: a callback fails, a user loses its account, or release 0.8.0 has applied a webhook. The
customer's record then requests a survey, in which `catch_up` reads all records once. Requests are
numbered, because a survey holds no lock.
"""
from operator import attrgetter

from ..rules.records import Account, Customer, Survey

_keys = attrgetter("entered_key", "user_key", "subject")


def is_from_older_release(stored: Customer) -> bool:
    """Returns True if an older release wrote the customer's record last.

    Release 0.8.0 advances the customer's sequence number, and leaves that of `survey` behind.
    """
    if stored.survey:
        return stored.survey["sequence"] != stored.sequence
    return stored.sequence > 0 or stored.issuer is not None


def survey_of(stored: Customer) -> Survey:
    """Returns the stored `survey`, with a new request if an older release wrote it last."""
    survey = (stored.survey or Survey(sequence=0, requested=0, done=0, has_waiting=False)).copy()
    survey["sequence"] = stored.sequence
    if is_from_older_release(stored):
        survey["requested"] += 1
    return survey


class SurveyNotes:
    """What one transaction has to add to the customer's `survey`."""

    def __init__(self) -> None:
        self.is_requested = False
        #: The new value of the survey's `has_waiting`, or None to keep the stored one.
        self.has_waiting: bool | None = None
        self._done = 0
        self._has_freed_user = False
        self._may_end_wait = False

    def begin(self, stored: Customer) -> int:
        """Resets `has_waiting`, requests a survey, and returns that request's number."""
        self.is_requested = True
        self.has_waiting = False
        return survey_of(stored)["requested"] + 1

    def finish(self, request: int) -> None:
        self._done = request

    def note_change(self, old: Account | None, account: Account) -> None:
        """Notes a change of an account after which its user may need a new account."""
        if not old or not old.user_id:
            self._may_end_wait |= old is not None or not account.user_id
            return
        loses_user = account.user_id != old.user_id or account.removed != old.removed
        self._has_freed_user |= loses_user and old.leaver != "left"
        pairs = zip(_keys(old), _keys(account))
        self._may_end_wait |= any(before and before != after for before, after in pairs)

    def apply_to(self, stored: Customer, customer: Customer) -> Survey:
        """Returns the value of `survey` to save with `customer`."""
        survey = survey_of(stored)
        survey["sequence"] = customer.sequence
        survey["done"] = max(survey["done"], self._done)
        if self.has_waiting is not None:
            survey["has_waiting"] = self.has_waiting
        may_be_due = self._has_freed_user or (self._may_end_wait and survey["has_waiting"])
        if self.is_requested or (customer.live and may_be_due):
            survey["requested"] += 1
        return survey
