"""Accounts, teams and profiles with `provision`, also when the application's callbacks fail."""
import pytest

from postgres import query
from rig import (OKTA, PROVISIONING, Application, Customer, calls, claims, creating, failing,
                 only_in, sessions, signed)
from rig_sender import Endpoint
from scim import ENTERPRISE, Directory, events, refs, request, same

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.application(records=True, **PROVISIONING),
    pytest.mark.usefixtures("customer"),
]

ANN = claims("ann")
TABLES = ["rollcall_customers", "rollcall_accounts", "rollcall_items", "rollcall_memberships"]


def _provide(app, customer, *people):
    customer.go_live()
    users = [customer.assign(person) for person in people]
    app.receive(customer)
    return users


def _shown(field):
    """Returns this field of each user's last `changed`."""
    return dict(zip(calls("changed", "user_id"), calls("changed", field)))


def _failures(app, field):
    return [one[field] for one in app.call("failures")]


def _history():
    """Returns and forgets the calls: a group's id and `open`, or an account's groups."""
    return query("""
        WITH made AS (DELETE FROM calls RETURNING *)
        SELECT CASE callback
            WHEN 'group' THEN jsonb_build_object(subject ->> 'id', subject -> 'open')
            ELSE subject -> 'groups' END
        FROM made WHERE callback IN ('group', 'changed') ORDER BY number""")


def test_going_live_creates_the_accounts_that_are_due(app, customer):
    ann = customer.assign("ann")
    customer.assign("inactive", active=False)
    app.call("add", customer.name, "guest", email="guest@x.example", issuer="other", subject="s")
    app.call("exempt", customer.name, "guest")
    customer.assign("guest")
    app.receive(customer)
    same(calls("create", "user_id"), [])
    [bob] = _provide(app, customer, "bob")
    app.call("admit", customer.name, ANN)
    same(sorted(calls("create", "user_id")), sorted([ann, bob]))
    same(app.fails("add", customer.name, "late", email="BOB@x.example").reason, "exists")


def test_a_webhook_creates_100_accounts_and_no_leavers_later(app, customer):
    users = _provide(app, customer, *range(210))
    same(len(calls("create", "id")), 100)
    leaver = min(set(users) - set(calls("create", "user_id")))
    customer.deactivate(leaver)
    app.receive(customer)
    same(len(calls("create", "id")), 100)
    customer.group()
    app.receive(customer)
    assert 100 < len(calls("create", "id")) <= 200
    app.call("catch_up", customer.name)
    same(sorted(calls("create", "user_id")), sorted(set(users) - {leaver}))


def test_a_declined_person_gets_an_account_later(app, customer):
    with creating(None):
        ann, bob = _provide(app, customer, "ann", "bob")
        app.call("catch_up", customer.name)
    same(query("SELECT id FROM accounts"), [])
    same(app.call("failures"), [])
    customer.patch(bob, ("replace", "title", "Baker"))
    app.receive(customer)
    same(calls("create", "user_id"), [bob])
    app.call("catch_up", customer.name)
    same(calls("create", "user_id"), [bob, ann])


def test_declined_people_cause_a_limited_number_of_warnings(customer):
    def messages():
        told = zip(calls("warning", "kind"), calls("warning", "message"))
        return [message for kind, message in told if kind.startswith("declined:")]

    app = Application(records=True, **PROVISIONING | {"callbacks": ["failed", "warning"]})
    with creating(None):
        _provide(app, customer, *(f"person{number}" for number in range(22)))
        app.call("catch_up", customer.name)
    same(["@x.example" in message for message in messages()], [True] * 20)
    app.call("catch_up", customer.name)
    same(messages()[20:], [None] * 20)


def test_an_id_in_use_is_a_failure(app, customer):
    with creating(7):
        [ann] = _provide(app, customer, "ann")
        customer.deactivate(ann)
        customer.assign("ann", externalId="another-key")
        app.receive(customer)
        [error] = _failures(app, "error")
        assert "already uses" in error, error
        same(app.fails("admit", customer.name, ANN | {"sub": "another-key"}).message, error)
    same(query("SELECT id FROM accounts"), [7])
    same(app.fails("check", customer.name, 7).kind, "Refused")


