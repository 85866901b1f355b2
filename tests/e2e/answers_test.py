#!/usr/bin/python3 -B
"""The answer to a SCIM write is whole or visibly cut, and has the index of that write."""
import contextlib
import http.client
import json
import os
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import costly
from scim import FRONT, PATIENCE_S, Directory, patch_body, request, run, same

STACK = Path(os.environ["D"])


def _begin(d: Directory, method: str, path: str, body: bytes) -> http.client.HTTPConnection:
    """Sends the header of a request to the first node."""
    connection = http.client.HTTPConnection("127.0.0.1", FRONT + 1, timeout=PATIENCE_S)
    connection.request(method, f"{d.root}/scim/v2{path}", headers=d.bearer | {
        "Content-Type": "application/json", "Content-Length": str(len(body))})
    return connection


def concurrent_creations_have_their_own_indexes(d: Directory) -> None:
    def create(number: int) -> None:
        headers = d.send(201, "POST", "/Users", {"userName": str(number)}).headers
        same(headers["ETag"], f'W/"{headers["Raft-Index"]}"')

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(create, range(200)))


def no_success_in_a_burst_lacks_its_attributes(_: Directory) -> None:
    body = json.dumps(patch_body(("replace", "active", False))).encode()
    directories = [Directory(f"burst-{number}") for number in range(16)]
    with ThreadPoolExecutor(len(directories)) as pool:
        users = list(pool.map(lambda d: d.users(50), directories))
    connections = [_begin(d, "PATCH", f"/Users/{user}?attributes=active", body)
                   for d, ids in zip(directories, users) for user in ids]
    for connection in connections:
        connection.send(body)
    responses = [connection.getresponse() for connection in connections]
    shown = {json.load(one).get("active") for one in responses if one.status == 200}
    assert shown == {False}, f"`active` was shown as {shown}"


def a_revocation_leaves_no_short_list_of_members(d: Directory) -> None:
    count, file = 30_000, STACK / "users.ndjson"
    token = request("GET", "/tokens").json[-1]["id"]
    file.write_text('{"name":"Ann"}\n' * count)
    subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", "import", file, "--directory",
                    d.root.split("/")[-1], "--socket", STACK / "node-1/raft.sock"],
                   check=True, capture_output=True)
    body = json.dumps({"displayName": "all", "members": costly.members(count)}).encode()
    connection = _begin(d, "POST", "/Groups", body)
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
    connection.send(body)
    response = connection.getresponse()
    same(response.status, 201)
    same(request("DELETE", f"/tokens/{token}").status, 204)
    with contextlib.suppress(http.client.IncompleteRead, ConnectionError):
        same(len(json.load(response)["members"]), count)


run(globals())
