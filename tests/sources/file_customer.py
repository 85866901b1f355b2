"""A customer who sends files to a directory of its own, and what that directory then holds."""
import itertools
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple
from urllib.parse import urlencode

from file_rows import UTC_OFFSET, Row, Staff, csv_of, staff
from scim import FRONT, Directory, Object, events, request
from vendor import ask
from waiting import wait_until
from web import Answer

File = bytes | str | Iterable[Row]
_numbers = itertools.count(1)


class User(NamedTuple):
    id: str
    name: str
    email: str
    active: bool
    groups: set[str]  # their names


def bytes_of(file: File) -> bytes:
    if isinstance(file, bytes):
        return file
    return file.encode() if isinstance(file, str) else csv_of(file)


def listed(answer: Object) -> dict[str, list[str]]:
    """Returns the sorted external IDs in each list that is not empty. `counts` must agree."""
    assert answer["counts"] == {kind: len(items) for kind, items in answer["lists"].items()}
    return {kind: sorted(item["externalId"] for item in items)
            for kind, items in answer["lists"].items() if items}


def keys(*ids: int | str) -> list[str]:
    """Returns ids as `listed` and `FileCustomer.active` do."""
    return sorted(map(str, ids))


class FileCustomer:
    def __init__(self, **settings: Any) -> None:
        self.name = f"fir-{next(_numbers)}"
        self.d = Directory(self.name, **{"match": "externalId"} | settings)
        self.root = self.d.root

    def upload(self, route: str, file: File, headers: Object | None = None, port: int = FRONT,
               **query: Any) -> Answer:
        """Sends one request to the route `preview` or `file`, and checks nothing."""
        path = f"{self.root}/source/{route}" + (f"?{urlencode(query)}" if query else "")
        return request("POST" if route == "preview" else "PUT", path, bytes_of(file),
                       {"Content-Type": "text/csv"} | (headers or self.d.bearer), port)

    def ask(self, status: int, route: str, file: File, **query: Any) -> Object:
        """Waits for the rate limit and for a free child. The answer must have this status."""
        def attempt() -> Answer | None:
            answer = self.upload(route, file, **query)
            return answer if answer.status != 429 else None

        answer = wait_until(attempt, "a turn for the file", pause_s=0.5)
        assert answer.status == status, f"{route} {query}: {answer.status} {answer.json!s:.900}"
        return answer.json

    def preview(self, file: File, status: int = 200, **query: Any) -> Object:
        return self.ask(status, "preview", file, **{"utc_offset": UTC_OFFSET} | query)

    def confirm(self, file: File, **query: Any) -> Object:
        """Previews the file, and confirms its plan. The run must do what the preview said."""
        query = {"utc_offset": UTC_OFFSET} | query
        preview = self.preview(file, **query)
        answer = self.ask(200, "file", file, confirm=preview["plan"], **query)
        assert listed(answer) == listed(preview)
        return answer

    def send(self, file: File, status: int = 200) -> Object:
        """Sends an unattended file."""
        return self.ask(status, "file", file)

    def begin(self, count: int, **fields: Any) -> Staff:
        """Confirms a first file with so many people, and returns its rows."""
        assert self.confirm(rows := staff(count, **fields))["state"] == "done"
        return rows

    def resources(self, kind: str) -> list[Object]:
        found: list[Object] = []
        while True:
            page = self.d.read(f"/{kind}?count=1000&startIndex={len(found) + 1}")
            found += page.get("Resources", [])
            if len(found) >= page["totalResults"]:
                return found

    def resource(self, key: int | str) -> Object:
        """Returns the SCIM resource of the user with this external ID."""
        found, = (one for one in self.resources("Users") if one.get("externalId") == str(key))
        return found

    def users(self) -> dict[str, User]:
        """Returns the users who have an external ID, by that ID."""
        groups: dict[str, set[str]] = {}
        for group in self.resources("Groups"):
            for member in group.get("members", []):
                groups.setdefault(member["value"], set()).add(group["displayName"])
        return {one["externalId"]: User(one["id"], one.get("displayName", ""),
                                        one.get("emails", [{}])[0].get("value", ""),
                                        one["active"], groups.get(one["id"], set()))
                for one in self.resources("Users") if "externalId" in one}

    def user(self, key: int | str) -> User:
        return self.users()[str(key)]

    def active(self) -> list[str]:
        """Returns the sorted external IDs of the active users."""
        return sorted(key for key, user in self.users().items() if user.active)

    def changes(self) -> list[Object]:
        """Returns all events of users and groups so far."""
        return [one for one in events(self.root)[0] if not one["type"].startswith("directory.")]

    @contextmanager
    def unchanged(self) -> Iterator[None]:
        """No user or group may change during the block."""
        before = self.changes()
        yield
        assert self.changes()[len(before):] == []

    def source(self) -> Object:
        return ask(200, "GET", self.root + "/source")

    def warnings(self) -> dict[str, str | int]:
        """Returns the state of the warning `source`, and the count of `skipped`, if they stand."""
        return {one["kind"]: one.get("state", one.get("users"))
                for one in ask(200, "GET", self.root)["warnings"]
                if one["kind"] in ("source", "skipped")}
