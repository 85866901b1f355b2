"""The plain stories: two customers of one application connect, go live, and disconnect."""
from collections import Counter
from functools import partial
from itertools import product

from world import World

from .customer import Customer
from .model import Employee
from .plot import Plot
from .ways import Way

STEPS = 45
STEPS_PER_TIMER = 15


class Story(Plot):
    def __init__(self, world: World, way: Way, seed: int, counts: Counter) -> None:
        super().__init__(world, way, seed, counts)
        self.customers = [Customer(self, letter, self.rng.random() < .8) for letter in "ab"]
        self.orgs = [customer.org for customer in self.customers]
        self.read_tables()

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
                for customer in self.customers:
                    customer.model.declined.clear()
                    # Run again, because a first report must also cover its own run's announcements.
                    if step == STEPS_PER_TIMER and not customer.model.live:
                        self.app("catch_up", customer.org)
                    self.check_confirmed(customer.org)
                self.audit(self.customers)
        for customer in self.customers:
            customer.invite_waiting()
        for customer in self.customers:
            customer.disconnect()
        self.app("catch_up")  # The job repeats a `disconnect` that Rollcall has not heard.
        assert self.app.tables() == self.tables, "a disconnected customer has changed"
        for customer in self.customers:
            assert not customer.api("GET", "/report")["connected"], "the report says connected"

    def read_tables(self) -> None:
        """Shows the models a change by the application, which needs no reason."""
        self.tables = self.app.tables()
        for customer in self.customers:
            customer.model.read(self.tables)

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
                customer.model.read(after)
        self.tables = after

    def audit(self, compared: list[Customer]) -> None:
        for customer in compared:
            customer.model.uncompared.clear()
        self.observe(compared)
        for customer in compared:
            customer.model.audit(self.app("status", customer.org))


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


class ScriptedStory(Story):
    def _hire(self, customer: Customer) -> Employee:
        name = f"consultant{next(self.numbers)}"
        employee = Employee(customer.provider.person(name, f"{name}@mail.example"))
        customer.model.staff.append(employee)
        customer.provider.join(employee.person)
        customer.deliver()
        return employee


class SecondLoginStory(ScriptedStory):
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

        # No comparison sees this unverified second login before its email passes to a successor.
        predecessor = self._hire(customer)
        customer.add_member(f"first-{predecessor.email}", "member")
        for email in f"first-{predecessor.email}", predecessor.email:
            customer.provider.rename(predecessor.person, email)
            customer.deliver()
        customer.add_member(predecessor.email, "owner", verified=False)
        customer.leave(predecessor)
        customer.hire(predecessor.email)
        customer.compare()

        # A person who was deleted while waiting gets no membership from a late invitation.
        waiting = self._hire(customer)
        customer.delete(waiting)
        customer.add_member(waiting.email, "member")
        customer.compare()

    def _hire_with_two_logins(self, customer: Customer) -> Employee:
        employee = self._hire(customer)
        customer.add_member(employee.email, "member")
        customer.provider.rename(employee.person, f"renamed-{employee.email}")
        customer.deliver()
        customer.add_member(employee.email, "member")
        return employee


class HandoverStory(ScriptedStory):
    """The application moves a person to a former member's login, whose email that person has now.

    It invites the one login and removes the other. A comparison cannot see which came first.
    """

    def _take_steps(self) -> None:
        customer = self.customers[0]
        customer.kind, customer.variants = "entra", []
        customer.connect()
        customer.go_live()
        for has_left, invites_first in product([True, False], repeat=2):
            email = self._vacate_login(customer, has_left)
            heir = self._hire_member(customer)
            self._rename(customer, heir, email)
            steps = [partial(customer.remove_member, customer.model.member_of(heir)),
                     partial(customer.add_member, email, "member")]
            for step in reversed(steps) if invites_first else steps:
                step()
            customer.compare()
            customer.leave(heir)

        # While the person keeps the own login, the other one is still the leaver's.
        email = self._vacate_login(customer, has_left=True)
        self._rename(customer, self._hire_member(customer), email)
        customer.add_member(email, "member")
        customer.compare()

    def _vacate_login(self, customer: Customer, has_left: bool) -> str:
        """Returns the email of a login whose person has left, or was renamed and removed."""
        employee = self._hire_member(customer)
        email = employee.email
        if has_left:
            customer.leave(employee)
        else:
            self._rename(customer, employee, f"renamed-{email}")
            customer.remove_member(customer.model.member_of(employee))
        customer.compare()
        return email

    def _hire_member(self, customer: Customer) -> Employee:
        employee = self._hire(customer)
        customer.add_member(employee.email, "member")
        customer.compare()
        return employee

    def _rename(self, customer: Customer, employee: Employee, email: str) -> None:
        customer.note("rename", employee, email)
        customer.provider.rename(employee.person, email)
        customer.deliver()
