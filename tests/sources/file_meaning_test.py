"""What the administrator decides: which columns name leavers, and what each status means."""
from pathlib import Path

import pytest

from file_customer import keys, listed
from file_rows import day, person, staff
from vendor import ask

pytestmark = pytest.mark.cluster(ROLLCALL_ATTRIBUTES="manager,employeeNumber")

SAMPLE = Path(__file__).parents[2] / "app/console/sample.csv"


def fields(answer):
    return {one["name"]: " ".join(one["fields"]) for one in answer["columns"]}


def meanings(answer):
    return [(one["value"], one["rows"], one["meaning"]) for one in answer["statuses"]]


def verdict(customer, **fields):
    """Returns the lists in which a preview puts the active user 1, if its row has these fields."""
    lists = listed(customer.preview([person(1, **fields), person(2)]))
    return [kind for kind, ids in lists.items() if "1" in ids]


# --- The two questions about columns ---

@pytest.mark.parametrize("header, cells, undecided, unused", [
    ("Stage,Until", "x,y", ["active", "end"], ["Stage", "Until"]),
    ("Status,Until", "Active,y", ["end"], ["Until"]),
    ("Blocked,Until", "no,y", ["end"], ["Until"]),
    ("Stage,Last day", "x,", ["active"], ["Stage"]),
    ("Status,Phone", "Active,555", ["end"], ["Phone"]),
    ("Status,", "Active,2020-01-31", ["end"], [""])])
def test_an_unused_column_needs_both_decisions(fir, header, cells, undecided, unused):
    file = f"ID,Name,{header}\n1,Ann Ames,{cells}\n"
    refusal = fir.preview(file, 422)
    assert (refusal["setting"], refusal["undecided"]) == ("columns", undecided)
    assert refusal["unused_columns"] == unused and all(n in refusal["detail"] for n in unused)
    half = fir.preview(file, 422, columns=",".join(f"{name}=" for name in undecided[1:]))
    assert half["undecided"] == undecided[:1]
    fir.confirm(file, columns=",".join(f"{name}=" for name in undecided))
    assert fir.preview(file)["state"] == "preview" and fir.send(file)["state"] == "done"


@pytest.mark.parametrize("header, cells, columns", [
    ("Email", "a@fir.example", ""), ("", "", ""), ("Pay", "9", "ignore=Pay"),
    ("Status,Last day,Pay", "Active,,9", ""),
    ("Stage,Until,Pay", "Active,,9", "active=Stage,end=Until")])
def test_nothing_is_asked_if_nothing_is_open(fir, header, cells, columns):
    answer = fir.preview(f"ID,Name,{header}\n1,Ann Ames,{cells}\n", columns=columns)
    assert listed(answer) == {"join": ["1"]}


def test_the_question_names_all_of_many_unused_columns(fir):
    names = [f"Some column number {n}" for n in range(200)]
    refusal = fir.preview(f"ID,Name,{','.join(names)}\n1,Ann Ames{',' * 200}\n", 422)
    assert refusal["unused_columns"] == names
    assert refusal["detail"].endswith("or say that there is none.")


@pytest.mark.parametrize("column, cell", [("Phase", "inactive"), ("Employment Status", "Resigned")])
def test_a_column_that_names_a_leaver_is_refused_although_none_was_declared(fir, column, cell):
    fir.confirm("ID,Name\n1,Ann Ames\n")
    refusal = fir.send(f"ID,Name,Pay,{column}\n1,Ann Ames,9,{cell}\n", 422)
    assert (refusal["undecided"], refusal["unused_columns"]) == ([], [column])


# --- A file that the confirmed columns do not fit ---

def test_the_real_file_after_the_sample_keeps_its_names(fir):
    fir.confirm(SAMPLE.read_bytes())
    file = "Staff ID,Name,Email,Status\n1,Ann Ames,ann@fir.example,Active\n"
    refusal = fir.preview(file, 422)
    assert fields(refusal) == {"Staff ID": "externalId", "Name": "name", "Email": "email",
                               "Status": "active"}
    assert fields(fir.confirm(file, columns=refusal["proposal"])) == fields(refusal)
    assert fir.user(1).name == "Ann Ames"


