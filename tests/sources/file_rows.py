"""The files of an invented HR system. This module talks to no server."""
import csv
import io
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, date, datetime, timedelta
from typing import Any

_NOW = datetime.now(UTC)
#: With this `utc_offset` the tests begin at noon, so that no test sees the date change.
UTC_OFFSET = 12 * 60 - (_NOW.hour * 60 + _NOW.minute)
TODAY = _NOW.date()
LONG_AGO = date(2015, 9, 21)

#: The name and the cells of a column that Rollcall must not use. Tests search for them.
SALARY_COLUMN, SALARY = "Bruttoxyz", "81234xyz"
HEADERS = {"id": "Employee ID", "name": "Full Name", "email": "Work Email", "title": "Job Title",
           "groups": "Groups", "manager": "Manager ID", "status": "Status", "start": "Hire Date",
           "salary": SALARY_COLUMN, "end": "Termination Date"}
#: A file has the column `Department` only if its `fields` ask for it.
ALL_HEADERS = HEADERS | {"department": "Department"}


def day(after_today: int) -> date:
    return TODAY + timedelta(after_today)


@dataclass(frozen=True)
class Row:
    id: str
    name: str
    email: str
    title: str = ""
    groups: str = ""  # separated by |
    manager: str = ""
    status: str = "Active"
    start: date | str = LONG_AGO
    salary: str = SALARY
    end: date | str = ""
    department: str = ""

    def but(self, **fields: Any) -> "Row":
        return replace(self, **fields)


def person(number: int | str, /, **fields: Any) -> Row:
    """Returns the row of a person whose id, name and email follow from the number."""
    return Row(str(number), f"Person No{number}", f"p{number}@fir.example").but(**fields)


def csv_of(rows: Iterable[Row], fields: Sequence[str] = tuple(HEADERS), separator: str = ",",
           line_end: str = "\n", dates: str = "%Y-%m-%d") -> bytes:
    def cell(value: date | str) -> str:
        return value.strftime(dates) if isinstance(value, date) else value

    text = io.StringIO()
    writer = csv.writer(text, delimiter=separator, lineterminator=line_end)
    writer.writerow(ALL_HEADERS[field] for field in fields)
    writer.writerows([cell(getattr(row, field)) for field in fields] for row in rows)
    return text.getvalue().encode()


class Staff(tuple[Row, ...]):
    """The rows of a file. Each method returns a changed copy."""

    def edit(self, *ids: int | str, **fields: Any) -> "Staff":
        chosen = set(map(str, ids))
        assert chosen <= {row.id for row in self}, f"the staff lacks one of {chosen}"
        return Staff(row.but(**fields) if row.id in chosen else row for row in self)

    def without(self, *ids: int | str) -> "Staff":
        chosen = set(map(str, ids))
        return Staff(row for row in self if row.id not in chosen)

    def plus(self, *rows: Row) -> "Staff":
        return Staff((*self, *rows))


def staff(count: int, **fields: Any) -> Staff:
    """Returns people with the ids from 1 to `count`."""
    return Staff(person(number, **fields) for number in range(1, count + 1))
