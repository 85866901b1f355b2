#!/usr/bin/python3 -B
# test: clients/the_wheel_serves_four_processes_of_django needs=clients django
# test: clients/the_tarball_serves_four_processes_of_express needs=clients express
# test: clients/the_released_django_application_runs_unchanged needs=clients django upgraded
# test: clients/the_released_express_application_runs_unchanged needs=clients express upgraded
# test: clients/old_and_new_processes_of_django_share_the_tables needs=clients django mixed
# test: clients/old_and_new_processes_of_express_share_the_tables needs=clients express mixed
# test: clients/the_django_guide_of_0_8_0_runs_unchanged needs=clients
#   needs=0.8.0 RELEASE=0.8.0 django upgraded
# test: clients/the_express_guide_of_0_8_0_runs_unchanged needs=clients
#   needs=0.8.0 RELEASE=0.8.0 express upgraded
# test: clients/processes_of_django_share_the_tables_with_0_8_0 needs=clients
#   needs=0.8.0 RELEASE=0.8.0 django mixed
# test: clients/processes_of_express_share_the_tables_with_0_8_0 needs=clients
#   needs=0.8.0 RELEASE=0.8.0 express mixed
# test: clients/processes_of_django_share_the_tables_with_0_9_0 needs=clients
#   needs=0.9.0 RELEASE=0.9.0 django mixed
# test: clients/processes_of_express_share_the_tables_with_0_9_0 needs=clients
#   needs=0.9.0 RELEASE=0.9.0 express mixed
# test: clients/processes_of_django_share_the_tables_with_0_10_0 needs=clients
#   needs=0.10.0 RELEASE=0.10.0 django mixed
# test: clients/processes_of_express_share_the_tables_with_0_10_0 needs=clients
#   needs=0.10.0 RELEASE=0.10.0 express mixed
"""Installs a package of `make clients` outside the checkout, and runs its guide's code on
PostgreSQL. The cases follow one customer, so their order matters.

With a second argument, the application is that of the release in RELEASE. See PLANS."""
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from tempfile import TemporaryDirectory

from harness import cases_of, down, passes, report
from packages import RELEASE, RELEASE_TREE, RELEASED, admit_guide, install, record_tables
from postgres import postgres, query
from scim import FRONT, patch_body, same, wait_until
from vendor import ask, bearer
from webhooks import ROOT, Endpoint

KIND, BIRCH = sys.argv[1], "/directories/birch"
PLAN = sys.argv[2] if len(sys.argv) > 2 else "guide"
# The library that creates the tables and connects the customer, those of the servers, and
# the one that migrates and connects again near the end. So `upgraded` serves from the released
# tables without a migration, and in `mixed` each library reads the other's rows.
PLANS = {
    "guide": ("installed", ["installed"] * 4, "installed"),
    "upgraded": ("old", ["new"], "new"),
    "mixed": ("new", ["old", "new"], "old"),
    "record": ("old", ["old"], "old"),
}
FIRST_OFFICE, SERVERS, LAST_OFFICE = PLANS[PLAN]
IS_CURRENT = PLAN == "guide"
# The application of 0.7.0 is a copy. The others are read from their guides.
IS_GUIDE = IS_CURRENT or RELEASE != "0.7.0"
TREE = RELEASE_TREE if IS_GUIDE and not IS_CURRENT else ROOT
RACES = 10 if IS_CURRENT else 3
LANGUAGE, HOST, SESSIONS, NOTICES = {
    "django": ("python", "django_host.py", "shop_visit", "shop_notice"),
    "express": ("typescript", "express_host.js", "sessions", "notices"),
}[KIND]
ACCOUNTS, TEAMS, TEAM_MEMBERS = {
    "django": ("shop_member", "shop_team", "SELECT member_id FROM shop_member_teams WHERE team_id"),
    "express": ("accounts", "teams", "SELECT account FROM team_members WHERE team"),
}[KIND]
MEMBERSHIPS = {"django": "shop_member_teams (member_id, team_id)", "express": "team_members"}[KIND]
if Path(TREE, "docs/guides/admit.md").exists():
    GUIDE = admit_guide(KIND.title(), Path(TREE))
else:
    GUIDE = Path(TREE, f"docs/guides/{KIND}.md").read_text()
