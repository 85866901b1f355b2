"""The directories and receivers of a run, and the actors that do operations on them."""
import itertools
import random
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any, Callable, Iterable, Iterator

import costly
import grants
import journal
from application import Application
from client import Client
from clusters import Clusters
from customer import Customer, GoogleCustomer, LdapCustomer
from directory import Directory
from dns_server import DnsServer
from origins import Google, GoogleOrigin, LdapOrigin, Slapd
from receiver import Receiver
from stack import NODES, Stack
from uploader import Uploader

# For each role: the number of its actors, and their mean pause in seconds after an operation.
ROLES = {"provider": (4, 0.02), "reader": (3, 0.03), "hostile": (1, 0.5), "application": (3, 0.2),
         "syncing": (1, 0.3), "fault": (1, 1.5), "careless": (3, 1),
         "source": (1, 1), "google": (2, 0.5), "ldap": (1, 1), "claimant": (2, 0.5),
         "file": (2, 0.5),
         "operator": (0, 0)}  # The operator works alone, between the turns of the others.
USERS_MAX = 40  # Providers delete users beyond this, so that no quota is reached by chance.
SMALL_QUOTA_BYTES = 1 << 20
TYPES = ["user.deactivated", "user.reactivated"]

Operation = Callable[..., None]
operations: dict[Operation, tuple[str, int]] = {}


class Skip(Exception):
    """The operation did not reach the case that it is for, and does not count as a success."""


def operation(role: str, weight: int = 1) -> Callable[[Operation], Operation]:
    """Has the actors of this role call the function, with the actor and:

    provider     a directory, locked
    reader       a directory that others are changing, or deleting
    hostile      the hostile customer's directory, locked
    careless     a directory that no other role writes, locked, so that it can wait for warnings
    claimant     the same, so that it can wait for lookups of domains
    application  a receiver, locked, and one of its directories, not locked
    syncing      the same, of the receivers with sync
    source       a customer with Google or LDAP, locked
    google       the same, with Google
    ldap         the same, with LDAP
    file         a customer who sends files, locked
    fault        the stack
    operator     both clusters, while no other actor runs
    """
    def register(function: Operation) -> Operation:
        operations[function] = role, weight
        return function
    return register


def at_once(function: Callable[[Any], Any], items: Iterable[Any]) -> list[Any]:
    with ThreadPoolExecutor(8, "pool") as pool:
        return list(pool.map(function, items))


class Fleet:
    def __init__(self, stack: Stack, second: Stack, application: Application, google: Google,
                 slapd: Slapd, dns: DnsServer, seed: int) -> None:
        self.stack, self.client, self.dns = stack, Client(stack.port), dns
        self.successes: Counter[Operation] = Counter()
        self.uploaders = [Uploader(stack, number, seed) for number in (6, 7, 8, 9)]
        self.connect_sources(google, slapd)
        self.hostile = Directory(self.client, 0, 4 << 20)
        self.large = [Directory(self.client, number, 1 << 30, 3000) for number in (30, 31, 32)]
        small = at_once(lambda number: Directory(self.client, number, SMALL_QUOTA_BYTES),
                        range(10, 30))
        self.small, self.honest = small, self.large + small
        self.numbers = itertools.count(40)  # of further directories
        self.careless = [Directory(self.client, number, 1 << 30) for number in (33, 34, 35)]
        self.claimants = [Directory(self.client, number, 1 << 30) for number in (36, 37, 38)]
        self.directories = [self.hostile, *self.honest, *self.careless, *self.claimants]
        self.receivers = [Receiver(self.client, name, self.directories, **settings)
                          for name, settings in {
            "plain": {"sync": False},
            "batched": {"batch": 1000, "sync": False},
            "typed": {"types": TYPES},
            "bound": {"directory": self.large[0].name, "sync": False},
            "bound-batched": {"directory": self.large[1].name, "batch": 10, "sync": False},
            "bound-typed": {"directory": small[0].name, "types": TYPES, "batch": 3}}.items()]
        self.read_token, self.vendor_token, self.support_token = (
            self.client.ask("POST", "/tokens", {"name": name, "role": role}, (201,)).json["token"]
            for name, role in [("reader", "read"), ("vendor", "write"), ("help", "support")])
        at_once(self.fill, self.honest + self.careless + self.claimants)
        for name in grants.CATALOGUE:
            self.client.ask("POST", "/roles", {"name": name}, (201,))
        at_once(lambda d: d.choose(grants.DEFAULT, ["member"]), self.honest[2::3])
        at_once(self.give_by_rule, self.honest[1::2])
        # Loaded directories have high sequence numbers, so a position in a wrong lane shows.
        at_once(lambda d: d.reload(stack, lambda: NODES[0]), small[4:])
        for attributes in (costly.many_roles(), costly.nested(), costly.slow_text("a")):
            self.hostile.add_user(self.hostile.person() | attributes)
        # These start late and empty, and their first syncs meet the actors.
        self.syncing = [Receiver(self.client, name, self.directories, **settings)
                        for name, settings in {
            "syncing": {"batch": 100},
            "bound-syncing": {"directory": self.large[2].name}}.items()]
        self.receivers += self.syncing
        self.clusters = Clusters([stack, second], application, self.directories,
                                 self.customers + self.uploaders)
        at_once(Uploader.send_first_file, self.uploaders)
        at_once(Customer.settle, self.customers)

    def connect_sources(self, google: Google, slapd: Slapd) -> None:
        """The last Workspace has no directory, so that only the proof protects it."""
        origins = [GoogleOrigin(google, f"firm-{n}x.example", selects=n == 2) for n in (1, 2, 3, 4)]
        self.workspaces = [origin.workspace for origin in origins]
        with_google = [GoogleCustomer(self.stack.port, origin) for origin in origins[:-1]]
        with_ldap = [LdapCustomer(self.stack.port, LdapOrigin(slapd, "firm-5x.example"))]
        self.customers = with_google + with_ldap
        self.customers_of = {"source": self.customers, "google": with_google, "ldap": with_ldap,
                             "file": self.uploaders}
        for c, neighbour in zip(with_google, origins[1:]):
            c.origin.workspace.join(c.origin.add_group("partners"), neighbour.admin)
            c.observe()
            c.connect()

    def fill(self, d: Directory) -> None:
        for _ in range(USERS_MAX if d in self.large else 3):
            d.add_user()

    def give_by_rule(self, d: Directory) -> None:
        role = f"_{d.text()}"
        d.declare_role(role)
        d.choose(grants.Rule("title", grants.VALUES[0]), [role])

    def drain(self) -> None:
        for receiver in self.receivers:
            receiver.drain()

    def check(self) -> None:
        """The server and all receivers must become equal to the model."""
        at_once(Customer.check, self.customers)
        at_once(Uploader.check, self.uploaders)
        directories = self.directories + [d for d in self.clusters.movable if d.home]
        at_once(Directory.reconnect, [d for d in directories if "cut_off" in d.warnings()])
        at_once(Directory.await_announcements, directories)
        self.drain()
        self.clusters.check()
        at_once(Directory.check, directories)


