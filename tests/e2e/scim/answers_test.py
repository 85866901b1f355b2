"""The answer to a SCIM write is whole or visibly cut, and has the index of that write."""
import contextlib
import http.client
import json
import os
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

import costly
from scim import FRONT, Directory, patch_body, person, request, same
from web import PATIENCE_S

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=3, ROLLCALL_ELECTION_MS=2000)]

STACK = Path(os.environ["D"])
SHARE_WAIT_S = 2


def _begin(d: Directory, method: str, path: str, body: bytes) -> http.client.HTTPConnection:
    """Sends the header of a request to the first node, on a connection that buffers little."""
    connection = http.client.HTTPConnection("127.0.0.1", FRONT + 1)
    connection.sock = socket.socket()
    connection.sock.settimeout(PATIENCE_S)
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
    # The kernel sizes nginx's send buffer by the segment size, which is 64 KiB on loopback.
    connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1024)
    connection.sock.connect((connection.host, connection.port))
    connection.request(method, f"{d.root}/scim/v2{path}", headers=d.bearer | {
        "Content-Type": "application/json", "Content-Length": str(len(body))})
    return connection


def test_concurrent_creations_have_their_own_indexes(d: Directory) -> None:
    def create(number: int) -> None:
        headers = d.send(201, "POST", "/Users", person(str(number))).headers
        same(headers["ETag"], f'W/"{headers["Raft-Index"]}"')

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(create, range(200)))


@pytest.mark.usefixtures("cluster")
def test_no_success_in_a_burst_lacks_its_attributes() -> None:
    body = json.dumps(patch_body(("replace", "active", False))).encode()
    directories = [Directory(f"burst-{number}") for number in range(16)]
    with ThreadPoolExecutor(len(directories)) as pool:
        users = list(pool.map(lambda d: d.users(50), directories))
    writes = [(d, f"/Users/{user}?attributes=active")
              for d, ids in zip(directories, users) for user in ids]
    connections = [_begin(d, "PATCH", path, body) for d, path in writes]
    began, refused = time.monotonic(), []
    for connection in connections:
        connection.send(body)
    for write, connection in zip(writes, connections):
        response = connection.getresponse()
        # The burst is within all limits, so only a long wait on a busy machine excuses a refusal.
        if response.status == 429 and time.monotonic() - began >= SHARE_WAIT_S:
            refused.append(write)
        else:
            same([response.status, json.load(response).get("active")], [200, False])
    for d, path in refused:
        same(d.send(200, "PATCH", path, body, port=FRONT + 1).json.get("active"), False)


def test_a_revocation_leaves_no_short_list_of_members(d: Directory) -> None:
    """The answer has 4 MB, far more than the buffers hold, so the node waits amid the members."""
    count, file = 30_000, STACK / "users.ndjson"
    token = request("GET", "/tokens").json[-1]["id"]
    file.write_text('{"name":"Ann"}\n' * count)
    subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", "import", file, "--directory",
                    d.root.split("/")[-1], "--socket", STACK / "node-1/raft.sock"],
                   check=True, capture_output=True)
    body = json.dumps({"displayName": "all", "members": costly.members(count)}).encode()
    connection = _begin(d, "POST", "/Groups", body)
    connection.send(body)
    response = connection.getresponse()
    same(response.status, 201)
    same(request("DELETE", f"/tokens/{token}", port=FRONT + 1).status, 204)
    with contextlib.suppress(http.client.IncompleteRead, ConnectionError):
        raise AssertionError(f"the answer was not cut, and has {len(response.read())} bytes")
    reader = request("POST", "/tokens", {"name": "app", "role": "read"}).json["token"]
    d.bearer = {"Authorization": "Bearer " + reader}
    same(len(d.send(200, "GET", "/Groups/g1", port=FRONT + 1).json["members"]), count)
