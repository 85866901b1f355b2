"""How nginx passes a customer's file: at a node, at the front of `make run`, and at front.conf."""
import json
import os
import signal
import socket
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from file_customer import FileCustomer, keys
from file_rows import SALARY, SALARY_COLUMN, csv_of, staff
from harness import STACK, shell
from scim import FRONT, request
from waiting import wait_until
from web import bearer

pytestmark = pytest.mark.cluster(nodes=0)

LIMIT = 16 << 20
FAR = FRONT + 50
at_each_edge = pytest.mark.parametrize("port", [FRONT + 1, FRONT, FAR],
                                       ids=["node", "local-front", "far-front"])
#: The workers start this script. It notes its worker, and waits while the test holds it.
CONNECTOR = """#!/bin/sh
echo $PPID >>{folder}/workers
while [ -e {folder}/hold ]; do sleep 0.05; done
exec {programs}/rollcall-connector "$@"
"""
START_FAR_FRONT = r"""here=$ROOT/deploy dir=$D/far; . "$here/parts.sh"; make_dir $dir
    edits=$(for i in 1 2 3; do echo "s|10.0.0.$i:8080|127.0.0.1:$((P + i))|"; done)
    write_edge 127.0.0.1:$((P + 50)) "$edits" "$here/nginx/front.conf" && nginx_command"""


@pytest.fixture(scope="module", autouse=True)
def edges(cluster: Path) -> Iterator[None]:
    script = STACK / "connector"
    script.write_text(CONNECTOR.format(folder=STACK, programs=os.environ["ROLLCALL_BIN"]))
    script.chmod(0o755)
    (STACK / "workers").touch()
    (STACK / "memory").mkdir()
    shell(f'ROLLCALL_CONNECTOR={script} DEPLOY_MEMORY=$D/memory "$ROOT"/deploy/local up '
          "--nodes 3 --dir $D --port $P")
    shell("DEPLOY_MEMORY=$D/memory; " + START_FAR_FRONT)
    yield
    shell("pid=$(cat far/nginx.pid) && kill $pid && tail --pid $pid -s 0.05 -f /dev/null")


def starts() -> list[int]:
    """Returns the worker of each reader that has been started."""
    return [int(line) for line in (STACK / "workers").read_text().split()]


@contextmanager
def held_readers() -> Iterator[None]:
    (STACK / "hold").touch()
    try:
        yield
    finally:
        (STACK / "hold").unlink()


def curl(c: FileCustomer, port: int, file: bytes, source: str) -> tuple[int, dict]:
    """Sends the file as the nightly job does. From the source `-`, curl sends it in chunks."""
    (STACK / "people.csv").write_bytes(file)
    said = subprocess.run(
        ["curl", "-sS", "--noproxy", "*", "--write-out", "\n%{http_code} %{content_type}",
         "-H", "Authorization: " + c.d.bearer["Authorization"], "-T", source,
         f"127.0.0.1:{port}{c.root}/source/file"],
        input=file, cwd=STACK, capture_output=True, check=True).stdout.decode()
    body, _, trailer = said.rpartition("\n")
    status, media_type = trailer.split()
    assert media_type == ("application/json" if status == "200" else "application/problem+json")
    return int(status), json.loads(body)


def file_of(size: int) -> bytes:
    """Returns a valid file of exactly this size. An unused column fills it."""
    rows = staff(1000, salary="")
    each, rest = divmod(size - len(csv_of(rows)), len(rows))
    return csv_of(staff(len(rows), salary="9" * each).edit(1, salary="9" * (each + rest)))


def begin_upload(c: FileCustomer, port: int, headers: dict[str, str],
                 size: int | None = 999_999) -> socket.socket:
    """Sends the header of a file, and asks whether the body may follow."""
    length = {"Content-Length": str(size)} if size else {"Transfer-Encoding": "chunked"}
    headers = {"Host": "localhost", "Expect": "100-continue"} | length | headers
    lines = [f"PUT {c.root}/source/file HTTP/1.1", *map(": ".join, headers.items()), "", ""]
    connection = socket.create_connection(("127.0.0.1", port), timeout=60)
    connection.sendall("\r\n".join(lines).encode())
    return connection


def new_token(c: FileCustomer) -> dict[str, str]:
    answer = request("POST", "/tokens", {"name": "job", "role": "write", "directory": c.name})
    return bearer(answer.json["token"])


def status_of(connection: socket.socket) -> int:
    return int(connection.recv(4096).split()[1])


def buffer_files() -> list[str]:
    """Returns the files in which the processes of this stack buffer a body."""
    return shell('find /proc/[0-9]*/fd -lname "$D/* (deleted)" -printf "%l\\n" 2>/dev/null; true'
                 ).splitlines()


@at_each_edge
@pytest.mark.parametrize("source", ["people.csv", "-"])
def test_curl_sends_the_nightly_file(port: int, source: str) -> None:
    c = FileCustomer()
    rows = c.begin(3).edit(2, status="Terminated")
    status, answer = curl(c, port, csv_of(rows), source)
    assert (status, answer["state"], c.active()) == (200, "done", keys(1, 3))