FILES = dict(re.findall(r"```\w+\n\S+ (\S+)\n(.*?)```", GUIDE, re.S))
FILES[HOST] = Path(TREE, "tests/clients", HOST).read_text()
ANN, BOB, KIM = 1, 2, 3
ports, turns = [], itertools.count()


def _post(path, body, headers=()):
    """Asks the processes in turn. Returns the status, the cookie and the body."""
    port = ports[next(turns) % len(ports)]
    with closing(HTTPConnection("127.0.0.1", port, timeout=120)) as link:
        link.request("POST", path, body if isinstance(body, bytes) else json.dumps(body),
                     {"Content-Type": "application/json", **dict(headers)})
        answer = link.getresponse()
        return answer.status, answer.getheader("Set-Cookie", "").split(";")[0], answer.read()


class _Balancer(BaseHTTPRequestHandler):
    """Gives each webhook to two processes at once, as when a repeat overlaps a slow request."""
    statuses = set()

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        signature = {name: value for name, value in self.headers.items() if "webhook-" in name}
        with ThreadPoolExecutor(2) as pool:
            statuses = set(pool.map(lambda _: _post("/webhook", body, signature)[0], range(2)))
        self.statuses |= statuses
        self.wfile.write(b"HTTP/1.0 %d X\r\n\r\n" % max(statuses))


def _enter(path, *body):
    """Returns the session, or None after a refusal."""
    status, cookie, text = _post(path, body)
    assert status in (303, 403), (status, text[:500])
    return cookie if status == 303 else None


def _sign_in(name, key=None):
    return _enter("/sign_in", "birch", {"iss": "https://id.birch.example",
                                        "sub": key or f"k-{name}", "email": f"{name}@b.example"})


def _me(session):
    assert session, "The person was refused."
    return json.loads(_post("/me", [], {"Cookie": session})[2])


def _request(path, *body):
    status, _, text = _post(path, body)
    same(status, 200)
    return json.loads(text or "null")


def _call(name, *arguments):
    _request("/call", name, "birch", *arguments)


def _environment(role):
    return os.environ | {"ROLLCALL_URL": f"http://127.0.0.1:{FRONT}", "PYTHONPATH": "",
                         "ROLLCALL_TOKEN": bearer(None, role)["Authorization"].split()[1],
                         "WEBHOOK_SECRET": endpoint.secret}


def _deploy(library):
    """Puts the application into the library's folder, and returns its command."""
    runner = install(LANGUAGE, library)
    if KIND == "django":
        Path(library, "shop").mkdir()
        Path(library, "shop/__init__.py").touch()
    if IS_GUIDE:
        for name, text in FILES.items():
            Path(library, name).write_text(text)
    else:
        shutil.copytree(RELEASED / KIND, library, dirs_exist_ok=True)
    return [runner, HOST]


def _office(library, *words):
    return subprocess.check_output([*commands[library], *words], cwd=library,
                                   env=_environment("support"), text=True)


def _connect(library):
    global provider
    assert re.match(r"\{\}\nhttp.*/setup/#", _office(library, "connect"))
    provider = bearer(None, "write", directory="birch")


def _assign(name, key=None):
    body = {"userName": f"{name}@b.example", "externalId": key or f"k-{name}"}
    return f"{BIRCH}/scim/v2/Users/" + ask(201, "POST", BIRCH + "/scim/v2/Users", body,
                                           provider)["id"]


def _dismiss(user):
    ask(200, "PATCH", user, patch_body(("replace", "active", False)), provider)


def _push_group(name, key, *members):
    body = {"displayName": name, "externalId": key,
            "members": [{"value": member.split("/")[-1]} for member in members]}
    groups = f"{BIRCH}/scim/v2/Groups"
    return f"{groups}/" + ask(201, "POST", groups, body, provider)["id"]


def _accounts(name):
    """Awaits the webhooks, and returns the ids of the accounts with this person's email."""
    endpoint.drain()
    return query(f"SELECT id FROM {ACCOUNTS} WHERE email = %s", f"{name}@b.example")


def _team(name):
    """Awaits the webhooks, and returns the accounts of an open team, or None."""
    endpoint.drain()
    ids = query(f"SELECT id FROM {TEAMS} WHERE name = %s AND group_id IS NOT NULL", name)
    return sorted(query(f"{TEAM_MEMBERS} = %s", *ids)) if ids else None


