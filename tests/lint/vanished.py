#!/usr/bin/python3 -B
"""Fails if a test of the last release is gone, unless vanished.txt gives the reason.

Tests are compared by name, so they may move to another file. Empty that list at a release.
"""
import os
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
REASONS = Path(__file__).with_name("vanished.txt")

#: For each kind of file, an expression whose first group is the name of a test.
DEFINITIONS = {
    "*.py": r"^\s*(?:async )?def (test_\w+)",
    "*.c": r"^(?:Parameterized)?Test\((\w+,\s*\w+)",
    "*.go": r"^func (Test\w+)",
    "*.test.*js": r"^\s*(?:test|it)\(\s*['\"`](.+?)['\"`],",
}
#: Each of these files is one test.
FILES = re.compile(r"tests/(mutants/.*\.mutant|sim/scenarios/.*\.txt)")


def git(*words: str) -> str:
    return subprocess.check_output(["git", *words], cwd=ROOT, text=True, errors="replace")


def last_release() -> str:
    _, commit = (ROOT / "tests/upgrade/releases").read_text().splitlines()[-1].split()
    return os.environ.get("LINT_SINCE", commit)


def tests_of(commit: str | None) -> Counter[str]:
    """Counts the tests of a commit by name. None means the working tree."""
    where = commit or "--untracked"
    names = Counter[str]()
    for files, definition in DEFINITIONS.items():
        text = git("grep", "-hI", "-e", "", where, "--", files, ":!tests/clients/released")
        names.update(re.sub(r",\s*", "/", name, count=1) if files == "*.c" else name
                     for name in re.findall(definition, text, re.M))
    paths = git("grep", "-l", "-e", "", where, "--", "tests/mutants", "tests/sim/scenarios")
    names.update(Path(path).name for path in paths.splitlines() if FILES.search(path))
    return names


def main() -> int:
    release = last_release()
    if subprocess.run(["git", "cat-file", "-e", release], cwd=ROOT, capture_output=True).returncode:
        print(f"  SKIP  vanished tests: {release[:8]} is not in this clone's history")
        return 0
    rows = [line.partition("  # ") for line in REASONS.read_text().splitlines()
            if line and not line.startswith("#")]
    excused = {name.strip() for name, _, reason in rows if reason.strip()}
    gone = set(tests_of(release) - tests_of(None))
    for name in sorted(gone - excused):
        print(f"The test `{name}` of {release[:8]} is gone. "
              f"Restore it, or give the reason in {REASONS.relative_to(ROOT)}.")
    if gone - excused:
        return 1
    print("  OK    no test of the last release has vanished")
    return 0


if __name__ == "__main__":
    sys.exit(main())
