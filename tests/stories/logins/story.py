"""The plot: two customers of one application connect, go live, and disconnect."""
import itertools
import traceback
from collections import Counter
from random import Random

from world import World

from .application import Application, Tables
from .customer import Customer
from .model import Employee

STEPS = 45
STEPS_PER_TIMER = 15


class Story:
    def __init__(self, world: World, app: Application, seed: int, counts: Counter) -> None:
        self.world, self.app, self.seed, self.counts = world, app, seed, counts
        self.rng, self.numbers = Random(seed), itertools.count(1)
        self.log: list[str] = []
        self.customers = [Customer(self, letter, self.rng.random() < .8) for letter in "ab"]
        self.read_tables()

    def tell(self) -> None:
        try:
            self._take_steps()
        except Exception:
            print("\n    ".join([f"[FAIL] story {self.seed}", *self.log, traceback.format_exc()]))
            self.counts["failed"] += 1
        for customer in self.customers:
            self.app("forget", customer.org)
        self.app.clear()

    def _take_steps(self) -> None:
        for customer in self.customers:
            customer.connect()
        live_at = dict(zip(self.rng.sample(range(1, STEPS // 2), 2), self.customers))
        for step in range(1, STEPS + 1):
            if step in live_at:
                live_at[step].go_live()
            self.rng.choices(self.customers, [4, 1])[0].step()
            if step % STEPS_PER_TIMER == 0:
                self.log.append("the timer runs")
                self.app("catch_up")
                self.audit(self.customers)
        for customer in self.customers:
            customer.disconnect()

    def read_tables(self) -> None:
        """Shows the models a change by the application, which needs no reason."""
        self.tables = self.app.tables()
        for customer in self.customers:
            customer.model.tables = self.tables

    def observe(self, actors: list[Customer]) -> None:
        """Judges what the library has changed for these customers."""
        before, after = self.tables, self.app.tables()
        self._log_changes(before, after)
        for login, old in before.emails.items():
            if (new := after.emails[login]) != old:
                self.counts["renamed_logins"] += 1
                is_allowed = any(one.model.may_rename(login, new) for one in actors)
                assert is_allowed, f"the login {old} was renamed to {new}"
        for customer in self.customers:
            if customer in actors:
                customer.model.observe(after)
            else:
                assert customer.model.members == after.members(customer.org), "a bystander changed"
                customer.model.tables = after
        self.tables = after

    def audit(self, compared: list[Customer]) -> None:
        for customer in compared:
            customer.model.uncompared.clear()
        self.observe(compared)
        for customer in compared:
            customer.model.audit(self.app("status", customer.org))

    def _log_changes(self, before: Tables, after: Tables) -> None:
        for login, email in sorted(after.emails.items() - before.emails.items()):
            self.log.append(f"     {login} has {email}")
        for org, login in sorted(before.roles | after.roles):
            if (role := after.roles.get((org, login))) != before.roles.get((org, login)):
                self.log.append(f"     {login} is {role or 'out'} at {org[-1]}")


class ConsultantStory(Story):
    """Two sequences that seeds rarely find. The consultant's emails are in no proved domain."""

    def _take_steps(self) -> None:
        customer = self.customers[0]
        customer.kind, customer.variants = "entra", []
        customer.connect()
        customer.go_live()
        consultant = Employee(customer.provider.person("Consultant", "first@mail.example"))
        customer.model.staff.append(consultant)
        customer.provider.join(consultant.person)
        customer.deliver()

        # A rename matches an invited member, who must get the provider's role.
        customer.add_member("second@mail.example", "admin")
        for email in ("second@mail.example", "third@mail.example"):
            customer.provider.rename(consultant.person, email)
            customer.deliver()
        customer.compare()

        # The consultant moves to another login, and is deleted before the next comparison.
        customer.remove_member(customer.model.member_of(consultant))
        customer.add_member(consultant.email, "member")
        customer.delete(consultant)
        customer.compare()


class SecondLoginStory(Story):
    """People leave with two logins, in the rehearsal and live, with and without a comparison."""

    def _take_steps(self) -> None:
        customer = self.customers[0]
        customer.kind, customer.variants = "entra", []
        customer.connect()
        customer.leave(self._hire_with_two_logins(customer))
        customer.compare()
        customer.go_live()
        for is_compared in True, False:
            employee = self._hire_with_two_logins(customer)
            if is_compared:
                customer.compare()
            customer.delete(employee)
            customer.compare()

        renamed = self._hire_with_two_logins(customer)
        customer.compare()
        customer.rename(renamed)
        customer.leave(renamed)

        # A person without a member has no second login, so a late invitation stays unmanaged.
        waiting = self._hire(customer)
        customer.delete(waiting)
        customer.add_member(waiting.email, "member")
        customer.compare()

    def _hire(self, customer: Customer) -> Employee:
        name = f"consultant{next(self.numbers)}"
        employee = Employee(customer.provider.person(name, f"{name}@mail.example"))
        customer.model.staff.append(employee)
        customer.provider.join(employee.person)
        customer.deliver()
        return employee

    def _hire_with_two_logins(self, customer: Customer) -> Employee:
        employee = self._hire(customer)
        customer.add_member(employee.email, "member")
        customer.provider.rename(employee.person, f"renamed-{employee.email}")
        customer.deliver()
        customer.add_member(employee.email, "member")
        return employee
