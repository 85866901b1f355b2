"""Runs the tests of these programs, and closes with "N passed, N failed[, N skipped]".

Without a filter, tests/schedule selects the tests. With HEAVY=no, --long runs only those of the
gate, and with TESTS_JOB only those of one job of CI. Each group's output is in logs/, beside the
programs.
"""
import argparse
import os
import sys
from pathlib import Path

import runner
import schedule
import times
from groups import Group, groups_of, matches
from needs import enter_tree, prepare


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/run", description=__doc__)
    parser.add_argument("programs", nargs="+", type=Path, metavar="PROGRAM")
    parser.add_argument("--filter", default="*", metavar="SUITE/TEST")
    parser.add_argument("--quick", action="store_true", help="only the tests of `make test`")
    parser.add_argument("--long", action="store_true", help="only the others")
    parser.add_argument("--prepare", action="store_true", help="install and build what they need")
    parser.add_argument("--list", action="store_true", help="print when each group runs, instead")
    options = parser.parse_args()
    enter_tree()

    groups = [group for program in options.programs for group in groups_of(program)
              if matches(group.name, options.filter)]
    if options.quick or options.long:
        groups = [group for group in groups if schedule.is_quick(group) == options.quick]
    if options.long and os.environ.get("HEAVY") == "no":
        groups = list(filter(schedule.is_in_gate, groups))
    if options.long and (job := os.environ.get("TESTS_JOB")):
        groups = [group for group in groups if group.job == job]
    if options.list:
        for group in groups:
            print(f"{schedule.row_of(group).when:8}{schedule.job_of(group):12}{group.label}")
        return 0
    build = options.programs[0].parent
    # A test may start this script again, and its groups are not those of this run.
    record = os.environ.pop(times.VARIABLE, None)

    def run(group: Group) -> runner.Result:
        result = runner.run_group(group, build)
        return times.add(Path(record), result) if record else result

    results = runner.run_all(schedule.in_order(groups), run,
                             prepare if options.prepare else lambda need: "")
    return runner.finish(results)


if __name__ == "__main__":
    sys.exit(main())
