"""`connect` notices that Rollcall has gone back to a state older than the application's."""
import pytest

from postgres import query
from rig import OKTA, claims, signed
from scim import request, same

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]


@pytest.mark.parametrize("release", [False, True])
def test_a_revived_leaver_is_marked(app, customer, release):
    """Releasing the external IDs adds events, which must not hide the lost deactivation."""
    customer.assign("bob")
    customer.assign("ann")
    app.call("admit", customer.name, claims("ann"))
    app.receive(customer)
    last, = request("GET", f"{customer.root}/events?order=desc&limit=1").json["events"]
    lost = last | {"type": "user.deactivated", "sequence": last["sequence"] + 1}
    lost["data"]["user"]["active"] = False
    app.call("receive", *signed([lost]))
    leavers = "SELECT data::json->>'leaver' FROM rollcall_accounts"
    same(query(leavers), ["left"])

    app.call("connect", customer.name, **OKTA, release=release)
    same(query(leavers), ["restored"])
