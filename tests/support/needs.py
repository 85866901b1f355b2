"""What a test may need beyond the packages of `make test`, and how to get it."""
import os
import subprocess
import sys
from functools import cache
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
RELEASES = [line.split()[0] for line in (ROOT / "tests/upgrade/releases").read_text().splitlines()
            if not line.startswith("#")]
NAMESPACES = "unshare --net --pid --fork --mount-proc --kill-child"


class Need(NamedTuple):
    check: str
    #: Why a test is skipped if the check fails.
    reason: str
    #: The command that installs it. If that fails, the test is skipped.
    install: str = ""
    #: The command that builds the rest from the sources. If that fails, no test runs.
    build: str = ""
    #: The test runs under this command.
    launcher: str = ""


NEEDS = {
    "node": Need("command -v node && command -v npm", "Node.js or npm is not installed"),
    "npm": Need("tests/console/setup --check --no-browser",
                "tests/console/setup has not installed the npm packages",
                "tests/console/setup --no-browser", "make example"),
    "browser": Need("tests/console/setup --check", "tests/console/setup found no browser",
                    "tests/console/setup", "make example"),
    "clients": Need("tests/clients/setup --check",
                    "tests/clients/setup has not installed PostgreSQL and the packages",
                    "tests/clients/setup", "make clients"),
    "mirror": Need("deploy/packages --check mirror && tests/mirror/setup-go --check",
                   "`make test-long` has not installed Go, Ruby, PHP and the databases",
                   "deploy/packages mirror && tests/mirror/setup-go"),
    "mysql": Need("test -e build/mysql/installed",
                  "tests/mirror/setup-mysql has not installed MySQL", "tests/mirror/setup-mysql"),
    "samba": Need("deploy/packages --check samba && command -v samba-tool",
                  "`deploy/packages samba` has not installed Samba", "deploy/packages samba"),
    "rails": Need("deploy/packages --check rails",
                  "`deploy/packages rails` has not installed Rails", "deploy/packages rails"),
    "installers": Need("deploy/packages --check installers",
                       "`deploy/packages installers` has not installed Bundler and Composer",
                       "deploy/packages installers"),
    "dirsrv": Need("deploy/packages --check dirsrv",
                   "`deploy/packages dirsrv` has not installed 389 Directory Server"),
    "mounts": Need("unshare -rm true", "this machine permits no mounts", launcher="unshare -rm"),
    "namespaces": Need(f"{NAMESPACES} true", "namespaces need root", launcher=NAMESPACES),
    "btrfs": Need("command -v mkfs.btrfs && grep -w btrfs /proc/filesystems && losetup --find",
                  "this machine has no btrfs, or no loop device"),
    # This is for a test that makes its namespaces itself.
    "unshare": Need(f"{NAMESPACES} true", "namespaces need root"),
} | {
    release: Need(f"test -e build/upgrade/{release}/commit",
                  f"tests/upgrade/build has not built release {release}")
    for release in RELEASES
}


@cache
def is_met(name: str) -> bool:
    check = subprocess.run(["bash", "-c", NEEDS[name].check], cwd=ROOT, capture_output=True)
    return check.returncode == 0


def python_for(names: list[str]) -> str:
    """Returns the interpreter for tests with these needs. Only `clients` has packages from PyPI."""
    if "clients" not in names or not is_met("clients"):
        return sys.executable
    return str(ROOT / (os.environ.get("TESTS_PYTHON") or "build/python/bin/python"))


def prepare(names: set[str]) -> None:
    """Installs and builds what these needs name."""
    if releases := names.intersection(RELEASES):
        subprocess.run(["tests/upgrade/build"], cwd=ROOT, check=True,
                       env=os.environ | {"UPGRADE_ONLY": " ".join(releases)})
    for name in sorted(names):
        need = NEEDS[name]
        subprocess.run(["bash", "-c", need.install], cwd=ROOT)
        if need.build and is_met(name):
            subprocess.run(["bash", "-c", need.build], cwd=ROOT, check=True)
