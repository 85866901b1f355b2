"""tests/part and tests/sum, by which a run of the tests is judged."""
import shlex
import subprocess
from pathlib import Path

import pytest

from needs import ROOT


@pytest.fixture
def run(tmp_path: Path):
    """Runs parts in a tree of their own, so that their logs replace none of this run's."""
    (tmp_path / "tests").mkdir()
    for name in "part", "sum", "valkey.sh":
        (tmp_path / "tests" / name).symlink_to(ROOT / "tests" / name)

    def run(*commands: str, then: str = "true") -> tuple[int, str]:
        parts = [f"tests/part part-{i} sh -c {shlex.quote(one)}" for i, one in enumerate(commands)]
        done = subprocess.run(["tests/sum", "sh", "-c", "; ".join([*parts, then])], cwd=tmp_path,
                              text=True, stdout=subprocess.PIPE)
        return done.returncode, done.stdout

    return run


@pytest.mark.parametrize("commands, status, closing_line", [
    (["echo 3 passed, 0 failed", "echo 4 passed, 9 deselected in 1s"], 0, "7 passed, 0 failed"),
    (["true"], 0, "1 passed, 0 failed"),
    (["false", "true"], 1, "1 passed, 1 failed"),
    (["echo 2 failed, 5 passed, 1 error in 1s; false"], 1, "5 passed, 3 failed"),
    (["echo 3 passed, 0 failed; kill -ABRT $$"], 1, "3 passed, 1 failed"),
    (["echo 0 passed, 0 failed", "true"], 1, "1 passed, 1 failed"),
    ([], 1, "0 passed, 0 failed"),
    (["echo '  SKIP  a/b: why'; echo 'SKIPPED [2] a.py:1: why'; echo 1 passed"], 0,
     "1 passed, 0 failed, 3 skipped"),
])
def test_the_closing_line_sums_all_parts(run, commands, status, closing_line):
    found, output = run(*commands)
    assert (found, output.splitlines()[-1]) == (status, closing_line), output


def test_a_failure_outside_the_parts_fails_the_run(run):
    status, output = run("true", then="false")
    assert (status, output.splitlines()[-1]) == (1, "1 passed, 1 failed")


def test_a_sum_within_a_sum_counts_each_part_once(run):
    status, output = run("true", then="tests/sum tests/part inner false")
    assert (status, output.splitlines()[-1]) == (1, "1 passed, 1 failed")


def test_a_process_that_is_left_running_fails_its_part(run, monkeypatch):
    monkeypatch.setenv("REAP_GRACE_S", "0")
    status, output = run("sleep 600 & echo 1 passed")
    assert (status, output.splitlines()[-1]) == (1, "1 passed, 1 failed")
    assert "left running by" in output


@pytest.mark.parametrize("reason, status", [("as expected", 0), ("no browser", 1)])
def test_a_release_permits_only_the_listed_skips(run, tmp_path, monkeypatch, reason, status):
    (tmp_path / "skips").write_text("# A comment.\na/b: as expected$\n")
    monkeypatch.setenv("EXPECTED_SKIPS", "skips")
    assert run(f"echo '  SKIP  a/b: {reason}'")[0] == status
