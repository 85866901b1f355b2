"""A directory with a file source in the vendor's hands, on three nodes."""
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

import reporting
from file_customer import FileCustomer, keys, listed
from file_rows import SALARY, SALARY_COLUMN, csv_of, person, staff
from scim import FRONT, events, request
from vendor import account, ask, bearer, configure, entry, map_group, unclaimed
from waiting import wait_until

pytestmark = [
    pytest.mark.slow,
    pytest.mark.cluster(nodes=3, ROLLCALL_SNAPSHOT_ENTRIES=50, ROLLCALL_ERASE_S=1),
]


def ctl(*words):
    subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", "--socket",
                    os.environ["N"] + "/raft.sock", *words], check=True, capture_output=True)


def back_up(customer):
    ctl("backup", path := f"{os.environ['D']}/{customer.name}.backup", "--directory", customer.name)
    return path


def load(customer, backup):
    ask(204, "DELETE", f"{customer.root}?confirm={customer.name}")
    ctl("directory", "load", customer.name, backup)
    customer.d.bearer = bearer(customer.d, "write")


def group_id(customer, name):
    return next(one["id"] for one in customer.resources("Groups") if one["displayName"] == name)


def test_going_live_closes_the_placeholders_that_the_file_lacks(cluster):
    fir = FileCustomer(live=False)
    kept, forgotten = account(fir.d, "P1@fir.example"), account(fir.d, "gone@fir.example")
    rows = fir.begin(3)
    assert fir.user(1).id == kept and unclaimed(fir.d) == [forgotten]
    configure(fir.d, live=True)
    assert not fir.d.get(forgotten)["active"]
    fir.send(rows.plus(person(4, email="gone@fir.example")))
    assert fir.user(4).id != forgotten and not fir.d.get(forgotten)["active"]


def test_a_placeholder_goes_to_nobody_if_two_rows_have_its_email(fir):
    old = account(fir.d, "shop@fir.example")
    answer = fir.confirm(staff(3).edit(1, 2, email="shop@fir.example"))
    assert listed(answer) == {"join": ["3"], "refused": keys(1, 2)} and unclaimed(fir.d) == [old]


def test_a_group_that_was_empty_for_a_night_gets_its_role_back(fir):
    fir.confirm(rows := staff(3, groups="Shop").edit(1, groups="Shop|Admins"))
    map_group(fir.d, group_id(fir, "Admins"), "admin")
    assert entry(fir.d, externalId="1")[1:] == [True, ["admin"]]
    rows = rows.edit(1, groups="Shop")
    assert listed(fir.send(rows))["groups_delete"] == ["file:admins"]
    assert entry(fir.d, externalId="1")[1:] == [True, []]
    fir.send(rows.edit(2, groups="Shop|ADMINS"))
    assert [entry(fir.d, externalId=key)[2] for key in "12"] == [[], ["admin"]]


@pytest.mark.parametrize("leaving", [lambda rows: rows.without(1),
                                     lambda rows: rows.edit(1, status="Terminated")],
                         ids=["missing", "inactive"])
def test_a_person_returns_without_the_old_role(fir, leaving):
    rows = fir.begin(3, groups="Shop|Admins")
    map_group(fir.d, group_id(fir, "Admins"), "admin")
    fir.send(leaving(rows))
    since = events(fir.root, "now")[1]
    fir.confirm(rows.edit(1, groups="Shop"))
    assert entry(fir.d, externalId="1")[1:] == [True, []]
    assert not any(one["data"]["roles"] for one in events(fir.root, since)[0]
                   if one["type"] == "user.roles_changed")


def test_a_frozen_directory_refuses_files_at_once(fir):
    file = fir.begin(3).edit(2, status="Terminated")
    configure(fir.d, frozen=True)
    before = fir.source()
    for route in "preview", "file":
        answer = fir.upload(route, file)
        assert (answer.status, answer.json["reason"]) == (429, "frozen")
        assert answer.headers["Retry-After"]
    assert before["frozen"] and fir.source() == before
    configure(fir.d, frozen=False)
    assert listed(fir.send(file)) == {"leave": ["2"]}


def test_a_moved_source_keeps_its_settings_and_its_hold(fir):
    fir.confirm(rows := staff(6, status="L"), statuses="L=active")
    fir.send(rows.without(1, 2, 3))
    configure(fir.d, frozen=True)
    load(fir, back_up(fir))
    assert fir.warnings() == {"source": "held"}
    assert listed(fir.send(rows.edit(6, status="Terminated"))) == {"leave": ["6"]}
    assert fir.warnings() == {}


