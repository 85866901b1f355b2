"""Runs app/clients/mirror/cases.json by each language's usual command."""

import json
import subprocess
from pathlib import Path

import pytest

CLIENTS = Path(__file__).resolve().parents[2] / "app/clients"


@pytest.mark.needs("mirror")
@pytest.mark.parametrize("folder, command, summary", [
    ("go", "go test -v", "{0} of {0} cases agree"),
    ("ruby", "rake", "{0} runs"),
    ("php", "phpunit", "OK ("),
    ("php", "phpunit --filter CasesTest", "{0} assertions")])
def test_all_cases_agree(folder: str, command: str, summary: str) -> None:
    count = len(json.loads((CLIENTS / "mirror/cases.json").read_text()))
    assert count > 0
    result = subprocess.run(command.split(), cwd=CLIENTS / folder, capture_output=True, text=True)
    assert result.returncode == 0 and summary.format(count) in result.stdout, result
