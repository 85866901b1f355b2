"""Runs the cases of the installed app and of the drivers with the newest Django and Psycopg 3."""
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
PYTHON = ROOT / "build/frameworks/django/bin/python"


def test_the_installed_app(run_with) -> None:
    run_with(PYTHON, "django_app_test.py")


def test_the_drivers(run_with) -> None:
    run_with(PYTHON, "drivers_test.py", DRIVERS="django psycopg")
