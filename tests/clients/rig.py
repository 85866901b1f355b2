"""Drives either library through its public calls, on PostgreSQL and a real node.

    pytestmark = pytest.mark.needs("clients")

    def test_a_leaver_is_signed_out(app, customer):
        user = customer.assign("ann")
        app.call("admit", customer.name, claims("ann"))
        customer.deactivate(user)
        app.call("receive", *customer.webhook())
        same(sessions(), [])

The fixtures are in rig_fixtures.py, and run each test in both languages. A file's mark
`application` has the options of `app`. Calls and options have Python's names, without `db`.
LIBRARIES names a copy of app/clients to test instead, whose TypeScript is compiled.
"""
import base64
import hmac
import itertools
import json
import os
import subprocess
import sys
import threading
import time
from concurrent.futures import Future
from contextlib import ExitStack, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from postgres import query
from scim import FRONT, Directory, events, request
from waiting import wait_until
from web import CLOSE, PATIENCE_S

HERE = Path(__file__).resolve().parent
DEPLOY = HERE.parents[1] / "deploy"
DOMAIN = "x.example"
OKTA = {"issuer": "https://idp.example", "provider": "okta"}
KEY = b"the key that signs the webhooks"
SECRET = "whsec_" + base64.b64encode(KEY).decode()
ROLES = ["baker", "member"]  # Of these, Rollcall knows only the first.
PROVISIONING = {"provision": True, "tickets": True,
                "callbacks": ["changed", "end_sessions", "group", "failed"]}
BACKENDS = "pg_stat_activity WHERE usename = 'application'"
TABLES = """
    DROP SCHEMA public CASCADE;
    CREATE SCHEMA public;
    ALTER ROLE application RESET ALL;
    CREATE TABLE accounts (id SERIAL, customer TEXT);
    CREATE TABLE calls (number SERIAL, callback TEXT, subject JSONB);
    CREATE TABLE changes (customer TEXT, account TEXT);
    CREATE TABLE sessions (customer TEXT, account TEXT)"""

numbers = itertools.count(1)
cleanup = ExitStack()  # It is closed after each case.
# The fixtures set these for the test that runs.
language = "python"
server = None  # PostgreSQL
tokens = {}  # by role


def only_in(name):
    """Marks a test that applies to one language."""
    return pytest.mark.parametrize("language", [name])


class Failed(Exception):
    """A call has thrown. `kind` is the error's class, and `code` its SQLSTATE.
    A refusal has `reason` and `detail`."""

    def __init__(self, kind, message, code=None, reason=None, detail=None):
        super().__init__(kind, message, code)
        self.kind = kind
        self.message = message
        self.code = code
        self.reason = reason
        self.detail = detail


class Pending(Future):
    def result(self):
        return super().result(PATIENCE_S)

    def error(self):
        """The call must throw, and the process must survive that."""
        error = self.exception(PATIENCE_S)
        assert isinstance(error, Failed), error or f"the call returned {self.result()}"
        return error


class Caller:
    def call(self, name, /, *arguments, **options):
        return self.start(name, *arguments, **options).result()

    def fails(self, name, /, *arguments, **options):
        return self.start(name, *arguments, **options).error()

    def receive(self, customer):
        self.call("receive", *customer.webhook())


def host_command():
    copy = os.environ.get("LIBRARIES")
    if language == "python":
        library = Path(copy or DEPLOY.parent / "app/clients", "python")
        return [sys.executable, HERE / "rig_host.py", library]
    compiled = DEPLOY / "examples/app/dist/rollcall-client"
    library = Path(copy, "typescript/dist") if copy else compiled
    return ["node", HERE / "rig_host.mjs", library.resolve() / "index.js"]


