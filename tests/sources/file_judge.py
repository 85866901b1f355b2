"""Compares a real directory and the real answers with file_model.py.

The invariants at the end do not use the model's decisions, so they can find a gap in the rules.
"""
import json
from collections.abc import Callable
from contextlib import suppress
from datetime import UTC, date, datetime, timedelta
from pathlib import Path

from file_company import Company
from file_model import Awaited, Choices, Outcome, State, User, id_of, predict, read
from file_rows import UTC_OFFSET
from file_sheet import Refusal, Sheet, Terms, plain
from scim import ENTERPRISE, Object

DAY_S = 86400


def children(folder: Path, directory: str = "") -> list[int]:
    """Returns the processes that read a file for the cluster in this folder."""
    found = []
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):
            words = path.read_bytes().decode(errors="replace")
            if f"\0--socket={folder}/" in words and "\0file\0" in words and (
                    not directory or f"/directories/{directory}/" in words):
                found.append(int(path.parent.name))
    return found


def day_of(time: datetime) -> date:
    return (time + timedelta(minutes=UTC_OFFSET)).date()


def terms_of(memo: Object) -> Terms:
    meanings = dict(one.split("=") for one in memo.get("statuses", "").split(",") if one)
    return Terms(meanings, int(memo.get("every", DAY_S)) // DAY_S, memo.get("line_end", False),
                 memo.get("names_access", False))


def observe(get: Callable[[str], Object], unhash: Callable[[str], Awaited]) -> State:
    """`get` answers a path below the directory, also with the body of a 404."""
    def user_of(one: Object) -> User:
        return User(one["displayName"], one.get("emails", [{}])[0].get("value", ""),
                    one.get("title", ""), one.get(ENTERPRISE, {}).get("department", ""),
                    one["active"], frozenset(group["display"] for group in one.get("groups", [])),
                    one["userName"], int(one["id"]),
                    day_of(datetime.fromisoformat(one["meta"]["lastModified"])))

    def resources(kind: str) -> list[Object]:
        page = get(f"/scim/v2/{kind}?count=1000")
        assert page.get("totalResults") == len(page.get("Resources", [])), page
        return page.get("Resources", [])

    users, groups = resources("Users"), resources("Groups")
    key_of = {one["id"]: one["externalId"] for one in users}
    assert len(set(key_of.values())) == len(users), f"two users have one external ID: {key_of}"
    source, days = get("/source"), get("/source/last-days")
    hold, waiting, memo = set(), set(), json.loads(source["memo"] or "{}")
    if source.get("held"):
        held = get("/source/held")
        hold = {*((key_of[one["id"]],) for one in held["users"]),
                *(("", one["displayName"]) for one in held["groups"]),
                *((key_of[one["member"]["id"]], one["group"]["displayName"])
                  for one in held["memberships"])}
        waiting = {(kind, key_of[one["id"]]) for kind in ("returns", "questions", "transfers")
                   for one in held.get(kind, [])}
    last_days = {key_of[str(id)]: day_of(datetime.fromtimestamp(end_s - 1, UTC))
                 for id, end_s in days["last_days"]}
    assert all((end_s + 60 * UTC_OFFSET) % DAY_S == 0 for _, end_s in days["last_days"]), days
    return State({one["externalId"]: user_of(one) for one in users},
                 frozenset(one["displayName"] for one in groups), frozenset(hold),
                 frozenset(waiting), last_days, frozenset(key_of[str(id)] for id in days["lapsed"]),
                 frozenset(key_of[str(id)] for id in days["last_rows"]),
                 unhash(memo.get("successors", "")), terms_of(memo))


def expect(before: State, file: bytes, today: date, choices: Choices | None) -> Outcome | Refusal:
    try:
        return predict(before, file, today, choices)
    except Refusal as refusal:
        return refusal


def answer_truly(company: Company, before: State, preview: Object) -> dict[str, str]:
    """Returns an administrator's answers, who overlooks a question now and then."""
    def answer(question: Object) -> str:
        user = before.users[question["externalId"]]
        is_same = company.owner_of(question["name"]) is company.owner_of(user.name)
        return "same" if is_same else "other"

    return {one["externalId"]: answer(one) for one in preview["lists"]["questions"]
            if company.rng.random() < 0.85}


def query_of(choices: Choices) -> dict[str, str]:
    answers, statuses = choices.answers, ",".join(map("=".join, choices.meanings.items()))
    return {"utc_offset": str(UTC_OFFSET), "every": str(choices.every * DAY_S),
            "statuses": statuses} | {
        word: ",".join(key for key in answers if answers[key] == word) for word in answers.values()}


def compare(real: dict[str, object], model: dict[str, object]) -> list[str]:
    return [f"{key} is {real.get(key)}, in the model {model.get(key)}"
            for key in real | model if real.get(key) != model.get(key)]


