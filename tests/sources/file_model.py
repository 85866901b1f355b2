"""What files, approvals and midnights do to a directory. It shares nothing with the product.

file_sheet.py reads the files. The model knows no placeholders or managers.
"""
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from datetime import date
from fractions import Fraction
from typing import NamedTuple

from file_rows import Row
from file_sheet import Person, Refusal, Sheet, Terms, plain

#: A user is (key,), a group is ("", name), and a membership is (key, the group's name).
Item = tuple[str, ...]
#: These people start later with a leaver's id. Each is the leaver's key, a name and an email.
Awaited = frozenset[tuple[str, str, str]]


class User(NamedTuple):
    name: str
    email: str
    title: str
    department: str
    active: bool
    groups: frozenset[str]
    user_name: str
    id: int = 0  # 0 for a user whom the model has just created
    changed: date = date.min


class State(NamedTuple):
    users: dict[str, User]  # by external ID
    groups: frozenset[str]
    hold: frozenset[Item]
    waiting: frozenset[tuple[str, str]]  # `returns`, `questions` or `transfers`, and a key
    last_days: dict[str, date]
    lapsed: frozenset[str]  # A last day has deactivated them, and a file may still overrule it.
    last_rows: frozenset[str]
    awaited: Awaited
    terms: Terms


class Choices(NamedTuple):
    """What an administrator gives with a file."""
    answers: dict[str, str]  # `same` or `other`, by key
    meanings: dict[str, str]
    every: int


def id_of(key: str) -> str:
    return key.partition("~")[0]


def are_many(count: int, active: int) -> bool:
    return ((count >= 3 and 10 * count > active) or (count >= 2 and 2 * count > active) or
            0 < count == active)


def exceed_turnover(count: int, active: int, every: int) -> bool:
    return count > 5 + Fraction(2, 100) * active + Fraction(2, 1000) * every * active


def whole_teams(keys: set[str], active: dict[str, User]) -> set[str]:
    """Returns the members of each department or group of at least three that `keys` includes."""
    teams = defaultdict(set)
    for key, user in active.items():
        for team in [*user.groups, *[(user.department,)] * bool(user.department)]:
            teams[team].add(key)
    return {key for team in teams.values() if len(team) >= 3 and team <= keys for key in team}


def read(state: State, file: bytes, today: date, choices: Choices | None = None) -> Sheet:
    terms = state.terms
    if choices:
        terms = terms._replace(meanings=choices.meanings, every=choices.every)
    return Sheet(file, terms, map(id_of, state.users), today, is_attended=bool(choices))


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
    crowd: str = ""  # the first of the rules that hold all missing people
    statuses: dict[str, str | None] = field(default_factory=dict)
    #: For each id, this is the reason, and whether the status and the date disagree.
    without_access: dict[str, tuple[str, bool]] = field(default_factory=dict)


