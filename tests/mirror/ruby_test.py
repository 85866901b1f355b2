"""What only the Ruby file must do, because of Net::HTTP and Active Record."""
import base64
import json
import os
import socket
import ssl
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from customer import Customer
from harness import STACK
from job import ROOT, guide_block
from scim import FRONT, request
from server import new_token, url_of
from web import CLOSE, PATIENCE_S

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", [("ruby", "sqlite")], scope="module"),
]

MODELS = """
    require 'rollcall'
    require 'shop'
    class ShopRecord < ActiveRecord::Base
      self.abstract_class = true
    end
    class Login < ShopRecord
      has_many :memberships
    end
    class Membership < ShopRecord
      belongs_to :login
    end
    DATABASE = { adapter: 'sqlite3', database: ENV['SQLITE_FILE'] }
    ActiveRecord::Base.establish_connection(DATABASE)
    org, url, token = ARGV
    options = { url:, token:, logins: Shop.new, roles: %w[admin member] }
    mirror = Rollcall::LoginsMirror.new(**options, timeout: 300)
"""
# Ruby uses no proxy for loopback, so its lookup fails here. The sockets do not use that method.
REMOTE_RUN = """
    def IPSocket.getaddress(_) = raise(SocketError)
    puts mirror.catch_up(org).state
"""


