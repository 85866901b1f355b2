"""The HTTP client of the tests. Each thread keeps one connection to each port on loopback."""
import http.client
import json
import threading
import time
from email.message import Message
from typing import Any, Iterator, NamedTuple

PATIENCE_S = 300
IDLE_S = 30  # nginx closes an idle connection after 75 s, so this client does it first.
CLOSE = {"Connection": "close"}
BROKEN = (ConnectionError, http.client.HTTPException)
connections = threading.local()
last_uses = threading.local()


class Answer(NamedTuple):
    status: int
    headers: Message
    json: Any  # None if the body has another type
    body: bytes


def bearer(token: str | None) -> dict[str, str]:
    return {"Authorization": f"Bearer {token}"} if token else {}


def send(port: int, method: str, path: str, body: Any = None,
         headers: dict[str, str] | None = None, timeout_s: float = PATIENCE_S) -> Answer:
    """Sends bytes as they are, an iterator in chunks, and any other body as JSON in UTF-8.

    The request is never repeated. After an error, the next request gets a new connection.
    """
    if body is not None and not isinstance(body, (bytes, Iterator)):
        body = json.dumps(body, ensure_ascii=False).encode()
    connection = vars(connections).setdefault(
        str(port), http.client.HTTPConnection("127.0.0.1", port, timeout=timeout_s))
    if time.monotonic() - vars(last_uses).get(str(port), 0) > IDLE_S:
        connection.close()
    vars(last_uses)[str(port)] = time.monotonic()
    content = {} if body is None else {"Content-Type": "application/json"}
    try:
        connection.request(method, path, body, content | (headers or {}))
        response = connection.getresponse()
        data = response.read()
    except Exception:
        connection.close()
        raise
    is_json = data and "json" in response.headers.get_content_type()
    try:
        return Answer(response.status, response.headers,
                      json.loads(data) if is_json else None, data)
    except ValueError:
        raise AssertionError(f"{method} {path}: no JSON: …{data[-300:]!r}") from None
