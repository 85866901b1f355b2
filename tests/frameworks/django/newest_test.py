#!/usr/bin/python3 -B
"""Runs the cases of the installed app and of the drivers with the newest Django and Psycopg 3."""
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
PYTHON = ROOT / "build/frameworks/django/bin/python"

subprocess.run([ROOT / "tests/clients/django_app_test.py", PYTHON], check=True)
subprocess.run([PYTHON, "-B", ROOT / "tests/clients/drivers_test.py", "django", "psycopg"],
               check=True)
