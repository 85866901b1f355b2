"""The example follower at a mock of the feed, which serves what any release may have stored."""
import json
import os
import sqlite3
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

from scim import same

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=0)]

DATABASE = Path(os.environ["D"], "copy.db")
FOLLOWER = [Path(os.environ["ROOT"], "deploy/examples/follower.py"), DATABASE]
VALUES = ["1" * 30000, "-" + "9" * 4301, "1e999", "-1E+999", "1e-999", "0." + "3" * 9000,
          "1e" + "9" * 5000, "[" * 64 + "]" * 64, r'"\u0000\ud800\u2028\"%s"', r'{"":1,"":2}']
NAMES = {r"\uff42\uff4f": "BO", r"\uff76\uff9e": "\u30ac", r"\uffa1": "\u3131", "x²": "X²",
         r"a\u0000b": None, "007": "007"}


def user(number, name, value):
    return (f'{{"type":"User","directory":"a","id":"{number}",'
            f'"resource":{{"userName":"{name}","x":{value}}}}}')


class Feed(BaseHTTPRequestHandler):
    """Serves one page, and then ends the follower with 401."""

    def do_GET(self):
        users = [(f"v{n}", value) for n, value in enumerate(VALUES)] + [(n, 7) for n in NAMES]
        changes = ",".join(user(number, *one) for number, one in enumerate(users))
        self.send_response(401 if "since" in self.path else 200)
        self.end_headers()
        self.wfile.write(f'{{"changes":[{changes}],"next":"c","more":false}}'.encode())


def active(name):
    return json.loads(subprocess.check_output([*FOLLOWER, "ask", "a", name]))["active"]


@pytest.fixture
def feed_url():
    with HTTPServer(("127.0.0.1", 0), Feed) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_any_stored_json_is_copied(cluster, feed_url):
    said = subprocess.run([*FOLLOWER, "follow", feed_url], capture_output=True, text=True).stderr
    assert "401" in said, said
    for asked in [f"v{n}" for n in range(len(VALUES))] + list(filter(None, NAMES.values())):
        assert active(asked), asked
    same([active("x2"), active("a"), active("7")], [False] * 3)
    with sqlite3.connect(DATABASE) as db:
        same(db.execute("SELECT sum(json_valid(resource)) FROM items").fetchone(),
             [len(VALUES) + len(NAMES)])
