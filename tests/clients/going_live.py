"""Customers go live with `provision` and the real sender. `scale` runs this with more PEOPLE."""
import os
from concurrent.futures import ThreadPoolExecutor, wait

from postgres import query
from rig import PROVISIONING, Customer, claims
from rig_sender import Endpoint
from scim import same
from web import connections

PEOPLE = int(os.environ.get("PEOPLE", 250))
LEAVERS = 3


def _leave_at_going_live(endpoint, customer, idle, busy):
    """Two people leave while `directory.live` is under way, and `busy` tries to get in again.
    Returns the number of requests that `idle` has waited for, before the one that closed it."""
    def leave(messages):
        if not refusals and any(message["type"] == "directory.live" for message in messages):
            customer.deactivate(busy["user_id"])
            customer.deactivate(idle["user_id"])
            refusals.append(app.fails("check", customer.name, busy["id"]).reason)
        if refusals and app.call("valid", idle["ticket"]):
            still_open.append(messages)

    app = endpoint.app
    refusals = []
    still_open = []
    endpoint.before = leave
    customer.go_live()
    endpoint.wait_for("user.deactivated", idle["user_id"])
    same(refusals, ["inactive"])
    same([app.call("valid", one["ticket"]) for one in (idle, busy)], [None, None])
    return len(still_open) - 1


def _leave_at_catching_up(endpoint, customer, leaver):
    """Returns the number of accounts that were created while the leaver waited."""
    vars(connections).clear()  # nginx may have closed an idle connection meanwhile.
    catching_up = endpoint.app.start("catch_up", customer.name)
    customer.deactivate(leaver["user_id"])
    before = _accounts(customer)
    endpoint.wait_for("user.deactivated", leaver["user_id"])
    meanwhile = _accounts(customer) - before
    same(endpoint.app.call("valid", leaver["ticket"]), None)
    wait([catching_up])  # Unlike `result`, this has no time limit.
    catching_up.result()
    return meanwhile


def _accounts(customer):
    return query("SELECT count(*) FROM accounts WHERE customer = %s", customer.name)[0]


def _go_live(connector, count, settings):
    vars(connections).clear()
    customer = Customer(connector, **settings)
    connector.call("close")
    with ThreadPoolExecutor(8) as threads:
        list(threads.map(customer.assign, [f"p{n}" for n in range(count + LEAVERS)]))
    vars(connections).clear()
    endpoint = Endpoint(customer, **PROVISIONING)
    app = endpoint.app
    idle, busy, late = [app.call("admit", customer.name, claims(f"p{n}")) for n in range(LEAVERS)]
    with app.counting() as cost:
        waited = _leave_at_going_live(endpoint, customer, idle, busy)
        by_webhooks = _accounts(customer) - LEAVERS
        meanwhile = _leave_at_catching_up(endpoint, customer, late)
    slowest = max(one.seconds for one in endpoint.deliveries)
    print(f"{count} people, {settings}: {cost}\n"
          f"  webhooks created {by_webhooks} accounts, and the slowest took {slowest:.2f} s\n"
          f"  a leaver waited for {waited} requests, and in catch_up for {meanwhile} creations",
          flush=True)

    roles = [one["roles"] for one in app.call("accounts", customer.name) if one["open"]]
    same(roles, [list(settings.values()) or None] * count)
    same(_accounts(customer), count + LEAVERS)
    same(app.call("failures"), [])
    # After a timeout, the sender would have repeated events.
    ids = [event["id"] for one in endpoint.deliveries for event in one.messages if "id" in event]
    same(len(ids), len(set(ids)))
    app.call("close")
    vars(connections).clear()
    return cost | {"waited": waited}


def assert_linear(app, **settings):
    small, large = [_go_live(app, count, settings) for count in (PEOPLE // 10, PEOPLE)]
    ratios = {name: large[name] / small[name] for name in ("rows", "statements")}
    assert max(ratios.values()) <= 12, ratios
    return large["waited"]
