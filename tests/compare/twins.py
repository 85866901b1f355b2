"""Two clusters of one node, the last release's and this tree's, which get the same inputs."""
import json
import os
import re
import subprocess
import time
from collections.abc import Callable, Iterator
from itertools import islice, zip_longest
from pathlib import Path
from typing import Any, NamedTuple

from openapi import send
from web import bearer

#: A node notes some facts up to a second after their request, such as refusals. So a read is
#: repeated while it differs, and all reads together may wait for this long.
PATIENCE_S = 60
HEADERS = ["Accept-Encoding", "Accept-Patch", "Allow", "Cache-Control", "Content-Type", "ETag",
           "Idempotency-Replayed", "Link", "Location", "Retry-After", "Rollcall-Total",
           "WWW-Authenticate"]
#: Times, secrets, log indexes, cursors, versions, formats and ports within texts.
MASKED_TEXTS = re.compile("|".join([
    r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:[\d.]+Z?)?", r"\b(rc[a-z]?|whsec)_[\w+/=-]{8,}",
    r"[0-9a-z]{26,}", r"\b[0-9a-f]{16}\b[-_\d]*", r'^(W/)?"\d+(-\w+)?"$', r"\baudit-\d+",
    r"\b(\w*index|\w+_ms|commit|applied|last|match|known|changed|rows|bytes|digest)[= ]\d+",
    r"\banswers_\w+=\d+", r":voter:\w+", r"\b0\.\d+\.0\b", r"(?<=127\.0\.0\.1:)\d+",
    r"(?<=above the directory's )\d+", r"\bformat[= ]\d+",
    r"\d+(?= days  ca/)"]))  # A certificate has one day less from the second after its issue.
#: Fields with a log index or a duration. The events of warnings follow no request and come at any
#: time, so they are left out, together with the fields that count events.
MASKED_FIELDS = re.compile(r"(\w+_)?(index|ms|seconds)|last|commit|applied|match|run"
                           r"|sequence|newest|waiting|history_bytes")
ABSENT = "(absent)"
#: The releases have other defaults, so each directory names the setting that it had in the last.
BY_NAME = {"match": "userName"}


class Difference(NamedTuple):
    where: str
    old: Any
    new: Any


def is_warning_event(item: Any) -> bool:
    return isinstance(item, dict) and str(item.get("type")).startswith("directory.warning")


def differences(where: str, old: Any, new: Any, is_stored: bool = False) -> Iterator[Difference]:
    """An added field is no difference, except in a SCIM resource, which holds customers' data."""
    if isinstance(old, dict) and isinstance(new, dict):
        is_stored |= "schemas" in old and "userName" in old
        for name in (old | new) if is_stored else old:
            pair = old.get(name, ABSENT), new.get(name, ABSENT)
            if not (MASKED_FIELDS.fullmatch(name) and {*map(type, pair)} == {int}):
                yield from differences(f"{where}.{name}", *pair, is_stored and name != "meta")
    elif isinstance(old, list) and isinstance(new, list):
        old, new = ([one for one in items if not is_warning_event(one)] for items in (old, new))
        found = (one for number, pair in enumerate(zip_longest(old, new, fillvalue=ABSENT))
                 for one in differences(f"{where}[{number}]", *pair, is_stored))
        yield from found if len(old) == len(new) else islice(found, 1)
    elif isinstance(old, str) and isinstance(new, str):
        if MASKED_TEXTS.sub("…", old) != MASKED_TEXTS.sub("…", new):
            yield Difference(where, old, new)
    elif old != new or type(old) is not type(new):
        yield Difference(where, old, new)


