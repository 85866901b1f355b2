"""Runs own_nginx_test.sh in namespaces, whose mounts, ports and processes end with the test."""
import subprocess
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow


@pytest.mark.needs("namespaces")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_the_page_serves_users_and_loses_no_write() -> None:
    subprocess.run(["bash", Path(__file__).with_suffix(".sh"), "check"], check=True)


@pytest.mark.needs("namespaces")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_the_page_can_be_pasted_without_pauses() -> None:
    subprocess.run(["bash", Path(__file__).with_suffix(".sh"), "paste"], check=True)
