"""The example application opens a database with the schema that it had in release 0.6.0."""
import hashlib
import json
import os
import sqlite3
import subprocess
from contextlib import closing
from pathlib import Path

import pytest

DIST = Path(__file__).resolve().parents[2] / "deploy/examples/app/dist"
TABLES = """
    CREATE TABLE customers (
        name TEXT PRIMARY KEY, issuer TEXT NOT NULL, client_id TEXT NOT NULL,
        client_secret TEXT NOT NULL, key_claim TEXT, sequence INTEGER NOT NULL DEFAULT 0);
    CREATE TABLE accounts (
        id INTEGER PRIMARY KEY, customer TEXT NOT NULL REFERENCES customers, name TEXT,
        email TEXT COLLATE NOCASE, roles TEXT NOT NULL DEFAULT '[]',
        active INTEGER NOT NULL DEFAULT 1, realm TEXT, subject TEXT, user_id TEXT,
        stamp INTEGER NOT NULL DEFAULT 0, UNIQUE (customer, user_id));
    CREATE TABLE sessions (
        hash TEXT PRIMARY KEY, account INTEGER NOT NULL REFERENCES accounts,
        expires INTEGER NOT NULL, sequence INTEGER NOT NULL);
    CREATE INDEX sessions_by_account ON sessions (account);

    INSERT INTO customers VALUES ('acme', 'https://id.example', 'shop', 'secret', 'sub', 9);
    INSERT INTO accounts VALUES
        (1, 'acme', 'Ann', 'ann@acme.example', '[]', 1, 'https://id.example shop', 'k1', '7', 5),
        (2, 'acme', 'Bob', 'bob@acme.example', '[]', 0, 'https://id.example shop', 'k2', '8', 9);
"""
READ = f"""
    import {{ rollcall }} from '{DIST.as_uri()}/rollcall.js';
    import {{ accountOfSession }} from '{DIST.as_uri()}/store.js';
    const accounts = await rollcall.accounts('acme');
    const bindings = accounts.map(one => [one.id, one.user_id, one.subject, one.open]).sort();
    console.log(JSON.stringify([accountOfSession('secret-of-ann')?.id, bindings]));
"""


@pytest.mark.needs("npm")
def test_sessions_and_bindings_survive_each_start(tmp_path: Path) -> None:
    path = tmp_path / "example.db"
    with closing(sqlite3.connect(path)) as db, db:
        db.executescript(TABLES)
        db.execute("INSERT INTO sessions VALUES (?, 1, ?, 5)",
                   [hashlib.sha256(b"secret-of-ann").hexdigest(), 1 << 50])
    for _ in range(2):
        output = subprocess.check_output(["node", "--input-type=module", "-e", READ],
                                         env=os.environ | {"DATABASE": str(path)})
        assert json.loads(output) == [1, [["1", "7", "k1", True], ["2", "8", "k2", False]]]
