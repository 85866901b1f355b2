"""Checks the types of the TypeScript package of `make clients`."""

import shutil
import subprocess
from contextlib import chdir
from pathlib import Path

import pytest

from packages import ROOT, install

HERE = Path(__file__).resolve().parent
TOOLS = ROOT / "deploy/examples/app/node_modules"


@pytest.mark.needs("clients")
def test_the_compiler_refuses_only_the_marked_lines(tmp_path: Path) -> None:
    options = "--strict --noEmit --skipLibCheck --module nodenext --target es2022 --lib es2022"
    types = ["--types", "node", "--typeRoots", TOOLS / "@types"]
    with chdir(tmp_path):
        install("typescript", "new")
        files = [shutil.copy(HERE / f"{name}_types.mts", "new") for name in ("logins", "calls")]
        subprocess.run([TOOLS / ".bin/tsc", *options.split(), *types, *files], check=True)
