"""A SCIM client for the end-to-end tests. It never repeats a request.

D, P and ROOT are those of the stack, as tests/support/local_stack.py sets them.
"""
import json
import os
from typing import Any
from urllib.parse import quote, urlencode
from uuid import uuid4

from waiting import wait_until
from web import Answer, send

FRONT = int(os.environ["P"])
NODES = (1, 2, 3)
USER = "urn:ietf:params:scim:schemas:core:2.0:User"
GROUP = "urn:ietf:params:scim:schemas:core:2.0:Group"
ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
MESSAGES = "urn:ietf:params:scim:api:messages:2.0:"

Object = dict[str, Any]
Operation = tuple[Any, ...]  # op, path or None, and optionally the value


def same(actual: Any, expected: Any) -> None:
    """Compares JSON values. Unlike ==, it tells true from 1."""
    texts = [json.dumps(value, sort_keys=True) for value in (actual, expected)]
    assert texts[0] == texts[1], f"{texts[0][:600]} instead of {texts[1][:600]}"


def request(method: str, path: str, body: Any = None, headers: Object | None = None,
            port: int = FRONT) -> Answer:
    return send(port, method, path, body, headers)


def refs(*ids: str) -> list[Object]:
    return [{"value": one} for one in ids]


def person(name: str = "noor", /, **attributes: Any) -> Object:
    """Returns the body that creates a user. It has a new external ID, unless one is given."""
    return {"schemas": [USER], "userName": name, "externalId": uuid4().hex} | attributes


def path_of(resource_id: str) -> str:
    return ("/Groups/" if resource_id.startswith("g") else "/Users/") + resource_id


def patch_body(*operations: Operation) -> Object:
    return {"schemas": [MESSAGES + "PatchOp"], "Operations": [
        {key: part for key, part in zip(("op", "path", "value"), operation)
         if key != "path" or part is not None} for operation in operations]}


class Directory:
    """A new, empty directory, as a provider with a token for it sees it."""

    def __init__(self, name: str, **settings: Any) -> None:
        self.root = f"/directories/{name}"
        same(request("POST", "/directories", {"name": name} | settings).status, 201)
        token = request("POST", "/tokens", {"name": "idp", "role": "write", "directory": name})
        self.bearer = {"Authorization": "Bearer " + token.json["token"]}

    def send(self, status: int, method: str, path: str, body: Any = None,
             headers: Object | None = None, port: int = FRONT) -> Answer:
        """The answer must have this status, and a refusal must be a SCIM error."""
        content = {} if body is None else {"Content-Type": "application/scim+json"}
        answer = request(method, self.root + "/scim/v2" + path, body,
                         self.bearer | content | (headers or {}), port)
        assert answer.status == status, f"{method} {path}: {answer.status} {answer.json!s:.600}"
        if status >= 400:
            same(answer.json["schemas"], [MESSAGES + "Error"])
            same(answer.json["status"], str(status))
            assert answer.json["detail"]
        return answer

    def refuses(self, status: int, scim_type: str, method: str, path: str,
                body: Any = None) -> None:
        same(self.send(status, method, path, body).json.get("scimType"), scim_type)

    def user(self, name: str = "noor", /, **attributes: Any) -> str:
        return self.send(201, "POST", "/Users", person(name, **attributes)).json["id"]

    def users(self, count: int) -> list[str]:
        return [self.user(f"person{number}") for number in range(count)]

    def group(self, *members: str, name: str = "bakers", **attributes: Any) -> str:
        body = {"schemas": [GROUP], "displayName": name, "members": refs(*members)} | attributes
        return self.send(201, "POST", "/Groups", body).json["id"]

    def read(self, path: str) -> Object:
        return self.send(200, "GET", path).json

    def get(self, resource_id: str, query: str = "") -> Object:
        return self.read(path_of(resource_id) + query)

    def put(self, resource_id: str, body: Object) -> Object:
        return self.send(200, "PUT", path_of(resource_id), body).json

    def patch(self, resource_id: str, *operations: Operation, port: int = FRONT) -> Object:
        status = 204 if resource_id.startswith("g") else 200
        body = patch_body(*operations)
        return self.send(status, "PATCH", path_of(resource_id), body, port=port).json

    def delete(self, resource_id: str) -> None:
        self.send(204, "DELETE", path_of(resource_id))

    def shows(self, resource_id: str, /, **attributes: Any) -> None:
        """The resource must have these values; None stands for an absent attribute."""
        resource = self.get(resource_id)
        same({name: resource.get(name) for name in attributes}, attributes)

    def holds(self, group: str, *members: str) -> None:
        """The group must have exactly these members."""
        same(sorted(one["value"] for one in self.get(group).get("members", [])), sorted(members))

    def finds(self, text: str, *ids: str, at: str = "/Users") -> None:
        """The filter must match exactly these resources."""
        page = self.read(f"{at}?filter={quote(text)}")
        same([one["id"] for one in page.get("Resources", [])], ids)
        same(page["totalResults"], len(ids))

    def changes(self, since: str = "") -> tuple[list[Object], str]:
        """Returns all changes after the cursor, and the next cursor."""
        changes = []
        while True:
            path = f"{self.root}/changes?view=scim" + (since and f"&since={since}")
            answer = request("GET", path, headers=self.bearer)
            assert answer.status == 200, answer.json
            changes += answer.json["changes"]
            since = answer.json["next"]
            if not answer.json["more"]:
                return changes, since


def events(path: str, since: str = "", **query: Any) -> tuple[list[Object], str]:
    """Returns all events at this path after the cursor, and the next cursor."""
    found = []
    while True:
        place = {"since": since} if since else {}
        answer = request("GET", f"{path}/events?{urlencode(query | place)}")
        assert answer.status == 200, answer.json
        found += answer.json["events"]
        since = answer.json["next"]
        if not answer.json["more"]:
            return found, since


def without_warnings(found: list[Object]) -> list[Object]:
    """The events of warnings follow no request, and come at any time."""
    return [event for event in found if not event["type"].startswith("directory.warning")]


def await_ends_of_warnings() -> None:
    """Waits until each warning that was announced in any directory has the event of its end."""
    def have_ended() -> bool:
        found = events("/directories/-", type="directory.warning,directory.warning_ended")[0]
        last = {(one["directory"], one["data"]["warning"]["kind"]): one["type"] for one in found}
        return "directory.warning" not in last.values()

    wait_until(have_ended)
