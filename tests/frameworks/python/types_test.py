"""Checks the example's types against FastAPI and SQLAlchemy 2."""
import os
import subprocess
import sys

from places import EXAMPLES, LIBRARY, ROOT

# Authlib has no types.
MYPY = [sys.executable, "-m", "mypy", "--strict",
        "--ignore-missing-imports", "--follow-imports=silent",
        "--cache-dir", ROOT / "build/frameworks/mypy"]


def test_the_types_fit() -> None:
    subprocess.run([*MYPY, EXAMPLES / "fastapi"], check=True,
                   env=os.environ | {"MYPYPATH": str(LIBRARY), "PYTHONPATH": ""})
