"""A random company, and the right and damaged files that its HR system sends."""
import itertools
import random
from collections import Counter
from dataclasses import dataclass, field
from datetime import date, timedelta
from typing import NamedTuple

from file_rows import ALL_HEADERS, LONG_AGO, Row, csv_of
from file_sheet import EMPTY, ON_LEAVE, plain

GIVEN_NAMES = ["Ines", "Jörg", "Kei", "Léa", "Omar", "Zoë"]
TEAMS = ["Shop", "Office", "Stock", "Büro", "Admins"]
TITLES = ["", "Baker", "Buyer", "Clerk"]
FOOTERS = [[], [], ["Vertraulich"], ["Made by PayPlan", "Page 1 of 1"]]
EVENTS = (["hire"] * 6 + ["leave", "notice"] * 3 + ["season", "next job", "rename", "email"] * 2 +
          ["regroup", "regroup", "status", "status", "closure"])
DAY = timedelta(1)


class Dialect(NamedTuple):
    """The statuses of an HR system, and what its administrator says about them."""
    present: list[str]
    notice: list[str]
    gone: list[str]
    meanings: dict[str, str]


USUAL = Dialect(["Active", "Active", ON_LEAVE], ["Resigned", "Retired - notice"],
                ["Terminated", "Laid off"], {})
DIALECTS = [
    USUAL, USUAL, USUAL, USUAL._replace(present=["", "", ON_LEAVE]),
    Dialect(["In post"], ["Winding down"], ["Off books"],
            {"In post": "active", "Winding down": "leaving", "Off books": "inactive"}),
    Dialect(["In post"], ["Resigned"], [""], {"In post": "active", EMPTY: "inactive"})]


@dataclass(eq=False)
class Employee:
    jobs: list[Row] = field(default_factory=list)  # The last one is the present or next job.
    starts: list[date] = field(default_factory=list)  # of all jobs, also of dropped ones
    has_left: bool = False
    is_forgotten: bool = False  # The HR system has given the number to somebody else.

    def change(self, **fields: str) -> None:
        self.jobs = [job.but(**fields) for job in self.jobs]


