"""The lives of ../invitees.py, with `Members`."""
from typing import Any

from invitees import Invitees

from .customer import Customer
from .story import Story


class InvitationStory(Story):
    def _take_steps(self) -> None:
        # The plain story of this seed has used the directories of the customers `a` and `b`.
        customer = Customer(self, "i", has_proof=True)
        self.customers, self.orgs = [customer], [customer.org]
        self.read_tables()
        customer.connect()
        customer.go_live()
        _Invitees(customer).tell()


class _Invitees(Invitees):
    def __init__(self, customer: Customer) -> None:
        super().__init__(customer.rng, customer.provider, customer.story.log)
        self.customer, self.app, self.org = customer, customer.app, customer.org

    def sync(self) -> None:
        self.customer.way.tell(self.org, self.customer.new_events())
        if not self.customer.way.is_by_job:
            self.app("catch_up", self.org)

    def accept(self, email: str, guest: bool, confirmed: bool) -> dict:
        return self.app.accept(self.org, email, guest, confirmed)

    def add_unverified_member(self, email: str) -> None:
        self.app.add_member(self.org, self.app.add_login(email, "Unverified", False), "member")

    def remove(self, login: str) -> None:
        self.app.query("DELETE FROM memberships WHERE org = %s AND login = %s", self.org, login)

    def members(self) -> set[str]:
        return set(map(str, self.app.tables().members(self.org)))

    def tables(self) -> Any:
        return self.app.tables(), self.app.query("SELECT id, password FROM logins ORDER BY id")
