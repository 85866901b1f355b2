"""What one run of the reconciliation job does for one customer.

The steps are separate methods, because the run takes each step for all customers before the next.
So one customer's backlog does not delay another's leavers.
"""

import time
from collections.abc import Sequence
from functools import partial

from ..customers.connect import find_directory
from ..customers.enrolment import enrol_new_members
from ..engine.catch_up import catch_up
from ..engine.engine import Engine
from ..logins.rules import Rules
from ..provisioning.copy import is_copy_of
from ..rules import Account, Customer
from ..rules.checks import NOBODY
from ..rules.messages import Found, Json
from ..storage.gaps import read_gaps
from ..storage.wanted_copy import read_wanted_copy
from .announcements import find_outdated, withdraw
from .compare import Comparison
from .departures import remove_leavers_after
from .directory import is_restored
from .failures import Failures
from .feed import apply_events, apply_webhook
from .missed import mend_gaps
from .renames import find_due, find_skipped, repeat_rename
from .report import Reports
from .snapshot import copy_directory

#: The most time that a run spends on one customer's events and copy. The same limit holds for the
#: work that earlier runs, or a newly verified domain, have queued.
CUSTOMER_S = 20


class Visit:
    def __init__(self, engine: Engine, rules: Rules, reports: Reports, failures: Failures) -> None:
        self.engine = engine
        self._rules = rules
        self._reports = reports
        self._failures = failures
        options, api, sql = engine.options, engine.api, engine.store.sql
        self._deliver = partial(apply_webhook, options, api, sql, self._report_comparison)
        #: The directory's sequence number when this run looked it up.
        self.newest = -1
        #: The number of events that were not applied at that time.
        self.lag = 0
        #: True while the customer lacks events or a copy that the job may apply.
        self.is_behind = False
        #: True if only a copy of the directory is left to do.
        self.awaits_copy = False
        #: True if only Rollcall can tell whether an unmatched member has left.
        self.is_unsure = False
        self._stored_report: Json | None = None
        self._left_s: float = CUSTOMER_S
        self._is_compared = False
        #: After a failed comparison the run tries no other, so that the error is reported once.
        self._has_failed = False
        #: The ids of the members who still need a user in the directory.
        self._unlisted: list[str] = []
        #: The members whose rename was skipped.
        self._skipped: list[Account] = []

    def compare(self, leavers: Sequence[Found] | None = None) -> int:
        """Records the application's changes to the members, and returns the number of members.

        With `leavers`, even if there are none, it may ask Rollcall about unmatched members.
        """
        self._is_compared = True
        if self._has_failed:
            return 0
        try:
            comparison = Comparison(self.engine)
            if leavers is None:
                members = comparison.compare_all()
            else:
                members = comparison.compare_with_directory(leavers)
            self._unlisted = comparison.find_unlisted(members)
        except Exception as error:
            self._report_comparison(error, self.engine.customer)
            return 0
        self._skipped = find_skipped(members)
        self.is_unsure = comparison.is_unsure
        if self.engine.options.report:
            self._reports.note_members(self.engine.customer, members, comparison)
        return len(members)

    def begin(self, customer: Customer, newest: int, stored_report: Json | None) -> None:
        """Removes the leavers. If the customer lacks nothing, it also finishes the visit."""
        self.newest = newest
        self.lag = newest - customer.sequence
        # If the library's sequence number is ahead of Rollcall's, it ignores new events as
        # outdated. It may then have missed a leaver, and sends no report.
        self._stored_report = stored_report if self.lag >= 0 else None
        is_behind = self.lag > 0 or (self.lag == 0 and self._is_incomplete())
        # The steps below need each member's current email and `keep` flag.
        if not self._is_compared and (is_behind or not customer.live):
            self.compare()
        if not is_behind:
            self._finish(customer, has_changed=False)
            return
        directory = self._find_directory()
        if not directory:
            return
        leavers = remove_leavers_after(self.engine, customer.sequence) if self.lag else []
        if leavers or self.is_unsure:
            self.compare(leavers)
        # A backup may show leavers as active, so the job adds nobody until it has been reviewed.
        self.is_behind = not is_restored(directory)

    def follow(self, deadline: float, may_copy: bool) -> None:
        """Applies the events that no webhook has brought, and if allowed makes a wanted copy."""
        engine = self.engine
        began = time.monotonic()
        if self._left_s <= 0:
            return
        deadline = min(deadline, began + self._left_s)
        # Ask again, because the other customers may have taken a while.
        newest = engine.api.access(engine.customer, {"id": NOBODY}).get("sequence")
        directory = self._find_directory()
        if newest is None or not directory or is_restored(directory):
            self.is_behind = False
            return
        has_events = apply_events(engine, self._deliver, newest, deadline)
        mend_gaps(engine)
        if has_events and may_copy:
            copy_directory(engine, self._deliver, deadline)
        seconds = deadline - time.monotonic()
        catch_up(engine, engine.store.sql.committing, asks_declined=False, seconds=seconds)
        self._left_s -= time.monotonic() - began
        self.compare(())
        self.awaits_copy = has_events and self._is_incomplete()
        if has_events and not self.awaits_copy:
            self.is_behind = False
            with engine.store.sql.committing():
                customer = engine.store.customer()
            self._finish(customer, has_changed=True)

    def _finish(self, customer: Customer, has_changed: bool) -> None:
        """Does the work that needs an up-to-date copy of the directory."""
        if self.is_unsure and not has_changed:
            self.compare(())
        if not customer.live and not self._has_failed:
            self._update_placeholders()
        if self._stored_report and not self._has_failed:
            self._reports.note_turn(customer.name, self._stored_report, has_changed)
        if self._skipped:
            for id in find_due(self.engine, self._rules, self._skipped):
                with self._failures.attempt(customer.name):
                    repeat_rename(self.engine, self._rules, id)

    def _update_placeholders(self) -> None:
        """Keeps the rehearsal's list of who loses access true.

        Several applications may follow one directory, and one may need a placeholder that another
        has added. So only the application with the option `report` deletes placeholders.
        """
        engine = self.engine
        outdated = []
        if engine.options.report:
            with self._failures.attempt(engine.customer):
                outdated = find_outdated(engine)
        directory = self._find_directory() if self._unlisted or outdated else None
        if not directory or directory["live"] or is_restored(directory):
            return
        if not directory.get("was_live"):
            with self._failures.attempt(engine.customer):
                withdraw(engine, outdated)
        enrol_new_members(engine, self._unlisted, directory.get("was_live", False))

    def _is_incomplete(self) -> bool:
        store = self.engine.store
        with store.sql.committing():
            return read_gaps(store).need_mending or read_wanted_copy(store) is not None

    def _find_directory(self) -> Json | None:
        """Returns None if the directory is missing or was replaced. Neither removes anybody."""
        directory = find_directory(self.engine)
        if not directory:
            return None
        with self.engine.store.sql.committing():
            return directory if is_copy_of(self.engine.store, directory["created"]) else None

    def _report_comparison(self, error: Exception, name: str) -> None:
        if not self._has_failed:
            self._failures.report(error, name)
        self._has_failed = True
