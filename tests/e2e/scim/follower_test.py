"""The examples of deploy/examples, beside a provider's sync, killed leaders and their own kills."""
import json
import os
import signal
import sqlite3
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from scim import FRONT, Directory, refs, request, same
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=3)]

EXAMPLES = Path(os.environ["ROOT"], "deploy/examples")
DATABASE = Path(os.environ["D"], "copy.db")
URL = f"http://127.0.0.1:{FRONT}"


def _start(token):
    return subprocess.Popen([EXAMPLES / "follower.py", DATABASE, "follow", URL],
                            env=os.environ | {"ROLLCALL_TOKEN": token})


def _ask(directory, name):
    done = subprocess.run([EXAMPLES / "follower.py", DATABASE, "ask", directory, name],
                          capture_output=True, text=True)
    return json.loads(done.stdout) if done.returncode == 0 else done.stderr


def _served(token):
    """Returns all resources and memberships, as SCIM lists them."""
    items, members = {}, set()
    for name in (one["name"] for one in request("GET", "/directories").json):
        for kind in ("Users", "Groups"):
            page = request("GET", f"/directories/{name}/scim/v2/{kind}?count=1000",
                           headers={"Authorization": f"Bearer {token}"}).json
            assert page["totalResults"] < 1000
            for one in page.get("Resources", []):
                members |= {(name, one["id"], member["value"]) for member in one.pop("members", [])}
                one.pop("groups", None)
                del one["meta"]["location"]
                items[name, one["id"]] = one
    return items, members


def _copied():
    with sqlite3.connect(DATABASE) as db:
        rows = db.execute("SELECT directory, id, resource FROM items")
        return ({(name, key): json.loads(text) for name, key, text in rows},
                set(db.execute("SELECT * FROM members")))


def _sync(d, halfway):
    """Creates 120 users in 10 teams, and disables, moves and deletes some."""
    teams = [d.group(name=f"team {number}", externalId=f"g{number}") for number in range(10)]

    def enrol(number):
        halfway.get(number, lambda: None)()
        user, team = d.user(f"Émile{number}"), teams[number % 10]
        d.patch(team, ("Add", "members", refs(user)))
        if number % 4 == 1:
            d.patch(user, ("Replace", "active", "False"))
        elif number % 4 == 2:
            d.patch(team, ("Remove", "members", refs(user)))
            d.patch(teams[0], ("Add", "members", refs(user)))
        elif number % 4 == 3:
            d.delete(user)

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(enrol, range(120)))
    d.delete(teams[4])


def _kill_leader():
    leader = wait_until(lambda: request("GET", "/cluster").json["leader"])
    os.kill(int(Path(os.environ["D"], f"node-{leader}/raft.pid").read_text()), signal.SIGKILL)


def test_a_directory_is_copied_by_the_example_follower_while_it_and_the_leader_are_killed(cluster):
    d = Directory("acme")
    assert "not complete" in _ask("acme", "anybody")
    same(_start(d.bearer["Authorization"].split()[1]).wait(), 1)  # It is bound to one directory.
    token = request("POST", "/tokens", {"name": "app", "role": "read"}).json["token"]
    followers = [_start(token)]

    def restart(change="SELECT 1"):
        followers[-1].kill()
        followers[-1].wait()
        with sqlite3.connect(DATABASE) as db:
            db.executescript(change)
        followers.append(_start(token))

    try:
        for _ in range(2):  # The second run changes nothing.
            subprocess.run([EXAMPLES / "companies.py", URL], check=True)
        same([(one["users"], one["groups"]) for one in request("GET", "/directories").json],
             [(0, 0), (180, 5), (64, 4), (0, 0)])
        _sync(d, {30: restart, 60: _kill_leader, 90: restart})
        same(request("DELETE", "/directories/brightwater?confirm=brightwater").status, 204)
        Directory("brightwater").user("successor")
        served = _served(token)
        wait_until(lambda: _copied() == served)
        same(_ask("acme", "e\u0301MILE1"), {"active": False, "groups": ["team 1"]})
        same(_ask("acme", "Émile2"), {"active": True, "groups": ["team 0"]})
        same(_ask("acme", "Émile3"), {"active": False, "groups": []})
        same(_ask("acme", "Émile4"), {"active": True, "groups": []})
        same(_ask("alder-mills", "Émile2"), {"active": False, "groups": []})

        # The cursor of another cluster gets 410, and the copy is made anew.
        restart("UPDATE feed SET cursor = '0123456789abcdef' || substr(cursor, 17);"
                "INSERT INTO items VALUES ('acme', '9999', 'ghost', '{}')")
        wait_until(lambda: _copied() == served)
        wait_until(lambda: _ask("acme", "ghost") == {"active": False, "groups": []})
        same(followers[-1].poll(), None)
    finally:
        followers[-1].kill()
        followers[-1].wait()
