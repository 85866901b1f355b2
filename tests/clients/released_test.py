#!/usr/bin/python3 -B
# test: clients/python_keeps_the_released_rows_and_exports nodes=0 needs=clients python
# test: clients/typescript_keeps_the_released_rows_and_exports nodes=0 needs=clients typescript
# test: clients/python_keeps_the_rows_and_exports_of_0_8_0 nodes=0 needs=clients
#   needs=0.8.0 RELEASE=0.8.0 python
# test: clients/typescript_keeps_the_rows_and_exports_of_0_8_0 nodes=0 needs=clients
#   needs=0.8.0 RELEASE=0.8.0 typescript
# test: clients/python_keeps_the_rows_and_exports_of_0_9_0 nodes=0 needs=clients
#   needs=0.9.0 RELEASE=0.9.0 python
# test: clients/typescript_keeps_the_rows_and_exports_of_0_9_0 nodes=0 needs=clients
#   needs=0.9.0 RELEASE=0.9.0 typescript
# test: clients/python_keeps_the_rows_and_exports_of_0_10_0 nodes=0 needs=clients
#   needs=0.10.0 RELEASE=0.10.0 python
# test: clients/typescript_keeps_the_rows_and_exports_of_0_10_0 nodes=0 needs=clients
#   needs=0.10.0 RELEASE=0.10.0 typescript
"""Compares a package of `make clients` with a release, on the databases of that release."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from harness import cases_of, passes, report
from packages import RELEASE, RELEASED, install
from postgres import postgres, query
from scim import same
from scripted import Scripted

LANGUAGE = sys.argv[1]
SUFFIX = "py" if LANGUAGE == "python" else "mjs"
HOST = Path(__file__).resolve().with_name(f"released_host.{SUFFIX}")
TOOLS = HOST.parents[2] / "deploy/examples/app/node_modules"
PROVISIONS = RELEASE != "0.7.0"
HAS_MEMBERS = RELEASE not in ("0.7.0", "0.8.0")
TABLES = ["customers", "accounts"] + (["items", "memberships"] if PROVISIONS else [])
# This compiles if the new types accept what an application passed, and give what it received.
TYPES = """
    import type * as Old from './old/node_modules/rollcall-client/dist/index.js';
    import type * as New from './new/node_modules/rollcall-client/dist/index.js';
    type Fits<Given extends Wanted, Wanted> = Given;
    type Db = { connection: true };
    type Values = Exclude<keyof typeof Old, 'Rollcall' | 'Members'>;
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
# An application both makes and reads values of these types, so they must not become wider either.
EXACT_TYPES = """
    Account AdmitOptions Claims ConnectOptions Database<Db> Detail Details Group MemberReason
    Options<Db> PrismaTransaction<Db> Profile Provider Reason Resource Role SamlProfile SignIn
    WarningKind""".split()
MEMBERS_TYPES = """
    export type MembersChecks = [
        Fits<Old.MembersOptions<Db>, New.MembersOptions<Db>>,
        Fits<Old.MembersConnectOptions, New.MembersConnectOptions>,
        Fits<New.Members<Db>, Omit<Old.Members<Db>, 'rollcall'>>,
    ];"""
if HAS_MEMBERS:
    TYPES += MEMBERS_TYPES
    EXACT_TYPES += "MembersStatus PolisOptions PolisProfile Row Waiting".split()
AROUND_CASTS = """
    declare const signIn: New.SignIn, options: New.Options<Db>, db: Db, account: New.Account;"""
LATER_FIELDS = """
    ticket groups profile provided previous_id removed withheld owed owed_ending
    login_hash keep user_name_of second_logins by_user_name lost_id claimants""".split()


def _without_unused_fields(account):
    """A Python account has the fields of unused features too, which are empty."""
    return {name: value for name, value in account.items() if value or name not in LATER_FIELDS}


def _run(library, *calls):
    command = [runners[library], HOST.name, server.url, json.dumps(PROVISIONS)]
    output = subprocess.check_output(command, cwd=library, input=json.dumps(calls), text=True)
    return json.loads(output, object_hook=_without_unused_fields)


