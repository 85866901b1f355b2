"""Types the two requests of "After a restore" in docs/operate/restore.md."""
import pytest

from harness import down, shell
from hosts import block
from webhooks import Receiver, request

SOURCE = "/directories/acme/source"


def restore() -> None:
    shell('"$ROLLCALL_BIN"/rollcallctl backup saved --socket $N/raft.sock')
    down()
    shell("rm -r $N nodes && mkdir -m 700 $N")
    shell('"$ROLLCALL_BIN"/rollcallctl restore saved --dir $N/wal --cluster second')
    shell('"$ROOT"/deploy/local up --dir $D --nodes 1')


@pytest.mark.usefixtures("own_cluster")
def test_the_printed_requests_resume_a_source_and_an_endpoint() -> None:
    request("POST", "/directories", {"name": "acme", "match": "externalId", "live": False}, 201)
    request("POST", SOURCE + "/runs", {"type": "ldap"}, 201)
    endpoint = request("POST", "/webhooks", {"url": Receiver().url}, 201)["id"]
    token = request("POST", "/tokens", {"name": "operator", "role": "admin"}, 201)["token"]
    restore()
    for printed, path in (("/directories/NAME/source", SOURCE),
                          ("/webhooks/ID", f"/webhooks/{endpoint}")):
        assert request("GET", path)["paused"]
        command = block("restore", printed).replace("docker compose exec rollcall ", "")
        shell(command.replace(":8080" + printed, ":$P" + path).replace("TOKEN", token).strip())
        assert not request("GET", path).get("paused")
