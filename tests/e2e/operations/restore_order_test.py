"""On installed hosts, the manual restores a backup while the old cluster still takes backups."""
import os
import re
import subprocess
import time
from pathlib import Path

from waiting import wait_until

ROOT = Path(__file__).resolve().parents[3]
NEW_ID = "b" * 12


def now() -> str:
    return time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time()))


def test_only_a_backup_after_the_switch_puts_the_new_cluster_in_doubt(tmp_path: Path) -> None:
    def run(script: str) -> str:
        return subprocess.check_output(["bash", "-ec", script], cwd=tmp_path, text=True).strip()

    def current_cluster(old_backup_time: str) -> str:
        return run(f""". '{ROOT}/deploy/backups/lineage.sh'
            backup=first/rollcall-$(predecessors_of_log wal)-1-00000001-{old_backup_time}.backup
            current_cluster $backup "$(record_of_log wal second/rollcall-{NEW_ID}-1)" '' || :""")

    run(f"'{os.environ['ROLLCALL_BIN']}/rollcallctl' restore - --dir wal.new --cluster second "
        f"--ignore-clock <'{ROOT}/tests/formats/4aa43ab5/backup'")
    restored = now()
    wait_until(lambda: now() > restored)
    last_backup = now()
    page = (ROOT / "docs/operate/restore.md").read_text()
    [switch] = re.findall(r"\n\n((?: {7}.*\n)+) +rollcallctl setup --hosts 10\.0\.0\.1", page)
    run(switch.replace("/var/lib/rollcall/", ""))
    assert current_cluster(last_backup) == NEW_ID
    assert "two clusters may have accepted writes" in current_cluster("29990101T000000Z")
