"""Plays the steps of fake_test.py on the fake, and prints the result and webhooks of each."""
import json
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[3] / "app/clients/python"))
from rollcall_client.testing import FakeServer  # noqa: E402

fake = FakeServer(**json.loads(sys.argv[1]))
handles = {}


def request(method: str, path: str, body: dict | None) -> tuple[int, object]:
    url = fake.options["url"] + path
    status, _, answer = fake.send(method, url, {}, json.dumps(body).encode(), 1)
    return status, json.loads(answer)


def act(customer: str, target: str | None, call: str, values: list, options: dict) -> str | None:
    receiver = handles[target] if target else fake.customer(customer)
    given = [handles[one] for one in values] if call in ("add", "remove") else values
    try:
        made = getattr(receiver, call)(*given, **options)
    except ValueError:
        return "refused"
    if made:
        handles[made.id] = made
    return made and made.id


for step in json.load(sys.stdin):
    result = request(*step["request"]) if "request" in step else act(**step)
    events = []
    fake.deliver(lambda body, headers: events.append(json.loads(body)))
    print(json.dumps({"result": result, "events": events}))
