"""Says on which files a group's result depends. If in doubt, a file is an input."""
import re
from functools import cache
from pathlib import Path

from groups import Group, matches
from schedule import git

#: These groups read all files, including the other groups' tests.
READ_EVERYTHING = ["step:@(linters|check|check-gates|check-docs|mutant|mutants)", "ci/*"]
#: Only those groups read a file with this suffix.
MUTANT = ".mutant"
#: These files decide whether a group runs and whether its skips count, but not what it finds.
DECIDE_NO_RESULT = ["tests/schedule", "tests/gate-base", ".ci/skips"]
#: These groups consist of C, and do not read the files that follow.
IN_C = ["unit:*", "@(sim|crash)/@(quick|long)", "rot/all", "step:@(analysers|unit-asan)"]
NOT_READ_IN_C = ["*.md", "docs/*", "app/clients/*", "deploy/examples/*",
                 "tests/@(bench|clients|console|container|e2e|fleet|frameworks|installed|mirror"
                 "|mutants|senders|sources|stories)/*"]
TEST_FILE = "tests/*_test.@(c|js|py)"
#: Another file uses a test's file if it imports the module, or has the file's name in a string.
USE = re.compile(r"""(?:import|from) (\w+_test)\b|(\w+_test)\.(?:c|js|py)["']""")


def tree() -> list[str]:
    listed = git("ls-files", "-z", "--cached", "--others", "--exclude-standard")
    return sorted({file for file in listed if Path(file).is_file()})


@cache
def _uses() -> list[tuple[str, str]]:
    """Returns pairs of a file and the stem of a test's file that it uses."""
    return [(file, module or name) for file in tree() if matches(file, "tests/!(*.md|*.mutant)")
            for module, name in USE.findall(Path(file).read_text(errors="replace"))]


@cache
def readers_of(file: str) -> set[str] | None:
    """Returns the tests' files that read this file, or None if any group may read it."""
    if not matches(file, TEST_FILE):
        return None
    readers = {file}
    while more := {user for user, stem in _uses()
                   if any(Path(one).stem == stem for one in readers)} - readers:
        readers |= more
    return readers if all(matches(one, TEST_FILE) for one in readers) else None


@cache
def _is_read_in_c(file: str) -> bool:
    return not matches(file, *NOT_READ_IN_C)


def inputs_of(group: Group, files: list[str]) -> list[str]:
    if matches(group.label, *READ_EVERYTHING):
        return files
    if matches(group.label, *IN_C):
        files = list(filter(_is_read_in_c, files))
    own = tuple(group.files)
    return [file for file in files
            if file not in DECIDE_NO_RESULT and not file.endswith(MUTANT)
            and (readers_of(file) is None or any(one.startswith(own) for one in readers_of(file)))]
