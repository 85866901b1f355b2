"""Passes the errors of one run of the job to `failed`, so that the run can go on."""

from collections.abc import Iterator
from contextlib import contextmanager

from ..errors import ApiError
from .feed import Failed


class Failures:
    def __init__(self, failed: Failed) -> None:
        self._failed = failed
        self._was_refused = False

    @contextmanager
    def attempt(self, name: str) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            self.report(error, name)

    def report(self, error: Exception, name: str) -> None:
        """A rejected API token fails every customer, so that error is reported only once."""
        is_refusal = isinstance(error, ApiError) and error.status in (401, 403)
        if not is_refusal or not self._was_refused:
            self._failed(error, name)
        self._was_refused |= is_refusal
