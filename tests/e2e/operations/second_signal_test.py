#!/usr/bin/python3 -B
# test: second_signal/does_not_make_run_fail nodes=0 needs=namespaces ROLLCALL_WORKERS=1
"""make passes on a SIGTERM that its process group got, so `deploy/local run` gets it twice. strace
delivers the second one at the worst moment, while bash leaves its `wait`. Attaching needs root."""
import os
import subprocess
from pathlib import Path

from harness import STACK, shell
from scim import FRONT, same, wait_until

TRACE = STACK / "trace"

shell("ip link set lo up && touch trace")
run = subprocess.Popen([Path(os.environ["ROOT"], "deploy/local"), "run", "--nodes", "1", "--dir",
                        STACK, "--port", str(FRONT)], stdout=subprocess.PIPE, text=True)
assert any("Ctrl-C stops" in line for line in run.stdout)
with subprocess.Popen(["strace", "-qq", "-o", TRACE, "-p", str(run.pid),
                       "-e", "inject=rt_sigprocmask:signal=TERM:when=2"]):
    wait_until(lambda: "wait4(" in TRACE.read_text())
    run.terminate()
    same(run.wait(), 0)
same(TRACE.read_text().count("--- SIGTERM"), 2)
same(list(STACK.glob("**/*.pid")), [])
print("passed")
