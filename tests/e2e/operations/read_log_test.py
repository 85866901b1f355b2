"""The container's logs with the setting of the recipe for one host, and without it."""
import json
import os
from pathlib import Path

import pytest

from entry import LOG, PORT, make_root, refused, serving
from harness import STACK
from waiting import wait_until
from web import CLOSE, bearer, send

pytestmark = pytest.mark.slow

TOKEN = "the-token-of-this-test"
SETTINGS = {"ROLLCALL_ADMIN_TOKEN": TOKEN}
READS = STACK / "data/node/log/reads.log"
ACME = "/directories/acme"
Requests = list[tuple[str, str, int]]

POLLS = [
    ("GET", ACME, 200),
    ("GET", f"{ACME}/access-list?limit=1000", 200),
    ("GET", f"{ACME}/events?type=user.deleted", 200),
    ("GET", f"{ACME}/users?active=false", 200),
    ("GET", f"{ACME}/access?id=0", 404),
    ("HEAD", ACME, 200),
]
OTHERS = [
    ("POST", f"{ACME}/users", 201),
    ("PUT", f"{ACME}/users/1", 200),
    ("GET", f"{ACME}/users/99", 404),
    ("GET", f"{ACME}/access", 400),
    ("GET", f"{ACME}/access/mistaken", 404),
    ("GET", "/directories/missing/access?id=0", 404),
]


def ask(requests: Requests) -> None:
    for method, path, status in requests:
        body = {"name": "acme"} if method in ("POST", "PUT") else None
        answer = send(PORT, method, path, body, bearer(TOKEN) | CLOSE)
        assert answer.status == status, (path, answer)


def require_lines(log: Path, requests: Requests) -> None:
    lines = [json.loads(line) for line in log.read_text().splitlines() if '"/directories/' in line]
    found = sorted((line["method"], line["status"]) for line in lines)
    assert found == sorted((method, status) for method, _, status in requests), lines


@pytest.mark.needs("namespaces")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_polls_stay_out_of_the_output_of_a_container() -> None:
    recipe = Path(os.environ["ROOT"], "deploy/container/one-host/.env").read_text().splitlines()
    shipped = dict(line.split("=") for line in recipe if line.startswith("ROLLCALL_READ_LOG="))
    make_root()
    refused(SETTINGS | {"ROLLCALL_READ_LOG": "maybe"}, "ROLLCALL_READ_LOG")

    with serving(SETTINGS):
        ask([("POST", "/directories", 201), *POLLS, *OTHERS])
    require_lines(LOG, POLLS + OTHERS)
    assert not READS.exists()

    with serving(SETTINGS | shipped):
        ask(POLLS + OTHERS)
    require_lines(LOG, OTHERS)
    require_lines(READS, POLLS)

    with serving(SETTINGS | shipped | {"ROLLCALL_LOG_BYTES": "20000"}):
        ask(POLLS * 10)
        wait_until(lambda: READS.with_suffix(".log.1").exists() and READS.exists())
