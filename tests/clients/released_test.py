"""Compares a package of `make clients` with a release, on the databases of that release."""

import json
import re
import shutil
import subprocess
from contextlib import chdir
from pathlib import Path

import pytest

from packages import RELEASED, ROOT, install
from postgres import postgres, query
from scim import same
from scripted import Scripted

pytestmark = pytest.mark.needs("clients")

RELEASES = ["0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0", "0.12.0", "0.13.0"]
TOOLS = ROOT / "deploy/examples/app/node_modules"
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
# Each copy of the package has its own type for the symbol of the internal method of `checkLogins`.
MEMBERS_TYPES = """
    export type MembersChecks = [
        Fits<Old.MembersOptions<Db>, New.MembersOptions<Db>>,
        Fits<Old.MembersConnectOptions, New.MembersConnectOptions>,
        Fits<New.Members<Db>, Omit<Old.Members<Db>, 'rollcall' | symbol>>,
    ];"""
# Applications also derive types from signatures. signatures_test.py compares all of them since
# 0.10.0, which widened a customer's id from a string. Of 0.9.0, these types are still the same.
DERIVED_IN_0_9_0 = """
    type OldOptions = ConstructorParameters<typeof Old.Members<Db>>[0];
    type NewOptions = ConstructorParameters<typeof New.Members<Db>>[0];
    export interface Extended extends NewOptions { own: string }
    export type DerivedChecks = [
        Fits<OldOptions, NewOptions>,
        Fits<NewOptions, OldOptions>,
        Fits<Parameters<New.Members<Db>['connect']>[1], Old.MembersConnectOptions>,
        Fits<Old.MembersConnectOptions, Parameters<New.Members<Db>['connect']>[1]>,
    ];"""
EXACT_MEMBERS_TYPES = "MembersStatus PolisOptions PolisProfile Row Waiting".split()
EXACT_TYPES_SINCE = {
    "0.12.0": ["PoolOptions"],
    "0.13.0": "Acceptance AcceptOptions LoginRow LoginStore<Db> MemberProfile Refusal".split(),
}
AROUND_CASTS = """
    declare const signIn: New.SignIn, options: New.Options<Db>, db: Db, account: New.Account;"""
LATER_FIELDS = """
    ticket groups profile provided previous_id removed withheld owed owed_ending
    login_hash keep user_name_of second_logins by_user_name lost_id claimants
    marked_hash skipped_rename""".split()


def _without_unused_fields(account):
    """A Python account has the fields of unused features too, which are empty."""
    return {name: value for name, value in account.items() if value or name not in LATER_FIELDS}


def _rows(table):
    rows = query(f"SELECT to_json(t) FROM rollcall_{table} t ORDER BY t")
    return [row | {"data": json.loads(row.get("data", "null"))} for row in rows]


class Pair:
    """A released library and the new one, in the folders `old` and `new`."""

    def __init__(self, language: str, release: str, url: str) -> None:
        self.language = language
        self.release = release
        self.url = url
        self.provisions = release != "0.7.0"
        self.suffix = "py" if language == "python" else "mjs"
        self.host = ROOT / f"tests/clients/released_host.{self.suffix}"
        self.runners = {library: install(language, library, release) for library in ("old", "new")}
        for library in self.runners:
            shutil.copy(self.host, library)

    def run(self, library: str, *calls: list) -> list:
        command = [self.runners[library], self.host.name, self.url, json.dumps(self.provisions)]
        output = subprocess.check_output(command, cwd=library, input=json.dumps(calls), text=True)
        return json.loads(output, object_hook=_without_unused_fields)

    def tables(self) -> list:
        names = ["customers", "accounts"] + (["items", "memberships"] if self.provisions else [])
        return [_rows(name) for name in names]


@pytest.fixture(scope="module")
def servers():
    with postgres(), Scripted() as server:
        yield server.url


@pytest.fixture
def pair(language, release, servers, tmp_path):
    with chdir(tmp_path):
        yield Pair(language, release, servers)


def _for_pairs(languages=("python", "typescript"), releases=RELEASES):
    def marks(release):
        kept = "rows_and_exports_of_{release}"
        if release == "0.7.0":
            kept = "released_rows_and_exports"
        return [pytest.mark.group("clients/{language}_keeps_the_" + kept),
                pytest.mark.needs(release)]

    return pytest.mark.parametrize("language, release", [
        pytest.param(language, release, marks=marks(release))
        for language in languages for release in releases])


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


