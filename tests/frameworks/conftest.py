"""What the tests of the frameworks share."""
import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent
FOLDERS = {HERE} | {test.parent for test in HERE.glob("*/*_test.py")}

# A test imports the package `life`, and the modules of its own folder.
sys.path[:0] = sorted(map(str, FOLDERS))
pytest.register_assert_rewrite("life")


@pytest.fixture
def run_with() -> Callable[..., None]:
    """Runs a file of tests/clients with an interpreter's packages. A skipped test is a failure."""
    def run(python: Path, file: str, **variables: str) -> None:
        command = [python, "-B", "-m", "pytest", "-q", "-ra", HERE.parent / "clients" / file]
        done = subprocess.run(command, env=os.environ | variables, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode != 0 or "SKIPPED" in done.stdout:
            pytest.fail(done.stdout, pytrace=False)

    return run