class Side:
    """One release with its cluster. Its results do not name its folder."""

    def __init__(self, tree: Path, programs: Path, folder: str, port: str) -> None:
        self.tree, self.programs, self.folder, self.port = tree, programs, Path(folder), int(port)
        self.work = self.folder / "work"
        self.work.mkdir()
        #: Secrets and other values of this side, which inputs name as {name}.
        self.values = {"url": f"http://127.0.0.1:{port}", "peer": f"127.0.0.1:{self.port + 102}"}
        self.variables = {"ROLLCALL_BIN": str(programs),
                          "ROLLCALL_SOCKET": f"{folder}/node-1/raft.sock"}

    def start(self, variables: dict[str, str]) -> None:
        subprocess.run([self.tree / "deploy/local", "up", "--nodes", "1", "--dir", self.folder,
                        "--port", str(self.port)], env=os.environ | self.variables | variables,
                       check=True)

    def fill(self, text: str) -> str:
        return re.sub(r"\{(\w+)\}", lambda name: self.values.get(name[1], name[0]), text)

    def parse(self, text: str) -> Any:
        """Returns JSON as a value, and other text as its lines, each of which may be JSON."""
        text = text.replace(str(self.folder), "D")
        try:
            return json.loads(text)
        except ValueError:
            lines = text.splitlines()
            return text.strip() if len(lines) < 2 else [self.parse(line) for line in lines]

    def ask(self, method: str, path: str, body: Any = None,
            headers: dict[str, str] | None = None) -> dict[str, Any]:
        headers = {name: self.fill(value) for name, value in (headers or {}).items()}
        if isinstance(body, dict):
            body, headers = json.dumps(body), {"Content-Type": "application/json"} | headers
        answer = send(self.port + 1, method, self.fill(path), headers, body)
        return {"status": answer.status, "body": self.parse(answer.body),
                "headers": {name: answer.headers.get(name) for name in HEADERS}}

    def run(self, program: str, *words: str, stdin: str = "") -> dict[str, Any]:
        """Messages may be reworded, so only the exit code and the standard output count."""
        done = subprocess.run([self.programs / program, *map(self.fill, words)], cwd=self.work,
                              env=os.environ | self.variables, input=stdin, capture_output=True,
                              text=True, errors="replace")
        return {"exit code": done.returncode, "output": self.parse(done.stdout)}


class Twins:
    def __init__(self, old: Side, new: Side, is_listed: Callable[[Difference], bool]) -> None:
        self.sides, self.is_listed = (old, new), is_listed
        self.found: list[Difference] = []
        self.compared, self.patience_s = 0, PATIENCE_S

    def both(self, case: str, action: Callable[[Side], Any], settles: bool = False) -> list[Any]:
        """Compares what the action returns on both sides, and returns that."""
        while True:
            began, results = time.monotonic(), [action(side) for side in self.sides]
            found = list(differences(case + ": ", *results))
            if not settles or all(map(self.is_listed, found)) or self.patience_s <= 0:
                self.found += found
                self.compared += 1
                return results
            time.sleep(0.2)
            self.patience_s -= time.monotonic() - began

    def ask(self, case: str, method: str, path: str, *rest: Any, **named: Any) -> list[Any]:
        return self.both(f"{case}: {method} {path}",
                         lambda side: side.ask(method, path, *rest, **named), method == "GET")

    def ctl(self, case: str, command: str, stdin: str = "") -> list[Any]:
        return self.both(f"{case}: rollcallctl {command}",
                         lambda side: side.run("rollcallctl", *command.split(), stdin=stdin))

    def keep(self, name: str, answers: list[Any], field: str) -> None:
        for side, answer in zip(self.sides, answers):
            side.values[name] = str(answer["body"][field])

    def write(self, name: str, data: bytes) -> None:
        for side in self.sides:
            (side.work / name).write_bytes(data)

    def directory(self, case: str, name: str, **settings: Any) -> dict[str, str]:
        """Creates a directory, and returns the headers of its provider."""
        self.ask(case, "POST", "/directories", BY_NAME | {"name": name, **settings})
        self.keep(name.replace("-", "_"), self.ask(case, "POST", "/tokens", {
            "name": "provider", "role": "write", "directory": name}), "token")
        return bearer("{%s}" % name.replace("-", "_"))

    def contents(self, case: str, name: str) -> None:
        """Compares the resulting directory."""
        self.ctl(case, f"export - --scim --directory {name}")
        for path in "access-list", "profiles", "profiles?by=id":
            self.ask(case, "GET", f"/directories/{name}/{path}")
