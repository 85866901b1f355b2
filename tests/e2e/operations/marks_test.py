"""conftest.py refuses a mark that would have no effect."""
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from needs import ROOT

TESTS = """
import pytest

three = pytest.mark.cluster(nodes=3)
pytestmark = pytest.mark.cluster(nodes=0)

def test_good_file(d): pass
def test_good_without_cluster(): pass
@three
def test_good_function(own_cluster): pass
@three
class TestMarked:
    def test_good_class(self, own_cluster): pass
    def test_bad_class(self, cluster): pass
class TestPlain:
    @three
    def test_bad_method(self, own_cluster): pass
@three
def test_bad_function(d): pass
@three
def test_bad_without_cluster(): pass
@pytest.mark.cluster(3)
def test_bad_position(own_cluster): pass
@pytest.mark.needs("clinets")
def test_bad_need(): pass
"""


def test_each_wrong_mark_is_named(tmp_path: Path) -> None:
    for name in "conftest.py", "pytest.ini":
        shutil.copy(ROOT / "tests" / name, tmp_path)
    for name in "support", "e2e":
        (tmp_path / name).symlink_to(ROOT / "tests" / name)
    (tmp_path / "some_test.py").write_text(TESTS)
    command = [sys.executable, "-m", "pytest", "-qq", "--collect-only", "some_test.py"]
    done = subprocess.run(command, cwd=tmp_path, text=True,
                          capture_output=True, env=os.environ | {"PYTEST_ADDOPTS": ""})
    assert done.returncode == pytest.ExitCode.USAGE_ERROR, done.stdout
    assert done.stdout.count("test_bad_") == TESTS.count("test_bad_"), done.stdout
    assert "test_good_" not in done.stdout
