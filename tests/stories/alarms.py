"""The oracle's rule against false alarms.

A correct life raises no warning, and the application's warnings end when the server's do.
A story names the kinds that a step may raise. It never asks the server which are justified.
"""
from contextlib import contextmanager
from typing import Iterator

from application import Application
from page import Page
from world import World, wait_until


class FalseAlarm(AssertionError):
    """A warning has no cause in the story."""


class Alarms:
    def __init__(self, world: World, page: Page, app: Application) -> None:
        self.world = world
        self.page = page
        self.app = app
        self.may_stand: tuple[str, ...] = ()
        self.may_be_announced: set[str] = set()

    def check(self) -> None:
        for warning in self.page.warnings():
            if warning["kind"] not in self.may_stand:
                raise FalseAlarm(f"{warning['kind']} stands: {warning}")

    def check_events(self) -> None:
        """Finds the warnings that began and ended between two checks."""
        path = f"{self.page.path}/events?type=directory.warning"
        for event in self.world.api("GET", path)["events"]:
            warning = event["data"]["warning"]
            if warning["kind"] not in self.may_be_announced:
                raise FalseAlarm(f"{warning['kind']} was announced: {warning}")

    def allow_briefly(self, kind: str) -> None:
        """The warning is true between two requests of a step, and must end with the second."""
        self.may_be_announced.add(kind)

    @contextmanager
    def allowing(self, *kinds: str) -> Iterator[None]:
        """The block gives cause for these warnings, and must also remove it."""
        before = self.may_stand
        self.may_stand += kinds
        self.may_be_announced.update(kinds)
        yield
        self.may_stand = before
        wait_until(lambda: not self.page.warnings(kinds),
                   f"the end of the warnings {kinds}", pause_s=1)

    def dismiss(self, *kinds: str) -> None:
        """The loss was intended, which no server can tell from a mistake."""
        self.may_be_announced.update(kinds)
        for warning in self.page.warnings(kinds):
            self.world.api("DELETE", f"{self.page.path}/warnings/{warning['kind']}")

    def show_in_application(self, kind: str) -> None:
        """A sync brings a standing warning to the application, usually before its event."""
        self.world.sync(self.page.directory)
        wait_until(lambda: kind in self.app.warnings(), f"{kind} in the application", pause_s=1)

    def await_quiet_application(self) -> None:
        wait_until(lambda: not self.app.warnings(),
                   "the end of the application's warnings", pause_s=1)
