"""The clusters of the tests in Python, as tests/e2e/stack.c makes them for those in C.

A process of pytest keeps the same folders and ports for all its tests, and names them in variables:
`D` and `P` for the cluster, `N` for its first node, and `SECOND_DIR` and `SECOND_PORT`.
"""
import os
import random
import shutil
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, chdir, contextmanager
from pathlib import Path
from tempfile import mkdtemp
from unittest.mock import patch

from needs import LAST_PROGRAMS, LAST_TREE
from web import connections

ROOT = Path(__file__).resolve().parents[2]
#: This variable is set if an outer pytest runs the cluster.
INHERITED = "ROLLCALL_TEST_INHERITS"
IS_INHERITED = bool(os.environ.pop(INHERITED, None))
PLACES = [("D", "P"), ("SECOND_DIR", "SECOND_PORT")]

# These are the blocks of stack.c. A block belongs to the process that has bound its name.
PORTS_FIRST = 10000
PORTS_EACH = 128
PORTS_BLOCKS = 150
_claims: list[socket.socket] = []
_is_running = False


def reserve() -> None:
    if IS_INHERITED:
        return
    for folder, port in PLACES:
        os.environ[folder] = mkdtemp(prefix="rollcall-e2e-", dir="/tmp")
        os.environ[port] = str(_claim_ports())
    os.environ.update(ROOT=str(ROOT), N=f"{os.environ['D']}/node-1", NODES="1",
                      PYTHONPATH=str(ROOT / "tests/e2e"))
    # No cluster asks the machine's resolver. tests/e2e/dns_server.py listens on this port.
    os.environ["ROLLCALL_DNS_SERVERS"] = f"127.0.0.1:{int(os.environ['P']) + PORTS_EACH - 1}"
    os.environ["DEPLOY_TRIAL"] = "yes"  # deploy/node then starts a node as deploy/local does.
    os.environ.setdefault("ROLLCALL_BIN", str(ROOT / "build/release"))
    os.environ.setdefault("ROLLCALL_ALLOW_ROOT", "yes")


def release() -> None:
    if not IS_INHERITED and not os.environ.get("E2E_KEEP"):
        for folder, _ in PLACES:
            shutil.rmtree(os.environ[folder], ignore_errors=True)


def _claim_ports() -> int:
    """Returns the first port of a block that is wholly free, because tests add listeners."""
    for block in random.SystemRandom().sample(range(PORTS_BLOCKS), PORTS_BLOCKS):
        first = PORTS_FIRST + block * PORTS_EACH
        claim = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        try:
            claim.bind(f"\0rollcall-e2e-{block}")
            for port in range(first, first + PORTS_EACH):
                with socket.socket() as probe:
                    probe.bind(("127.0.0.1", port))
        except OSError:
            claim.close()
            continue
        _claims.append(claim)
        return first
    raise OSError("no block of ports is free")


@contextmanager
def running(nodes: int = 1, second: bool = False, **variables: object) -> Iterator[Path]:
    """With `nodes=0`, the test starts what it needs. `second` adds a cluster of one node."""
    global _is_running
    if IS_INHERITED:
        yield Path(os.environ["D"])
        return
    assert not _is_running, "a file uses either `cluster` or `own_cluster`"
    settings = {name: str(value) for name, value in variables.items()}
    _is_running = True
    try:
        with patch.dict(os.environ, settings, NODES=str(nodes or 1)), ExitStack() as stacks:
            stacks.enter_context(_stack(*PLACES[0], nodes))
            if second:
                stacks.enter_context(_stack(*PLACES[1], min(nodes, 1)))
            with patch.dict(os.environ), chdir(ROOT):
                yield Path(os.environ["D"])
    finally:
        _is_running = False
        drop_connections()


@contextmanager
def _stack(folder: str, port: str, nodes: int) -> Iterator[None]:
    path = Path(os.environ[folder])
    shutil.rmtree(path, ignore_errors=True)
    path.mkdir(mode=0o700)
    # The programs of the last release may lack options that this tree's scripts use.
    tree = LAST_TREE if os.environ["ROLLCALL_BIN"] == str(LAST_PROGRAMS) else ROOT
    try:
        if nodes:
            _shell(f"'{tree}'/deploy/local up --nodes {nodes} --dir {path} --port ${port}")
        yield
    finally:
        # A failed test may have left `deploy/local run`, or a stopped process.
        _shell(f"kill $(cat {path}/run.pid); kill -CONT $(cat {path}/node-*/*.pid); "
               f"deploy/local down --dir {path}")
    # A process that has found a bug in itself has logged that, even if no test noticed.
    faults = _shell("grep -shE -A20 'Sanitizer|runtime error:|Assertion|unreachable' "
                    f"{path}/node-*/log/*.log {path}/log/*.log || true")
    assert not faults, f"a process of the stack broke:\n{faults}"


def _shell(command: str) -> str:
    done = subprocess.run(["bash", "-c", command], cwd=ROOT, text=True, errors="replace",
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == 0, f"{command}: exit code {done.returncode}\n{done.stdout}"
    return done.stdout


def ends_of_logs() -> str:
    return _shell("tail -n 5 $D/log/nginx.log $D/node-*/log/{app,nginx,raft,sender}.log "
                  "2>/dev/null | cut -c 1-250")


def drop_connections() -> None:
    vars(connections).clear()
