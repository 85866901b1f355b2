"""JDBC's drivers need TCP, but the tests' databases listen only on Unix sockets."""
import os
import socket
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import cache
from threading import Event, Thread

#: A silent connection is closed after this time, so that a client without a limit fails its test.
SILENCE_S = 30
#: For each text that `falling_silent` waits for, the event that the client has given up.
_awaited: dict[bytes, Event] = {}


@contextmanager
def falling_silent(text: str) -> Iterator[None]:
    """The first connection that sends this text loses its server without a reset, as in a failover.
    Its client must give it up."""
    given_up = _awaited[text.encode()] = Event()
    try:
        yield
    finally:
        was_sent = not _awaited.pop(text.encode(), None)
    assert was_sent, f"no connection has sent {text}"
    assert given_up.wait(SILENCE_S), "the client has kept waiting for a silent connection"


def _send_requests(client: socket.socket, server: socket.socket) -> Event | None:
    """Returns early if the connection is to fall silent."""
    with suppress(OSError):
        while data := client.recv(65536):
            for text in list(_awaited):
                if text in data:
                    return _awaited.pop(text, None)
            server.sendall(data)
    return None


def _send_answers(server: socket.socket, client: socket.socket, silent: Event) -> None:
    with suppress(OSError):
        while data := server.recv(65536):
            client.sendall(data)
    if not silent.is_set():
        with suppress(OSError):
            client.shutdown(socket.SHUT_RDWR)


def _ignore_until_closed(client: socket.socket) -> None:
    client.settimeout(SILENCE_S)
    with suppress(ConnectionResetError):
        while client.recv(65536):
            pass


def _forward(client: socket.socket, path: str) -> None:
    with client, socket.socket(socket.AF_UNIX) as server, suppress(OSError):
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        server.connect(path)
        silent = Event()
        answers = Thread(target=_send_answers, args=[server, client, silent], daemon=True)
        answers.start()
        if given_up := _send_requests(client, server):
            silent.set()
        with suppress(OSError):
            server.shutdown(socket.SHUT_RDWR)
        answers.join()
        if given_up:
            _ignore_until_closed(client)
            given_up.set()


@cache
def _port_for(path: str) -> int:
    """Forwards a port on loopback to the socket, until the tests' process ends."""
    def serve() -> None:
        while True:
            Thread(target=_forward, args=[listener.accept()[0], path], daemon=True).start()

    listener = socket.create_server(("127.0.0.1", 0))
    Thread(target=serve, daemon=True).start()
    return listener.getsockname()[1]


def url(database: str) -> str:
    """Returns the URL of the running database of shop.py, with its user."""
    if database == "postgresql":
        port = _port_for(f"{os.environ['PGHOST']}/.s.PGSQL.5432")
        return f"jdbc:postgresql://127.0.0.1:{port}/postgres?user=postgres"
    port = _port_for(os.environ["MARIADB_SOCKET"])
    return f"jdbc:{database}://127.0.0.1:{port}/shop?user=root&useSSL=false"
