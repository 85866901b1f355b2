"""The application hears of people whom the provider had not assigned at going live."""
import pytest

from rig import OKTA, calls, claims
from scim import same

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.application(provision=True, records=True,
                            callbacks=["changed", "end_sessions", "failed", "warning"]),
]


def _forget(app, customer, *people):
    for person in people:
        app.call("add", customer.name, person, email=claims(person)["email"])
    app.call("connect", customer.name, **OKTA)
    customer.go_live()
    app.receive(customer)


def _warned():
    """Returns the ids of the accounts whose warnings stand in the application."""
    standing = dict(zip(calls("warning", "kind"), calls("warning", "message")))
    return [kind.removeprefix("second_account:") for kind, message in standing.items()
            if message and kind.startswith("second_account:")]


def test_a_member_from_the_rehearsal_is_closed_until_assigned(app, customer):
    app.call("add", customer.name, "ann", email=claims("ann")["email"])
    app.call("check", customer.name, "ann")
    customer.go_live()
    app.receive(customer)
    same(calls("changed", "open"), [False])

    customer.assign("ann")
    app.receive(customer)
    same(calls("changed", "open"), [False, True])
    same(app.call("admit", customer.name, claims("ann"))["id"], "ann")


def test_each_second_account_has_a_warning_until_it_is_settled(app, customer):
    people = ["ann", "bob", "cy", "dee"]
    _forget(app, customer, *people)
    users = [customer.assign(person) for person in people]
    app.call("admit", customer.name, claims("ann"))
    same(_warned(), ["ann"])
    app.receive(customer)
    app.call("connect", customer.name, **OKTA)
    same(sorted(_warned()), people)

    app.call("bind", customer.name, "ann", users[0])
    app.call("add", customer.name, "bob", open=False)
    app.call("remove", customer.name, "cy")
    same(_warned(), ["dee"])
    same(app.call("admit", customer.name, claims("ann"))["id"], "ann")