@contextmanager
def _constraint(table, rule):
    """Makes the callbacks fail whose writes break the rule."""
    query(f"ALTER TABLE {table} ADD CONSTRAINT fault {rule} NOT VALID")
    try:
        yield
    finally:
        query(f"ALTER TABLE {table} DROP CONSTRAINT fault")


def _guide_only(case):
    """Leaves a case out for the released applications."""
    return case if IS_CURRENT else None


def _with_provisioning(case):
    """Leaves a case out for the applications of 0.7.0, which do not provision."""
    return case if IS_GUIDE else None


def the_host_makes_the_calls_of_the_guide():
    calls = re.findall(r"^\|.*\| `(.*)` \|$", GUIDE, re.M)
    assert calls and all(call in FILES[HOST] for call in calls), calls


def an_unsigned_webhook_is_refused():
    same(_post("/webhook", {})[0], 401)


def going_live_keeps_the_assigned_and_the_guests():
    _call("exempt", KIM)
    _assign("ann")
    sessions = _sign_in("ann"), _sign_in("bob"), _enter("/password", KIM)
    same(list(map(_me, sessions)), [[ANN, []], [BOB, []], [KIM, []]])
    if not IS_GUIDE:
        ask(200, "PATCH", BIRCH, {"default_role": "editor"})
    ask(200, "PATCH", BIRCH, {"live": True})
    endpoint.drain()
    same(list(map(_me, sessions)), [[ANN, ["editor"]], None, [KIM, []]])
    same([_sign_in("bob"), _enter("/password", BOB)], [None, None])
    same(_me(_enter("/password", KIM)), [KIM, []])


def a_deleted_person_returns_to_the_account_and_an_heir_gets_another():
    user = _assign("cy")
    account = _me(session := _sign_in("cy"))
    ask(204, "DELETE", user, None, provider)
    wait_until(lambda: not _me(session))
    _assign("cy", "k-heir")
    assert _me(_sign_in("cy", "k-heir"))[0] != account[0] and not _enter("/password", account[0])
    _assign("fox", "k-cy")
    same(_me(_sign_in("fox", "k-cy")), account)


@_with_provisioning
def an_assigned_person_has_an_account_and_teams_before_signing_in():
    user = _assign("dee")
    sales = _push_group("Sales", "k-sales", user)
    _push_group("Staff", "k-staff", sales)
    [account] = _accounts("dee")
    same(query(f"SELECT roles FROM {ACCOUNTS} WHERE id = %s", account), [["editor"]])
    same([_team("Sales"), _team("Staff")], [[account], [account]])

    ask(204, "PATCH", sales, patch_body(("replace", "displayName", "Field")), provider)
    same([_team("Sales"), _team("Field")], [None, [account]])
    ask(204, "DELETE", sales, None, provider)
    same([_team("Field"), _team("Staff")], [None, []])
    _push_group("Sales", "k-sales", user)
    same([_team("Sales"), query(f"SELECT count(*) FROM {TEAMS}")], [[account], [2]])

    same(_me(_sign_in("dee")), [account, ["editor"]])
    _dismiss(user)
    same(_team("Sales"), [])


@_with_provisioning
def a_sync_that_repeats_a_group_empties_no_team():
    _push_group("Audit", "k-audit", _assign("lex"))
    accounts = _accounts("lex")
    # Releases up to 0.10.0 stored their groups so.
    query("UPDATE rollcall_items SET data = data::jsonb - 'heard' WHERE kind = 'group'")
    version = "SELECT xmin::text FROM rollcall_memberships"
    before = set(query(version))
    ask(202, "POST", f"{endpoint.path}/sync", {"directory": "birch"})
    wait_until(lambda: before.isdisjoint(query(version)))
    same(_team("Audit"), accounts)
    same(query(f"SELECT count(*) FROM {TEAMS} WHERE name = 'Audit'"), [1])


@_with_provisioning
def a_member_is_invited_and_removed_and_returns():
    invited = _request("/invite", "birch", "eve@b.example")
    _push_group("Legal", "k-legal", _assign("eve"))
    same([_accounts("eve"), _me(session := _sign_in("eve"))[0]], [[invited], invited])
    _request("/remove", "birch", invited)
    _request("/catch_up", "birch")
    same([_me(session), _accounts("eve"), _team("Legal")], [None, [], []])

    again = _request("/invite", "birch", "eve@b.example")
    _request("/catch_up", "birch")
    same([_team("Legal"), _me(_sign_in("eve"))], [[again], [again, ["editor"]]])
    _request("/remove", "birch", again)
    new, roles = _me(_sign_in("eve"))
    assert new > again
    same([roles, _team("Legal"), _me(session)], [["editor"], [new], None])


