"""Runs the jobs of .ci/run and .ci/release in the working tree. CI_SEED chooses the seed."""
import argparse
import os
import random
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import NoReturn

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests/support"))
import covering  # noqa: E402
import runner  # noqa: E402
import schedule  # noqa: E402
import times  # noqa: E402
from groups import PROGRAMS, Group, groups_of  # noqa: E402
from needs import LAST_RELEASE, NEEDS, ROOT, enter_tree, is_met, prepare  # noqa: E402
from results import Results  # noqa: E402
from runner import Result  # noqa: E402
from steps import GATE_JOBS, RELEASE_JOBS, repetitions, step, steps  # noqa: E402

BUILD = Path("build/release")
#: These would narrow a job, or let it test something other than this tree's usual build.
IGNORED_VARIABLES = ["ANALYSED", "CASES", "COMPILER", "DRIVERS", "LIBRARIES", "LINT_ONLY", "LTO",
                     "ROLLCALL_BIN", "SIM_LONG_SEEDS", "T", "VARIANT", "WITHOUT"]


def refuse(message: str) -> NoReturn:
    print(message, file=sys.stderr)
    sys.exit(2)


def use_seed(default: str) -> str:
    """The same seed gives the same storms, life stories and mutants, and order of Python's sets."""
    seed = os.environ.get("CI_SEED") or default
    if not re.fullmatch("[0-9]{1,9}", seed):
        refuse(f"CI_SEED must be a number of up to nine digits, not '{seed}'")
    os.environ.update(SEED=seed, PYTHONHASHSEED=seed)
    print(f"  SEED  {seed}", flush=True)
    return seed


def path_argument(text: str) -> Path:
    """An unset shell variable gives an empty argument, which would mean the current folder."""
    if not text:
        raise argparse.ArgumentTypeError("a path must not be empty")
    return Path(text).resolve()


def tests_covering(paths: list[Path]) -> dict[str, set[str]]:
    """Returns the folders and files of tests for each path. A wrong path ends the run at once."""
    found = {}
    for path in paths:
        try:
            files = covering.files_at(path)
        except ValueError as error:
            refuse(f"--covering: {error}.")
        found[os.path.relpath(path, ROOT)] = set().union(*map(covering.tests_covering, files))
    return found


