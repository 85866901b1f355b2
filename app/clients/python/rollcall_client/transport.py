"""Sends one HTTP request. The API module decides what a response means, and when to retry."""

import base64
import io
import os
import selectors
import socket
import ssl
import threading
import time
import urllib.request
from collections import deque
from collections.abc import Mapping
from concurrent.futures import Future
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from typing import Any, Protocol
from urllib.parse import SplitResult, unquote, urlsplit

# A connection is dropped after this idle time, because a firewall may have forgotten it, and a
# request would then hang.
MAX_IDLE_S = 30
# The maximum number of idle connections per server. Concurrent threads may slightly exceed it.
MAX_IDLE_CONNECTIONS = 32

# The status, the headers and the body.
Response = tuple[int, Mapping[str, str], bytes]


class Transport(Protocol):
    """What the library needs of an HTTP client. Several threads may call it at once."""

    def send(
        self, method: str, url: str, headers: Mapping[str, str], body: bytes | None, timeout: float
    ) -> Response:
        """Returns the status, headers and body of any response. It must not follow redirects.

        Raises:
            OSError: No complete response arrived within `timeout` seconds.
        """


class HttpTransport:
    """The default transport. It reuses connections, and is safe with threads and after a fork.

    Args:
        ssl_context: The TLS settings. By default, the system's certificate authorities are trusted.
        proxy: The URL of an HTTP proxy, or True to follow `https_proxy`, `http_proxy` and
            `no_proxy`. By default these variables are ignored, because an application may have
            set them for other destinations.

    Raises:
        ValueError: The proxy's URL is invalid.
    """

    def __init__(
        self, *, ssl_context: ssl.SSLContext | None = None, proxy: str | bool | None = None
    ) -> None:
        # A child process that inherits a held lock at a fork would wait for it forever. So
        # `_context_locks` has one lock per process, and `_idle` relies on a deque's atomic
        # operations instead of a lock.
        self._idle: dict[tuple[str, str], deque[_IdleConnection]] = {}
        self._context_locks: dict[int, threading.Lock] = {}
        self._given_context = ssl_context
        self._context = ssl_context
        self._proxy = proxy
        if proxy and isinstance(proxy, str):
            _parse_proxy(proxy)

    def send(
        self, method: str, url: str, headers: Mapping[str, str], body: bytes | None, timeout: float
    ) -> Response:
        """See `Transport.send`."""
        deadline = time.monotonic() + timeout
        server = urlsplit(url)
        proxy = self._proxy_for(server)
        idle = self._idle.setdefault((server.scheme, server.netloc), deque())
        target = server._replace(scheme="", netloc="").geturl()
        if proxy and server.scheme == "http":
            target = url
            headers = {**headers, **_proxy_headers(proxy)}

        def exchange(connection: HTTPConnection) -> Response:
            try:
                _limit_responses(connection, deadline)
                connection.sock.settimeout(_time_left(deadline))
                connection.request(method, target, body, headers)
                with connection.getresponse() as response:
                    result = response.status, dict(response.getheaders()), response.read()
            except BaseException:
                # Close the connection, so that the next request does not receive a late response.
                connection.close()
                raise
            _keep(idle, connection)
            return result

        try:
            if kept := _take(idle):
                # If the reused connection fails, retry on a new one, because the server may close
                # an idle connection at any time. A retry is safe, because each write is a DELETE or
                # has an Idempotency-Key.
                with suppress(ConnectionError, ssl.SSLError):
                    return exchange(kept)
            return exchange(self._open(server, proxy, deadline))
        except HTTPException as error:
            raise ConnectionError(str(error)) from error

    def close(self) -> None:
        """Closes the idle connections. A later request opens a new one."""
        for idle in list(self._idle.values()):
            with suppress(IndexError):
                while True:
                    idle.pop().connection.close()

    def __del__(self) -> None:
        if hasattr(self, "_idle"):  # `_idle` is missing if the constructor got wrong arguments.
            self.close()

    def __reduce__(self) -> tuple[Any, ...]:
        """Pickles only the settings, so that the transport can be passed to another process."""
        return partial(type(self), ssl_context=self._given_context, proxy=self._proxy), ()

    def _proxy_for(self, server: SplitResult) -> SplitResult | None:
        if not self._proxy:
            return None
        if isinstance(self._proxy, str):
            return _parse_proxy(self._proxy)
        url = urllib.request.getproxies().get(server.scheme)
        if not url or urllib.request.proxy_bypass(server.netloc):
            return None
        return _parse_proxy(url)

    def _open(
        self, server: SplitResult, proxy: SplitResult | None, deadline: float
    ) -> HTTPConnection:
        connection = _connect(self._new_connection(server, proxy), deadline)
        if server.scheme == "http":
            return connection
        # Do the TLS handshake in the caller's thread. A helper thread would take an OpenSSL lock
        # when it ends, and a child that is forked at that moment would wait for the lock forever.
        try:
            # Use only half of the remaining time, so that another attempt can follow a stalled
            # handshake.
            connection.sock.settimeout(_time_left(deadline) / 2)
            connection.sock = self._ssl_context().wrap_socket(
                connection.sock, server_hostname=server.hostname
            )
        except BaseException:
            connection.close()
            raise
        return connection

    def _new_connection(self, server: SplitResult, proxy: SplitResult | None) -> HTTPConnection:
        host = proxy.hostname if proxy else server.netloc
        port = (proxy.port or 80) if proxy else None
        if server.scheme == "http":
            return HTTPConnection(str(host), port)
        connection = HTTPSConnection(str(host), port, context=self._ssl_context())
        if proxy:
            connection.set_tunnel(server.netloc, headers=_proxy_headers(proxy))
        return connection

    def _ssl_context(self) -> ssl.SSLContext:
        """Builds the context once, because loading CA certificates costs more than a request."""
        with self._context_locks.setdefault(os.getpid(), threading.Lock()):
            if self._context is None:
                # Use the same factory as http.client, because an application may have replaced it
                # (PEP 476).
                self._context = ssl._create_default_https_context()
            return self._context