def test_a_removed_member_returns_only_after_a_reactivation(app, customer):
    [ann] = _provide(app, customer, "ann")
    app.call("remove", customer.name, "1")
    customer.patch(ann, ("replace", "title", "Baker"))
    app.receive(customer)
    app.call("catch_up", customer.name)
    same(app.call("accounts", customer.name), [])
    customer.deactivate(ann)
    customer.reactivate(ann)
    app.receive(customer)
    same(calls("create", "previous_id"), [None, "1"])


def test_a_failed_create_is_rolled_back_alone(app, customer):
    with failing("create", email=ANN["email"]):
        ann, bob = _provide(app, customer, "ann", "bob")
    same(_failures(app, "user_id"), [ann])
    same(query("SELECT count(*) FROM accounts"), [1])
    app.call("catch_up", customer.name)
    same(calls("create", "user_id"), [bob, ann])


def test_a_deferred_constraint_fails_only_its_callback(app, customer):
    query("ALTER TABLE accounts ADD UNIQUE (customer) DEFERRABLE INITIALLY DEFERRED")
    ann, bob = _provide(app, customer, "ann", "bob")
    same(calls("create", "user_id"), [ann])
    same(_failures(app, "user_id"), [bob])


@only_in("python")
def test_in_python_django_rolls_back_one_callback(customer):
    django = Application("django", records=True, **PROVISIONING)
    test_a_deferred_constraint_fails_only_its_callback(django, customer)


def test_a_failed_changed_ends_the_sessions_and_is_repeated(app, customer):
    def next_event():
        customer.patch(user, ("replace", "nickName", "Annie"))
        app.receive(customer)

    [user] = _provide(app, customer, "ann")
    repeats = {"event": next_event,
               "sign-in": lambda: app.call("admit", customer.name, ANN),
               "check": lambda: app.call("check", customer.name, "1", lock=False),
               "catch_up": lambda: app.call("catch_up", customer.name)}
    for name, repeat in repeats.items():
        ticket = app.call("admit", customer.name, ANN)["ticket"]
        query("DELETE FROM changes")
        customer.patch(user, ("replace", "displayName", name))
        with failing("changed"):
            app.receive(customer)
            same(app.fails("admit", customer.name, ANN).code, "23514")
        same(_failures(app, "name"), [name])
        same([sessions(), app.call("valid", ticket)], [[], None])
        repeat()
        same(_shown("name"), {user: name})
        app.call("catch_up", customer.name)
        same(query("SELECT count(*) FROM changes"), [1])


def test_only_a_failed_end_sessions_fails_a_deactivation(app, customer):
    [ann] = _provide(app, customer, "ann")
    app.call("admit", customer.name, ANN)
    customer.deactivate(ann)
    webhook = customer.webhook()
    with failing("end_sessions"):
        same(app.fails("receive", *webhook).code, "23514")
    with failing("changed"):
        app.call("receive", *webhook)
    same(sessions(), [])
    app.call("catch_up", customer.name)
    same(_shown("open"), {ann: False})


def test_a_team_opens_before_its_members_and_closes_after_them(app, customer):
    customer.go_live()
    ann = customer.assign("ann")
    old = customer.group(ann, externalId="key")
    app.receive(customer)
    same(_history(), [{old: True}, [old]])
    customer.patch(old, ("replace", "displayName", "cooks"))
    app.receive(customer)
    same([calls("group", "name"), calls("group", "key")], [["cooks"], ["key"]])
    same(_history(), [{old: True}])
    customer.delete(old)
    new = customer.group(ann, externalId="key")
    app.receive(customer)
    same(_history(), [[], {old: False}, {new: True}, [new]])


def test_a_failed_group_is_repeated_and_has_no_members_meanwhile(app, customer):
    [ann] = _provide(app, customer, "ann")
    _history()
    group = customer.group(ann)
    with failing("group"):
        app.receive(customer)
    app.call("catch_up", customer.name)
    same(_history(), [{group: True}, [group]])
    customer.delete(group)
    with failing("group"):
        app.receive(customer)
    app.call("catch_up", customer.name)
    same(_history(), [[], {group: False}])
    same(_failures(app, "open"), [True, False])


def test_a_late_closing_does_not_close_the_team_that_its_key_reopened(app, customer):
    old = customer.group(externalId="key")
    customer.delete(old)
    with failing("group", open=False):
        app.receive(customer)
    customer.group(externalId="key")
    app.receive(customer)
    app.call("catch_up", customer.name)
    same(calls("group", "open")[-1], True)


