"""Prints the medians of the rounds as Markdown tables."""
from statistics import median

from meter import PARTS, Cost

ACCOUNT = "first sync: an account"
MEMBER = "first sync: a team member"
SIGN_IN = "a sign-in"
CHECK = "a request's check"
DEACTIVATION = "a deactivation, until access is gone"

Round = dict[str, Cost]
Results = dict[str, list[Round]]  # The key is the side's name.


def rounded(figure: float) -> str:
    """Keeps two significant digits, because runs differ in the second one."""
    figure = float(f"{round(figure, 2):.2g}")
    return f"{figure:,.0f}" if figure >= 10 else f"{figure:#.2g}"


def ratio(above: list[list[float]], below: list[list[float]]) -> str:
    """Returns the median and the range of the rounds' ratios.

    Each inner list has one figure for each round. A round's ratio divides the sums of its figures.
    """
    each = [sum(top) / sum(bottom) for top, bottom in zip(zip(*above), zip(*below))]
    return f"{rounded(median(each))} ({rounded(min(each))} to {rounded(max(each))})"


def print_row(*cells: str) -> None:
    print(f"| {' | '.join(cells)} |")


def print_heading(labels: list[str], figures: list[str]) -> None:
    print()
    print_row(*labels, *figures)
    print("|" + "---|" * len(labels) + "--:|" * len(figures))


def kinds_of_work(results: Results) -> list[str]:
    return list(dict.fromkeys(work for rounds in results.values() for work in rounds[0]))


def print_times(results: Results) -> None:
    def cell(rounds: list[Round], work: str) -> str:
        if work not in rounds[0]:
            return "none"
        return rounded(median(costs[work].wall_ms for costs in rounds))

    print_heading(["work, ms"], list(results))
    for work in kinds_of_work(results):
        print_row(work, *(cell(rounds, work) for rounds in results.values()))


def ratios(ours: list[Round], polis: list[Round]) -> dict[str, str]:
    def times(rounds: list[Round], *works: str) -> list[list[float]]:
        return [[costs[work].wall_ms for costs in rounds] for work in works]

    found = {
        "speed of a first sync": ratio(times(polis, ACCOUNT, MEMBER), times(ours, ACCOUNT, MEMBER)),
        "speed of its accounts alone": ratio(times(polis, ACCOUNT), times(ours, ACCOUNT)),
        "time of a deactivation": ratio(times(ours, DEACTIVATION), times(polis, DEACTIVATION)),
    }
    if CHECK in ours[0]:
        found["time of a request's check"] = ratio(times(ours, CHECK), times(polis, CHECK))
    return found


def print_ratios(results: Results) -> None:
    libraries = [side for side in results if side != "Polis"]
    if not libraries or "Polis" not in results:
        return
    columns = [ratios(results[side], results["Polis"]) for side in libraries]
    print_heading(["Rollcall / Polis"], libraries)
    for name in columns[0]:
        print_row(name, *(column[name] for column in columns))


def print_costs(results: Results) -> None:
    print_heading(["work", "with"], ["processor, ms", *PARTS, "statements"])
    for work in kinds_of_work(results):
        for side, rounds in results.items():
            if work not in rounds[0]:
                continue
            used = [median(costs[work].processor_ms[part] for costs in rounds) for part in PARTS]
            statements = median(costs[work].statements for costs in rounds)
            print_row(work, side, *(rounded(figure) for figure in (sum(used), *used, statements)))
