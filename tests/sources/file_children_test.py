"""What the workers do with an upload: its rights, its limits, and the life of its child."""
import http.client
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from file_customer import FileCustomer, keys
from file_gate import Gate
from file_rows import SALARY, SALARY_COLUMN, csv_of, person, staff
from harness import STACK, down, up
from scim import FRONT, request
from vendor import ask, bearer, configure, fitting
from waiting import wait_until
from web import CLOSE

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=1, ROLLCALL_WORKERS=2)]

ROUTES = ["preview", "file"]
INTERRUPTED = "The last file was interrupted"


@pytest.fixture(scope="module")
def proxy(cluster):
    with Gate(cluster / "gate.sock", FRONT) as gate:
        os.environ["ROLLCALL_EDGE_SOCKET"] = str(cluster / "gate.sock")
        down()
        up()
        yield gate
        gate.shutdown()


@pytest.fixture(autouse=True)
def gate(proxy):
    yield proxy
    proxy.open()
    wait_until(lambda: not _children(), "the end of all children")


@pytest.fixture
def later(gate):
    """Sends an upload in the background, and returns a future of its answer."""
    with ThreadPoolExecutor(8) as pool:
        yield lambda c, *arguments, **query: pool.submit(c.upload, *arguments, **query)
        gate.open()


@pytest.fixture
def c(gate):
    return FileCustomer()


@contextmanager
def _restarted_with(settings):
    down()
    up(settings)
    try:
        yield
    finally:
        down()
        up()


def _workers():
    return [int(pid) for pid in Path(os.environ["N"], "app.pid").read_text().split()]


def _state_and_parent(pid):
    with suppress(OSError):
        state, parent = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[:2]
        return state, int(parent)
    return "gone", 0


def _children():
    """Returns the worker of each child of this cluster."""
    workers = _workers()
    parents = {int(pid): _state_and_parent(pid)[1] for pid in os.listdir("/proc") if pid.isdigit()}
    return {pid: parent for pid, parent in parents.items() if parent in workers}


def _queued():
    """The workers keep a copy in memory of each file that has no child yet."""
    return sum("roster" in os.path.realpath(link)
               for worker in _workers() for link in Path(f"/proc/{worker}/fd").iterdir())


def _log():
    return Path(os.environ["N"], "log", "app.log").read_text()


def _started():
    return _log().count("upload-ended") + len(_children())


def _refused(answer, status, kind, reason=None):
    assert answer.status == status, answer.json
    assert answer.headers.get_content_type() == "application/problem+json"
    assert answer.json["type"] == "/problems/" + kind and answer.json["status"] == status
    assert answer.json.get("reason") == reason
    assert ("Retry-After" in answer.headers) == (status in (429, 503))
    return fitting("Problem", answer.json)["detail"]


def _held_preview(gate, later, c, rows=3):
    stop = gate.stop_at(f"GET {c.root}/source")
    future = later(c, "preview", staff(rows))
    stop.await_arrivals()
    return future


def _held_run(gate, later, c):
    """Stops an unattended file with five joiners at its first write."""
    rows = c.begin(3).plus(*map(person, range(4, 9)))
    stop = gate.stop_at(f"POST {c.root}/scim/v2/Users")
    future = later(c, "file", rows)
    stop.await_arrivals()
    (child, worker), = _children().items()
    return rows, stop, future, child, worker


def _has_failed(c):
    source = fitting("Source", c.source())
    return (not source["running"] and source["state"] == "failing"
            and source["error"].startswith(INTERRUPTED) and c.warnings() == {"source": "failing"})


