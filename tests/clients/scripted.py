"""An HTTP server on loopback that answers as a script says, and records what it receives."""

import json
import select
import socket
import threading
import time
from collections import namedtuple
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

Request = namedtuple("Request", "method path headers body time connection")


class Scripted(ThreadingHTTPServer):
    """Each request takes the next step. After the last one, the server returns the path."""

    request_queue_size = 64

    def __init__(self, *steps, tls=None):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.steps = list(steps)
        self.requests = []
        self.connections = []
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """Clients hang up at their timeout."""


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def setup(self):
        super().setup()
        self.server.connections.append(self.connection)

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        request = Request(
            self.command, self.path, self.headers, body, time.monotonic(), self.connection
        )
        self.server.requests.append(request)
        steps = self.server.steps
        step = steps.pop(0) if steps else reply(200, json.dumps({"path": self.path}))
        step(self)

    do_POST = do_DELETE = do_CONNECT = do_GET


def reply(status, body="<html>", *headers):
    lines = [f"HTTP/1.1 {status} X", f"Content-Length: {len(body)}", *headers, "", body]
    return lambda handler: handler.wfile.write("\r\n".join(lines).encode())


def hang_up(after=""):
    def step(handler):
        handler.wfile.write(after.encode())
        handler.close_connection = True

    return step


def reply_and_time_out(idle, closed):
    """Answers, waits for the event `idle`, closes the connection with a 408, and sets `closed`.

    The handler's own thread does all of it, because two threads must not use one TLS socket.
    """

    def step(handler):
        reply(200, "{}")(handler)
        idle.wait(60)
        hang_up("HTTP/1.1 408 X\r\n\r\n")(handler)
        handler.connection.shutdown(socket.SHUT_RDWR)
        closed.set()

    return step


def trickle(start, end):
    """Completes a response after 30 s, and is never silent for long."""

    def step(handler):
        handler.wfile.write(start.encode())
        for _ in range(300):
            time.sleep(0.1)
            handler.wfile.write(b" ")
        hang_up(end)(handler)

    return step


def tunnel(server):
    """Answers a CONNECT, and relays the connection to this server."""

    def step(handler):
        with socket.create_connection(server.server_address) as upstream:
            hang_up("HTTP/1.1 200 X\r\n\r\n")(handler)
            peers = {upstream: handler.connection, handler.connection: upstream}
            while True:
                source = select.select(peers, [], [])[0][0]
                data = source.recv(65536)
                if not data:
                    return
                peers[source].sendall(data)

    return step
