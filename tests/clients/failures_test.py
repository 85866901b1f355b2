#!/usr/bin/python3 -B
# test: clients/admit_nobody_without_an_answer nodes=0 needs=npm
"""Both libraries against a server that fails. It also plays an issuer as strict as AD FS."""
import base64
import hmac
import json
import sqlite3
import subprocess
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from unittest import TestCase

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1] / "app/clients/python"))
import rollcall_client as library  # noqa: E402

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
        issuer = {"issuer": url, "authorization_endpoint": url, "token_endpoint": url,
                  "scopes_supported": ["openid", "allatclaims"]}
        self.answer(*FAILURES.get(self.path.split("/")[1], (200, json.dumps(issuer)))[:2])

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Authorization"] != "Basic " + base64.b64encode(b"example:secret").decode():
            return self.answer(401, '{"error":"invalid_client"}')
        claims = {"iss": url, "aud": "example", "sub": "s1", "iat": 1, "exp": 1 << 40}
        token = ".".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=")
                         for part in ({"alg": "RS256"}, claims, ""))
        tokens = {"access_token": "a", "token_type": "bearer", "id_token": token}
        self.answer(200, json.dumps(tokens))


server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
url, db = f"http://127.0.0.1:{server.server_port}", sqlite3.connect(":memory:")
raises = TestCase().assertRaises
for name, (*_, error) in FAILURES.items():
    rollcall = library.Rollcall(f"{url}/{name}", "t", secret="whsec_a2V5", timeout=60,
                                create=None, end_sessions=None)
    rollcall.migrate(db)
    rollcall.adopt(db, "acme", issuer="i", provider="okta")
    rollcall.add(db, "acme", 1, issuer="i", subject="s1")
    raises(getattr(library, error), rollcall.admit, db, "acme", {"iss": "i", "sub": "s1"})
    raises(getattr(library, error), rollcall.check, db, "acme", 1)


def deliver(key, age):
    body, sent = b'{"type":"webhook.test"}', int(time.time()) - age
    signature = base64.b64encode(hmac.digest(key, b"id.%d.%s" % (sent, body), "sha256")).decode()
    rollcall.receive(db, body, {"Webhook-Id": "id", "Webhook-Timestamp": str(sent),
                                "Webhook-Signature": f"v1,former v1,{signature}"})


deliver(b"key", 0)
raises(library.BadSignature, deliver, b"other", 0)
raises(library.BadSignature, deliver, b"key", 600)
db.commit()
db.isolation_level = None
raises(RuntimeError, rollcall.exempt, db, "acme", 1)
subprocess.run(["env", "DATABASE=:memory:", "node", HERE / "failures.mjs", url,
                json.dumps(FAILURES)], check=True)
print("passed")
