"""The timer of `Members` as a management command."""
# mypy: disable-error-code="import, misc"
import math
import signal
import time
from argparse import ArgumentParser
from contextlib import suppress
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.core.management.base import BaseCommand, CommandError
from django.db import DEFAULT_DB_ALIAS, connections

from ....members.members import Members
from ...setting import load_members


class Command(BaseCommand):
    help = "Runs the timer of ROLLCALL_MEMBERS. It is silent unless something fails."
    # Cron would mail the project's unrelated warnings every minute.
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
            default=DEFAULT_DB_ALIAS,
            choices=tuple(connections),
            help="The database of the memberships.",
        )

    def handle(self, *, every: float | None, database: str, **_: object) -> None:
        if every is not None and not 0 < every < math.inf:
            raise CommandError("--every needs a positive number of seconds.")
        try:
            members = load_members()
        except ImproperlyConfigured as error:
            raise CommandError(str(error)) from error
        if "url" in members._missing_arguments:
            raise CommandError("Rollcall's URL is not set.")

        before = members._failure_count
        if every is None:
            members.catch_up(connections[database])
        else:
            _repeat(members, connections[database], every)
        if count := members._failure_count - before:
            raise CommandError(f"Failures: {count}. The last one was {members._last_failure}")


def _repeat(members: Members, db: Any, interval_s: float) -> None:
    """One customer's failure must not end the timer, which removes the others' leavers."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with suppress(KeyboardInterrupt):
        while True:
            due = time.monotonic() + interval_s
            members.catch_up(db)
            connections.close_all()  # The database may restart before the next run.
            time.sleep(max(0, due - time.monotonic()))
