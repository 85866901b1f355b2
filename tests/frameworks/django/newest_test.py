"""Runs the cases of the installed app and of the drivers with the newest Django and Psycopg 3."""
import os
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
PYTHON = ROOT / "build/frameworks/django/bin/python"


@pytest.mark.parametrize("file", ["django_app_test.py", "drivers_test.py"])
def test_the_cases_pass(file: str) -> None:
    command = [PYTHON, "-B", "-m", "pytest", "-q", ROOT / "tests/clients" / file]
    done = subprocess.run(command, env=os.environ | {"DRIVERS": "django psycopg"},
                          stdout=subprocess.PIPE, text=True)
    print(done.stdout)
    assert done.returncode == 0 and "skipped" not in done.stdout
