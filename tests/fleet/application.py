"""The example receiver. Each cluster has one process, on a common database."""
import json
import os
import socket
import sqlite3
import subprocess
import threading
from collections import defaultdict
from contextlib import closing
from pathlib import Path

import model
from directory import Directory
from journal import PATIENCE_S, wait_until
from scim import Object
from stack import ROOT

RECEIVER = ROOT / "deploy/examples/receiver.py"
QUERY = """SELECT directory, id, json_object('email', email, 'active', active) FROM users
UNION ALL SELECT directory, id, json_object('name', name) FROM groups
UNION ALL SELECT directory, id, '{}' FROM members
UNION ALL SELECT directory, 'roles of ' || user_id, json_object('names', names) FROM roles
          WHERE names IS NOT NULL"""


def columns_of(key: str, row: Object) -> Object:
    """Returns what the receiver keeps of a row of the model."""
    kind = model.kind_of(key)
    if kind == "user":
        email = row.get("emails", [{}])[0].get("value", "")
        return {"email": email if "@" in email else None, "active": row["active"]}
    if kind == "group":
        return {"name": row["displayName"]}
    return {"names": " ".join(row["roles"])} if kind == "roles" else {}


class Application:
    def __init__(self, folder: Path) -> None:
        self.database, self.log = folder / "receiver.db", folder / "receiver.log"
        self.processes: dict[int, subprocess.Popen[bytes]] = {}  # by port
        self.starting = threading.Lock()
        self.is_down = False

    def listen(self, port: int, secret: str) -> None:
        """Replaces the process at this port."""
        def listens() -> bool:
            assert process.poll() is None, f"the receiver has ended: see {self.log}"
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        with self.starting, self.log.open("a") as log:
            assert not self.is_down
            self.stop(port)
            process = self.processes[port] = subprocess.Popen(
                [RECEIVER, self.database, str(port)], stdout=log, stderr=log,
                env=os.environ | {"WEBHOOK_SECRET": secret})
        wait_until(listens, "the receiver")

    def stop(self, port: int) -> None:
        if process := self.processes.pop(port, None):
            process.kill()
            process.wait()

    def down(self) -> None:
        with self.starting:
            self.is_down = True
            for port in list(self.processes):
                self.stop(port)

    def connect(self) -> closing[sqlite3.Connection]:
        return closing(sqlite3.connect(self.database, timeout=PATIENCE_S))

    def copy(self) -> sqlite3.Connection:
        copy = sqlite3.connect(":memory:")
        with self.connect() as database:
            database.backup(copy)
        return copy

    def set_back(self, copy: sqlite3.Connection) -> None:
        with self.connect() as database:
            copy.backup(database)

    def check(self, directories: list[Directory]) -> None:
        """The database must have the rows of these directories, and no others."""
        stored: dict[str, model.Rows] = defaultdict(dict)
        with self.connect() as database:
            for name, key, columns in database.execute(QUERY):
                stored[name][key] = json.loads(columns)
        for d in directories:
            model.check_rows(stored.pop(d.name, {}),
                             {key: columns_of(key, row) for key, row in d.rows.items()},
                             f"{d.name} at the receiver")
        assert not stored, f"the receiver still has {list(stored)}"
