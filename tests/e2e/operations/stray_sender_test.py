"""`down` knows the sender only by its pid file, and by the name of its program."""
import os
import signal
import subprocess
from contextlib import suppress
from pathlib import Path

import pytest

from harness import STACK, down, kill, shell
from scim import same
from waiting import wait_until

NODE = STACK / "node-1"
UP = 'exec "$ROOT"/deploy/node up --id 1 --dir $N --http 127.0.0.1:$((P + 1))'

pytestmark = pytest.mark.usefixtures("own_cluster")


def _stop_leaves_no_sender() -> None:
    down()
    left = []
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):
            if f"rollcall-sender\0--node\0{NODE}/".encode() in file.read_bytes():
                left.append(int(file.parent.name))
                os.kill(left[-1], signal.SIGKILL)
    same(left, [])


def test_the_host_stops_while_the_sender_is_launched() -> None:
    """This setsid is slow, as on a busy host. It goes on once `down` has passed the workers."""
    kill("sender")
    slow = STACK / "slow/setsid"
    slow.parent.mkdir()
    slow.write_text('#!/bin/sh\ntouch "$D/launched"\n'
                    'while [ -e "$N/app-master.pid" ]; do sleep 0.05; done\n'
                    'sleep 0.5\nexec /usr/bin/setsid "$@"\n')
    slow.chmod(0o755)
    with subprocess.Popen(["bash", "-c", f"PATH=$D/slow:$PATH; {UP}"]) as start:
        wait_until((STACK / "launched").exists)
        start.terminate()
    _stop_leaves_no_sender()


def test_the_pid_file_cannot_be_written() -> None:
    """A link into a missing folder makes the write fail, as a full disk does."""
    kill("sender")
    shell("ln -sf missing/file $N/sender.pid")
    shell(f"ROLLCALL_UP_SECONDS=5 {UP}", 3)
    _stop_leaves_no_sender()