class Company:
    """No two of its people ever have one name, so a name tells whose user it is."""

    def __init__(self, rng: random.Random, domain: str, today: date) -> None:
        self.rng, self.domain, self.today = rng, domain, today
        self.serials, self.numbers = itertools.count(1), itertools.count(1)
        self.people: list[Employee] = []
        self.named: dict[str, Employee] = {}
        self.exports: list[list[Row]] = []
        self.lists_leavers, self.lists_history = rng.random() < 0.7, rng.random() < 0.5
        self.share_with_email = rng.choice([1, 1, 0.7, 0])
        self.dialect, self.footer = rng.choice(DIALECTS), rng.choice(FOOTERS)
        self.meanings, self.every = dict(self.dialect.meanings), rng.choice([1, 1, 2, 7])
        size = rng.choice([2, 4, 7, 12, 20, 32, 32, 48, 110])
        self.departments = [""] + [f"Branch {one}" for one in range(1 + size // 3)]
        self.team_names = TEAMS + [f"Crew {one}" for one in range(size // 8)]
        for _ in range(size):
            self.hire(LONG_AGO)

    def owner_of(self, name: str) -> Employee:
        return self.named[plain(name)]

    def new_name(self, employee: Employee) -> str:
        name = f"{self.rng.choice(GIVEN_NAMES)} Kin{next(self.serials)}"
        self.named[plain(name)] = employee
        return name

    def new_email(self) -> str:
        """A leaver's email is often used again."""
        free = ({one.jobs[-1].email for one in self.people if one.has_left} -
                {one.jobs[-1].email for one in self.people if not one.has_left})
        if self.rng.random() >= self.share_with_email:
            return ""
        if free and self.rng.random() < 0.4:
            return self.rng.choice(sorted(free))
        return f"p{next(self.serials)}@{self.domain}"

    def teams(self) -> str:
        return "|".join(self.rng.sample(self.team_names, self.rng.choice([0, 1, 1, 2])))

    def near(self, *days: int) -> date:
        return self.today + self.rng.choice(days) * DAY

    # --- What happens to people ---

    def hire(self, start: date, number: str = "") -> None:
        employee = Employee(starts=[start])
        employee.jobs.append(Row(number or str(next(self.numbers)), self.new_name(employee),
                                 self.new_email(), self.rng.choice(TITLES), self.teams(),
                                 status=self.dialect.present[0], start=start,
                                 department=self.rng.choice(self.departments)))
        self.people.append(employee)

    def end_job(self, employee: Employee, end: date | None, status: str | None = None) -> None:
        """Planned jobs are dropped."""
        employee.jobs = [job for job in employee.jobs if job.start <= self.today] or employee.jobs
        last = employee.jobs[-1]
        employee.jobs[-1] = last.but(end=max(end, last.start) if end else "",
                                     status=last.status if status is None else status)
        employee.has_left = True

    def dismiss(self, employee: Employee) -> None:
        status, end = self.rng.choice(self.dialect.gone), self.near(-1, -1, 0, 2)
        self.end_job(employee, *self.rng.choice([(None, status), (end, None), (end, status)]))

    def take_notice(self, employee: Employee) -> None:
        end = self.near(0, 0, 1, 2, 300, 400) if self.rng.random() < 0.85 else None
        self.end_job(employee, end, self.rng.choice(self.dialect.notice))

    def extend(self, employees: list[Employee]) -> None:
        """This often happens after the last day."""
        end = self.rng.choice(["", self.near(0, 1, 30)])
        for employee in employees:
            last = employee.jobs[-1]
            employee.jobs[-1] = last.but(status=self.dialect.present[0],
                                         end=end and max(end, last.start))
            employee.has_left = bool(end)

    def close_department(self, name: str) -> None:
        for employee in self.staff():
            if employee.jobs[-1].department == name:
                self.end_job(employee, None, self.dialect.gone[0])

    def staff(self) -> list[Employee]:
        return [one for one in self.people if not one.has_left]

    def begin_day(self, today: date) -> None:
        """Some of the contracts that have just run out are extended."""
        ended = [one for one in self.people if not one.is_forgotten and
                 self.today <= (one.jobs[-1].end or date.min) < today]
        self.today = today
        share = self.rng.choice([0, 0.5, 1, 1])
        self.extend([one for one in ended if self.rng.random() < share])

    def give_next_job(self, employee: Employee) -> None:
        """This is a transfer, or the return of a leaver."""
        last, start = employee.jobs[-1], self.near(0, 0, 0, 1, 3)
        if start > last.start:
            end = start - self.rng.choice([1, 1, 3]) * DAY
            employee.jobs[-1] = last.but(end=min(last.end or end, end))
            job = last.but(status=self.dialect.present[0], start=start, end="", groups=self.teams(),
                           department=self.rng.choice(self.departments))
            employee.jobs.append(job)
            employee.starts.append(start)
            employee.has_left = False

    def live(self) -> None:
        """Lets a few things happen."""
        rng = self.rng
        for _ in range(rng.randint(0, 4)):
            employee = rng.choice([one for one in self.people if not one.is_forgotten])
            if employee.has_left:
                event = rng.choice(["next job", "next job", "reuse number", "extension"])
            else:
                event = rng.choice(EVENTS)
            match event:
                case "hire":
                    self.hire(self.near(-3, 0, 0, 2))
                case "leave":
                    self.dismiss(employee)
                case "notice":
                    self.take_notice(employee)
                case "season":
                    for one in self.staff()[-rng.randint(1, 4):]:
                        self.end_job(one, self.today)
                case "closure":
                    self.close_department(employee.jobs[-1].department)
                case "extension":
                    self.extend([employee])
                case "next job":
                    self.give_next_job(employee)
                case "reuse number":
                    employee.is_forgotten = True
                    self.hire(self.near(0, 0, 2), employee.jobs[-1].id)
                case "rename":
                    employee.change(name=self.new_name(employee),
                                    email=rng.choice([employee.jobs[-1].email, self.new_email()]))
                case "email":
                    employee.change(email=self.new_email())
                case "regroup":
                    employee.change(groups=self.teams(), title=rng.choice(TITLES))
                case "status":
                    status = rng.choice(self.dialect.present)
                    employee.jobs[-1] = employee.jobs[-1].but(status=status)

    # --- Files ---

    def export(self) -> list[Row]:
        rows = []
        for one in self.people:
            has_gone = one.has_left and (one.jobs[-1].end or date.min) < self.today
            if not one.is_forgotten and (self.lists_leavers or not has_gone):
                shown = 1 + sum(job.start > self.today for job in one.jobs)
                rows += one.jobs if self.lists_history else one.jobs[-shown:]
        self.exports.append(rows)
        return rows

    def draw_damage(self) -> str:
        is_large = len(self.people) >= 30
        return self.rng.choice(SMALL_LOSSES if is_large and self.rng.random() < 0.45 else DAMAGES)

    def spoil(self, rows: list[Row], damage: str) -> list[Row]:
        rng = self.rng
        share = rng.choice([0.1, 0.4, 0.7, 1])
        hit = {row.id for row in rows if rng.random() < share}

        def with_changes(change: dict[str, str]) -> list[Row]:
            return [row.but(**change) if row.id in hit else row for row in rows]

        match damage:
            case "old":
                return rng.choice(self.exports)
            case "filtered":
                return [row for row in rows if row.id not in hit]
            case "few lost":
                lost = {row.id for row in rng.sample(rows, len(rows) // rng.randint(11, 17))}
                return [row for row in rows if row.id not in lost]
            case "department lost":
                sizes = Counter(one.jobs[-1].department for one in self.staff())
                name = rng.choice([one for one in sizes if sizes[one] in (3, 4)] or [""])
                return [row for row in rows if row.department != name]
            case "team lost":
                name = rng.choice(self.team_names)
                return [row for row in rows if name not in row.groups.split("|")]
            case "end lost":
                return rows[:-rng.randint(1, 3)]
            case "renumbered":
                step = rng.choice([1, 1, 500])
                return [row.but(id=str(int(row.id) + step)) if row.id in hit else row
                        for row in rows]
            case "ids lost":
                return with_changes({"id": ""})
            case "groups lost":
                return with_changes({"groups": ""})
            case "unknown status":
                return with_changes({"status": rng.choice(["Furloughed", "Left on leave"])})
            case "statuses lost":
                return with_changes({"status": ""})
            case "dates spoiled":
                return with_changes({"end": "31-DEC-12"})
            case "accents lost":
                return [row.but(name=plain(row.name).upper()) for row in rows]
            case "emails shifted":
                return [row.but(email=other.email) if row.id in hit else row
                        for row, other in zip(rows, rows[1:] + rows[:1])]
        return rows

    def save(self, rows: list[Row], damage: str) -> bytes:
        rng, fields = self.rng, list(ALL_HEADERS)
        if rng.random() < 0.3:
            rng.shuffle(fields)
        if rng.random() < 0.15:
            rows = rng.sample(rows, len(rows))
        if damage == "column lost":
            fields.remove(rng.choice(fields))
        if damage == "question open":
            fields.remove(rng.choice(["status", "end"]))
        if rng.random() < 0.25:  # A spreadsheet has saved it again.
            mark, line_end, file = "\ufeff", "\r\n", csv_of(rows, fields, ";", "\r\n", "%d.%m.%Y")
        else:
            rows = [row.but(id=row.id and row.id.zfill(4)) for row in rows]
            mark, line_end, file = "", "\n", csv_of(rows, fields)
        text = file.decode() + "".join(line + line_end for line in self.footer)
        return text.encode("windows-1252") if damage == "other encoding" else (mark + text).encode()

    def file(self, damage: str = "") -> bytes:
        """The damage `cut` is left to `cut`."""
        rows = self.spoil(self.export(), damage)
        if damage and damage != "old" and self.rng.random() < 0.2:
            rows = self.spoil(self.rng.choice(self.exports), damage)
        return self.save(rows, damage)

    def cut(self, file: bytes, is_line_end_needed: bool) -> bytes:
        """Nothing can tell a cut in a row's last cell unless a line end is needed."""
        length = self.rng.randrange(len(file))
        last_line, separator = file[:length].rpartition(b"\n")[2], b";" if b";" in file else b","
        is_in_last_cell = last_line.count(separator) == file.partition(b"\n")[0].count(separator)
        if is_in_last_cell and not is_line_end_needed:
            length = file.rindex(separator, 0, length)
        return file[:length]


DAMAGES = ["cut", "cut", "cut", "old", "old", "old", "filtered", "renumbered", "renumbered",
           "ids lost", "groups lost", "unknown status", "accents lost", "emails shifted",
           "column lost", "end lost", "statuses lost", "dates spoiled", "other encoding"]
#: In a small company, these people would be many anyway.
SMALL_LOSSES = ["few lost", "department lost"] * 2 + ["team lost", "end lost"]
