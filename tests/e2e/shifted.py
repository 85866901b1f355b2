"""Programs whose wall clock is ahead, so that a restart lets time pass for a cluster."""
import shlex
from datetime import timedelta
from pathlib import Path

SHIFTED = ("rollcall-node", "rollcall-app", "rollcall-sender")


def shift_programs(programs: Path, parent: Path, ahead: timedelta) -> Path:
    """Returns a new folder for ROLLCALL_BIN."""
    seconds = int(ahead.total_seconds())
    library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    folder = parent / f"bin-{seconds}"
    folder.mkdir()
    (folder / "rollcallctl").symlink_to(programs / "rollcallctl")
    # The connector for Google keeps the real clock, because the mock checks the times it signs.
    conditions = dict.fromkeys(SHIFTED, "true") | {"rollcall-connector": '[ "$1" = file ]'}
    for name, condition in conditions.items():
        (folder / name).write_text(f"""#!/bin/bash
if {condition}; then
    export ASAN_OPTIONS+=:verify_asan_link_order=0 LD_PRELOAD={library}
    export FAKETIME=+{seconds} FAKETIME_DONT_FAKE_MONOTONIC=1
fi
exec {shlex.quote(str(programs / name))} "$@"
""")
        (folder / name).chmod(0o755)
    return folder
