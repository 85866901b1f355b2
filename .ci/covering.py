"""Selects the groups that cover some sources. tests/covers has the table, and the rules."""
import sys
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path

from groups import Group
from inputs import readers_of, tree
from needs import ROOT
from schedule import git


@cache
def rows() -> dict[str, list[str]]:
    """Returns what each folder or file of tests covers."""
    found: dict[str, list[str]] = {}
    sources = None
    for number, line in enumerate((ROOT / "tests/covers").read_text().splitlines(), 1):
        words = line.partition("#")[0].split()
        if not words:
            continue
        if line.startswith("tests/"):
            sources = found.setdefault(words.pop(0), [])
        elif sources is None or not line.startswith(" "):
            sys.exit(f"tests/covers:{number}: begin a row with tests/, or indent its continuation.")
        sources += words
    return found


def includes(pattern: str, file: str) -> bool:
    wanted, parts = pattern.rstrip("/").split("/"), file.split("/")
    depth_fits = len(parts) > len(wanted) if pattern.endswith("/") else len(parts) == len(wanted)
    return depth_fits and all(map(fnmatchcase, parts, wanted))


def _unit_folder(file: str) -> str | None:
    """Takes a source, or a file of the unit tests, and returns the folder of its unit tests."""
    match file.removeprefix("tests/unit/").split("/"):
        case ["app" | "raft" as top, part, *_, name] if name.endswith((".c", ".h")):
            return f"tests/unit/{top}/{part}/"
    return None


def tests_covering(file: str) -> set[str]:
    """Returns the folders and files of the tests that cover one file."""
    if (ROOT / file).exists() and (readers := readers_of(file)):
        return readers
    found = {tests for tests, sources in rows().items()
             if any(includes(source, file) for source in sources)}
    if unit_folder := _unit_folder(file):
        found.add(unit_folder)
    elif around := [tests for tests in rows() if includes(tests, file)]:
        found.add(max(around, key=len))
    return found


def files_at(path: Path) -> list[str]:
    """Returns the files at or below an absolute path, or else those that were deleted there."""
    if not path.is_relative_to(ROOT):
        raise ValueError(f"{path} is outside {ROOT}")
    name = str(path.relative_to(ROOT))
    if files := [file for file in tree() if (ROOT / file).is_relative_to(path)]:
        return files
    if deleted := git("--literal-pathspecs", "log", "-z", "--format=", "--name-only",
                      "--no-renames", "--", name):
        return sorted(set(deleted))
    if not path.exists():
        raise ValueError(f"{name} does not exist, and no commit has had it")
    return []


def groups_in(tests: set[str], groups: list[Group]) -> list[Group]:
    def is_among(file: str) -> bool:
        return any(file.startswith(one) if one.endswith("/") else file == one for one in tests)

    return [group for group in groups if any(map(is_among, group.files))]
