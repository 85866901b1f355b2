"""The status in the console's header, with the doctor running."""
import subprocess
from pathlib import Path

import pytest

from harness import up
from webhooks import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.needs("browser"), pytest.mark.cluster(nodes=0)]


def test_single_host(own_cluster: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ROLLCALL_BACKUP_DIR", str(own_cluster / "backups"))
    monkeypatch.setenv("ROLLCALL_DOCTOR_INTERVAL_MS", "100")
    # The disk of the machine that runs the tests may be nearly full.
    monkeypatch.setenv("ROLLCALL_DOCTOR_IGNORE", "disk")
    up()
    subprocess.run(["node", Path(ROOT, "tests/console/stories.js"), "singleHost"], check=True)
