"""Each ratio in the manual and the README divides figures that the reader can see."""
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
PAGE = ROOT / "docs/reference/performance.md"


def _table(page, heading):
    """Returns the cells of the table whose first line contains `heading`."""
    [block] = [one for one in page.split("\n\n") if heading in one and "|---" in one]
    lines = [line for line in block.splitlines() if line.startswith("|")]
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in lines[2:]]


def _number(cell):
    return float(cell.split()[0].replace(",", ""))


def _assert_divides(cell, above, below):
    assert _number(cell) == float(f"{above / below:.2g}"), f"{cell} is not {above} / {below}"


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


def test_the_ratios_to_other_servers_divide_their_rates():
    page = PAGE.read_text()
    for label, ratio in _table(page, "ratio of the rates above"):
        work, server = label.split(" / ")
        _assert_divides(ratio, _rate(page, work, "Rollcall"), _rate(page, work, server))


def test_the_readme_repeats_the_manual():
    page = PAGE.read_text()
    for work, rate, *ratios in _table((ROOT / "README.md").read_text(), "per second"):
        work = work.removesuffix(" of 1 KiB")
        assert _number(rate) == _rate(page, work, "Rollcall")
        for server, ratio in zip(["PostgreSQL", "SCIMMY"], filter(None, ratios)):
            _assert_divides(ratio, _number(rate), _rate(page, work, server))


def test_the_ratios_to_polis_divide_their_times():
    page = PAGE.read_text()
    for label, *ratios in _table(page, "Rollcall / Polis"):
        kind, work = label.split(" of a ")
        rows = [row[1:] for row in _table(page, "work, ms") if work in row[0]]
        *libraries, polis = [sum(map(_number, column)) for column in zip(*rows)]
        for ratio, ours in zip(ratios, libraries, strict=True):
            _assert_divides(ratio, *((polis, ours) if kind == "speed" else (ours, polis)))


def test_the_benchmark_divides_the_medians_that_it_prints(tmp_path):
    """The median of these rounds' ratios is 16."""
    ours, theirs = "peers.create.rollcall.rate", "peers.create.scimmy.rate"
    rounds = [(3260, 244), (3000, 167), (4000, 250)]
    (tmp_path / "results").write_text("".join(f"{ours} {a}\n{theirs} {b}\n" for a, b in rounds))
    (tmp_path / "rows").write_text(f"ratio|label|{ours}|{theirs}\n")
    page = _awk("peers/table.awk", tmp_path / "results")
    assert [_rate(page, "SCIM user", one) for one in ("Rollcall", "SCIMMY")] == [3300, 240]
    assert _table(page, "ratio of the rates above") == [["SCIM user / SCIMMY", "14 (13 to 18)"]]
    assert _awk("report.awk", tmp_path / "results", tmp_path / "rows").split()[1] == "13.4"
