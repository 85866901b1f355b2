"""Takes settings and commands from the doctor's own text, in the read-only root of entry.py."""
import json
import re

import pytest

from entry import PORT, USER, execute, make_root, serving
from harness import shell
from waiting import wait_until
from web import CLOSE, send

pytestmark = pytest.mark.slow

variables = {
    "ROLLCALL_SOCKET": "/data/node/raft.sock",
    "ROLLCALL_DOCTOR_INTERVAL_MS": "100",
    "ROLLCALL_DOCTOR_IGNORE": "disk",
}


def status() -> int:
    return send(PORT, "GET", "/doctor", headers=CLOSE).status


def remedies() -> dict[str, str]:
    report = json.loads(execute(variables, "sh", "-c", "rollcallctl doctor --json || true"))
    return {one["kind"]: one["remedy"] for one in report["checks"] if one["state"] == "problem"}


def advice(kind: str, pattern: str) -> str:
    remedy = wait_until(lambda: remedies().get(kind))
    assert status() == 503
    return re.findall(pattern, remedy)[0]


@pytest.mark.needs("namespaces")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_has_remedies_that_work_in_a_container() -> None:
    make_root()
    with serving(variables):
        assert send(PORT, "GET", "/cluster", headers=CLOSE).status == 401
        said = execute(variables, "sh", "-c", "! rollcallctl setup --token 2>&1")
        assert "ROLLCALL_ADMIN_TOKEN" in said and "rc_" not in said, said
        variables["ROLLCALL_BACKUP_DIR"] = advice("backups_off", r"ROLLCALL_BACKUP_DIR=([\w/]+)")
    assert "docker exec" in remedies()["node"]

    variables["ROLLCALL_BACKUP_COPY"] = "cp -t /far"
    with serving(variables, until="the next run tries again"):
        verb = advice("backup_uncopied", r"`rollcall-container (\w+)`")
        shell(f"chown {USER} far")
        execute(variables, verb)
        wait_until(lambda: status() == 200)
        text = execute(variables, "rollcallctl", "doctor")
        assert "ok        http\nok        settings\nok        tokens\n" in text, text
