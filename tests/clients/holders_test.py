"""provider.py sends roles under rules, and holders.py must repeat what the access list once had."""
import json
import subprocess
import sys
from datetime import datetime, timezone
from pathlib import Path

from scim import FRONT, events, same
from vendor import access, ask, bearer, configure, shown
from waiting import wait_until

EXAMPLES = Path(__file__).resolve().parents[2] / "deploy/examples"
sys.path.append(str(EXAMPLES))
from provider import Entra, Okta  # noqa: E402

URL = f"http://127.0.0.1:{FRONT}"


def _add_rules(d):
    for name in "ab":
        ask(201, "POST", d.root + "/roles", {"name": f"_{name}"})
    ask(200, "PUT", d.root + "/rules", {"rules": [
        {"attribute": "roles.value", "value": name, "roles": [f"_{name}"]} for name in "ab"]})


def _connect(d, kind=Entra, *variants):
    return kind(f"{URL}{d.root}/scim/v2", bearer(d, "write")["Authorization"].split()[1], variants)


def _join(provider, name, roles):
    person = provider.person(name, f"{name}@x.example")
    provider.set_roles(person, roles)
    provider.join(person)
    return person


def _review(d):
    """Returns the time, and the holders at that time. Later events have a later millisecond."""
    def now():
        return datetime.now(timezone.utc).isoformat(timespec="milliseconds")

    users, moment = ask(200, "GET", d.root + "/access-list")["users"], now()
    while now() == moment:
        pass
    return moment, {one["user"]["id"]: one["roles"] for one in users if one["roles"]}


def _holders(d, *words, code=0):
    done = subprocess.run([sys.executable, EXAMPLES / "holders.py", URL + d.root, *words],
                          capture_output=True, text=True)
    assert done.returncode == code, done
    return done.stderr if code == 1 else {
        one["id"]: one["roles"] for one in map(json.loads, done.stdout.splitlines())}


def test_each_form_gives_roles_and_only_entras_add_keeps_them(d):
    _add_rules(d)
    keeping = [[Entra, "add-roles"], [Entra, "no-flag"]]
    for number, form in enumerate([[Okta], [Okta, "typed-roles"], [Entra], *keeping]):
        provider, keeps = _connect(d, *form), form in keeping
        person = _join(provider, f"p{number}", "a")
        same(access(d, id=person.id)["roles"], ["_a"])
        for roles, held in (("b", ["_b"]), ("", [])):
            provider.set_roles(person, roles)
            same(access(d, id=person.id)["roles"], ["_a", "_b"] if keeps else held)
        same("roles_kept" in str(shown(d, "warnings")), keeps)
        provider.leave(person)


def test_every_past_review_is_repeated(d):
    entra = _connect(d)
    ann, bob, cy, di = (_join(entra, name, "a") for name in ("ann", "bob", "cy", "di"))
    early, _ = _review(d)
    reviews = []
    for step in (lambda: _add_rules(d), lambda: entra.set_roles(ann, "b"), lambda: entra.leave(bob),
                 lambda: entra.delete(cy), lambda: _join(entra, "cy", "ab"),
                 lambda: entra.join(bob), lambda: entra.delete(ann),
                 lambda: ask(204, "DELETE", f"{d.root}/users/{di.id}?erase=true"),
                 lambda: ask(204, "DELETE", d.root + "/roles/_a?unmap=true")):
        step()
        reviews.append(_review(d))
    for moment, holders in reviews:
        same(_holders(d, moment), holders)
    same(_holders(d, reviews[1][0], "_b"), {"1": ["_b"]})
    same(_holders(d, "2001-01-01"), {})
    assert "did not apply" in _holders(d, early, code=1)
    assert "past day" in _holders(d, "2999-01-01", code=1)


def test_expired_events_hide_nobody(d):
    _add_rules(d)
    entra = _connect(d)
    _, bob, cy, di, ed = (_join(entra, name, "a") for name in ("ann", "bob", "cy", "di", "ed"))
    early, _ = _review(d)
    entra.leave(ed)
    configure(d, quota_bytes=1 << 22)
    large = d.user("large")
    for number in range(90):  # The former documents fill the history's 1 MiB.
        d.send(200, "PUT", f"/Users/{large}", {"userName": "large", "urn:x:y": {
            f"a{n}": f"{number:0900}" for n in range(15)}})
    wait_until(lambda: not events(d.root, type="user.roles_changed")[0])
    moment, holders = _review(d)
    entra.set_roles(bob, "b")
    entra.leave(cy)
    entra.delete(cy)
    entra.delete(ed)
    same(_holders(d, moment), holders)
    entra.delete(di)
    same(_holders(d, moment, "_a", code=3), holders | {"4": "unknown"})
    ask(204, "DELETE", f"{d.root}/users/1?erase=true")
    same(_holders(d, moment, code=3)["1"], "unknown")
    assert "events.lost" in _holders(d, early, code=1)
