#!/usr/bin/python3 -B
# test: clients/python_keeps_the_released_rows_and_exports nodes=0 needs=clients python
# test: clients/typescript_keeps_the_released_rows_and_exports nodes=0 needs=clients typescript
"""Compares a package of `make clients` with release 0.7.0, on the databases of that release."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from harness import cases_of, passes, report
from packages import RELEASED, install
from postgres import postgres, query
from scim import same
from scripted import Scripted

LANGUAGE = sys.argv[1]
SUFFIX = "py" if LANGUAGE == "python" else "mjs"
HOST = Path(__file__).resolve().with_name(f"released_host.{SUFFIX}")
TSC = HOST.parents[2] / "deploy/examples/app/node_modules/.bin/tsc"
# This compiles if the new types accept what an application passed, and give what it received.
TYPES = """
    import type * as Old from './old/node_modules/rollcall-client/dist/index.js';
    import type * as New from './new/node_modules/rollcall-client/dist/index.js';
    type Fits<Given extends Wanted, Wanted> = Given;
    type Db = { connection: true };
    type Values = Exclude<keyof typeof Old, 'Rollcall'>;
    export type Checks = [
        Fits<Old.Options<Db>, New.Options<Db>>,
        Fits<Old.Database<Db>, New.Database<Db>>,
        Fits<Old.Claims, New.Claims>,
        Fits<Old.Details, New.Details>,
        Fits<Old.Provider, New.Provider>,
        Fits<Old.Reason, New.Reason>,
        Fits<New.Reason, Old.Reason>,
        Fits<Old.Role, New.Role>,
        Fits<Old.SignIn, New.SignIn>,
        Fits<New.Account, Old.Account>,
        Fits<New.Rollcall<Db>, Omit<Old.Rollcall<Db>, 'within'>>,
        Fits<Pick<typeof New, Values>, Pick<typeof Old, Values>>,
    ];"""
LATER_FIELDS = "ticket groups profile provided previous_id removed withheld owed".split()


def _without_unused_fields(account):
    """A Python account has the fields of later features too. They must be empty here."""
    return {name: value for name, value in account.items() if value or name not in LATER_FIELDS}


def _run(library, *calls):
    command = [runners[library], HOST.name, server.url]
    output = subprocess.check_output(command, cwd=library, input=json.dumps(calls), text=True)
    return json.loads(output, object_hook=_without_unused_fields)


def _rows(table):
    rows = query(f"SELECT to_json(t) FROM rollcall_{table} t ORDER BY t")
    return [row | {"data": json.loads(row["data"])} for row in rows]


def _restore(writer):
    """Loads the tables that the released library of this language wrote. Returns the accounts."""
    query("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    query((RELEASED / f"{writer}.sql").read_text())
    accounts = [row["data"] for row in _rows("accounts")]
    assert accounts
    return accounts


def _for_each(accounts, call):
    return [[call, account["customer"], account["id"]] for account in accounts]


def the_stored_databases_open_whole_before_and_after_a_migration():
    for writer in "python", "typescript":
        accounts = _restore(writer)
        before = [_rows("customers"), _rows("accounts")]
        reads = _for_each(accounts, "add")  # Without details, it returns the stored account.
        same(_run("new", *reads, ["migrate"], *reads), [*accounts, None, *accounts])
        same([_rows("customers"), _rows("accounts")], before)


def both_libraries_rewrite_the_stored_rows_alike():
    outcomes = []
    for library in "new", "old":
        accounts = _restore(LANGUAGE)
        calls = [["disconnect", "birch"], ["add", "cedar", "1"]]
        calls += _for_each(accounts, "check") + _for_each(accounts, "exempt")
        results = _run(library, *calls)
        read_by_old = _run("old", *_for_each(accounts, "check"))
        outcomes.append([results, read_by_old, _rows("customers"), _rows("accounts")])
    for new, old in zip(*outcomes):
        same(new, old)


def all_released_exports_exist():
    [old] = _run("old", ["exports"])
    [new] = _run("new", ["exports"])
    assert "Rollcall" in old
    same(sorted(set(old) - set(new)), [])
    if LANGUAGE == "typescript":
        Path("types.mts").write_text(TYPES)
        options = "--noEmit --strict --skipLibCheck --module nodenext --lib es2022".split()
        subprocess.run([TSC, *options, "types.mts"], check=True)


with TemporaryDirectory() as folder, postgres(), Scripted() as server:
    os.chdir(folder)
    runners = {library: install(LANGUAGE, library) for library in ("old", "new")}
    for library in runners:
        shutil.copy(HOST, library)
    report([passes(case, list) for case in cases_of(globals())])
