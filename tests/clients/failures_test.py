"""Both libraries against a server that fails. It also plays an issuer as strict as AD FS."""
import base64
import hmac
import json
import sqlite3
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

import rollcall_client as library

HERE = Path(__file__).resolve().parent

# By the first part of the path: the status, the body, and the error that they must cause.
FAILURES = {"silent": (0, "", "Unavailable"), "gateway": (502, "<html>", "Unavailable"),
            "portal": (200, "<html>", "Unavailable"), "empty": (200, "{}", "Unavailable"),
            "busy": (503, "{}", "Unavailable"), "token": (401, "{}", "ApiError"),
            "gone": (404, '{"reason":"no_directory"}', "Refused")}


class Handler(BaseHTTPRequestHandler):
    def answer(self, status, body):
        if status:
            self.wfile.write(f"HTTP/1.0 {status} X\r\nContent-Type: application/json\r\n"
                             f"Retry-After: 99\r\n\r\n{body}".encode())

    def do_GET(self):
        url = self.server.url
        issuer = {"issuer": url, "authorization_endpoint": url, "token_endpoint": url,
                  "scopes_supported": ["openid", "allatclaims"]}
        self.answer(*FAILURES.get(self.path.split("/")[1], (200, json.dumps(issuer)))[:2])

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Authorization"] != "Basic " + base64.b64encode(b"example:secret").decode():
            return self.answer(401, '{"error":"invalid_client"}')
        claims = {"iss": self.server.url, "aud": "example", "sub": "s1", "iat": 1, "exp": 1 << 40}
        token = ".".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=")
                         for part in ({"alg": "RS256"}, claims, ""))
        tokens = {"access_token": "a", "token_type": "bearer", "id_token": token}
        self.answer(200, json.dumps(tokens))


@pytest.fixture(scope="module")
def url() -> Iterator[str]:
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        yield server.url
        server.shutdown()


@pytest.fixture
def db() -> Iterator[sqlite3.Connection]:
    with closing(sqlite3.connect(":memory:")) as connection:
        yield connection


def _client_with_an_account(url: str, db: sqlite3.Connection) -> library.Rollcall:
    rollcall = library.Rollcall(url, "t", secret="whsec_a2V5", timeout=60,
                                create=None, end_sessions=None)
    rollcall.migrate(db)
    rollcall.adopt(db, "acme", issuer="i", provider="okta")
    rollcall.add(db, "acme", 1, issuer="i", subject="s1")
    return rollcall


@pytest.mark.parametrize("failure", FAILURES)
def test_python_admits_nobody(url, db, failure):
    rollcall = _client_with_an_account(f"{url}/{failure}", db)
    error = getattr(library, FAILURES[failure][-1])
    pytest.raises(error, rollcall.admit, db, "acme", {"iss": "i", "sub": "s1"})
    pytest.raises(error, rollcall.check, db, "acme", 1)


def test_python_refuses_a_wrong_or_old_signature(url, db):
    def deliver(key, age):
        body, sent = b'{"type":"webhook.test"}', int(time.time()) - age
        signature = base64.b64encode(hmac.digest(key, b"id.%d.%s" % (sent, body), "sha256"))
        rollcall.receive(db, body, {"Webhook-Id": "id", "Webhook-Timestamp": str(sent),
                                    "Webhook-Signature": f"v1,former v1,{signature.decode()}"})

    rollcall = _client_with_an_account(f"{url}/gone", db)
    deliver(b"key", 0)
    pytest.raises(library.BadSignature, deliver, b"other", 0)
    pytest.raises(library.BadSignature, deliver, b"key", 600)


def test_python_refuses_to_write_outside_a_transaction(url, db):
    rollcall = _client_with_an_account(f"{url}/gone", db)
    db.commit()
    db.isolation_level = None
    pytest.raises(RuntimeError, rollcall.exempt, db, "acme", 1)


@pytest.mark.needs("npm")
def test_typescript_admits_nobody(url):
    subprocess.run(["env", "DATABASE=:memory:", "node", HERE / "failures.mjs", url,
                    json.dumps(FAILURES)], check=True)
