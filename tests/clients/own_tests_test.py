"""Runs each library's own tests as a contributor does, in a clean copy of app/clients."""
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

CLIENTS = Path(__file__).resolve().parents[2] / "app/clients"


@pytest.fixture
def clients(monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    monkeypatch.delenv("PYTHONPATH")
    built = shutil.ignore_patterns("node_modules", "dist", "build", ".*", "__pycache__")
    with TemporaryDirectory() as folder:
        yield shutil.copytree(CLIENTS, Path(folder, "clients"), ignore=built)


def test_pytest_passes(clients: Path) -> None:
    # With -P, as with the command `pytest`, only the manifest can put the library on the path.
    subprocess.run([sys.executable, "-P", "-m", "pytest", "-q"], cwd=clients / "python", check=True)


def test_an_installation_from_git_has_the_licence() -> None:
    assert (CLIENTS / "python/LICENSE").read_text() == (CLIENTS / "../../LICENSE").read_text()


@pytest.mark.needs("node")
def test_npm_test_passes(clients: Path, capfd: pytest.CaptureFixture[str]) -> None:
    # `npm test` builds the library, so the installation need not.
    install = ["ci", "--include=dev", "--ignore-scripts", "--prefer-offline", "--no-audit"]
    for arguments in install, ["test", "--ignore-scripts=false"]:
        subprocess.run(["npm", "--no-update-notifier", *arguments], cwd=clients / "typescript",
                       check=True)
    assert re.search(r" pass [1-9]", capfd.readouterr().out)
