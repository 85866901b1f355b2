"""What must hold for one customer. The truth is the story's people, and what Rollcall has."""
import json
from collections import Counter
from dataclasses import dataclass, field

from .directory import Directory, groups_above, profile_of
from .identity import Person
from .vendor import Vendor


@dataclass
class Session:
    person: Person
    serial: str
    secret: str
    ticket: str | None
    must_end: bool


@dataclass
class Memory:
    """What the application has been told, by people's names. Its restore sets this back."""
    homes: dict[str, str] = field(default_factory=dict)  # the serial of the account last used
    proven: set[str] = field(default_factory=set)  # They used single sign-on while assigned.
    removed: set[str] = field(default_factory=set)  # Provisioning may leave them out.
    withheld: set[str] = field(default_factory=set)  # Provisioning must leave them out.
    erased: set[str] = field(default_factory=set)


class Oracle:
    def __init__(self, app: Vendor, directory: Directory, counts: Counter) -> None:
        self.app, self.directory, self.counts = app, directory, counts
        self.customer = directory.name
        self.sessions: list[Session] = []
        self.memory = Memory()
        #: The serials of invitations that no rule can tell from those of another holder of the
        #: address. Any other account that reaches the wrong person fails the story.
        self.doubtful: set[str] = set()
        #: The serials of invitations whose owners are deleted. They are doubtful only until the
        #: webhook of the deletion arrives.
        self.orphaned: set[str] = set()
        #: The serials of accounts whose owners were not assigned at going live. Provisioning cannot
        #: tell such an owner from an heir, so only a single sign-on leads back to the account.
        self.forgotten: set[str] = set()

    def accounts(self) -> dict[str, dict]:
        rows = self.app("query", "SELECT * FROM accounts WHERE customer = ?", self.customer)
        for row in rows:
            if row["name"] not in (None, row["owner"]):
                assert row["serial"] in self.doubtful | self.orphaned, \
                    f"{row} has passed to another person"
                self.counts["undecidable"] += 1
                self.app("query", "UPDATE accounts SET owner = name WHERE serial = ?",
                         row["serial"])
                row["owner"] = row["name"]
        return {row["id"]: row for row in rows}

    def accounts_of(self, person: Person) -> list[dict]:
        return [row for row in self.accounts().values() if row["owner"] == person.name]

    def invitations(self, addresses: set[str]) -> set[str]:
        return {row["serial"] for row in self.accounts().values()
                if not row["user_id"] and row["email"] in addresses}

    def doubt_invitations(self, addresses: set[str]) -> None:
        self.doubtful |= self.invitations(addresses)

    def check_home(self, person: Person, row: dict) -> None:
        if self.memory.homes.get(person.name) not in (None, row["serial"]):
            is_found_again = row["serial"] in self.forgotten
            assert is_found_again and person.name not in self.memory.proven, \
                f"{person} has lost the account"
            self.counts["undecidable"] += 1
        self.memory.homes[person.name] = row["serial"]
        self.memory.removed.discard(person.name)
        self.memory.withheld.discard(person.name)

    def visit(self, sessions: list[Session]) -> list[tuple[Session, dict]]:
        """Returns the customer and the id that each valid ticket and each stored session opens."""
        visits = []
        if "tickets" in self.app.options:
            visits += zip(sessions, self.app("valid", [one.ticket for one in sessions]))
        if "end_sessions" in self.app.options:
            stored = {row["secret"]: row for row in self.app("query", "SELECT * FROM sessions")}
            visits += [(session, stored.get(session.secret)) for session in sessions]
        return [(session, opened) for session, opened in visits if opened]

    def check_sessions(self) -> None:
        """This holds once the webhooks are acknowledged, even while callbacks fail."""
        accounts = self.accounts()
        in_use = {}
        for session, opened in self.visit(self.sessions):
            row = accounts.get(opened["id"])
            assert opened["customer"] == self.customer, f"{session} opens {opened}"
            assert row and row["serial"] == session.serial, f"{session} opens {row}"
            assert not session.must_end, f"{session} is valid after leaving"
            if session.person.assigned:
                in_use[session.person.user] = row
        # No session may go on with a stale row. A failing `group` holds teams back by design.
        if in_use and "changed" in self.app.faults and "group" not in self.app.faults:
            users, groups = self.directory.read("Users"), self.directory.read("Groups")
            for user_id, row in in_use.items():
                if row["user_id"] == user_id:
                    self.compare(row, users[user_id], groups)

    def check_accounts(self, is_complete: bool) -> None:
        """With `is_complete`, everybody has signed in, so no active user may lack an account."""
        users = {key: user for key, user in self.directory.read("Users").items() if user["active"]}
        groups = self.directory.read("Groups")
        rows = [row for row in self.accounts().values() if row["open"]]
        bound = {row["user_id"]: row for row in rows if row["user_id"]}
        for user_id, row in bound.items():
            assert user_id in users, f"{row} is open without an active user"
            assert row["owner"] not in self.memory.withheld, f"{row} is back after its removal"
            self.compare(row, users[user_id], groups)
        # Provisioning also waits for an unbound account that going live has closed.
        unbound = {row["email"] for row in self.accounts().values() if not row["user_id"]}
        for user in users.values():
            is_excused = user["displayName"] in self.memory.removed or user["userName"] in unbound
            if is_complete or "provision" in self.app.options and not is_excused:
                assert user["id"] in bound, f"{user['displayName']} has no open account"
        if "group" in self.app.options:
            self.check_teams(groups)

    def compare(self, row: dict, user: dict, groups: dict[str, dict]) -> None:
        assert (row["name"], row["email"]) == (user["displayName"], user["userName"]), (row, user)
        if {"provision", "group"} & set(self.app.options):
            teams = sorted(groups_above(user["id"], groups))
            assert sorted(json.loads(row["teams"])) == teams, f"{row} must be in {teams}"
            assert json.loads(row["profile"]) == profile_of(user), (row, user)
            self.counts["in_cycles"] += any(team in groups_above(team, groups) for team in teams)
        self.counts["comparisons"] += 1

    def check_teams(self, groups: dict[str, dict]) -> None:
        rows = self.app("query", "SELECT * FROM teams WHERE customer = ? AND open", self.customer)
        teams = {row["id"]: row["name"] for row in rows}
        expected = {group["id"]: group["displayName"] for group in groups.values()}
        assert teams == expected, f"the teams are {teams}, but the groups are {expected}"
        for row in self.accounts().values():
            assert row["open"] or row["teams"] == "[]", f"{row} is closed, but in a team"

    def check_erased(self, texts: list[str]) -> None:
        for table in self.app.tables("rollcall_*"):
            for row in map(str, self.app("query", f"SELECT * FROM {table}")):
                kept = [text for text in texts if text in row]
                assert not kept, f"{table} keeps the erased {kept}: {row}"
