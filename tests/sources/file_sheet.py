"""What a file says, in plain Python. It shares nothing with the connector.

It knows the columns of file_rows.py, and the statuses of file_company.py.
"""
import csv
import unicodedata
from collections import defaultdict
from collections.abc import Iterable
from datetime import date, datetime, timedelta
from typing import NamedTuple

from file_rows import ALL_HEADERS, Row

EMPTY, ON_LEAVE = "(empty)", "On Leave"
#: Any other status is unknown until the administrator explains it, also `Left on leave`.
WORDS = {"Active": "active", ON_LEAVE: "active", "Resigned": "leaving",
         "Retired - notice": "leaving", "Terminated": "inactive", "Laid off": "inactive"}
YEAR = timedelta(365)
UNKNOWN_BYTE = "\ufffd"


class Refusal(Exception):
    """Its arguments are the status and the `reason`."""


class Terms(NamedTuple):
    """What a confirmation settles for the later files."""
    meanings: dict[str, str]
    every: int  # days
    needs_line_end: bool = False
    has_active_word: bool = False


def plain(name: str) -> str:
    letters = unicodedata.normalize("NFKD", name.casefold())
    return " ".join("".join(one for one in letters if not unicodedata.combining(one)).split())


def _date_of(text: str) -> date | str:
    try:
        return datetime.strptime(text, "%d.%m.%Y" if "." in text else "%Y-%m-%d").date()
    except ValueError:
        return text


def _row_of(cells: dict[str, str]) -> Row:
    row = Row(**{name: cells.get(header, "") for name, header in ALL_HEADERS.items()})
    return row.but(id=row.id.lstrip("0"), start=_date_of(row.start), end=_date_of(row.end))


class Person(NamedTuple):
    """What all rows with one id say."""
    row: Row  # the one that counts
    groups: frozenset[str]
    is_refused: bool
    is_inactive: bool
    starts_later: bool
    has_next_job: bool
    last_day: date | None


