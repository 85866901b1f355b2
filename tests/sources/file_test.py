"""The two routes that take a file: rights, parameters, limits and answers."""
import pytest

from file_customer import FileCustomer, keys, listed
from file_rows import SALARY, SALARY_COLUMN, UTC_OFFSET, csv_of, person, staff
from vendor import account, as_vendor, ask, bearer, configure

LISTS = {"join", "match", "return", "change", "leave", "held", "questions", "refused",
         "groups_create", "groups_delete", "members_add", "members_remove"}


def test_a_preview_shows_the_plan_and_changes_nothing(fir):
    account(fir.d, "p2@fir.example")
    with fir.unchanged():
        answer = fir.preview(staff(2, groups="Shop").plus(person("")))
    ask(404, "GET", fir.root + "/source")
    assert answer["state"] == "preview" and answer["lists"].keys() == LISTS
    assert (answer["rows"], answer["rows_without_id"], answer["doubts"]) == (3, 1, [])
    assert answer["lists"]["join"] == [
        {"externalId": "1", "name": "Person No1", "email": "p1@fir.example", "detail": None}]
    assert listed(answer).items() >= {"match": ["2"], "groups_create": ["file:shop"],
                                      "members_add": keys(1, 2)}.items()


def test_only_a_preview_shows_values_of_columns(fir):
    rows = staff(5).edit(1, 2, title="Baker")
    values = {one["name"]: one["values"] for one in fir.preview(rows)["columns"]}
    assert [values[name] for name in ("Employee ID", "Job Title", SALARY_COLUMN)] == [
        keys(1, 2, 3), ["Baker"], [SALARY]]
    assert SALARY not in str([fir.confirm(rows), fir.send(rows)])


def test_a_preview_leaves_the_source_as_it_is(fir):
    rows = fir.begin(6)
    fir.send(rows.without(1, 2, 3))
    before = fir.source()
    fir.preview(rows, every=3600)
    fir.preview("", 422)
    assert fir.source() == before


def test_the_first_file_must_be_confirmed(fir):
    with fir.unchanged():
        assert fir.send(staff(2), 409)["reason"] == "first_file"
    ask(404, "GET", fir.root + "/source")
    assert fir.warnings() == {}
    fir.confirm(staff(2), every=7200)
    source = fir.source()
    assert [source[name] for name in ("type", "state", "every")] == ["file", "ok", 7200]
    assert listed(fir.send(staff(3))) == {"join": ["3"]} and fir.source()["every"] == 7200


def test_the_settings_of_a_preview_confirm_its_plan(fir):
    rows = staff(2, start="25/3/2021").edit(2, status="L")
    preview = fir.preview(rows, statuses="L=active")
    answer = fir.ask(200, "file", rows, confirm=preview["plan"], **preview["settings"])
    assert answer["settings"] == preview["settings"] and fir.active() == keys(1, 2)


@pytest.mark.parametrize("what", ["file", "answer", "setting", "directory"])
def test_a_confirmation_carries_out_only_the_previewed_plan(fir, what):
    rows = fir.begin(8).without(1, 2, 3).edit(4, name="Nia Quist")
    query = {"utc_offset": UTC_OFFSET, "same": "4"}
    plan = fir.preview(rows, **query)["plan"]
    if what == "file":
        rows = rows.without(5)
    elif what == "answer":
        query["other"] = query.pop("same")
    elif what == "setting":
        query["statuses"] = "X=inactive"
    else:
        fir.d.user("late@fir.example", externalId="99")
    before = fir.source()
    with fir.unchanged():
        assert fir.ask(409, "file", rows, confirm=plan, **query)["reason"] == "other_plan"
    assert fir.source() == before


def test_a_confirmation_cannot_be_replayed_to_readmit_a_leaver(fir):
    rows = fir.begin(3)
    plan = fir.preview(rows)["plan"]
    fir.send(rows.edit(2, status="Terminated"))
    answer = fir.ask(409, "file", rows, confirm=plan, utc_offset=UTC_OFFSET)
    assert answer["reason"] == "other_plan" and fir.active() == keys(1, 3)


