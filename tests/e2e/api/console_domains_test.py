"""Domains on the set-up page and in the console. tests/console/domains.js has the stories."""
import json
import subprocess
from pathlib import Path

import pytest

from dns_server import DnsServer
from webhooks import ROOT

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("browser"),
    pytest.mark.cluster(ROLLCALL_DOCTOR_INTERVAL_MS=3600000),
]

STORIES = {
    "are_verified_by_a_customer": "customerDomains",
    "are_verified_by_staff": "staffDomains",
}


@pytest.mark.parametrize("story", STORIES)
def test_domains(own_cluster: Path, dns: DnsServer, story: str) -> None:
    """A story prints a name with its records, and waits for a line once they are published."""
    command = ["node", Path(ROOT, "tests/console/stories.js"), STORIES[story]]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as browser:
        for line in browser.stdout:
            dns.set(*json.loads(line))
            print(file=browser.stdin, flush=True)
    assert browser.returncode == 0
