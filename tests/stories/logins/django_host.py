"""Runs the guide's members.py. express_host.js is the same in JavaScript."""
import logging
from dataclasses import asdict
from datetime import UTC, datetime
from functools import partial
from queue import SimpleQueue
from threading import Semaphore, Thread, current_thread
from typing import Any, Callable
from unittest.mock import patch

import django
from django.conf import settings
from django.db import connection
from rollcall_client import ApiError, HttpTransport, Members


class SlowTimer(HttpTransport):
    """A timer that stops before each deletion and each answer, until the story advances it."""

    def __init__(self, catch_up: Callable[..., None]) -> None:
        super().__init__()
        self.catch_up = catch_up
        self.thread: Thread | None = None
        self.stops, self.proceed = SimpleQueue(), Semaphore(0)
        self.is_cut_off = False

    def send(self, method: str, *request: Any) -> Any:
        if self.is_cut_off:
            raise ConnectionResetError("broken by the story")
        if method == "DELETE":
            self._stop_before("deletion")
        response = super().send(method, *request)
        self._stop_before("answer")
        return response

    def _stop_before(self, what: str) -> None:
        if current_thread() is self.thread:
            self.stops.put(what)
            self.proceed.acquire()

    def advance(self, *org: str) -> str | None:
        """Starts or continues the timer. Returns its next stop, or None once it has ended."""
        if self.thread:
            self.proceed.release()
        else:
            self.thread = Thread(target=self._run, args=org, daemon=True)
            self.thread.start()
        return self.stops.get()

    def finish(self) -> None:
        while self.thread:
            self.advance()

    def _run(self, *org: str) -> None:
        try:
            self.catch_up(*org)
        except Exception:
            logging.getLogger("rollcall_client").exception("The timer has raised an error.")
        connection.close()
        self.thread = None
        self.stops.put(None)


class DjangoHost(logging.Handler):
    def __init__(self, source: str) -> None:
        super().__init__(logging.ERROR)
        database = {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}
        settings.configure(DATABASES={"default": database}, INSTALLED_APPS=[__package__])
        django.setup()
        logging.getLogger("rollcall_client").addHandler(self)
        module = {"__package__": __package__}
        self.timer = SlowTimer(lambda *org: self.members.catch_up(connection, *org))
        with patch("rollcall_client.Members", partial(Members, transport=self.timer)):
            exec(source, module)
        self.members = module["members"]
        self.errors: list[str] = []

    def emit(self, record: logging.LogRecord) -> None:
        self.errors.append(self.format(record))

    def __call__(self, *command: Any) -> tuple[Any, list[str]]:
        """Returns the command's value, and the logged errors."""
        self.errors = []
        match command:
            case "connect", org, options:
                value = self.members.connect(connection, org, **options)
            case "try_connect", org, options:
                value = self._try_connect(org, options)
            case "lose_disconnect", org:
                with patch.object(self.timer, "is_cut_off", True):
                    value = self.members.disconnect(connection, org)
            case "advance_timer", *org:
                value = self.timer.advance(*org)
            case ["finish_timer"]:
                value = self.timer.finish()
            case "receive", body, headers:
                value = self.members.receive(connection, body.encode(), headers)
            case "accept", org, email, flags:
                flags["expires"] = datetime(2999, 1, 1, tzinfo=UTC)
                value = asdict(self.members.accept(connection, org, email, **flags))
            case "status", org:
                value = asdict(self.members.status(connection, org))
            case name, *parameters:
                value = getattr(self.members, name)(connection, *parameters)
        return value, self.errors

    def _try_connect(self, org: str, options: dict) -> str | None:
        """Returns the message of a refusal."""
        try:
            self.members.connect(connection, org, **options)
        except (ApiError, ValueError) as error:
            return str(error)
        return None
