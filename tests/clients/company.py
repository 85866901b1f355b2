"""What the tests of `Members` share. members.sql is the application, and declines each "outsider".

The application has a `support` token, as in the guides.
"""
import os

import rig
from rig import HERE, LANGUAGE, Customer, claims, numbers
from scim import request, same
from web import connections

SUPPORT = request("POST", "/tokens", {"name": "members", "role": "support"}).json["token"]


def sql(statement, *values):
    with rig.server.monitor.cursor() as cursor:
        cursor.execute(statement, values or None)
        return cursor.description and cursor.fetchall()


def rows_with(text):
    return sql("""SELECT data FROM rollcall_accounts WHERE data ~ %s
                  UNION SELECT data FROM rollcall_items WHERE data ~ %s""", text, text)


class Company(Customer):
    """Its directory exists only after `connect`."""

    def __init__(self, app):
        vars(connections).clear()  # nginx may have closed an idle connection meanwhile.
        self.app = app
        self.name = f"{LANGUAGE}{os.getpid()}-{next(numbers)}"
        self.root = f"/directories/{self.name}"
        self.cursor = ""
        self.bearer = None

    def call(self, name, /, *arguments, **options):
        return self.app.call(name, self.name, *arguments, **options)

    def connect(self, **options):
        link = self.call("connect", **{"provider": "okta"} | options)
        if not self.bearer:
            body = {"name": "idp", "role": "write", "directory": self.name}
            token = request("POST", "/tokens", body).json["token"]
            self.bearer = {"Authorization": f"Bearer {token}"}
        return link

    def begin(self, *people, **options):
        """Goes live with these people, and returns their users."""
        self.connect(**options)
        users = [self.assign(person) for person in people]
        self.go_live()
        self.deliver()
        return users

    def deliver(self):
        self.app.receive(self)
        same(self.app.call("failures"), [])
        return list(self.members())

    def catch_up(self):
        self.call("catch_up")
        same(self.app.call("failures"), [])
        return list(self.members())

    def invite(self, person, role="member", verified=True):
        [[login]] = sql("""
            WITH found AS (INSERT INTO logins (email, verified) VALUES (%s, %s) ON CONFLICT (email)
                           DO UPDATE SET verified = excluded.verified RETURNING id)
            INSERT INTO members SELECT %s, id, %s FROM found RETURNING login::text""",
                        claims(person)["email"], verified, self.name, role)
        return login

    def rename(self, user, person):
        """The application leaves the login's email as it is."""
        email = claims(person)["email"]
        self.patch(user, ("replace", "userName", email), ("replace", "emails", [{"value": email}]))

    def expel(self, person):
        sql("DELETE FROM members WHERE serial = %s", self.members()[person]["serial"])

    def members(self):
        return dict(sql("""SELECT split_part(email, '@', 1), to_json(members) FROM members
                           JOIN logins ON id = login WHERE org = %s ORDER BY 1""", self.name))

    def login(self, person):
        return str(self.members()[person]["login"])

    def waiting(self):
        return [[one["email"].split("@")[0], one["former"], one["removed"]]
                for one in self.call("status")["waiting"]]

    def library_rows(self):
        return sql("""
            SELECT name FROM (
                SELECT name FROM rollcall_customers UNION SELECT customer FROM rollcall_accounts
                UNION SELECT customer FROM rollcall_items
                UNION SELECT customer FROM rollcall_memberships) found
            WHERE name = %s""", self.name)


def _prepare(app):
    sql((HERE / "members.sql").read_text())
    return Company(app)


def run(module):
    """Gives each case an application, and a company that is not yet connected."""
    assert request("POST", "/roles", {"name": "baker"}).status in (201, 409)
    rig.run(module, _prepare, members=True, token=SUPPORT)
