"""The default of `match` travels in the command, so nodes of both releases agree on it."""
import pytest

from harness import shell
from needs import LAST_PROGRAMS, LAST_TREE
from scim import FRONT, person, request, same
from vendor import ask
from waiting import wait_until
from web import CLOSE, bearer

OLD_DEPLOY = f"ROLLCALL_BIN={LAST_PROGRAMS} {LAST_TREE}/deploy"
NEW_HOST, OLD_HOST = FRONT + 1, FRONT + 2


@pytest.mark.needs("last_release")
@pytest.mark.cluster(nodes=0)
def test_a_stored_directory_keeps_its_setting_and_a_new_one_has_the_default(own_cluster):
    shell(f"{OLD_DEPLOY}/local up --nodes 2 --dir $D --port $P")
    ask(201, "POST", "/directories", {"name": "stored"}, CLOSE)
    members = ",".join(f"{n}=127.0.0.1:{FRONT + 100 + n}" for n in (1, 2))
    shell(f"{OLD_DEPLOY}/node down --dir $D/node-1 && "
          f'"$ROOT"/deploy/node up --id 1 --dir $D/node-1 --cluster {members} '
          f"--http 127.0.0.1:{NEW_HOST} --raft 127.0.0.1:{FRONT + 101}")
    wait_until(lambda: request("GET", "/users", None, CLOSE, NEW_HOST).status == 200)
    shell('"$ROLLCALL_BIN"/rollcallctl directory add new --socket $D/node-1/raft.sock')

    for name, match, status in ("stored", "userName", 201), ("new", "externalId", 400):
        token = {"name": "idp", "role": "write", "directory": name}
        provider = bearer(ask(201, "POST", "/tokens", token, CLOSE, OLD_HOST)["token"]) | CLOSE
        for port in NEW_HOST, OLD_HOST:
            root = f"/directories/{name}"
            same(ask(200, "GET", root, None, CLOSE, port)["match"], match)
            ask(status, "POST", root + "/scim/v2/Users", person(f"at-{port}", externalId=None),
                provider, port)
