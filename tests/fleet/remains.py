"""The search for erased users and for salaries, in a new backup and in all files of the stack."""
import re
from pathlib import Path

from client import Client
from directory import Directory
from file_rows import SALARY, SALARY_COLUMN
from journal import wait_until
from stack import NODES, Stack

TEXT = re.compile(rb"firm-\d+x-\d+z")  # as Directory.text makes them
HEX_TEXT = re.compile(rb"6669726d2d(?:3\d)+782d(?:3\d)+7a")
UNUSED = {SALARY, SALARY_COLUMN.lower()}  # These are only in an unused column of uploaded files.


def texts_in(path: Path) -> set[str]:
    try:
        data = path.read_bytes().lower()
    except FileNotFoundError:
        return set()
    return ({one.decode() for one in set(TEXT.findall(data))} |
            {bytes.fromhex(one.decode()).decode() for one in set(HEX_TEXT.findall(data))} |
            {one for one in UNUSED if one.encode() in data or one.encode().hex().encode() in data})


def await_renewal(node: Client) -> None:
    node.ask("GET", "/users?limit=1")  # After this read, the node has applied every erasure.
    done = {"rollcall_unswept_rows 0", "rollcall_erasure_pending 0"}
    wait_until(lambda: done <= set(node.ask("GET", "/metrics").json.splitlines()), "a renewal")


def check(stack: Stack, directories: list[Directory]) -> None:
    erased = {stem for d in directories for stem in d.erased.values()}
    for number, _ in enumerate(NODES, 1):
        await_renewal(Client(stack.port + number))
    backup = stack.folder / "last.backup"
    wait_until(lambda: stack.ctl(NODES[0], "backup", str(backup)) is not None, "a backup")
    found = {path: texts_in(path) for path in stack.folder.rglob("*") if path.is_file()}
    left = {str(path): texts & erased for path, texts in found.items() if texts & erased}
    assert not left, f"erased users are left: {left}"
    left = [str(path) for path, texts in found.items() if texts & UNUSED]
    assert not left, f"an unused column of a file is in {left}"
    present = {d.rows[user]["userName"] for d in directories for user in d.ids("user")}
    assert present <= found[backup], f"the search misses {present - found[backup]} in the backup"
    for node in NODES if erased else ():
        dump = stack.folder / node / "redis/dump.rdb"
        assert present & found[dump], f"the search finds nobody in {dump}"
