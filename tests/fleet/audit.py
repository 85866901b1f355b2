"""Compares the audit log with the administrative requests that were acknowledged."""
import re
import threading
from collections import Counter
from typing import Any

from scim import Object

Change = tuple[str, str]  # an action, and the key of its object
NOUNS = {"directories": "directory", "tokens": "token", "webhooks": "webhook", "roles": "role"}
VERBS = {"POST": "created", "PATCH": "updated", "DELETE": "deleted", "rotate": "rotated",
         "seek": "seeked", "sync": "synced", "test": "tested"}
# These also happen without a request of their own.
INCIDENTAL = ("mapping.deleted", "token.loaded", "webhook.paused")


def change_of_record(record: Object) -> Change:
    action = record["action"].replace("mapping.created", "mapping.updated")
    key = str(next(iter((record["after"] or record["before"]).values())))
    return action, f"{record['directory']} {key}" if re.match("mapping|user", action) else key


def change_of_request(method: str, path: str, answer: Any) -> Change | None:
    if found := re.fullmatch(r"/directories/([^/]+)/.*/(\d+)\?erase=true", path):
        return "user.erased", " ".join(found.groups())
    if found := re.fullmatch(r"/directories/([^/]+)/mappings/(\w+)", path):
        if method == "PUT" and not answer["roles"]:
            return None  # The group may have had no mapping.
        return "mapping." + VERBS.get(method, "updated"), " ".join(found.groups())
    kind, key, verb, *_ = path.split("?")[0].split("/")[1:] + ["", ""]
    if kind not in NOUNS or (verb or method) not in VERBS:
        return None
    return f"{NOUNS[kind]}.{VERBS[verb or method]}", key or str(answer.get("id") or answer["name"])


class Ledger:
    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.acknowledged: dict[object, Change] = {}  # by Idempotency-Key
        self.recorded: Counter[Change] = Counter()
        self.since = "now"

    def begin(self, client: Any) -> None:
        self.acknowledged, self.recorded, self.since = {}, Counter(), "now"
        self.read(client)

    def read(self, client: Any) -> None:
        with self.lock:
            records, self.since = client.follow("/audit?order=asc", self.since)
            self.recorded.update(map(change_of_record, records))

    def check(self, client: Any) -> None:
        """No actor may run."""
        self.read(client)
        wanted = Counter(self.acknowledged.values())
        extra = [change for change in self.recorded - wanted if change[0] not in INCIDENTAL]
        assert not extra, f"the audit log has too many records of {extra}"
        assert not wanted - self.recorded, f"the audit log lacks {wanted - self.recorded}"


ledger = Ledger()
