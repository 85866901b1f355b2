"""Import of leavers, nested lists and empty names, and deploy/examples/from-polis with a mock."""
import itertools
import json
import os
import subprocess
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import pytest

from scim import Directory, refs, request, same
from webhooks import name_of

CTL = [os.environ["ROLLCALL_BIN"] + "/rollcallctl", "--socket", os.environ["N"] + "/raft.sock"]
ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
NUMBERS = itertools.count()

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("cluster")]


def _import(d, text, code=0, options=()):
    """A dry run must end as the import does. Returns the output."""
    file = Path(os.environ["D"], f"file-{next(NUMBERS)}")
    file.write_text(text if isinstance(text, str) else json.dumps(text))
    for dry in ["--dry-run"], []:
        done = subprocess.run([*CTL, "import", file, "--directory", name_of(d), *options, *dry],
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert done.returncode == code, f"{dry} exit code {done.returncode}: {done.stdout}"
    return done.stdout


def _users(d):
    listed = request("GET", d.root + "/users?limit=1000").json
    return {user["name"]: user.get("active", True) for user in listed}


def _imported(text):
    _import(d := Directory(f"d{next(NUMBERS)}"), text)
    return _users(d)


def test_beside_a_choice_an_unclear_column_is_only_named():
    for choice, column, cell in [
            ("active=", "Status", ",Gold"), ("active=Active", "Status", ",Gold"),
            ("active=Active", "activated_at", ","), ("blocked=", "locked", ",maybe"),
            ("active=Active", "end_date", ",open"), ("active=Active", "enabled", ",NULL"),
            ("active=Active", "state", ",pending"), ("active=Active", "Status", "")]:
        text = f"name,Active,{column}\na,true{cell}\nb,false{cell}\n"
        said = _import(d := Directory(f"d{next(NUMBERS)}"), text, 0, ["--columns", choice])
        assert said.count("import_unclear_status") == 1 and f'column="{column}"' in said, said
        same(_users(d), {"a": True, "b": False})


def test_beside_a_choice_a_clear_value_still_disables(d):
    text = "name,In,Status,State\na,1,Gold,Ohio\nb,1,Suspended,Utah\n"
    assert 'column="State"' not in _import(d, text, 0, ["--columns", "active=In"])
    _import(d, [{"name": "c", "In": 1, "2FA": "Disabled"}], 0, ["--columns", "active=In"])
    _import(d, "name,In\nd,Gold\n", 3, ["--columns", "active=In"])
    same(_users(d), {"a": True, "b": False, "c": True})


def test_following_the_advice_activates_nobody(d):
    text = "name,suspended,archived,end_date\na,true,false,\nb,false,false,2020-01-01\nc,no,no,\n"
    assert "`end_date`" in _import(d, text, 1)
    _import(d, text, 0, ["--columns", "blocked=end_date,blocked=archived"])
    same(_users(d), {"a": False, "b": False, "c": True})


def test_a_column_that_disables_nobody_else_is_passed_over():
    for text in ("name,Active,end_date\na,yes,\nb,no,2020-01-01\n",
                 "name,activated_at,state\na,2020-01-01,active\nb,,inactive\n",
                 [{"name": "a", "activatedAt": "2020-01-01", "active": True},
                  {"name": "b", "activatedAt": None, "active": False}]):
        same(_imported(text), {"a": True, "b": False})


def test_a_kind_of_employment_disables_nobody(d):
    text = "name,Employment status\na,Full-time\nb,Contractor\n"
    same(_imported(text), {"a": True, "b": True})
    _import(d, text + "c,Former contractor\n", 1)
    _import(d, "name,suspended\na,Temporary\n", 3)
    _import(d, "name,status,Employment status\na,Full-time,Resigned\n", 1)
    same(_users(d), {})


def test_no_advice_or_ignored_column_hides_a_status(d):
    assert "ignore=" not in _import(d, "name,status\na,Suspended\nb,Furloughed\n", 3)
    raw = json.dumps({"schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": "c",
                      "active": False}).replace('"', '""')
    _import(d, f'name,raw\nc,"{raw}"\n', 0, ["--columns", "ignore=raw.title"])
    same(_users(d), {"a": False, "c": False})


def test_leavers_and_one_successor_share_an_email(d):
    header = "username,email,status\n"
    rows = "old,a@x.example,inactive", "older,A@x.example,inactive", "new,a@x.example,active"
    for order in itertools.permutations(rows):
        same(_imported(header + "\n".join(order)), {"old": False, "older": False, "new": True})
    d.user("left", externalId="1", active=False, emails=refs("b@x.example"))
    for row, code in ((rows[0], 0), (",a@x.example,active", 3), (rows[2], 0),
                      ("rival,a@x.example,active", 3), ("copy,b@x.example,active", 3)):
        _import(d, header + row, code)
    _import(d, "username,email,externalId\nnext,b@x.example,2\n")


def test_a_nested_list_is_read_or_named(d):
    a, b = ({"name": n, "email": n + "@x.example", "account": {"status": status}}
            for n, status in (("a", "OK"), ("b", "LOCKED")))
    for value in ({"_embedded": {"users": [a, b]}}, {"data": {"users": {"nodes": [a, b]}}},
                  [{"users": [a], "nextPageToken": "t"}, {"users": [b]}], [[a], [b], []]):
        same(_imported(value), {"a": True, "b": False})
    same(_imported([{"user": a, "items": [{"name": "pen"}]}]), {"a": True})
    assert "`firm.staff` is the list" in _import(d, {"firm": {"staff": [a]}}, 1)
    assert "import_incomplete" in _import(d, [{"users": [a], "nextPageToken": "t"}])


def test_an_empty_name_in_a_file_is_missing():
    same(_imported([{"displayName": "", "mail": "a@x.org"}, {"displayName": " ", "login": "b"},
                    {"displayName": "", "userName": "c"}, {"id": 9, "name": "", "email": "d@x"}]),
         {"a@x.org": True, "b": True, "c": True, "": True})


def test_an_empty_name_from_a_provider_is_missing(d):
    d.user("a", displayName="", name={"givenName": "Ann", "familyName": "Lee"})
    d.user("b", displayName=" ")
    same(list(_users(d)), ["Ann Lee", "b"])
    assert "Ann Lee" in str(request("GET", d.root + "/access?userName=a").json)


def _from_polis(groups, code=0, key="secret", by_offset=True):
    """Each group has its members by PUT and by PATCH. Returns the errors and the files' text."""
    lists = {"users": [{"id": f"u{n}", "active": n != 1, "raw": {"userName": f"name{n}"}}
                       for n in range(60)],
             "groups": [{"id": name, "name": name, "raw": {"members": refs(*put)}}
                        for name, (put, _) in groups.items()]}
    lists["users"][0]["raw"] |= {
        ENTERPRISE: {"department": "Old", "division": "East"},
        ENTERPRISE.split(".")[0]: {"0:User:department": "New", "0:User:manager": "u2"}}
    for name, (_, patched) in groups.items():
        if patched is not None:
            lists[f"groups/{name}/members"] = [{"user_id": user} for user in patched]

    class Polis(BaseHTTPRequestHandler):
        def do_GET(self):
            url = urlsplit(self.path)
            query, rows = parse_qs(url.query), lists.get(url.path.removeprefix("/api/v1/dsync/"))
            good = self.headers["Authorization"] == "Api-Key secret"
            found = rows is not None and query["directoryId"] == ["d"]
            start = int(query["pageOffset"][0]) if by_offset else 0
            self.send_response_only(401 if not good else 200 if found else 404)
            self.end_headers()
            self.wfile.write(json.dumps({"data": (rows or [])[start:start + 50]}).encode())

    with HTTPServer(("127.0.0.1", 0), Polis) as server, tempfile.TemporaryDirectory() as folder:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        done = subprocess.run(
            os.environ["ROOT"] + "/deploy/examples/from-polis", cwd=folder, text=True, timeout=120,
            capture_output=True, env={"PATH": os.environ["PATH"], "key": key, "directory": "d",
                                      "polis": f"http://127.0.0.1:{server.server_port}"})
        server.shutdown()
        assert done.returncode == code, f"exit code {done.returncode}: {done.stderr}"
        files = sorted(Path(folder).iterdir(), reverse=True)
        return done.stderr, "".join(file.read_text() for file in files)


def _sizes(d):
    groups = d.send(200, "GET", "/Groups").json["Resources"]
    return {group["displayName"]: len(group.get("members", [])) for group in groups}


def test_a_directory_of_polis_arrives_whole(d):
    _import(d, _from_polis({"put": (["u0", "u2"], []), "deleted": ([], ["gone"]),
                            "patched": ([], [f"u{n}" for n in range(55)])})[1])
    same(_sizes(d), {"put": 2, "deleted": 0, "patched": 55})
    same(_users(d), {f"name{n}": n != 1 for n in range(60)})
    user = d.send(200, "GET", "/Users/1").json
    same({name: value for name, value in user.items() if name.startswith("urn:")},
         {ENTERPRISE: {"department": "New", "division": "East", "manager": {"value": "3"}}})


def test_lists_of_polis_that_disagree_are_reported(d):
    errors, text = _from_polis({"odd": (["u0", "u2"], ["u3"]), "even": (["u0"], ["u0", "gone"])}, 3)
    assert '"odd" disagree: kept ["name3"], left out ["name0","name2"]' in errors, errors
    assert "even" not in errors
    _import(d, text)
    same(_sizes(d), {"odd": 1, "even": 1})


def test_a_failure_of_polis_leaves_no_file():
    same(_from_polis({}, 1, key="wrong")[1], "")
    same(_from_polis({"lost": ([], None), "last": ([], [])}, 1)[1], "")
    same(_from_polis({}, 1, by_offset=False)[1], "")
