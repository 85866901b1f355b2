"""The command's CSV export says who is active, so that an import keeps leavers out."""
from uuid import uuid4

import pytest

from harness import shell
from scim import Directory, request, same

pytestmark = pytest.mark.cluster(nodes=1)


def _ctl(words: str, d: Directory) -> str:
    return shell(f'"$ROLLCALL_BIN/rollcallctl" {words} --directory {d.root.split("/")[-1]} '
                 '--socket "$N/raft.sock" 2>&1')


@pytest.mark.parametrize("writes, reads", [
    ("--csv", ""), ("--bom", ""), ("--csv --exact", "--exact")])
def test_a_leaver_stays_inactive_in_an_import(d, tmp_path, writes, reads):
    for number, (name, active) in enumerate([("Ann", True), (" =Bob", False), ("a;=1", False)]):
        request("POST", d.root + "/users",
                {"name": name, "email": f"u{number}@x.test", "active": active})
    file, copy = tmp_path / "users.csv", Directory(uuid4().hex)
    said = _ctl(f"export {file} {writes}", d)
    _ctl(f"import {file} {reads}", copy)
    same(request("GET", copy.root + "/users").json, request("GET", d.root + "/users").json)
    same(file.read_text("utf-8-sig").splitlines()[:2],
         ["id,name,email,active", "1,Ann,u0@x.test,true"])
    same(len(said.splitlines()), 1)
