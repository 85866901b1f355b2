"""Import tells managers that are numeric external IDs from managers that are ids."""
import json
import os
import subprocess
from pathlib import Path

import pytest

from harness import shell
from scim import ENTERPRISE, USER, Directory, request, same

ROOT = Path(__file__).parents[3]

pytestmark = pytest.mark.cluster(nodes=1)


@pytest.fixture(autouse=True)
def _in_own_folder(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def _ctl(d, *words, code=0, stdin=None):
    done = subprocess.run(
        [os.environ["ROLLCALL_BIN"] + "/rollcallctl", *words, "--directory", d.root.split("/")[-1],
         "--socket", os.environ["D"] + "/node-1/raft.sock"],
        stdin=stdin, text=True, capture_output=True)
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
    _ctl(d, "import", _file(_row("other", "5"), _row("ann", "2", manager="1")))
    same(_managers(d), [("1", "boss")])


def test_the_only_manager_may_be_absent_if_the_option_says_so(d):
    name = _file(_row("ann", "1", "501", "500"))
    assert "--manager-by externalId" in _ctl(d, "import", name, code=3)
    _ctl(d, "import", name, "--manager-by", "externalId")
    d.user("boss", externalId="500")
    same(_managers(d), [("500", "boss")])


@pytest.mark.parametrize("place", ["file", "directory"])
def test_an_unrelated_external_id_keeps_no_stale_id(d, place):
    d.user("present", externalId="900417" if place == "directory" else "x")
    rows = _row("ann", "7", "900417" if place == "file" else None, "1"), _row("bo", "8", None, "2")
    _ctl(d, "import", _file(*rows), code=3)
    same(_managers(d, "id"), [])


def _tie():
    """Ann's manager is Other by id, and Boss by external ID."""
    return _file(_row("other", "1", "6"), _row("boss", "2", "1"), _row("ann", "3", "9", "1"))


DECIDED = [("id", ("6", "other")), ("userName", ("1", None)), ("email", ("1", None)),
           ("employeeNumber", ("1", None))]


@pytest.mark.parametrize("by, wanted", DECIDED)
def test_manager_by_decides_if_a_number_is_both(d, by, wanted):
    same(request("PATCH", d.root, {"manager_by": by}).status, 200)
    _use_ids(d)
    assert "manager" not in _ctl(d, "import", _tie())
    same(_managers(d, by), [wanted])


@pytest.mark.parametrize("by, wanted", [("externalId", ("1", "boss")), *DECIDED[:2]])
def test_a_tie_drops_the_manager_until_the_option_decides(d, by, wanted):
    _use_ids(d)
    for options in ["--dry-run"], []:
        assert "--manager-by id" in _ctl(d, "import", _tie(), *options, code=3)
    same(_managers(d), [])
    log = _ctl(d, "import", _tie(), "--manager-by", by)
    same([_managers(d, by), "import_other_manager_by" in log], [[wanted], by != "externalId"])


@pytest.mark.parametrize("by, wanted", [("externalId", ("1", "boss")), DECIDED[0]])
def test_the_option_mends_a_tie_from_standard_input(d, by, wanted):
    _use_ids(d)
    for options, code in ([], 3), (["--manager-by", by], 0):
        with open(_tie()) as rows:
            _ctl(d, "import", "-", *options, code=code, stdin=rows)
    same(_managers(d, by), [wanted])


def test_the_option_overrules_the_directory(d):
    request("PATCH", d.root, {"manager_by": "id"})
    _use_ids(d)
    _ctl(d, "import", _tie(), "--manager-by", "externalId")
    same(_managers(d), [("1", "boss")])


def test_readings_that_name_the_same_people_are_no_tie(d):
    _use_ids(d)
    _ctl(d, "import", _file(_row("boss", "1", "1"), _row("ann", "2", "2", "1")))
    same(_managers(d), [("1", "boss")])


def test_a_clear_lead_of_external_ids_is_no_tie(d):
    _use_ids(d)
    _ctl(d, "import", _file(_row("ann", "1", "2", "30"), _row("bob", "2", "30", "40"),
                            _row("cy", "3", "40", "2")))
    same(_managers(d), [("30", "bob"), ("40", "cy"), ("2", "ann")])


def test_an_absent_manager_is_not_taken_for_the_row_with_that_id(d):
    _use_ids(d)
    _ctl(d, "import", _file(_row("ann", "1", "2", "3"), _row("bob", "2", "3", "1"),
                            _row("cy", "3", "6", "2"), _row("di", "4", "7", "1")), code=3)
    same(_managers(d), [])


def _export_a_tie(d, by):
    """Ann's manager is another person by each of three attributes."""
    request("PATCH", d.root, {"manager_by": by})
    d.user("id", externalId="2")
    d.user("externalId", externalId="1")
    d.user("employeeNumber", **{ENTERPRISE: {"employeeNumber": "1"}})
    d.user("ann", **{ENTERPRISE: {"manager": {"value": "1"}}})
    _ctl(d, "export", "all.ndjson", "--scim")
    copy = Directory(d.root.split("/")[-1] + "-copy")
    _use_ids(copy)
    return copy


@pytest.mark.parametrize("by", ["externalId", "id", "employeeNumber"])
def test_an_export_says_how_it_names_managers(d, by):
    copy = _export_a_tie(d, by)
    _ctl(copy, "import", "all.ndjson")
    same([name for _, name in _managers(copy, by)], [by])
    assert "managerBy" not in json.dumps(copy.send(200, "GET", "/Users").json)


def test_an_export_whose_ids_came_under_the_default_gets_new_ids(d):
    d.user("boss")
    d.user("ann", **{ENTERPRISE: {"manager": {"value": "1"}}})
    _ctl(d, "export", "all.ndjson", "--scim")
    copy = Directory("renumbered")
    _use_ids(copy)
    _ctl(copy, "import", "all.ndjson")
    same(_managers(copy, "id"), [("6", "boss")])


def test_ids_are_replaced_among_numeric_external_ids(d):
    _use_ids(d)
    log = _ctl(d, "import", _file(_row("ann", "1", "7", "2"), _row("boss", "2", "502", "5")),
               code=3)
    same(_managers(d, "id"), [("7", "boss")])
    assert "set the directory's manager_by to id" in log


def test_a_doubtful_id_does_not_become_the_external_id_of_another_user(d):
    _use_ids(d)
    log = _ctl(d, "import", _file(_row("ann", "1", "2", "3"), _row("bob", "2", "7", "4"),
                                  _row("cy", "3", "30", "2"), _row("di", "4")), code=3)
    same(_managers(d), [("8", None), ("9", None)])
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


def test_a_tie_keeps_an_external_id_that_is_longer_than_the_ids(d):
    _use_ids(d)
    _ctl(d, "import", _file(_row("ann", "1", "901", "902"), _row("boss", "2", "902", "1")), code=3)
    same(_managers(d), [("902", "boss")])


@pytest.mark.parametrize("keeps_ids", [False, True])
def test_a_tie_keeps_a_number_only_if_it_names_nobody_wrongly(d, keeps_ids):
    if not keeps_ids:
        _use_ids(d)
    _ctl(d, "import", _file(_row("ann", "1", "6", "9"), _row("boss", "2", "9", "1")), code=3)
    same(_managers(d, "id"), [("1", "ann")] if keeps_ids else [])


@pytest.mark.parametrize("by, is_reset", [
    ("id", True), ("employeeNumber", True), ("externalId", False), ("email", False)])
def test_release_keys_says_when_it_has_reset_manager_by(d, by, is_reset):
    request("PATCH", d.root, {"manager_by": by})
    log = shell(f'"$ROLLCALL_BIN/rollcallctl" directory release-keys {d.root.split("/")[-1]} '
                '--socket "$N/raft.sock" </dev/null 2>&1')
    same([f"was={by} now=externalId" in log, "manager_by" in log], [is_reset, is_reset])
