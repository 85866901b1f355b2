"""The life of one customer, drawn from a seed. Each step ends with everybody trying to sign in."""
import random

from alarms import Alarms
from application import Application
from mistakes import MISTAKES, UNSAFE_VARIANT, Mistakes
from oracle import Difference, Human, Oracle, TakeoverOracle
from page import Page
from routines import ROUTINES, Routines
from sources import SOURCES, Source
from world import PROVIDERS, ROLES, wait_until

KINDS = PROVIDERS | SOURCES


class Story:
    def __init__(self, world, kind, seed, next_kinds=tuple(KINDS), mistakes=MISTAKES,
                 routines=ROUTINES):
        self.world, self.kind, self.rng = world, kind, random.Random(f"{kind} {seed}")
        self.name, self.path = f"{kind}-{seed}", f"/directories/{kind}-{seed}"
        self.oracle, self.log = Oracle(), []
        self.seed, self.next_kinds = seed, next_kinds
        self.app, self.page = Application(world, self.name), Page(world, self.name)
        self.alarms = Alarms(world, self.page, self.app)
        self.mistakes, self.routines = Mistakes(self, mistakes), Routines(self, routines)
        self.free_addresses, self.addresses, self.sign_ins = [], 0, 0
        self.is_key_proven = False
        self.once_filled = set()  # The present provider has had a member in each of these groups.

    def tell(self):
        self.begin()
        self.mistakes.while_connecting()
        self.take_steps(8)
        self.go_live()
        self.take_steps(5)
        self.routines.while_live()
        self.mistakes.while_live(3)
        self.take_steps(5)
        self.change_provider()
        self.take_steps(5)
        self.go_live()
        if self.former_token:
            self.routines.follow("former_provider")
        self.mistakes.while_live(1)
        self.take_steps(4)
        self.alarms.await_quiet_application()
        self.alarms.check_events()

    def look_back(self):
        """Some warnings begin only by the clock. A source that has not run meanwhile is overdue."""
        self.log.append("hours pass")
        if isinstance(self.provider, Source):
            self.alarms.may_stand = ("source",)
        self.alarms.check()

    def take_steps(self, count):
        for _ in range(count):
            sent = self.who(lambda h: h.sent)
            waiting = self.who(lambda h: h.waiting and h.employed)
            leavers = self.who(lambda h: not h.employed and not h.waiting)
            steps = [(self.join, [None]), (self.rename, sent), (self.regroup, sent),
                     (self.leave, sent), (self.succeed, sent), (self.come_back, leavers),
                     (self.assign, self.who(lambda h: h.employed and not h.sent)),
                     (self.rng.choice([self.assign, self.leave_unsent]), waiting)]
            step, candidates = self.rng.choice([pair for pair in steps if pair[1]])
            step(self.rng.choice(candidates))

    def who(self, condition):
        return [human for human in self.oracle.people if condition(human)]

    def check(self, what, sessions_may_end=()):
        differences = self.differences(what, sessions_may_end)
        assert not differences, differences
        self.check_warnings()

    def check_warnings(self):
        self.dismiss_intended_losses()
        self.alarms.check()
        if "keys" not in self.alarms.may_stand and self.who(lambda h: h.sent):
            self.await_proven_key()

    def dismiss_intended_losses(self):
        """A story takes minutes, so the server sees all of its losses within one hour."""
        staff = self.who(lambda h: h.sent)
        if len(staff) <= 1:  # Everybody has left, at least between two requests.
            self.alarms.dismiss("mass_removal")
        filled = {group for human in staff for group in human.groups}
        self.once_filled |= filled
        lost = {group for human in staff for group in human.lost_groups}
        # A demotion by the former provider counts if the new provider has emptied that group.
        for human in self.who(lambda h: h.waiting):
            lost |= human.lost_groups & self.once_filled
        if lost - filled and "roles_lost" not in self.alarms.may_stand:
            self.alarms.dismiss("roles_lost")

    def await_proven_key(self):
        """Each worker sends its own notes, so a later miss could overtake the found sign-in."""
        if not self.is_key_proven:
            wait_until(lambda: self.page("GET", self.path)["sign_ins"]["last_found"],
                       "a found sign-in on the page", pause_s=1)
        self.is_key_proven = True

    def flush(self):
        if isinstance(self.provider, Source):
            self.provider.flush()

    def visitors(self):
        """Leavers try too. Only the issuer can stop one of whom Rollcall was never told."""
        return self.who(lambda h: not h.dormant and (h.employed or not h.waiting))

    def differences(self, what, sessions_may_end=()):
        """Open sessions are judged first, because a sign-in would repair what webhooks missed."""
        found = set()

        def judge(*observation):
            try:
                self.oracle.check(*observation)
            except Difference as difference:
                found.add(str(difference))

        self.log.append(what)
        self.flush()
        held = [(human, session) for human in self.oracle.people for session in human.sessions]
        for (human, session), profile in zip(held, self.app.profiles([s for _, s in held])):
            judge(human, profile, human.employed and human not in sessions_may_end)
            if not profile:
                human.sessions.remove(session)
        visitors = self.visitors()
        self.rng.shuffle(visitors)
        self.sign_ins += len(visitors)
        sessions, profiles = self.app.sign_in([
            h.claims | {"email": h.email, "preferred_username": h.email} for h in visitors])
        for human, session, profile in zip(visitors, sessions, profiles):
            judge(human, profile, True)
            if session:  # The oldest and the newest session are watched.
                human.sessions[1:] = [session]
        return sorted(found)

    # --- People and their addresses ---

    def draw_groups(self):
        return [group for group in ROLES if self.rng.random() < 0.4]

    def redraw_groups(self, human):
        """An exchange for a role that is new to the person is no demotion."""
        earlier = {group for group in human.groups if ROLES[group]} | human.lost_groups
        human.groups = self.draw_groups()
        mapped = {group for group in human.groups if ROLES[group]}
        human.lost_groups = set() if mapped - earlier else earlier - mapped

    def draw_address(self):
        if self.free_addresses and self.rng.random() < 0.7:
            return self.free_addresses.pop(self.rng.randrange(len(self.free_addresses)))
        self.addresses += 1
        return f"box{self.addresses}@acme.example"

    def give_address(self, human, email):
        for former in self.who(lambda h: h.email == email):
            former.email = f"{former.name}@elsewhere.example"
        human.email = email

    def hire(self, email):
        human = Human(f"p{len(self.oracle.people)}", email, self.draw_groups())
        self.give_address(human, email)
        self.oracle.people.append(human)
        self.enrol(human)
        return human

    def member_of(self, group, besides=None):
        return self.sent_person(lambda h: group in h.groups and h is not besides, [group])

    def outsider_of(self, group):
        return self.sent_person(lambda h: group not in h.groups, [])

    def sent_person(self, condition, groups):
        """Returns such a person. If the provider has sent none, one is hired into the groups."""
        if found := self.who(lambda h: h.sent and condition(h)):
            return self.rng.choice(found)
        human = self.hire(self.draw_address())
        human.groups = groups
        self.send(human)
        self.check(f"{human.name} is hired and sent, in {groups}")
        return human

    def enrol(self, human):
        human.at_provider = self.provider.person(human.name, human.email)
        human.claims = self.provider.claims(human.at_provider)

    def send(self, human):
        human.at_provider.email = human.email
        self.provider.join(human.at_provider, human.groups)
        human.employed, human.sent, human.waiting, human.dormant = True, True, False, False

    def remove(self, human):
        self.provider.leave(human.at_provider)
        human.employed = human.sent = False

    def vendor_sets_active(self, human, active):
        self.world.api("PATCH", f"{self.path}/scim/v2/Users/{self.app.user_id(human.account)}",
                       {"Operations": [{"op": "replace", "path": "active", "value": active}]})

    # --- A person's steps. The issuer knows of a change before the provider sends it. ---

    def join(self, _):
        human = self.hire(self.draw_address())
        self.check(f"{human.name} is hired as {human.email}")
        self.send(human)
        self.check(f"{human.name} is sent, in {human.groups}")

    def assign(self, human):
        if not human.waiting:
            self.log.append(f"the vendor activates the forgotten {human.name}")
            self.alarms.allow_briefly("unclaimed")
            self.vendor_sets_active(human, True)
        self.send(human)
        self.check(f"{human.name}, who has an older account, is sent, in {human.groups}")

    def rename(self, human):
        old = human.email
        self.give_address(human, self.draw_address())
        self.check(f"{human.name} becomes {human.email}")
        self.provider.rename(human.at_provider, human.email)
        self.free_addresses.append(old)
        self.check("the rename is sent", [human] * ("rename-by-post" in self.provider.variants))

    def regroup(self, human):
        self.redraw_groups(human)
        self.provider.set_groups(human.at_provider, human.groups)
        self.check(f"{human.name} is now in {human.groups}")

    def leave(self, human):
        self.free_addresses.append(human.email)
        if hasattr(self.provider, "delete") and self.rng.random() < 0.3:
            self.provider.delete(human.at_provider)
            human.employed, human.sent, human.account = False, False, None
            self.check(f"{human.name} is deleted for good")
            self.enrol(human)
        else:
            self.remove(human)
            self.check(f"{human.name} leaves")

    def succeed(self, leaver):
        heir = self.hire(leaver.email)
        self.check(f"{heir.name} inherits {heir.email} from {leaver.name}")
        self.remove(leaver)
        self.send(heir)
        self.check(f"{leaver.name} leaves, and {heir.name} is sent, in {heir.groups}")

    def come_back(self, human):
        if human.email in self.free_addresses:
            self.free_addresses.remove(human.email)
        else:
            self.give_address(human, self.draw_address())
        self.redraw_groups(human)
        if not human.account:
            human.old_roles = []
        self.send(human)
        self.check(f"{human.name} returns as {human.email}, in {human.groups}")

    def leave_unsent(self, human):
        """No provider removes this person.

        docs/reference/accounts.md says when the address may pass on.
        """
        human.employed = False
        if self.rng.random() < 0.4:
            self.vendor_sets_active(human, False)
            self.stop_waiting(human)
            self.check(f"{human.name} leaves unsent, and the vendor deactivates the user")
        elif human.dormant or self.oracle.roles_apply:
            self.check(f"{human.name} leaves unsent, and the address rests until going live")
        else:  # The heir claims the user, and the application must keep the account apart.
            heir = self.hire(human.email)
            self.check(f"{heir.name} inherits {heir.email} from {human.name}, who left unsent")
            self.oracle.id_owners[self.app.user_id(human.account)] = heir
            sessions, human.sessions = human.sessions, []
            # Until a sign-in is found, the leaver's last one looks like a wrong mapping.
            with self.alarms.allowing("keys"):
                self.send(heir)
                self.check(f"{heir.name} is sent, in {heir.groups}")
                self.await_proven_key()
            human.waiting, human.sessions = False, sessions
            self.check(f"the sign-in of {heir.name} has closed the account of {human.name}")

    def stop_waiting(self, human):
        human.waiting = False
        if not human.employed:  # A leaver who never signed in begins anew at a return.
            human.account = None if human.dormant else human.account
            self.free_addresses.append(human.email)

    # --- The customer's steps ---

    def choose_provider(self, kind):
        variants = [variant for variant in KINDS[kind].VARIANTS
                    if variant != UNSAFE_VARIANT and self.rng.random() < 0.5]
        self.log.append(f"the provider is {kind}, with {variants}")
        self.provider = (SOURCES[kind](self.world, self.name, variants) if kind in SOURCES else
                         self.world.provider(self.name, kind, variants))
        lose_groups = kind in SOURCES and self.rng.random() < 0.5
        self.world.api("PATCH", self.path, {"leavers_lose_groups": lose_groups})

    def begin(self):
        self.app.use_issuer(0)
        for number in range(self.rng.randint(2, 4)):
            human = Human(f"p{number}", self.draw_address(), self.draw_groups(), waiting=True,
                          dormant=self.rng.random() < 0.3, old_roles=[f"role-of-p{number}"])
            spelling = self.rng.choice([human.email, human.email.title()])
            human.account = self.app.add_account(spelling, human.name, human.old_roles)
            self.oracle.people.append(human)
            self.oracle.account_owners[human.account] = human
        self.app.connect(KINDS[self.kind].KEY_CLAIM)
        self.choose_provider(self.kind)
        self.world.map_groups(self.name, self.provider)
        for human in self.oracle.people:
            self.enrol(human)
        self.check(f"a rehearsal begins with {[(h.name, h.email) for h in self.oracle.people]}")

    def go_live(self):
        self.end_rehearsal()
        self.check("the customer goes live", self.oracle.people)

    def end_rehearsal(self):
        for group in ROLES:
            self.provider.group(group)
        self.world.api("PATCH", self.path, {"live": True})
        self.oracle.roles_apply = True
        for human in self.who(lambda h: h.waiting):
            self.stop_waiting(human)

    def release_keys(self):
        if self.rng.random() < 0.5:
            self.world.api("POST", f"{self.path}/release-keys", {"source": "disconnect"})
            return
        if isinstance(self.provider, Source):
            self.world.api("DELETE", f"{self.path}/source")
        self.page.revoke(self.page.tokens())
        self.world.ctl("directory", "release-keys", self.name)

    def change_provider(self):
        self.former_token = getattr(self.provider, "token", None)  # Google has none.
        self.release_keys()
        self.choose_provider(self.rng.choice(self.next_kinds))
        for human in self.oracle.people:
            human.waiting, human.sent = human.sent, False
            human.account = human.account if human.employed else None
            human.at_provider = self.provider.person(human.name, human.email)
        self.is_key_proven, self.once_filled = False, set()
        if self.rng.random() < 0.4:
            # Against the manual's order, sign-ins still have the old keys, and so they miss.
            with self.alarms.allowing("keys"):
                self.check("the keys are released")
                for human in self.who(lambda h: h.waiting and self.rng.random() < 0.3):
                    self.assign(human)
                self.move_sign_in()
                self.join(None)
                self.await_proven_key()
        else:
            self.move_sign_in()

    def move_sign_in(self):
        self.app.use_issuer(1)
        self.app.connect(self.provider.KEY_CLAIM)
        for human in self.oracle.people:
            human.claims = self.provider.claims(human.at_provider)
        self.check("the sign-in moves to the new provider")


class BriefStory(Story):
    """All sessions are judged, but a person signs in only after a change, or without a session."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.states = {}

    def visitors(self):
        before = self.states
        self.states = {h: (h.email, h.sent, h.waiting, h.claims) for h in super().visitors()}
        return [human for human, state in self.states.items()
                if state != before.get(human) or (human.employed and not human.sessions)]


class UnsafeStory(Story):
    """The same steps, for a customer who was connected by the recipe of unsafe.js."""

    def tell(self):
        self.oracle = TakeoverOracle()
        self.app.use_issuer(0)
        self.world.api("POST", "/directories",
                       {"name": self.name, "match": "userName", "default_role": "member"})
        self.provider = self.world.provider(
            self.name, self.kind, PROVIDERS[self.kind].VARIANTS.keys() & {UNSAFE_VARIANT})
        self.world.map_groups(self.name, self.provider)
        self.take_steps(27)

    def check_warnings(self):
        """This life is not correct."""

    def succeed(self, leaver):
        """The leaver is removed first, so that a takeover needs no delay at the provider."""
        self.leave(leaver)
        self.join(None)
