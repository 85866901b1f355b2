"""Gives each file of tests in JavaScript a new cluster, whose port is in P and its folder in D."""
import subprocess
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent
FILES = sorted([*HERE.glob("*_test.js"), *HERE.glob("*/*_test.js")])


@pytest.mark.usefixtures("own_cluster")
@pytest.mark.parametrize("file", FILES, ids=lambda file: str(file.relative_to(HERE)))
def test_the_file_passes(file: Path) -> None:
    subprocess.run(["node", "--test", "--test-reporter=spec", file], check=True)