def check_answer(status: int, body: Object, expected: Outcome | Refusal, is_preview: bool) -> None:
    if isinstance(expected, Refusal):
        actual, wanted = {"refusal": (status, body.get("reason"))}, {"refusal": expected.args}
    else:
        assert status == 200, f"the answer is {status} {body.get('detail')}"
        lists = {kind: sorted(item["externalId"] for item in items)
                 for kind, items in body["lists"].items() if items}
        excluded = body["without_access"]
        assert excluded == sorted(excluded, key=lambda one: not one["disagrees"]), excluded
        actual = {"state": body["state"], "doubts": set(body["doubts"]),
                  "skipped": body["rows_without_id"]} | lists | {
            f"row {one['externalId']}": (one["reason"], one["disagrees"]) for one in excluded}
        wanted = {"state": "preview" if is_preview else expected.word, "doubts": expected.doubts,
                  "skipped": expected.skipped} | expected.lists | {
            f"row {id}": why for id, why in expected.without_access.items()}
        if is_preview:
            actual["statuses"] = {one["value"]: one["meaning"] for one in body["statuses"]}
            wanted["statuses"] = expected.statuses
    assert actual == wanted, "\n".join(["the answer differs:", *compare(actual, wanted)])


def differences(actual: State, before: State, expected: Outcome | Refusal) -> list[str]:
    """The server renames a user whose userName another one takes, so the model cannot know all."""
    def facts(state: State) -> dict[str, object]:
        return state._replace(users={})._asdict() | {
            key: user._replace(id=user.id if key in before.users else 0, changed=date.min,
                               user_name=user.user_name if key in named else "")
            for key, user in state.users.items()}

    state, refused = before, []
    if isinstance(expected, Outcome):
        state, refused = expected.state, expected.lists.get("refused", [])
    named = {key for key, user in state.users.items() if user.active and key not in refused}
    return compare(facts(actual), facts(state))


# --- Invariants ---

def check_crowd(before: State, removed: set[str]) -> None:
    """Nobody has looked at the file that removes these people, and it does not name them."""
    active = {key: user for key, user in before.users.items() if user.active}
    share = len(removed) / max(len(active), 1)
    limit = 5 + len(active) * (0.02 + 0.002 * before.terms.every)
    assert len(removed) <= limit + 1e-9 and share < 1 and (
        len(removed) < 2 or share <= (0.5 if len(removed) == 2 else 0.1)), \
        f"a crowd was removed: {removed}"
    for user in (active[key] for key in removed):
        teams = [{key for key in active if name in active[key].groups} for name in user.groups]
        teams.append({key for key in active if active[key].department == user.department != ""})
        assert not any(len(team) >= 3 and team <= removed for team in teams), \
            f"a whole team was removed: {removed}"


def check_safety(company: Company, before: State, after: State, file: bytes,
                 lapsed: set[str]) -> None:
    """No unattended file may break these, however it is damaged, interrupted or repeated."""
    called_inactive = set()
    with suppress(Refusal):
        sheet = read(before, file, company.today)
        called_inactive = {row.id for row in sheet.rows if sheet.is_inactive(row)}
    check_crowd(before, {key for key, user in before.users.items() if user.active and
                         not after.users[key].active and id_of(key) not in called_inactive})
    for key, old in before.users.items():
        new, owner = after.users[key], company.owner_of(old.name)
        assert new.id == old.id and company.owner_of(new.name) is owner, f"{new} has taken {old}"
        assert plain(new.name) == plain(old.name), f"{old} was renamed to {new}"
        others = {user.email for user in after.users.values() if user.active and user is not new}
        assert new.email == old.email or new.email not in others, f"{new} shares its new email"
        if new.active and not old.active and key not in lapsed:
            assert any(old.changed < start <= company.today for start in owner.starts), \
                f"the leaver {old} was readmitted"


def check_leavers(after: State, sheet: Sheet) -> None:
    """After a whole run, nobody is active whose rows are all inactive."""
    gone = {id for id, rows in sheet.rows_of.items() if all(map(sheet.is_inactive, rows))}
    kept = [key for key, user in after.users.items() if user.active and id_of(key) in gone]
    assert not kept, f"these leavers are still active: {kept}"


def check_repetition(actual: State, expected: Outcome) -> None:
    """A file that was sent again after an interruption must remove nobody whom one run keeps."""
    lost = [key for key, user in actual.users.items()
            if not user.active and key in expected.lists.get("held", []) and
            expected.state.users[key].active]
    assert not lost, f"an interruption has ended the hold of {lost}"


class Calendar:
    """Knows from the files alone who must be out on which day, and who may be back."""

    def __init__(self) -> None:
        self.last_days: dict[str, date] = {}
        self.lapsed: set[str] = set()

    def read(self, after: State, sheet: Sheet) -> None:
        """A file that lacks a person does not take the last day back."""
        for key, user in after.users.items():
            rows = sheet.rows_of.get(id_of(key), [])
            if rows or not user.active:
                self.last_days.pop(key, None)
            if user.active and rows and all(
                    plain(row.name) == plain(user.name) and sheet.last_day(row) and
                    not sheet.starts_later(row) for row in rows):
                self.last_days[key] = max(row.end for row in rows)
            if user.active:
                self.lapsed.discard(key)

    def check_night(self, before: State, after: State, today: date) -> None:
        late = [key for key, day in self.last_days.items()
                if day < today and after.users[key].active]
        assert not late, f"these people have access after their last day: {late}"
        self.lapsed |= {key for key, user in before.users.items()
                        if user.active and not after.users[key].active}