def test_a_renamed_column_is_recognised_and_the_other_choices_stay(fir):
    rows = "7,1,Ann Ames,Bonn\n"
    fir.confirm("Badge,ID,Name,Site\n" + rows, columns="externalId=Badge,groups=Site,active=,end=")
    file = "Badge,ID,Full Name,Site\n" + rows
    assert fir.send(file, 422)["proposal"] is None
    refusal = fir.preview(file, 422)
    assert fields(refusal) == {"Badge": "externalId", "ID": "", "Full Name": "name",
                               "Site": "groups"}
    assert refusal["undecided"] == ["active", "end"]
    assert listed(fir.preview(file, columns=refusal["proposal"] + ",active=,end=")) == {}


def test_a_new_column_of_last_days_is_proposed(fir):
    fir.confirm("ID,Name,Status,Title\n1,Ann Ames,Active,Cook\n2,Bo Berg,Active,Cook\n",
                columns="title=,end=")
    file = ("ID,Name,Status,Title,Last day\n1,Ann Ames,Active,Cook,\n"
            "2,Bo Berg,Active,Cook,2020-01-31\n")
    refusal = fir.preview(file, 422)
    assert (fields(refusal)["Last day"], fields(refusal)["Title"]) == ("end", "")
    assert listed(fir.preview(file, columns=refusal["proposal"])) == {"leave": ["2"]}
    assert fir.preview(file, 422, columns="end=")["proposal"] is None


def test_nothing_is_proposed_for_a_column_of_unknown_meaning(fir):
    fir.confirm("ID,Name\n1,Ann Ames\n")
    assert fir.preview("ID,Name,Phase\n1,Ann Ames,inactive\n", 422)["proposal"] is None


def test_the_refusal_of_other_ids_shows_the_columns_that_caused_it(fir):
    file = "ID,Name,Email,Badge\n" + "".join(
        f"{n},Person No{n},p{n}@fir.example,B{n}\n" for n in range(1, 7))
    fir.confirm(file, columns="active=,end=")
    refusal = fir.preview(file, 409, columns="externalId=Badge,active=,end=")
    assert refusal["reason"] == "other_ids"
    assert (fields(refusal)["Badge"], fields(refusal)["ID"]) == ("externalId", "")


# --- The list of statuses ---

def test_every_status_is_shown_with_its_rows_and_meaning(fir):
    statuses = ["Active", "Terminated", "ACTIVE", "Resigned", "Urlaub, unbezahlt", "", "a=b"]
    rows = [person(n, status=status) for n, status in enumerate(statuses, 1)]
    assert meanings(fir.preview(rows)) == [
        ("Active", 2, "active"), ("Terminated", 1, "inactive"), ("Resigned", 1, "leaving"),
        ("Urlaub, unbezahlt", 1, None), ("(empty)", 1, None), ("a=b", 1, None)]
    fir.confirm(rows, statuses="Urlaub, unbezahlt=active,a=b=inactive,(empty)=leaving,"
                               "resigned=active")
    assert [meaning for _, _, meaning in meanings(fir.send(rows))] == [
        "active", "inactive", "active", "active", "leaving", "inactive"]
    assert fir.active() == keys(1, 3, 4, 5)


def test_a_value_counts_once_in_a_row_and_may_have_two_meanings(fir):
    answer = fir.preview("ID,Name,Active,Enabled,Blocked\n1,Ann Ames,yes,yes,\n"
                         "2,Bo Berg,yes,,yes\n3,Cy Cole,yes,,2020-01-31\n")
    assert answer["statuses"] == [
        {"value": "yes", "column": "Active", "rows": 3, "meaning": "active"},
        {"value": "yes", "column": "Blocked", "rows": 1, "meaning": "inactive"}]


def test_known_statuses_cannot_push_an_unknown_one_off_the_list(fir):
    rows = [person(n, status=f"Terminated - reason {n}") for n in range(1, 250)]
    answer = fir.preview([*rows, person(250, status="Seconded")])
    assert len(answer["statuses"]) == 100 and meanings(answer)[-1] == ("Seconded", 1, None)
    assert answer["unknown_statuses"] == ["Seconded"]


# --- People who are leaving ---

@pytest.mark.parametrize("word", ["Left", "Leaver", "Former employee", "Resigned - working notice",
                                  "RETIRED", "Separated", "Exited", "Ausgetreten", "ausgeschieden"])
def test_a_word_for_leaving_gives_access_until_the_last_day(fir, word):
    answer = fir.preview([person(1, status=word, end=day(30)), person(2, status=word)])
    assert (listed(answer), meanings(answer)) == ({"join": ["1"]}, [(word, 2, "leaving")])


