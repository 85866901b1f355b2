"""Writes the webhooks of a large customer, which a node would take long to fill."""
from postgres import query
from rig import claims, signed

BATCH = 100


class Staff:
    """The node knows the customer, but none of these people."""

    def __init__(self, app, customer, count: int) -> None:
        self.app = app
        self.name = customer.name
        self.ids = [str(1000 + number) for number in range(count)]
        self.sequence = 100

    def person(self, user_id: str, active: bool = True) -> dict:
        who = claims(user_id)
        return {"user": {"id": user_id, "active": active, "externalId": who["sub"],
                         "userName": who["email"], "email": who["email"], "name": user_id}}

    def group(self, group_id: str) -> dict:
        return {"id": group_id, "displayName": group_id, "externalId": f"key-{group_id}"}

    def send(self, *events: tuple[str, dict]) -> None:
        """Each event is its type and its data."""
        messages = [{"type": kind, "data": data, "directory": self.name, "sequence": sequence}
                    for sequence, (kind, data) in enumerate(events, self.sequence + 1)]
        self.sequence += len(messages)
        for start in range(0, len(messages), BATCH):
            self.app.call("receive", *signed(messages[start:start + BATCH]))

    def assign(self) -> None:
        self.send(*[("user.created", self.person(one)) for one in self.ids])

    def go_live(self) -> None:
        self.send(("directory.live", {"live": True}))

    def provision(self) -> None:
        self.go_live()
        self.assign()

    def sign_in(self) -> None:
        """Stores a ticket and a session for each account."""
        query("""
            WITH admitted AS (
                UPDATE rollcall_accounts SET data = data::jsonb || jsonb_build_object(
                    'ticket', concat_ws(':', customer, id, md5(id)))
                WHERE customer = %s RETURNING customer, id)
            INSERT INTO sessions SELECT * FROM admitted""", self.name)

    def deactivate(self, user_id: str) -> None:
        self.send(("user.deactivated", self.person(user_id, active=False)))

    def push(self, group_id: str, members: list[str]) -> None:
        added = [("group.member_added", self._membership(group_id, one)) for one in members]
        self.send(("group.created", {"group": self.group(group_id)}), *added)

    def delete(self, group_id: str, members: list[str]) -> None:
        removed = [("group.member_removed", self._membership(group_id, one)) for one in members]
        self.send(*removed, ("group.deleted", {"group": self.group(group_id)}))

    def sync(self, user_ids: list[str]) -> None:
        first = self.sequence + 1
        for start in range(0, len(user_ids), BATCH):
            users = [self.person(one) for one in user_ids[start:start + BATCH]]
            self.send(("sync.page", {"users": users}))
        self.send(("sync.finished", {"from": first, "live": True}))

    def _membership(self, group_id: str, member: str) -> dict:
        named = {"member": self.group(member)} if member.startswith("g") else self.person(member)
        return {"group": self.group(group_id)} | named
