"""A random company sends files, and each answer and its effect must agree with file_model.py."""
import random
from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import date

import file_judge as judge
import file_model as model
from file_company import Company
from file_model import Choices, Outcome, State
from file_rows import TODAY
from file_sheet import EMPTY, Refusal
from scim import Object, patch_body
from waiting import wait_until
from web import BROKEN, Answer


class Story(ABC):
    """A turn is `prepare`, and then either `send`, or `send_under_faults` and `send_again`.

    Between turns, the administrator may `decide`, and the story may `reach_day`.
    """

    def __init__(self, name: str, rng: random.Random) -> None:
        self.name, self.rng = name, rng
        self.company = Company(rng, f"{name}.example", TODAY)
        self.awaited: dict[str, model.Awaited] = {"": frozenset()}  # by the memo's hashes
        self.state = self.first_state = self.observe()
        self.calendar = judge.Calendar()
        self.is_confirmed = self.is_failing = False
        self.last_read = TODAY  # the day of the last file that was not refused
        self.seen: Counter[str] = Counter()  # the cases that the story has met

    @abstractmethod
    def get(self, path: str) -> Object:
        """Returns the body of the answer to a path below the directory."""

    @abstractmethod
    def upload(self, route: str, query: dict[str, str]) -> Answer:
        """Sends `self.file` once to the route `preview` or `file`."""

    @abstractmethod
    def write(self, method: str, path: str, body: Object) -> None:
        """Sends a request to a path below the directory, which must accept it."""

    @abstractmethod
    def await_children(self) -> None:
        """Waits until no child of a worker can write to the directory."""

    def upload_without_faults(self, query: dict[str, str]) -> Answer:
        return self.upload("file", query)

    def observe(self) -> State:
        def unhash(hashes: str) -> model.Awaited:
            """New hashes are taken for the people whom the model awaits, if they are as many."""
            awaited = self.awaited.get(hashes)
            if awaited is None:
                awaited = self.awaited[hashes] = self.expected.state.awaited
            assert len(awaited) == hashes.count(","), f"the memo has {hashes}, for {awaited}"
            return awaited

        return judge.observe(self.get, unhash)

    def expect(self, choices: Choices | None) -> Outcome | Refusal:
        return judge.expect(self.state, self.file, self.company.today, choices)

    def choose(self, answers: dict[str, str]) -> Choices:
        return Choices(answers, dict(self.company.meanings), self.company.every)

    def preview(self, choices: Choices) -> Object:
        def attempt() -> Answer | None:
            with suppress(*BROKEN):
                answer = self.upload("preview", judge.query_of(choices))
                return answer if answer.status < 500 and answer.status != 429 else None
            return None

        answer = wait_until(attempt, f"a preview for {self.name}", pause_s=0.5)
        judge.check_answer(answer.status, answer.json, self.expect(choices), is_preview=True)
        return answer.json

    def prepare(self, is_attended: bool, is_damaged: bool) -> None:
        """Draws the next file. If an administrator attends, the file is previewed."""
        company = self.company
        self.query, self.choices, self.first_state = {}, None, self.state
        if not self.state.users:
            self.damage, self.file = "question open", company.file("question open")
            self.preview(self.choose({}))
        company.live()
        self.damage = company.draw_damage() if is_damaged else ""
        self.file = company.file(self.damage)
        if self.damage == "cut":
            self.file = company.cut(self.file, self.state.terms.needs_line_end and not is_attended)
        if is_attended and "plan" in (preview := self.preview(first := self.choose({}))):
            self.explain(preview["statuses"])
            self.choices = self.choose(judge.answer_truly(company, self.state, preview))
            plan = (preview if self.choices == first else self.preview(self.choices)).get("plan")
            self.query = judge.query_of(self.choices) | {"confirm": plan} if plan else {}
            self.choices = self.choices if plan else None
        self.expected = self.expect(self.choices)

    def explain(self, statuses: list[Object]) -> None:
        """The administrator sometimes says what an unknown status means."""
        for one in statuses:
            if one["meaning"] is None and self.rng.random() < 0.5:
                meanings = ["active"] if one["value"] == EMPTY else ["active", "leaving"]
                self.company.meanings[one["value"]] = self.rng.choice(meanings)

    def prepare_any(self) -> None:
        """A first file is right. Administrators seldom confirm a damaged one."""
        is_attended = not self.is_confirmed or self.rng.random() < 0.3
        share_damaged = 0 if not self.is_confirmed else 0.25 if is_attended else 0.6
        self.prepare(is_attended, self.rng.random() < share_damaged)

    def send(self) -> None:
        def attempt() -> Answer | None:
            answer = self.upload_without_faults(self.query)
            return answer if answer.status != 429 else None

        expected = self.expect(self.choices)
        answer = wait_until(attempt, f"a turn for {self.name}", pause_s=0.5)
        if answer.status == 202 or answer.status >= 500:  # The cluster is still recovering.
            self.seen["unfinished"] += 1
            assert self.seen["unfinished"] < 10, f"the answer is {answer.status} {answer.json}"
            return self.send_again()
        judge.check_answer(answer.status, answer.json, expected, is_preview=False)
        before, self.state = self.state, self.observe()
        wrong = judge.differences(self.state, before, expected)
        assert not wrong, "\n".join(wrong)
        if self.choices is None:
            judge.check_safety(self.company, self.first_state, self.state, self.file,
                               self.calendar.lapsed)
        warnings, self.is_failing = self.warning_kinds(), isinstance(expected, Refusal)
        if isinstance(expected, Refusal):
            assert "source" in warnings, "a refused file has raised no warning"
            self.seen[expected.args[1]] += 1
        else:
            self.check_accepted(before, expected, warnings)

    def warning_kinds(self) -> set[str]:
        return {one["kind"] for one in self.get("")["warnings"]} & {"source", "skipped"}

    def check_accepted(self, before: State, expected: Outcome, warnings: set[str]) -> None:
        sheet = model.read(before, self.file, self.company.today, self.choices)
        judge.check_leavers(self.state, sheet)
        self.calendar.read(self.state, sheet)
        causes = {"source": expected.word == "held",
                  "skipped": expected.skipped or "refused" in expected.lists}
        assert warnings == set(filter(causes.get, causes)), f"the warnings are {warnings}"
        self.is_confirmed, self.last_read = True, self.company.today
        kind = "unattended" if self.choices is None else "confirmed"
        self.seen.update([kind, *expected.doubts, *(f"{kind} {name}" for name in expected.lists),
                          *(self.choices.answers.values() if self.choices else ()),
                          *(f"no access by {why}" for why, _ in expected.without_access.values()),
                          *(f"waiting {what}" for what, _ in self.state.waiting)])
        self.seen.update(["awaited successor"] * len(self.state.awaited) +
                         [f"crowd by {expected.crowd}"] * bool(expected.crowd))
        for key in before.lapsed:
            self.seen["extension" if self.state.users[key].active else
                      "chance kept" if key in self.state.lapsed else
                      "extension held" if ("returns", key) in self.state.waiting else "lapse"] += 1

    def send_under_faults(self) -> None:
        """The answer may be any, and may come from a second try of the front."""
        self.calendar.last_days.clear()
        with suppress(*BROKEN):
            self.upload("file", self.query)

    def send_again(self) -> None:
        """The model goes on from whatever the interrupted run has written."""
        self.await_children()
        before, self.state = self.state, self.observe()
        is_whole = not judge.differences(self.state, before, self.expected)
        self.seen["partly written"] += self.state.users != before.users and not is_whole
        if self.choices is None:
            judge.check_safety(self.company, before, self.state, self.file, self.calendar.lapsed)
        elif "plan" in (preview := self.preview(self.choices)):
            self.query["confirm"] = preview["plan"]
        else:
            self.is_failing = "source" in self.warning_kinds()
            return
        self.send()
        if isinstance(self.expected, Outcome):
            judge.check_repetition(self.state, self.expected)

    # --- Without a file ---

    def await_state(self, wanted: State) -> None:
        """The warning `source` must follow too."""
        def has_settled() -> bool:
            self.state = self.observe()
            wrong[:] = judge.differences(self.state, wanted, Outcome(wanted))
            wrong.extend(judge.compare({"the warning": "source" in self.warning_kinds()},
                                       {"the warning": warns}))
            return not wrong

        silent_days, wrong = (self.company.today - self.last_read).days, []
        warns = self.is_failing or model.is_held(wanted) or model.is_overdue(wanted, silent_days)
        wait_until(has_settled, lambda: "the end of these differences:\n" + "\n".join(wrong),
                   pause_s=0.5)

    def decide(self) -> None:
        """The administrator approves the held removals, and lets some of the leavers return."""
        self.first_state = self.state
        if model.held_users(self.state):
            self.write("POST", "/source/run", {"approve": self.get("/source")["held"]["id"]})
            self.await_state(model.approve(self.state))
            self.seen["approval of a part" if model.is_held(self.state) else "approval"] += 1
        taken = {user.user_name for user in self.state.users.values() if user.active}
        for kind, key in sorted(self.state.waiting):
            user = self.state.users[key]
            if kind == "returns" and user.user_name not in taken and self.rng.random() < 0.7:
                path = f"/scim/v2/Users/{user.id}"
                self.write("PATCH", path, patch_body(("replace", "active", True)))
                self.await_state(model.set_active(self.state, {key}, True))
                self.seen["return by hand"] += 1

    def reach_day(self, today: date) -> None:
        """The cluster's clock has moved on to this day."""
        self.first_state = before = self.state
        self.company.begin_day(today)
        self.await_state(model.reach_day(before, today))
        self.calendar.check_night(before, self.state, today)
        self.seen.update(["last day"] * len(self.state.lapsed - before.lapsed) +
                         ["overdue"] * model.is_overdue(before, (today - self.last_read).days))

    @contextmanager
    def explaining(self) -> Iterator[None]:
        """Adds to a failure what is needed to understand it."""
        try:
            yield
        except AssertionError as error:
            users = [f"{key}: {tuple(user)}" for key, user in self.first_state.users.items()]
            raise AssertionError("\n".join([
                f"{self.name}: {error}",
                f"On {self.company.today}, with the damage {self.damage!r} and "
                f"{self.choices}, the last file was:", self.file.decode(errors="replace"),
                f"Before, there were {self.first_state._replace(users={})} and:", *users
            ])) from error
