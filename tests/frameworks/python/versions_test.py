#!/usr/bin/python3 -B
"""Runs the cases of SQLAlchemy that need more than the packages of `make test`."""
import os
import subprocess
import sys

from places import CONDA_PYTHON, DEBIAN_PYTHON, ROOT

CASES = ROOT / "tests/clients/sqlalchemy_test.py"
FAILURES = ROOT / "tests/clients/drivers_test.py"
RUNS = [
    (DEBIAN_PYTHON, CASES, {"SQLALCHEMY": "async"}),
    (CONDA_PYTHON, CASES, {"SQLALCHEMY": "sync"}),
    (CONDA_PYTHON, CASES, {"SQLALCHEMY": "async"}),
    (CONDA_PYTHON, FAILURES, {"DRIVERS": "sqlalchemy asyncpg"}),
]
# With this variable, pytest uses the cluster of tests/frameworks/run, and skips nothing.
INHERITING = os.environ | {"ROLLCALL_TEST_INHERITS": "yes"}

statuses = [subprocess.call([python, "-B", "-m", "pytest", "-q", file], env=INHERITING | variables)
            for python, file, variables in RUNS]
sys.exit(any(statuses))
