"""How a file is written: titles, footers, encodings, and the spellings of columns and dates."""
import pytest

from file_customer import listed
from file_rows import HEADERS, csv_of, person, staff

NAME_FIRST = ["name", *(field for field in HEADERS if field != "name")]


def outcome(answer):
    return answer["state"], answer["doubts"], listed(answer)


# --- Columns and dates ---

@pytest.mark.parametrize("column, present, gone", [
    ("Date Left", "", "14/12/2020"), ("Austritt", "", "14.12.2020"),
    ("End of employment", "", "2020-12-14"), ("enabledUser", "true", "false"),
    ("Active (Y/N)", "Y", "N"), ("HR Status", "Active", "Leaver")])
def test_a_usual_column_keeps_a_leaver_out(fir, column, present, gone):
    file = f"Employee ID,Name,{column}\n1,Ann Ames,{present}\n2,Bo Berg,{gone}\n"
    assert listed(fir.preview(file)) == {"join": ["1"]}


@pytest.mark.parametrize("start, expected", [
    ("25.03.2015", {"join": ["2"]}), ("03.25.2015", {"join": ["2"]}),
    ("2015-03-25", {"join": ["2"], "refused": ["1"]})])
def test_dates_with_dots_need_a_sign_if_months_come_first(fir, start, expected):
    rows = [person(1, end="01.02.2020"), person(2, start=start)]
    assert listed(fir.preview(rows, dates="mdy")) == expected


@pytest.mark.parametrize("other, joins", [("25.03.2015", ["1", "2"]), ("03.25.2015", ["2"])])
def test_one_date_with_dots_shows_the_order_of_the_others(fir, other, joins):
    """An end before the start is that of an earlier job."""
    rows = [person(1, start="2020-03-01", end="06.01.2020"), person(2, start=other)]
    assert listed(fir.preview(rows, dates="mdy")) == {"join": joins}


def test_a_preview_finds_that_dates_with_dots_begin_with_the_month(fir):
    rows = [person(1, start="03.25.2015"), person(2, start="2020-03-01", end="06.01.2020")]
    answer = fir.preview(rows)
    assert listed(answer) == {"join": ["1"]} and answer["settings"]["dates"] == "mdy"


def test_a_date_with_dots_does_not_contradict_the_confirmed_order(fir):
    fir.confirm(rows := staff(3), dates="dmy")
    answer = fir.send(rows.edit(1, end="03.25.2020").edit(2, end="25032020"))
    assert listed(answer) == {"refused": ["1"], "leave": ["2"]}


def test_a_placeholder_of_a_date_deactivates_nobody(fir):
    rows = fir.begin(3, start="")
    with fir.unchanged():
        answer = fir.send(rows.edit(1, end="1970-01-01").edit(2, end="31-DEC-12")
                          .edit(3, start="31-DEC-12", end="NaT"))
    assert listed(answer) == {"refused": ["2"]}


# --- Encodings ---

def test_an_unknown_encoding_refuses_only_the_rows_that_need_it(fir):
    rows = fir.begin(4).edit(1, name="Jörg Brandt").edit(2, status="Terminated", name="Zoë Lind")
    rows = rows.edit(3, salary="81 €", title="Cook").plus(person(5))
    file = csv_of(rows).decode().encode("cp1252")
    answer = fir.send(file)
    assert listed(answer) == {"refused": ["1"], "leave": ["2"], "change": ["3"], "join": ["5"]}
    assert "encoding" in answer["lists"]["refused"][0]["detail"]
    assert [fir.user(n).name for n in (1, 2)] == ["Person No1", "Person No2"]
    assert fir.warnings() == {"skipped": 1}
    assert fir.preview(file, 422)["setting"] == "encoding"


def test_a_byte_that_the_confirmed_encoding_lacks_refuses_only_rows(fir):
    fir.confirm(rows := staff(3), encoding="windows-1252")
    file = csv_of(rows.edit(1, title="?").edit(2, status="Terminated")).replace(b"?", b"\x81")
    assert listed(fir.send(file)) == {"refused": ["1"], "leave": ["2"]}