def _ruby(c: Customer, script: str, url: str = "", **variables: str) -> str:
    inherited = {name: value for name, value in os.environ.items()
                 if not name.lower().endswith("_proxy")}
    command = ["ruby", "-I", ROOT / "app/clients/ruby/lib", "-I", STACK, "-e", MODELS + script,
               c.org, url or url_of(FRONT), new_token("support")]
    return subprocess.run(command, env=inherited | variables, text=True, timeout=PATIENCE_S,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout.strip()


@dataclass
class Gateway:
    """One port that serves the cluster over TLS, directly or after a CONNECT."""
    certificate: str
    address: str = ""
    connections: int = 0
    tunnels: list[str | None] = field(default_factory=list)  # the credentials of each

    def run(self, c: Customer, **variables: str) -> str:
        return _ruby(c, REMOTE_RUN, f"https://{self.address}",
                     **{"SSL_CERT_FILE": self.certificate} | variables)


@pytest.fixture
def gateway(tmp_path: Path) -> Iterator[Gateway]:
    seen, key = Gateway(str(tmp_path / "certificate")), tmp_path / "key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test",
                    "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key,
                    "-out", seen.certificate], check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(seen.certificate, key)

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def handle(self) -> None:
            seen.connections += 1
            if self.request.recv(1, socket.MSG_PEEK) == b"C":
                self.handle_one_request()
            with tls.wrap_socket(self.request, server_side=True) as self.request:
                self.setup()
                super().handle()

        def do_CONNECT(self) -> None:
            seen.tunnels.append(self.headers["Proxy-Authorization"])
            self.send_response(200)
            self.end_headers()

        def do_GET(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"] or 0))
            answer = request(self.command, self.path, json.loads(body or "null"),
                             headers={"Authorization": self.headers["Authorization"]} | CLOSE)
            self.send_response(answer.status)
            self.send_header("Content-Length", str(len(answer.body)))
            self.end_headers()
            self.wfile.write(answer.body)

        do_PUT = do_GET

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as listener:
        seen.address = f"127.0.0.1:{listener.server_port}"
        threading.Thread(target=listener.serve_forever, args=[0.01]).start()
        yield seen
        listener.shutdown()


def test_https_obeys_https_proxy_and_no_proxy(c: Customer, gateway: Gateway) -> None:
    c.begin()
    proxy = f"http://ann:a%40b+c@{gateway.address}"
    for variables, tunnels in [
        ({"https_proxy": proxy}, ["Basic " + base64.b64encode(b"ann:a@b+c").decode()]),
        ({"HTTPS_PROXY": gateway.address}, [None]),
        ({"http_proxy": proxy}, []),
        ({"https_proxy": proxy, "no_proxy": "other.example, 127.0.0.1"}, []),
        ({"https_proxy": proxy, "NO_PROXY": "*"}, []),
    ]:
        gateway.tunnels.clear()
        assert (gateway.run(c, **variables), gateway.tunnels) == ("live", tunnels), variables


def test_https_never_takes_http_proxy(c: Customer, gateway: Gateway) -> None:
    c.begin()
    variables = {"http_proxy": f"http://{gateway.address}", "SSL_CERT_FILE": gateway.certificate}
    with socket.socket() as blocked:
        blocked.bind(("127.0.0.1", 0))
        url = f"https://127.0.0.1:{blocked.getsockname()[1]}"
        assert "refused" in _ruby(c, REMOTE_RUN, url, **variables)
    assert gateway.connections == 0
    assert gateway.run(c, http_proxy="not a URL") == "live"


@contextmanager
def _refusing_proxy(status: int) -> Iterator[str]:
    class Handler(BaseHTTPRequestHandler):
        def do_CONNECT(self) -> None:
            self.send_error(status)

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as proxy:
        threading.Thread(target=proxy.serve_forever, args=[0.01]).start()
        try:
            yield url_of(proxy.server_port)
        finally:
            proxy.shutdown()


def test_a_failing_proxy_is_not_bypassed(c: Customer, gateway: Gateway) -> None:
    c.begin()
    with _refusing_proxy(403) as refusing, _refusing_proxy(502) as lost, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        for proxy, cause in [(refusing, "403"), (lost, "502"), (address, "refused"),
                             (f"socks5://{address}", "https_proxy must have the form")]:
            output = gateway.run(c, https_proxy=proxy, http_proxy=f"http://{gateway.address}")
            assert cause in output and "Rollcall::Error" in output, output
    assert gateway.connections == 0


def test_a_malformed_proxy_is_named_without_its_password(c: Customer, gateway: Gateway) -> None:
    c.begin()
    output = gateway.run(c, https_proxy=f"http://ann:top secret@{gateway.address}")
    assert "https_proxy must have the form" in output and "secret" not in output


def test_the_query_cache_misleads_neither_the_mirror_nor_its_caller(c: Customer) -> None:
    c.begin("ann")
    c.leave("ann")
    assert _ruby(c, """
        ActiveRecord::Base.cache do
          p [Shop.new.members(org).size, mirror.catch_up(org).failing, Shop.new.members(org).size]
        end
    """) == "[2, [], 1]"


@pytest.mark.parametrize("call", ["Mirror.new(url:, token:, app: Object.new)",
                                  "LoginsMirror.new(url:, token:, app: Object.new)",
                                  "LoginsMirror.new(**options, domains: false)"])
def test_a_program_with_callbacks_is_told_to_write_a_store(c: Customer, call: str) -> None:
    output = _ruby(c, f"Rollcall::{call}")
    assert '`logins`, and see "Write the store" in docs/guides/provisioning.md' in output


def test_a_store_with_a_missing_or_wrong_method_is_refused(c: Customer) -> None:
    for change in "remove_method :set_roles", "def set_roles(org, id, roles) = nil":
        output = _ruby(c, f"class Shop; {change}; end; Rollcall::LoginsMirror.new(**options)")
        assert "lacks the method `set_roles(org, id, old, new)`" in output


def test_a_role_needs_a_name(c: Customer) -> None:
    for option in "roles: ['admin', '']", "guest: nil":
        assert "empty name" in _ruby(c, f"Rollcall::LoginsMirror.new(**options.merge({option}))")


def test_the_guides_call_accepts_an_invitation(c: Customer) -> None:
    c.begin()
    invitation = f"""
        invitation = Struct.new(:org, :email, :expires, :guest, :confirmed)
                           .new(org, '{c.email("gil")}', Time.now + 300, true, false)
    """
    output = _ruby(c, invitation + guide_block("# accept.rb") + "puts result.login")
    assert c.members()["gil"] == (output, "guest")


def test_the_tables_can_be_in_a_second_database(c: Customer) -> None:
    c.begin("ann")
    c.leave("ann")
    assert _ruby(c, """
        ActiveRecord::Base.establish_connection(adapter: 'sqlite3', database: ':memory:')
        ShopRecord.establish_connection(DATABASE)
        Rollcall.base_class = 'ShopRecord'
        p mirror.catch_up(org).failing
    """) == "[]"
    assert list(c.members()) == ["owner"]


def test_a_column_that_ignores_case_gives_no_link_to_another_login(c: Customer) -> None:
    c.connect()
    c.join("ann", "bob")
    assert _ruby(c, """
        ActiveRecord::Base.connection.execute(<<~SQL)
          CREATE TEMP TABLE rollcall_links (id integer PRIMARY KEY, customer text,
            login text COLLATE NOCASE, user_id text, user_key text, state text,
            UNIQUE (customer, login))
        SQL
        class Shop
          def members(org) = %w[Ab aB].map { |id| login(org, id) }

          def login(org, id)
            email = "#{id == 'Ab' ? 'ann' : 'bob'}@#{org}.example"
            Rollcall::LoginRow.new(id:, email:, name: '', verified: true, staff: false,
                                   roles: { org => ['member'] })
          end
        end
        puts mirror.catch_up(org).failing, Rollcall::LinkRecord.pluck(:login, :user_key)
    """).splitlines()[-3:] == ["aB", "Ab", c.people["ann"].key]
