"""The metrics behind the alerts on lost events and failing syncs."""
import re
import time
import urllib.request

from scim import FRONT, same
from together import side_by_side
from waiting import wait_until
from webhooks import Endpoint, Receiver, head, request


def _metric(name):
    with urllib.request.urlopen(f"http://127.0.0.1:{FRONT}/metrics") as page:
        return int(re.search(rf"^rollcall_webhook_{name} (\d+)", page.read().decode(), re.M)[1])


@side_by_side
def test_a_loss_shows_while_its_endpoint_is_paused(d):
    request("PATCH", d.root, {"quota_bytes": 1 << 20})
    with Endpoint(Receiver().url, d, paused=True):
        ann = d.user()
        for number in range(80):
            d.patch(ann, ("replace", "title", f"{number:30000}"))
            if number == 60:
                same(_metric("last_loss_timestamp_seconds"), 0)
        assert abs(wait_until(lambda: _metric("last_loss_timestamp_seconds")) - time.time()) < 600


@side_by_side
def test_a_refused_page_shows_until_it_is_taken(d):
    d.user()
    receiver = Receiver(lambda _: head(500))
    with Endpoint(receiver.url, d, sync=True) as endpoint:
        wait_until(lambda: _metric("failing_syncs") == 1)
        receiver.answer = lambda _: head(200)
        endpoint.patch()
        wait_until(lambda: _metric("failing_syncs") == 0)