class TestRefusals:
    @pytest.fixture(autouse=True)
    def starts_no_child(self, gate):
        before = _started()
        yield
        assert _started() == before

    @pytest.mark.parametrize("route", ROUTES)
    @pytest.mark.parametrize("size", [100, 200_000])
    def test_only_a_write_token_of_the_directory_may_upload(self, c, route, size):
        file = b"x" * size
        _refused(c.upload(route, file, bearer(c.d, "read")), 403, "forbidden")
        _refused(c.upload(route, file, bearer(c.d, "setup")), 403, "forbidden")
        _refused(c.upload(route, file, bearer(None, "support")), 403, "forbidden")
        _refused(c.upload(route, file, FileCustomer().d.bearer), 404, "not-found")
        wrong = {"Authorization": c.d.bearer["Authorization"] + "x"}
        _refused(c.upload(route, file, wrong, nonsense=1), 401, "unauthorized")
        assert "always needs a token" in _refused(c.upload(route, file, {"Accept": "*/*"}), 401,
                                                  "unauthorized")

    @pytest.mark.parametrize("query, name", [
        ("colums=a", "colums"), ("every=3600&every=3600", "every"), ("same=" + "1" * 4001, "same"),
        ("columns=a%00b", "columns"), ("columns=%ff", "columns"), ("dates=%f", "dates"),
        ("preview", "preview"), ("to=x", "to"), ("every%20same=1", "every same"), ("%00=1", "?"),
        ("confirm=1", "confirm")])
    def test_a_bad_parameter_is_named(self, c, query, name):
        answer = request("POST", f"{c.root}/source/preview?{query}", csv_of(staff(3)), c.d.bearer)
        assert _refused(answer, 400, "invalid-parameter").startswith(name + ": ")

    def test_a_setting_needs_a_confirmation(self, c):
        answer = c.upload("file", staff(3), every=3600)
        assert _refused(answer, 400, "invalid-parameter").startswith("confirm: ")

    @pytest.mark.parametrize("route", ROUTES)
    def test_a_file_has_at_most_16_mib(self, c, route):
        answer = c.upload(route, b"x" * ((16 << 20) + 1))
        assert "leave out unused columns" in _refused(answer, 413, "body-too-large")

    @pytest.mark.parametrize("header, status, kind", [
        ({"Content-Encoding": "gzip"}, 415, "unsupported-media-type"),
        ({"Content-Type": "multipart/form-data; boundary=x"}, 415, "unsupported-media-type"),
        ({"Content-Range": "bytes 0-9/100"}, 400, "bad-request")])
    def test_the_body_is_the_whole_file_and_nothing_else(self, c, header, status, kind):
        _refused(c.upload("file", staff(3), c.d.bearer | header), status, kind)

    @pytest.mark.parametrize("route", ROUTES)
    def test_the_directory_must_take_files(self, c, route):
        configure(c.d, frozen=True, manager_by="email")
        missing = ask(404, "GET", c.root + "/source", headers=c.d.bearer)
        assert [missing[name] for name in ("frozen", "manager_by", "accepts_files")] == [
            True, "email", True]
        _refused(c.upload(route, staff(3)), 429, "too-many-requests", "frozen")
        configure(c.d, frozen=False, match="userName")
        assert "externalId" in _refused(c.upload(route, staff(3)), 409, "conflict", "not_run")
        configure(c.d, match="externalId")
        ask(201, "POST", c.root + "/source/runs", {"type": "ldap"}, c.d.bearer)
        _refused(c.upload(route, staff(3)), 409, "conflict", "other_source")
        assert c.source()["running"] and c.source()["frozen"] is False


