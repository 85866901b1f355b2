"""The reconciliation job of `Members` as a management command."""

# mypy: disable-error-code="import, misc"
import math
import signal
import time
from argparse import ArgumentParser
from collections.abc import Callable
from contextlib import suppress

from django.core.exceptions import ImproperlyConfigured
from django.core.management.base import BaseCommand, CommandError
from django.db import connections

from ....members.members import Members, Subject
from ...databases import choose_database, customers_in, routed_database
from ...setting import load_members


class Command(BaseCommand):
    help = "Runs the reconciliation job of ROLLCALL_MEMBERS. It is silent unless something fails."
    # Skip the system checks, because cron would mail their warnings every minute.
    requires_system_checks: list[str] = []

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument(
            "--every",
            type=float,
            metavar="SECONDS",
            help="Repeats at this interval, also after a failure, until SIGTERM or SIGINT.",
        )
        parser.add_argument(
            "--database",
            choices=tuple(connections),
            help="The database of the memberships. By default, the router chooses it.",
        )

    def handle(self, *, every: float | None, database: str | None, **_: object) -> None:
        if every is not None and not 0 < every < math.inf:
            raise CommandError("--every needs a positive number of seconds.")
        try:
            members = load_members()
        except ImproperlyConfigured as error:
            raise CommandError(str(error)) from error
        if "url" in members._missing_arguments:
            raise CommandError("Rollcall's URL is not set.")

        self._watched = set() if database else set(connections)
        before = members._failure_count
        if every is None:
            self._run(members, database)
        else:
            _repeat(lambda: self._run(members, database), every)
        if count := members._failure_count - before:
            raise CommandError(f"Failures: {count}. The last one was {members._last_failure}")

    def _run(self, members: Members, database: str | None) -> None:
        try:
            members.catch_up(connections[database or choose_database()])
            for alias in sorted(self._watched):
                self._warn_of_customers_in(alias)
        except Exception as error:
            members._report(error, Subject(""))

    def _warn_of_customers_in(self, alias: str) -> None:
        """Warns once if another database has customers that this job does not serve.

        This is not an error, because a second job may serve that database.
        """
        own = routed_database()
        if alias == own:
            return
        try:
            customers = customers_in(alias)
        except Exception:
            # Stop checking this database, so that its outage cannot fail or delay the job.
            self._watched.remove(alias)
            return
        if customers and (lacking := customers - customers_in(own)):
            self._watched.remove(alias)
            self.stderr.write(
                f'Warning: the database "{alias}" has connected customers that "{own}" lacks, such '
                f"as {min(lacking)}, so their leavers may stay. Route the app rollcall_client to "
                "the database of your memberships, or pass --database."
            )


def _repeat(run: Callable[[], None], interval_s: float) -> None:
    """Runs the job at each interval, also after a failure, until SIGTERM or SIGINT."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with suppress(KeyboardInterrupt):
        while True:
            due = time.monotonic() + interval_s
            run()
            _close_connections()
            time.sleep(max(0, due - time.monotonic()))


def _close_connections() -> None:
    """Closes all connections and pools, because the database may restart before the next run."""
    connections.close_all()
    for db in connections.all():
        if db.settings_dict["OPTIONS"].get("pool") and hasattr(db, "close_pool"):
            db.close_pool()
