"""Stories of careless customers, late webhooks, and a restore of the whole cluster.

Addresses pass on at once, and people sign in rarely. So an account may have nothing that tells its
owner from the heir of its address. Faults of such accounts must be few, and `bind` must repair
them. Any fault of an account that knows its owner fails the story.
"""
import argparse
import random
import signal
import sys
import traceback
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from world import LIBRARIES, running, wait_until

KINDS = ("plain", "subjects", "nicknames", "nickname-claim", "switch", "switch-numeric", "address",
         "guests", "lost-directory", "erasure", "disconnect", "cancel", "clock")
AHEAD = 8 * 10**15  # No restore reaches this sequence.

# Undecidable cases for each person, about one and a half times what long runs show. A rule that
# forgets what it knew makes more of them. These kinds leave accounts with no subject or key.
UNDECIDABLE_SHARES = {"subjects": .3, "switch": .4, "switch-numeric": .4, "address": .5}
UNDECIDABLE_SHARE = .1
UNDECIDABLE_BY_CHANCE = 15


@dataclass(eq=False)
class Person:
    n: int
    address: str
    home: int = None  # the account
    user: str = None  # the id that the provider has
    guest: bool = False
    was_guest: bool = False
    employed: bool = True
    assigned: bool = False
    erased: bool = False
    present: bool = False  # Rollcall has accepted the present assignment and address.
    removed: bool = False  # Rollcall has accepted the removal, when the account had the key.
    dismissed: bool = False  # Rollcall has accepted the removal, and no restore has undone it.
    left_before_loss: bool = False  # The person had left when the directory was lost.
    known: bool = False  # The account has the present subject or key.
    keyed: bool = False  # The account has the present key.
    sessions: list = field(default_factory=list)