@pytest.mark.parametrize("row, expected", [
    *(({"status": "Resigned", "end": end}, []) for end in [day(0), day(365)]),
    *(({"status": "Resigned", "end": end}, ["leave"])
      for end in ["", day(-1), day(366), "9999-12-31", "soon"]),
    ({"status": "Resigned", "end": day(-1), "start": "soon"}, ["leave"]),
    *(({"status": word, "end": day(30)}, ["leave"])
      for word in ["Terminated", "Dismissed", "Terminated - garden leave"]),
    ({"status": "Left for parental leave"}, ["refused"]),
    ({"status": "Resigned (garden leave)", "end": day(30)}, ["refused"]),
    ({"status": "Resigned (garden leave)", "end": day(-1)}, ["leave"])], ids=str)
def test_a_status_and_a_last_day_decide_together(fir, row, expected):
    fir.begin(2)
    assert verdict(fir, **row) == expected


@pytest.mark.parametrize("header, cut_row, active", [
    ("Status,Last day,Title", "Resigned,,Co", keys(1)),
    ("Status,Last day,Title", f"Resigned,{day(9)},Co", keys(1, 2)),
    ("Status,Title,Last day", "Resigned,Co", keys(1, 2))])
def test_a_cut_row_ends_a_notice_only_if_it_has_all_its_dates(fir, header, cut_row, active):
    first = f"ID,Name,{header}\n1,Ann Ames,Active,,\n2,Bo Berg,"
    fir.confirm(first + "Active,,\n")
    fir.send(first + cut_row)
    assert fir.active() == active


@pytest.mark.parametrize("rows, last_day", [
    ([{"end": day(5)}], 5),
    ([{"end": day(5), "status": "Resigned (garden leave)"}], 5),
    ([{"end": day(5)}, {"end": day(9)}], 9),
    ([{"end": day(-5)}, {"end": day(9)}], 9),
    ([{"end": day(5)}, {}], None),
    ([{"end": day(5)}, {"start": day(6)}], None),
    ([{"end": day(5)}, {"start": day(6), "status": "Terminated"}], 5),
    ([{"end": day(5), "start": day(-9)}, {}], 5),
    ([{"end": day(5), "start": "soon"}], None)], ids=str)
def test_all_rows_of_an_id_decide_its_last_day(fir, rows, last_day):
    def stored():
        return [time for _, time in ask(200, "GET", fir.root + "/source/last-days")["last_days"]]

    fir.begin(2, end=day(0))
    tonight, _ = stored()
    for ordered in rows, rows[::-1]:
        fir.send([*(person(1, **row) for row in ordered), person(2)])
        assert stored() == ([tonight + last_day * 86400] if last_day else [])


# --- Empty statuses ---

@pytest.mark.parametrize("other, statuses, meaning", [
    ("Active", "", None), ("Onboarding", "", None), ("In post", "In post=active", None),
    ("In post", "", "active"), ("Active", "Active=inactive", "active"), ("OnLeave", "", "active"),
    ("Garden leave", "Garden leave=active", "active"), ("Notice", "Notice=leaving", "active"),
    ("Resigned", "", "active")])
def test_an_empty_status_is_unknown_beside_one_that_gives_access(fir, other, statuses, meaning):
    answer = fir.preview([person(1, status=""), person(2, status=other, end=day(9))],
                         statuses=statuses)
    assert meanings(answer)[0] == ("(empty)", 1, meaning)
    assert "1" in listed(answer)["join" if meaning else "refused"]


def test_a_blanked_status_column_admits_nobody(fir):
    fir.confirm(staff(3).edit(3, status="Terminated"))
    blanked = staff(3, status="")
    with fir.unchanged():
        assert listed(fir.send(blanked)) == {"refused": keys(1, 2, 3)}
        assert "skipped" in fir.warnings()
        fir.confirm(blanked)
        assert fir.send(blanked)["unknown_statuses"] == ["(empty)"]


def test_an_answer_that_no_confirmed_file_has_used_leaves_empty_statuses_alone(fir):
    fir.confirm(rows := staff(2, status=""), statuses="In post=active")
    assert fir.send(rows)["state"] == "done"


def test_a_status_is_empty_only_if_all_its_cells_are(fir):
    answer = fir.preview("ID,Name,Status,Employment Status\n1,Ann Ames,Active,\n"
                         "2,Bo Berg,,Full-Time\n3,Cy Cole,,\n")
    assert listed(answer) == {"join": ["1", "2"], "refused": ["3"]}
