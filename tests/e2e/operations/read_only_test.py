"""deploy/container/entry in a root where only the volumes are writable. It needs no engine."""
import pytest

from entry import execute, lose_volumes, make_root, serving
from harness import STACK

pytestmark = pytest.mark.slow

SETTINGS = {
    "ROLLCALL_ALLOW_ROOT": "yes",
    "ROLLCALL_BACKUP_DIR": "/backups",
    "ROLLCALL_BACKUP_COPY": "bash /far/copy",
}
RESTORED = SETTINGS | {"ROLLCALL_CLUSTER": "restored"}

# An operator's script may need temporary files too: mktemp, sort and <<< each make one here.
COPY = """set -e
rm "$(mktemp)"
seq 100000 | sort --buffer-size 64k >/dev/null
cat <<<"$(seq 100000)" >/dev/null
cp "$1" /far
"""


@pytest.mark.needs("namespaces")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_the_entry_of_the_container_copies_and_restores_a_backup() -> None:
    make_root()
    (STACK / "far/copy").write_text(COPY)
    with serving(SETTINGS, until="backup: copied"):
        [copy] = STACK.glob("far/*.backup")
    lose_volumes()
    execute(RESTORED, "restore", f"/far/{copy.name}")
    with serving(RESTORED, until="backup: copied"):
        assert len(list(STACK.glob("far/*.backup"))) == 2
