"""Opens the stored tables of every release with a package of `make clients`."""

import json
import re
import shutil
import subprocess
from contextlib import chdir
from itertools import product
from pathlib import Path

import pytest

from needs import LAST_RELEASE
from packages import RELEASED, ROOT, install, stored_releases
from postgres import postgres, query
from scim import same
from scripted import Scripted

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]

LAST = [LAST_RELEASE, f"{LAST_RELEASE}-admit"]
#: Each library opens its own tables of every release, and the other's of the last one.
OPENINGS = [(reader, writer, release) for release in stored_releases("python.sql")
            for reader, writer in product(["python", "typescript"], repeat=2)
            if reader == writer or release in LAST]
#: The first schema, the first tables of today's schema for `admit` and for `Members`, and the last.
REWRITTEN = ["0.7.0", "0.8.0", "0.9.0", *LAST]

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


def _provisions(release):
    """The application that wrote the tables of 0.7.0 has neither tickets nor a local copy."""
    return release != "0.7.0"


def _tables(release):
    names = ["customers", "accounts"] + (["items", "memberships"] if _provisions(release) else [])
    return [_rows(name) for name in names]


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    """Makes calls in the library `new`, or in `old`, which is the last release's."""
    runners = {}

    def make_calls(language, library, release, *calls):
        host = ROOT / f"tests/clients/released_host.{'py' if language == 'python' else 'mjs'}"
        if (language, library) not in runners:
            with chdir(tmp_path_factory.mktemp(language)):
                folder = Path(library).resolve()
                runners[language, library] = install(language, library, LAST_RELEASE), folder
            shutil.copy(host, folder)
        runner, folder = runners[language, library]
        command = [runner, host.name, server.url, json.dumps(_provisions(release))]
        output = subprocess.check_output(command, cwd=folder, input=json.dumps(calls), text=True)
        return json.loads(output, object_hook=_without_unused_fields)

    with postgres(), Scripted() as server:
        yield make_calls


def _comparable(value):
    """New tickets are random."""
    return json.loads(re.sub(r'"ticket": "[^"]+"', '"ticket": true', json.dumps(value)))


def _restore(release, writer):
    """Loads the tables that the release's library of this language wrote. Returns the accounts."""
    query("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    query((RELEASED / release / f"{writer}.sql").read_text())
    accounts = [row["data"] for row in _rows("accounts") if not row["data"].get("removed")]
    assert accounts
    return [_without_unused_fields(account) for account in accounts]


def _for_each(accounts, call):
    return [[call, account["customer"], account["id"]] for account in accounts]


@pytest.mark.parametrize("language, writer, release", OPENINGS)
def test_the_stored_tables_open_whole_before_and_after_a_migration(run, language, release, writer):
    accounts = _restore(release, writer)
    before = _tables(release)
    assert all(before)
    # Without details, `add` returns the stored account.
    reads = _for_each(accounts, "get" if _provisions(release) else "add")
    signed_in = [one for one in accounts if "ticket" in one]
    reads += [["valid", one["ticket"]] for one in signed_in]
    # `get` does not reveal a ticket.
    expected = [_without_unused_fields(one | {"ticket": None}) for one in accounts] + signed_in
    same(run(language, "new", release, *reads, ["migrate"], *reads), [*expected, None, *expected])
    same(_tables(release), before)


def test_the_tables_of_admit_are_stored_for_the_last_release(run, language):
    folder = f"{LAST_RELEASE}-admit"
    assert folder in stored_releases(f"{language}.sql"), "See released/README.md."
    assert any("ticket" in account for account in _restore(folder, language))


@pytest.mark.needs("last_release")
@pytest.mark.parametrize("release", REWRITTEN)
def test_both_libraries_rewrite_the_stored_rows_alike(run, language, release):
    outcomes = []
    for library in "new", "old":
        accounts = _restore(release, language)
        calls = [["disconnect", "birch"], ["add", "cedar", "1"]]
        calls += _for_each(accounts, "check") + _for_each(accounts, "exempt")
        results = run(language, library, release, *calls)
        read_by_old = run(language, "old", release, *_for_each(accounts, "check"))
        outcomes.append(_comparable([results, read_by_old, *_tables(release)]))
    for new, old in zip(*outcomes):
        same(new, old)


@pytest.mark.needs("last_release")
def test_all_released_exports_exist(run, language):
    [old] = run(language, "old", LAST_RELEASE, ["exports"])
    [new] = run(language, "new", LAST_RELEASE, ["exports"])
    assert "Rollcall" in old
    same(sorted(set(old) - set(new)), [])