def _restore(pair, writer):
    """Loads the tables that the released library of this language wrote. Returns the accounts."""
    _empty()
    query((RELEASED / pair.release / f"{writer}.sql").read_text())
    accounts = [row["data"] for row in _rows("accounts") if not row["data"].get("removed")]
    assert accounts
    return accounts


def _for_each(accounts, call):
    return [[call, account["customer"], account["id"]] for account in accounts]


@_for_pairs()
def test_the_stored_databases_open_whole_before_and_after_a_migration(pair):
    for writer in "python", "typescript":
        accounts = _restore(pair, writer)
        before = pair.tables()
        assert all(before)
        if pair.provisions:
            reads = _for_each(accounts, "get")
            reads += [["valid", one["ticket"]] for one in accounts if one.get("ticket")]
            accounts = pair.run("old", *reads)
            assert all(accounts)
        else:
            reads = _for_each(accounts, "add")  # Without details, it returns the stored account.
        same(pair.run("new", *reads, ["migrate"], *reads), [*accounts, None, *accounts])
        same(pair.tables(), before)


@_for_pairs()
def test_both_libraries_rewrite_the_stored_rows_alike(pair):
    outcomes = []
    for library in "new", "old":
        accounts = _restore(pair, pair.language)
        # It wrongly emptied `groups` at this step, so both begin after it.
        if pair.release == "0.8.0":
            pair.run("old", ["disconnect", "birch"])
        calls = [["disconnect", "birch"], ["add", "cedar", "1"]]
        calls += _for_each(accounts, "check") + _for_each(accounts, "exempt")
        results = pair.run(library, *calls)
        read_by_old = pair.run("old", *_for_each(accounts, "check"))
        outcomes.append(_comparable([results, read_by_old, *pair.tables()]))
    for new, old in zip(*outcomes):
        same(new, old)


@_for_pairs()
def test_all_released_exports_exist(pair):
    [old] = pair.run("old", ["exports"])
    [new] = pair.run("new", ["exports"])
    assert "Rollcall" in old
    same(sorted(set(old) - set(new)), [])


@_for_pairs(languages=["python"], releases=RELEASES[RELEASES.index("0.10.0"):])
def test_all_released_modules_are_importable(pair):
    [package] = Path("old").glob("venv/lib/*/site-packages/rollcall_client")
    paths = [one.relative_to(package.parent).with_suffix("") for one in package.rglob("*.py")]
    modules = [".".join(one.parts).removesuffix(".__init__") for one in paths
               if "django" not in one.parts]  # Those need Django's settings.
    program = [f"import {module}; assert {module}.__name__" for module in modules]
    program += ["from rollcall_client.engine import Engine, Transaction"]
    subprocess.run([pair.runners["new"], "-I", "-c", "\n".join(program)], check=True)


@_for_pairs(languages=["typescript"])
def test_the_released_types_fit_and_the_casts_of_the_manual_compile(pair):
    manual = (ROOT / "docs/operate/upgrade-older.md").read_text()
    [casts] = re.findall(r"written for 0.7.0.*?```ts(.*?)```", manual, re.S)
    has_members = pair.release not in ("0.7.0", "0.8.0")
    types = TYPES + (MEMBERS_TYPES if has_members else "")
    types += DERIVED_IN_0_9_0 if pair.release == "0.9.0" else ""
    names = EXACT_TYPES + (EXACT_MEMBERS_TYPES if has_members else [])
    for release in RELEASES[:RELEASES.index(pair.release) + 1]:
        names += EXACT_TYPES_SINCE.get(release, [])
    checks = [f"Fits<Old.{name}, New.{name}>, Fits<New.{name}, Old.{name}>" for name in names]
    exact = f"type Exact = [{', '.join(checks)}];" if pair.provisions else ""
    Path("types.mts").write_text(types + AROUND_CASTS + casts + exact)
    _compile("types.mts")


@_for_pairs(releases=RELEASES[1:])
def test_a_program_that_uses_every_export_runs_on_both_libraries(pair):
    name = "program.py" if pair.language == "python" else "program.mts"
    source = RELEASED / pair.release / name
    copies = [shutil.copy(source, library) for library in pair.runners]
    if pair.language == "typescript":
        _compile(*copies)
    for library, runner in pair.runners.items():
        _empty()
        subprocess.run([runner, f"program.{pair.suffix}"], cwd=library, check=True)
