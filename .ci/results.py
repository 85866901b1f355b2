"""Lets .ci/release resume.

Each result is kept under a hash of the group's command, the seed and the group's inputs
(inputs.py). A later run carries it over if it has passed and that hash is the same.
"""
import json
import os
import re
import threading
from collections import defaultdict
from hashlib import sha256
from pathlib import Path

from groups import Group
from inputs import inputs_of, tree
from runner import Result
from schedule import git


def _stamp(file: str) -> int | None:
    return os.stat(file).st_mtime_ns if os.path.exists(file) else None


def judge_skips(result: Result) -> Result:
    """Counts each skip that .ci/skips does not list as a failure."""
    expected = re.findall(r"^[^#\n].*", Path(".ci/skips").read_text(), re.M)
    unexpected = [f"unexpected skip in {line}" for skip in result.skips
                  for line in [f"{result.label}: {skip}"]
                  if not any(re.fullmatch(pattern, line) for pattern in expected)]
    return result._replace(failed=result.failed + len(unexpected),
                           failure="\n".join([result.failure, *unexpected]).strip())


class Results:
    def __init__(self, journal: Path, seed: str) -> None:
        """Reads the tree, so this must precede the build."""
        self._journal = journal
        self._seed = seed
        self._lock = threading.Lock()
        self._stamps = {file: _stamp(file) for file in tree()}
        self._hashes = {file: f"{file} {os.access(file, os.X_OK)} "
                        + sha256(Path(file).read_bytes()).hexdigest() for file in self._stamps}
        self._commit = git("rev-parse", "--short", "HEAD")[0].strip()
        if git("--no-optional-locks", "status", "-z", "--untracked-files=normal"):
            self._commit += " with changes"
        #: For each key, the commit and the result of every attempt.
        self._attempts: dict[str, list[tuple[str, Result]]] = defaultdict(list)
        journal.touch()
        # A killed run may have left half a line.
        for line in re.findall(r'^\[.*""\]\]$', journal.read_text(), re.M):
            key, commit, result = json.loads(line)
            self._attempts[key].append((commit, judge_skips(Result(*result))))

    def _key(self, group: Group) -> str:
        hashes = [self._hashes[file] for file in inputs_of(group, list(self._hashes))]
        return sha256(repr((self._seed, group, hashes)).encode()).hexdigest()

    def carried_over(self, group: Group) -> tuple[str, Result] | None:
        attempts = self._attempts[self._key(group)]
        return attempts[-1] if attempts and not attempts[-1][1].failed else None

    def has_passed_after_failing(self, group: Group) -> bool:
        failures = [result.failed for _, result in self._attempts[self._key(group)]]
        return any(failures) and not failures[-1]

    def keep(self, group: Group, result: Result) -> Result:
        """Stores the result, unless an input changed during the run. Returns it as judged."""
        files = inputs_of(group, sorted({*self._stamps, *tree()}))
        if edited := [file for file in files if _stamp(file) != self._stamps.get(file)]:
            print(f"  NOTE  The result of {group.label} is not kept, because {edited[0]} changed.")
            return judge_skips(result)
        key = self._key(group)
        with self._lock, self._journal.open("a") as journal:
            journal.write("\n" + json.dumps([key, self._commit, result._replace(failure="")]))
            self._attempts[key].append((self._commit, judge_skips(result)))
        return judge_skips(result)
