"""Two clusters that send to one application, and the directories that move between them.

The steps are those of docs/operate/move.md and restore.md. Nothing is synced or reclaimed unless
the manual says so, because that would hide a fault. Only one actor runs meanwhile.
"""
import itertools
import socket
from pathlib import Path
from typing import NamedTuple

import claims
import grants
from application import Application
from client import Client
from customer import Customer
from directory import Directory, State
from journal import wait_until
from model import Event
from scim import Object
from stack import Stack
from uploader import Uploader

clock = itertools.count(1)  # It orders arrivals, restores and copies of the database.


class Backup(NamedTuple):
    path: Path
    states: dict["Movable", State]
    endpoint: Object | None = None


class Cluster:
    def __init__(self, stack: Stack, application: Application) -> None:
        self.stack, self.client, self.application = stack, Client(stack.port), application
        self.endpoint: Object | None = None
        self.restored_at = 0
        self.base: Path | None = None  # the last full backup, unless a restore has followed
        self.visitors: set[Movable] = set()  # all that have ever lived here
        self.reservation = socket.socket()  # It keeps the receiver's port between its processes.
        self.reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.reservation.bind(("127.0.0.1", 0))
        self.port = self.reservation.getsockname()[1]

    def try_ctl(self, *words: str) -> bool:
        return self.stack.ctl(self.stack.nodes[0], *words) is not None

    def ctl(self, *words: str) -> None:
        wait_until(lambda: self.try_ctl(*words), f"rollcallctl {' '.join(words)}")

    def back_up(self, path: Path) -> None:
        """If the node still has the last full backup as its base, this one is made of changes."""
        changes = path.with_suffix(".changes")
        if self.base and self.try_ctl("backup", str(changes), "--since",
                                      self.stack.index_of(self.base)):
            self.stack.merge(self.base, changes, path)
        else:
            self.ctl("backup", str(path), "--since", "0")
            self.base = path.with_suffix(".base")  # The operator may delete `path`.
            self.base.write_bytes(path.read_bytes())

    def ask_endpoint(self, method: str, path: str = "", body: Object | None = None) -> Object:
        return self.client.ask(method, f"/webhooks/{self.endpoint['id']}{path}", body,
                               (200, 202, 204)).json

    def delete_endpoint(self) -> None:
        if self.endpoint:
            self.ask_endpoint("DELETE")
        self.endpoint = None

    def connect(self) -> None:
        """Resumes the endpoint, or creates one."""
        body = {"url": f"http://127.0.0.1:{self.port}/", "sync": True, "batch": 100}
        self.endpoint = self.endpoint or self.client.ask("POST", "/webhooks", body, (201,)).json
        self.application.listen(self.port, self.endpoint["secret"])
        self.ask_endpoint("PATCH", "", {"paused": False})

    def drain(self) -> None:
        wait_until(lambda: not any(map(self.ask_endpoint("GET").get, ("waiting", "syncing"))),
                   lambda: f"an empty backlog of the receiver: {self.ask_endpoint('GET')}")

    def remove_copy(self, d: Directory) -> None:
        """Removes a copy of a directory that lives in the other cluster."""
        self.client.ask("DELETE", f"{d.root}?confirm={d.name}", None, (204,))

    def load(self, d: Directory, backup: Backup) -> None:
        wait_until(lambda: self.try_ctl("directory", "load", d.name, str(backup.path)) or
                   self.client.ask("GET", d.root, None, (200, 404)).status == 200,
                   f"the load of {d.name}")


class Movable(Directory):
    """Its sequence numbers must rise through all moves and restores (`Directory.record`)."""

    def __init__(self, home: Cluster, number: int) -> None:
        super().__init__(home.client, number, 1 << 30)
        self.home: Cluster | None = home  # None while it is deleted
        self.visited = {home}
        home.visitors.add(self)
        self.arrived_at = 0  # of the last load or reclaim
        self.file: Backup | None = None

    def live_in(self, home: Cluster) -> None:
        self.home, self.client = home, home.client
        self.visited.add(home)
        home.visitors.add(self)

    def remove(self) -> None:
        super().remove()
        self.home = None

    def save(self) -> None:
        path = self.home.stack.folder / f"{self.name}.saved"
        self.home.ctl("backup", str(path), "--directory", self.name)
        self.file = Backup(path, {self: self.state()})

    def load_into(self, home: Cluster) -> None:
        home.load(self, self.file)
        self.live_in(home)
        rows, choices, settings, self.token = self.file.states[self]
        self.begin_with(dict(rows), choices, settings)
        claims.follow_load(self, [d for d in home.visitors if d.home is home])
        self.commit({}, Event("directory.loaded"))
        self.arrived_at = next(clock)

    def create_in(self, home: Cluster) -> None:
        self.live_in(home)
        self.create()
        if self.visited != {home}:
            self.reclaim()

    def reclaim(self) -> None:
        """If the command had to be repeated, each try may have had an effect."""
        self.home.ctl("directory", "reclaim", self.name)
        told, self.cursor = self.follow("/events?limit=1000", self.cursor)
        loads = [one for one in told if one["type"] == "directory.loaded"]
        assert loads, f"{self.name} was reclaimed without an event"
        for message in told:
            if message in loads:
                self.first = 0
            self.record([message], [Event("directory.loaded")] if message in loads else [])
        self.arrived_at = next(clock)


class Clusters:
    def __init__(self, stacks: list[Stack], application: Application,
                 fixed: list[Directory], customers: list[Customer | Uploader]) -> None:
        """`fixed` and `customers` belong to the other actors, and stay in the first cluster."""
        self.application, self.fixed, self.customers = application, fixed, customers
        self.first, self.second = self.both = [Cluster(stack, application) for stack in stacks]
        for name in grants.CATALOGUE:
            self.second.client.ask("POST", "/roles", {"name": name}, (201,))
        self.movable: list[Movable] = []
        self.backups = [self.back_up(self.second)]  # The first one has no endpoint.
        for cluster in self.both:
            cluster.connect()
        self.copies = [(next(clock), application.copy())]

    def other(self, cluster: Cluster) -> Cluster:
        return self.second if cluster is self.first else self.first

    def living_in(self, home: Cluster | None) -> list[Movable]:
        return [d for d in self.movable if d.home is home]

    def back_up(self, cluster: Cluster) -> Backup:
        path = cluster.stack.folder / f"whole-{next(clock)}.backup"
        cluster.back_up(path)
        return Backup(path, {d: d.state() for d in self.living_in(cluster)}, cluster.endpoint)

    def restore(self, cluster: Cluster, backup: Backup) -> None:
        """The caller connects the cluster again."""
        cluster.stack.restore(backup.path)
        cluster.base = None
        cluster.endpoint, cluster.restored_at = backup.endpoint, next(clock)
        for d in self.living_in(cluster):
            d.home = None
            d.begin_with({})
        for d, (rows, *rest) in backup.states.items():
            if d.home:
                cluster.remove_copy(d)
                d.reclaim()
            else:
                d.live_in(cluster)
                d.await_restore(dict(rows), *rest)
        self.other(cluster).drain()

    def check(self) -> None:
        """The application must equal the model as soon as neither cluster has anything to send."""
        for cluster in self.both:
            cluster.drain()
        self.application.check(self.fixed + self.customers + self.movable)