def test_a_sync_does_not_close_the_team_that_its_key_reopened(app, customer):
    old = customer.group(externalId="key")
    app.receive(customer)
    customer.delete(old)
    customer.group(externalId="key")
    Endpoint(customer, records=True, **PROVISIONING)
    same(calls("group", "open")[-1], True)


def test_groups_count_through_nesting_and_cycles(app, customer):
    def expect(of_ann, of_bob):
        app.receive(customer)
        same(_shown("groups"), {ann: sorted(of_ann), bob: sorted(of_bob)})

    ann, bob = _provide(app, customer, "ann", "bob")
    inner = customer.group(ann, name="inner")
    middle = customer.group(inner, name="middle")
    outer = customer.group(middle, bob, name="outer")
    expect([inner, middle, outer], [outer])
    customer.patch(inner, ("add", "members", refs(outer)))
    expect([inner, middle, outer], [inner, middle, outer])
    customer.delete(middle)
    expect([inner], [inner, outer])
    customer.deactivate(ann)
    customer.patch(inner, ("remove", f'members[value eq "{outer}"]'))
    expect([], [outer])


def test_the_profile_has_five_attributes(app, customer):
    work = {"department": "Bakery", "manager": {"value": "boss"}}
    ann = customer.assign("ann", name={"givenName": "Ann", "familyName": "Lee"}, title="Baker",
                          **{ENTERPRISE: work})
    _provide(app, customer)
    same(_shown("profile")[ann], {"given_name": "Ann", "family_name": "Lee", "title": "Baker",
                                  "department": "Bakery", "manager": "boss"})


def test_a_failed_profile_keeps_the_last_one(customer):
    app = Application(records=True, provision=True, tickets=True,
                      callbacks=["changed", "profile", "failed"])
    ann = customer.assign("ann", title="Baker")
    _provide(app, customer)
    assert "Baker" not in str(query("SELECT data FROM rollcall_items"))
    customer.patch(ann, ("remove", "title"), ("replace", "displayName", "Ann Lee"))
    app.receive(customer)
    same(_failures(app, "user_id"), [ann])
    same(_shown("name"), {ann: "Ann Lee"})
    same(_shown("profile"), {ann: {"badge": "BAKER", "at": customer.name}})


def test_a_sync_makes_up_for_lost_events(app, customer):
    """That is also the state of an application whose database was restored."""
    ann, bob = _provide(app, customer, "ann", "bob")
    left = customer.group(ann, bob, name="left")
    gone = customer.group(bob, name="gone")
    app.receive(customer)
    ticket = app.call("admit", customer.name, ANN)["ticket"]
    customer.delete(ann)
    customer.delete(gone)
    cyd = customer.assign("cyd")
    customer.patch(left, ("replace", "members", refs(cyd)))
    Endpoint(customer, records=True, **PROVISIONING)
    same(app.call("valid", ticket), None)
    same(_shown("groups"), {ann: [], bob: [], cyd: [left]})
    same(_history()[-1], {gone: False})


def test_a_recreated_directory_provisions_nobody_of_the_old_one(app, customer):
    group = customer.group(customer.assign("ann"))
    app.receive(customer)
    same(request("DELETE", f"{customer.root}?confirm={customer.name}").status, 204)
    app.call("connect", customer.name, **OKTA)
    customer.go_live()
    app.call("connect", customer.name, **OKTA)
    same(_history(), [{group: True}, {group: False}])
    same(query("SELECT id FROM rollcall_items WHERE kind <> 'directory' "
               "UNION SELECT group_id FROM rollcall_memberships"), [])


def test_a_directory_that_others_recreated_provisions_nobody_of_the_old_one(app, customer):
    customer.assign("ann")
    app.receive(customer)
    same(request("DELETE", f"{customer.root}?confirm={customer.name}").status, 204)
    Directory(customer.name, match="externalId")
    app.call("connect", customer.name, **OKTA)
    same(calls("create", "email"), [])


def _disconnect_with_team(app, customer):
    """Returns Ann's user and her group."""
    [ann] = _provide(app, customer, "ann")
    group = customer.group(ann, name="old")
    app.receive(customer)
    _history()
    app.call("disconnect", customer.name)
    same(_history(), [[group]])
    return ann, group


