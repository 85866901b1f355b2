"""Stores each group's seconds beside its result. `sort -rn FILE` shows where the time goes."""
from pathlib import Path

from runner import Result

#: If this variable names a file, tests/run adds its groups to that file.
VARIABLE = "TESTS_TIMES"


def begin(file: Path) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text("seconds\tprocessor\tresult\tgroup\n")


def add(file: Path, result: Result, is_carried_over: bool = False) -> Result:
    """Writes the line at once, so that a run that is killed leaves those of its finished groups."""
    verdict = "FAIL" if result.failed else "OK" if result.passed else "SKIP"
    with file.open("a") as lines:
        lines.write(f"{result.seconds:.1f}\t{result.processor_seconds:.1f}\t"
                    f"{'KEPT' if is_carried_over else verdict}\t{result.label}\n")
    return result


def add_work(file: Path, label: str, seconds: float) -> None:
    """Adds a build or an installation. Groups run meanwhile, so its processor time is unknown."""
    with file.open("a") as lines:
        lines.write(f"{seconds:.1f}\t-\t-\t{label}\n")
