"""Tokens, quotas, and the life of a directory."""
from urllib.parse import urlencode

from audit import ledger
from directory import Directory
from fleet import Actor, operation


@operation("provider", 2)
def replace_token(a: Actor, d: Directory) -> None:
    link = d.issue("setup")
    old, d.token = d.token, d.issue("write", link["token"])
    d.revoke(old)
    d.client.ask("DELETE", f"/tokens/{link['id']}", None, (204,))


@operation("provider", 2)
def write_by_oauth(a: Actor, d: Directory) -> None:
    token = d.issue("write")
    form = urlencode({"grant_type": "client_credentials", "client_id": token["id"],
                      "client_secret": token["token"]})
    access = d.ask("POST", "/oauth/token", form).json["access_token"]
    d.add_user(token=access)
    d.revoke(token)
    d.scim("GET", "/Users", None, (401,), token=access)


@operation("provider", 2)
def exceed_quota(a: Actor, d: Directory) -> None:
    user = a.user(d)
    d.ask("PATCH", "", {"quota_bytes": d.ask("GET", "").json["bytes"]})
    d.scim("POST", "/Users", d.person(), (507,))
    d.change(user, active=False)
    d.ask("PATCH", "", {"quota_bytes": d.quota_bytes})


@operation("provider", 2)
def freeze(a: Actor, d: Directory) -> None:
    """The refused write is repeated under its key, because a late try may follow the thaw."""
    person, key = d.person(), d.text()
    d.ask("PATCH", "", {"frozen": True})
    d.scim("POST", "/Users", person, (429,), key=key)
    d.commit({})
    d.ask("PATCH", "", {"frozen": False})
    d.add_user(person, key=key)


@operation("provider")
def delete_and_create(a: Actor, d: Directory, rehearses: bool = False) -> None:
    """Another customer gets the name, unless an endpoint of the directory is being changed."""
    bound = [r for r in a.fleet.receivers if r.owner == d.name]
    held = [r for r in bound if r.lock.acquire(blocking=False)]
    customer_id = "" if held == bound else d.ask("GET", "").json["customer_id"]
    d.remove()
    d.create(customer_id, rehearses)
    for r in held:
        cause = r.ask("GET")["paused_by"]
        assert cause == (None if customer_id else "name_reused"), f"{r.name} is paused by {cause}"
        r.ask("PATCH", "", {"paused": False})
        r.lock.release()
    a.fleet.fill(d)


@operation("provider")
def delete_and_load(a: Actor, d: Directory) -> None:
    d.reload(a.fleet.stack, a.node)


@operation("reader")
def read_audit(a: Actor, d: Directory) -> None:
    """A long run must read a customer's records before later ones push them out."""
    ledger.read(d.client)
