"""The set-up page and the console load behind the manual's balancer while the hosts differ."""
import os
import re
import subprocess
import textwrap
from contextlib import suppress
from pathlib import Path

import pytest

from harness import STACK, shell
from needs import LAST_PROGRAMS, LAST_TREE
from scim import FRONT, request, same
from waiting import wait_until
from web import CLOSE

pytestmark = pytest.mark.slow

ROOT = Path(os.environ["ROOT"])
BALANCER = FRONT + 4
OLD_DEPLOY = f"ROLLCALL_BIN={LAST_PROGRAMS} {LAST_TREE}/deploy"


def upgrade(host: int) -> None:
    members = ",".join(f"{n}=127.0.0.1:{FRONT + 100 + n}" for n in (1, 2, 3))
    shell(f"{OLD_DEPLOY}/node down --dir $D/node-{host} && "
          f'"$ROOT"/deploy/node up --trial --id {host} --dir $D/node-{host} --cluster {members} '
          f"--http 127.0.0.1:{FRONT + host} --raft 127.0.0.1:{FRONT + 100 + host}")


def is_ready(port: int) -> bool:
    with suppress(OSError):
        return request("GET", "/readyz", headers=CLOSE, port=port).status == 200
    return False


def load_pages() -> None:
    page = (ROOT / "docs/operate/monitoring.md").read_text()
    text = textwrap.dedent(re.search(r"^    listen rollcall\n(    .*\n)+", page, re.M)[0])
    text = re.sub(r"bind .*", f"bind 127.0.0.1:{BALANCER}", text)
    text = re.sub(r"10\.0\.0\.(\d):8080", lambda host: f"127.0.0.1:{FRONT + int(host[1])}", text)
    # On a busy machine, a slow check would take a host out, and so change the release of the pages.
    (STACK / "haproxy.cfg").write_text(text.replace("check inter 1s fall 2 rise 3", "weight 1"))
    wait_until(lambda: all(is_ready(FRONT + host) for host in (1, 2, 3)))
    command = ["/usr/sbin/haproxy", "-db", "-n", "100", "-f", STACK / "haproxy.cfg"]
    with subprocess.Popen(command) as balancer:
        try:
            wait_until(lambda: is_ready(BALANCER))
            subprocess.run(["node", ROOT / "tests/console/stories.js", "mixedReleases"], check=True,
                           env=os.environ | {"BALANCER": str(BALANCER)})
        finally:
            balancer.terminate()


@pytest.mark.needs("browser", "last_release")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_the_pages_of_either_release_load() -> None:
    shell(f"{OLD_DEPLOY}/local up --nodes 3 --dir $D --port $P")
    same(request("POST", "/directories", {"name": "acme"}, CLOSE).status, 201)
    for host in 2, 1:
        upgrade(host)
        load_pages()
