"""JDBC's drivers need TCP, but the tests' databases listen only on Unix sockets."""
import os
import socket
from contextlib import suppress
from functools import cache
from threading import Thread


def _copy(source: socket.socket, target: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


def _forward(client: socket.socket, path: str) -> None:
    with client, socket.socket(socket.AF_UNIX) as server, suppress(OSError):
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        server.connect(path)
        answers = Thread(target=_copy, args=[server, client], daemon=True)
        answers.start()
        _copy(client, server)
        answers.join()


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
