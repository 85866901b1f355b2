#!/usr/bin/env python3
"""relay.py demo | run | host: joins the trial container's loopback to that of the user's computer.

Rollcall and the manual use only 127.0.0.1, which in a container is the container itself.

    browser -> published port -> (demo, run) -> Rollcall
    Rollcall -> (run) -> unix socket in a shared volume -> (host) -> application, on Linux
    Rollcall -> (run) -> host.docker.internal -> application, if Docker runs in a virtual machine

`demo` and `run` go into the background once they listen. `host` runs in the host's network.
"""
import os
import signal
import socket
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from functools import cache, partial
from pathlib import Path
from threading import Event, Thread
from typing import NoReturn

LOOPBACK = "127.0.0.1"
SOCKETS = Path("/run/relay")
PUBLISHED_PORTS = {"demo": [8130, 8131, 8132], "run": [8080]}
PUBLISHED_OFFSET = 10000
#: The manual's own receivers use this port. They may run on the host or in the container.
SHARED_PORT = 9000
#: `host` sends this once it has reached the application.
CONNECTED = b"+"
CONNECT_SECONDS = 5
START_SECONDS = 60

Connect = Callable[[], socket.socket]

has_lifeline = Event()
#: The ports whose last connection failed.
unreached: set[int] = set()


def say(text: str) -> None:
    print(f"relay: {text}", file=sys.stderr, flush=True)


def spawn(function: Callable[..., object], *arguments: object) -> Thread:
    thread = Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def read_app_ports() -> list[int]:
    words = os.environ.get("APP_PORTS", "").replace(",", " ").split()
    for word in words:
        if not word.isdecimal() or not 1 <= int(word) <= 65535:
            sys.exit(f"relay: APP_PORTS: '{word}' is not a port from 1 to 65535")
        if 8080 <= int(word) <= 8083 or 8181 <= int(word) <= 8183:
            sys.exit(f"relay: APP_PORTS: Rollcall itself uses port {word}")
    return sorted({int(word) for word in words})


# --- carrying connections ------------------------------------------------------------------------


def copy(source: socket.socket, target: socket.socket) -> None:
    try:
        while data := source.recv(65536):
            target.sendall(data)
        end = socket.SHUT_WR
    except OSError:
        end = socket.SHUT_RDWR  # This also ends the copy in the other direction.
    with suppress(OSError):
        target.shutdown(end)


def carry(client: socket.socket, connect: Connect, greeting: bytes) -> None:
    with suppress(OSError), client, connect() as server:
        client.sendall(greeting)
        answers = spawn(copy, server, client)
        copy(client, server)
        answers.join()


def serve(listener: socket.socket, connect: Connect, greeting: bytes = b"") -> None:
    """Carries each connection to a new one, until the listener is shut down."""
    with suppress(OSError):
        while True:
            client, _ = listener.accept()
            if client.family == socket.AF_INET:
                client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            spawn(carry, client, connect, greeting)


def connect_tcp(address: str, port: int) -> socket.socket:
    server = socket.create_connection((address, port), CONNECT_SECONDS)
    server.settimeout(None)
    server.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return server


def connect_unix(name: str) -> socket.socket:
    server = socket.socket(socket.AF_UNIX)
    try:
        server.connect(str(SOCKETS / name))
    except OSError:
        server.close()
        raise
    return server


def listen_unix(name: str) -> socket.socket:
    (SOCKETS / name).unlink(missing_ok=True)
    return socket.create_server(str(SOCKETS / name), family=socket.AF_UNIX)


# --- in the container of Rollcall ----------------------------------------------------------------


@cache
def find_desktop() -> str | None:
    try:
        return socket.gethostbyname("host.docker.internal")
    except OSError:
        return None


def connect_host(port: int) -> socket.socket:
    with suppress(OSError):
        server = connect_unix(str(port))
        if server.recv(1) == CONNECTED:
            return server
        server.close()
    if desktop := find_desktop():
        return connect_tcp(desktop, port)
    raise ConnectionRefusedError


def explain_failure(port: int) -> None:
    if has_lifeline.is_set() or find_desktop():
        say(f"a webhook found no application at {LOOPBACK}:{port} of your computer")
    else:
        say("a webhook cannot reach your computer until you run: docker start rollcall-relay")


def connect_application(port: int) -> socket.socket:
    """Explains the first of a series of failures. Rollcall sees only a closed connection."""
    try:
        server = connect_host(port)
    except OSError:
        if port not in unreached:
            unreached.add(port)
            explain_failure(port)
        raise
    unreached.discard(port)
    return server


def host_listens(port: int) -> bool:
    try:
        connect_host(port).close()
    except OSError:
        return False
    return True


def share(port: int) -> NoReturn:
    """Takes the port only while the host listens on it, so that it is otherwise free here."""
    while True:
        time.sleep(0.2)
        if not host_listens(port):
            continue
        # The port is taken if a program in the container came first.
        with suppress(OSError), socket.create_server((LOOPBACK, port)) as listener:
            spawn(serve, listener, partial(connect_application, port))
            while host_listens(port):
                time.sleep(2)
            listener.shutdown(socket.SHUT_RDWR)


def hold_lifeline() -> NoReturn:
    """Stays connected to `host`, which ends when this connection does."""
    while True:
        with suppress(OSError), connect_unix("lifeline") as lifeline:
            has_lifeline.set()
            lifeline.recv(1)
        has_lifeline.clear()
        time.sleep(0.2)


def relay_container(service: str) -> None:
    routes = {
        ("0.0.0.0", port + PUBLISHED_OFFSET): partial(connect_tcp, LOOPBACK, port)
        for port in PUBLISHED_PORTS[service]
    }
    ports = read_app_ports()
    routes |= {(LOOPBACK, port): partial(connect_application, port) for port in ports}
    try:
        listeners = {socket.create_server(address): connect for address, connect in routes.items()}
    except OSError as error:
        sys.exit(f"relay: {error}")
    if service == "run":
        names = ", ".join(map(str, sorted({*ports, SHARED_PORT})))
        print(f"Webhooks to {LOOPBACK} reach your computer on the ports {names}.", flush=True)
    if os.fork():
        return

    for listener, connect in listeners.items():
        spawn(serve, listener, connect)
    if service == "run":
        spawn(hold_lifeline)
        if SHARED_PORT not in ports:
            spawn(share, SHARED_PORT)
    while True:
        signal.pause()


# --- in the host's network -----------------------------------------------------------------------


def relay_host() -> None:
    """Ends with the container of `run`, because on Ctrl-C Compose stops only that service."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    for port in {*read_app_ports(), SHARED_PORT}:
        spawn(serve, listen_unix(str(port)), partial(connect_tcp, LOOPBACK, port), CONNECTED)
    with listen_unix("lifeline") as listener:
        listener.settimeout(START_SECONDS)
        try:
            lifeline, _ = listener.accept()
        except TimeoutError:
            sys.exit("relay: rollcall-run did not start")
        lifeline.recv(1)


match sys.argv[1:]:
    case ["demo" | "run" as service]:
        relay_container(service)
    case ["host"]:
        relay_host()
    case _:
        sys.exit(__doc__)
