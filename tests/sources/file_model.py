"""What a file must do to a directory, in plain Python. It shares nothing with the connector.

The model knows the columns of file_rows.py, and no placeholders or managers.
"""
import csv
import unicodedata
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from datetime import date, datetime
from typing import NamedTuple

from file_rows import HEADERS, Row

ACTIVE, INACTIVE = ("Active", "On Leave"), ("Terminated", "Laid off")

#: A user is (key,), a group is ("", name), and a membership is (key, the group's name).
Item = tuple[str, ...]


class User(NamedTuple):
    name: str
    email: str
    title: str
    active: bool
    groups: frozenset[str]
    user_name: str
    id: int = 0  # 0 for a user whom the model has just created
    changed: date = date.min


class State(NamedTuple):
    users: dict[str, User]  # by external ID
    groups: frozenset[str]
    hold: frozenset[Item]
    needs_line_end: bool


class Refusal(Exception):
    """Its arguments are the status and the `reason`."""


def plain(name: str) -> str:
    letters = unicodedata.normalize("NFKD", name.casefold())
    return " ".join("".join(one for one in letters if not unicodedata.combining(one)).split())


def id_of(key: str) -> str:
    return key.partition("~")[0]


def are_many(count: int, active: int) -> bool:
    return ((count >= 3 and 10 * count > active) or (count >= 2 and 2 * count > active) or
            0 < count == active)


# --- What a file says ---

class Sheet(NamedTuple):
    rows: list[Row]  # Their ids have no leading zeros, and are empty if they were lost.
    is_cut: bool
    has_line_end: bool  # A cut row is taken to have had one if the confirmed file had.
    skipped: int  # rows without an id, and a cut row that does not count


def _date_of(text: str) -> date | str:
    return text and datetime.strptime(text, "%d.%m.%Y" if "." in text else "%Y-%m-%d").date()


def _row_of(cells: dict[str, str]) -> Row:
    row = Row(**{name: cells.get(header, "") for name, header in HEADERS.items()})
    return row.but(id=row.id.lstrip("0"), start=_date_of(row.start), end=_date_of(row.end))


def read(file: bytes, needs_line_end: bool, is_attended: bool = False) -> Sheet:
    """If an administrator attends, a last row that only lacks its line end is read."""
    text = file.decode("utf-8-sig", errors="replace")
    if text.endswith("\ufffd"):  # The file is cut within a character.
        text = text[:-1]
        if is_attended or not needs_line_end or text.endswith("\n"):
            raise Refusal(422, "unreadable")
    header, *lines = csv.reader(text.splitlines() or [""], delimiter=";" if ";" in text else ",")
    if not lines or set(HEADERS.values()) - {HEADERS["salary"], *header}:
        raise Refusal(422, "unreadable")
    lacks_line_end = needs_line_end and text[-1] not in "\r\n"
    has_cut_row = len(lines[-1]) < len(header) or (lacks_line_end and not is_attended)
    rest = dict(zip(header, lines.pop()[:-1])) if has_cut_row else {}
    counts = bool(rest.get(HEADERS["id"])) and rest.get(HEADERS["status"]) in INACTIVE
    rows = [_row_of(dict(zip(header, line))) for line in lines] + [_row_of(rest)] * counts
    if not any(row.id for row in rows):
        raise Refusal(422, "unreadable")
    skipped = sum(not row.id for row in rows) + (has_cut_row and not counts)
    return Sheet(rows, has_cut_row or lacks_line_end,
                 text[-1] in "\r\n" or (has_cut_row and needs_line_end), skipped)


def starts_later(row: Row, today: date) -> bool:
    return bool(row.start) and row.start > today


def is_inactive(row: Row, today: date) -> bool:
    has_started_again = row.end and row.start and row.end < row.start <= today
    return row.status in INACTIVE or bool(row.end and row.end < today and not has_started_again)


class Person(NamedTuple):
    """What all rows with one id say."""
    row: Row  # the one that counts
    groups: frozenset[str]
    is_refused: bool
    is_inactive: bool
    starts_later: bool
    has_next_job: bool