@at_each_edge
def test_a_file_may_have_16_mib(port: int) -> None:
    c = FileCustomer()
    assert c.preview(file_of(LIMIT), port=port)["rows"] == 1000
    for source in "people.csv", "-":
        status, problem = curl(c, port, file_of(LIMIT + 1), source)
        assert (status, problem["status"]) == (413, 413) and str(LIMIT) in problem["detail"]


@at_each_edge
def test_the_token_is_checked_before_the_body_is_sent(port: int) -> None:
    c, other = FileCustomer(), FileCustomer()
    reader = request("POST", "/tokens", {"name": "app", "role": "read", "directory": c.name})
    for headers, status in [(bearer(reader.json["token"]), 403), (other.d.bearer, 404),
                            (c.d.bearer, 100)]:
        with begin_upload(c, port, headers) as connection:
            assert status_of(connection) == status


@at_each_edge
def test_a_directory_has_four_files_under_way_and_all_are_in_the_folder_for_them(port: int) -> None:
    c = FileCustomer()
    with ExitStack() as connections:
        for _ in range(4):
            connection = connections.enter_context(begin_upload(c, port, new_token(c)))
            assert status_of(connection) == 100
            connection.sendall(b"a" * 200000)
        refused = c.upload("preview", staff(1), port=port)
        assert refused.status == 429 and "under way" in refused.json["detail"], refused
        wait_until(lambda: len(buffer_files()) == 4)
        assert {Path(file).parent for file in buffer_files()} == {STACK / "memory"}


@at_each_edge
def test_the_host_bounds_large_files_and_no_customer_or_stranger_fills_it(port: int) -> None:
    with ExitStack() as connections:
        def begin(c: FileCustomer, size: int | None, headers: dict[str, str] | None = None) -> int:
            connection = begin_upload(c, port, headers or new_token(c), size)
            return status_of(connections.enter_context(connection))

        *customers, late = (FileCustomer() for _ in range(6))
        # nginx keeps a refused request open while its body may still come.
        for number in range(10):
            stranger = {"Expect": "", "Authorization": f"{late.d.bearer['Authorization']}{number}"}
            assert begin(customers[0], LIMIT, stranger) == 401
        for c in customers:
            assert [begin(c, size) for size in (LIMIT, None, 1_000_000)] == [100, 100, 429]
        refused = late.upload("file", file_of(1_000_000), port=port)
        assert refused.status == 429 and "too many files" in refused.json["detail"], refused
        assert 5 <= int(refused.headers["Retry-After"]) <= 59
        assert late.upload("preview", file_of(999_999), port=port).status == 200
    assert late.preview(file_of(1_000_000), port=port)["rows"] == 1000


@at_each_edge
def test_a_parameter_of_4000_bytes_passes_however_it_is_encoded(port: int) -> None:
    c = FileCustomer()
    ids = ",".join(f"{'я' * 48}{number:03}" for number in range(40)) + "0"
    assert len(ids.encode()) == 4000
    assert c.preview(staff(3), port=port, same=ids)["rows"] == 3
    refused = c.upload("preview", staff(3), port=port, same="я" * 2000, other="я" * 2000)
    assert (refused.status, refused.json["status"]) == (414, 414)


@at_each_edge
def test_a_file_is_not_sent_again_when_its_worker_dies(port: int) -> None:
    c = FileCustomer()
    file = file_of(200000)
    before = len(starts())
    with ThreadPoolExecutor() as pool, held_readers():
        sent = pool.submit(c.upload, "file", file, port=port)
        os.kill(wait_until(lambda: starts()[before:])[0], signal.SIGKILL)
        wait_until(lambda: sent.done() or len(starts()) > before + 1)
    answer = sent.result()
    assert (answer.status, answer.json["status"], len(starts())) == (504, 504, before + 1)


def test_a_front_passes_over_a_node_that_is_down() -> None:
    c = FileCustomer()
    shell('"$ROOT"/deploy/node down --dir $D/node-3')
    try:
        wait_until(lambda: c.upload("preview", staff(1), port=FRONT + 1).status == 200)
        for port in [FRONT, FAR] * 3:
            assert FileCustomer().preview(file_of(200000), port=port)["rows"] == 1000
    finally:
        shell('ROLLCALL_CONNECTOR=$D/connector DEPLOY_MEMORY=$D/memory "$ROOT"/deploy/local up '
              "--dir $D")


@at_each_edge
def test_the_log_has_the_routes_and_nothing_of_a_file(port: int) -> None:
    c = FileCustomer()
    query = {"columns": f"ignore={SALARY_COLUMN}", "port": port}
    c.ask(200, "file", staff(3), confirm=c.ask(200, "preview", staff(3), **query)["plan"], **query)
    assert c.upload("file", staff(3), port=port, same=SALARY).status == 400
    log = STACK / {FRONT: ".", FRONT + 1: "node-1", FAR: "far"}[port] / "log/access.log"
    wait_until(lambda: f'"path":"{c.root}/source/file","directory":"{c.name}","status":400'
               in log.read_text())
    assert f'"request":"POST {c.root}/source/preview HTTP/1.1"' in log.read_text()
    shell(f"grep -r -e {SALARY} -e {SALARY_COLUMN} log */log", code=1)
