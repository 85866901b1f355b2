"""Runs the jobs of .ci/run and .ci/release in the working tree. CI_SEED chooses the seed."""
import os
import random
import re
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests/support"))
import runner  # noqa: E402
import schedule  # noqa: E402
from groups import PROGRAMS, Group, groups_of  # noqa: E402
from needs import NEEDS, RELEASES, enter_tree, is_met, prepare  # noqa: E402
from results import Results  # noqa: E402
from runner import Result  # noqa: E402
from steps import GATE_JOBS, RELEASE_JOBS, repetitions, step, steps  # noqa: E402

BUILD = Path("build/release")
LAST_RELEASE, LAST_COMMIT = [*RELEASES.items()][-1]
#: These would narrow a job, or let it test something other than this tree's usual build.
IGNORED_VARIABLES = ["ANALYSED", "CASES", "COMPILER", "DRIVERS", "LIBRARIES", "LINT_ONLY", "LTO",
                     "ROLLCALL_BIN", "SIM_LONG_SEEDS", "T", "TESTS_PYTHON", "UPGRADE_FROM",
                     "VARIANT", "WITHOUT"]


def refuse(message: str) -> None:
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


def build_and_find(jobs: list[str]) -> list[Group]:
    done = subprocess.run("deploy/packages build run test && make all tests", shell=True, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode != 0:
        failure = "\n".join(done.stdout.splitlines()[-60:])
        sys.exit(runner.finish([runner.show(Result("the build", 0, 1, [], failure=failure))]))
    tests = [group for name in PROGRAMS for group in groups_of(BUILD / name)]
    groups = steps() + tests + repetitions(tests)
    return [group for group in groups if schedule.job_of(group) in jobs]


def require(name: str) -> str:
    """An installation that fails must not turn its tests into skips. Only Samba is optional."""
    if failure := prepare(name):
        return failure
    is_missing = NEEDS[name].install and name != "samba" and not is_met(name)
    return NEEDS[name].reason if is_missing else ""


def run(group: Group) -> Result:
    return runner.run_group(group, BUILD)


def gate(jobs: list[str]) -> list[Result]:
    use_seed("1")
    os.environ.update(ANALYSED=LAST_COMMIT, SIM_LONG_SEEDS="25")
    groups = [group for group in build_and_find(jobs)
              if schedule.is_in_gate(group) and not schedule.is_quick(group)]
    first = [runner.show(run(step("quick", "quick", "make test")))] if "quick" in jobs else []
    return first + runner.run_all(schedule.in_order(groups), run, require)


def release(jobs: list[str]) -> list[Result]:
    folder = Path(f"build/ci/after-{LAST_RELEASE}")
    folder.mkdir(parents=True, exist_ok=True)
    last_seed = folder / "seed"
    fresh_seed = str(random.randint(2000, 999999))
    seed = use_seed(last_seed.read_text() if last_seed.exists() else fresh_seed)
    last_seed.write_text(seed)
    os.environ.update(SIM_FRESH_SEED=seed, MIRROR_STORIES="100")
    kept = Results(folder / "results", seed)
    groups = schedule.in_order(build_and_find(jobs))
    carried = {group.label: found for group in groups if (found := kept.carried_over(group))}
    results = runner.run_all([group for group in groups if group.label not in carried],
                             lambda group: kept.keep(group, run(group)), require)
    for label, (commit, result) in carried.items():
        print(f"  KEPT  {label}: {result.passed} passed at {commit}")
        results.append(result)
    for group in filter(kept.has_passed_after_failing, groups):
        print(f"  FLAKY {group.label} failed, and then passed with the same inputs")
    return results


def main(script: str, *chosen: str) -> int:
    known = GATE_JOBS + (RELEASE_JOBS if script == "release" else [])
    if chosen == ("--list",):
        print(*known, sep="\n")
        return 0
    if chosen in (("-h",), ("--help",)):
        print(f"usage: .ci/{script} [--list | JOB…]. The jobs are: {' '.join(known)}")
        return 0
    for job in set(chosen) - set(known):
        refuse(f".ci/{script}: there is no job '{job}'. The jobs are: {' '.join(known)}")
    enter_tree()
    for name in IGNORED_VARIABLES:
        os.environ.pop(name, None)
    os.environ.update(WERROR="yes", CONSOLE_PICTURES="no")
    began = time.monotonic()
    results = (release if script == "release" else gate)([*chosen] or known)
    print(f"  TIME  {time.monotonic() - began:.0f} s")
    return runner.finish(results)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