def test_a_restored_source_waits_for_the_vendor_and_then_for_a_file(fir):
    rows = fir.begin(3).edit(2, status="Terminated")
    backup = back_up(fir)
    fir.send(rows)
    load(fir, backup)
    with fir.unchanged():
        assert fir.send(rows, 409)["reason"] == "not_run"
    assert fir.source()["paused"] and "source" in fir.warnings()
    ask(409, "POST", fir.root + "/source/run", None, bearer(fir.d, "setup"))
    ask(202, "POST", fir.root + "/source/run")
    assert fir.warnings() == {"source": "overdue"}
    assert listed(fir.send(rows)) == {"leave": ["2"]}
    assert fir.warnings() == {} and ask(200, "GET", fir.root + "/users?confirmed=false") == []


def test_a_disconnected_source_takes_no_unattended_file(fir):
    rows = fir.begin(3)
    ask(204, "DELETE", fir.root + "/source", None, bearer(fir.d, "setup"))
    with fir.unchanged():
        fir.send(rows.edit(2, status="Terminated"), 409)
    records = ask(200, "GET", "/audit?directory=" + fir.name)["records"]
    assert [(one["action"], one["actor"]) for one in records if "source" in one["action"]] == [
        ("source.created", "idp"), ("source.deleted", "setup")]
    assert {one["actor"] for one in fir.changes()} == {"idp"}


def test_an_erasure_reaches_the_error_and_the_hold(fir):
    rows = fir.begin(8)
    fir.send(rows.without(1, 2, 3).edit(4, status="Furloughed"))
    for key in 1, 4:
        ask(204, "DELETE", f"{fir.root}/users/{fir.user(key).id}?erase=true")
    left = str([fir.source(), ask(200, "GET", fir.root + "/source/held"), events(fir.root)])
    assert not re.search("p[14]@fir|Person No[14]", left)
    assert listed(fir.send(rows.without(1, 4))) == {}


def test_the_application_confirms_the_removal_of_a_leaver(fir):
    rows = fir.begin(3)
    reporting.confirm(fir.d)
    fir.send(rows.edit(2, status="Terminated"))
    assert not reporting.is_confirmed(fir.d)
    reporting.confirm(fir.d)
    assert reporting.is_confirmed(fir.d)


def test_the_later_of_two_uploads_wins(fir):
    rows = fir.begin(3)
    with ThreadPoolExecutor(1) as pool:
        earlier = pool.submit(fir.upload, "file", staff(5000), port=FRONT + 1)
        wait_until(lambda: fir.d.read("/Users?count=0")["totalResults"] > 3)
        later = fir.upload("file", rows.edit(2, status="Terminated"), port=FRONT + 2)
    assert (earlier.result().status, earlier.result().json["state"]) == (200, "stopped")
    assert earlier.result().json["detail"] and later.json["state"] == "held"
    newcomers = fir.d.read("/Users?count=0")["totalResults"] - 3
    assert later.json["counts"]["held"] == newcomers == fir.source()["held"]["users"]
    assert not fir.user(2).active


def files_with(folder, text):
    """Redis stores some texts in hexadecimal."""
    def has_text(path):
        try:
            data = path.read_bytes().lower()
        except FileNotFoundError:
            return False
        return any(form.lower().encode() in data for form in (text, text.encode().hex()))

    return {str(path.relative_to(folder)) for path in folder.rglob("*")
            if path.is_file() and has_text(path)}


def test_an_unused_column_is_stored_nowhere(fir, cluster):
    rows = fir.begin(8, title="Storedxyz")
    slipped = csv_of(rows).replace(b"Storedxyz,,,Active,", b"", 1)
    for file in (rows.edit(1, status="Furloughed").edit(2, id="").edit(3, name="Nia Quist"),
                 rows.edit(1, start="soon", salary=f'"{SALARY}\n,').without(2, 3, 4),
                 rows.plus(*(person(n, salary=SALARY * 2000) for n in range(9, 30))),
                 slipped, csv_of(rows)[:-4], csv_of(rows).replace(b",Active,", b",Active,,"),
                 csv_of(rows, ["id", "name", "salary"]),
                 csv_of(rows.edit(1, salary="Terminated")),
                 csv_of(rows).partition(b"\n")[2], csv_of(rows) + b"\xff"):
        for route in "preview", "file":
            wait_until(lambda: fir.upload(route, file).status != 429, pause_s=0.5)
        shown = [fir.source(), ask(200, "GET", fir.root), ask(200, "GET", fir.root + "/refusals")]
        assert SALARY not in str(shown) and SALARY_COLUMN not in str(shown)
    ctl("backup", f"{cluster}/whole.backup")

    def is_in_redis():
        fir.d.user(f"filler-{os.urandom(6).hex()}", externalId=os.urandom(6).hex())
        return files_with(cluster / "node-1/redis", "Storedxyz")

    wait_until(is_in_redis, "a snapshot with the users")
    assert "whole.backup" in files_with(cluster, "Storedxyz")
    answers = str([events(fir.root), ask(200, "GET", "/audit?directory=" + fir.name),
                   request("GET", "/metrics", port=FRONT + 1).body])
    for text in SALARY, SALARY_COLUMN:
        assert files_with(cluster, text) == set() and text not in answers