class TestLimits:
    def test_the_default_directory_takes_files_without_a_prefix(self):
        token, file = bearer(None, "write"), csv_of(staff(3))
        ask(200, "PATCH", "/directories/default", {"match": "externalId"})
        plan = ask(200, "POST", "/source/preview", file, token)["plan"]
        assert ask(200, "PUT", f"/source/file?confirm={plan}", file, token)["state"] == "done"
        assert len(ask(200, "GET", "/users")) == 3

    def test_the_errors_of_a_child_are_problem_documents(self, c):
        _refused(c.upload("preview", "name\nAnn\n"), 422, "invalid-body", "unreadable")
        _refused(c.upload("file", staff(3)), 409, "conflict", "first_file")
        assert c.upload("preview", staff(3), same="1" * 4000).status == 200

    @pytest.mark.parametrize("route, query, status", [
        ("preview", {}, 200), ("file", {"confirm": "0" * 32}, 409), ("file", {}, 409)])
    def test_uploads_that_begin_no_run_take_turns(self, c, route, query, status):
        """A repeated request id must not bring back an earlier admission."""
        headers = c.d.bearer | {"Rollcall-Request-Id": "7" * 32}
        statuses = []

        def is_limited():
            statuses.append((answer := c.upload(route, staff(3), headers, **query)).status)
            return answer if answer.status == 429 else None

        answer = wait_until(is_limited, pause_s=0)
        assert "too many runs" in _refused(answer, 429, "too-many-requests")
        assert len(statuses) > 20 and set(statuses[:-1]) == {status}
        ask(404, "GET", c.root + "/source")
        records = ask(200, "GET", f"/audit?directory={c.name}")["records"]
        assert not [one for one in records if one["action"].startswith("source.")]

    def test_a_directory_and_the_host_have_few_children(self, gate, later, c):
        others = [FileCustomer() for _ in range(4)]
        held = [_held_preview(gate, later, c)]
        for route in ROUTES * 4:  # These reach either worker.
            answer = c.upload(route, staff(3))
            assert "this directory" in _refused(answer, 429, "too-many-requests", "busy")
            assert answer.headers["Retry-After"] == "5" or route == "file"
        stops = [gate.stop_at(f"GET {other.root}/source") for other in others]
        held += [later(other, "preview", staff(3)) for other in others]
        wait_until(lambda: _queued() == 2 and sum(stop.arrivals for stop in stops) == 2)
        assert len(_children()) == 3  # one for each worker, and one more for small files
        bystander = FileCustomer()
        bystander.d.shows(bystander.d.user(externalId="1", title="Baker"), title="Baker")
        gate.open()
        assert [future.result().status for future in held] == [200] * 5
        assert [c.upload("preview", staff(3)).status for _ in range(10)] == [200] * 10

    def test_a_large_file_does_not_block_its_own_large_group(self, gate, later, c):
        """The worker takes one large body of a directory at a time."""
        headers = c.d.bearer | {"Content-Type": "application/scim+json"}
        group = {"displayName": "all", "members": [{"value": str(n)} for n in range(1, 9000)]}
        with _restarted_with("ROLLCALL_WORKERS=1"):
            future = _held_preview(gate, later, c, rows=2000)
            status = request("POST", c.root + "/scim/v2/Groups", group, headers).status
            gate.open()
            assert [status, future.result().status] == [201, 200]

    def test_the_operator_sets_the_number_of_children(self, gate, later, c):
        with _restarted_with("ROLLCALL_FILE_READERS=1"):
            held = [_held_preview(gate, later, one) for one in (c, FileCustomer())]
            held.append(later(FileCustomer(), "preview", staff(3)))
            wait_until(lambda: _queued() == 1)
            assert len(_children()) == 2
            gate.open()
            assert [future.result().status for future in held] == [200] * 3

    @pytest.mark.parametrize("setting", ["ROLLCALL_CONNECTOR", "ROLLCALL_EDGE_SOCKET"])
    def test_without_a_setting_no_file_is_accepted(self, c, setting):
        with _restarted_with(f"{setting}="):
            for route in ROUTES:
                assert setting in _refused(c.upload(route, staff(3)), 501, "not-configured")
            assert ask(404, "GET", c.root + "/source")["accepts_files"] is False

    def test_a_wrong_program_costs_neither_memory_nor_a_slot(self, c):
        program = STACK / "wrong-connector"
        with _restarted_with(f"ROLLCALL_CONNECTOR={program}"):
            assert "cannot be started" in _refused(c.upload("preview", "x"), 503, "unavailable")
            for command in "exec /usr/bin/yes 200", "printf '200{\"a\":'", "printf '200[1]'", ":":
                program.write_text(f"#!/bin/sh\n{command}\n")
                program.chmod(0o700)
                _refused(c.upload("preview", "x"), 504, "outcome-unknown")
            assert "its output is too long" in _log()


