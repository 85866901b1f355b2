"""Requests to the front. Each is repeated until its outcome is known, and its marks are checked."""
import http.client
import json
import threading
import uuid
from typing import Any

from audit import change_of_request, ledger
from journal import PATIENCE_S, check_marks, note, wait_until
from scim import Answer, Object


class Client(threading.local):
    """Has one connection in each thread."""

    def __init__(self, port: int) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)

    def ask(self, method: str, path: str, body: Any = None, expect: tuple[int, ...] = (200,), *,
            owner: str = "", token: str = "", key: str = "") -> Answer:
        """Sends text as a form, and any other body as JSON. Only `owner` may be in the answer.

        All tries of a write have one Idempotency-Key, so it happens once whatever is killed.
        """
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        if method != "GET":
            headers["Idempotency-Key"] = f'"{key or uuid.uuid4()}"'
        if isinstance(body, str):
            headers["Content-Type"] = "application/x-www-form-urlencoded"
        elif body is not None:
            headers["Content-Type"] = "application/json"
            body = json.dumps(body, ensure_ascii=False, separators=(",", ":")).encode()

        def attempt() -> Answer | None:
            try:
                self.connection.request(method, path, body, headers)
                response = self.connection.getresponse()
                text = response.read().decode()
            except (ConnectionError, http.client.HTTPException) as error:
                note(f"{type(error).__name__} {method} {path}")
                self.connection.close()
                return None
            note(f"{response.status} {method} {path} {body[:200] if body else ''}")
            if owner:
                check_marks(f"{response.getheaders()} {text}", owner, f"{method} {path}")
            if response.status not in expect:
                assert response.status in (429, 503, 504), \
                    f"{method} {path}: {response.status} instead of {expect}: {text:.600}"
                return None
            is_json = text and "json" in response.headers.get_content_type()
            try:
                return Answer(response.status, response.headers,
                              json.loads(text) if is_json else text)
            except ValueError:
                raise AssertionError(f"{method} {path}: no JSON: …{text[-300:]}") from None

        answer = wait_until(attempt, f"an answer to {method} {path}")
        if method != "GET" and answer.status < 300:
            if change := change_of_request(method, path, answer.json):
                ledger.acknowledged[headers["Idempotency-Key"]] = change
        return answer

    def follow(self, path: str, since: str = "", **options: Any) -> tuple[list[Object], str]:
        """Returns the items of a feed after the cursor, and the next one. `path` has a query."""
        items = []
        while True:
            page = self.ask("GET", path + (since and f"&since={since}"), **options).json
            items += page.get("events", page.get("changes", page.get("records")))
            since = page["next"]
            if not page["more"]:
                return items, since
