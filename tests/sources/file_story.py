"""A random company sends files, and each answer and its effect must agree with file_model.py."""
import random
from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress

import file_judge as judge
from file_company import DAMAGES, Company
from file_model import Outcome, Refusal
from file_rows import TODAY
from scim import Object
from waiting import wait_until
from web import BROKEN, Answer


class Story(ABC):
    """A turn is `prepare`, and then either `send`, or `send_under_faults` and `send_again`."""

    def __init__(self, name: str, rng: random.Random) -> None:
        self.name, self.rng = name, rng
        self.company = Company(rng, f"{name}.example", TODAY)
        self.state = judge.observe(self.get)
        self.is_confirmed = False
        self.seen: Counter[str] = Counter()  # the cases that the story has met

    @abstractmethod
    def get(self, path: str) -> Object:
        """Returns the body of the answer to a path below the directory."""

    @abstractmethod
    def upload(self, route: str, query: dict[str, str]) -> Answer:
        """Sends `self.file` once to the route `preview` or `file`."""

    @abstractmethod
    def await_children(self) -> None:
        """Waits until no child of a worker can write to the directory."""

    def upload_without_faults(self, query: dict[str, str]) -> Answer:
        return self.upload("file", query)

    def expect(self, answers: judge.Answers) -> Outcome | Refusal:
        return judge.expect(self.state, self.file, self.company.today, answers)

    def preview(self, answers: dict[str, str]) -> Object:
        def attempt() -> Answer | None:
            with suppress(*BROKEN):
                answer = self.upload("preview", judge.query_of(answers))
                return answer if answer.status < 500 and answer.status != 429 else None
            return None

        answer = wait_until(attempt, f"a preview for {self.name}", pause_s=0.5)
        judge.check_answer(answer.status, answer.json, self.expect(answers), is_preview=True)
        return answer.json

    def prepare(self, is_attended: bool, is_damaged: bool) -> None:
        """Draws the next file. If an administrator attends, the file is previewed."""
        company = self.company
        company.live()
        self.damage = self.rng.choice(DAMAGES) if is_damaged else ""
        self.file = company.file(self.damage)
        if self.damage == "cut":
            self.file = company.cut(self.file, self.state.needs_line_end and not is_attended)
        self.answers: judge.Answers = None
        self.query, self.first_state = {}, self.state
        if is_attended and "plan" in (preview := self.preview({})):
            self.answers = judge.answer_truly(company, self.state, preview)
            plan = (self.preview(self.answers) if self.answers else preview)["plan"]
            self.query = judge.query_of(self.answers) | {"confirm": plan}
        self.expected = self.expect(self.answers)

    def prepare_any(self) -> None:
        """A first file is right. Administrators seldom confirm a damaged one."""
        is_attended = not self.is_confirmed or self.rng.random() < 0.3
        share_damaged = 0 if not self.is_confirmed else 0.25 if is_attended else 0.6
        self.prepare(is_attended, self.rng.random() < share_damaged)

    def send(self) -> None:
        def attempt() -> Answer | None:
            answer = self.upload_without_faults(self.query)
            return answer if answer.status != 429 else None

        expected = self.expect(self.answers)
        answer = wait_until(attempt, f"a turn for {self.name}", pause_s=0.5)
        if answer.status == 202 or answer.status >= 500:  # The cluster is still recovering.
            self.seen["unfinished"] += 1
            assert self.seen["unfinished"] < 10, f"the answer is {answer.status} {answer.json}"
            return self.send_again()
        judge.check_answer(answer.status, answer.json, expected, is_preview=False)
        before, self.state = self.state, judge.observe(self.get)
        wrong = judge.differences(self.state, before, expected)
        assert not wrong, "\n".join(wrong)
        if self.answers is None:
            judge.check_safety(self.company, self.first_state, self.state, self.file)
        warnings = {one["kind"] for one in self.get("")["warnings"]} & {"source", "skipped"}
        if isinstance(expected, Refusal):
            assert "source" in warnings, "a refused file has raised no warning"
            self.seen[expected.args[1]] += 1
        else:
            self.check_accepted(expected, warnings)

    def check_accepted(self, expected: Outcome, warnings: set[str]) -> None:
        judge.check_leavers(self.state, self.file, self.company.today)
        causes = {"source": expected.word == "held",
                  "skipped": expected.skipped or "refused" in expected.lists}
        assert warnings == set(filter(causes.get, causes)), f"the warnings are {warnings}"
        self.is_confirmed = True
        kind = "unattended" if self.answers is None else "confirmed"
        self.seen.update([kind, *expected.doubts, *(self.answers or {}).values(),
                          *(f"{kind} {name}" for name in expected.lists)])

    def send_under_faults(self) -> None:
        """The answer may be any, and may come from a second try of the front."""
        with suppress(*BROKEN):
            self.upload("file", self.query)

    def send_again(self) -> None:
        """The model goes on from whatever the interrupted run has written."""
        self.await_children()
        before, self.state = self.state, judge.observe(self.get)
        is_whole = not judge.differences(self.state, before, self.expected)
        self.seen["partly written"] += self.state.users != before.users and not is_whole
        if self.answers is None:
            judge.check_safety(self.company, before, self.state, self.file)
        elif "plan" in (preview := self.preview(self.answers)):
            self.query["confirm"] = preview["plan"]
        else:
            return
        self.send()
        if isinstance(self.expected, Outcome):
            judge.check_repetition(self.state, self.expected)

    @contextmanager
    def explaining(self) -> Iterator[None]:
        """Adds to a failure what is needed to understand it."""
        try:
            yield
        except AssertionError as error:
            users = [f"{key}: {tuple(user)}" for key, user in self.first_state.users.items()]
            raise AssertionError("\n".join([
                f"{self.name}: {error}",
                f"On {self.company.today}, with the damage {self.damage!r}, the answers "
                f"{self.answers} and the hold {set(self.first_state.hold)}, this was sent:",
                self.file.decode(errors="replace"), "The users were:", *users])) from error
