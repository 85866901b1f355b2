"""A paused webhook endpoint for all directories, in the state of a connection."""
from datetime import timedelta

import pytest

from scim import Directory, same
from timeline import hire, on_timeline
from vendor import ask
from webhooks import reserve_port

pytestmark = pytest.mark.cluster(ROLLCALL_WORKERS=1)


def _has(d: Directory, *causes: str) -> None:
    same(ask(200, "GET", d.root + "/connection")["causes"], causes)


@on_timeline
def test_events_wait_at_a_paused_endpoint(d):
    with reserve_port() as closed:
        endpoint = {"url": f"http://127.0.0.1:{closed.getsockname()[1]}/", "sync": False}
        ask(201, "POST", "/webhooks", endpoint | {"paused": True})
        hire(d, "ann")
        _has(d)
        yield timedelta(minutes=2)
        _has(d, "events_held_up")
        ask(201, "POST", "/webhooks", endpoint | {"types": ["directory.warning"]})
        _has(d, "events_held_up")
        ask(201, "POST", "/webhooks", endpoint)
        _has(d)
