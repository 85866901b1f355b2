"""The Java library's own JUnit tests."""
import os
import subprocess

import pytest

from job import ROOT

pytestmark = pytest.mark.needs("java")


def test_the_unit_tests_pass(tmp_path):
    subprocess.run([ROOT / "app/clients/maven", "-q", "-f", ROOT / "app/clients/java", "test",
                    "-DargLine=-XX:TieredStopAtLevel=1"],
                   env=os.environ | {"JAVA_TARGET": str(tmp_path)}, check=True)
