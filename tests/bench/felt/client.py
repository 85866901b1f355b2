"""JSON over HTTP on loopback, with one lasting connection for each thread."""
import json
import select
import threading
import time
from http.client import HTTPConnection
from typing import Any

ATTEMPTS = 50


class Client(threading.local):
    def __init__(self, port: int, prefix: str = "", token: str = "") -> None:
        self.connection = HTTPConnection("127.0.0.1", port, timeout=600)
        self.prefix = prefix
        self.headers = {"Content-Type": "application/json"}
        if token:
            self.headers["Authorization"] = f"Bearer {token}"

    def ask(self, method: str, path: str, body: object = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        for _ in range(ATTEMPTS):
            if self._was_closed_by_server():
                self.connection.close()
            self.connection.request(method, self.prefix + path, data, self.headers)
            response = self.connection.getresponse()
            answer = response.read().decode()
            if response.status < 300:
                return json.loads(answer or "null")
            if response.status not in (429, 503):
                break
            time.sleep(0.2)
        raise RuntimeError(f"{method} {path} was answered with {response.status}: {answer}")

    def _was_closed_by_server(self) -> bool:
        idle = self.connection.sock
        return bool(idle and select.select([idle], [], [], 0)[0])
