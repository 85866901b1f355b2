"""Files that arrive together wait for their turn, and none is lost without a warning."""
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from http.client import HTTPConnection
from pathlib import Path

import pytest

from file_customer import FileCustomer, keys
from file_gate import Gate
from file_rows import csv_of, person, staff
from harness import STACK, down, kill, up
from scim import FRONT
from shifted import shift_programs
from vendor import ask, bearer, configure
from waiting import wait_until

pytestmark = [
    pytest.mark.slow,
    pytest.mark.cluster(nodes=1, ROLLCALL_WORKERS=1, ROLLCALL_FILE_READERS=2),
]

FAILING = {"source": "failing"}


@pytest.fixture(scope="module")
def proxy(cluster):
    with Gate(cluster / "gate.sock", FRONT) as gate:
        os.environ["ROLLCALL_EDGE_SOCKET"] = str(cluster / "gate.sock")
        down()
        up()
        yield gate
        gate.shutdown()


@pytest.fixture
def gate(proxy):
    yield proxy
    proxy.open()


@pytest.fixture
def pool(gate):
    with ThreadPoolExecutor(32) as threads:
        yield threads
        gate.open()


def of_size(megabytes):
    """Returns rows whose unused column fills the file."""
    return staff(50 * megabytes, salary="9" * 20_000)


def take_slot(gate, pool, rows):
    """Returns the future of a new customer's preview, which keeps its slot until the gate opens."""
    c = FileCustomer()
    stop = gate.stop_at(f"GET {c.root}/source")
    future = pool.submit(c.upload, "preview", rows)
    stop.await_arrivals()
    return future


def worker():
    return int(Path(os.environ["N"], "app.pid").read_text().split()[-1])


def await_queued(count):
    """The worker keeps a copy in memory of each file that waits."""
    def copies():
        return sum("roster" in os.path.realpath(link)
                   for link in Path(f"/proc/{worker()}/fd").iterdir())

    wait_until(lambda: copies() == count)


def is_busy(answer, why):
    return (answer.status, answer.json["reason"]) == (429, "busy") and why in answer.json["detail"]


def nightly_customers(count):
    customers = [FileCustomer() for _ in range(count)]
    for c in customers:
        c.begin(3)
    return customers, staff(3).edit(2, status="Terminated")


class TestTurns:
    def test_files_wait_for_a_slot_but_only_one_of_each_directory(self, gate, pool):
        customers, rows = nightly_customers(6)
        for _ in range(3):
            take_slot(gate, pool, staff(3))
        waiting = [pool.submit(c.upload, "file", rows) for c in customers]
        await_queued(6)
        assert is_busy(customers[0].upload("file", rows), "this directory")
        assert not any(future.done() for future in waiting)
        gate.open()
        assert [future.result().status for future in waiting] == [200] * 6
        assert [c.active() for c in customers] == [keys(1, 3)] * 6

    def test_large_files_take_neither_all_slots_nor_all_room(self, gate, pool):
        (c,), rows = nightly_customers(1)
        large = [take_slot(gate, pool, of_size(1)) for _ in range(2)]
        large += [pool.submit(FileCustomer().upload, "preview", of_size(16)) for _ in range(2)]
        await_queued(2)
        assert is_busy(FileCustomer().upload("preview", of_size(2)), "as many files")
        assert c.upload("file", rows).status == 200 and c.active() == keys(1, 3)
        assert not any(future.done() for future in large)
        gate.open()
        assert [future.result().status for future in large] == [200] * 4

    def test_a_waiting_file_is_applied_although_its_job_has_hung_up(self, gate, pool):
        (c,), rows = nightly_customers(1)
        for _ in range(3):
            take_slot(gate, pool, staff(3))
        job = HTTPConnection("127.0.0.1", FRONT)
        job.request("PUT", c.root + "/source/file", csv_of(rows), c.d.bearer)
        await_queued(1)
        job.close()
        gate.open()
        wait_until(lambda: c.active() == keys(1, 3) and not c.source()["running"])

    def test_a_stopping_worker_sends_its_queue_away(self, gate, pool):
        for _ in range(3):
            take_slot(gate, pool, staff(3))
        waiting = pool.submit(FileCustomer().upload, "preview", staff(3), port=FRONT + 1)
        await_queued(1)
        os.kill(worker(), signal.SIGTERM)
        assert waiting.result().status == 503


def test_files_that_have_waited_30_s_are_told_to_return_at_different_times(gate, pool):
    customers, rows = nightly_customers(6)
    for _ in range(3):
        take_slot(gate, pool, staff(3))
    began = time.monotonic()
    answers = list(pool.map(lambda c: c.upload("file", rows), customers))
    assert [answer.status for answer in answers] == [429] * 6, answers
    assert all(is_busy(answer, "as many files") for answer in answers)
    assert time.monotonic() - began > 29
    waits = {int(answer.headers["Retry-After"]) for answer in answers}
    assert len(waits) > 1 and waits <= set(range(5, 60))
    assert [c.warnings() for c in customers] == [{}] * 6
    gate.open()
    assert customers[0].upload("file", rows).status == 200


