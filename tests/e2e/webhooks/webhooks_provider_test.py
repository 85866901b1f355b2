"""A provider's life cycle in four directories, while leader, sender and receiver are killed."""
import json
import os
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import scim
from scim import FRONT, NODES, Directory, await_ends_of_warnings, events, refs, same
from waiting import wait_until
from webhooks import ROOT, STACK, Endpoint, name_of, request, reserve_port

pytestmark = [pytest.mark.slow, pytest.mark.needs("npm"), pytest.mark.cluster(nodes=3)]


def _live(d, stop):
    for number in range(1_000_000):
        ann, bob = d.user(f"änn{number}"), d.user(f"bob{number}")
        group = d.group(ann, name=f"bakers{number}")
        d.patch(group, ("add", "members", refs(bob)))
        d.patch(ann, ("replace", "title", "Chef"))
        d.patch(bob, ("replace", "active", False))
        d.patch(group, ("remove", "members", refs(bob)))
        d.delete(ann)
        d.delete(group)
        if stop.wait(0.2):
            return


def _requests():
    lines = (STACK / "requests").read_text().split("\n")
    return [json.loads(line) for line in lines if line.endswith('}"}')]


def _leader():
    if all(scim.request("GET", "/readyz", port=FRONT + node).status == 200 for node in NODES):
        return request("GET", "/cluster")["leader"]


def _delivery_goes_on():
    count = len(_requests())
    wait_until(lambda: len(_requests()) > count + 50)


def _kill(part):
    pid_file = STACK / f"node-{wait_until(_leader)}/{part}.pid"
    pid = int(pid_file.read_text())
    os.kill(pid, signal.SIGKILL)
    if part == "raft":
        _delivery_goes_on()
    wait_until(lambda: subprocess.run([ROOT + "/deploy/local", "up", "--dir", STACK],
                                      capture_output=True).returncode == 0
               and int(pid_file.read_text()) != pid)
    _delivery_goes_on()


def test_the_receiver_gets_exactly_the_events(d):
    def start():
        return subprocess.Popen(["node", ROOT + "/tests/console/receiver.js", port, STACK])

    reserved, stop = reserve_port(), threading.Event()
    port = str(reserved.getsockname()[1])
    directories = [d] + [Directory(name) for name in ("acme", "globex", "initech")]
    endpoint = Endpoint(f"http://127.0.0.1:{port}/", None, sync=False)
    (STACK / "secrets").write_text(endpoint.secret + "\n")
    (STACK / "requests").touch()
    receiver, pool = start(), ThreadPoolExecutor(4)
    lives = [pool.submit(_live, one, stop) for one in directories]
    try:
        for is_rotated in False, True:
            _delivery_goes_on()
            _kill("raft")
            _kill("sender")
            receiver.kill()
            receiver.wait()
            endpoint.failure()
            receiver = start()
            if not is_rotated:
                secret = request("POST", endpoint.path + "/rotate")["secret"]
                with open(STACK / "secrets", "a") as secrets:
                    print(secret, file=secrets)
                rotated_at = scim.request("PATCH", endpoint.path, {}).headers["Raft-Index"]
        stop.set()
        for life in lives:
            life.result()
        endpoint.drain()
        await_ends_of_warnings()
        endpoint.drain()
    finally:
        stop.set()
        receiver.kill()
        receiver.wait()

    first_seen = {}
    for one in _requests():
        event = json.loads(one["body"])
        same(first_seen.setdefault(one["id"], event), event)
        assert one["verified"][0]
        assert event["index"] <= int(rotated_at) or one["verified"] == [True, True]
    assert any(event["index"] > int(rotated_at) for event in first_seen.values())
    told = {name_of(one): events(one.root)[0] for one in directories}
    same(len(first_seen), sum(map(len, told.values())))
    for name, expected in told.items():
        assert [event for event in first_seen.values() if event["directory"] == name] == expected
