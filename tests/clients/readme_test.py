"""Runs readme.mjs with the package of `make clients` and PostgreSQL."""

import shutil
import subprocess
from contextlib import chdir
from pathlib import Path

import pytest

from packages import ROOT, install
from postgres import postgres
from scim import FRONT


@pytest.mark.needs("clients")
def test_the_lines_do_what_their_comments_say(cluster: Path, tmp_path: Path) -> None:
    with chdir(tmp_path), postgres():
        node = install("typescript", "new")
        script = shutil.copy(Path(ROOT, "tests/clients/readme.mjs"), "new")
        subprocess.run([node, script, ROOT, f"http://127.0.0.1:{FRONT}"], check=True, timeout=300)