class TestRefusals:
    @pytest.mark.parametrize("status, header, query", [
        (415, {"Content-Encoding": "gzip"}, {}),
        (415, {"Content-Type": "multipart/form-data; boundary=x"}, {}),
        (400, {"Content-Range": "bytes 0-9/100"}, {}),
        (400, {}, {"every": 3600}), (400, {}, {"nonsense": 1})])
    def test_a_badly_sent_file_warns_until_the_next_one(self, fir, status, header, query):
        rows, headers = fir.begin(3), fir.d.bearer | header
        assert fir.upload("file", rows, headers, confirm="0" * 32, nonsense=1).status == status
        assert fir.upload("preview", rows, headers, nonsense=1).status == status
        assert fir.upload("file", rows, bearer(fir.d, "read") | header, **query).status == 403
        assert fir.warnings() == {}
        assert fir.upload("file", rows, headers, **query).status == status
        assert fir.warnings() == FAILING and "nightly command" in fir.source()["error"]
        assert fir.send(rows)["state"] == "done" and fir.warnings() == {}

    @pytest.mark.parametrize("status, file", [(422, b"name\nAnn\n"), (422, b""), (413, None)])
    def test_an_unusable_file_warns(self, fir, status, file):
        fir.begin(3)
        assert fir.upload("file", csv_of(of_size(17)) if file is None else file).status == status
        wait_until(lambda: fir.warnings() == FAILING)

    def test_a_directory_that_cannot_take_the_file_warns(self, fir):
        rows = fir.begin(3)
        configure(fir.d, match="userName")
        assert fir.upload("file", rows).status == 409 and fir.warnings() == FAILING

    def test_a_reader_that_fails_before_its_run_warns(self, gate, fir):
        rows = fir.begin(3)
        gate.answer(f"GET {fir.root}/source", 503)
        assert fir.upload("file", rows).status == 503 and fir.warnings() == {}
        gate.open()
        gate.answer(f"GET {fir.root}/source", 404)
        assert fir.upload("file", rows).status == 409 and fir.warnings() == FAILING

    def test_a_frozen_directory_asks_for_patience_and_does_not_warn(self, fir):
        rows = fir.begin(3)
        configure(fir.d, frozen=True)
        answer = fir.upload("file", rows)
        assert answer.status == 429 and 5 <= int(answer.headers["Retry-After"]) <= 59
        assert fir.warnings() == {}

    def test_a_file_does_not_harm_another_kind_of_source(self, fir):
        ask(201, "POST", fir.root + "/source/runs", {"type": "ldap"}, fir.d.bearer)
        assert fir.upload("file", staff(3)).status == 409
        assert fir.upload("file", staff(3), nonsense=1).status == 400
        assert fir.warnings() == {} and fir.source()["running"]


def test_202_is_answered_only_while_the_writes_succeed(gate, pool):
    """Both runs fail when the answer is due after 20 s. One recovers, and is then slow."""
    (lost, recovering), rows = nightly_customers(2)
    rows = rows.plus(person(4))
    gate.answer(f"PATCH {lost.root}/scim", 503)
    outage = gate.answer(f"PATCH {recovering.root}/scim", 503)
    gate.stop_at(f"POST {recovering.root}/scim")
    answers = [pool.submit(c.upload, "file", rows) for c in (lost, recovering)]
    wait_until(lambda: outage.count > 1 and time.monotonic() > outage.first_time + 23)
    assert not any(answer.done() for answer in answers)
    gate.outages.remove(outage)
    assert [answer.result().status for answer in answers] == [504, 202]
    assert lost.warnings() == FAILING
    gate.open()
    assert lost.send(rows)["state"] == "done" and lost.warnings() == {}
    wait_until(lambda: lost.active() == recovering.active() == keys(1, 3, 4))


def test_a_run_that_nobody_can_report_warns_after_five_minutes(gate, pool):
    (c,), rows = nightly_customers(1)
    stop = gate.stop_at(f"PATCH {c.root}/scim")
    pool.submit(c.upload, "file", rows)
    stop.await_arrivals()
    kill("raft", "KILL")
    down()
    for minutes, warnings in (0, {}), (5, {"source": "overdue"}):
        programs = Path(os.environ["ROLLCALL_BIN"])
        up(f"ROLLCALL_BIN={shift_programs(programs, STACK, timedelta(minutes=minutes))}")
        assert c.warnings() == warnings
        down()