def person_of(rows: list[Row], today: date) -> Person:
    def rank(row: Row) -> tuple[bool, date]:
        return (False, date.min) if starts_later(row, today) else (True, row.start or date.min)

    first = max(rows, key=rank)
    tied = [row for row in rows if rank(row) == rank(first)]
    active = [row for row in rows if not is_inactive(row, today)]
    is_refused = (any(row.status not in ACTIVE for row in active) or
                  len({is_inactive(row, today) for row in tied}) > 1 or
                  len({plain(row.name) for row in active if not starts_later(row, today)}) > 1)
    return Person(first, frozenset(name for row in tied for name in row.groups.split("|") if name),
                  is_refused, is_inactive(first, today) and not is_refused,
                  starts_later(first, today), any(starts_later(row, today) for row in active))


def is_found(user: User, rows: Iterable[Row]) -> bool:
    return any(row.email == user.email if user.email else plain(row.name) == plain(user.name)
               for row in rows)


# --- What a file does ---

@dataclass
class Outcome:
    state: State
    word: str = "done"
    doubts: set[str] = field(default_factory=set)
    lists: dict[str, list[str]] = field(default_factory=lambda: defaultdict(list))
    skipped: int = 0


class Run:
    """One file. `answers` maps keys to `same` or `other`, and is None for an unattended file."""

    def __init__(self, before: State, file: bytes, today: date,
                 answers: dict[str, str] | None) -> None:
        self.before, self.today, self.answers = before, today, answers or {}
        self.is_attended = answers is not None
        self.sheet = read(file, before.needs_line_end, self.is_attended)
        self.needs_line_end = self.sheet.has_line_end if self.is_attended else before.needs_line_end
        rows_of = defaultdict(list)
        for row in self.sheet.rows:
            rows_of[row.id].append(row)
        self.rows_without_id = rows_of.pop("", [])
        self.people = {id: person_of(rows, today) for id, rows in rows_of.items()}
        self.active = {key: user for key, user in before.users.items() if user.active}
        by_age = sorted(before.users, key=lambda key: before.users[key].id)
        self.key_of = {id_of(key): key for key in by_age}  # An id stands for its last user.
        self.wanted: dict[str, User] = {}
        self.successors: dict[str, str] = {}  # the user names of those who get a used id
        self.outcome = Outcome(before, skipped=self.sheet.skipped)
        self.lists = self.outcome.lists

    # Who is who

    def is_same(self, key: str, row: Row) -> bool:
        user = self.before.users[key]
        taken = {text for its_key, other in self.active.items() if its_key != key
                 for text in (other.email, other.user_name)}
        taken |= {one.row.email for id, one in self.people.items()
                  if id != row.id and not one.is_inactive}
        return plain(row.name) == plain(user.name) and (
            row.email == user.email or (user.active and row.email not in taken | {""}))

    def check_ids(self) -> None:
        rows = [one.row for one in self.people.values() if not one.is_inactive]

        def has_moved(key: str, user: User) -> bool:
            own = self.people.get(id_of(key))
            is_asked = own and not (own.is_inactive or own.is_refused or self.is_same(key, own.row))
            return ((is_found(user, rows) and not (own and is_found(user, [own.row]))) or
                    bool(is_asked and not self.is_attended))

        moved = sum(has_moved(key, user) for key, user in self.active.items())
        if moved >= 3 and 2 * moved > len(self.active):
            raise Refusal(409, "other_ids")

    def keep(self, key: str, because: str = "") -> None:
        self.wanted[key] = self.before.users[key]
        if because:
            self.lists[because].append(key)

    def deactivate(self, key: str) -> None:
        self.wanted[key] = self.before.users[key]._replace(active=False, groups=frozenset())

    def copy(self, key: str, person: Person) -> None:
        row, old = person.row, self.before.users.get(key)
        if old or not person.starts_later:
            groups = old.groups if person.starts_later else person.groups
            self.wanted[key] = User(row.name, row.email, row.title, True, groups,
                                    row.email or row.id, old.id if old else 0)

    def judge(self, key: str, person: Person) -> None:
        user = self.before.users[key]
        if person.is_refused:
            self.keep(key, "refused")
        elif person.is_inactive:
            if user.active and person.has_next_job and not self.is_attended:
                self.keep(key, "held")
            else:
                self.deactivate(key)
        elif person.starts_later and not user.active:
            self.keep(key)
        elif not self.is_same(key, person.row):
            self.follow_answer(key, person)
        elif user.active or (person.row.start and person.row.start > user.changed):
            self.copy(key, person)
        else:
            self.outcome.doubts.add("old")
            if self.is_attended:
                self.copy(key, person)
            else:
                self.keep(key, "held")

    def follow_answer(self, key: str, person: Person) -> None:
        if key not in self.answers:
            self.keep(key, "questions")
        elif self.answers[key] == "same":
            self.copy(key, person)
        else:
            self.deactivate(key)
            successor = f"{id_of(key)}~{int(key.partition('~')[2] or 1) + 1}"
            self.copy(successor, person)
            self.successors[successor] = person.row.email or person.row.id

    def is_old_leaver(self, person: Person) -> bool:
        """Returns true if a row with an unknown id is a leaver's, and shows no newer start."""
        row, users = person.row, self.before.users.values()
        leavers = [user for user in users if not user.active and
                   (user.email, plain(user.name)) == (row.email, plain(row.name))]
        if not leavers or (row.email and row.email in {one.email for one in self.active.values()}):
            return False
        return not (row.start and row.start > max(leavers, key=lambda user: user.id).changed)

    def add_newcomer(self, id: str, person: Person) -> None:
        if self.is_old_leaver(person):
            self.outcome.doubts.add("old")
            if not self.is_attended:
                self.lists["held"].append(id)
                return
        self.copy(id, person)

    def want(self) -> None:
        for id, person in self.people.items():
            if id in self.key_of:
                self.judge(self.key_of[id], person)
            elif person.is_refused:
                self.lists["refused"].append(id)
            elif not person.is_inactive:
                self.add_newcomer(id, person)
        for key, user in self.active.items():
            if key not in self.wanted and is_found(user, self.rows_without_id):
                self.keep(key)

    # Removals

    def is_doubtful(self, user: User) -> bool:
        def is_in_file(key: str) -> bool:
            known, person = self.before.users[key], self.people.get(id_of(key))
            return bool(person) and (plain(person.row.name) == plain(known.name) or
                                     is_found(known, [person.row]))

        newest = max((self.before.users[key].id for key in self.key_of.values() if is_in_file(key)),
                     default=0)
        user_names = {row.email or row.id for row in self.sheet.rows}
        return user.id > newest or is_found(user, self.sheet.rows) or user.user_name in user_names

    def find_missing(self) -> None:
        """The memberships of a missing user are not missing themselves, unless their group is."""
        self.groups = frozenset().union(*(user.groups for user in self.wanted.values()))
        self.missing_users = {(key,) for key in self.active.keys() - self.wanted.keys()}
        self.missing_groups = {("", name) for name in self.before.groups - self.groups}
        self.memberships = {(key, name) for key in self.active.keys() | self.wanted.keys()
                            if key in self.before.users for name in self.before.users[key].groups}
        self.lacking = {(key, name) for key, name in self.memberships
                        if key not in self.wanted or name not in self.wanted[key].groups}
        self.missing_memberships = {(key, name) for key, name in self.lacking
                                    if key in self.wanted or name not in self.groups}
        if are_many(len(self.missing_users), len(self.active)):
            self.outcome.doubts.add("many_missing")
        if self.sheet.is_cut:
            self.outcome.doubts.add("cut")

    def with_memberships(self, items: set[Item]) -> set[Item]:
        return items | {one for one in self.lacking if ("", one[1]) in items}

    def is_mass_removal(self, held: set[Item], added: tuple[int, int, int] = (0, 0, 0)) -> bool:
        """This is the hold of all sources, which app/connector/doubt.c describes."""
        def count(missing: set[Item], stored: set[Item], more: int) -> tuple[int, int]:
            return len(missing - held), len(stored - held) + more

        counts = [count(self.missing_users, {(key,) for key in self.active}, added[0]),
                  count(self.missing_groups, {("", name) for name in self.before.groups}, added[1]),
                  count(self.missing_memberships, self.memberships, added[2])]
        return (any(missing >= 10 and 5 * missing > total for missing, total in counts) or
                any(0 < missing == total for missing, total in counts[:2]))

    def decide_hold(self) -> tuple[set[Item], bool]:
        """Also returns whether all writes wait, because the additions would dilute the hold."""
        held = self.before.hold & (self.missing_users | self.missing_groups | self.lacking)
        held |= self.missing_groups & {("", one[-1]) for one in held & self.lacking}
        held = self.with_memberships(set(held))
        if self.is_mass_removal(held):
            joined = {(key, name) for key, user in self.wanted.items() for name in user.groups}
            admitted = {key for key, user in self.wanted.items() if user.active}
            added = (len(admitted - self.active.keys()), len(self.groups - self.before.groups),
                     len(joined - self.memberships))
            return (held | self.missing_users | self.missing_groups | self.missing_memberships,
                    not self.is_mass_removal(held, added))
        if self.outcome.doubts & {"cut", "many_missing"}:
            return held | self.with_memberships(self.missing_users | self.missing_groups), False
        return held | {one for one in self.missing_users
                       if self.is_doubtful(self.active[one[0]])}, False

    # Writes

    def may_have_user_name(self, key: str, hold: set[Item]) -> bool:
        """Of those who want one name, its holder comes first, then users, then the lower key."""
        def order(one: str) -> tuple[bool, bool, str]:
            old = self.before.users.get(one)
            return not (old and old.user_name == name), not old, one

        name = self.wanted[key].user_name
        if any((one,) in hold and user.user_name == name for one, user in self.active.items()):
            if key in self.before.users:
                self.lists["refused"].append(key)
            return False  # A newcomer waits for the held removal, and is not refused.
        # A successor competes for the name even if a later start delays the creation.
        names = {one: user.user_name for one, user in self.wanted.items() if user.active}
        rivals = [one for one, its_name in (names | self.successors).items() if its_name == name]
        if min(rivals, key=order) != key:
            self.lists["refused"].append(key)
        return min(rivals, key=order) == key

    def write_user(self, key: str, hold: set[Item]) -> User | None:
        new, old = self.wanted[key], self.before.users.get(key)
        has_name = not new.active or self.may_have_user_name(key, hold)
        if not old:
            self.lists["join"] += [key] * has_name
            self.lists["members_add"] += [key] * len(new.groups) * has_name
            return new if has_name else None
        kept = {name for name in old.groups if (key, name) in hold}
        new = new._replace(groups=new.groups | kept,
                           user_name=new.user_name if has_name else old.user_name,
                           active=new.active and (old.active or (has_name and not kept)))
        self.lists["members_add"] += [key] * len(new.groups - old.groups)
        self.lists["members_remove"] += [key] * len((old.groups - new.groups) & self.groups)
        self.lists["return"] += [key] * (new.active and not old.active)
        if any(getattr(new, one) != getattr(old, one)
               for one in ("name", "email", "title", "user_name")):
            self.lists["change"].append(key)
        return new

    def write(self, hold: set[Item], is_postponed: bool) -> State:
        users, groups = dict(self.before.users), self.before.groups
        leavers = {key for key in self.active if key in self.wanted and not self.wanted[key].active}
        leavers |= {key for key, in self.missing_users - hold}
        for key in leavers:
            users[key] = users[key]._replace(active=False)
        self.lists["leave"] += leavers
        self.lists["held"] += [key for key, in self.missing_users & hold]
        if is_postponed:
            self.lists["refused"].clear()
        else:
            users |= {key: user for key in self.wanted if (user := self.write_user(key, hold))}
            groups = self.groups | {name for _, name in self.missing_groups & hold}
        for name in groups ^ self.before.groups:
            kind = "groups_create" if name in groups else "groups_delete"
            self.lists[kind].append("file:" + name.lower())
        users = {key: user._replace(groups=user.groups & groups) for key, user in users.items()}
        return State(users, groups, frozenset(hold), self.needs_line_end)


def predict(before: State, file: bytes, today: date, answers: dict[str, str] | None) -> Outcome:
    """Raises `Refusal` if the whole file is refused."""
    run = Run(before, file, today, answers)
    run.check_ids()
    run.want()
    run.find_missing()
    outcome = run.outcome
    outcome.state = run.write(*((set(), False) if run.is_attended else run.decide_hold()))
    outcome.lists = {kind: sorted(keys) for kind, keys in outcome.lists.items() if keys}
    if outcome.state.hold or outcome.lists.keys() & {"held", "questions"}:
        outcome.word = "held"
    elif outcome.skipped or "refused" in outcome.lists:
        outcome.word = "partial"
    return outcome
