"""What the tests of `Members` share. members.sql is the application.

The application has a `support` token, as in the guides. Each company has verified the domain of all
people but the "outsiders", who therefore need an invitation.
"""
import json
import os
import subprocess
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler

import rig
from rig import DOMAIN, Application, Customer, claims, numbers, serve, tokens
from scim import Directory, events, request, same
from web import CLOSE, connections

TABLES = ["logins", "members", "rollcall_customers", "rollcall_accounts", "rollcall_items",
          "rollcall_memberships"]


def sql(statement, *values):
    with rig.server.monitor.cursor() as cursor:
        cursor.execute(statement, values or None)
        return cursor.description and cursor.fetchall()


def rows_with(text):
    return sql("""SELECT data FROM rollcall_accounts WHERE data ~ %s
                  UNION SELECT data FROM rollcall_items WHERE data ~ %s""", text, text)


def attempts(kind):
    """Returns and resets the number of "searches", "creations" or "admissions".

    Those are the calls of `holders`, of `add_login`, and of `synced` with a person, including the
    calls that were rolled back.
    """
    return sql("SELECT nextval(%s) - 1, setval(%s, 1, false)", kind, kind)[0][0]


@contextmanager
def renaming():
    """Meanwhile, logins have no personal workspace, so their emails may follow the provider."""
    sql("DELETE FROM workspaces")
    yield
    sql("INSERT INTO workspaces VALUES ('personal')")


@contextmanager
def slow_searches(seconds, pattern="%"):
    """Meanwhile, `holders` takes this long for the emails that are like the pattern."""
    sql("""ALTER FUNCTION store_holders RENAME TO quick_holders;
           CREATE FUNCTION store_holders(customer TEXT, args JSONB) RETURNS JSON LANGUAGE sql
           BEGIN ATOMIC
               SELECT pg_sleep(%s) WHERE args ->> 0 LIKE %s;
               SELECT quick_holders(customer, args);
           END""", seconds, pattern)
    yield
    sql("DROP FUNCTION store_holders; ALTER FUNCTION quick_holders RENAME TO store_holders")


@contextmanager
def undone():
    """Afterwards, the application's tables are restored to their present state."""
    sql("".join(f"CREATE TABLE saved_{one} AS TABLE {one};" for one in TABLES))
    yield
    sql("".join(f"DELETE FROM {one}; INSERT INTO {one} TABLE saved_{one}; DROP TABLE saved_{one};"
                for one in TABLES))


def ctl(*words, input=None):
    command = [os.environ["ROLLCALL_BIN"] + "/rollcallctl", *words,
               "--socket", os.environ["N"] + "/raft.sock"]
    return subprocess.run(command, input=input, check=True, capture_output=True).stdout


class Gateway:
    """Stands between the node and `app`, which is another process of the application.

    `before(path)` runs before the node is asked. If it returns a status, that is the answer.
    `after(path)` runs before the answer is passed on. `route(path)` is what the node is asked for.
    If `forge(path)` returns bytes, they are the answer, with the status 200.
    `edit(body)` returns the body to pass on. `date()` returns the header Date, which may be absent.
    """

    def __init__(self, before=lambda path: None, after=lambda path: None, route=lambda path: path,
                 forge=lambda path: None, edit=lambda body: body, date=lambda: None, **options):
        self.paths = paths = []

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                paths.append(self.path)
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, content = before(self.path), b"{}"
                if not status:
                    headers = {name: self.headers[name] for name in ("Authorization", "Accept")}
                    answer = request(self.command, route(self.path), body or None, headers | CLOSE)
                    status, content = answer.status, edit(answer.body)
                if forged := forge(self.path):
                    status, content = 200, forged
                after(self.path)
                header = f"Date: {now}\r\n" if (now := date()) else ""
                with suppress(ConnectionError):
                    self.wfile.write(f"HTTP/1.0 {status} X\r\n{header}\r\n".encode() + content)

            do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

        self.app = Application(members=True, token=tokens["support"], url=serve(Handler), **options)


