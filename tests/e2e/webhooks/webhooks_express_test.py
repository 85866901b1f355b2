"""Express, which takes bodies of 100 KB, as the receiver of large batches."""
import json
import subprocess
from http.client import HTTPConnection

import pytest

from scim import same
from webhooks import ROOT, Endpoint

pytestmark = pytest.mark.needs("npm")


def test_a_first_sync_arrives_whole(d):
    command = ["node", ROOT + "/tests/console/express.js"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as express:
        try:
            host = f"127.0.0.1:{int(express.stdout.readline())}"
            with Endpoint(f"http://{host}/", d, batch=1000, paused=True, sync=False) as endpoint:
                users = d.users(600)
                for number in range(5):
                    d.group(*users, name=f"team {number}")
                endpoint.patch(paused=False)
                endpoint.drain()
            connection = HTTPConnection(host)
            connection.request("GET", "/")
            got = json.load(connection.getresponse())
        finally:
            express.kill()
    same(sum(got["batches"], []), list(range(1, 600 + 5 * 601 + 1)))
    assert 0 < got["statuses"].count(413) < 10 and len(got["batches"]) < 60, got["statuses"]
