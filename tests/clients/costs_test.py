"""What calls cost in PostgreSQL. ACCOUNTS is the size of the larger customer that connects."""
import os
from concurrent.futures import wait

import pytest

from postgres import query
from rig import OKTA, Customer, claims, sessions
from scim import request, same
from web import CLOSE, connections

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.usefixtures("customer")]

ACCOUNTS = int(os.environ.get("ACCOUNTS", 100))


def _fill(customers, count, domain="filler.example"):
    """Stores accounts that have signed in, as 0.7.0 did. Every tenth has a former user too."""
    query("""
        INSERT INTO rollcall_accounts
        SELECT customer, id, user_id, entered_key, user_key, subject, email, row_to_json(account)
        FROM (SELECT customer, 'filler' || n AS id, 'Filler' AS name, NULL AS roles,
                     n || '@' || %s AS email, true AS open, false AS guest, false AS erased,
                     (1000000 + n)::text AS user_id,
                     ARRAY(SELECT (2000000 + n)::text WHERE mod(n, 10) = 0) AS former_ids,
                     %s AS issuer, 'k' || n AS subject, 'k' || n AS entered_key,
                     'k' || n AS user_key, 0 AS stamp, false AS unproven, NULL AS leaver,
                     NULL AS namesake
              FROM unnest(%s) customer, generate_series(1, %s) n
              ORDER BY customer, n) account""", domain, OKTA["issuer"], customers, count)


def _analyse_older_customers():
    """The planner then expects one row for any other customer."""
    query("TRUNCATE rollcall_accounts")
    _fill([f"older{number}" for number in range(20)], 200)
    query("ANALYZE rollcall_accounts")


def _add_accounts(transaction, customer, count):
    for number in range(count):
        transaction.call("add", customer.name, f"p{number}", email=f"p{number}@x.example")
    vars(connections).clear()  # nginx may have closed an idle connection meanwhile.


def _users(customer):
    return request("GET", customer.root, headers=CLOSE).json["unclaimed_users"]


def _connect_among_sign_ins(app, customer, count):
    """Somebody signs in after every hundredth account, so the cost does not depend on time."""
    with app.transaction() as own:
        _add_accounts(own, customer, count)
    connecting = app.start("connect", customer.name, **OKTA)
    early = 0
    for number in range(0, count, 100):
        while not connecting.done() and _users(customer) <= number:
            wait([connecting], 0.2)
        app.call("admit", customer.name, claims(f"p{number}"))
        early += not connecting.done()
    same(connecting.result(), {})
    print(f"{early} sign-ins ended before connect did")


def _connect_in_one_transaction(app, customer, count):
    with app.transaction() as own:
        _add_accounts(own, customer, count)
        same(own.call("connect", customer.name, **OKTA), {})


def _assert_linear(app, connect):
    costs = []
    for count in ACCOUNTS // 10, ACCOUNTS:
        _analyse_older_customers()
        customer = Customer()
        with app.counting() as cost:
            connect(app, customer, count)
        bound = "SELECT count(user_id) FROM rollcall_accounts WHERE customer = %s"
        same(query(bound, customer.name), [count])
        print(f"{count} accounts: {cost}", flush=True)
        costs.append(cost)
    ratios = {name: costs[1][name] / costs[0][name] for name in ("rows", "blocks", "statements")}
    assert max(ratios["rows"], ratios["statements"]) <= 12, ratios
    assert ratios["blocks"] <= 15, ratios  # A larger index has a further level.


def _receive(app, customer):
    with app.counting() as cost:
        app.call("receive", *customer.webhook())
    return cost


def test_connecting_is_linear_while_people_sign_in(app):
    _assert_linear(app, _connect_among_sign_ins)


def test_connecting_is_linear_in_one_transaction(app):
    _assert_linear(app, _connect_in_one_transaction)


def test_a_new_customers_sign_in_reads_few_rows(app, customer):
    """Long emails make their index one level higher than the primary key, as many accounts do.
    A planner that expects one row from either index then prefers the primary key."""
    _analyse_older_customers()
    _fill([customer.name], 1500, domain="subdomain." * 23 + "example")
    customer.assign("ann")
    with app.counting() as cost:
        ann = app.call("admit", customer.name, claims("ann"))
        app.call("check", customer.name, ann["id"])
    assert cost["rows"] <= 50, cost
    assert cost["blocks"] <= 200, cost


def _erase_each_kind(app, customer):
    def stored(account, field):
        return query("SELECT data::json -> %s FROM rollcall_accounts WHERE id = %s", field, account)

    for person in "present", "former":
        app.call("add", customer.name, person, email=claims(person)["email"])
    app.call("add", customer.name, "guest", email=claims("guest")["email"],
             issuer="https://agency.example", subject="contractor")
    app.call("exempt", customer.name, "guest")
    users = {name: customer.assign(name) for name in ("present", "former", "guest", "stranger")}
    app.call("receive", *customer.webhook())
    app.call("exempt", customer.name, "former")
    successor = customer.assign("successor")
    app.call("bind", customer.name, "former", successor)
    customer.deactivate(successor)
    app.call("receive", *customer.webhook())
    same(stored("former", "former_ids"), [[users["former"]]])
    same(stored("guest", "namesake"), [users["guest"]])
    for person, user in users.items():
        customer.erase(user)
        cost = _receive(app, customer)
        assert cost["rows"] <= 50, (person, cost)
    same(stored("present", "erased"), [True])
    same(stored("former", "erased"), [True])
    same(stored("guest", "open"), [False])


def test_an_erasure_reads_few_rows_of_a_new_customer(app, customer):
    _analyse_older_customers()
    _fill([customer.name], 1000)
    _erase_each_kind(app, customer)


def test_an_erasure_reads_few_rows_of_an_analysed_customer(app, customer):
    _fill([customer.name], 1000)
    query("ANALYZE rollcall_accounts")
    _erase_each_kind(app, customer)


def test_a_batch_locks_its_customer_once(app, customer):
    customer.assign("ann")
    one = _receive(app, customer)
    for number in range(30):
        customer.assign(f"p{number}")
    many = _receive(app, customer)
    same(many["customer_scans"], one["customer_scans"])
    same(many["writes"], one["writes"])
    assert many["statements"] <= one["statements"] + 29, (one, many)


def test_group_events_cost_no_statement(app, customer):
    users = [customer.assign(f"p{number}") for number in range(30)]
    app.call("receive", *customer.webhook())
    for person in "p0", "p1":
        app.call("admit", customer.name, claims(person))
    customer.deactivate(users[0])
    alone = _receive(app, customer)
    customer.group(*users[2:])
    customer.deactivate(users[1])
    same(_receive(app, customer)["statements"], alone["statements"])
    same(sessions(), [])
