"""Tickets, outages, invitations and removals, in an application without `provision`."""
from http.server import BaseHTTPRequestHandler

import pytest

from postgres import query
from rig import (Application, Connection, Customer, calls, claims, creating, is_blocked, only_in,
                 serve, sessions)
from scim import request, same
from waiting import wait_until

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.application(tickets=True, records=True),
]

ANN = claims("ann")


def _sign_in(app, customer, person="ann"):
    customer.assign(person)
    return app.call("admit", customer.name, claims(person))


def _is_valid(app, account):
    return app.call("valid", account["ticket"]) is not None


def test_valid_is_one_statement(app, customer):
    ann = _sign_in(app, customer)
    with app.counting() as cost:
        same(app.call("valid", ann["ticket"]), ann)
    same([cost["statements"], cost["rows"], cost["writes"]], [1, 1, 0])


def test_junk_is_no_ticket(app, customer):
    ticket = _sign_in(app, customer)["ticket"]
    bob = _sign_in(app, customer, "bob")
    name, account, secret = ticket.split(":")
    ids = [bob["id"], "%", "%00", "\0", "%ff", "%ED%A0%80", "\ud800", "é", "x" * 10_000]
    junk = [None, "", 7, True, {}, [ticket], "::", ticket[:-1], ticket + "\n",
            f"{name}:{account}:{'0' * 32}", f"other:{account}:{secret}"]
    for value in junk + [f"{name}:{one}:{secret}" for one in ids]:
        assert app.call("valid", value) is None, value


def test_any_id_fits_in_a_ticket(app, customer):
    for account in "a:b", "100%", "zoë (it's) ?":
        app.call("add", customer.name, account)
        same(app.call("valid", app.call("check", customer.name, account)["ticket"])["id"], account)
    same(app.fails("check", customer.name, "unknown").reason, "no_account")


def test_a_ticket_outlasts_a_sign_in_but_no_deactivation_or_binding(app, customer):
    ann = _sign_in(app, customer)
    app.call("admit", customer.name, ANN)
    assert _is_valid(app, ann)
    customer.deactivate(ann["user_id"])
    customer.reactivate(ann["user_id"])
    app.receive(customer)
    again = app.call("admit", customer.name, ANN)
    same([_is_valid(app, ann), _is_valid(app, again)], [False, True])
    app.call("bind", customer.name, ann["id"], customer.assign("bob"))
    assert not _is_valid(app, again)


def test_a_ticket_does_not_pass_to_the_next_owner_of_its_id(app, customer):
    def register(person):
        app.call("add", customer.name, "1", email=claims(person)["email"])
        return app.call("check", customer.name, "1")

    ann = register("ann")
    app.call("remove", customer.name, "1")
    bob = register("bob")
    same([_is_valid(app, ann), _is_valid(app, bob)], [False, True])
    query("TRUNCATE rollcall_accounts")  # An older backup is restored.
    cyd = register("cyd")
    same([_is_valid(app, bob), _is_valid(app, cyd)], [False, True])


def test_without_end_sessions_a_check_neither_locks_nor_writes(app, customer):
    stateless = Application(tickets=True, callbacks=[])
    ann = _sign_in(stateless, customer)
    customer.assign("bob")
    app.receive(customer)
    versions = query("SELECT xmin FROM rollcall_accounts")
    with app.locking(customer):
        check = stateless.start("check", customer.name, ann["id"])
        assert not is_blocked(check)
        same(check.result()["ticket"], ann["ticket"])
        same(query("SELECT xmin FROM rollcall_accounts"), versions)
    customer.deactivate(ann["user_id"])
    stateless.receive(customer)
    assert not _is_valid(stateless, ann)


def test_an_unlocked_check_stores_its_first_ticket(app, customer):
    app.call("add", customer.name, "ann")
    assert _is_valid(app, app.call("check", customer.name, "ann", lock=False))


