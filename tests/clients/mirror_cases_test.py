"""Runs app/clients/mirror/cases.json as a vendor would."""

import json
import subprocess
from pathlib import Path

import pytest

MIRROR = Path(__file__).resolve().parents[2] / "app/clients/mirror"


@pytest.mark.group("mirror/each_language_passes_the_cases")
@pytest.mark.needs("mirror")
@pytest.mark.parametrize("command", ["go test -v", "ruby cases_test.rb", "php cases_test.php"])
def test_all_cases_agree(command: str) -> None:
    count = len(json.loads((MIRROR / "cases.json").read_text()))
    assert count > 0
    result = subprocess.run(command.split(), cwd=MIRROR, capture_output=True, text=True)
    assert result.returncode == 0 and f"{count} of {count} cases agree" in result.stdout, result