def _survives_failing_callbacks(prefix, account_rule, team_rule):
    """The constraints must refuse new accounts, and emails and team names with "bad"."""
    leaver, mover, moved, joiner, team = (
        f"{prefix}-{name}" for name in ("leaver", "mover", "bad-email", "joiner", "bad-team"))
    users = {name: _assign(name) for name in (leaver, mover)}
    sessions = [_sign_in(leaver), _sign_in(mover)]
    [account] = _accounts(mover)
    count = query(f"SELECT count(*) FROM {ACCOUNTS}")

    with _constraint(ACCOUNTS, account_rule), _constraint(TEAMS, team_rule):
        endpoint.patch(paused=True)  # The leaver comes last in a batch of failures.
        _push_group(team, team, _assign(joiner))
        rename = patch_body(("replace", "emails", [{"value": f"{moved}@b.example"}]))
        ask(200, "PATCH", users[mover], rename, provider)
        _dismiss(users[leaver])
        endpoint.patch(paused=False)
        wait_until(lambda: not _me(sessions[0]))
        _request("/catch_up", "birch")
        same([_me(sessions[1]), _accounts(mover), _team(team)], [None, [account], None])
        same(query(f"SELECT count(*) FROM {ACCOUNTS}"), count)

    _request("/catch_up", "birch")
    [joined] = _accounts(joiner)
    same([_accounts(moved), _team(team)], [[account], [joined]])
    same([*map(_me, sessions), sorted(_Balancer.statuses)], [None, None, [204]])
    if KIND == "django":  # A failed `create` had already written its login.
        same(query("SELECT count(*) FROM auth_user WHERE id NOT IN "
                   "(SELECT user_id FROM shop_member)"), [0])


@_with_provisioning
def failing_callbacks_hold_up_no_leaver_and_are_repeated():
    _survives_failing_callbacks("now", account_rule="CHECK (email NOTNULL AND email !~ 'bad')",
                                team_rule="CHECK (name !~ 'bad')")


@_with_provisioning
def a_deferred_foreign_key_holds_up_no_leaver():
    query("CREATE TABLE nothing (customer text, value text, PRIMARY KEY (customer, value))")
    rule = "FOREIGN KEY (customer, {}) REFERENCES nothing MATCH FULL INITIALLY DEFERRED"
    _survives_failing_callbacks("late", rule.format("email"), rule.format("name"))


def sign_ins_that_race_a_dismissal_leave_no_session():
    def insist(name):
        while session := _sign_in(name):
            sessions[name].add(session)

    # A slow write lets the dismissal arrive between the decision and the commit.
    table = "rollcall_accounts" if IS_GUIDE else SESSIONS
    query("CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS "
          "'BEGIN PERFORM pg_sleep(0.08); RETURN NEW; END'; "
          f"CREATE TRIGGER slow BEFORE INSERT ON {table} FOR EACH ROW EXECUTE FUNCTION slow()")
    sessions = {f"racer{number}": set() for number in range(RACES)}
    users = []
    with ThreadPoolExecutor(4) as pool:
        for name in sessions:
            users.append(_assign(name))
            first = list(pool.map(_sign_in, [name] * 4))
            same([_me(session)[0] for session in first], _accounts(name) * 4)
            racers = [pool.submit(insist, name) for _ in range(4)]
            wait_until(lambda: sessions[name] or racers[0].done())
            _dismiss(users[-1])
            for racer in racers:
                racer.result()
            sessions[name].update(first)
    query(f"DROP TRIGGER slow ON {table}")

    # A ticket that has survived shows only once its account is open again. racer0 stays a leaver.
    for user in users[1:]:
        ask(200, "PATCH", user, patch_body(("replace", "active", True)), provider)
    endpoint.drain()
    left = [name for name in sessions if any(map(_me, sessions[name]))]
    same([left, sorted(_Balancer.statuses)], [[], [204]])


