"""Random companies send right and damaged files to three nodes, while processes are killed.

Each answer, and the directory after it, must agree with file_model.py. The companies send in
rounds, all at once. Some rounds have kills, and between some the cluster's clock moves on.
Last days must then take effect before any file has come.

COMPANIES=40 gives a long run, which must also meet the rare cases.
"""
import os
import random
import signal
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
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
COMPANIES = int(os.environ.get("COMPANIES", 8))
ROUNDS_A_DAY = 5
GRACE = timedelta(minutes=2)  # A source is overdue a minute after its time.
VICTIMS = ["child"] * 6 + ["worker"] * 2 + ["raft", "nginx"]
restarting = threading.Lock()  # Only one node is down at a time.

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=3, ROLLCALL_FILE_READERS=4)]


def has_ended(pid):
    """A zombie still holds its files while one of its threads has not ended."""
    with suppress(OSError):
        status = Path(f"/proc/{pid}/status").read_text()
        return "State:\tZ" in status and "Threads:\t1\n" in status
    return True


def kill(victim, child):
    """Kills the child, or a process on its host that it needs."""
    worker = Path(f"/proc/{child}/stat").read_text().rpartition(")")[2].split()[1]
    host = next((path.parent for path in STACK.glob("node-*/app.pid")
                 if worker in path.read_text().split()), None)
    if host and victim in ("child", "worker"):
        os.kill(child if victim == "child" else int(worker), signal.SIGKILL)
    elif host:
        with restarting:
            os.killpg(pid := int((host / f"{victim}.pid").read_text()), signal.SIGKILL)
            wait_until(lambda: has_ended(pid), f"the end of {victim}")
            up()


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

    def write(self, method, path, body):
        token = self.customer.d.bearer if path.startswith("/scim/") else None
        answer = request(method, self.customer.root + path, body, token)
        assert answer.status < 300, f"{method} {path}: {answer.status} {answer.json}"

    def consider(self):
        if self.rng.random() < 0.3:
            self.decide()

    def await_children(self):
        wait_until(lambda: not children(STACK, self.name), "the end of a child")

    def send_and_kill(self):
        """Most kills follow the run's first write, because later ones may then be lost."""
        def has_written():
            return self.get(f"/events?since={since}").get("events")

        since = self.get("/events?since=now")["next"]
        victim, awaits_write = self.rng.choice(VICTIMS), self.rng.random() < 0.8
        with ThreadPoolExecutor(1) as pool:
            upload = pool.submit(self.send_under_faults)
            while not (running := children(STACK, self.name)) and not upload.done():
                time.sleep(0.002)
            wait_until(lambda: not awaits_write or upload.done() or has_written(), pause_s=0.002)
            with suppress(FileNotFoundError, ProcessLookupError):
                if running and not upload.done():
                    kill(victim, running[0])
        upload.result()


def run(companies, days):
    def each(step, among):
        def take(story):
            vars(connections).clear()
            with story.explaining():
                step(story)

        with ThreadPoolExecutor(4) as pool:
            list(pool.map(take, among))

    rng = random.Random(SEED)
    senders = stories = [LocalStory(number) for number in range(companies)]
    programs, ahead = Path(os.environ["ROLLCALL_BIN"]), timedelta()
    for number in range(days * ROUNDS_A_DAY):
        if number and number % ROUNDS_A_DAY == 0:
            ahead += timedelta(rng.choice([1, 1, 2])) + GRACE
            down()
            os.environ["ROLLCALL_BIN"] = str(shift_programs(programs, STACK, ahead))
            up()
            each(lambda story: story.reach_day(TODAY + ahead), stories)
            senders = [one for one in stories if rng.random() < (0.85 if one in senders else 0.4)]
        each(Story.prepare_any, senders)
        if number % 4 == 0:
            each(LocalStory.send_and_kill, senders)
            each(Story.send_again, senders)
        else:
            each(Story.send, senders)
        each(LocalStory.consider, senders)
    seen = sum((story.seen for story in stories), Counter())
    print(f"SEED={SEED}:", ", ".join(f"{kind} {count}" for kind, count in sorted(seen.items())))
    return seen


def test_companies_agree_with_the_model(own_cluster):
    seen = run(COMPANIES, days=6).keys()
    assert seen >= {"confirmed join", "unattended leave", "last day"}
    assert COMPANIES < 40 or seen >= {
        "cut", "many_missing", "old", "other_ids", "unreadable", "same", "other",
        "unattended return", "unattended held", "unattended questions", "confirmed return",
        "team", "groups", "last day", "extension", "chance kept", "approval", "approval of a part",
        "return by hand", "overdue", "waiting transfers", "no access by last_day",
        "crowd by end"}
