"""Runs deploy/container/entry without an engine, in a root where only the volumes are writable.

A test that uses this has the marks `cluster(nodes=0)` and `needs("namespaces")`.
"""
import os
import subprocess
from contextlib import contextmanager
from pathlib import Path
from typing import Iterator

from harness import STACK, shell
from local_stack import IS_INHERITED
from waiting import wait_until

TOP = STACK / "top"
LOG = STACK / "entry.log"
ENTRY = ["/usr/sbin/chroot", TOP, "/source/deploy/container/entry"]
PORT = int(os.environ["P"])
USER = 10001
BASE = {
    "PATH": "/programs:/usr/local/bin:/usr/bin:/usr/sbin",
    "ROLLCALL_BIN": "/programs",
    "ROLLCALL_HTTP": f"127.0.0.1:{PORT}",
}
Variables = dict[str, str]

# This key for backups is no secret: each of its bytes is 0x42. KEY is the output of age-keygen.
RECIPIENT = "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj"
SECRET = "AGE-SECRET-KEY-1" + "GFPYYSJZ" * 6 + "GFPQ4EGAEX"
KEY = f"# created: 2026-01-01T00:00:00Z\n# public key: {RECIPIENT}\n{SECRET}\n"


def make_root() -> None:
    """The volumes /data, /backups, /far and /nodes belong to root, and are folders of the test."""
    assert IS_INHERITED, "Call this in a test, because the mounts of a fixture stay on the host."
    shell("ip link set lo up && mkdir -p top && mount -t tmpfs top top")
    shared = {name: f"/{name}" for name in ("bin", "dev", "etc", "lib", "lib64", "proc", "usr")}
    shared |= {"source/deploy": "$ROOT/deploy", "source/app": "$ROOT/app",
               "programs": "$ROLLCALL_BIN"}
    for name, source in shared.items():
        if Path(os.path.expandvars(source)).exists():
            shell(f'umask 022 && mkdir -p top/{name} && mount --bind -o ro "{source}" top/{name}')
    for volume in "data", "backups", "far", "nodes":
        shell(f"mkdir -p -m 755 {volume} top/{volume} && mount --bind {volume} top/{volume}")
    (TOP / "passwd").write_text(f"root:x:0:0::/:\nrollcall:x:{USER}:{USER}::/data:\n")
    shell("chmod 644 top/passwd && mount --bind top/passwd top/etc/passwd")
    shell('install -m 644 "$ROOT/nginx.conf" top/source')
    shell("mkdir -p top/tmp top/var/tmp && mount -o remount,ro top")


def start(variables: Variables) -> subprocess.Popen[bytes]:
    # An engine gives the container a pipe or a file that is already open.
    with LOG.open("w") as output:
        return subprocess.Popen([*ENTRY, "serve"], env=BASE | variables, stdout=output,
                                start_new_session=True)


@contextmanager
def serving(variables: Variables, until: str = "runs on http") -> Iterator[None]:
    def has_printed() -> bool:
        log = LOG.read_text()
        assert entry.poll() is None and "Read-only file system" not in log, log[-1500:]
        return until in log and "runs on http" in log

    entry = start(variables)
    try:
        wait_until(has_printed)
        yield
    finally:
        entry.terminate()
        entry.wait()


def refused(variables: Variables, *texts: str) -> str:
    """Requires that the start ends with these texts, and has founded nothing."""
    entry = start(variables)
    wait_until(lambda: entry.poll() is not None or "runs on http" in LOG.read_text())
    entry.terminate()
    code, log = entry.wait(), LOG.read_text()
    assert code == 1 and all(text in log for text in texts), log[-1500:]
    assert not (STACK / "data/node/wal").exists()
    return log


def execute(variables: Variables, *arguments: str, text: str = "", code: int = 0) -> str:
    """Runs a verb with `text` as its input, and requires the exit code."""
    done = subprocess.run([*ENTRY, *arguments], env=BASE | variables, text=True, input=text,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == code, done.stdout
    return done.stdout


def lose_volumes() -> None:
    shell("find data backups -mindepth 1 -delete")
