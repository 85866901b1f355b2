"""Counts the SQL statements of a first sync in a guide's application, with those of its store."""
import pytest

from one_page_app import Guide, add_login, deployed, roles, serving
from one_page_customers import live_customer
from postgres import query
from scim import same
from vendor import ask

PEOPLE = 10
#: The most statements for that many people of each kind, including a visit to the status page.
#: Two more statements for each person exceed every bound.
BOUNDS = {
    "django": {"new login": 225, "existing login": 200, "sitting member": 180},
    "express": {"new login": 160, "existing login": 145, "sitting member": 135},
}


def _pause_webhooks(is_paused: bool) -> None:
    [endpoint] = ask(200, "GET", "/webhooks")
    ask(200, "PATCH", f"/webhooks/{endpoint['id']}", {"paused": is_paused})


def _statements_of_a_first_sync(kind: str) -> int:
    """The pause makes one batch of the webhooks, which the sender would else split by chance."""
    customer = live_customer()
    _pause_webhooks(True)
    emails = [f"person{number}@{customer.domain}" for number in range(PEOPLE)]
    for email in emails:
        if kind != "new login":
            add_login(email, **({customer.org: "admin"} if kind == "sitting member" else {}))
        body = {"userName": email, "externalId": f"key-of-{email}"}
        ask(201, "POST", f"{customer.path}/scim/v2/Users", body, customer.provider)
    query("SELECT pg_stat_statements_reset()")
    _pause_webhooks(False)
    customer.members()
    customer.open_return_url()
    [count] = query("SELECT sum(calls)::int FROM pg_stat_statements")
    same(roles(customer.org), dict.fromkeys(emails, "member"))
    return count


@pytest.mark.slow
@pytest.mark.needs("clients")
@pytest.mark.parametrize("framework", ["django", "express"])
def test_a_first_sync_stays_within_its_statements(own_cluster: None, framework: str) -> None:
    guide = Guide(framework, None)
    bounds = BOUNDS[framework]
    with deployed(guide, "new", shared_preload_libraries="pg_stat_statements"):
        query("CREATE EXTENSION pg_stat_statements")
        with serving(guide, "new"):
            counts = {kind: _statements_of_a_first_sync(kind) for kind in bounds}
    print(f"Statements for {PEOPLE} people: {counts}")
    same({kind: count for kind, count in counts.items() if count > bounds[kind]}, {})