def _rows(table):
    rows = query(f"SELECT to_json(t) FROM rollcall_{table} t ORDER BY t")
    return [row | {"data": json.loads(row.get("data", "null"))} for row in rows]


def _tables():
    return [_rows(table) for table in TABLES]


def _comparable(value):
    """New tickets are random, and no release up to 0.9.0 writes `had_owner`."""
    text = re.sub(r'"ticket": "[^"]+"', '"ticket": true', json.dumps(value))
    return json.loads(text, object_hook=lambda record: record | {"had_owner": None})


def _compile(*files):
    options = "--strict --skipLibCheck --module nodenext --target es2022 --types node".split()
    subprocess.run([TOOLS / ".bin/tsc", *options, "--typeRoots", TOOLS / "@types", *files],
                   check=True)


def _empty():
    query("DROP SCHEMA public CASCADE; CREATE SCHEMA public")


def _restore(writer):
    """Loads the tables that the released library of this language wrote. Returns the accounts."""
    _empty()
    query((RELEASED / f"{writer}.sql").read_text())
    accounts = [row["data"] for row in _rows("accounts") if not row["data"].get("removed")]
    assert accounts
    return accounts


def _for_each(accounts, call):
    return [[call, account["customer"], account["id"]] for account in accounts]


def the_stored_databases_open_whole_before_and_after_a_migration():
    for writer in "python", "typescript":
        accounts = _restore(writer)
        before = _tables()
        assert all(before)
        if PROVISIONS:
            reads = _for_each(accounts, "get")
            reads += [["valid", one["ticket"]] for one in accounts if one.get("ticket")]
            accounts = _run("old", *reads)
            assert all(accounts)
        else:
            reads = _for_each(accounts, "add")  # Without details, it returns the stored account.
        same(_run("new", *reads, ["migrate"], *reads), [*accounts, None, *accounts])
        same(_tables(), before)


def both_libraries_rewrite_the_stored_rows_alike():
    outcomes = []
    for library in "new", "old":
        accounts = _restore(LANGUAGE)
        if RELEASE == "0.8.0":  # It wrongly emptied `groups` at this step, so both begin after it.
            _run("old", ["disconnect", "birch"])
        calls = [["disconnect", "birch"], ["add", "cedar", "1"]]
        calls += _for_each(accounts, "check") + _for_each(accounts, "exempt")
        results = _run(library, *calls)
        read_by_old = _run("old", *_for_each(accounts, "check"))
        outcomes.append(_comparable([results, read_by_old, *_tables()]))
    for new, old in zip(*outcomes):
        same(new, old)


def all_released_exports_exist():
    [old] = _run("old", ["exports"])
    [new] = _run("new", ["exports"])
    assert "Rollcall" in old
    same(sorted(set(old) - set(new)), [])


def _in_typescript(case):
    return case if LANGUAGE == "typescript" else None


def _since_0_8_0(case):
    return case if PROVISIONS else None


@_in_typescript
def the_released_types_fit_and_the_casts_of_the_manual_compile():
    manual = (HOST.parents[2] / "docs/reference/libraries.md").read_text()
    [casts] = re.findall(r"written for 0.7.0.*?```ts(.*?)```", manual, re.S)
    pairs = [f"Fits<Old.{name}, New.{name}>, Fits<New.{name}, Old.{name}>" for name in EXACT_TYPES]
    exact = f"type Exact = [{', '.join(pairs)}];" if PROVISIONS else ""
    Path("types.mts").write_text(TYPES + AROUND_CASTS + casts + exact)
    _compile("types.mts")


@_since_0_8_0
def a_program_that_uses_every_export_runs_on_both_libraries():
    source = RELEASED / ("program.py" if LANGUAGE == "python" else "program.mts")
    copies = [shutil.copy(source, library) for library in runners]
    if LANGUAGE == "typescript":
        _compile(*copies)
    for library, runner in runners.items():
        _empty()
        subprocess.run([runner, f"program.{SUFFIX}"], cwd=library, check=True)


with TemporaryDirectory() as folder, postgres(), Scripted() as server:
    os.chdir(folder)
    runners = {library: install(LANGUAGE, library) for library in ("old", "new")}
    for library in runners:
        shutil.copy(HOST, library)
    report([passes(case, list) for case in cases_of(globals())])
