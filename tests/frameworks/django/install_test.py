"""Installs the library with pip, from its wheel and from the last commit, and runs its app."""
import os
import subprocess
from pathlib import Path

import pytest

from packages import ROOT, make_venv

SETTINGS = """
from rollcall_client import LoginStore, Members
SECRET_KEY = "test"
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "shop.db"}}
INSTALLED_APPS = ["rollcall_client.django"]
ROLLCALL_MEMBERS = "settings.members"
from rollcall_client.testing import FakeServer
# No customer connects, so the store is never called.
members = Members(**FakeServer().options, logins=LoginStore, roles=["member"])
"""
STEPS = """
    . venv/bin/activate
    python -m pip install --quiet --no-index --no-build-isolation --no-cache-dir "$SOURCE"
    python -m django migrate
    python -m django rollcall_catch_up"""


@pytest.mark.parametrize("origin", ["wheel", "git"])
def test_the_installed_app_runs(origin: str, tmp_path: Path) -> None:
    [wheel] = ROOT.glob("build/clients/*.whl")
    source = wheel if origin == "wheel" else f"git+file://{ROOT}#subdirectory=app/clients/python"
    Path(tmp_path, "settings.py").write_text(SETTINGS)
    make_venv(tmp_path / "venv")
    variables = {"SOURCE": source, "PYTHONPATH": "", "DJANGO_SETTINGS_MODULE": "settings"}
    output = subprocess.check_output(["bash", "-ec", STEPS], cwd=tmp_path, text=True,
                                     env=os.environ | variables)
    assert output.endswith("Applying rollcall_client.0002_private_tables... OK\n"), output
