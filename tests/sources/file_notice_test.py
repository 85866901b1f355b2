"""People whose last day is still to come, and columns that only resemble a last day."""
import pytest

from file_customer import listed
from file_rows import day


def file_with(column, status="Active", end="", cell=""):
    """Returns three people. The arguments are the cells of the first."""
    return (f"ID,Name,Status,Last day,{column}\n1,Ann Ames,{status},{end},{cell}\n"
            "2,Bo Berg,Active,,\n3,Cy Cole,Active,,\n")


@pytest.mark.parametrize("column, cell", [("Leaver", "Yes"), ("Termination Notice", day(-20))])
@pytest.mark.parametrize("status, lists", [("Resigned", {}),
                                           ("Left on garden leave", {"refused": ["1"]})])
def test_the_unused_columns_of_a_notice_refuse_no_file(fir, column, cell, status, lists):
    fir.confirm(file_with(column))
    assert listed(fir.send(file_with(column, status, day(9), cell))) == lists
    assert fir.send(file_with(column, "Active", "", cell), 422)["unused_columns"] == [column]


@pytest.mark.parametrize("column, status", [
    ("Last Day of Probation", 200), ("Last day on leave", 200), ("Employee Last Day", 422)])
def test_the_last_day_of_another_period_shows_no_leaver(fir, column, status):
    fir.confirm(file_with(column))
    with fir.unchanged():
        fir.send(file_with(column, cell=day(-20)), status)


def test_the_last_day_worked_is_not_proposed_because_a_leave_has_one_too(fir):
    file = file_with("Last Day Worked", "On leave", cell=day(-20))
    assert fir.preview(file, 422)["unused_columns"] == ["Last Day Worked"]
    assert "1" in listed(fir.preview(file, columns="ignore=Last Day Worked"))["join"]