class Story:
    def __init__(self, world, kind, seed):
        self.world, self.kind, self.name = world, kind, f"{kind}-{seed}"
        self.rng, self.path = random.Random(self.name), f"/directories/{self.name}"
        self.deletes, self.nicknames = self.chance(.5), kind.startswith("nickname")
        self.claim = ("email" if kind == "address" else
                      "oid" if kind == "subjects" or self.nicknames or self.chance(.5) else "sub")
        self.people, self.free, self.owners, self.log, self.counts = [], [], {}, [], Counter()
        self.issuer = self.generation = self.addresses = 0
        self.token, self.connected, self.live = None, False, False
        self.sent = set()  # It has each accepted address, with its person.
        self.phases = self.tell()

    def chance(self, p):
        return self.rng.random() < p

    def app(self, command, *parameters):
        return self.world.app(command, self.name, *parameters)

    def library(self, call, *parameters):
        """Returns the reason of a refusal, or None."""
        return self.world.app("library", call, self.name, *parameters)

    # --- The customer's provider ---

    def address(self):
        if self.free and self.chance(.4):
            return self.free.pop(self.rng.randrange(len(self.free)))
        self.addresses += 1
        return f"n{self.addresses}@a.example"

    def key(self, person, as_nickname):
        if as_nickname:
            return person.address.split("@")[0]
        if self.kind == "switch-numeric":  # The new provider has the same keys for other people.
            return str(person.n ^ 5 * self.issuer)
        return f"k{self.issuer}-{person.n}"

    def scim(self, method, user, body=None):
        return self.world.api(method, f"{self.path}/scim/v2/Users/{user}".rstrip("/"), body,
                              token=self.token, tolerated=(404, 409)) or {}

    def deactivate(self, user):
        return self.scim("PATCH", user, {
            "Operations": [{"op": "replace", "path": "active", "value": False}]})

    def send(self, person):
        person.present = False
        if not self.token:
            return
        if person.assigned:
            person.dismissed = False
            body = {"userName": person.address, "emails": [{"value": person.address}],
                    "externalId": self.key(person, self.nicknames), "active": True}
            answer = person.user and self.scim("PUT", person.user, body)
            if not answer or answer.get("status") == "404":
                person.user, answer = None, self.scim("POST", "", body)
            person.user, person.present = answer.get("id", person.user), "id" in answer
            if person.present:
                self.sent.add((person.address, person))
            self.log.append(f"  {person.n} is sent: {answer.get('id') or answer['detail']}")
        elif person.user:
            answer = (self.scim("DELETE", person.user) if self.deletes
                      else self.deactivate(person.user))
            person.dismissed |= "status" not in answer
            person.removed |= ("status" not in answer and person.keyed and self.connected
                               and not self.nicknames)
            for heir in self.people:  # The heir of a nickname has the same user, so is removed too.
                if self.nicknames and heir.present and heir.user == person.user:
                    heir.present = False
                    self.counts["shared_removals"] += 1

    def send_all(self, share):
        self.token = self.token or self.world.token("write", directory=self.name)
        for person in self.people:
            if self.chance(share) and person.employed and not person.guest:
                person.assigned, person.removed = True, False
        for person in self.people * 2:  # One rename may wait for another.
            if person.assigned and not person.present:
                self.send(person)

    def forget_users(self):
        self.token, self.live = None, False
        for person in self.people:
            person.user, person.present = None, False

    # --- The oracle ---

    def is_findable(self, person):
        return person.present and self.connected and (self.kind != "nicknames"
                                                      or not self.nicknames)

    def sign_in(self, person, is_repaired=False):
        claims = {"sub": person.address if self.kind == "address" else
                  f"s{self.generation}-{person.n}",
                  self.claim: self.key(person, self.kind == "nickname-claim"),
                  "email": person.address}
        [session], [profile] = self.app("signInAndVisit", [claims])
        # A late webhook may just have ended the session. And after a restore, a lookup alone does
        # not readmit a leaver, because the backup may be older than the removal.
        if not profile and (session or person.left_before_loss and self.is_findable(person)):
            self.app("awaitWebhooks")
            [session], [profile] = self.app("signInAndVisit", [claims])
        self.log.append(f"  {person.n} of account {person.home} enters {profile}")
        self.counts["sign_ins"] += 1
        if not profile:
            assert not self.is_findable(person), f"{person} is locked out"
            if person.guest and person.known:  # Only the heir of its address may have closed it.
                assert self.namesakes(person) and not is_repaired, f"{person} is locked out"
                self.counts["undecidable_guests"] += 1
                self.app("awaitWebhooks")
                self.library("exempt", person.home)
                self.sign_in(person, is_repaired=True)
            return
        owner = self.owners.setdefault(profile["id"], person)
        if owner is person and person.home in (None, profile["id"]):
            assert not person.removed, f"{person} is in after leaving"
            person.home, person.known = profile["id"], self.kind != "address"
            person.keyed |= self.connected and self.kind not in ("address", "nickname-claim")
            person.sessions.append(session)
            return
        assert not is_repaired, f"bind has not repaired {person}"
        assert not person.known, f"{person} has lost the account"
        assert not (owner.known and owner.home == profile["id"]), f"{person} has that of {owner}"
        self.counts["undecidable_losses" if owner is person else "undecidable_takeovers"] += 1
        if self.is_findable(person):
            self.repair(person, session)

    def namesakes(self, guest):
        row, = self.world.app("query", "SELECT email FROM accounts WHERE id = ?", guest.home)
        return {person for address, person in self.sent if address == row["email"]}

    def repair(self, person, wrong_session):
        if not person.home:  # The wrong account has the person's address, until `bind` moves it.
            self.invite(person, f"repair{person.n}@a.example")
        self.log.append(f"  bind {person.home} to {person.user}")
        assert not self.library("bind", person.home, person.user)
        assert self.world.app("profiles", [wrong_session]) == [None]
        self.sign_in(person, is_repaired=True)
        self.counts["repairs"] += 1

    def audit(self):
        self.app("awaitWebhooks")
        for person in self.people:
            is_out = person.removed or self.live and not person.assigned and not person.guest
            if is_out and person.home and (any(self.world.app("profiles", person.sessions))
                                           or not self.library("check", person.home)):
                assert not person.removed, f"{person} has a session or a password after leaving"
                self.end_undecidable(person)

    def end_undecidable(self, leaver):
        """The provider removed no user of this account: it is a guest's, or an heir has it."""
        row, = self.world.app("query", "SELECT user_id FROM accounts WHERE id = ?", leaver.home)
        if leaver.was_guest and not leaver.keyed and not row["user_id"]:
            assert not leaver.known or self.namesakes(leaver) != {leaver}, f"{leaver} stays a guest"
            if leaver.known and leaver.dismissed:
                self.counts["guests_out_at_sign_in"] += 1
                self.sign_in(leaver)
                return self.require_out(leaver)
            self.counts["undecidable_guests"] += 1
            if self.library("bind", leaver.home, leaver.user or "0"):  # The user was deleted.
                self.library("add", leaver.home, {"open": False})
            return self.require_out(leaver)
        heirs = [p for p in self.people if p.assigned and p.user and p.user == row["user_id"]]
        assert heirs, f"{leaver} is in without an assignment"
        self.counts["undecidable_leavers"] += 1
        if heirs[0].present:
            self.sign_in(heirs[0])
            self.require_out(leaver)

    def require_out(self, leaver):
        assert self.library("check", leaver.home)
        assert not any(self.world.app("profiles", leaver.sessions))

    # --- Steps ---

    def invite(self, person, address):
        """With provisioning, the application refuses an address that a member still has."""
        person.home = self.app("account", address, f"P{person.n}")
        if person.home:
            self.owners[person.home] = person

    def hire(self, is_invited):
        person = Person(len(self.people), self.address())
        self.people.append(person)
        if is_invited:
            self.invite(person, person.address)
            if self.kind == "guests" and self.chance(.3) and person.home:
                person.guest = person.was_guest = True
                self.library("exempt", person.home)
        return person

    def step(self):
        act, = self.rng.choices(["sign in", "hire", "leave", "rename", "unassign", "assign",
                                 "connect"], [10, 2, 2, 1, 1, 3, .5])
        person, coin = self.rng.choice(self.people), self.chance(.5)
        if act == "hire":
            person = self.hire(coin or not self.connected)
            person.assigned = self.chance(.8) and not person.guest
        elif act == "assign" and not person.erased:
            person.address = person.address if person.employed else self.address()
            person.employed = person.assigned = True
            person.removed = person.guest = False
        elif not person.employed:
            return
        elif act == "rename":
            old, person.address = person.address, self.address()
            self.free.append(old)
        elif act in ("leave", "unassign") and not person.guest:
            person.assigned, person.employed = False, act == "unassign"
            self.free += [person.address] * (act == "leave")
        self.log.append(f"{act} {person.n} {person.address}")
        if act == "sign in":
            self.sign_in(person)
        elif act != "connect":
            self.send(person)
        elif self.connected:
            self.connect()
        if self.kind == "erasure" and not person.employed and person.removed:
            self.erase(person, coin)

    def steps(self, rounds):
        for _ in range(rounds):
            if self.chance(.5):
                self.log.append("webhooks are late")
                self.app("delay")
            for _ in range(6):
                self.step()
            self.audit()
            self.log.append("webhooks have arrived")

    def erase(self, person, by_library):
        self.app("awaitWebhooks")
        if by_library:
            self.library("erase", person.home)
        else:
            self.world.api("DELETE", f"{self.path}/users/{person.user}?erase=true", tolerated=[404])
        self.app("awaitWebhooks")
        row, = self.world.app("query", "SELECT subject, entered_key, user_key, address "
                              "FROM rollcall_accounts WHERE id = ?", str(person.home))
        assert not any(row.values()), row
        assert "@" not in str(self.world.api("GET", f"{self.path}/events?user={person.user}"))
        person.erased = True
        self.counts["erasures"] += 1

    # --- The customer's life ---

    def connect(self):
        self.log.append(f"connect leaves out {self.app('connect', self.claim, True)}")
        self.connected = True

    def rehearse(self):
        self.forget_users()
        self.connect()
        self.steps(1)
        self.send_all(.7)
        self.steps(2)
        if self.kind == "nicknames" and self.nicknames:
            self.world.api("POST", f"{self.path}/release-keys", {})
            self.forget_users()
            self.nicknames = False
        self.send_all(.6)
        self.log.append("go live")
        self.live = self.world.api("PATCH", self.path, {"live": True})["live"]

    def incident(self):
        self.log.append(f"incident: {self.kind}")
        if self.kind == "subjects":
            self.generation += 1
            for person in self.people:
                person.known = person.keyed
        elif self.kind.startswith("switch"):
            self.issuer += 1
            self.app("customer", self.issuer)
            for person in self.people:
                person.known = person.keyed = person.removed = False
            self.rehearse()
        elif self.kind == "disconnect":
            self.library("disconnect")
            self.connected = self.live = False
            self.steps(2)
            self.connect()
            self.live = True
        elif self.kind == "cancel":
            self.world.delete(self.name)
            sessions = [session for person in self.people for session in person.sessions]
            wait_until(lambda: not any(self.world.app("profiles", sessions)),
                       "the end of all sessions")
            self.rehearse()

    def run_ahead(self):
        """Leaves the tables as a cluster would whose clock was decades ahead."""
        for table, column, member in ("customers", "name", "sequence"), \
                                     ("accounts", "customer", "stamp"):
            self.world.app("query", f"UPDATE rollcall_{table} SET data = json_set(data, "
                           f"'$.{member}', (data ->> '{member}') + {AHEAD}) WHERE {column} = ?",
                           self.name)

    def sync(self):
        self.world.api("POST", "/webhooks/1/sync", {"directory": self.name})
        wait_until(lambda: not self.world.api("GET", "/webhooks/1")["syncing"],
                   "the end of the sync")

    def recover(self):
        """Follows docs/operate/restore.md#after-a-restore."""
        self.live = False  # The restore has undone removals.
        for person in self.people:
            person.present = person.dismissed = False
        self.audit()
        for person in self.people:
            if person.employed and self.chance(.5):
                self.sign_in(person)
        for person in self.people:  # The provider finds its users again by their keys.
            key = self.key(person, False)
            found = self.world.api("GET", f"{self.path}/access?externalId={key}", tolerated=[404])
            person.user = found["user"]["id"] if "user" in found else person.user
        self.send_all(0)
        for user in self.world.api("GET", f"{self.path}/users?confirmed=false"):
            self.deactivate(user["id"])
        self.app("awaitWebhooks")
        self.sync()
        self.world.api("DELETE", f"{self.path}/warnings/restored")
        # Until the end is announced, a person who returns is unconfirmed, and needs the webhook.
        ends = f"{self.path}/events?type=directory.warning_ended"
        wait_until(lambda: any(
            event["data"]["warning"]["kind"] == "restored"
            for event in self.world.api("GET", ends)["events"] if "warning" in event["data"]),
            "the event of the dismissal", pause_s=1)
        self.live = True

    def tell(self):
        """Yields for the cluster's backup, and for its restore."""
        is_lost = self.kind == "lost-directory"
        self.app("customer", 0)
        for person in [self.hire(True) for _ in range(10)]:
            if self.chance(.7):
                self.sign_in(person)
            if self.chance(.15):  # The account has an earlier address.
                self.free.append(person.address)
                person.address = f"long{person.n}@a.example"
        if is_lost:
            yield
        self.rehearse()
        self.steps(3)
        self.incident()
        if not is_lost:
            yield
        self.steps(3)
        if self.kind == "clock":
            self.run_ahead()
        yield
        self.log.append("the cluster is restored")
        for person in self.people:
            person.left_before_loss = is_lost and person.dismissed
        if self.kind == "clock":
            self.connect()
            self.sync()
        (self.rehearse if is_lost else self.recover)()
        self.steps(2)
        self.send_all(1)
        present = [person for person in self.people if person.present]
        for person in present:
            self.sign_in(person)
        self.audit()
        for person in present:
            self.sign_in(person, is_repaired=True)
            assert not self.library("check", person.home), f"{person} has no password"
        self.counts.update(people=len(self.people))

    def advance(self):
        try:
            next(self.phases, None)
        except AssertionError:
            print("\n    ".join([f"[FAIL] story {self.name}", *self.log, traceback.format_exc()]))
            self.counts["failed"] = 1


