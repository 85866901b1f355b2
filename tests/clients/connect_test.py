"""`connect` commits account by account, so the application and the customer act meanwhile."""
import pytest

from postgres import query
from rig import OKTA, Application, Customer, claims, relay
from scim import request, same

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.usefixtures("customer")]


def _connect(app, meanwhile):
    """Connects four accounts. `meanwhile` runs once the first has got its user."""
    customer = Customer()
    for name in "abcd":
        app.call("add", customer.name, name, email=claims(name)["email"])
    actions = [meanwhile]
    url = relay(lambda path: path.endswith("/users") and actions and actions.pop()(customer))
    left_out = Application(url=url).call("connect", customer.name, **OKTA)
    same(len(request("GET", f"{customer.root}/users").json), 1)
    return left_out


def test_closed_erased_and_exempt_accounts_stay_so(app):
    def change(customer):
        app.call("add", customer.name, "a", open=False)
        app.call("erase", customer.name, "b")
        app.call("add", customer.name, "c", open=False)
        app.call("exempt", customer.name, "d")

    same(_connect(app, change), {})
    records = query("SELECT data::json FROM rollcall_accounts ORDER BY id")
    same([[one["open"], one["erased"], one["guest"]] for one in records],
         [[False, False, False], [False, True, False], [False, False, False], [True, False, True]])


def test_a_disconnected_customer_gets_no_more_users(app):
    _connect(app, lambda customer: app.call("disconnect", customer.name))
    same(query("SELECT id FROM rollcall_accounts WHERE user_id IS NOT NULL"), [])


def test_a_directory_that_goes_live_gets_no_more_users(app):
    left_out = _connect(app, lambda customer: request("PATCH", customer.root, {"live": True}))
    same(left_out, dict.fromkeys("bcd", "the directory is live"))
