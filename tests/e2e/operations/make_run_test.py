"""`make run` takes a customer's files at its front, without any setting."""
import os
import subprocess
from pathlib import Path

import pytest

from local_stack import ROOT
from scim import FRONT, Directory
from waiting import wait_until

pytestmark = pytest.mark.cluster(nodes=0)


def test_make_run_takes_files(own_cluster: Path) -> None:
    # The programs are built, so MAKE=true skips that step.
    command = ["make", "run", "MAKE=true", "B=" + os.environ["ROLLCALL_BIN"], f"PORT={FRONT}",
               f"DIR={own_cluster}", "NODES=3"]
    variables = {name: value for name, value in os.environ.items() if not name.startswith("MAKE")}
    log = own_cluster / "make.log"
    with log.open("w") as output, subprocess.Popen(command, cwd=ROOT, env=variables, stdout=output,
                                                   stderr=output) as make:
        try:
            wait_until(lambda: "Rollcall runs on" in log.read_text() or make.poll() is not None)
            assert make.poll() is None, log.read_text()
            d = Directory("fir", match="externalId")
            subprocess.run([ROOT / "tests/installed/send_files.sh",
                            f"http://127.0.0.1:{FRONT}{d.root}",
                            d.bearer["Authorization"].split()[1]], check=True)
        finally:
            make.terminate()
