#!/usr/bin/python3 -B
# test: mirror/each_language_passes_the_cases nodes=0 needs=mirror
"""Runs app/clients/mirror/cases.json as a vendor would."""

import json
import subprocess
from pathlib import Path

MIRROR = Path(__file__).resolve().parents[2] / "app/clients/mirror"

count = len(json.loads((MIRROR / "cases.json").read_text()))
assert count > 0
for command in ("go test -v", "ruby cases_test.rb", "php cases_test.php"):
    result = subprocess.run(command.split(), cwd=MIRROR, capture_output=True, text=True)
    assert result.returncode == 0 and f"{count} of {count} cases agree" in result.stdout, result
print("passed")
