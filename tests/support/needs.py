"""What a test may need beyond the packages of `make test`, and how to get it.

Tests in C run this file with the name of a need. Its exit code is 0 if the need is met, and
EXIT_SKIP if the test is to be skipped.
"""
import fcntl
import json
import os
import resource
import subprocess
import sys
from functools import cache
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
LAST_RELEASE, LAST_COMMIT = (ROOT / "tests/upgrade/releases").read_text().splitlines()[-1].split()
#: The need `last_release` builds that release here. For scripts, build/upgrade/last links to it.
LAST_TREE = ROOT / "build/upgrade" / LAST_RELEASE
LAST_PROGRAMS = LAST_TREE / "build/debug"
NAMESPACES = "unshare --net --pid --fork --mount-proc --kill-child"
OPEN_FILES = 20000
EXIT_SKIP = 77


class Need(NamedTuple):
    check: str
    #: Why a test is skipped if the check fails.
    reason: str
    #: The command that installs it. If that fails, the test is skipped, except in CI.
    install: str = ""
    #: The command that builds the rest from the sources. If that fails, the test fails.
    build: str = ""
    #: The test runs under this command.
    launcher: str = ""


class Unprepared(Exception):
    """A build has failed, or an installation in CI."""


#: The needs are prepared in this order.
NEEDS = {
    "node": Need("deploy/packages --check demo", "Node.js 26 is not installed",
                 "deploy/packages demo"),
    "npm": Need("tests/console/setup --check --no-browser",
                "tests/console/setup has not installed the npm packages",
                "tests/console/setup --no-browser", "make example"),
    "browser": Need("tests/console/setup --check", "tests/console/setup found no browser",
                    "tests/console/setup", "make example"),
    "clients": Need("tests/clients/setup --check",
                    "tests/clients/setup has not installed PostgreSQL and the npm packages",
                    "tests/clients/setup", "make clients"),
    "mirror": Need("deploy/packages --check mirror && tests/mirror/setup-go --check",
                   "Go 1.27 is missing, or `deploy/packages mirror` has not installed Ruby, PHP "
                   "and the databases",
                   "deploy/packages mirror && tests/mirror/setup-go"),
    "java": Need("deploy/packages --check java && test -e build/java/drivers/of",
                 "JDK 25 or Maven 3.10 is missing, or tests/mirror/setup-java has not run",
                 "deploy/packages java && tests/setup-jars drivers tests/mirror/drivers.pom",
                 "tests/mirror/setup-java"),
    "gradle": Need("test -e build/gradle/installed",
                   "tests/mirror/setup-gradle has not installed Gradle",
                   "tests/mirror/setup-gradle"),
    "mysql": Need("test -e build/mysql/installed",
                  "tests/mirror/setup-mysql has not installed MySQL", "tests/mirror/setup-mysql"),
    "nginx": Need("test -e build/nginx/installed",
                  "tests/e2e/edge/setup-nginx has not installed a recent nginx",
                  "tests/e2e/edge/setup-nginx"),
    "samba": Need("deploy/packages --check samba && command -v samba-tool",
                  "`deploy/packages samba` has not installed Samba", "deploy/packages samba"),
    "rails": Need("deploy/packages --check rails",
                  "`deploy/packages rails` has not installed Rails", "deploy/packages rails"),
    "installers": Need("deploy/packages --check installers",
                       "`deploy/packages installers` has not installed Bundler and Composer",
                       "deploy/packages installers"),
    "dirsrv": Need("deploy/packages --check dirsrv",
                   "`deploy/packages dirsrv` has not installed 389 Directory Server",
                   "deploy/packages dirsrv"),
    "zsh": Need("command -v zsh", "`deploy/packages zsh` has not installed zsh",
                "deploy/packages zsh"),
    "mounts": Need("unshare -rm mount -t tmpfs probe /tmp",
                   "this machine permits this user no mounts, as AppArmor on Ubuntu does",
                   launcher="unshare -rm"),
    "namespaces": Need(f"{NAMESPACES} true", "namespaces need root", launcher=NAMESPACES),
    "btrfs": Need("command -v mkfs.btrfs && grep -w btrfs /proc/filesystems && losetup --find",
                  "this machine has no btrfs, or no loop device"),
    # This is for a test that makes its namespaces itself.
    "unshare": Need(f"{NAMESPACES} true", "namespaces need root"),
    "last_release": Need(f"grep -x {LAST_COMMIT} build/upgrade/last/commit",
                         f"tests/upgrade/build has not built release {LAST_RELEASE}",
                         build="tests/upgrade/build"),
}


def is_met(name: str) -> bool:
    return _run(NEEDS[name].check).returncode == 0


def lift_user_limits() -> None:
    """An ordinary user's PATH lacks nginx and other servers, and may open only 1,024 files.

    tests/runner.c does the same for the tests in C.
    """
    folders = os.environ["PATH"].split(":")
    os.environ["PATH"] = ":".join(dict.fromkeys([*folders, "/usr/sbin", "/sbin"]))
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, OPEN_FILES)), hard))


def why_missing(name: str) -> str:
    """Installs and builds a need. Returns why its tests must be skipped, or else nothing."""
    reason, failure = _prepare_once(name)
    if failure:
        raise Unprepared(failure)
    return reason


@cache
def _prepare_once(name: str) -> tuple[str, str]:
    """The first of xdist's workers prepares the need, and the others read its outcome."""
    run = os.environ.get("PYTEST_XDIST_TESTRUNUID")
    record = ROOT / "build/needs" / name
    record.parent.mkdir(parents=True, exist_ok=True)
    with record.open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        outcomes = json.loads(record.read_text() or "{}") if run else {}
        if run not in outcomes:
            outcomes = {run: _prepare(name)}
            if run:
                record.write_text(json.dumps(outcomes))
        return outcomes[run]


def _prepare(name: str) -> tuple[str, str]:
    """Returns the reason for a skip, and the output of a failure."""
    need = NEEDS[name]
    if need.install and not is_met(name):
        output = _run(need.install).stdout
        if not is_met(name):
            return need.reason, f"{output}{need.reason}" if os.environ.get("CI") == "true" else ""
    if need.build and (built := _run(need.build)).returncode != 0:
        return "", f"{built.stdout}`{need.build}` ended with {built.returncode}."
    return "" if is_met(name) else need.reason, ""


def _run(command: str) -> subprocess.CompletedProcess[str]:
    variables = {key: value for key, value in os.environ.items() if not key.startswith("MAKE")}
    return subprocess.run(["bash", "-c", command], cwd=ROOT, env=variables, text=True,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT)


if __name__ == "__main__":
    if reason := why_missing(sys.argv[1]):
        print(reason, end="")
        sys.exit(EXIT_SKIP)