class Company(Customer):
    """Its directory exists only after `connect`, which also verifies `domain` unless it is None.

    Names sort in the order of creation.
    """

    def __init__(self, app, domain=DOMAIN):
        vars(connections).clear()  # nginx may have closed an idle connection meanwhile.
        self.app = app
        self.name = f"{rig.language}{os.getpid()}-{next(numbers):05}"
        self.root = f"/directories/{self.name}"
        self.cursor = ""
        self.bearer = None
        self.domain = domain

    def call(self, name, /, *arguments, **options):
        return self.app.call(name, self.name, *arguments, **options)

    def connect(self, provider="okta", **options):
        """With `provider=None`, the call names none."""
        link = self.call("connect", **options | ({"provider": provider} if provider else {}))
        if not self.bearer:
            body = {"name": "idp", "role": "write", "directory": self.name}
            token = request("POST", "/tokens", body).json["token"]
            self.bearer = {"Authorization": f"Bearer {token}"}
        if self.domain and not request("GET", f"{self.root}/domains").json:
            self._verify_at_once()
        return link

    def refusal(self, **options):
        """Returns the message with which `connect` refuses."""
        error = self.app.fails("connect", self.name, **options)
        same([error.kind, error.code], ["ConnectRefused", None])
        return error.message

    def verify(self, domain=DOMAIN):
        """The application learns of the domain in its next run."""
        same(request("POST", f"{self.root}/domains", {"name": domain}).status, 201)
        same(request("PATCH", f"{self.root}/domains/{domain}", {"verified": True}).status, 200)

    def _verify_at_once(self):
        """Stores the domain as a run would. A real run would also do what a test is to observe."""
        self.verify(self.domain)
        sql("""INSERT INTO rollcall_items (customer, kind, id, data) VALUES (%s, 'domains', %s, %s)
               ON CONFLICT (customer, kind, id) DO UPDATE SET data = excluded.data""",
            self.name, self.name, json.dumps({"names": [self.domain], "added": []}))

    def begin(self, *people, **options):
        self.connect(**options)
        return self.go_live_with(*people)

    def rehearse(self, *people):
        """Connects with these members, whom the provider has not assigned."""
        for person in people:
            self.invite(person)
        self.connect()
        self.deliver()
        same(self.listed(), sorted(people))

    def match(self, *people):
        """Begins a rehearsal with these assigned members, and returns their users."""
        for person in [one for one in people if one not in self.members()]:
            self.invite(person)
        self.connect()
        users = [self.assign(person) for person in people]
        self.deliver()
        return users

    def listed(self):
        """Returns the people whom the set-up page lists as losing access."""
        users = [one["user"] for one in request("GET", f"{self.root}/access-list").json["users"]]
        return sorted(one["email"].split("@")[0] for one in users if not one["externalId"])

    def assert_going_live_removes(self, *people):
        before = set(self.deliver())
        same(self.listed(), sorted(people))
        self.go_live_with()
        same(sorted(before - set(self.run_timer())), sorted(people))

    def go_live_with(self, *people):
        """Returns the users of these people."""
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

    def run_timer(self):
        """Unlike `catch_up`, this is the call for all customers."""
        self.app.call("catch_up")
        same(self.app.call("failures"), [])
        return list(self.members())

    def reports(self, **fields):
        """These fields of `status` must have these values."""
        status = self.call("status")
        same({name: status.get(name) for name in fields}, fields)

    def report(self):
        """Returns the application's report, as Rollcall has it."""
        return request("GET", f"{self.root}/report").json

    def assert_confirmed(self, **fields):
        report = self.report()
        # The leader announces a warning up to five seconds later, so that event may follow the job.
        if "sequence" not in fields and self._has_only_warnings_after(report["sequence"]):
            fields["sequence"] = report["sequence"]
        expected = {"connected": True, "sequence": report["newest"], "remaining": 0,
                    "unmanaged": 0, "unconfirmed_since": None} | fields
        same({name: report[name] for name in expected}, expected)

    def _has_only_warnings_after(self, sequence):
        later = [one["type"] for one in events(self.root)[0] if one["sequence"] > (sequence or 0)]
        return bool(later) and all(kind.startswith("directory.warning") for kind in later)

    def assert_clean(self):
        self.reports(failing=[], unmanaged=[], waiting=[], pending=[])

    def map_bakers(self, *users):
        group = self.group(*users)
        assert request("PUT", f"{self.root}/mappings/{group}", {"roles": ["baker"]}).status < 300
        return group

    def release_keys(self):
        """This is the staff's step. The next `connect` makes a new token for the provider."""
        ctl("directory", "release-keys", self.name, "--revoke-tokens")
        self.bearer = None

    def delete_directory(self):
        same(request("DELETE", f"{self.root}?confirm={self.name}").status, 204)

    def replace_directory(self):
        """Somebody else gets the name, and the application hears nothing of it."""
        self.delete_directory()
        Directory.__init__(self, self.name, match="externalId")

    def set_email(self, login, person):
        sql("UPDATE logins SET email = %s WHERE id = %s", claims(person)["email"], login)

    def set_role(self, person, role):
        sql("UPDATE members SET role = %s WHERE login = %s", role, self.login(person))

    def invite(self, person, role="member", verified=True):
        [[login]] = sql("""
            WITH found AS (INSERT INTO logins (email, verified) VALUES (%s, %s) ON CONFLICT (email)
                           DO UPDATE SET verified = excluded.verified RETURNING id)
            INSERT INTO members SELECT %s, id, %s FROM found RETURNING login::text""",
                        claims(person)["email"], verified, self.name, role)
        return login

    def squat(self, person):
        """Somebody signs up with this person's email, and does not verify it."""
        [[login]] = sql("""INSERT INTO logins (email, verified, password)
                           VALUES (%s, false, 'secret') RETURNING id::text""",
                        claims(person)["email"])
        return login

    def set_seats(self, total):
        sql("INSERT INTO seats VALUES (%s, %s) ON CONFLICT (org) DO UPDATE SET total = %s",
            self.name, total, total)

    def rename(self, user, person):
        """Outside `renaming`, the login keeps its email."""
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

    def reasons(self):
        return {one["email"].split("@")[0]: one["reason"] for one in self.call("status")["waiting"]}

    def pending(self):
        return [one["email"].split("@")[0] for one in self.call("status")["pending"]]

    def snapshot(self):
        """Returns the members, and all that the library has stored about them."""
        tables = ["customers WHERE name", "accounts WHERE customer", "items WHERE customer"]
        stored = [sorted(sql(f"SELECT * FROM rollcall_{one} = %s", self.name)) for one in tables]
        return [self.members(), stored]

    def library_rows(self):
        return sql("""
            SELECT name FROM (
                SELECT name FROM rollcall_customers UNION SELECT customer FROM rollcall_accounts
                UNION SELECT customer FROM rollcall_items
                UNION SELECT customer FROM rollcall_memberships) found
            WHERE name = %s""", self.name)
