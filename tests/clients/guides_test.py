"""Installs a package of `make clients` outside the checkout, and runs its guide's code on
PostgreSQL. The steps follow one customer, so their order matters."""
import os
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from admit_app import ANN, BIRCH, BOB, KIM, running
from harness import down
from needs import LAST_RELEASE
from packages import record_tables
from postgres import query
from scim import patch_body, same
from vendor import ask
from waiting import wait_until

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.usefixtures("own_cluster"),
]
RACERS = int(os.environ.get("RACERS", 3))


@contextmanager
def _constraint(table, rule):
    """Makes the callbacks fail whose writes break the rule."""
    query(f"ALTER TABLE {table} ADD CONSTRAINT fault {rule} NOT VALID")
    try:
        yield
    finally:
        query(f"ALTER TABLE {table} DROP CONSTRAINT fault")


def the_host_makes_the_calls_of_the_guide(app):
    calls = re.findall(r"^\|.*\| `(.*)` \|$", app.guide, re.M)
    assert calls and all(call in app.files[app.host] for call in calls), calls


def an_unsigned_webhook_is_refused(app):
    same(app.post("/webhook", {})[0], 401)


def going_live_keeps_the_assigned_and_the_guests(app):
    app.call("exempt", KIM)
    app.assign("ann")
    sessions = app.sign_in("ann"), app.sign_in("bob"), app.enter("/password", KIM)
    same(list(map(app.me, sessions)), [[ANN, []], [BOB, []], [KIM, []]])
    ask(200, "PATCH", BIRCH, {"live": True})
    app.endpoint.drain()
    same(list(map(app.me, sessions)), [[ANN, ["editor"]], None, [KIM, []]])
    same([app.sign_in("bob"), app.enter("/password", BOB)], [None, None])
    same(app.me(app.enter("/password", KIM)), [KIM, []])


def a_deleted_person_returns_to_the_account_and_an_heir_gets_another(app):
    user = app.assign("cy")
    account = app.me(session := app.sign_in("cy"))
    ask(204, "DELETE", user, None, app.provider)
    wait_until(lambda: not app.me(session))
    app.assign("cy", "k-heir")
    assert app.me(app.sign_in("cy", "k-heir"))[0] != account[0]
    assert not app.enter("/password", account[0])
    app.assign("fox", "k-cy")
    same(app.me(app.sign_in("fox", "k-cy")), account)


def an_assigned_person_has_an_account_and_teams_before_signing_in(app):
    user = app.assign("dee")
    sales = app.push_group("Sales", "k-sales", user)
    app.push_group("Staff", "k-staff", sales)
    [account] = app.accounts("dee")
    same(query(f"SELECT roles FROM {app.sql.accounts} WHERE id = %s", account), [["editor"]])
    same([app.team("Sales"), app.team("Staff")], [[account], [account]])

    ask(204, "PATCH", sales, patch_body(("replace", "displayName", "Field")), app.provider)
    same([app.team("Sales"), app.team("Field")], [None, [account]])
    ask(204, "DELETE", sales, None, app.provider)
    same([app.team("Field"), app.team("Staff")], [None, []])
    app.push_group("Sales", "k-sales", user)
    same([app.team("Sales"), query(f"SELECT count(*) FROM {app.sql.teams}")], [[account], [2]])

    same(app.me(app.sign_in("dee")), [account, ["editor"]])
    app.dismiss(user)
    same(app.team("Sales"), [])


def a_sync_that_repeats_a_group_empties_no_team(app):
    app.push_group("Audit", "k-audit", app.assign("lex"))
    accounts = app.accounts("lex")
    # Releases up to 0.10.0 stored their groups so.
    query("UPDATE rollcall_items SET data = data::jsonb - 'heard' WHERE kind = 'group'")
    version = "SELECT xmin::text FROM rollcall_memberships"
    before = set(query(version))
    ask(202, "POST", f"{app.endpoint.path}/sync", {"directory": "birch"})
    wait_until(lambda: before.isdisjoint(query(version)))
    same(app.team("Audit"), accounts)
    same(query(f"SELECT count(*) FROM {app.sql.teams} WHERE name = 'Audit'"), [1])


