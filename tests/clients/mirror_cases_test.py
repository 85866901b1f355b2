"""Runs app/clients/mirror/cases.json by each language's usual command, in both forms."""

import json
import subprocess
from pathlib import Path

import pytest

CLIENTS = Path(__file__).resolve().parents[2] / "app/clients"


@pytest.mark.group("mirror/each_language_passes_the_cases")
@pytest.mark.needs("mirror")
@pytest.mark.parametrize("folder, command, summary", [
    ("go", "go test -v", "{0} of {0} cases agree"),
    ("ruby", "rake", "{0} runs"),
    ("php", "phpunit", "OK ("),
    ("php", "phpunit --filter CasesTest", "{0} assertions"),
    ("mirror", "go test -v", "{0} of {0} cases agree"),
    ("mirror", "ruby cases_test.rb", "{0} runs"),
    ("mirror", "php cases_test.php", "{0} of {0} cases agree")])
def test_all_cases_agree(folder: str, command: str, summary: str) -> None:
    count = len(json.loads((CLIENTS / "mirror/cases.json").read_text()))
    assert count > 0
    result = subprocess.run(command.split(), cwd=CLIENTS / folder, capture_output=True, text=True)
    assert result.returncode == 0 and summary.format(count) in result.stdout, result


@pytest.mark.group("mirror/each_language_passes_the_cases")
@pytest.mark.needs("mirror")
@pytest.mark.parametrize("files", [["rollcall.go"], ["rollcall.go", "rollcall_logins.go"]])
def test_the_single_files_of_go_compile_without_the_later_ones(files: list[str]) -> None:
    """The package's files see each other, so only this finds a name from a later single file."""
    subprocess.run(["go", "vet", *files], cwd=CLIENTS / "mirror", check=True)
