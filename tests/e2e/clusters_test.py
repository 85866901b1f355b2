#!/usr/bin/python3 -B
"""deploy/examples/clusters.conf in a real nginx. The argument is the second cluster's port."""
import os
import re
import subprocess
import sys
from pathlib import Path

from scim import FRONT, refs, request, same, wait_until

PROXY, PORTS = FRONT + 50, {"alder-mills": FRONT, "brightwater": int(sys.argv[1])}
folder = Path(os.environ["D"], "proxy")
example = Path(os.environ["ROOT"], "deploy/examples/clusters.conf").read_text()
for number, port in enumerate(PORTS.values(), 1):
    example = re.sub(rf"10\.0\.{number}\.\d:8080", f"127.0.0.1:{port}", example)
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
    print("each directory is in its own cluster")
finally:
    nginx.terminate()
    nginx.wait()