class Run:
    """One file. `choices` is None if it is unattended."""

    def __init__(self, before: State, file: bytes, today: date, choices: Choices | None) -> None:
        self.before, self.is_attended = before, bool(choices)
        self.answers = choices.answers if choices else {}
        self.sheet = read(before, file, today, choices)
        self.people = self.sheet.people
        self.active = {key: user for key, user in before.users.items() if user.active}
        by_age = sorted(before.users, key=lambda key: before.users[key].id)
        self.key_of = {id_of(key): key for key in by_age}  # An id stands for its last user.
        self.wanted: dict[str, User] = {}
        self.successors: dict[str, str] = {}  # the user names of those who get a used id
        self.waiting: set[tuple[str, str]] = set()
        self.awaited: set[tuple[str, str, str]] = set()
        self.outcome = Outcome(before, skipped=self.sheet.skipped, statuses=self.sheet.statuses())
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

    def wait(self, key: str, kind: str) -> None:
        self.keep(key, "questions" if kind == "questions" else "held")
        self.waiting.add((kind, key))

    def exclude(self, person: Person) -> None:
        self.outcome.without_access[person.row.id] = self.sheet.explain_exclusion(person.row)

    def deactivate(self, key: str) -> None:
        self.wanted[key] = self.before.users[key]._replace(active=False, groups=frozenset())

    def copy(self, key: str, person: Person) -> None:
        row, old = person.row, self.before.users.get(key)
        if old or not person.starts_later:
            groups = old.groups if person.starts_later else person.groups
            self.wanted[key] = User(row.name, row.email, row.title, row.department, True, groups,
                                    row.email or row.id, old.id if old else 0)
        else:
            self.exclude(person)

    def is_rehired(self, user: User, row: Row) -> bool:
        return bool(row.start) and row.start > user.changed

    def find_extensions(self) -> set[str]:
        """Returns the users whose last day this file may overrule."""
        back = {key: person for id, person in self.people.items()
                if (key := self.key_of.get(id)) in self.before.lapsed and
                not (person.is_refused or person.is_inactive or person.starts_later) and
                self.is_same(key, person.row)}
        open_ended = {key for key, person in back.items() if not self.sheet.last_day(person.row)}
        is_crowd = len(open_ended) > 1 and are_many(len(open_ended), len(self.active))
        return back.keys() - (open_ended if is_crowd else set())

    def judge(self, key: str, person: Person) -> None:
        user, row = self.before.users[key], person.row
        if person.is_refused:
            self.keep(key, "refused")
        elif person.is_inactive:
            if user.active and person.has_next_job and not self.is_attended:
                self.wait(key, "transfers")
            else:
                self.deactivate(key)
            if not user.active:
                self.exclude(person)
        elif not user.active and (key, plain(row.name), row.email) in self.before.awaited:
            self.replace(key, person)
        elif person.starts_later and not user.active:
            self.keep(key)
            self.exclude(person)
        elif not self.is_same(key, row):
            self.follow_answer(key, person)
        elif user.active or self.is_rehired(user, row) or key in self.extensions:
            self.copy(key, person)
        else:
            self.outcome.doubts.add("old")
            if self.is_attended:
                self.copy(key, person)
            else:
                self.wait(key, "returns")

    def follow_answer(self, key: str, person: Person) -> None:
        if key not in self.answers:
            self.wait(key, "questions")
        elif self.answers[key] == "same":
            self.copy(key, person)
        else:
            self.replace(key, person)

    def replace(self, key: str, person: Person) -> None:
        self.deactivate(key)
        successor = f"{id_of(key)}~{int(key.partition('~')[2] or 1) + 1}"
        self.copy(successor, person)
        self.successors[successor] = person.row.email or person.row.id
        if person.starts_later:
            self.awaited.add((key, plain(person.row.name), person.row.email))

    def find_old_leaver(self, row: Row) -> str | None:
        """A row with an unknown id may be a leaver's, and show no newer start."""
        users = self.before.users
        leavers = [key for key, user in users.items() if not user.active and
                   (user.email, plain(user.name)) == (row.email, plain(row.name))]
        if not leavers or (row.email and row.email in {one.email for one in self.active.values()}):
            return None
        key = max(leavers, key=lambda key: users[key].id)
        return None if self.is_rehired(users[key], row) else key

    def add_newcomer(self, id: str, person: Person) -> None:
        if leaver := self.find_old_leaver(person.row):
            self.outcome.doubts.add("old")
            if not self.is_attended:
                self.lists["held"].append(id)
                self.waiting.add(("questions", leaver))
                return
        self.copy(id, person)

    def want(self) -> None:
        self.extensions = self.find_extensions()
        for id, person in self.people.items():
            if id in self.key_of:
                self.judge(self.key_of[id], person)
            elif person.is_refused:
                self.lists["refused"].append(id)
            elif person.is_inactive:
                self.exclude(person)
            else:
                self.add_newcomer(id, person)
        for key, user in self.active.items():
            if key not in self.wanted and is_found(user, self.sheet.rows_without_id):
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
        self.emptied_groups = self.missing_groups - {
            ("", name) for user in self.active.values() for name in user.groups}
        self.memberships = {(key, name) for key in self.active.keys() | self.wanted.keys()
                            if key in self.before.users for name in self.before.users[key].groups}
        self.lacking = {(key, name) for key, name in self.memberships
                        if key not in self.wanted or name not in self.wanted[key].groups}
        self.missing_memberships = {(key, name) for key, name in self.lacking
                                    if key in self.wanted or name not in self.groups}

    def find_crowds(self) -> None:
        missing, last = {key for key, in self.missing_users}, self.before.last_rows
        lacks_end = len(last) == 2 and not last & self.wanted.keys() and bool(last & missing)
        counts = len(missing), len(self.active)
        crowds = {"many": are_many(*counts),
                  "turnover": exceed_turnover(*counts, self.sheet.terms.every), "end": lacks_end}
        has_many = crowds["many"] or crowds["turnover"]
        self.outcome.crowd = next(filter(crowds.get, crowds), "")
        self.is_cut = self.sheet.is_cut or lacks_end
        self.lost_teams = whole_teams(missing, self.active)
        doubts = {"many_missing": has_many,
                  "cut": self.sheet.is_cut or (lacks_end and not has_many),
                  "team": self.lost_teams and not (self.is_cut or has_many)}
        self.outcome.doubts.update(filter(doubts.get, doubts))

    def with_memberships(self, items: set[Item]) -> set[Item]:
        return items | {one for one in self.lacking if ("", one[1]) in items}

    def is_mass_removal(self, held: set[Item], added: tuple[int, int, int] = (0, 0, 0)) -> bool:
        """This is the hold of all sources, which app/connector/doubt.c describes."""
        def count(missing: set[Item], stored: set[Item], more: int) -> tuple[int, int]:
            expected = held | self.emptied_groups
            return len(missing - expected), len(stored - expected) + more

        counts = [count(self.missing_users, {(key,) for key in self.active}, added[0]),
                  count(self.missing_groups, {("", name) for name in self.before.groups}, added[1]),
                  count(self.missing_memberships, self.memberships, added[2])]
        return (any(missing >= 10 and 5 * missing > total for missing, total in counts) or
                any(0 < missing == total for missing, total in counts[:2]))

    def decide_hold(self) -> tuple[set[Item], bool]:
        """Also returns whether all writes wait, because the additions would dilute the hold."""
        held = self.before.hold & (self.missing_users | self.missing_groups | self.lacking)
        held -= self.emptied_groups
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
        their_groups = {("", name) for key in self.lost_teams for name in self.active[key].groups}
        held |= self.with_memberships(their_groups & self.missing_groups)
        return held | {(key,) for key, in self.missing_users
                       if key in self.lost_teams or self.is_doubtful(self.active[key])}, False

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
               for one in ("name", "email", "title", "department", "user_name")):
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
        return self.before._replace(users=users, groups=groups, hold=frozenset(hold),
                                    waiting=frozenset(self.waiting))

    # What the source remembers

    def find_last_day(self, key: str) -> date | None:
        earlier, person = self.before.last_days.get(key), self.people.get(id_of(key))
        if not person:
            return earlier
        if key in self.lists["questions"]:
            user, row = self.before.users[key], person.row
            if plain(row.name) != plain(user.name) and not row.email == user.email != "":
                return earlier
        return person.last_day

    def keeps_chance(self, key: str) -> bool:
        is_unread = (id_of(key) not in self.people and
                     is_found(self.before.users[key], self.sheet.rows_without_id))
        is_deferred = key in self.wanted and self.wanted[key].active
        return ((self.is_cut and not self.is_attended) or is_unread or is_deferred or
                key in self.lists["refused"] + self.lists["questions"])

    def remember(self, state: State) -> State:
        active = {id_of(key): key for key, user in state.users.items() if user.active}
        returns = (key for kind, key in self.waiting if kind == "returns")
        last_days = {key: day for key in (*active.values(), *returns)
                     if (day := self.find_last_day(key))}
        lapsed = {key for key in state.lapsed
                  if not state.users[key].active and self.keeps_chance(key)}
        state = state._replace(last_days=last_days, lapsed=frozenset(lapsed))
        if self.is_attended or not self.is_cut:
            present = [active[id] for id in self.people if id in active]
            state = state._replace(last_rows=frozenset(present[-2:]))
        if self.is_attended:
            state = state._replace(awaited=frozenset(self.awaited), terms=self.sheet.terms._replace(
                needs_line_end=self.sheet.has_line_end,
                has_active_word=self.sheet.has_active_word or state.terms.has_active_word))
        return state


