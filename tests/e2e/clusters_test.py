#!/usr/bin/python3 -B
"""deploy/examples/clusters.conf in a real nginx. The argument is the second cluster's port.

The first cluster has three nodes. The same nginx has the example of docs/proxies.md.
"""
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

from scim import FRONT, patch_body, refs, request, same, wait_until

PROXY, PORTS = FRONT + 50, {"alder-mills": FRONT, "brightwater": int(sys.argv[1])}
folder = Path(os.environ["D"], "proxy")
example = Path(os.environ["ROOT"], "deploy/examples/clusters.conf").read_text()
example = re.sub(r"10\.0\.1\.(\d):8080", lambda host: f"127.0.0.1:{FRONT + int(host[1])}", example)
example = re.sub(r"10\.0\.2\.\d:8080", f"127.0.0.1:{PORTS['brightwater']}", example)
manual = Path(os.environ["ROOT"], "docs/proxies.md").read_text()
sub_path = re.findall(r"location /directory/ {.*?}", manual, re.S)[0].replace("8080", str(FRONT))
example = example.replace("location / {", sub_path + " location / {")
temporary = " ".join(f"{kind}_temp_path {kind};"
                     for kind in ("client_body", "fastcgi", "proxy", "scgi", "uwsgi"))
folder.mkdir()
(folder / "nginx.conf").write_text(
    f"daemon off; master_process off; pid nginx.pid; events {{}} http {{ access_log off; "
    f"{temporary}\n{example.replace('listen 8080', f'listen 127.0.0.1:{PROXY}')}}}")
nginx = subprocess.Popen(["nginx", "-p", folder, "-c", "nginx.conf", "-e", "error.log"],
                         env={"PATH": os.environ["PATH"] + ":/usr/sbin"})
try:
    wait_until((folder / "nginx.pid").exists)
    bearers = {}
    for name, port in PORTS.items():
        same(request("POST", "/directories", {"name": name}, port=port).status, 201)
        token = request("POST", "/tokens", {"name": "idp", "role": "write", "directory": name},
                        port=port).json["token"]
        bearers[name] = bearer = {"Authorization": f"Bearer {token}"}
        scim = f"/directories/{name}/scim/v2"
        same(request("POST", f"{scim}/Users", {"userName": name}, bearer, PROXY).status, 201)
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
    same(request("GET", "/directory/users", port=PROXY).status, 200)
    admin = {"name": "anybody", "role": "admin"}
    same(request("POST", "/directory/tokens", admin, port=PROXY).status, 401)
    print("each directory is in its own cluster")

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
            user = {"userName": f"{part}{i}", "title": "x" * 20000}
            same(request("POST", f"{scim}/Users", user, bearer, PROXY).status, 201)
            body = patch_body(("remove", "members", refs("1")))
            same(request("PATCH", f"{scim}/Groups/g1", body, bearer, PROXY).status, 204)
    large = b'{"displayName":"large"}'.ljust(2000000)
    same(request("POST", f"{scim}/Groups", large, bearer, PROXY).status, 201)
finally:
    nginx.terminate()
    nginx.wait()