def require_few_undecidable(stories):
    found = sum(count for story in stories for name, count in story.counts.items()
                if name.startswith("undecidable"))
    bound = UNDECIDABLE_BY_CHANCE + int(sum(
        UNDECIDABLE_SHARES.get(story.kind, UNDECIDABLE_SHARE) * len(story.people)
        for story in stories))
    if found > bound:
        sys.exit(f"[FAIL] {found} cases were undecidable, and the bound is {bound}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--runs", type=int, default=1, help="seeds for each kind")
    parser.add_argument("--kind", nargs="+", choices=KINDS, default=KINDS)
    parser.add_argument("--library", choices=LIBRARIES, default=LIBRARIES[0])
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with running("--direct", library=args.library) as world, ThreadPoolExecutor(12) as pool:
        stories = [Story(world, kind, seed)
                   for seed in range(args.seed, args.seed + args.runs) for kind in args.kind]
        for afterwards in (world.back_up, world.restore, lambda: None):
            list(pool.map(Story.advance, stories))
            afterwards()
    for kind in (*args.kind, "all"):
        counts = sum((one.counts for one in stories if kind in (one.kind, "all")), Counter())
        print(f"{kind}:", *(f"{name}={count}" for name, count in sorted(counts.items())))
    require_few_undecidable(stories)
    print(f"{len(stories) - counts['failed']} passed, {counts['failed']} failed")
    return bool(counts["failed"])


if __name__ == "__main__":
    sys.exit(main())