def test_a_person_whose_id_is_unreadable_is_not_missing(fir):
    rows = staff(20).edit(1, id="Ö1", name="Jörg Brandt", email="")
    fir.confirm(rows)
    with fir.unchanged():
        answer = fir.send(csv_of(rows).decode().encode("cp1252"))
    assert (answer["state"], answer["rows_without_id"]) == ("held", 1)


def test_a_confirmed_column_that_is_unreadable_names_the_encoding(fir):
    fir.confirm(file := "Employee ID,Prénom,Nom\n1,Ann,Ames\n")
    assert "encoding" in fir.send(file.encode("cp1252"), 422)["detail"]


# --- Titles and footers ---

@pytest.mark.parametrize("title", [b"Report,Staff\nMade by,hr@fir.example\n\n",
                                   b"Made by,hr@fir.example,,,,,,,,\n"])
def test_a_title_may_have_an_email(fir, title):
    assert listed(fir.preview(title + csv_of(staff(2)))) == {"join": ["1", "2"]}


def test_a_header_with_unknown_names_is_found_below_a_title_with_an_email(fir):
    answer = fir.preview("Von,hr@fir.example\nNr,Wer,Post\n1,Ann Ames,ann@fir.example\n", 422)
    assert [column["name"] for column in answer["columns"]] == ["Nr", "Wer", "Post"]


@pytest.mark.parametrize("footer", [
    b"\n19 employees\n", b"19 employees", b"Confidential\nPage 1 of 1\n", b"Ask hr@fir.example\n",
    b"19 employees,,,,,,,,,\n", b"Confidential\nTotal,19\n", b"19\n"])
def test_a_footer_holds_no_removal(fir, footer):
    answer = fir.send(csv_of(fir.begin(20).without(5)) + footer)
    assert outcome(answer) == ("done", [], {"leave": ["5"]}) and answer["rows"] == 19


@pytest.mark.parametrize("last", [b"2", b"002", b"00"])
def test_a_last_line_that_begins_a_stored_id_is_a_cut(fir, last):
    rows = staff(21)[:0:-1]
    fir.confirm(csv_of(rows[:-1])[:-1])
    with fir.unchanged():
        answer = fir.send(csv_of(rows[1:-1]) + last)
    assert outcome(answer) == ("held", ["cut"], {"held": ["21"]})


def test_a_footer_needs_no_line_end_if_it_begins_no_stored_id(fir):
    fir.confirm(csv_of(rows := staff(20), NAME_FIRST)[:-1])
    answer = fir.send(csv_of(rows.without(5), NAME_FIRST) + b"Confidential")
    assert outcome(answer) == ("done", [], {"leave": ["5"]})


def test_a_cut_name_is_no_footer_if_the_confirmed_file_had_a_line_end(fir):
    fir.confirm(csv_of(rows := staff(20)[::-1], NAME_FIRST))
    with fir.unchanged():
        assert fir.send(csv_of(rows[:-1], NAME_FIRST) + b"Person N")["doubts"] == ["cut"]


@pytest.mark.parametrize("last", [b"1,,,,,,,,,\n", b"1;Person No1;p1@fir.example\n"])
def test_a_bad_last_row_is_no_footer(fir, last):
    rows = fir.begin(20)
    with fir.unchanged():
        assert fir.send(csv_of(rows.without(1)) + last)["state"] != "done"


def test_a_line_with_one_cell_above_a_person_is_a_bad_row(fir):
    rows = fir.begin(20)
    file = csv_of(rows.without(1)).replace(b"\n3,", b"\n1\n3,")
    assert listed(fir.send(file)) == {"refused": ["1"]}


# --- Files that cannot be used ---

@pytest.mark.parametrize("file, advice", [
    ("ID,Name,Email" + ",x" * 510 + "\n1,Ann Ames,ann@fir.example\n", "over 512 columns"),
    ("<html><table><tr><td>ID<td>Name<tr><td>1<td>Ann Ames</table>", "save it as CSV"),
    ("ID,Name\n" + "\n" * (16 * 2**20 - 8), "no rows")], ids=["wide", "web page", "line ends"])
def test_a_refusal_names_its_cause(fir, file, advice):
    assert advice in fir.preview(file, 422)["detail"]
