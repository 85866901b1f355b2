"""The status `T` of an HR export means terminated, and that of a database means true."""
import json
import os
import subprocess
from itertools import permutations
from pathlib import Path

import pytest

from scim import USER, request, same

pytestmark = pytest.mark.cluster(nodes=1)


@pytest.fixture(autouse=True)
def _in_own_folder(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def _import(d, *words, code=0, text=None):
    done = subprocess.run(
        [os.environ["ROLLCALL_BIN"] + "/rollcallctl", "import", *words, "--directory",
         d.root.split("/")[-1], "--socket", os.environ["N"] + "/raft.sock"],
        input=text, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == code, done.stdout
    return done.stdout


def _active(d):
    users = request("GET", d.root + "/users").json
    return [user.get("active", True) for user in users]


def _csv(header, values):
    return f"name,email,{header}\n" + "".join(
        f"U{i},u{i}@x.test,{value}\n" for i, value in enumerate(values))


def _lines(row):
    return lambda name, values: "".join(
        json.dumps(row(f"u{i}@x.test", {name: value})) + "\n" for i, value in enumerate(values))


FORMATS = {
    "csv": _csv,
    "json": _lines(lambda email, status: {"name": "U", "email": email, **status}),
    "nested": _lines(lambda email, status: {"profile": {"name": "U", "email": email, **status}}),
    "scim": _lines(lambda email, status: {"schemas": [USER], "userName": email, **status}),
    "embedded": _lines(lambda email, status: {
        "raw": {"schemas": [USER], "userName": email, "active": True}, **status}),
}


@pytest.mark.parametrize("form", FORMATS)
@pytest.mark.parametrize("values", ["ALT", "TA", "LT", ["a", "t"], [" T ", " L"]], ids="".join)
def test_t_beside_a_or_l_is_terminated(d, form, values):
    said = _import(d, "-", text=FORMATS[form]("status", values), code=3)
    same(_active(d), [False])
    assert "`T` means terminated in `" in said


@pytest.mark.parametrize("header, options", [
    ("state", []), ("active", []), ("Phase", ["--columns", "active=Phase"])])
def test_any_status_column_may_have_the_letters(d, header, options):
    _import(d, "-", *options, text=_csv(header, ["T", "", "A"]), code=3)
    same(_active(d), [False, True])


def test_t_disables_beside_a_chosen_status(d):
    _import(d, "-", "--columns", "active=ok", text=_csv("ok,status", ["1,T", "1,A"]))
    same(_active(d), [False, True])


@pytest.mark.parametrize("form", FORMATS)
@pytest.mark.parametrize("header", ["Status", "state"])
def test_only_t_is_refused_with_the_cause(d, form, header):
    for options in ["--dry-run"], []:
        said = _import(d, "-", *options, text=FORMATS[form](header, "TT"), code=3)
        same(said.count("`T` may mean true or terminated"), 2)
    same(_active(d), [])


@pytest.mark.parametrize("form", FORMATS)
@pytest.mark.parametrize("header", ["Status", "state"])
def test_t_beside_status_words_is_refused(d, form, header):
    said = _import(d, "-", text=FORMATS[form](header, ["T", "Active", "Suspended"]), code=3)
    same([said.count("`T` may mean true or terminated"), _active(d)], [1, [True, False]])


@pytest.mark.parametrize("header, values, wanted", [
    ("status", ["yes", "T"], [True]), ("status", ["T", "0"], [False]),
    ("status", ["Active", "F", "T"], [True, False]), ("state", ["true", "T"], [True]),
    ("enabled", ["Active", "T"], [True])])
def test_only_a_plain_f_explains_t(d, header, values, wanted):
    _import(d, "-", text=_csv(header, values), code=3)
    same(_active(d), wanted)


@pytest.mark.parametrize("options", [[], ["--columns", "active=status"], ["--columns", "active="]])
def test_blanks_and_chosen_columns_do_not_explain_t(d, options):
    _import(d, "-", *options, text=_csv("status", ["", "T", " "]), code=3)
    same(_active(d), [True, True])


@pytest.mark.parametrize("values", [
    ["1,T", "1,A"], ["1,T"], ["1,Active", "1,T"], ["1,On leave", "1,T"], ["1,T", "1,Y"]])
@pytest.mark.parametrize("header", ["Employee Status", "HR_STAT"])
def test_t_in_an_unused_column_stops_all(d, header, values):
    said = _import(d, "-", text=_csv(f"active,{header}", values), code=1)
    assert f"`{header}`" in said and "`T` may mean terminated" in said


def test_a_terminated_row_stops_nothing_in_any_order(d):
    for rows in permutations(["T,2001-01-01", "A,"]):
        said = _import(d, "-", "--dry-run", text=_csv("status,end_date", rows), code=3)
        assert " created=1 " in said


@pytest.mark.parametrize("form", ["csv", "json", "scim"])
def test_a_corrected_file_remembers_what_t_means(d, form):
    """The leaver's row is refused too, so it is later read without the `A`."""
    d.user("u0@x.test", emails=[{"value": "u0@x.test"}])
    Path("f").write_text(FORMATS[form]("status", "TA"))
    _import(d, "f", code=3)
    refused = Path("f.refused").read_text().replace("u0@", "new@")
    Path("g").write_text(refused.replace(",A\n", ",active\n").replace('"A"', '"active"'))
    _import(d, "g")
    same(_active(d), [True, False, True])


def test_a_resumed_import_reads_the_whole_column(d):
    Path("f").write_text(_csv("status,id", ["T,x", "A,y"]))
    os.mkdir("f.refused")  # stops the import at the first refused row
    _import(d, "f", code=1)
    os.rmdir("f.refused")
    _import(d, "f", code=3)
    same(_active(d), [False])


@pytest.mark.parametrize("header, values, wanted", [
    ("status", "TF", [True, False]), ("status", "tt", [True, True]), ("active", "TT", [True, True]),
    ("suspended", "TF", [False, True]), ("Initial", "ALT", [True] * 3), ("MFA status", "T", [True]),
    ("state", ["T", "NY"], [True, True]), ("state", ["T", "OK", "Texas"], [True] * 3),
    ("Station", ["T", "North"], [True, True]), ("status", ["t", "inactive"], [True, False])])
def test_other_columns_are_read_as_before(d, header, values, wanted):
    _import(d, "-", text=_csv(header, values))
    same(_active(d), wanted)
