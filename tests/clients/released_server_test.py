"""Runs tests of today's libraries against a released server. 0.7.0 answers a report with 400."""
import os
import subprocess
import sys
from pathlib import Path

import pytest

from local_stack import INHERITED, ROOT

FEATURES = {
    "0.7.0": ["tickets_test.py"],
    "0.8.0": ["tickets_test.py"],
    "0.9.0": ["members_status_test.py"],
    "0.10.0": ["members_status_test.py", "members_timer_test.py", "without_domains.py",
               "without_reports.py", "without_withdrawals.py"],
    "0.11.0": ["without_unicode_names.py"],
    "0.12.0": ["members_status_test.py", "members_profiles_test.py"],
    "0.13.0": ["members_status_test.py", "members_profiles_test.py"],
}


def _deploy(version: str, *words: str | Path) -> None:
    release = ROOT / "build/upgrade" / version
    subprocess.run([release / "deploy/local", *words], check=True,
                   env=os.environ | {"ROLLCALL_BIN": str(release / "build/debug")})


@pytest.mark.group("database/{language}_works_with_{version}")
@pytest.mark.needs("clients")
@pytest.mark.cluster(nodes=0)
@pytest.mark.parametrize(
    "version", [pytest.param(one, marks=pytest.mark.needs(one)) for one in FEATURES])
def test_a_released_server_works(own_cluster: Path, language: str, version: str) -> None:
    variables = {INHERITED: "yes", "PYTEST_ADDOPTS": ""}
    if version == "0.7.0":
        variables["RELEASED_SERVER"] = "yes"
    files = [Path(__file__).with_name(name) for name in ("sign_ins_test.py", *FEATURES[version])]
    try:
        _deploy(version, "up", "--nodes", "1", "--port", os.environ["P"], "--dir", own_cluster)
        subprocess.run([sys.executable, "-B", "-m", "pytest", "-q", "-k", f"[{language}]", *files],
                       check=True, env=os.environ | variables)
    finally:
        _deploy(version, "down", "--dir", own_cluster)
