"""Checks the types of the TypeScript package of `make clients`. No release needs to be built."""

import json
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import chdir
from pathlib import Path

import pytest

from packages import ROOT, install
from scim import same

pytestmark = pytest.mark.needs("clients")

HERE = Path(__file__).resolve().parent
TOOLS = ROOT / "deploy/examples/app/node_modules"
FIRST_RELEASE = "0.10.0"


def _commits() -> dict[str, str]:
    """Returns the commit of each release since FIRST_RELEASE."""
    lines = (ROOT / "tests/upgrade/releases").read_text().splitlines()
    commits = dict(line.split() for line in lines if not line.startswith("#"))
    releases = list(commits)
    return {release: commits[release] for release in releases[releases.index(FIRST_RELEASE):]}


def _unpack(release: str, commit: str) -> None:
    """Puts the sources of the release's library into a folder named after the release."""
    Path(release).mkdir()
    for folder in "app", "deploy":  # The library has moved.
        tree = f"{commit}:{folder}/clients/typescript"
        archive = subprocess.run(["git", "archive", tree], cwd=ROOT, capture_output=True)
        if archive.returncode == 0:
            subprocess.run(["tar", "-x", "-C", release], input=archive.stdout, check=True)
            return
    pytest.skip(f"release {release} is not in this clone's history")


@pytest.fixture(autouse=True)
def package(tmp_path: Path) -> Iterator[None]:
    with chdir(tmp_path):
        install("typescript", "new")
        yield


@pytest.mark.group("clients/typescript_keeps_each_released_signature")
def test_each_released_function_and_method_keeps_its_signature() -> None:
    commits = _commits()
    for release, commit in commits.items():
        _unpack(release, commit)
    output = subprocess.check_output(["node", HERE / "signatures.mjs", TOOLS, *commits])
    results = json.loads(output)
    for release in commits:
        for name in "new Members", "Members.connect", "Rollcall.admit", "kysely", "FakeGroup.add":
            assert f"{release}: {name} accepts argument 1" in results
    same({name: error for name, error in results.items() if error}, {})


@pytest.mark.group("clients/typescript_finds_a_wrong_store_and_accepts_released_calls")
def test_the_compiler_refuses_only_the_marked_lines() -> None:
    files = [shutil.copy(HERE / name, "new") for name in ("logins_types.mts", "released_types.mts")]
    options = "--strict --noEmit --skipLibCheck --module nodenext --target es2022 --lib es2022"
    types = ["--types", "node", "--typeRoots", TOOLS / "@types"]
    subprocess.run([TOOLS / ".bin/tsc", *options.split(), *types, *files], check=True)
