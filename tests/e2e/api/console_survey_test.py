"""The set-up page's decisions about managers: conflict, recommendation and tick."""
import subprocess
from pathlib import Path

import pytest

from webhooks import ROOT


@pytest.mark.needs("node")
def test_the_decisions_follow_their_rules() -> None:
    subprocess.run(["node", "--test", Path(ROOT, "tests/console/survey.test.js")], check=True)
