"""deploy/site beside an operator's settings, and the edge under a recent nginx.

These tests need no cluster: a stand-in answers for the workers.
"""
import os
import re
import shutil
import socket
import struct
import subprocess
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from socketserver import StreamRequestHandler, ThreadingUnixStreamServer
from threading import Thread

import pytest

from waiting import wait_until
from web import CLOSE, send

pytestmark = pytest.mark.slow

ROOT = Path(__file__).resolve().parents[3]
PORT = int(os.environ["P"])
INCLUDE = "include site/server.conf;"
#: The default group of the recent nginx does not exist on Debian.
USER = "user nobody nogroup;"
FCGI_END_REQUEST, FCGI_STDIN, FCGI_STDOUT = 3, 5, 6
RECORD = struct.Struct("!BBHHBx")


class Worker(StreamRequestHandler):
    """Answers a FastCGI request, with 12 KB of headers if its URI has `cookies`."""

    def handle(self):
        request, kind, length = b"", None, None
        while (kind, length) != (FCGI_STDIN, 0):
            _, kind, _, length, padding = RECORD.unpack(self.rfile.read(RECORD.size))
            request += self.rfile.read(length + padding)
        self.server.requests.append(request)
        cookie = b"a" * (12000 if b"cookies" in request else 1)
        answer = b"Set-Cookie: a=%s\r\n\r\nAlice" % cookie
        records = [(FCGI_STDOUT, answer), (FCGI_STDOUT, b""), (FCGI_END_REQUEST, bytes(8))]
        self.wfile.write(b"".join(RECORD.pack(1, kind, 1, len(data), 0) + data
                                  for kind, data in records))


class Node(BaseHTTPRequestHandler):
    """Answers with the number of requests that the connection has carried."""
    protocol_version = "HTTP/1.1"
    count = 0

    def do_GET(self):
        self.count += 1
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n%d" % self.count)


@contextmanager
def serving(server):
    server.requests = []
    Thread(target=server.serve_forever, args=[0.01]).start()
    with server:
        try:
            yield server
        finally:
            server.shutdown()


def is_listening():
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", PORT)) == 0


@contextmanager
def running():
    """Runs nginx.conf, and yields the requests that reach the workers."""
    command = ["nginx", "-e", "stderr", "-c", Path("nginx.conf").resolve(),
               "-g", "daemon off; master_process off;"]
    with serving(ThreadingUnixStreamServer("app.sock", Worker)) as workers:
        with subprocess.Popen(command) as nginx:
            try:
                wait_until(lambda: nginx.poll() is not None or is_listening())
                assert nginx.poll() is None, "nginx refuses the configuration"
                yield workers.requests
            finally:
                nginx.kill()


def configure(http="", server="", has_site=True):
    here = Path.cwd()
    folders = "".join(f"{kind}_temp_path {here}/{kind};"
                      for kind in ["client_body", "fastcgi", "proxy", "scgi", "uwsgi"])
    site = f"include site/http.conf; server {{ listen 127.0.0.1:{PORT}; {INCLUDE} {server} }}"
    Path("nginx.conf").write_text(f"""{USER} pid {here}/pid; error_log stderr; events {{}}
        http {{ {folders} access_log off; variables_hash_bucket_size 128;
            {http}
            {site if has_site else ""}
        }}""")


def run_site(**variables):
    return subprocess.run([ROOT / "deploy/site", "site", Path("app.sock").resolve()], text=True,
                          env=os.environ | {"ROLLCALL_NGINX_CONF": "nginx.conf"} | variables,
                          stderr=subprocess.PIPE)


def write_site(**blocks):
    configure(**blocks)
    done = run_site()
    assert (done.returncode, done.stderr) == (0, "")


def get(path):
    return send(PORT, "GET", path, headers=CLOSE)


def own_location(path, settings=""):
    """Its own error_page keeps Rollcall's second try from hiding a failure."""
    return f"""location = {path} {{ {settings} fastcgi_keep_conn off; fastcgi_param OWN {path};
        error_page 404 /; fastcgi_pass unix:{Path.cwd()}/app.sock; }}"""


def server_block():
    return Path("site/server.conf").read_text().split("\nlocation ")[0]


@pytest.fixture(autouse=True)
def folder(tmp_path_factory, monkeypatch):
    monkeypatch.chdir(tmp_path_factory.mktemp("site"))
    monkeypatch.setenv("PATH", f"{Path.cwd()}:{os.environ['PATH']}:/usr/sbin")
    monkeypatch.setenv("DEPLOY_MEMORY", f"{Path.cwd()}/memory")


def rename_directives(**names):
    """Puts a copy of nginx on the PATH with these directives renamed. Each keeps its length."""
    program = Path(shutil.which("nginx")).read_bytes()
    for old, new in names.items():
        program = program.replace(f"{old}\0".encode(), f"{new}\0".encode())
    Path("nginx").write_bytes(program)
    Path("nginx").chmod(0o755)


