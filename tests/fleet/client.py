"""Requests to the front. Each is repeated until its outcome is known, and its marks are checked."""
import json
import uuid
from typing import Any

from audit import change_of_request, ledger
from journal import PATIENCE_S, check_marks, note, wait_until
from scim import Object
from web import BROKEN, Answer, bearer, send

LISTS = "events", "changes", "records", "users", "values"


class Client:
    def __init__(self, port: int) -> None:
        self.port = port

    def ask(self, method: str, path: str, body: Any = None, expect: tuple[int, ...] = (200,), *,
            owner: str = "", token: str = "", key: str = "", agent: str = "",
            condition: dict[str, str] | None = None) -> Answer:
        """Sends text as a form, and any other body as JSON. Only `owner` may be in the answer.

        All tries of a write have one Idempotency-Key, so it happens once whatever is killed.
        """
        headers = bearer(token) | ({"User-Agent": agent} if agent else {}) | (condition or {})
        if method != "GET":
            headers["Idempotency-Key"] = f'"{key or uuid.uuid4()}"'
        if isinstance(body, str):
            headers["Content-Type"] = "application/x-www-form-urlencoded"
            body = body.encode()
        elif body is not None:
            body = json.dumps(body, ensure_ascii=False, separators=(",", ":")).encode()

        def attempt() -> Answer | None:
            try:
                response = send(self.port, method, path, body, headers, PATIENCE_S)
            except BROKEN as error:
                note(f"{type(error).__name__} {method} {path}")
                return None
            text = response.body.decode()
            note(f"{response.status} {method} {path} {body[:200] if body else ''}")
            if owner:
                check_marks(f"{response.headers.items()} {text}", owner, f"{method} {path}")
            if response.status not in expect:
                assert response.status in (429, 503, 504), \
                    f"{method} {path}: {response.status} instead of {expect}: {text:.600}"
                return None
            return response._replace(json=text) if response.json is None else response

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
            items += next(page[name] for name in LISTS if name in page)
            since = page["next"]
            if not page["more"]:
                return items, since