@only_in("python")
def test_in_python_an_unlocked_check_stores_a_change_in_autocommit_mode(app, customer):
    ann = _sign_in(app, customer)
    own = Connection(app)
    customer.patch(ann["user_id"], ("replace", "displayName", "Ann Lee"))
    own.call("check", customer.name, ann["id"], lock=False)
    same(calls("changed", "name")[-1], "Ann Lee")
    customer.deactivate(ann["user_id"])
    same(own.fails("check", customer.name, ann["id"], lock=False).reason, "inactive")
    same(sessions(), [])


def test_during_an_outage_only_open_and_bound_accounts_enter(app, customer):
    class Down(BaseHTTPRequestHandler):
        def handle(self):
            requests.append(self.rfile.readline())

    ann = _sign_in(app, customer)
    customer.deactivate(_sign_in(app, customer, "leaver")["user_id"])
    app.call("remove", customer.name, _sign_in(app, customer, "removed")["id"])
    app.call("add", customer.name, "unassigned", email=claims("unassigned")["email"])
    app.call("admit", customer.name, claims("unassigned"))
    customer.go_live()
    app.receive(customer)

    requests = []
    alone = Application(url=serve(Down), tickets=True, timeout=0.4)
    assert _is_valid(alone, alone.call("admit", customer.name, ANN, local=True))
    assert _is_valid(alone, alone.call("check", customer.name, ann["id"], local=True))
    others = [claims(person) for person in ("leaver", "removed", "unassigned", "stranger")]
    for who in *others, ANN | {"sub": "another-key"}, ANN | {"iss": "https://other.example"}:
        error = alone.fails("admit", customer.name, who, local=True)
        assert error.kind in ("Refused", "Unavailable"), error
    alone.call("add", customer.name, "kim", email="kim@x.example")
    same(alone.fails("check", customer.name, "kim", local=True).kind, "Unavailable")
    same(requests, [])
    same(alone.fails("admit", customer.name, ANN).kind, "Unavailable")


def test_the_list_has_guests_and_leavers_but_no_tickets(app, customer):
    ann, bob, cyd = [_sign_in(app, customer, person) for person in ("ann", "bob", "cyd")]
    _sign_in(app, Customer(app))
    app.call("exempt", customer.name, "guest")
    customer.deactivate(bob["user_id"])
    app.receive(customer)
    app.call("remove", customer.name, cyd["id"])
    listed = app.call("accounts", customer.name)
    same({one["id"]: one["open"] for one in listed},
         {ann["id"]: True, bob["id"]: False, "guest": True})
    same([app.call("get", customer.name, one["id"]) for one in listed], listed)
    assert ann["ticket"] not in str(listed)
    same(app.call("get", customer.name, cyd["id"]), None)
    same(app.call("get", "other", ann["id"]), None)


def test_a_removed_account_follows_its_user_in_silence(app, customer):
    ann = _sign_in(app, customer)
    app.call("remove", customer.name, ann["id"])
    same(sessions(), [])
    same(app.fails("check", customer.name, ann["id"]).reason, "no_account")
    query("DELETE FROM calls")
    customer.deactivate(ann["user_id"])
    customer.reactivate(ann["user_id"])
    app.receive(customer)
    same(query("SELECT callback FROM calls"), [])
    assert ANN["email"] not in str(query("SELECT one::text FROM rollcall_accounts one"))
    app.call("erase", customer.name, ann["id"])
    customer.send(404, "GET", f"/Users/{ann['user_id']}")


def test_a_removed_person_returns_unless_create_declines(app, customer):
    ann = _sign_in(app, customer)
    app.call("remove", customer.name, ann["id"])
    with creating(None), app.transaction() as own:
        same(own.fails("admit", customer.name, ANN).reason, "declined")
    same(query("SELECT id::text FROM accounts"), [ann["id"]])
    with creating(ann["id"]):
        again = app.call("admit", customer.name, ANN)
    same(calls("create", "previous_id"), [None, ann["id"]])
    same([_is_valid(app, ann), _is_valid(app, again)], [False, True])


