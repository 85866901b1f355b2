"""The set-up page asks for the provider if the vendor has named none in particular."""
import subprocess
from pathlib import Path

import pytest

from webhooks import ROOT

pytestmark = pytest.mark.slow


@pytest.mark.needs("browser")
@pytest.mark.cluster(ROLLCALL_DOCTOR_INTERVAL_MS=3600000)
def test_a_customer_of_other_reaches_the_steps_of_pocket_id(own_cluster: Path) -> None:
    subprocess.run(["node", Path(ROOT, "tests/console/stories.js"), "unnamedProvider"], check=True)
