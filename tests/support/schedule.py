"""Reads tests/schedule, which says when each group of tests runs."""
import subprocess
import sys
from dataclasses import replace
from functools import cache
from itertools import groupby
from typing import NamedTuple

from groups import Group, matches
from needs import ROOT

TIMES = ["quick", "gate", "changed", "release"]
#: A commit that has passed the gate. A costly group runs only if it has changed since then.
GATE_BASE = (ROOT / "tests/gate-base").read_text().strip()


class Row(NamedTuple):
    when: str
    pattern: str
    paths: list[str]


DEFAULT = Row("gate", "*", [])


@cache
def rows() -> list[Row]:
    found = []
    for number, line in enumerate((ROOT / "tests/schedule").read_text().splitlines(), 1):
        match line.partition("#")[0].split():
            case []:
                pass
            case [when, pattern, *paths] if when in TIMES and (when == "changed" or not paths):
                found.append(Row(when, pattern, paths))
            case _:
                sys.exit(f"tests/schedule:{number}: write one of {', '.join(TIMES)}, and then a "
                         "pattern. Only `changed` takes further paths.")
    return found


def row_of(group: Group) -> Row:
    return next((row for row in rows() if matches(group.label, row.pattern)), DEFAULT)


def git(*words: str) -> list[str]:
    output = subprocess.check_output(["git", *words], cwd=ROOT, stderr=subprocess.DEVNULL)
    return [entry for entry in output.decode().split("\0") if entry]


@cache
def changed_files() -> list[str] | None:
    """Returns the files that differ from GATE_BASE, or None if git cannot tell."""
    try:
        return (git("diff", "-z", "--name-only", "--no-renames", GATE_BASE, "--")
                + git("ls-files", "-z", "--others", "--exclude-standard"))
    except (OSError, subprocess.CalledProcessError):
        return None


def is_quick(group: Group) -> bool:
    return row_of(group).when == "quick"


def is_in_gate(group: Group) -> bool:
    row = row_of(group)
    if row.when != "changed":
        return row.when != "release"
    changed = changed_files()
    return changed is None or any(file.startswith((*group.files, *row.paths)) for file in changed)


def job_of(group: Group) -> str:
    return "quick" if is_quick(group) else group.job


def in_order(groups: list[Group]) -> list[Group]:
    """Puts the costly groups first, and joins the quick unit tests of each suite to one group."""
    units = [group for group in groups if group.kind == "unit:" and is_quick(group)]
    others = [group for group in groups if group.kind != "unit:" or not is_quick(group)]
    others.sort(key=lambda group: (row_of(group) is DEFAULT, group.kind != "step:"))
    for suite, members in groupby(units, lambda group: group.name.partition("/")[0]):
        tests = list(members)
        others.append(replace(tests[0], name=f"{suite}/*",
                              files=sorted({test.files[0] for test in tests}),
                              variables={"TESTS_SHARE": f"@({'|'.join(t.name for t in tests)})"}))
    return others