def test_both_routes_need_a_write_token_for_the_directory(fir):
    rows = fir.begin(2).plus(person(3))
    for token, status in ((bearer(fir.d, "read"), 403), (bearer(fir.d, "setup"), 403),
                          (FileCustomer().d.bearer, 404)):
        with fir.unchanged():
            assert [fir.upload(route, rows, token).status
                    for route in ("preview", "file")] == [status] * 2
    assert fir.warnings() == {} and fir.upload("file", rows, as_vendor()).status == 200


@pytest.mark.parametrize("query", [
    {"colour": "red"}, {"dates": "ymd"}, {"every": 3599}, {"every": 2678401}, {"every": "daily"},
    {"utc_offset": "CET"}, {"utc_offset": 1440}, {"statuses": "L=maybe"}, {"confirm": "0" * 32},
    {"same": "1" * 4001}], ids=lambda query: str(query)[:24])
def test_a_wrong_parameter_is_refused(fir, query):
    fir.preview(staff(2), 400, **query)


def test_parameters_may_reach_their_limits(fir):
    statuses = ",".join(f"S{number:04}=active" for number in range(400))[:3990].rpartition(",")[0]
    fir.preview(staff(2), every=3600, same="1," * 1999 + "22")
    fir.confirm(staff(2), every=2678400, statuses=statuses)
    assert listed(fir.send(staff(3).edit(3, status="S0300"))) == {"join": ["3"]}


def test_an_unattended_file_takes_no_parameter(fir):
    rows = fir.begin(2).plus(person(3))
    with fir.unchanged():
        for query in ({"columns": "ignore=Status"}, {"dates": "dmy"}, {"encoding": "utf-8"},
                      {"statuses": "L=active"}, {"utc_offset": 0}, {"every": 3600}, {"same": "1"},
                      {"other": "1"}, {"colour": "red"}):
            fir.ask(400, "file", rows, **query)


@pytest.mark.parametrize("file, status", [
    (lambda: b"x" * (2**24 + 1), 413),
    (lambda: b"Employee ID,Name\n" + b"".join(b"%d,A\n" % n for n in range(200_001)), 422),
    (lambda: b"Employee ID,Name" + b"".join(b",c%d" % n for n in range(98)) + b"\n" +
     b"".join(b"%d,A" % n + b"," * 98 + b"\n" for n in range(20_001)), 422)],
    ids=["bytes", "rows", "cells"])
def test_a_file_beyond_the_limits_is_refused(fir, file, status):
    assert fir.upload("preview", file()).status == status


@pytest.mark.parametrize("file", [b"", csv_of([]), csv_of([person("")]), b"PK\3\4\24\0\6\0",
                                  b"<html><body>Please sign in</body></html>", b'[{"id":"1"}]'],
                         ids=["empty", "header", "no ids", "workbook", "page", "json"])
def test_an_unreadable_file_changes_nobody_and_warns_if_it_is_unattended(fir, file):
    rows = fir.begin(2)
    with fir.unchanged():
        fir.preview(file, 422)
        assert fir.warnings() == {}
        answer = fir.send(file, 422)
    assert answer["reason"] == "unreadable" and "columns" in answer
    assert fir.warnings() == {"source": "failing"}
    assert fir.send(rows)["state"] == "done" and fir.warnings() == {}


def test_lists_and_unknown_statuses_are_bounded(fir):
    answer = fir.preview(staff(1200).plus(*(person(f"A{n}", status=f"Grade {n}")
                                            for n in range(150))))
    assert (answer["counts"]["join"], len(answer["lists"]["join"])) == (1200, 1000)
    assert (answer["counts"]["refused"], len(answer["unknown_statuses"])) == (150, 100)


def test_a_directory_with_another_source_refuses_files(fir):
    ask(201, "POST", fir.root + "/source/runs", {"type": "ldap"}, fir.d.bearer)
    before = fir.source()
    assert fir.preview(staff(2), 409)["reason"] == "other_source"
    assert fir.send(staff(2), 409)["reason"] == "other_source"
    assert fir.source() == before


def test_a_directory_that_matches_by_user_name_refuses_files(fir):
    rows = fir.begin(2).plus(person(3))
    configure(fir.d, match="userName")
    with fir.unchanged():
        for answer in fir.preview(rows, 409), fir.send(rows, 409):
            assert answer["reason"] == "not_run" and "externalId" in answer["detail"]