class Run:
    """One run of .ci/run or .ci/release."""

    def __init__(self, script: str, jobs: list[str], paths: list[Path]) -> None:
        self.script = script
        self.jobs = jobs
        self.covering = tests_covering(paths)
        self.times = ROOT / f"build/ci/{script}.times"

    def groups(self) -> list[Group]:
        """Builds the test programs, and returns the groups that this run is to cover."""
        done = subprocess.run("deploy/packages build run test && make all tests", shell=True,
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode != 0:
            failure = "\n".join(done.stdout.splitlines()[-60:])
            sys.exit(runner.finish([runner.show(Result("the build", 0, 1, [], failure=failure))]))
        tests = [group for name in PROGRAMS for group in groups_of(BUILD / name)]
        groups = steps() + tests + repetitions(tests)
        if self.covering:
            groups = self._covering(groups)
        elif self.script == "run":
            groups = list(filter(schedule.is_in_gate, groups))
        groups = [group for group in groups if schedule.job_of(group) in self.jobs]
        if self.covering and not groups:
            refuse(f".ci/{self.script}: these paths leave nothing to run.")
        return groups

    def _covering(self, groups: list[Group]) -> list[Group]:
        for path, tests in self.covering.items():
            if not covering.groups_in(tests, groups):
                print(f"  NOTE  No test covers {path}. If one does, add that to tests/covers.",
                      file=sys.stderr)
        groups = covering.groups_in(set().union(*self.covering.values()), groups)
        if self.script == "release":
            return groups
        others = [group for group in groups if schedule.row_of(group).when != "release"]
        if len(others) < len(groups):
            print(f"  NOTE  `.ci/release --covering` runs {len(groups) - len(others)} more of the "
                  "groups that cover these paths.", file=sys.stderr)
        return others

    @contextmanager
    def timing(self, label: str) -> Iterator[None]:
        """Stores the seconds of something that is no group."""
        began = time.monotonic()
        yield
        times.add_work(self.times, label, time.monotonic() - began)

    def require(self, name: str) -> str:
        """An installation that fails must not turn its tests into skips. Only Samba is optional."""
        with self.timing(f"need:{name}"):
            failure = prepare(name)
        if failure:
            return failure
        is_missing = NEEDS[name].install and name != "samba" and not is_met(name)
        return NEEDS[name].reason if is_missing else ""

    def gate(self) -> list[Result]:
        def run(group: Group) -> Result:
            return times.add(self.times, runner.run_group(group, BUILD))

        use_seed("1")
        os.environ.update(ANALYSED=schedule.GATE_BASE, SIM_LONG_SEEDS="25")
        with self.timing("the build"):
            groups = self.groups()
        first = []
        if not self.covering and "quick" in self.jobs:
            quick = step("quick", "quick", "make test")
            first = [runner.show(run(replace(quick, variables={times.VARIABLE: str(self.times)})))]
            groups = [group for group in groups if not schedule.is_quick(group)]
        return first + runner.run_all(schedule.in_order(groups), run, self.require)

    def release(self) -> list[Result]:
        def run(group: Group) -> Result:
            return times.add(self.times, kept.keep(group, runner.run_group(group, BUILD)))

        folder = Path(f"build/ci/after-{LAST_RELEASE}")
        folder.mkdir(parents=True, exist_ok=True)
        last_seed = folder / "seed"
        fresh_seed = str(random.randint(2000, 999999))
        seed = use_seed(last_seed.read_text() if last_seed.exists() else fresh_seed)
        last_seed.write_text(seed)
        os.environ.update(SIM_FRESH_SEED=seed, MIRROR_STORIES="100")
        kept = Results(folder / "results", seed)
        with self.timing("the build"):
            groups = schedule.in_order(self.groups())
        carried = {group.label: found for group in groups if (found := kept.carried_over(group))}
        results = runner.run_all([group for group in groups if group.label not in carried], run,
                                 self.require)
        for label, (commit, result) in carried.items():
            print(f"  KEPT  {label}: {result.passed} passed at {commit}")
            results.append(times.add(self.times, result, is_carried_over=True))
        for group in filter(kept.has_passed_after_failing, groups):
            print(f"  FLAKY {group.label} failed, and then passed with the same inputs")
        return results


def main(script: str, *words: str) -> int:
    known = GATE_JOBS + (RELEASE_JOBS if script == "release" else [])
    the_jobs = f"The jobs are: {' '.join(known)}"
    parser = argparse.ArgumentParser(prog=f".ci/{script}", epilog=the_jobs,
                                     usage="%(prog)s [--list] [JOB…] [--covering PATH…]")
    parser.add_argument("jobs", nargs="*", metavar="JOB", help="run only these jobs")
    parser.add_argument("--covering", nargs="+", action="extend", default=[], metavar="PATH",
                        type=path_argument,
                        help="run the tests that cover these files or folders (tests/covers)")
    parser.add_argument("--list", action="store_true",
                        help="only print the jobs, or with --covering the selected groups")
    options = parser.parse_args(words)
    for job in set(options.jobs) - set(known):
        refuse(f".ci/{script}: there is no job '{job}'. {the_jobs}")
    if options.list and not options.covering:
        print(*known, sep="\n")
        return 0
    enter_tree()
    for name in IGNORED_VARIABLES:
        os.environ.pop(name, None)
    os.environ.update(WERROR="yes", CONSOLE_PICTURES="no")
    run = Run(script, options.jobs or known, options.covering)
    if options.list:
        print(*sorted(group.label for group in schedule.in_order(run.groups())), sep="\n")
        return 0
    times.begin(run.times)
    began = time.monotonic()
    results = run.release() if script == "release" else run.gate()
    print(f"  TIME  {time.monotonic() - began:.0f} s; "
          f"{run.times.relative_to(ROOT)} has the seconds of each group")
    return runner.finish(results)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