def test_a_reused_id_does_not_follow_its_former_owner(app, customer):
    ann = _sign_in(app, customer)
    app.call("remove", customer.name, ann["id"])
    with creating(ann["id"]):
        bob = _sign_in(app, customer, "bob")
    customer.deactivate(ann["user_id"])
    customer.reactivate(ann["user_id"])
    app.receive(customer)
    same(sessions(), [bob["id"]])
    assert app.call("admit", customer.name, ANN)["id"] != bob["id"]
    same(calls("create", "previous_id"), [None, None, ann["id"]])
    assert _is_valid(app, bob)


def test_ids_may_repeat_across_customers(app, customer):
    other = Customer(app)
    with creating(7):
        here, there = [_sign_in(app, one) for one in (customer, other)]
    customer.deactivate(here["user_id"])
    app.receive(customer)
    same(query("SELECT customer FROM sessions"), [other.name])
    same([_is_valid(app, here), _is_valid(app, there)], [False, True])


def test_a_check_binds_a_late_invitation_and_is_no_sign_in(app, customer):
    def noted(directory):
        return any(request("GET", directory.root).json.get("sign_ins", {}).values())

    customer.go_live()
    users = {"ann": customer.assign("ann"),
             "bob": customer.assign("bob", emails=[{"value": "robert@x.example"}])}
    app.receive(customer)
    for person in *users, "cyd":
        app.call("add", customer.name, person, email=claims(person)["email"].upper())
    same({person: app.call("check", customer.name, person)["user_id"] for person in users}, users)
    same(app.fails("check", customer.name, "cyd").reason, "no_user")
    # Sign-ins are noted in the background, so this waits for a later one.
    other = Customer(app)
    _sign_in(app, other)
    wait_until(lambda: noted(other))
    assert not noted(customer)


def test_an_invitation_replaces_a_removed_account(app, customer):
    customer.go_live()
    ann = _sign_in(app, customer)
    app.receive(customer)
    app.call("remove", customer.name, ann["id"])
    app.call("add", customer.name, "invited", email=ANN["email"])
    same(app.call("check", customer.name, "invited")["user_id"], ann["user_id"])
    same(app.call("admit", customer.name, ANN)["id"], "invited")


def test_a_leavers_unused_invitation_does_not_pass_on_with_the_email(app, customer):
    customer.go_live()
    user = customer.assign("ann")
    app.receive(customer)
    app.call("add", customer.name, "invited", email=ANN["email"])
    customer.deactivate(user)
    customer.assign("ann", externalId="another-key")
    app.receive(customer)
    assert app.call("admit", customer.name, ANN | {"sub": "another-key"})["id"] != "invited"


def test_a_leavers_password_does_not_bind_the_next_user_ahead_of_the_webhooks(app, customer):
    customer.go_live()
    user = customer.assign("ann")
    app.receive(customer)
    app.call("add", customer.name, "invited", email=ANN["email"])
    customer.delete(user)
    customer.assign("ann", externalId="another-key")
    for number in range(101):  # The deletion is not on the first page of events.
        customer.deactivate(customer.assign(f"other{number}"))
    same(app.fails("check", customer.name, "invited").reason, "no_user")
    app.receive(customer)
    same(app.call("get", customer.name, "invited")["open"], False)


def test_a_password_works_before_the_webhook_of_a_reassignment(app, customer):
    customer.go_live()
    app.call("add", customer.name, "ann", email=ANN["email"])
    user = customer.assign("ann")
    app.receive(customer)
    customer.delete(user)
    again = customer.assign("ann")
    same(app.call("check", customer.name, "ann")["user_id"], again)


def test_a_newcomer_enters_after_add(app, customer):
    same(app.fails("admit", customer.name, ANN).detail, "newcomer")
    app.call("add", customer.name, "ann", email=ANN["email"])
    same(app.call("admit", customer.name, ANN)["id"], "ann")
