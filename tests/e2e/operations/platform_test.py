"""The container on a PaaS: it starts as root, and shares the application's variables."""
import json
from pathlib import Path

import pytest

from entry import LOG, PORT, USER, execute, lose_volumes, make_root, refused, serving
from harness import STACK, shell
from scim import same
from waiting import wait_until
from web import CLOSE, send

pytestmark = pytest.mark.slow

SHARED = {"PORT": str(PORT + 1), "ROLLCALL_URL": "http://rollcall:8080", "ROLLCALL_TOKEN": "secret"}
PLATFORM = SHARED | {"ROLLCALL_HTTP": "PORT", "ROLLCALL_BACKUP_DIR": "/data/backups",
                     "ROLLCALL_GOOGLE_API": "http://127.0.0.1:1",
                     "ROLLCALL_ATTRIBUTES": "manager=Manager's name, size=Größe \"EU\""}


def google_key() -> str:
    return json.dumps({
        "type": "service_account", "client_id": "1", "client_email": "reader@example.org",
        "token_uri": "http://127.0.0.1:1/token", "private_key": shell("openssl genrsa 2048"),
    }, indent=2)


@pytest.mark.needs("namespaces")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_the_entry_takes_a_platforms_variables_and_volumes() -> None:
    platform = PLATFORM | {"ROLLCALL_GOOGLE_KEY": google_key()}
    make_root()
    shell("chmod 700 data")
    for port in "", "http", "65536":
        refused(platform | {"PORT": port}, "ROLLCALL_HTTP=PORT needs a port")
    refused(platform | {"ROLLCALL_GOOGLE_KEY_FILE": "/far/key"}, "only one of ROLLCALL_GOOGLE_KEY")
    for attributes in "badge,Badge", "'badge'", '"badge"':
        refused(platform | {"ROLLCALL_ATTRIBUTES": attributes}, "ROLLCALL_ATTRIBUTES")

    with serving(platform, until="backup: saved"):
        same(send(PORT + 1, "GET", "/readyz", headers=CLOSE).status, 200)
        execute(platform, "health")
        wait_until(lambda: "event=connector_up" in LOG.read_text())
        node = Path("/proc", (STACK / "data/node/raft.pid").read_text().strip())
        assert f"Uid:\t{USER}\t" in (node / "status").read_text()
        assert "PRIVATE KEY" not in (node / "environ").read_text() + LOG.read_text()
        same(shell(f"find data -mindepth 1 ! -uid {USER}"), "")

    # Root restores a file that only it can read: into a new volume, and then over that data.
    shell("install -m 600 data/backups/*.backup far/saved")
    lose_volumes()
    execute({"ROLLCALL_CLUSTER": "second"}, "restore", "/far/saved")
    assert "former data" in execute({"ROLLCALL_CLUSTER": "third"}, "restore", "/far/saved")
    with serving(SHARED | {"ROLLCALL_BACKUP_DIR": "/backups"}, until="backup: saved"):
        same(send(PORT, "GET", "/readyz", headers=CLOSE).status, 200)
        same((STACK / "data/node/cluster").read_text(), "third\n")

    # Root keeps its access to files, also if the volume's owner has no name.
    execute({}, "recover", "/far/recovered", "--accept-loss")
    same(shell(f"find data/node ! -uid {USER}"), "")
    shell("chown -R 4321 data/node")
    execute({"ROLLCALL_CLUSTER": "fourth"}, "restore", "--ignore-clock", "/far/recovered")
    same(shell("find data/node ! -uid 4321"), "")
    lose_volumes()
    execute({}, "rollcallctl", "restore", "/far/saved", "--dir", "/data/node/wal",
            "--cluster", "fifth")
    same(shell(f"find data/node ! -uid {USER}"), "")

    # A copy command finds its keys in the HOME that the operator has set.
    with serving({"HOME": "/far/home", "ROLLCALL_BACKUP_DIR": "/backups",
                  "ROLLCALL_BACKUP_COPY": "sh -c printenv"}, until="backup: copied"):
        assert "HOME=/far/home" in LOG.read_text()
