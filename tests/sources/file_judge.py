"""Compares a real directory and the real answers with file_model.py.

The invariants at the end do not use the model's decisions, so they can find a gap in the rules.
"""
import json
from collections.abc import Callable
from contextlib import suppress
from datetime import date, datetime, timedelta
from pathlib import Path

from file_company import Company
from file_model import (Outcome, Refusal, State, User, are_many, id_of, is_inactive, plain, predict,
                        read)
from file_rows import UTC_OFFSET
from scim import Object

Answers = dict[str, str] | None  # None for an unattended file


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


def observe(get: Callable[[str], Object]) -> State:
    """`get` answers a path below the directory, also with the body of a 404."""
    def user_of(one: Object) -> User:
        changed = datetime.fromisoformat(one["meta"]["lastModified"])
        changed += timedelta(minutes=UTC_OFFSET)
        return User(one["displayName"], one.get("emails", [{}])[0].get("value", ""),
                    one.get("title", ""), one["active"],
                    frozenset(group["display"] for group in one.get("groups", [])),
                    one["userName"], int(one["id"]), changed.date())

    def resources(kind: str) -> list[Object]:
        page = get(f"/scim/v2/{kind}?count=1000")
        assert page.get("totalResults") == len(page.get("Resources", [])), page
        return page.get("Resources", [])

    users, groups = resources("Users"), resources("Groups")
    key_of = {one["id"]: one["externalId"] for one in users}
    assert len(set(key_of.values())) == len(users), f"two users have one external ID: {key_of}"
    source, hold = get("/source"), set()
    if source.get("held"):
        held = get("/source/held")
        hold = {*((key_of[one["id"]],) for one in held["users"]),
                *(("", one["displayName"]) for one in held["groups"]),
                *((key_of[one["member"]["id"]], one["group"]["displayName"])
                  for one in held["memberships"])}
    return State({one["externalId"]: user_of(one) for one in users},
                 frozenset(one["displayName"] for one in groups), frozenset(hold),
                 json.loads(source["memo"] or "{}").get("line_end", False))


def expect(before: State, file: bytes, today: date, answers: Answers) -> Outcome | Refusal:
    try:
        return predict(before, file, today, answers)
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


def query_of(answers: dict[str, str]) -> dict[str, str]:
    return {"utc_offset": str(UTC_OFFSET)} | {
        word: ",".join(key for key in answers if answers[key] == word) for word in answers.values()}


def check_answer(status: int, body: Object, expected: Outcome | Refusal, is_preview: bool) -> None:
    if isinstance(expected, Refusal):
        actual, wanted = (status, body.get("reason")), expected.args
    else:
        assert status == 200, f"the answer is {status} {body.get('detail')}"
        lists = {kind: sorted(item["externalId"] for item in items)
                 for kind, items in body["lists"].items() if items}
        actual = (body["state"], sorted(body["doubts"]), body["rows_without_id"],
                  sorted(lists.items()))
        wanted = ("preview" if is_preview else expected.word, sorted(expected.doubts),
                  expected.skipped, sorted(expected.lists.items()))
    assert actual == wanted, f"the answer is\n{actual}\nand in the model\n{wanted}"


def differences(actual: State, before: State, expected: Outcome | Refusal) -> list[str]:
    """The server renames a user whose userName another one takes, so the model cannot know all."""
    def facts(state: State) -> dict[object, object]:
        return {key: user._replace(id=user.id if key in before.users else 0, changed=date.min,
                                   user_name=user.user_name if key in named else "")
                for key, user in state.users.items()} | {
            "the groups": state.groups, "the hold": state.hold, "line_end": state.needs_line_end}

    state, refused = before, []
    if isinstance(expected, Outcome):
        state, refused = expected.state, expected.lists.get("refused", [])
    named = {key for key, user in state.users.items() if user.active and key not in refused}
    real, model = facts(actual), facts(state)
    return [f"{key} is {real.get(key)}, in the model {model.get(key)}"
            for key in real | model if real.get(key) != model.get(key)]


# --- Invariants ---

def check_safety(company: Company, before: State, after: State, file: bytes) -> None:
    """No unattended file may break these, however it is damaged, interrupted or repeated."""
    active = {key: user for key, user in before.users.items() if user.active}
    called_inactive = set()
    with suppress(Refusal):
        called_inactive = {row.id for row in read(file, before.needs_line_end).rows
                           if is_inactive(row, company.today)}
    removed = [key for key in active
               if not after.users[key].active and id_of(key) not in called_inactive]
    assert not are_many(len(removed), len(active)), f"a crowd was removed: {removed}"
    for key, old in before.users.items():
        new, owner = after.users[key], company.owner_of(old.name)
        assert new.id == old.id and company.owner_of(new.name) is owner, f"{new} has taken {old}"
        assert plain(new.name) == plain(old.name), f"{old} was renamed to {new}"
        others = {user.email for user in after.users.values() if user.active and user is not new}
        assert new.email == old.email or new.email not in others, f"{new} shares its new email"
        if new.active and not old.active:
            assert any(old.changed < start <= company.today for start in owner.starts), \
                f"the leaver {old} was readmitted"


def check_leavers(after: State, file: bytes, today: date) -> None:
    """After a whole run, nobody is active whose rows are all inactive."""
    rows = read(file, after.needs_line_end).rows
    gone = {row.id for row in rows} - {row.id for row in rows if not is_inactive(row, today)}
    kept = [key for key, user in after.users.items() if user.active and id_of(key) in gone]
    assert not kept, f"these leavers are still active: {kept}"


def check_repetition(actual: State, expected: Outcome) -> None:
    """A file that was sent again after an interruption must remove nobody whom one run keeps."""
    lost = [key for key, user in actual.users.items()
            if not user.active and key in expected.lists.get("held", []) and
            expected.state.users[key].active]
    assert not lost, f"an interruption has ended the hold of {lost}"
