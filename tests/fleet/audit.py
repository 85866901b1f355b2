"""Compares the audit log with the administrative requests that were acknowledged."""
import re
import threading
from collections import Counter
from typing import Any

from scim import Object

Change = tuple[str, str]  # an action, and the key of its object
NOUNS = {"directories": "directory", "tokens": "token", "webhooks": "webhook", "roles": "role"}
VERBS = {"POST": "created", "PATCH": "updated", "DELETE": "deleted", "rotate": "rotated",
         "seek": "seeked", "sync": "synced", "test": "tested", "release-keys": "keys_released",
         "close": "closed"}
# These also happen without a request of their own.
INCIDENTAL = ("mapping.deleted", "token.loaded", "webhook.paused", "source.proved")
# This one needs an open refusal, which a worker may note only after the request.
INCIDENTAL += ("directory.settled",)
NO_SETTINGS = {"displayName", "externalId", "mass_removal", "paused_by", "sequence"}


def change_of_record(record: Object) -> Change:
    action = re.sub(r"(mapping|source)\.created", r"\1.updated", record["action"])
    if action.startswith("source."):
        return action, record["directory"]
    if action.startswith("rule."):
        rule = record["after"] or record["before"]
        return action, f"{record['directory']} {rule['attribute']} {rule['value']}"
    key = str(next(iter((record["after"] or record["before"]).values())))
    is_local = re.match("mapping|user|domain", action) or key.startswith("_")
    return action, f"{record['directory']} {key}" if is_local else key


def is_lookup(record: Object) -> bool:
    """Only a lookup changes `dns`, and it needs no request."""
    return (record["action"] == "domain.updated" and
            record["before"]["dns"] != record["after"]["dns"])


def change_of_request(method: str, path: str, answer: Any) -> Change | None:
    if found := re.fullmatch(r"/directories/([^/]+)/.*/(\d+)\?erase=true", path):
        return "user.erased", " ".join(found.groups())
    if found := re.fullmatch(r"/directories/([^/]+)/mappings/(\w+)", path):
        if method == "PUT" and not answer["roles"]:
            return None  # The group may have had no mapping.
        return "mapping." + VERBS.get(method, "updated"), " ".join(found.groups())
    if found := re.match(r"/directories/([^/]+)/(role|domain)s/?([^?]*)", path):
        return f"{found[2]}.{VERBS[method]}", f"{found[1]} {found[3] or answer['name']}"
    if found := re.fullmatch(r"/directories/([^/]+)/source", path):
        return "source." + VERBS.get(method, "updated"), found[1]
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
        self.settings: dict[tuple[str, str], Object] = {}  # by noun and key

    def begin(self, client: Any) -> None:
        self.acknowledged, self.recorded, self.since = {}, Counter(), "now"
        self.settings = {}
        self.read(client)

    def read(self, client: Any) -> None:
        with self.lock:
            records, self.since = client.follow("/audit?order=asc", self.since)
            self.recorded.update(change_of_record(one) for one in records if not is_lookup(one))
            for record in records:
                self.follow(record)

    def follow(self, record: Object) -> None:
        """An update that changes nothing has no record, so a lost one shows as a broken chain."""
        action, key = change_of_record(record)
        noun, before, after = action.split(".")[0], record["before"], record["after"]
        if action.endswith(".updated"):  # The values of headers are not shown.
            assert before != after or after.get("headers"), f"{record} changes nothing"
        if action == "directory.deleted":
            self.settings = {of: last for of, last in self.settings.items()
                             if not of[1].startswith(key + " ")}
        if action == "role.deleted":  # The mappings that `unmap` changes have no records.
            for (kind, of), last in self.settings.items():
                if kind == "mapping" and last and of.split()[0] == record["directory"]:
                    last["roles"] = [role for role in last["roles"] if role != before["name"]]
        if before and (last := self.settings.get((noun, key))):
            assert all(before.get(name) == last[name] for name in last.keys() - NO_SETTINGS), \
                f"the audit log has nothing between {last} and {record}"
        if action not in ("source.proved", "source.approved"):  # These show more than settings.
            self.settings[noun, key] = after

    def check(self, client: Any) -> None:
        """No actor may run."""
        self.read(client)
        wanted = Counter(self.acknowledged.values())
        extra = [change for change in self.recorded - wanted if change[0] not in INCIDENTAL]
        assert not extra, f"the audit log has too many records of {extra}"
        lost = [change for change in wanted - self.recorded if not change[0].endswith(".updated")]
        assert not lost, f"the audit log lacks {lost}"


ledger = Ledger()
