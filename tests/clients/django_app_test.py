"""Runs the wheel's app in a project with the Django guide's code, including the guide's test."""
import os
import re
import shutil
import subprocess
import sys
from contextlib import chdir
from pathlib import Path

import pytest

from postgres import postgres

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]

ROOT = Path(__file__).resolve().parents[2]
MODELS = """
from django.contrib.auth.base_user import AbstractBaseUser
from django.db import models
"""


def _write_project():
    shutil.copytree(ROOT / "tests/clients/django_app", ".", dirs_exist_ok=True)
    [wheel] = ROOT.glob("build/clients/*.whl")
    shutil.unpack_archive(wheel, "site", "zip")
    Path("shop").mkdir()
    Path("shop/__init__.py").touch()
    Path("shop/models.py").write_text(MODELS)
    whole = (ROOT / "docs/guides/django.md").read_text()
    page, _ = whole.split("\n## Invite people outside the domains\n")
    for name, code in re.findall(r"```python\n# (\S+)\n(.*?)```", page, re.S):
        with open(name, "a") as file:
            file.write(code)


@pytest.fixture(scope="module", autouse=True)
def project(tmp_path_factory):
    with chdir(tmp_path_factory.mktemp("project")):
        _write_project()
        yield


def _manage(*words, code=0, **variables):
    """The command gets none of Rollcall's variables."""
    variables |= {name: value for name, value in os.environ.items() if name.startswith("PG")}
    variables |= {"ROOT": ROOT, "PYTHONPATH": "site", "DJANGO_SETTINGS_MODULE": "settings"}
    done = subprocess.run([sys.executable, "-m", "django", *words], env=variables, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode != code:
        print(done.stdout)
    assert done.returncode == code
    return done.stdout


def test_the_tests_pass_on_sqlite():
    assert "Ran 14 tests" in _manage("test")


def test_the_tests_pass_on_postgresql():
    with postgres():
        assert "Ran 14 tests" in _manage("test", ENGINE="postgresql")
        output = _manage("test", "second_database", ENGINE="postgresql", SECOND_DATABASE="yes")
        assert "Ran 11 tests" in output


def test_the_guides_test_passes_with_migrations_switched_off():
    assert "Ran 1 test" in _manage("test", "shop", NO_MIGRATIONS="yes")


def test_only_the_timer_fails_without_the_variables():
    assert "lacks these arguments: url, token." in _manage("check")
    assert "0 static files" in _manage("collectstatic", "--no-input")
    assert _manage("rollcall_catch_up", code=1) == "CommandError: Rollcall's URL is not set.\n"
