"""The container's user can cut Redis' file, although only the volume is writable."""
import pytest

from entry import make_root, serving
from harness import shell

pytestmark = pytest.mark.slow

OPEN = {"ROLLCALL_OPEN_ACCESS": "yes"}


@pytest.mark.needs("namespaces")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_the_container_starts_and_logs_the_cut() -> None:
    make_root()
    with serving(OPEN):
        shell("""curl -sf --json '{"name":"Ann"}' 127.0.0.1:$P/users""")
    shell("truncate --no-create --size +595 data/node/redis/appendonlydir/*.incr.aof")
    with serving(OPEN, until="event=redis_file_cut"):
        assert "Ann" in shell("curl -sf 127.0.0.1:$P/users")
