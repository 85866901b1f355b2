"""Runs allauth_app/cases.py on the Django guide's store, with its code for allauth."""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from packages import ROOT
from postgres import postgres

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]


def test_the_cases_pass_on_postgresql(tmp_path: Path) -> None:
    shutil.copytree(ROOT / "tests/clients/allauth_app", tmp_path, dirs_exist_ok=True)
    shop = tmp_path / "shop"
    shop.mkdir()
    (shop / "__init__.py").touch()
    shutil.move(tmp_path / "models.py", shop)
    whole = (ROOT / "docs/guides/django.md").read_text()
    page, _ = whole.split("\n## Invite people outside the domains\n")
    # The later definitions replace the earlier ones.
    blocks = re.findall(r"```python\n# shop/members\.py\b.*?\n(.*?)```", page, re.S)
    (shop / "members.py").write_text("\n".join(blocks))
    blocks = dict(re.findall(r"```python\n# (\S+), with single sign-on\n(.*?)```", page, re.S))
    for name, code in blocks.items():
        with (tmp_path / name).open("a") as file:
            file.write(code)

    with postgres():
        variables = os.environ | {"PYTHONPATH": str(ROOT / "app/clients/python")}
        done = subprocess.run([sys.executable, "-m", "django", "test", "--settings=settings",
                               "cases"], cwd=tmp_path, env=variables, text=True,
                              capture_output=True)
    assert done.returncode == 0 and "Ran 16 tests" in done.stderr, done.stderr
