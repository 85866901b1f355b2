"""make passes on a SIGTERM that its process group got, so `deploy/local run` gets it twice. strace
delivers the second one at the worst moment, while bash leaves its `wait`. Attaching needs root."""
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness import STACK, shell
from scim import FRONT, same
from waiting import wait_until

TRACE = STACK / "trace"


@pytest.fixture(autouse=True)
def forget_pids(own_cluster: Path) -> Iterator[None]:
    """A failure leaves pid files. Outside the namespace, their numbers mean other processes."""
    yield
    shell("find . -name '*.pid' -delete")


@pytest.mark.needs("namespaces")
@pytest.mark.cluster(nodes=0, ROLLCALL_WORKERS=1)
@pytest.mark.usefixtures("own_cluster")
def test_does_not_make_run_fail() -> None:
    shell("ip link set lo up && touch trace")
    run = subprocess.Popen([Path(os.environ["ROOT"], "deploy/local"), "run", "--nodes", "1",
                            "--dir", STACK, "--port", str(FRONT)], stdout=subprocess.PIPE,
                           text=True)
    assert any("Ctrl-C stops" in line for line in run.stdout)
    with subprocess.Popen(["strace", "-qq", "-o", TRACE, "-p", str(run.pid),
                           "-e", "inject=rt_sigprocmask:signal=TERM:when=2"]):
        wait_until(lambda: "wait4(" in TRACE.read_text())
        run.terminate()
        same(run.wait(), 0)
    same(TRACE.read_text().count("--- SIGTERM"), 2)
    same(list(STACK.glob("**/*.pid")), [])
