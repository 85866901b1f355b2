"""Import tells managers that are numeric external IDs from managers that are ids."""
import json
import os
import subprocess

import pytest

from scim import ENTERPRISE, USER, Directory, request, same

pytestmark = pytest.mark.cluster(nodes=1)


@pytest.fixture(autouse=True)
def _in_own_folder(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def _ctl(d, *words, code=0):
    done = subprocess.run(
        [os.environ["ROLLCALL_BIN"] + "/rollcallctl", *words, "--directory", d.root.split("/")[-1],
         "--socket", os.environ["D"] + "/node-1/raft.sock"], text=True, capture_output=True)
    assert done.returncode == code, done.stderr
    return done.stderr


def _row(name, old_id, external_id=None, manager=None, **others):
    row = {"schemas": [USER], "userName": name, "id": old_id, "externalId": external_id}
    return row | ({ENTERPRISE: {"manager": {"value": manager}}} if manager else {}) | others


def _file(*rows, name="users.ndjson"):
    with open(name, "w") as out:
        out.writelines(json.dumps(row) + "\n" for row in rows)
    return name


def _managers(d, by="externalId"):
    """Returns the value and the resolved userName of each manager, in the order of the users."""
    users = request("GET", f"{d.root}/profiles?by={by}").json["users"]
    return [(one["manager"]["sent"], one["manager"]["userName"]) for one in users if one["manager"]]


def _use_ids(d):
    """Makes rows with the ids 1 to 5 get the ids from 6 on."""
    for number in range(5):
        d.user(f"present{number}")


def test_an_export_comes_back_whole(d):
    for name, manager in ("ann", "88120345"), ("bob", "700"), ("cy", "999"):
        d.user(name, **{ENTERPRISE: {"manager": {"value": manager}}})
    d.user("boss", externalId="88120345")
    d.user("leaver", externalId="700", active=False)
    _ctl(d, "export", "all.ndjson", "--scim")
    copy = Directory("copy")
    _ctl(copy, "import", "all.ndjson", "--dry-run")
    assert "unclear" not in _ctl(copy, "import", "all.ndjson")
    same(_managers(copy), [("88120345", "boss"), ("700", None), ("999", None)])


@pytest.mark.parametrize("spelling", [
    {ENTERPRISE: {"manager": {"value": 500}}}, {ENTERPRISE: {"Manager": "500"}},
    {ENTERPRISE + ":manager": "500"}])
def test_a_manager_in_another_file_may_have_any_spelling(d, spelling):
    _ctl(d, "import", _file(_row("ann", 1) | spelling), _file(_row("boss", 2, 500), name="b.json"))
    same(_managers(d), [("500", "boss")])


def test_the_manager_may_be_in_a_spreadsheet(d, tmp_path):
    (tmp_path / "b.csv").write_text("name,email,externalId\nshort\nBo,bo@x.org,500\n")
    _ctl(d, "import", _file(_row("ann", "1", manager="500")), "b.csv")
    same(_managers(d), [("500", "bo@x.org")])


def test_the_manager_may_be_in_the_directory(d):
    d.user("boss", externalId="1")
    _ctl(d, "import", _file(_row("other", "1"), _row("ann", "2", manager="1")))
    same(_managers(d), [("1", "boss")])


def test_the_only_manager_may_be_absent(d):
    _ctl(d, "import", _file(_row("ann", "1", "501", "500")))
    d.user("boss", externalId="500")
    same(_managers(d), [("500", "boss")])


@pytest.mark.parametrize("by, wanted", [
    ("externalId", ("1", "boss")), ("id", ("6", "other")), ("userName", ("1", None)),
    ("email", ("1", None)), ("employeeNumber", ("1", None))])
def test_manager_by_decides_if_a_number_is_both(d, by, wanted):
    same(request("PATCH", d.root, {"manager_by": by}).status, 200)
    _use_ids(d)
    log = _ctl(d, "import", _file(
        _row("other", "1", "6"), _row("boss", "2", "1"), _row("ann", "3", "9", "1")))
    same([_managers(d, by), "import_unclear_managers" in log], [[wanted], by == "externalId"])


def test_an_absent_manager_is_not_taken_for_the_row_with_that_id(d):
    _use_ids(d)
    _ctl(d, "import", _file(_row("ann", "1", "2", "3"), _row("bob", "2", "3", "1"),
                            _row("cy", "3", "6", "2"), _row("di", "4", "7", "1")))
    same(_managers(d), [("3", "bob"), ("1", None), ("2", "ann"), ("1", None)])


def test_ids_are_replaced_among_numeric_external_ids(d):
    _use_ids(d)
    log = _ctl(d, "import", _file(_row("ann", "1", "7", "2"), _row("boss", "2", "502", "5")),
               code=3)
    same(_managers(d, "id"), [("7", "boss")])
    assert "set the directory's manager_by to id" in log


def test_a_doubtful_id_does_not_become_the_external_id_of_another_user(d):
    _use_ids(d)
    log = _ctl(d, "import", _file(_row("ann", "1", "2", "3"), _row("bob", "2", "7"),
                                  _row("cy", "3", "30", "2")), code=3)
    same(_managers(d), [("8", None)])
    assert " dropped=1 " in log


def test_among_ids_only_a_longer_external_id_is_kept(d):
    _ctl(d, "import", _file(
        _row("a", "1", "500", "2"), _row("b", "2", "9", "3"), _row("c", "3", manager="4"),
        _row("d", "4", manager="500"), _row("e", "5", manager="9")), code=3)
    same(_managers(d), [("2", None), ("3", None), ("4", None), ("500", "a")])


def test_a_later_file_brings_back_a_dropped_manager(d):
    first = _file(_row("ann", "1", manager="500"))
    _ctl(d, "import", first, code=3)
    _ctl(d, "import", first, _file(_row("boss", "2", "500"), name="b.json"))
    same(_managers(d), [("500", "boss")])


@pytest.mark.parametrize("external_id", ["501", None])
def test_a_resumed_import_keeps_the_managers(d, external_id):
    name = _file(_row("ann", "1", external_id, "500"))
    os.mkdir(name + ".ids")  # stops the import between the users and their links
    _ctl(d, "import", name, code=1)
    os.rmdir(name + ".ids")
    d.user("boss", externalId="500")
    _ctl(d, "import", name)
    same(_managers(d), [("500", "boss")])


def test_external_ids_win_a_tie(d):
    _use_ids(d)
    _ctl(d, "import", _file(_row("ann", "1", "6", "9"), _row("boss", "2", "9", "1")))
    same(_managers(d), [("9", "boss"), ("1", None)])
