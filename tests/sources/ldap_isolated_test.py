"""Samba and 389 Directory Server have fixed ports, so they run in namespaces.

Their installation is slow. So one pytest inside the namespaces runs all tests of a server.
directory_servers/ has further tests, which block no release.
"""
import os
import subprocess
import sys
from pathlib import Path

import pytest

from ldap_servers import call

pytestmark = [pytest.mark.slow, pytest.mark.needs("namespaces")]


def run_isolated(path: Path) -> None:
    assert os.getpid() == 1, "the test is not in namespaces of its own"
    call("ip", "link", "set", "lo", "up")
    call("mount", "-t", "tmpfs", "tmpfs", "/dev/shm")  # 389 Directory Server leaves a semaphore.
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-rs", path],
        text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    # pytest also exits with 0 if it has skipped every test.
    summary = done.stdout.splitlines()[-1]
    assert done.returncode == 0 and "passed" in summary and "skipped" not in summary, done.stdout


@pytest.mark.needs("samba", "npm")
def test_follows_a_domain_controller() -> None:
    run_isolated(Path(__file__).with_name("ldap_samba.py"))
