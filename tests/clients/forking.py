"""Uses the Python library before and after a fork. The arguments are a URL and a token.

This is a process of its own, because a scripted server's threads use OpenSSL. If one of them held
a lock of OpenSSL at the fork, the child would wait for that lock forever.
"""

import os
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "app/clients/python"))
from rollcall_client.http.api import Api  # noqa: E402

api = Api(sys.argv[1], sys.argv[2], 60)


def echo(name):
    for path in (f"/{name}/{number}" for number in range(10)):
        assert api.request("GET", path) == {"path": path}


echo("before")
child = os.fork()
if child == 0:
    echo("child")
else:
    # The parent stays idle, because a child would also drop a connection with a pending response.
    assert os.waitpid(child, 0)[1] == 0
    echo("after")