def a_warning_becomes_a_notice():
    ask(200, "PATCH", BIRCH, {"quota_bytes": ask(200, "GET", BIRCH)["bytes"]})
    wait_until(lambda: any(query(f"SELECT message FROM {NOTICES} WHERE kind = 'quota'")))


@_guide_only
def teams_keep_their_members_when_the_directory_goes():
    def members():
        endpoint.drain()
        return [query(f"{TEAM_MEMBERS} = (SELECT id FROM {TEAMS} WHERE name = %s)", name)
                for name in ("Own", "Crew")]

    ask(200, "PATCH", BIRCH, {"quota_bytes": 10_000_000})
    user = _assign("ida")
    [ida] = _accounts("ida")
    [own] = query(f"INSERT INTO {TEAMS} (customer, name) VALUES ('birch', 'Own') RETURNING id")
    query(f"INSERT INTO {MEMBERSHIPS} VALUES (%s, %s)", ida, own)
    _push_group("Crew", "k-crew", user)
    same(members(), [[ida], [ida]])

    _call("disconnect")
    ask(204, "DELETE", BIRCH + "?confirm=birch")
    same([members(), _team("Crew")], [[[ida], [ida]], [ida]])
    _connect(LAST_OFFICE)
    same([members(), _team("Crew")], [[[ida], [ida]], None])
    _push_group("Crew", "k-crew", _assign("ann"))
    same(members(), [[ida], [ANN]])


def a_customer_cancels_and_returns():
    session = _sign_in("ann")
    _call("disconnect")
    ask(204, "DELETE", BIRCH + "?confirm=birch")
    endpoint.drain()
    same([_me(session)[0], _me(_sign_in("ann"))[0], _sign_in("racer0")], [ANN, ANN, None])
    if IS_CURRENT:  # The application now sets the roles itself.
        query(f"UPDATE {ACCOUNTS} SET roles = %s WHERE id = %s",
              '["own"]' if KIND == "django" else ["own"], ANN)
        same(_me(session), [ANN, ["own"]])
    _connect(LAST_OFFICE)
    user = _assign("ann")
    ask(200, "PATCH", BIRCH, {"live": True})
    endpoint.drain()
    same(_me(session := _sign_in("ann"))[0], ANN)
    _dismiss(user)
    wait_until(lambda: not _me(session))


def without_rollcall_only_a_guest_enters():
    down()
    same([_post("/password", [account])[0] for account in (ANN, KIM)], [503, 303])


def _record():
    """Brings accounts into many states, and stores the library's tables for released_test.py."""
    going_live_keeps_the_assigned_and_the_guests()
    a_deleted_person_returns_to_the_account_and_an_heir_gets_another()
    if IS_GUIDE:
        an_assigned_person_has_an_account_and_teams_before_signing_in()
        a_member_is_invited_and_removed_and_returns()
    users = {name: _assign(name) for name in ("zoë", "leaver", "erased")}
    assert all(map(_sign_in, ["zoë", "leaver", "erased"]))
    _dismiss(users["leaver"])
    ask(204, "DELETE", users["erased"].replace("scim/v2/Users", "users") + "?erase=true")
    a_warning_becomes_a_notice()
    endpoint.drain()
    record_tables(LANGUAGE)


with TemporaryDirectory() as folder, postgres(), ExitStack() as processes:
    os.chdir(folder)
    commands = {library: _deploy(library) for library in {FIRST_OFFICE, *SERVERS, LAST_OFFICE}}
    balancer = ThreadingHTTPServer(("127.0.0.1", 0), _Balancer)
    endpoint = Endpoint(f"http://127.0.0.1:{balancer.server_port}/", None,
                        sync=True, batch=100, paused=True)
    _office(FIRST_OFFICE, "prepare", "ann@b.example", "bob@b.example", "kim@agency.example")
    ask(201, "POST", "/roles", {"name": "editor"})
    _connect(FIRST_OFFICE)
    for library in SERVERS:
        process = processes.enter_context(subprocess.Popen(
            [*commands[library], "serve"], cwd=library, env=_environment("read"),
            stdout=subprocess.PIPE))
        processes.callback(process.kill)
        ports.append(int(process.stdout.readline()))
    threading.Thread(target=balancer.serve_forever, daemon=True).start()
    endpoint.patch(paused=False)
    cases = [_record] if PLAN == "record" else cases_of(globals())
    report([passes(case, list) for case in cases])
