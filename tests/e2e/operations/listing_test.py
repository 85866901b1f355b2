"""`make test` imports every test's file to list the groups, before it installs their needs."""
import subprocess
import sys

import pytest

from groups import PYTEST
from needs import ROOT

#: Runs pytest, and hides the system's packages, except those of `deploy/packages test`.
WITHOUT_FURTHER_PACKAGES = """
import sys
import jsonschema, pytest

class Hider:
    def pytest_sessionstart(self):
        sys.path[:] = [path for path in sys.path if not path.endswith("-packages")]

sys.exit(pytest.main(["-qq", "--collect-only", "tests"], plugins=[Hider()]))
"""


@pytest.mark.group("ci/lists_the_groups_on_a_new_machine")
def test_no_file_imports_a_package_that_a_need_installs():
    options = PYTEST[:PYTEST.index("-m")]
    done = subprocess.run([sys.executable, *options, "-c", WITHOUT_FURTHER_PACKAGES], cwd=ROOT,
                          text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == 0, f"Import such a package inside a function.\n{done.stdout}"
    assert "listing_test.py: 1" in done.stdout
