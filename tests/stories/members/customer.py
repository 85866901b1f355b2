"""What happens at one customer: the steps of its provider, its people and the application."""
from collections import Counter
from dataclasses import replace
from random import Random
from typing import Any

from .directory import Directory
from .identity import Person, SignOn, has_trusted_address
from .inbox import Queue
from .oracle import Memory, Oracle, Session
from .vendor import Vendor


class Customer:
    def __init__(self, app: Vendor, directory: Directory, queue: Queue, sign_on: SignOn,
                 rng: Random, log: list[str], counts: Counter) -> None:
        self.app, self.directory, self.queue = app, directory, queue
        self.rng, self.log, self.counts = rng, log, counts
        self.name, self.letter = directory.name, directory.name[-1]
        self.oracle = Oracle(app, directory, counts)
        self.sign_on = sign_on
        self.note(f"signs in with {type(sign_on).__name__}")
        self.people: list[Person] = []
        self.free: list[str] = []  # These addresses may pass on.
        self.given_up: set[str] = set()
        self.just_given_up: set[str] = set()  # The application has not heard of that yet.
        self.connected = self.live = self.is_behind = self.needs_catch_up = False

    @property
    def memory(self) -> Memory:
        return self.oracle.memory

    def note(self, text: str) -> None:
        self.log.append(f"{self.letter}: {text}")

    def attempt(self, command: str, *parameters: Any) -> dict:
        answer = self.app.attempt(command, self.name, *parameters)
        self.note(f"  {command} {parameters}: {answer}")
        self.counts[answer.get("error", command).lower()] += 1
        return answer

    def step(self) -> None:
        weights = {self.sign_in: 5, self.use_password: 3, self.invite: 2, self.remove: 2,
                   self.borrow_address: .5}
        if self.connected:
            weights |= {self.assign: 4, self.regroup: 4, self.sign_in_locally: 2,
                        self.sign_in_elsewhere: .5}
        if self.live:
            weights |= {self.hire: 3, self.leave: 3, self.rename: 1, self.erase: .7}
        act, = self.rng.choices(list(weights), list(weights.values()))
        person = self.rng.choice(self.people)
        if not person.erased:
            self.note(f"{act.__name__} {person.name}")
            act(person)

    # --- The provider ---

    def new_address(self) -> str:
        return f"{self.rng.getrandbits(32):08x}@{self.letter}.example"

    def new_person(self) -> Person:
        address = self.free.pop() if self.free else self.new_address()
        self.people.append(Person(f"Person{len(self.people)}{self.letter}", address))
        return self.people[-1]

    def pass_address_on(self, person: Person) -> None:
        self.free.append(person.address)
        self.given_up.add(person.address)
        self.just_given_up.add(person.address)
        person.address = self.new_address()

    def send(self, person: Person) -> None:
        self.directory.send(person)
        self.is_behind = True
        self.note(f"  sent {person}")

    def hire(self, _: Person) -> None:
        person = self.new_person()
        acts = [self.assign, self.invite] if self.rng.random() < .6 else [self.assign]
        for act in self.rng.sample(acts, len(acts)):
            act(person)
            if self.rng.random() < .5:
                self.deliver()

    def assign(self, person: Person) -> None:
        if self.live and not person.assigned:
            self.memory.removed.discard(person.name)
        person.assigned = True
        self.send(person)

    def rename(self, person: Person) -> None:
        if person.assigned:
            self.oracle.doubt_invitations({person.address})
            self.pass_address_on(person)
            self.send(person)

    def leave(self, person: Person) -> None:
        if not person.assigned:
            return
        person.assigned = False
        self.send(person)
        self.memory.withheld.discard(person.name)
        for session in self.oracle.sessions:
            session.must_end |= session.person is person
        if self.directory.deletes and self.rng.random() < .7:
            self.oracle.orphaned |= self.oracle.invitations({person.address})
            self.pass_address_on(person)

    def regroup(self, _: Person) -> None:
        self.note(self.directory.change_group([one.user for one in self.people if one.user]))
        self.is_behind = True

    # --- Sign-ins ---

    def enter(self, person: Person, call: str, who: Any, local: bool = False) -> dict:
        secret = str(self.rng.getrandbits(48))
        answer = self.attempt("sign_in", call, who, secret, local)
        if "error" in answer:
            return answer
        row = self.oracle.accounts()[answer["value"]["id"]]
        if call == "check" and row["serial"] in self.oracle.orphaned and row["name"] != person.name:
            return answer  # The oracle has counted it: this could have been the heir's password.
        is_out = self.live and not person.assigned
        assert row["owner"] == person.name, f"{person} has entered {row}"
        assert not is_out or local and self.is_behind, f"{person} is in without an assignment"
        if person.assigned:
            self.oracle.check_home(person, row)
        session = Session(person, row["serial"], secret, answer["value"]["ticket"], is_out)
        assert self.oracle.visit([session]), f"{session} is not valid"
        self.oracle.sessions.append(session)
        return answer

    def sign_in(self, person: Person) -> None:
        claims = self.sign_on.claims(person)
        answer = self.enter(person, "admit", claims)
        error = answer.get("error")
        if person.assigned and error:
            assert error in ("Broken", "declined") and self.app.faults, f"{person} is locked out"
        elif person.assigned:
            self.memory.proven.add(person.name)
        elif answer.get("detail") == "newcomer" and has_trusted_address(claims):
            assert not self.live and not self.oracle.accounts_of(person), f"{person} is not new"
            self.invite(person)
        elif not error and not self.connected and self.sign_on.needs_added_key:
            self.add_key(person, answer["value"]["id"], claims)

    def add_key(self, person: Person, account_id: str, claims: dict) -> None:
        self.attempt("add", account_id, {
            "name": person.name, "email": person.address,
            "issuer": claims["iss"], "subject": claims["sub"], "key": person.key})

    def sign_in_locally(self, person: Person) -> None:
        answer = self.enter(person, "admit", self.sign_on.claims(person), local=True)
        assert person.users or "error" in answer, f"{person} was never assigned"
        if self.is_settled(person) and person.name in self.memory.proven:
            assert "error" not in answer, f"{person} is locked out in an outage"

    def sign_in_elsewhere(self, person: Person) -> None:
        """Another tenant of the provider has given the same key to a stranger."""
        stranger = replace(person, address="stranger@elsewhere.example")
        claims = replace(self.sign_on, tenant="elsewhere").claims(stranger)
        answer = self.attempt("sign_in", "admit", claims, "stranger", False)
        assert answer.get("error") == "other_issuer" and answer.get("detail") != "newcomer", answer

    def borrow_address(self, person: Person) -> None:
        """A stranger of the same tenant has the person's address as an unverified email."""
        claims = self.sign_on.claims(Person("Stranger", self.new_address()))
        claims |= {"email": person.address, "email_verified": False}
        answer = self.attempt("sign_in", "admit", claims, "stranger", False)
        assert "error" in answer, f"a stranger is in with the address of {person}"

    def use_password(self, person: Person) -> None:
        for row in self.oracle.accounts_of(person):
            if row["user_id"] or row["serial"] not in self.oracle.doubtful:
                local = self.rng.random() < .3
                answer = self.enter(person, "check", row["id"], local)
                if self.is_settled(person) and self.memory.homes[person.name] == row["serial"]:
                    assert "error" not in answer, f"{person} has no password"

    def is_settled(self, person: Person) -> bool:
        is_calm = not self.is_behind and not self.app.faults
        return is_calm and person.assigned and person.name in self.memory.homes

    # --- The application's administrators ---

    def invite(self, person: Person) -> None:
        rows = self.oracle.accounts_of(person)
        details = {"name": person.name, "email": person.address}
        if not rows:
            self.attempt("invite", details)
            self.oracle.doubt_invitations({person.address} & self.just_given_up)
            self.memory.withheld.discard(person.name)
            self.needs_catch_up = True
        elif self.live and self.is_settled(person) and "provision" in self.app.options:
            assert self.attempt("invite", details).get("error") == "exists", f"{person} has two"

    def remove(self, person: Person) -> None:
        is_settled = self.is_settled(person)
        for row in self.oracle.accounts_of(person):
            if "error" in self.attempt("remove", row["id"]):
                return
            self.memory.homes.pop(person.name, None)
            self.memory.removed.add(person.name)
            self.needs_catch_up = True
            answer = self.attempt("sign_in", "check", row["id"], "removed", False)
            assert "error" in answer, f"{row} has a password after its removal"
        if is_settled:
            self.memory.withheld.add(person.name)

    def erase(self, person: Person) -> None:
        if self.app.faults or not person.users:
            return
        self.leave(person)
        rows = self.oracle.accounts_of(person)
        by_library = self.rng.random() < .5
        for row in rows:
            if by_library and self.rng.random() < .5:
                self.attempt("remove", row["id"])
            if by_library or row["user_id"] not in person.users:
                self.attempt("erase", row["id"])
                assert row["user_id"] not in self.directory.read("Users"), f"{row} is not erased"
        self.directory.erase(person)
        person.erased = self.is_behind = True
        self.memory.erased.add(person.name)
        self.counts["erased_people"] += 1

    # --- Webhooks ---

    def deliver(self) -> None:
        """Passes the webhooks on in their order. One that fails waits for the next attempt."""
        if not self.is_behind:
            return
        last = self.directory.sequence()
        self.queue.wait_for(lambda: self.queue.sequence >= last)
        while self.queue.webhooks:
            if "error" in self.app.attempt("receive", *self.queue.webhooks[0]):
                assert "end_sessions" in self.app.faults, "a webhook has failed"
                return self.note("a webhook fails")
            self.queue.webhooks.popleft()
        self.note("the webhooks have arrived")
        self.is_behind = False
        self.just_given_up.clear()
        self.oracle.orphaned.clear()

    def sync(self) -> None:
        before = self.queue.syncs
        self.directory.world.api("POST", "/webhooks/1/sync", {"directory": self.name})
        self.queue.wait_for(lambda: self.queue.syncs > before)
        self.is_behind = True
        self.deliver()

    def audit(self, is_complete: bool = False) -> None:
        self.deliver()
        if self.is_behind:
            return
        self.oracle.check_sessions()
        if self.app.faults:
            return
        if self.needs_catch_up:  # Without a cause, it would hide what the webhooks have missed.
            self.attempt("catch_up")
            self.needs_catch_up = False
        if self.live:
            self.oracle.check_accounts(is_complete)
        if erased := [person for person in self.people if person.name in self.memory.erased]:
            addresses = {person.address for person in erased} - self.given_up
            self.oracle.check_erased([*addresses, *(person.name for person in erased)])

    # --- The customer's life ---

    def connect(self) -> None:
        self.app("connect", self.name, self.sign_on.connection())
        self.connected = True
        self.assign(self.people[0])

    def go_live(self) -> None:
        self.note("goes live")
        self.directory.api("PATCH", "", {"live": True})
        self.live = self.is_behind = True
        self.oracle.forgotten = {row["serial"] for person in self.people if not person.assigned
                                 for row in self.oracle.accounts_of(person)}
        for session in self.oracle.sessions:
            session.must_end |= not session.person.assigned

    def recover_application(self, memory: Memory) -> None:
        """Old tickets are still tried: none may open another account, or serve a leaver."""
        self.oracle.memory = memory
        memory.withheld.clear()
        self.oracle.doubt_invitations(self.given_up)
        for session in self.oracle.sessions:
            session.must_end = not session.person.assigned
        self.sync()
        for person in self.people:
            if person.erased and person.name not in memory.erased:
                self.erase_again(person)
        self.needs_catch_up = True

    def erase_again(self, person: Person) -> None:
        """Rollcall does not repeat its event, and the library's `erase` needs an account."""
        rows = self.oracle.accounts_of(person)
        for row in rows:
            self.attempt("erase", row["id"])
        if any(row["user_id"] in person.users for row in rows):
            self.memory.erased.add(person.name)
        else:
            self.counts["unreachable_erasures"] += 1

    def recover_directory(self) -> None:
        """Follows docs/operate/restore.md#after-a-restore."""
        self.oracle.doubt_invitations(self.given_up)
        self.memory.withheld.clear()
        self.is_behind = True
        self.deliver()
        users = {user["externalId"]: key for key, user in self.directory.read("Users").items()}
        for person in self.people:
            if not person.assigned and person.name in self.memory.proven:
                self.sign_in(person)
        for person in self.people:  # In this order, an address is free before its heir needs it.
            person.user = users.get(person.key)
            (self.directory.erase if person.erased else self.send)(person)
        self.sync()  # Without it, a leaver whose return changed nothing would need `bind`.
        before = self.queue.syncs
        self.directory.api("DELETE", "/warnings/restored")
        self.queue.wait_for(lambda: self.queue.syncs > before)
        self.is_behind = True
        self.audit()