class Sheet:
    """If an administrator attends, a last row that only lacks its line end is read."""

    def __init__(self, file: bytes, terms: Terms, ids: Iterable[str], today: date,
                 is_attended: bool = False) -> None:
        self.terms, self.today = terms, today
        text = self._decode(file, is_attended)
        header, *lines = csv.reader(text.splitlines() or [""],
                                    delimiter=";" if ";" in text else ",")
        has_line_end = text.endswith(("\r", "\n"))
        footer = [lines.pop()[0] for _ in range(len(lines)) if len(lines[-1]) == 1]
        if not lines or set(ALL_HEADERS.values()) - {ALL_HEADERS["salary"], *header}:
            raise Refusal(422, "unreadable")
        is_footer_cut = (bool(footer) and not has_line_end and
                         self._may_begin_row(footer[0], header[0], ids))
        lacks_line_end = terms.needs_line_end and not has_line_end and not footer
        is_short = len(lines[-1]) < len(header)
        has_cut_row = is_short or (lacks_line_end and not is_attended)
        rest = _row_of(dict(zip(header, lines.pop()[:-1])) if has_cut_row else {})
        counts = bool(rest.id and rest.status) and self._word(rest.status) == "inactive"
        #: Their ids have no leading zeros, and are empty if they were lost.
        self.rows = [_row_of(dict(zip(header, line))) for line in lines] + [rest] * counts
        if not any(row.id for row in self.rows):
            raise Refusal(422, "unreadable")
        self.is_cut = has_cut_row or lacks_line_end or is_footer_cut
        #: A cut row is taken to have had one if the confirmed file had.
        self.has_line_end = has_line_end or ((has_cut_row or is_footer_cut) and
                                             terms.needs_line_end)
        #: rows without an id, and a cut row that does not count
        self.skipped = sum(not row.id for row in self.rows) + (has_cut_row and not counts)
        self.has_active_word = any(row.status not in ("", ON_LEAVE) and
                                   self._word(row.status) == "active" for row in self.rows)
        self.rows_of = defaultdict(list)
        for row in self.rows:
            self.rows_of[row.id].append(row)
        self.rows_without_id = self.rows_of.pop("", [])
        self.people = {id: self._person_of(rows) for id, rows in self.rows_of.items()}

    def _decode(self, file: bytes, is_attended: bool) -> str:
        try:
            return file.decode("utf-8-sig")
        except UnicodeDecodeError as error:
            if is_attended:
                raise Refusal(422, "unreadable") from error
            if error.end == len(error.object) and self.terms.needs_line_end:
                return error.object[:error.start].decode()  # The cut is within a character.
            return file.decode("ascii", errors="replace")

    def _may_begin_row(self, cell: str, column: str, ids: Iterable[str]) -> bool:
        may_be_person = column != ALL_HEADERS["id"] or cell.isdigit()
        return (any(id.startswith(cell.lstrip("0")) for id in ids) or
                (may_be_person and self.terms.needs_line_end))

    def _word(self, status: str) -> str:
        return (WORDS | self.terms.meanings).get(status or EMPTY, "unknown")

    def statuses(self) -> dict[str, str | None]:
        """Returns the meanings as a preview shows them."""
        shown = {"": "active", "unknown": None}
        meanings = {row.status or EMPTY: self.meaning(row) for row in self.rows if row.id}
        return {status: shown.get(meaning, meaning) for status, meaning in meanings.items()}

    # One row

    def meaning(self, row: Row) -> str:
        """It is "" for an empty status that says nothing."""
        needs_status = self.has_active_word or self.terms.has_active_word
        meaning = self._word(row.status)
        return "" if meaning == "unknown" and not row.status and not needs_status else meaning

    def starts_later(self, row: Row) -> bool:
        return isinstance(row.start, date) and row.start > self.today

    def has_bad_date(self, row: Row) -> bool:
        return any(one and isinstance(one, str) for one in (row.start, row.end))

    def last_day(self, row: Row) -> date | None:
        if not row.end or self.has_bad_date(row):
            return None
        has_started_again = row.start and row.end < row.start <= self.today
        return None if has_started_again else row.end

    def has_ended(self, row: Row) -> bool:
        return (self.last_day(row) or date.max) < self.today

    def is_inactive(self, row: Row) -> bool:
        if self.meaning(row) == "leaving":
            return not self.today <= (self.last_day(row) or date.max) <= self.today + YEAR
        return self.meaning(row) == "inactive" or self.has_ended(row)

    def is_bad(self, row: Row) -> bool:
        used = row.name + row.email + row.title + row.groups + row.department + row.status
        return self.meaning(row) == "unknown" or self.has_bad_date(row) or UNKNOWN_BYTE in used

    def explain_exclusion(self, row: Row) -> tuple[str, bool]:
        """Returns why a row gives no access, and whether its status and its date disagree."""
        last_day, meaning = self.last_day(row) or date.max, self.meaning(row)
        if meaning == "inactive" or (meaning == "leaving" and last_day > self.today + YEAR):
            return "status", meaning == "inactive" and self.today <= last_day <= self.today + YEAR
        if not self.has_ended(row):
            return "start", False
        # An empty status says nothing against the date, even if it is explained as active.
        return "last_day", meaning == "active" and bool(row.status)

    # The rows with one id

    def _person_of(self, rows: list[Row]) -> Person:
        def rank(row: Row) -> tuple[bool, date]:
            return (False, date.min) if self.starts_later(row) else (True, row.start or date.min)

        first = max(rows, key=rank)
        tied = [row for row in rows if rank(row) == rank(first)]
        active = [row for row in rows if not self.is_inactive(row)]
        coming = [row for row in active if self.starts_later(row)]
        is_refused = (any(map(self.is_bad, active)) or len(set(map(self.is_inactive, tied))) > 1 or
                      len({plain(row.name) for row in active if row not in coming}) > 1)
        last_days = [self.last_day(row) for row in tied]
        has_last_day = (all(last_days) and not any(map(self.has_bad_date, rows)) and
                        (not coming or self.starts_later(first)))
        groups = frozenset(name for row in tied for name in row.groups.split("|") if name)
        return Person(first, groups, is_refused, self.is_inactive(first) and not is_refused,
                      self.starts_later(first), bool(coming),
                      max(last_days) if has_last_day else None)