class TestLives:
    def test_a_child_shows_no_token_and_inherits_nothing(self, gate, later, c):
        rows, _, future, child, worker = _held_run(gate, later, c)
        secret = c.d.bearer["Authorization"].split()[1]
        assert Path(f"/proc/{child}/environ").read_bytes() == b""
        assert secret not in Path(f"/proc/{child}/cmdline").read_text()

        def descriptors(pid):
            found = set()
            for link in Path(f"/proc/{pid}/fd").iterdir():
                with suppress(FileNotFoundError):
                    found.add(os.readlink(link))
            return {name for name in found if not name.startswith(("anon_inode:", "/dev/null"))}

        assert descriptors(child) & descriptors(worker) <= {os.readlink(f"/proc/{worker}/fd/2")}
        assert not [name for name in descriptors(worker) if "roster" in name]
        gate.open()
        assert fitting("FileResult", future.result().json)["state"] == "done"
        c.upload("preview", csv_of(rows).replace(b"Employee ID", SALARY.encode()))
        assert not [word for word in (secret, SALARY, SALARY_COLUMN) if word in _log()]

    def test_a_killed_child_is_a_failed_run(self, gate, later, c):
        rows, _, future, child, _ = _held_run(gate, later, c)
        os.kill(child, signal.SIGKILL)
        _refused(future.result(), 504, "outcome-unknown")
        assert _has_failed(c)
        gate.open()
        assert c.upload("file", rows).json["state"] == "done"
        assert c.active() == keys(*range(1, 9)) and c.warnings() == {}

    def test_a_child_that_dies_after_its_202_is_a_failed_run(self, gate, later, c):
        _, stop, future, child, _ = _held_run(gate, later, c)
        while not future.done() and stop.arrivals < 5:
            time.sleep(7)  # The child answers after 20 s, and gives up a request after a while.
            stop.let_one_through()
            stop.await_arrivals(stop.passes + 1)
        assert [future.result().status, c.source()["running"]] == [202, True]
        assert fitting("FileResult", future.result().json)["state"] == "running"
        _refused(c.upload("preview", staff(3)), 429, "too-many-requests", "busy")
        os.kill(child, signal.SIGKILL)
        wait_until(lambda: _has_failed(c))

    def test_a_killed_worker_takes_its_child_and_frees_its_slot(self, gate, later, c):
        rows, _, future, child, worker = _held_run(gate, later, c)
        os.kill(worker, signal.SIGKILL)
        assert future.result().status == 504
        wait_until(lambda: _state_and_parent(child)[0] in ("gone", "Z"))
        gate.open()
        assert c.upload("file", rows).status == 200
        assert c.active() == keys(*range(1, 9))

    def test_a_stopping_worker_ends_and_reports_its_run(self, gate, later, c):
        _, _, future, child, worker = _held_run(gate, later, c)
        os.kill(worker, signal.SIGTERM)
        _refused(future.result(), 504, "outcome-unknown")
        assert _has_failed(c) and _state_and_parent(child)[0] == "gone"
        wait_until(lambda: worker not in _workers())
        assert "stop-overtime" not in _log()

    def test_a_run_goes_on_without_its_client(self, gate, c):
        rows = c.begin(3).plus(person(4))
        stop = gate.stop_at(f"POST {c.root}/scim/v2/Users")
        connection = http.client.HTTPConnection("127.0.0.1", FRONT)
        connection.request("PUT", f"{c.root}/source/file", csv_of(rows), c.d.bearer)
        stop.await_arrivals()
        connection.close()
        gate.open()
        wait_until(lambda: not c.source()["running"])
        assert c.active() == keys(1, 2, 3, 4) and c.source()["state"] == "ok"


class TestTokensOfThePage:
    """The set-up page creates a short-lived token for each request."""

    @staticmethod
    def _attention(c):
        """Returns the warnings and the marks, after the workers have sent their notes."""
        for _ in range(8):  # Each worker sends its notes together.
            witness = FileCustomer()
            witness.d.send(400, "POST", "/Users", {}, CLOSE)
            wait_until(lambda: ask(200, "GET", witness.root + "/refusals"))
        listed, = ask(200, "GET", f"/directories?search={c.name}&limit=1")
        return [one["kind"] for one in listed["warnings"]], listed["marks"]

    @staticmethod
    def _revoke_all(c):
        for token in ask(200, "GET", f"/tokens?directory={c.name}"):
            ask(204, "DELETE", f"/tokens/{token['id']}")

    def test_a_preview_is_no_request_of_a_provider(self, c):
        c.preview(staff(3))
        assert self._attention(c) == ([], ["never_connected"])

    def test_neither_a_revoked_nor_a_forgotten_token_is_a_problem(self, c):
        rows = c.begin(3)
        self._revoke_all(c)
        assert self._attention(c) == ([], [])
        end = datetime.now(UTC) + timedelta(seconds=5)
        c.upload("file", rows, bearer(c.d, "write", expires=end.isoformat()))
        wait_until(lambda: datetime.now(UTC) > end)
        assert self._attention(c) == ([], [])

    def test_the_token_of_a_nightly_job_is_watched(self, c):
        rows = c.begin(3)
        self._revoke_all(c)
        end = datetime.now(UTC) + timedelta(days=2)
        assert c.upload("file", rows, bearer(c.d, "write", expires=end.isoformat())).status == 200
        assert self._attention(c) == ([], ["token_expires_soon"])
