"""A reload of nginx succeeds only if it has taken effect. tests/installed tries the unit."""
import os
import socket
import ssl
import subprocess
from pathlib import Path

import pytest

from harness import STACK, issue, shell
from needs import ROOT
from scim import FRONT

pytestmark = pytest.mark.cluster(nodes=0, ROLLCALL_WORKERS=1)

NODE = f'2>&1 "$ROOT"/deploy/node %s --id 1 --dir $D/node-1 --http 127.0.0.1:{FRONT}'
HTTPS = ("127.0.0.1", FRONT + 1)


def test_a_reload_fails_until_nginx_can_open_its_port(own_cluster: None) -> None:
    shell("mkdir -m 700 node-1")
    issue("site", "IP:127.0.0.1")
    shell("$ROLLCALL_BIN/rollcallctl token a --role admin | tail -n 1 >node-1/tokens")
    try:
        shell(NODE % "up")
        (STACK / "node-1/tls.conf").write_text(
            f"listen 127.0.0.1:{HTTPS[1]} ssl;\n"
            f"ssl_certificate {STACK}/site.pem;\nssl_certificate_key {STACK}/site.key;\n")
        shell(NODE % "config")
        with socket.create_server(HTTPS):
            said = shell(NODE % "reload", 1)
        assert "Address already in use" in said and "systemctl restart rollcall-nginx" in said

        shell(NODE % "reload")
        assert ssl.get_server_certificate(HTTPS) == (STACK / "site.pem").read_text()

        shell(f"rm node-1/tls.conf && {NODE % 'config'} && {NODE % 'reload'}")
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(HTTPS)
    finally:
        shell(NODE % "down")


def test_the_hook_for_certbot_names_the_restart(tmp_path: Path) -> None:
    for program, code in ("rollcallctl", 0), ("systemctl", 1):
        (tmp_path / program).write_text(f"#!/bin/sh\nexit {code}\n")
        (tmp_path / program).chmod(0o755)
    conf = tmp_path / "rollcall.conf"
    conf.write_text(f"ROLLCALL_TOKENS={conf}\n")
    variables = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "RENEWED_LINEAGE": str(tmp_path)}
    done = subprocess.run([ROOT / "deploy/certbot-hook", conf], env=variables, text=True,
                          capture_output=True)
    assert done.returncode == 1 and "systemctl restart rollcall-nginx" in done.stderr
