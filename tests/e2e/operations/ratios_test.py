"""Each ratio in the manual and the README agrees with its range and with the figures beside it."""
import math
import re
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
PAGE = ROOT / "docs/reference/performance.md"
RATIO = re.compile(r"([\d.]+)(?: ×)? \(([\d.]+) to ([\d.]+)\)")


def _table(page, heading):
    """Returns the cells of the table whose first line contains `heading`."""
    [block] = [one for one in page.split("\n\n") if heading in one and "|---" in one]
    lines = [line for line in block.splitlines() if line.startswith("|")]
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in lines[2:]]


def _number(cell):
    return float(cell.split()[0].replace(",", ""))


def _unrounded(*figures):
    """Returns the least and the greatest sum of figures that have two significant digits."""
    error = sum(max(0.005, 0.05 * 10 ** math.floor(math.log10(one))) for one in figures)
    return sum(figures) - error, sum(figures) + error


def _assert_agrees(cell, above, below):
    """The quotient of the two sums must lie in the cell's range, except for their rounding."""
    _, low, high = map(float, RATIO.fullmatch(cell).groups())
    least_above, most_above = _unrounded(*above)
    least_below, most_below = _unrounded(*below)
    assert most_above / least_below >= _unrounded(low)[0], f"{cell} exceeds {above} / {below}"
    assert least_above / most_below <= _unrounded(high)[1], f"{cell} is below {above} / {below}"


def _rate(page, work, server):
    title = ""
    for row in _table(page, "requests a second"):
        title = row[0] or title
        if work in title and row[1].startswith(server):
            return _number(row[2])
    raise AssertionError(f"The table has no rate of {server} for {work}.")


def _awk(script, *files):
    command = ["awk", "-v", "plot=/dev/null", "-f", "medians.awk", "-f", script, *files]
    return subprocess.check_output(command, cwd=ROOT / "tests/bench", text=True)


def test_each_ratio_lies_in_its_range():
    for path in PAGE, ROOT / "README.md":
        for found in RATIO.finditer(path.read_text()):
            assert float(found[2]) <= float(found[1]) <= float(found[3]), (path, found[0])


def test_the_figures_name_one_release():
    releases = {release for path in (PAGE, ROOT / "README.md")
                for release in re.findall(r"\b0\.\d+\.0\b", path.read_text())}
    assert len(releases) == 1


def test_the_ratios_to_other_servers_agree_with_their_rates():
    page = PAGE.read_text()
    for label, ratio in _table(page, "Rollcall's rate"):
        work, server = label.split(" / ")
        _assert_agrees(ratio, [_rate(page, work, "Rollcall")], [_rate(page, work, server)])


def test_the_readme_repeats_the_manual():
    page = PAGE.read_text()
    ratios = dict(_table(page, "Rollcall's rate"))
    for work, rate, *ranges in _table((ROOT / "README.md").read_text(), "per second"):
        work = work.removeprefix("create a ").removesuffix(" of 1 KiB")
        assert _number(rate) == _rate(page, work, "Rollcall")
        for server, shown in zip(["PostgreSQL", "SCIMMY"], ranges, strict=True):
            assert not shown or ratios[f"{work} / {server}"].endswith(f"({shown})")


@pytest.mark.parametrize("section", ["`Members`", "Checking each sign-in"])
def test_the_ratios_to_polis_agree_with_their_times(section):
    [page] = [one for one in PAGE.read_text().split("\n### ") if one.startswith(section)]
    for label, *ratios in _table(page, "Rollcall / Polis"):
        kind, work = label.split(" of a ")
        rows = [row[1:] for row in _table(page, "work, ms") if work in row[0]]
        *libraries, polis = [list(map(_number, column)) for column in zip(*rows)]
        for ratio, ours in zip(ratios, libraries, strict=True):
            _assert_agrees(ratio, *((polis, ours) if kind == "speed" else (ours, polis)))


def test_the_benchmarks_print_the_median_of_the_rounds_ratios(tmp_path):
    """The quotient of these rounds' rounded medians is 0.97, which no round reached."""
    ours, theirs = "peers.create.rollcall.rate", "peers.create.scimmy.rate"
    rounds = [(28600, 30400), (27900, 30000), (29760, 31000)]
    (tmp_path / "results").write_text("".join(f"{ours} {a}\n{theirs} {b}\n" for a, b in rounds))
    (tmp_path / "rows").write_text(f"ratio|label|{ours}|{theirs}\n")
    page = _awk("peers/table.awk", tmp_path / "results")
    assert [_rate(page, "SCIM user", one) for one in ("Rollcall", "SCIMMY")] == [29000, 30000]
    assert _table(page, "Rollcall's rate") == [["SCIM user / SCIMMY", "0.94 (0.93 to 0.96)"]]
    assert _awk("report.awk", tmp_path / "results", tmp_path / "rows").split()[1] == "0.94"

    above, below = zip(*rounds)
    command = [sys.executable, "-Bc", f"import report; print(report.ratio([{above}], [{below}]))"]
    printed = subprocess.check_output(command, cwd=ROOT / "tests/bench/felt", text=True)
    assert printed == "0.94 (0.93 to 0.96)\n"
