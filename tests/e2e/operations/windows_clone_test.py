"""A clone with Git for Windows' defaults has the same bytes. `make test-try` builds from one."""
import subprocess

import pytest

from needs import ROOT

pytestmark = pytest.mark.skipif(not (ROOT / ".git").exists(), reason="the tree is not a clone")

LINK_MODE = "120000"


def git(*arguments: str, lines: str = "") -> list[str]:
    command = ["git", "-c", "core.quotePath=false", "-c", "core.autocrlf=true", *arguments]
    return subprocess.check_output(command, cwd=ROOT, input=lines, text=True).splitlines()


@pytest.fixture(scope="module")
def index() -> dict[str, list[str]]:
    """The mode, the blob and the stage of each path."""
    rows = (line.split("\t") for line in git("ls-files", "--stage"))
    return {path: fields.split() for fields, path in rows}


def test_a_checkout_changes_no_byte(index, tmp_path):
    git("-c", "core.symlinks=false", "checkout-index", "--all", f"--prefix={tmp_path}/")
    files = "".join(f"{tmp_path / path}\n" for path in index)
    blobs = git("hash-object", "--no-filters", "--stdin-paths", lines=files)
    assert [path for path, blob in zip(index, blobs, strict=True) if blob != index[path][1]] == []


def test_no_file_would_lose_a_carriage_return_at_the_next_commit():
    rows = (line.split(maxsplit=3) for line in git("ls-files", "--eol"))
    assert [row for row in rows if row[0] in ("i/crlf", "i/mixed") and row[2] != "attr/-text"] == []


@pytest.mark.parametrize("dockerfile", ["Dockerfile", "try/Dockerfile"])
def test_an_image_restores_the_links_that_its_build_follows(index, dockerfile):
    """tests/ is in no image."""
    steps = (ROOT / "deploy/container" / dockerfile).read_text()
    for path, (mode, blob, _) in index.items():
        if mode == LINK_MODE and path[:6] != "tests/":
            (target,) = git("cat-file", "blob", blob)
            assert f"ln -sfn {target} {path}" in steps
