"""Installing and packaging write nothing outside their folder, whatever its name is."""
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from needs import ROOT

UNFIT = ["a b", "a ", "a\tb", "a\nb", "a;b", "a&b", "a'b", 'a"b', "a$b", "a*", "a(b)", "a\\b",
         "a>b"]


def dry_run(tree: Path, *words: str) -> subprocess.CompletedProcess[str]:
    """Has make print its commands for a tree without sources, so nothing is built or written."""
    (tree / "deploy").mkdir(parents=True)
    for file in "Makefile", "deploy/install.mk":
        shutil.copy(ROOT / file, tree / file)
    return subprocess.run(["make", "--dry-run", "MAKE=true", "PROGRAMS=", *words], cwd=tree,
                          env={"PATH": os.environ["PATH"]}, text=True, capture_output=True)


@pytest.mark.parametrize("target, name",
                         [("deb", name) for name in UNFIT] + [("dist", "rollcall 2")])
def test_packages_are_refused_at_once_in_a_tree_whose_path_would_split(
        tmp_path: Path, target: str, name: str) -> None:
    done = dry_run(tmp_path / name, target)
    assert (done.returncode, done.stdout) == (2, "")
    assert "The path of this tree" in done.stderr


def test_an_accent_is_harmless(tmp_path: Path) -> None:
    assert dry_run(tmp_path / "josé", "deb").returncode == 0


@pytest.mark.parametrize("target, variable, name", [
    *(("install", "DESTDIR", name) for name in UNFIT),
    ("install", "PREFIX", "a b"), ("install-connector", "DESTDIR", "a b")])
def test_a_destination_that_would_split_is_refused(
        tmp_path: Path, target: str, variable: str, name: str) -> None:
    done = dry_run(tmp_path, target, f"{variable}={tmp_path}/{name}")
    assert (done.returncode, done.stdout) == (2, "")
    assert f"{variable} is" in done.stderr


def test_an_installation_does_not_use_the_path_of_the_tree(tmp_path: Path) -> None:
    done = dry_run(tmp_path / "my tree", "install", "DESTDIR=out")
    assert done.returncode == 0 and "my tree" not in done.stdout