def a_member_is_invited_and_removed_and_returns(app):
    invited = app.request("/invite", "birch", "eve@b.example")
    app.push_group("Legal", "k-legal", app.assign("eve"))
    same([app.accounts("eve"), app.me(session := app.sign_in("eve"))[0]], [[invited], invited])
    app.request("/remove", "birch", invited)
    app.request("/catch_up", "birch")
    same([app.me(session), app.accounts("eve"), app.team("Legal")], [None, [], []])

    again = app.request("/invite", "birch", "eve@b.example")
    app.request("/catch_up", "birch")
    same([app.team("Legal"), app.me(app.sign_in("eve"))], [[again], [again, ["editor"]]])
    app.request("/remove", "birch", again)
    new, roles = app.me(app.sign_in("eve"))
    assert new > again
    same([roles, app.team("Legal"), app.me(session)], [["editor"], [new], None])


def _survives_failing_callbacks(app, prefix, account_rule, team_rule):
    """The constraints must refuse new accounts, and emails and team names with "bad"."""
    leaver, mover, moved, joiner, team = (
        f"{prefix}-{name}" for name in ("leaver", "mover", "bad-email", "joiner", "bad-team"))
    users = {name: app.assign(name) for name in (leaver, mover)}
    sessions = [app.sign_in(leaver), app.sign_in(mover)]
    [account] = app.accounts(mover)
    count = query(f"SELECT count(*) FROM {app.sql.accounts}")

    with _constraint(app.sql.accounts, account_rule), _constraint(app.sql.teams, team_rule):
        app.endpoint.patch(paused=True)  # The leaver comes last in a batch of failures.
        app.push_group(team, team, app.assign(joiner))
        rename = patch_body(("replace", "emails", [{"value": f"{moved}@b.example"}]))
        ask(200, "PATCH", users[mover], rename, app.provider)
        app.dismiss(users[leaver])
        app.endpoint.patch(paused=False)
        wait_until(lambda: not app.me(sessions[0]))
        app.request("/catch_up", "birch")
        same([app.me(sessions[1]), app.accounts(mover), app.team(team)], [None, [account], None])
        same(query(f"SELECT count(*) FROM {app.sql.accounts}"), count)

    app.request("/catch_up", "birch")
    [joined] = app.accounts(joiner)
    same([app.accounts(moved), app.team(team)], [[account], [joined]])
    same([*map(app.me, sessions), sorted(app.statuses)], [None, None, [204]])
    if app.framework == "django":  # A failed `create` had already written its login.
        same(query("SELECT count(*) FROM auth_user WHERE id NOT IN "
                   "(SELECT user_id FROM shop_member)"), [0])


def failing_callbacks_hold_up_no_leaver_and_are_repeated(app):
    _survives_failing_callbacks(app, "now", account_rule="CHECK (email NOTNULL AND email !~ 'bad')",
                                team_rule="CHECK (name !~ 'bad')")


def a_deferred_foreign_key_holds_up_no_leaver(app):
    query("CREATE TABLE nothing (customer text, value text, PRIMARY KEY (customer, value))")
    rule = "FOREIGN KEY (customer, {}) REFERENCES nothing MATCH FULL INITIALLY DEFERRED"
    _survives_failing_callbacks(app, "late", rule.format("email"), rule.format("name"))


def sign_ins_that_race_a_dismissal_leave_no_session(app):
    def insist(name):
        while session := app.sign_in(name):
            sessions[name].add(session)

    # A slow write lets the dismissal arrive between the decision and the commit.
    query("CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS "
          "'BEGIN PERFORM pg_sleep(0.08); RETURN NEW; END'; "
          "CREATE TRIGGER slow BEFORE INSERT ON rollcall_accounts "
          "FOR EACH ROW EXECUTE FUNCTION slow()")
    sessions = {f"racer{number}": set() for number in range(RACERS)}
    users = []
    with ThreadPoolExecutor(4) as pool:
        for name in sessions:
            users.append(app.assign(name))
            first = list(pool.map(app.sign_in, [name] * 4))
            same([app.me(session)[0] for session in first], app.accounts(name) * 4)
            racers = [pool.submit(insist, name) for _ in range(4)]
            wait_until(lambda: sessions[name] or racers[0].done())
            app.dismiss(users[-1])
            for racer in racers:
                racer.result()
            sessions[name].update(first)
    query("DROP TRIGGER slow ON rollcall_accounts")

    # A ticket that has survived shows only once its account is open again. racer0 stays a leaver.
    for user in users[1:]:
        ask(200, "PATCH", user, patch_body(("replace", "active", True)), app.provider)
    app.endpoint.drain()
    left = [name for name in sessions if any(map(app.me, sessions[name]))]
    same([left, sorted(app.statuses)], [[], [204]])


def a_warning_becomes_a_notice(app):
    ask(200, "PATCH", BIRCH, {"quota_bytes": ask(200, "GET", BIRCH)["bytes"]})
    wait_until(lambda: any(query(f"SELECT message FROM {app.sql.notices} WHERE kind = 'quota'")))


