"""The fake server, which answers the library's requests and sends it signed webhooks."""

import base64
import hmac
import inspect
import json
import threading
import time
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from typing import TypedDict
from urllib.parse import urlsplit

from ..http.api import CustomerId, Json, name_of
from ..transport import Response, Transport
from .customer import FakeCustomer
from .directory import Directory
from .routes import Request, respond

ISSUER = "https://idp.invalid"
KEY = b"the key of the fake, for tests only"

Headers = dict[str, str]


class Options(TypedDict):
    url: str
    token: str
    secret: str
    transport: Transport


class SignIn(TypedDict):
    issuer: str
    provider: str


class FakeServer:
    """An in-memory fake of Rollcall's server. Your tests run the real library against it.

    Several threads may send requests at once, but do not change a customer while a request is
    running.

    Args:
        attributes: The names in your setting `ROLLCALL_ATTRIBUTES`, for `Members.profiles`.
        roles: The names of Rollcall's shared roles. By default, every role exists.

    Attributes:
        options: Keyword arguments for `Members`, `Rollcall`, or their asynchronous forms.
        sign_in: Keyword arguments for `connect`. Their `issuer` matches the `iss` claim of each
            `FakePerson`.
        down: Set this to True to simulate an outage. Requests then fail immediately with
            `Unavailable`, and webhooks stay queued.
    """

    def __init__(
        self, *, attributes: Sequence[str] = (), roles: Sequence[str] | None = None
    ) -> None:
        for option, names in ("attributes", attributes), ("roles", roles):
            if isinstance(names, str):
                raise TypeError(f"Pass a list of names as `{option}`, not a string.")
        self._declared = tuple(attributes)
        self._shared_roles = None if roles is None else tuple(roles)
        self._directories: dict[str, Directory] = {}
        self._lock = threading.Lock()
        self.down = False
        self.sign_in = SignIn(issuer=ISSUER, provider="okta")
        self.options = Options(
            url="https://rollcall.invalid",
            token="token-of-the-fake",
            secret="whsec_" + base64.b64encode(KEY).decode(),
            transport=self,
        )

    def customer(self, name: CustomerId, *, issuer: str = ISSUER) -> FakeCustomer:
        """Returns a customer that the application has connected.

        Args:
            name: The name of the customer's directory.
            issuer: The `iss` claim of the customer's people. It defaults to the issuer in
                `sign_in`.
        """
        name = name_of(name)
        if name not in self._directories:
            raise ValueError(
                f"The fake has no customer {name}. Call the library's `connect` first."
            )
        return FakeCustomer(self._directories[name], issuer)

    def deliver(self, receive: Callable[[bytes, Headers], object]) -> None:
        """Sends the queued webhooks in order.

        If `receive` raises, the failed webhook stays queued, and the next call sends it again.

        Args:
            receive: `receive(body, headers)` passes a webhook to the application.
        """
        for body, headers in self._webhooks():
            result = receive(body, headers)
            if inspect.iscoroutine(result):
                result.close()
                raise TypeError("`receive` is asynchronous, so use `deliver_async`.")

    async def deliver_async(self, receive: Callable[[bytes, Headers], Awaitable[object]]) -> None:
        """Works like `deliver`, but awaits `receive`. Use it with `AsyncRollcall`."""
        for body, headers in self._webhooks():
            await receive(body, headers)

    def send(
        self, method: str, url: str, headers: Mapping[str, str], body: bytes | None, timeout: float
    ) -> Response:
        """Answers a request from the library. This method implements `Transport`."""
        # Answer 500, because the library would retry most other failures, and slow the tests.
        if self.down:
            return 500, {}, b"{}"
        content = json.loads(body or b"{}")
        request = Request(method, urlsplit(url), content, self._declared, self._shared_roles)
        with self._lock:
            status, answer = respond(self._directories, request)
            return status, {}, json.dumps(answer).encode()

    def _webhooks(self) -> Iterator[tuple[bytes, Headers]]:
        """Yields the waiting webhooks.

        A webhook counts as delivered when the caller asks for the next one.
        """
        for directory in list(self._directories.values()):
            while directory.delivered < len(directory.events) and not self.down:
                event = directory.events[directory.delivered]
                yield _sign(event)
                directory.delivered = max(directory.delivered, event["sequence"])


def _sign(event: Json) -> tuple[bytes, Headers]:
    body = json.dumps(event).encode()
    timestamp = str(int(time.time()))
    digest = hmac.digest(KEY, f"{event['id']}.{timestamp}.".encode() + body, "sha256")
    return body, {
        "content-type": "application/json",
        "webhook-id": event["id"],
        "webhook-timestamp": timestamp,
        "webhook-signature": "v1," + base64.b64encode(digest).decode(),
    }
