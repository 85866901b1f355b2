"""Random companies send right and damaged files to three nodes, while processes are killed.

Each answer, and the directory after it, must agree with file_model.py. The companies send in
rounds, all at once. Some rounds have kills, and between some the cluster's clock moves on.
"""
import os
import random
import signal
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from datetime import timedelta
from pathlib import Path

import pytest

from file_customer import FileCustomer
from file_judge import children
from file_rows import TODAY
from file_story import Story
from harness import STACK, down, up
from scim import FRONT, NODES, request
from shifted import shift_programs
from waiting import wait_until
from web import BROKEN, connections

SEED = os.environ.get("SEED", "1")
ROUNDS_A_DAY = 5
VICTIMS = ["child"] * 5 + ["worker"] * 2 + ["raft", "nginx"]

pytestmark = pytest.mark.cluster(nodes=3, ROLLCALL_FILE_READERS=4)


class LocalStory(Story):
    def __init__(self, number):
        self.customer = FileCustomer()
        super().__init__(self.customer.name, random.Random(f"{SEED} {number}"))

    def get(self, path):
        def attempt():
            with suppress(*BROKEN):
                token = self.customer.d.bearer if path else None
                answer = request("GET", self.customer.root + path, None, token)
                return answer.status in (200, 404) and answer.json

        return wait_until(attempt, f"an answer to {path}")

    def upload(self, route, query):
        port = FRONT + random.choice([0, *NODES])
        return self.customer.upload(route, self.file, port=port, **query)

    def await_children(self):
        wait_until(lambda: not children(STACK, self.name), "the end of a child")


def has_ended(pid):
    """A zombie still holds its files while one of its threads has not ended."""
    with suppress(OSError):
        status = Path(f"/proc/{pid}/status").read_text()
        return "State:\tZ" in status and "Threads:\t1\n" in status
    return True


def kill_near(rng, child, programs):
    """Lets the child work for a moment, and then kills it or a process that it may need."""
    worker = Path(f"/proc/{child}/stat").read_text().rpartition(")")[2].split()[1]
    victim = rng.choice(VICTIMS)
    time.sleep(rng.uniform(0, 0.06))
    if victim == "child":
        if child in children(STACK):
            os.kill(child, signal.SIGKILL)
    elif victim == "worker":
        if any(worker in path.read_text().split() for path in STACK.glob("node-*/app.pid")):
            os.kill(int(worker), signal.SIGKILL)
    else:
        pid = int((STACK / f"node-{rng.choice(NODES)}/{victim}.pid").read_text())
        os.killpg(pid, signal.SIGKILL)
        wait_until(lambda: has_ended(pid), f"the end of {victim}")
        up(f"ROLLCALL_BIN={programs}")


@contextmanager
def kills(rng, programs):
    def kill_until_done():
        while not done.wait(0.002):
            if running := children(STACK):
                with suppress(FileNotFoundError, ProcessLookupError):
                    kill_near(rng, rng.choice(running), programs)

    done = threading.Event()
    with ThreadPoolExecutor(1) as pool:
        killer = pool.submit(kill_until_done)
        try:
            yield
        finally:
            done.set()
    killer.result()


def run(companies, days):
    def each(step):
        def take(story):
            vars(connections).clear()
            with story.explaining():
                step(story)

        with ThreadPoolExecutor(4) as pool:
            list(pool.map(take, stories))

    rng = random.Random(SEED)
    stories = [LocalStory(number) for number in range(companies)]
    programs, ahead = Path(os.environ["ROLLCALL_BIN"]), timedelta()
    for number in range(days * ROUNDS_A_DAY):
        if number and number % ROUNDS_A_DAY == 0:
            ahead += timedelta(rng.choice([1, 1, 2]))
            down()
            programs = shift_programs(Path(os.environ["ROLLCALL_BIN"]), STACK, ahead)
            up(f"ROLLCALL_BIN={programs}")
            for story in stories:
                story.company.today = TODAY + ahead
        each(Story.prepare_any)
        if number % 4 == 0:
            with kills(rng, programs):
                each(Story.send_under_faults)
            each(Story.send_again)
        else:
            each(Story.send)
    seen = sum((story.seen for story in stories), Counter())
    print(f"SEED={SEED}:", ", ".join(f"{kind} {count}" for kind, count in sorted(seen.items())))
    return seen


@pytest.mark.group("file_random/a_few_companies")
def test_a_few_companies_agree_with_the_model(own_cluster):
    assert run(companies=10, days=2).keys() >= {"confirmed join", "unattended leave"}


@pytest.mark.group("file_random/many_companies")
def test_many_companies_agree_with_the_model(own_cluster):
    assert run(companies=40, days=6).keys() >= {
        "cut", "many_missing", "old", "other_ids", "unreadable", "same", "other", "partly written",
        "unattended return", "unattended held", "unattended questions", "confirmed return"}