def test_the_server_block_keeps_its_mirror_filter_dry_run_and_large_headers():
    write_site(
        http=f"""sub_filter '<html' '<mallory'; limit_req_zone $host zone=own:1m rate=1r/m;
            fastcgi_buffers 8 128k; fastcgi_busy_buffers_size 256k;
            server {{ listen 127.0.0.1:{PORT + 1};
                fastcgi_buffer_size 4k; fastcgi_buffers 128 4k; fastcgi_temp_file_write_size 4k; }}
            """,
        server=f"""mirror /copy; sub_filter '<main' 'Notice<main';
            limit_req zone=own; limit_req_dry_run on; limit_conn_dry_run on;
            {own_location("/copy")} {own_location("/cookies")}""")
    assert "dry_run" not in Path("site/server.conf").read_text()
    with running() as requests:
        assert send(PORT, "POST", "/users", {"name": "Ann"}, CLOSE).status == 200
        wait_until(lambda: any(b"/copy" in seen and b"Ann" in seen for seen in requests))
        page = get("/setup/").body
        assert b"Notice<main" in page and b"mallory" not in page
        assert get("/cookies").status == 200


def test_the_site_fits_the_http_block_before_it_is_included():
    http = "fastcgi_busy_buffers_size\n'8K'; # fastcgi_temp_file_write_size 4k;"
    write_site(http=http, has_site=False)
    assert "fastcgi_buffer_size 8k;" in server_block()
    configure(http=f"sub_filter '<html' '<mallory'; {http}")
    with running():
        assert b"<html" in get("/setup/").body
        assert get("/users?cookies").status == 200


def test_another_run_resolves_a_conflict_that_was_added_later():
    write_site(has_site=False)
    assert "fastcgi_buffer_size 16k;" in server_block()
    write_site(server=own_location("/own", "fastcgi_buffers 4 4k;"))
    with running():
        assert get("/own").status == 200


def test_missing_modules_are_named_if_the_site_uses_them():
    configure(has_site=False)
    rename_directives(auth_request="AUTH_REQUEST", set_real_ip_from="SET_REAL_IP_FROM")
    done = run_site()
    assert done.returncode == 1 and "lacks ngx_http_auth_request_module." in done.stderr
    assert "_module, ngx_http_realip_module." in run_site(ROLLCALL_PROXIES="127.0.0.2").stderr
    assert not Path("site").exists()


def test_a_missing_configuration_is_named():
    done = run_site(ROLLCALL_NGINX_CONF="absent.conf")
    assert done.returncode == 1 and "ROLLCALL_NGINX_CONF: absent.conf" in done.stderr


def test_a_broken_configuration_gets_the_files_and_a_warning():
    configure(http="misspelt on;")
    done = run_site()
    assert done.returncode == 0 and '"nginx -t" fails' in done.stderr
    assert "fastcgi_buffer_size 16k;" in server_block()


def test_the_warning_of_an_unreadable_configuration_has_a_remedy_that_works():
    configure(http="fastcgi_busy_buffers_size 8k; include private.conf;")
    done = run_site()
    assert done.returncode == 0 and "fastcgi_buffer_size 16k;" in server_block()
    for words in "private.conf", '"fastcgi_buffer_size 16k"', "run this again as root":
        assert words in done.stderr
    Path("private.conf").touch()
    assert run_site().stderr == "" and "fastcgi_buffer_size 8k;" in server_block()
    with running():
        assert get("/users?cookies").status == 200


def test_the_files_have_the_lines_that_a_recent_nginx_needs():
    configure(has_site=False)
    rename_directives(proxy_force_ranges="add_header_inherit")
    assert run_site().returncode == 0
    assert "add_header_inherit on;" in server_block()
    front = (ROOT / "deploy/nginx/front.conf").read_text()
    assert re.search(r"upstream fresh \{[^}]*keepalive_requests 1;", front)


@pytest.mark.needs("nginx")
class TestRecentNginx:
    @pytest.fixture(autouse=True)
    def recent(self, folder):
        Path("nginx").symlink_to(ROOT / "build/nginx/sbin/nginx")

    @pytest.mark.parametrize("block, mode", [("http", "merge"), ("server", "merge"),
                                             ("server", "off")])
    def test_each_answer_has_its_own_security_policy(self, block, mode):
        blocks = {"http": "add_header Shop yes;", "server": "add_header Own yes;"}
        blocks[block] += f"add_header_inherit {mode};"
        write_site(**blocks)
        with running():
            answers = {path: get(path) for path in ["/setup/", "/console/", "/users"]}
        for path, answer in answers.items():
            is_api = path == "/users"
            [policy] = answer.headers.get_all("Content-Security-Policy")
            assert policy.startswith("default-src 'none'" if is_api else "default-src 'self'")
            assert ("Own" in answer.headers) == is_api
            assert ("Shop" in answer.headers) == (is_api and (block, mode) == ("server", "merge"))

    def test_the_front_reuses_connections_except_for_since_now(self):
        Path("tmp").mkdir()
        Path("log").mkdir()
        subprocess.run(["bash", "-c", f"""here=$0/deploy dir=$PWD; . "$here/parts.sh"
            write_edge 127.0.0.1:{PORT} 's/server 10[.0-9:]*/server 127.0.0.1:{PORT + 1}/' \
                "$here/nginx/front.conf" && echo '{USER}' >>nginx.conf""", ROOT], check=True)
        with serving(ThreadingHTTPServer(("127.0.0.1", PORT + 1), Node)), running():
            assert [get("/changes?since=now").body for _ in range(3)] == [b"1", b"1", b"1"]
            assert [get("/users").body for _ in range(3)] == [b"1", b"2", b"3"]
