#!/usr/bin/python3 -B
"""Runs the cases of SQLAlchemy that need more than the packages of `make test`."""
import subprocess

from harness import report
from places import CONDA_PYTHON, DEBIAN_PYTHON, ROOT

CASES = ROOT / "tests/clients/sqlalchemy_test.py"
FAILURES = ROOT / "tests/clients/drivers_test.py"
RUNS = [
    (DEBIAN_PYTHON, CASES, "async"),
    (CONDA_PYTHON, CASES, "sync"),
    (CONDA_PYTHON, CASES, "async"),
    (CONDA_PYTHON, FAILURES, "sqlalchemy", "asyncpg"),
]

report([subprocess.call([python, "-B", *arguments]) == 0 for python, *arguments in RUNS])
