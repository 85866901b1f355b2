"""Providers that can no longer reach their directory. later.py has the cause that takes an hour."""
from audit import ledger
from directory import Directory
from fleet import Actor, operation
from journal import wait_until
from operations.administration import delete_and_load
from operations.identities import add_unclaimed_user
from operations.mistakes import begin, dismiss, expect, repeat_until
from operations.roles import link_of
from scim import Object, path_of


def revoke_silently(d: Directory) -> Object:
    """Returns the revoked token. Neither it nor its successor asks for anything."""
    old, d.token = d.token, d.issue("write")
    d.client.ask("DELETE", f"/tokens/{old['id']}", None, (204,))
    return old


def ask_until_listed(d: Directory, token: Object, method: str, path: str, status: int) -> None:
    """Once the refusal is listed, it has had its effect on the warnings."""
    def is_listed() -> bool:
        d.scim(method, path, None, (status,), token=token["token"])
        return any(one["token"] == token["name"] and one["path"].endswith(path)
                   for one in d.ask("GET", "/refusals").json)

    wait_until(is_listed, f"the refusal of {method} {path} in {d.name}")


@operation("careless", 3)
def cut_provider_off(a: Actor, d: Directory) -> None:
    """The provider goes on with its old token, or has got the new one with a wrong URL."""
    begin(a, d)
    old = revoke_silently(d)
    cause, token, base, status = a.choice([("revoked_token", old, "", 401),
                                           ("wrong_url", d.token, "/scim/v2", 404)])
    expect(d, "cut_off", False)
    repeat_until(lambda: d.scim("GET", f"{base}/Users", None, (status,), token=token["token"]),
                 d, "cut_off", cause=cause)
    shown = d.ask("GET", "/connection").json
    assert (shown["state"], shown["block"]) in (("blocked", cause), ("unknown", None)), shown
    for is_frozen in True, False:
        d.ask("PATCH", "", {"frozen": is_frozen})
        expect(d, "cut_off", not is_frozen)
    with link_of(d) as link:
        d.ask("DELETE", "/warnings/cut_off", None, (403,), token=link)
    if a.randrange(2):
        dismiss(d, "cut_off", a.choice(["", a.fleet.support_token]))
        ask_until_listed(d, token, "GET", f"{base}/Groups", status)
        expect(d, "cut_off", False)
    elif a.randrange(2):
        delete_and_load(a, d)
        expect(d, "cut_off", True)
    d.reconnect()
    d.await_announcements()


@operation("careless", 2)
def ask_with_superseded_token(a: Actor, d: Directory) -> None:
    """Its successor is revoked too, so that no recent success of a valid token excuses it."""
    user, _, _ = begin(a, d)
    first = revoke_silently(d)
    d.add_user()
    second = revoke_silently(d)
    for token in first, second:
        ask_until_listed(d, token, "DELETE", path_of(user), 401)
        for kind in "cut_off", "refused":
            expect(d, kind, token is second)
    d.delete(user)
    expect(d, "refused", False)
    d.reconnect()


@operation("careless")
def close_and_reopen(a: Actor, d: Directory) -> None:
    user, _, _ = begin(a, d)
    d.ask("POST", "/close", None, (204,), token=a.choice(["", a.fleet.support_token]))
    ledger.acknowledged[object()] = "token.deleted", str(d.token["id"])
    d.scim("DELETE", path_of(user), None, (401,))
    assert d.ask("GET", "").json["closed"], d.name
    assert d.ask("GET", "/connection").json["causes"] == ["disconnected"], d.name
    d.token = d.issue("write")
    d.reconnect()
    expect(d, "refused", False)


@operation("careless")
def go_live_with_an_old_list(a: Actor, d: Directory) -> None:
    begin(a, d)
    d.configure(live=False)
    seen = int(d.ask("GET", "/users?claimed=false").headers["Raft-Index"])
    add_unclaimed_user(a, d)
    refusal = d.ask("PATCH", "", {"live": True, "seen": seen}, (409,))
    assert refusal.json["type"] == "/problems/list-changed", d.name
    d.configure(live=True)
