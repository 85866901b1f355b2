"""A proxy between the workers' children and nginx, at which a test can stop a child."""
import socket
import socketserver
import threading
import time
from contextlib import suppress
from pathlib import Path

from waiting import wait_until


class Stop:
    """Holds back each request that begins with `start`, until it is let through."""

    def __init__(self, start: str) -> None:
        self.start = start.encode()
        self.arrivals = 0
        self.passes = 0.0

    def hold(self) -> None:
        self.arrivals += 1
        number = self.arrivals
        wait_until(lambda: self.passes >= number, "the test to open the gate")

    def await_arrivals(self, count: int = 1) -> None:
        wait_until(lambda: self.arrivals >= count, f"request {count} with {self.start!r}")

    def let_one_through(self) -> None:
        self.passes += 1

    def open(self) -> None:
        self.passes = float("inf")


class Outage:
    """Answers each request that begins with `start` itself, with this status."""

    def __init__(self, start: str, status: int) -> None:
        self.start, self.status = start.encode(), status
        self.count = 0
        self.first_time = 0.0

    def answer(self) -> bytes:
        self.first_time = self.first_time or time.monotonic()
        self.count += 1
        return b"HTTP/1.1 %d No\r\nContent-Length: 0\r\nConnection: close\r\n\r\n" % self.status


class _Relay(socketserver.BaseRequestHandler):
    server: "Gate"

    def handle(self) -> None:
        # nginx closes a new connection that stays silent for 5 s, so it is not opened earlier.
        data = self.next_data()
        with socket.create_connection(("127.0.0.1", self.server.port)) as nginx, suppress(OSError):
            threading.Thread(target=self.pass_answers, args=[nginx], daemon=True).start()
            while data:
                nginx.sendall(data)
                data = self.next_data()
            nginx.shutdown(socket.SHUT_RDWR)

    def next_data(self) -> bytes:
        """Returns what the child sends next, once it may pass. The result is empty at the end."""
        with suppress(OSError):
            data = self.request.recv(65536)
            for outage in list(self.server.outages):
                if data.startswith(outage.start):
                    self.request.sendall(outage.answer())
                    return b""
            for stop in list(self.server.stops):
                if data.startswith(stop.start):
                    stop.hold()
            return data
        return b""

    def pass_answers(self, nginx: socket.socket) -> None:
        with suppress(OSError):
            while data := nginx.recv(65536):
                self.request.sendall(data)
            self.request.shutdown(socket.SHUT_RDWR)


class Gate(socketserver.ThreadingUnixStreamServer):
    """Listens at `path`, and passes everything on to a port on loopback."""

    daemon_threads = True
    request_queue_size = 64  # A first run opens many connections.

    def __init__(self, path: Path, port: int) -> None:
        super().__init__(str(path), _Relay)
        self.port = port
        self.stops: list[Stop] = []
        self.outages: list[Outage] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop_at(self, start: str) -> Stop:
        self.stops.append(stop := Stop(start))
        return stop

    def answer(self, start: str, status: int) -> Outage:
        self.outages.append(outage := Outage(start, status))
        return outage

    def open(self) -> None:
        self.outages.clear()
        while self.stops:
            self.stops.pop().open()
