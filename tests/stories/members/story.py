"""The plot: two customers of one application connect, go live, and meet both kinds of restore."""
import traceback
from collections import Counter
from copy import deepcopy
from random import Random
from typing import Callable, Iterator

from world import World

from .customer import Customer
from .directory import Directory
from .identity import SIGN_ONS
from .inbox import Inbox, Queue
from .vendor import Vendor

OPTIONS = ("none", "all", "some")
FAULTS = ("no_seats", "create", "changed", "group", "end_sessions")


def choose_options(which: str, rng: Random) -> list[str]:
    share = {"none": 0, "some": .5, "all": 1}[which]
    options = {name for name in ("tickets", "provision", "group") if rng.random() < share}
    if "tickets" not in options or rng.random() < .5:
        options.add("end_sessions")
    return sorted(options)


class Story:
    def __init__(self, world: World, inbox: Inbox, send: Callable[..., dict], options: str,
                 seed: int) -> None:
        self.name = f"{options}-{seed}"
        self.rng = Random(self.name)
        self.app = Vendor(send, choose_options(options, self.rng))
        settings = {"url": world.url, "token": world.admin, "secret": inbox.secret}
        self.app("start", settings, self.app.options)
        self.log, self.counts = [f"options: {self.app.options}"], Counter()
        self.customers = [
            Customer(self.app, Directory(world, name, self.rng),
                     inbox.queues.setdefault(name, Queue()),
                     self.rng.choice(SIGN_ONS)(self.app, self.rng), self.rng, self.log, self.counts)
            for name in (f"{self.name}-a", f"{self.name}-b")]
        self.phases = self.tell()

    def each(self, act: Callable[[Customer], None]) -> None:
        for customer in self.customers:
            act(customer)

    def rounds(self, count: int) -> None:
        for _ in range(count):
            faults = self.rng.sample(FAULTS, self.rng.choice([0, 0, 1, 2]))
            is_late = self.rng.random() < .5
            self.log.append(f"faults: {faults}")
            self.app.set_faults(faults)
            for customer in self.rng.choices(self.customers, [3, 1], k=14):
                customer.step()
                if not is_late:
                    customer.deliver()
            if faults:
                self.each(Customer.audit)
                self.app.set_faults([])
                for customer in self.customers:
                    customer.needs_catch_up = True
            self.each(Customer.audit)

    def lose_work_of_application(self) -> None:
        self.log.append("the application is backed up")
        self.app.back_up()
        memories = [deepcopy(customer.memory) for customer in self.customers]
        self.rounds(2)
        self.log.append("the application is restored")
        self.app.restore()
        for customer, memory in zip(self.customers, memories):
            customer.recover_application(memory)
        self.each(Customer.audit)

    def tell(self) -> Iterator[None]:
        """Yields for the cluster's backup, and for its restore."""
        restored_in = self.rng.randrange(3)
        for customer in self.customers:
            for person in [customer.new_person() for _ in range(4)][:3]:
                customer.invite(person)
        self.rounds(1)
        self.each(Customer.connect)
        self.rounds(2)
        self.each(Customer.go_live)
        for phase in range(3):
            if phase == 1:
                yield
                self.log.append("Rollcall is backed up")
            elif phase == 2:
                yield
                self.log.append("Rollcall is restored")
                self.each(Customer.recover_directory)
            self.rounds(1)
            if phase == restored_in:
                self.lose_work_of_application()
            self.rounds(1)
        for customer in self.customers:
            for person in customer.people:
                customer.sign_in(person)
            customer.audit(is_complete=True)
            self.counts["people"] += len(customer.people)

    def advance(self) -> None:
        try:
            next(self.phases, None)
        except Exception:
            print("\n    ".join([f"[FAIL] story {self.name}", *self.log, traceback.format_exc()]))
            self.counts["failed"] = 1
