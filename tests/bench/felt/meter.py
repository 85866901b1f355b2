"""Measures wall time, processor time and statements."""
import os
import sys
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from stack import Stack

PARTS = ("server", "application", "database")
COSTLIEST = """
    SELECT left(regexp_replace(query, '\\s+', ' ', 'g'), 110),
           sum(calls), sum(total_plan_time), sum(total_exec_time)
    FROM pg_stat_statements GROUP BY 1
    ORDER BY sum(total_plan_time + total_exec_time) DESC LIMIT 8"""


def processor_ms(stack: Stack) -> dict[str, float]:
    """Returns each part's processor time, including that of its living and ended descendants."""
    children = defaultdict(list)
    seconds: dict[int, float] = defaultdict(float)
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with suppress(OSError):
            fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
            children[int(fields[1])].append(pid)
            ended = (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")
            clock = ~pid << 3 | 2  # This is clock_getcpuclockid(3), which Python lacks.
            seconds[pid] = time.clock_gettime(clock) + ended
    seconds[stack.monitor.get_backend_pid()] = 0

    def family(pids: list[int]) -> set[int]:
        return set(pids).union(*(family(children[pid]) for pid in pids))

    return {part: 1000 * sum(seconds[pid] for pid in family(stack.pids[part])) for part in PARTS}


@dataclass
class Cost:
    """The mean cost of one operation."""

    wall_ms: float
    processor_ms: dict[str, float]
    statements: float


@dataclass
class Excluded:
    """What a measurement's body has spent outside its operations."""

    seconds: float = 0
    statements: int = 0


class Meter:
    """Measures one round of one side. `costs` has the result for each kind of work."""

    def __init__(self, stack: Stack, side: str, profiles: bool) -> None:
        self.stack = stack
        self.side = side
        self.profiles = profiles
        self.costs: dict[str, Cost] = {}

    @contextmanager
    def measure(self, work: str, count: int) -> Iterator[Excluded]:
        """Records the mean cost of the body's `count` operations."""
        self.stack.query("SELECT pg_stat_statements_reset()")
        excluded = Excluded()
        before = processor_ms(self.stack)
        began = time.monotonic()
        yield excluded
        seconds = time.monotonic() - began
        after = processor_ms(self.stack)
        [(statements,)] = self.stack.query("SELECT sum(calls) FROM pg_stat_statements")
        cost = Cost(
            wall_ms=1000 * (seconds - excluded.seconds) / count,
            processor_ms={part: (after[part] - before[part]) / count for part in PARTS},
            statements=(int(statements) - excluded.statements) / count,
        )
        self.costs[work] = cost
        progress = f"{cost.wall_ms:.2f} ms, {cost.statements:.2f} statements"
        print(f"{self.side}, {work}: {progress}", file=sys.stderr)
        if self.profiles:
            for text, calls, plan_ms, run_ms in self.stack.query(COSTLIEST):
                costs = f"{calls:7} calls, {plan_ms:6.0f} ms to plan, {run_ms:6.0f} ms to run"
                print(f"{costs}: {text}", file=sys.stderr)
