"""Runs the other files of this folder in namespaces, as ldap_isolated_test.py explains."""
from pathlib import Path

import pytest

from ldap_isolated_test import run_isolated

pytestmark = [pytest.mark.slow, pytest.mark.needs("namespaces")]


@pytest.mark.needs("samba", "npm")
def test_survives_faults_of_a_domain_controller() -> None:
    run_isolated(Path(__file__).with_name("ldap_samba_faults.py"))


@pytest.mark.needs("dirsrv")
def test_follows_389_ds() -> None:
    run_isolated(Path(__file__).with_name("ldap_389.py"))