@dataclass
class _IdleConnection:
    connection: HTTPConnection
    process_id: int
    since: float

    def is_usable(self) -> bool:
        # Do not reuse a connection that was opened before a fork, because parent and child would
        # read each other's responses.
        if self.process_id != os.getpid():
            return False
        if time.monotonic() - self.since > MAX_IDLE_S:
            return False
        # Check whether the server has closed the socket, which makes it readable.
        with selectors.DefaultSelector() as selector:
            selector.register(self.connection.sock, selectors.EVENT_READ)
            return not selector.select(0)


def _take(idle: deque[_IdleConnection]) -> HTTPConnection | None:
    """Removes and returns the newest usable connection."""
    while True:
        try:
            newest = idle.pop()
        except IndexError:
            return None
        if newest.is_usable():
            return newest.connection
        newest.connection.close()  # This is safe after a fork: the parent's socket stays open.


def _keep(idle: deque[_IdleConnection], connection: HTTPConnection) -> None:
    if connection.sock and len(idle) < MAX_IDLE_CONNECTIONS:
        idle.append(_IdleConnection(connection, os.getpid(), time.monotonic()))
    else:
        connection.close()


def _parse_proxy(url: str) -> SplitResult:
    with suppress(ValueError):  # Hide the parser's error, which may quote the proxy's password.
        proxy = urlsplit(url if "://" in url else f"http://{url}")
        if proxy.scheme == "http" and proxy.hostname and proxy.port != 0:
            return proxy
    raise ValueError("The proxy's URL must have the form http://[user:password@]host[:port].")


def _proxy_headers(proxy: SplitResult) -> dict[str, str]:
    if proxy.username is None:
        return {}
    credentials = unquote(f"{proxy.username}:{proxy.password or ''}")
    return {"Proxy-Authorization": f"Basic {base64.b64encode(credentials.encode()).decode()}"}


def _time_left(deadline: float) -> float:
    seconds = deadline - time.monotonic()
    if seconds <= 0:
        raise TimeoutError("timed out")
    return seconds


def _connect(connection: HTTPConnection, deadline: float) -> HTTPConnection:
    """Connects in a thread, because a socket's timeout does not cover the DNS lookup."""
    connected: Future[HTTPConnection] = Future()

    def connect() -> None:
        try:
            HTTPConnection.connect(connection)  # This opens a proxy's tunnel, but starts no TLS.
            connected.set_result(connection)
        except Exception as error:
            connected.set_exception(error)

    # Use only half of the remaining time, so that the host's next address can be tried if the first
    # is dead.
    connection.timeout = _time_left(deadline) / 2
    _limit_responses(connection, deadline)
    threading.Thread(target=connect, name="rollcall-connect", daemon=True).start()
    try:
        return connected.result(_time_left(deadline))
    except BaseException:
        connected.add_done_callback(lambda _: connection.close())
        raise


def _limit_responses(connection: HTTPConnection, deadline: float) -> None:
    """Applies the deadline to the whole response.

    A socket's timeout restarts at each read, so it never stops a response that trickles in.
    """

    def new_response(sock: socket.socket, *args: Any, **kwargs: Any) -> HTTPResponse:
        response = HTTPResponse(sock, *args, **kwargs)
        response.fp = io.BufferedReader(_DeadlineReader(response.fp.detach(), sock, deadline))
        return response

    connection.response_class = new_response  # type: ignore[assignment]


class _DeadlineReader(io.RawIOBase):
    """Reads a socket's stream, and gives each read only the time that is left."""

    def __init__(self, stream: io.RawIOBase, sock: socket.socket, deadline: float) -> None:
        self._stream = stream
        self._sock = sock
        self._deadline = deadline

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int | None:
        self._sock.settimeout(_time_left(self._deadline))
        return self._stream.readinto(buffer)

    def close(self) -> None:
        self._stream.close()
        super().close()
