"""Tracks when `catch_up` must run a survey: a full scan of a customer's records.

Most pending work is stored in queues. A scan is needed only if a callback has failed, a user has
lost its account, or the record dates from release 0.8.0. The scan holds no lock, so another
transaction may request a new scan while one is running. Requests are stored as a counter rather
than a flag, so that finishing one scan does not cancel the next.
"""

from operator import attrgetter

from ..rules.records import Account, Customer, Survey

_keys = attrgetter("entered_key", "user_key", "subject")


def is_from_older_release(stored: Customer) -> bool:
    """Returns True if release 0.8.0 or older applied the customer's last webhook.

    Newer releases store each sequence number twice: in `sequence`, and inside `survey`. The older
    ones update only `sequence`, so the two numbers then differ.
    """
    if stored.survey:
        return stored.survey["sequence"] != stored.sequence
    return stored.sequence > 0 or stored.issuer is not None


def survey_of(stored: Customer) -> Survey:
    """Returns the customer's counters of requested and finished full scans (`survey`).

    If release 0.8.0 or older applied the last webhook, `requested` is increased by one. The extra
    scan finds any work that the old release left undone.
    """
    survey = (stored.survey or Survey(sequence=0, requested=0, done=0, has_waiting=False)).copy()
    survey["sequence"] = stored.sequence
    if is_from_older_release(stored):
        survey["requested"] += 1
    return survey


class SurveyNotes:
    """Collects one transaction's changes to `customer.survey`, which tracks full scans."""

    def __init__(self) -> None:
        self.is_requested = False
        #: Whether some user's new account is on hold because an existing account may turn out to
        #: belong to that person. If this field is not set, the stored `has_waiting` stays as it is.
        self.has_waiting: bool | None = None
        self._done = 0
        self._has_freed_user = False
        self._may_end_wait = False

    def begin(self, stored: Customer) -> int:
        """Records the start of a full scan, and returns the request number to pass to `finish`.

        `has_waiting` is reset, because the scan computes it again.
        """
        self.is_requested = True
        self.has_waiting = False
        return survey_of(stored)["requested"] + 1

    def finish(self, request: int) -> None:
        self._done = request

    def note_change(self, old: Account | None, account: Account) -> None:
        """Records whether some directory user may need a new account after this change."""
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