class Application(Caller):
    """One process. Calls run side by side, and each is committed unless it throws.

    `admit` and `check` store a session, except with `lock=False`. `connect` commits its steps.
    The hosts list the drivers. With `swallows`, callbacks ignore errors of SQL.
    `callbacks` names those beside `create`. With `records`, they also write to the table `calls`.
    With `nests`, `changed` calls the library: it "reads" its account, or "writes" by removing it.
    With `members`, the calls are those of `Members`, whose store is in members.sql.
    Of `group` and `profile` it has those in `extras`. Its call `accept` needs no `expires`.
    An option that is None, such as `secret`, is left out. `host` is another host's command.
    The call `failures` returns what `failed` has got since the last such call.
    """

    def __init__(self, driver="default", swallows=False, records=False, nests=None,
                 callbacks=("changed", "end_sessions"), members=False, extras=("group",),
                 host=None, **options):
        defaults = {"url": f"http://127.0.0.1:{FRONT}", "token": tokens["admin"],
                    "timeout": PATIENCE_S, "secret": SECRET, "roles": ROLES if members else None}
        given = {name: value for name, value in (defaults | options).items() if value is not None}
        settings = {"driver": driver, "swallows": swallows, "records": records, "nests": nests,
                    "callbacks": callbacks, "members": members, "extras": extras, "options": given}
        self.pending = {}
        self.process = subprocess.Popen(
            [*(host or host_command()), json.dumps(settings)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            env=os.environ | {"PGUSER": "application", "PGDATABASE": "postgres"})
        cleanup.callback(self.stop)
        threading.Thread(target=self._read, daemon=True).start()

    def stop(self):
        self.process.kill()
        self.process.wait()

    def _read(self):
        for answer in map(json.loads, self.process.stdout):
            pending = self.pending.pop(answer["id"])
            if "error" in answer:
                pending.set_exception(Failed(**answer["error"]))
            else:
                pending.set_result(answer.get("result"))
        for pending in list(self.pending.values()):
            pending.set_exception(EOFError("the application has died"))

    def start(self, name, /, *arguments, connection=None, **options):
        order = {"id": next(numbers), "name": name, "args": arguments, "options": options,
                 "connection": connection}
        pending = Pending()
        self.pending[order["id"]] = pending
        self.process.stdin.write(json.dumps(order).encode() + b"\n")
        self.process.stdin.flush()
        return pending

    @contextmanager
    def transaction(self):
        connection = Connection(self)
        connection.call("sql", "BEGIN")
        yield connection
        connection.call("sql", "COMMIT")
        connection.call("close")

    @contextmanager
    def locking(self, customer):
        with self.transaction() as transaction:
            transaction.call("add", customer.name, f"holder{next(numbers)}")
            yield

    @contextmanager
    def counting(self):
        """Yields a dict that afterwards has the block's cost. No other application may run."""
        cost = {}
        before = self._totals()
        yield cost
        cost.update({name: total - before[name] for name, total in self._totals().items()})

    def _totals(self):
        self.call("close")  # A backend reports its counts when it ends.
        wait_until(lambda: not backends())
        return server.poll("""
            WITH statements AS (
                SELECT * FROM statistics.pg_stat_statements WHERE userid = 'application'::regrole)
            SELECT json_build_object(
                'statements', (SELECT sum(calls) FROM statements),
                'store_calls', (SELECT coalesce(sum(calls), 0) FROM statements
                                WHERE query ~ '^SELECT store_'),
                'rows', sum(seq_tup_read + idx_tup_fetch),
                'blocks', sum(heap_blks_read + heap_blks_hit + idx_blks_read + idx_blks_hit),
                'writes', sum(n_tup_ins + n_tup_upd + n_tup_del),
                'customer_scans', sum(seq_scan + idx_scan) FILTER (WHERE relname ~ 'customers'))
            FROM pg_stat_user_tables JOIN pg_statio_user_tables USING (relname)
            WHERE relname ~ '^rollcall_'""")[0]


class Connection(Caller):
    """A connection outside the pool, in autocommit mode. It also has the call `sql`."""

    def __init__(self, app):
        self.app = app
        self.number = next(numbers)

    def start(self, name, /, *arguments, **options):
        return self.app.start(name, *arguments, connection=self.number, **options)


class Customer(Directory):
    """A directory in its rehearsal, as its provider sees it. `app` connects it."""

    def __init__(self, app=None, **settings):
        self.name = f"{language}{os.getpid()}-{next(numbers)}"
        self.cursor = ""
        super().__init__(self.name, match="externalId", live=False, **settings)
        if app:
            app.call("connect", self.name, **OKTA)

    def assign(self, person, /, **attributes):
        who = claims(person)
        usual = {"externalId": who["sub"], "emails": [{"value": who["email"]}]}
        return self.user(who["email"], **usual | attributes)

    def deactivate(self, user):
        self.patch(user, ("replace", "active", False))

    def reactivate(self, user):
        self.patch(user, ("replace", "active", True))

    def go_live(self):
        assert request("PATCH", self.root, {"live": True}).status == 200

    def erase(self, user):
        assert request("DELETE", f"{self.root}/users/{user}?erase=true").status == 204

    def webhook(self):
        """Returns body and headers of one batch with all new events. The node's sender would
        choose the moment and the size of a batch itself."""
        found, self.cursor = events(self.root, self.cursor)
        return signed(found)


def signed(messages):
    """Returns body and headers of a batch."""
    body = json.dumps({"type": "batch", "data": messages})
    sent = str(int(time.time()))
    signature = base64.b64encode(hmac.digest(KEY, f"id.{sent}.{body}".encode(), "sha256"))
    return body, {"webhook-id": "id", "webhook-timestamp": sent,
                  "webhook-signature": "v1," + signature.decode()}


def claims(person):
    """The email of each "outsider" is in another domain."""
    domain = "elsewhere.example" if str(person).startswith("outsider") else DOMAIN
    return {"iss": OKTA["issuer"], "sub": f"key-{person}", "email": f"{person}@{domain}"}


def sessions():
    return query("SELECT account FROM sessions ORDER BY account")


def calls(callback, field):
    """Returns one field of the account or group in each recorded call that was committed."""
    return server.poll(
        f"SELECT subject -> '{field}' FROM calls WHERE callback = '{callback}' ORDER BY number")


@contextmanager
def failing(callback, **fields):
    """Meanwhile, this recorded callback fails in SQL for accounts or groups with these fields."""
    query("""ALTER TABLE calls ADD CONSTRAINT refuses
             CHECK (NOT (callback = %s AND subject @> %s)) NOT VALID""",
          callback, json.dumps(fields))
    yield
    query("ALTER TABLE calls DROP CONSTRAINT refuses")


@contextmanager
def after(callback, statement):
    """Meanwhile, this recorded callback also runs PL/pgSQL, in which `account` is its argument."""
    query(f"""
        CREATE FUNCTION after_{callback}() RETURNS TRIGGER language plpgsql AS $$
            DECLARE account JSONB = NEW.subject;
            BEGIN {statement}; RETURN NULL; END $$;
        CREATE TRIGGER after_{callback} AFTER INSERT ON calls FOR EACH ROW
        WHEN (NEW.callback = '{callback}') EXECUTE FUNCTION after_{callback}()""")
    yield
    query(f"DROP FUNCTION after_{callback} CASCADE")


@contextmanager
def creating(account_id):
    """Meanwhile, `create` inserts and returns this id. With None, it declines."""
    query("ALTER TABLE accounts ALTER id DROP NOT NULL, ALTER id SET DEFAULT %s", account_id)
    yield
    query("ALTER TABLE accounts ALTER id SET DEFAULT nextval('accounts_id_seq')")


def backends():
    return server.poll(f"SELECT pid FROM {BACKENDS}")


def waiters():
    return server.poll(f"SELECT pid FROM {BACKENDS} AND cardinality(pg_blocking_pids(pid)) > 0")


def is_blocked(pending):
    """Waits until the call has ended, or a backend waits for a lock."""
    wait_until(lambda: pending.done() or waiters())
    return not pending.done()


def relay(meanwhile):
    """Returns a URL of the node. `meanwhile(path)` runs before each answer is passed on."""
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            headers = {name: self.headers[name] for name in ("Authorization", "Accept")}
            answer = request(self.command, self.path, body or None, headers | CLOSE)
            meanwhile(self.path)
            head = f"HTTP/1.0 {answer.status} X\r\nContent-Type: application/json\r\n\r\n"
            with suppress(ConnectionError):
                self.wfile.write(head.encode() + answer.body)

        do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

    return serve(Handler)


def serve(handler):
    """Returns the URL of a server that runs until the case ends."""
    listener = cleanup.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), handler))
    threading.Thread(target=listener.serve_forever, args=[0.05], daemon=True).start()
    cleanup.callback(listener.shutdown)
    return f"http://127.0.0.1:{listener.server_port}"