class Actor(random.Random):
    """One thread. The seed gives its random numbers, but not the order among the threads."""

    def __init__(self, seed: str, fleet: Fleet, role: str) -> None:
        super().__init__(seed)
        self.fleet, self.role = fleet, role

    def node(self) -> str:
        return self.choice(NODES)

    def user(self, d: Directory) -> str:
        return self.choice(d.ids("user") or [d.add_user()])

    def some(self, items: list[Any], most: int) -> list[Any]:
        return self.sample(items, min(self.randint(1, most), len(items)))

    @contextmanager
    def one_locked(self, candidates: list[Any]) -> Iterator[Any]:
        while not (chosen := self.choice(candidates)).lock.acquire(timeout=0.01):
            pass
        try:
            yield chosen
        finally:
            chosen.lock.release()

    def perform(self, function: Operation) -> None:
        fleet = self.fleet
        if self.role == "fault":
            with fleet.stack.faulting:
                function(self, fleet.stack)
        elif self.role in fleet.customers_of:
            with self.one_locked(fleet.customers_of[self.role]) as c:
                function(self, c)
        elif self.role == "operator":
            function(self, fleet.clusters)
            fleet.clusters.check()
        elif self.role == "reader":
            function(self, self.choice(self.choice([fleet.large, fleet.directories])))
        elif self.role in ("application", "syncing"):
            with self.one_locked(fleet.syncing if self.role == "syncing" else fleet.receivers) as r:
                function(self, r, self.choice([d for d in fleet.honest if d.name in r.lanes]))
        else:
            own = {"hostile": [fleet.hostile], "careless": fleet.careless,
                   "claimant": fleet.claimants,
                   "provider": fleet.honest + 3 * fleet.large}[self.role]
            with self.one_locked(own) as d:
                function(self, d)
                for lane in d.lanes:
                    lane.check()

    def run(self, end: float) -> None:
        """After the end, it does only the operations that have not succeeded yet."""
        own = [one for one, (role, _) in operations.items() if role == self.role]
        while not journal.failures:
            is_late = time.monotonic() > end
            due = [one for one in own if not (is_late and self.fleet.successes[one])]
            if not due:
                return
            assert time.monotonic() < end + 3 * journal.PATIENCE_S, \
                f"these operations never succeeded: {[one.__name__ for one in due]}"
            function, = self.choices(due, [operations[one][1] for one in due])
            journal.note(function.__name__)
            try:
                self.perform(function)
                self.fleet.successes[function] += 1
            except Skip:
                pass
            time.sleep(0.01 if is_late else self.uniform(0, 2 * ROLES[self.role][1]))