def test_teams_wait_until_the_customer_is_connected(app):
    for call, options in ("connect", {}), ("adopt", {"sequence": 1}):
        stranger = Customer()
        group = stranger.group()
        app.receive(stranger)
        app.call("catch_up", stranger.name)
        same(_history(), [])
        app.call(call, stranger.name, **OKTA, **options)
        same(_history(), [{group: True}])


def test_teams_stand_still_between_disconnect_and_connect(app, customer):
    ann, old = _disconnect_with_team(app, customer)
    customer.patch(old, ("replace", "displayName", "renamed"))
    customer.delete(old)
    new = customer.group(ann)
    app.receive(customer)
    app.call("catch_up", customer.name)
    same(app.call("check", customer.name, "1")["groups"], [old])
    same(_history(), [])
    app.call("connect", customer.name, **OKTA)
    same(_history()[-3:], [{new: True}, [new], {old: False}])


def test_connecting_the_same_directory_again_empties_no_team(app, customer):
    _, group = _disconnect_with_team(app, customer)
    app.call("connect", customer.name, **OKTA)
    same(_history(), [[group]])


def test_an_account_that_connect_does_not_link_leaves_its_teams(app, customer):
    _disconnect_with_team(app, customer)
    app.call("exempt", customer.name, "1")
    app.call("connect", customer.name, **OKTA)
    same(_history()[-1], [])


def test_an_account_that_closes_after_disconnect_leaves_its_teams(app, customer):
    _disconnect_with_team(app, customer)
    app.call("add", customer.name, "1", open=False)
    same(_history(), [[]])


def test_a_new_directory_closes_the_old_teams_before_any_account_changes(app, customer):
    _, group = _disconnect_with_team(app, customer)
    same(request("DELETE", f"{customer.root}?confirm={customer.name}").status, 204)
    app.call("connect", customer.name, **OKTA)
    same(_history(), [{group: False}, [], []])


def _reuse_group_id(app, customer):
    """Replaces a disconnected customer's directory, and returns the id of a group of both."""
    _, group = _disconnect_with_team(app, customer)
    same(request("DELETE", f"{customer.root}?confirm={customer.name}").status, 204)
    Directory(customer.name, match="externalId", live=False).group(name="new")
    [created] = [one for one in events(customer.root, "")[0] if one["type"] == "group.created"]
    # After a restore that has lost the directory, a cluster would give out this id again.
    created["data"]["group"]["id"] = group
    lost = created | {"type": "directory.lost", "sequence": created["sequence"] - 1, "data": {}}
    app.call("receive", *signed([lost, created]))
    app.call("catch_up", customer.name)
    same(_history(), [])
    return group


def test_a_new_group_with_an_old_id_does_not_inherit_the_team(app, customer):
    group = _reuse_group_id(app, customer)
    app.call("connect", customer.name, **OKTA)
    same(calls("group", "name"), ["old", "new"])
    assert not any(calls("changed", "groups"))
    same(_history()[0], {group: False})


def test_an_old_team_closes_first_even_if_a_script_has_connected(app, customer):
    group = _reuse_group_id(app, customer)
    Application().call("connect", customer.name, **OKTA)
    with failing("group", open=False):
        app.call("catch_up", customer.name)
    same(calls("group", "name"), [])
    app.call("catch_up", customer.name)
    same([calls("group", "id"), calls("group", "open")], [[group, group], [False, True]])


def test_an_erased_person_is_in_no_table(app, customer):
    def stored():
        return str([query(f"SELECT one::text FROM {table} one") for table in TABLES])

    people = ["zelda-member", "zelda-removed", "zelda-asks"]
    users = [customer.assign(person, title=person) for person in people]
    _provide(app, customer)
    _, removed, asks = [app.call("admit", customer.name, claims(one)) for one in people]
    users.append(customer.assign("zelda-declined"))
    customer.group(*users)
    with creating(None):
        app.receive(customer)
    app.call("remove", customer.name, removed["id"])
    assert "zelda-asks" in stored()
    app.call("erase", customer.name, asks["id"])
    assert "zelda-asks" not in stored(), stored()
    for user in set(users) - {asks["user_id"]}:
        customer.erase(user)
    app.receive(customer)
    assert "zelda" not in stored(), stored()
    same(query("SELECT member_id FROM rollcall_memberships"), [])
