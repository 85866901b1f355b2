"""deploy/examples/clusters.conf in a real nginx.

The first cluster has three nodes. The same nginx has the example of docs/operate/install.md.
"""
import os
import re
import signal
import socket
import subprocess
from pathlib import Path

import pytest

from clusters import PROXY, proxy
from scim import FRONT, patch_body, person, refs, request, same
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=3, second=True)]

PORTS = {"alder-mills": FRONT, "brightwater": int(os.environ["SECOND_PORT"])}


@pytest.fixture
def nginx(cluster):
    manual = Path(os.environ["ROOT"], "docs/operate/install.md").read_text()
    sub_path = re.findall(r"location /directory/ {.*?}", manual, re.S)[0]
    with proxy(PORTS["brightwater"], sub_path.replace("8080", str(FRONT))):
        yield


def status_of_half_a_file(directory):
    """A proxy that buffers would wait for the rest, and write the file to its disk."""
    with socket.create_connection(("127.0.0.1", PROXY), timeout=30) as connection:
        connection.sendall(f"PUT {directory}/source/file HTTP/1.1\r\nHost: localhost\r\n"
                           "Content-Length: 2000000\r\n\r\nsalary".encode())
        return int(connection.makefile("rb").readline().split()[1])


def test_each_directory_reaches_its_cluster(nginx):
    bearers = {}
    for name, port in PORTS.items():
        same(request("POST", "/directories", {"name": name}, port=port).status, 201)
        token = request("POST", "/tokens", {"name": "idp", "role": "write", "directory": name},
                        port=port).json["token"]
        bearers[name] = bearer = {"Authorization": f"Bearer {token}"}
        scim = f"/directories/{name}/scim/v2"
        same(request("POST", f"{scim}/Users", person(name), bearer, PROXY).status, 201)
        large = {"displayName": "all", "members": refs(*["1"] * 20000)}
        same(request("POST", f"{scim}/Groups", large, bearer, PROXY).status, 201)
        feed = request("GET", f"/directories/{name}/changes?view=scim", None, bearer, PROXY).json
        same([change["type"] for change in feed["changes"]], ["User", "Group", "Member"])

    for name, port in PORTS.items():
        same({one["name"]: one["users"] for one in request("GET", "/directories", port=port).json},
             {"default": 0, name: 1})
    users = "/directories/brightwater/users"
    same(request("GET", users, None, bearers["alder-mills"], PROXY).status, 401)
    same(request("GET", users, port=PROXY).status, 401)
    for path in ("/directories", "/directories/-/changes?view=scim", "/tokens", "/users"):
        same(request("GET", path, port=PROXY).status, 404)
    astray = request("GET", "/scim/v2/Users", port=PROXY)
    assert astray.status == 404 and "/directories/{name}/scim/v2" in astray.json["detail"]
    same(request("GET", "/directory/users", port=PROXY).status, 401)
    own = "/directory/directories/alder-mills"
    same(request("GET", f"{own}/users", None, bearers["alder-mills"], PROXY).status, 200)
    same(status_of_half_a_file(own), 401)
    admin = {"name": "anybody", "role": "admin"}
    same(request("POST", "/directory/tokens", admin, port=PROXY).status, 401)

    same(request("POST", "/directories", {"name": "fir", "match": "externalId"}).status, 201)
    token = request("POST", "/tokens", {"name": "hr", "role": "write", "directory": "fir"})
    subprocess.run([os.environ["ROOT"] + "/tests/installed/send_files.sh",
                    f"http://127.0.0.1:{PROXY}/directories/fir", token.json["token"]], check=True)

    # A host first answers 503, and then refuses connections. Each body comes after its header.
    follower = request("GET", "/cluster").json["leader"] % 3 + 1
    bearer, scim = bearers["alder-mills"], "/directories/alder-mills/scim/v2"
    for part, number in (("raft", signal.SIGKILL), ("nginx", signal.SIGTERM)):
        os.kill(int(Path(os.environ["D"], f"node-{follower}/{part}.pid").read_text()), number)
        if part == "raft":
            same(request("GET", "/users", port=FRONT + follower).status, 503)
        else:
            wait_until(lambda: not Path(os.environ["D"], f"node-{follower}/nginx.pid").exists())
        for i in range(9):
            user = person(f"{part}{i}", title="x" * 20000)
            same(request("POST", f"{scim}/Users", user, bearer, PROXY).status, 201)
            body = patch_body(("remove", "members", refs("1")))
            same(request("PATCH", f"{scim}/Groups/g1", body, bearer, PROXY).status, 204)
    large = b'{"displayName":"large"}'.ljust(2000000)
    same(request("POST", f"{scim}/Groups", large, bearer, PROXY).status, 201)