def teams_keep_their_members_when_the_directory_goes(app):
    def members():
        app.endpoint.drain()
        sql = f"{app.sql.team_members} = (SELECT id FROM {app.sql.teams} WHERE name = %s)"
        return [query(sql, name) for name in ("Own", "Crew")]

    ask(200, "PATCH", BIRCH, {"quota_bytes": 10_000_000})
    user = app.assign("ida")
    [ida] = app.accounts("ida")
    [own] = query(f"INSERT INTO {app.sql.teams} (customer, name) "
                  "VALUES ('birch', 'Own') RETURNING id")
    query(f"INSERT INTO {app.sql.memberships} VALUES (%s, %s)", ida, own)
    app.push_group("Crew", "k-crew", user)
    same(members(), [[ida], [ida]])

    app.call("disconnect")
    ask(204, "DELETE", BIRCH + "?confirm=birch")
    same([members(), app.team("Crew")], [[[ida], [ida]], [ida]])
    app.connect(app.last_office)
    same([members(), app.team("Crew")], [[[ida], [ida]], None])
    app.push_group("Crew", "k-crew", app.assign("ann"))
    same(members(), [[ida], [ANN]])


def a_customer_cancels_and_returns(app):
    session = app.sign_in("ann")
    app.call("disconnect")
    ask(204, "DELETE", BIRCH + "?confirm=birch")
    app.endpoint.drain()
    same([app.me(session)[0], app.me(app.sign_in("ann"))[0], app.sign_in("racer0")],
         [ANN, ANN, None])
    # The application now sets the roles itself.
    query(f"UPDATE {app.sql.accounts} SET roles = %s WHERE id = %s",
          '["own"]' if app.framework == "django" else ["own"], ANN)
    same(app.me(session), [ANN, ["own"]])
    app.connect(app.last_office)
    user = app.assign("ann")
    ask(200, "PATCH", BIRCH, {"live": True})
    app.endpoint.drain()
    same(app.me(session := app.sign_in("ann"))[0], ANN)
    app.dismiss(user)
    wait_until(lambda: not app.me(session))


def without_rollcall_only_a_guest_enters(app):
    down()
    same([app.post("/password", [account])[0] for account in (ANN, KIM)], [503, 303])


def follow_a_customer(framework: str, plan: str, release: str | None = None) -> None:
    with running(framework, plan, release) as app:
        the_host_makes_the_calls_of_the_guide(app)
        an_unsigned_webhook_is_refused(app)
        going_live_keeps_the_assigned_and_the_guests(app)
        a_deleted_person_returns_to_the_account_and_an_heir_gets_another(app)
        an_assigned_person_has_an_account_and_teams_before_signing_in(app)
        a_sync_that_repeats_a_group_empties_no_team(app)
        a_member_is_invited_and_removed_and_returns(app)
        failing_callbacks_hold_up_no_leaver_and_are_repeated(app)
        a_deferred_foreign_key_holds_up_no_leaver(app)
        sign_ins_that_race_a_dismissal_leave_no_session(app)
        a_warning_becomes_a_notice(app)
        teams_keep_their_members_when_the_directory_goes(app)
        a_customer_cancels_and_returns(app)
        without_rollcall_only_a_guest_enters(app)


def test_the_wheel_serves_four_processes_of_django() -> None:
    follow_a_customer("django", "guide")


def test_the_tarball_serves_four_processes_of_express() -> None:
    follow_a_customer("express", "guide")


@pytest.mark.needs("last_release")
@pytest.mark.parametrize("framework", ["django", "express"])
def write_released_tables(framework: str) -> None:
    """Brings accounts into many states, and stores the tables. See released/README.md."""
    with running(framework, "record", LAST_RELEASE) as app:
        going_live_keeps_the_assigned_and_the_guests(app)
        a_deleted_person_returns_to_the_account_and_an_heir_gets_another(app)
        an_assigned_person_has_an_account_and_teams_before_signing_in(app)
        a_member_is_invited_and_removed_and_returns(app)
        users = {name: app.assign(name) for name in ("zoë", "leaver", "erased")}
        assert all(map(app.sign_in, users))
        app.dismiss(users["leaver"])
        ask(204, "DELETE", users["erased"].replace("scim/v2/Users", "users") + "?erase=true")
        a_warning_becomes_a_notice(app)
        app.endpoint.drain()
        record_tables(app.language, f"{LAST_RELEASE}-admit")
