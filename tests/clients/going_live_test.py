"""Going live delays no leaver, although each user gets an event."""
import pytest

from going_live import assert_linear
from rig import PROVISIONING
from scim import request

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.application(**PROVISIONING),
    pytest.mark.usefixtures("customer"),
]


def test_going_live_with_a_default_role_is_linear(app):
    assert request("POST", "/roles", {"name": "member"}).status in (201, 409)
    # When roles begin, each user gets an event. The leaver's own event comes after all of them.
    assert assert_linear(app, default_role="member") <= 1