def other_memberships(hold: Iterable[Item]) -> set[Item]:
    """Returns the held memberships of users whose own removal is not held."""
    return {one for one in hold if len(one) == 2 and one[0] and one[:1] not in hold}


def predict(before: State, file: bytes, today: date, choices: Choices | None) -> Outcome:
    """Raises `Refusal` if the whole file is refused."""
    run = Run(before, file, today, choices)
    run.check_ids()
    run.want()
    run.find_missing()
    run.find_crowds()
    outcome = run.outcome
    hold, is_postponed = run.decide_hold()
    if other_memberships(hold) or (hold and not hold & run.missing_users):
        outcome.doubts.add("groups")
    outcome.state = run.remember(run.write(*((set(), False) if choices else (hold, is_postponed))))
    outcome.lists = {kind: sorted(keys) for kind, keys in outcome.lists.items() if keys}
    if is_held(outcome.state):
        outcome.word = "held"
    elif outcome.skipped or "refused" in outcome.lists:
        outcome.word = "partial"
    return outcome


# --- What happens without a file ---

def is_held(state: State) -> bool:
    return bool(state.hold or state.waiting)


def held_users(state: State) -> set[str]:
    return {one[0] for one in state.hold if len(one) == 1}


def set_active(state: State, keys: set[str], active: bool) -> State:
    """Whoever writes `active` settles what waits for these users. Their groups stay."""
    users = state.users | {key: state.users[key]._replace(active=active) for key in keys}
    waiting = state.waiting - {("returns" if active else "transfers", key) for key in keys}
    removed = keys & held_users(state)
    after = state._replace(users=users, waiting=waiting, lapsed=state.lapsed - keys,
                           hold=frozenset(one for one in state.hold if one[0] not in removed))
    has_settled = (after.hold, after.waiting) != (state.hold, state.waiting)
    if has_settled and not held_users(after) and not other_memberships(after.hold):
        return after._replace(hold=frozenset())
    return after


def approve(state: State) -> State:
    return set_active(state, held_users(state), False)


def reach_day(state: State, today: date) -> State:
    due = {key for key, day in state.last_days.items() if day < today}
    leavers = {key for key in due if state.users[key].active}
    return set_active(state, leavers, False)._replace(
        last_days={key: day for key, day in state.last_days.items() if key not in due},
        lapsed=state.lapsed | leavers)


def is_overdue(state: State, silent_days: int) -> bool:
    return silent_days >= min(3 * state.terms.every, state.terms.every + 2)
