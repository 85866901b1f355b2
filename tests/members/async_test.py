"""`AsyncMembers` on SQLite: profiles, a refused name, a faulty proxy and a wrong clock."""
import asyncio
import os
import time
from pathlib import Path
from types import SimpleNamespace

import pytest

from rig import DEPLOY, SECRET, numbers, signed, tokens
from scim import ENTERPRISE, FRONT, events, request, same
from vendor import ask
from web import PATIENCE_S

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]


@pytest.fixture
def shop(application_tokens, monkeypatch):
    """A connected customer. `forged` maps a part of a URL to the response that it gets.

    `names` has the members' names by their ids.
    """
    libraries = os.environ.get("LIBRARIES", DEPLOY.parent / "app/clients")
    monkeypatch.syspath_prepend(Path(libraries, "python"))
    from rollcall_client.aio import AsyncMembers
    from rollcall_client.transport import HttpTransport
    from small_store import ROLES, SmallStore, row_of
    from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

    class Store(SmallStore):
        def members(self, db, org, ids):
            return [row_of(org, person, name=name) for person, name in shop.names.items()]

    class Proxy(HttpTransport):
        def send(self, method, url, *rest):
            forged = [response for part, response in shop.forged.items() if part in url]
            return forged[0] if forged else super().send(method, url, *rest)

    name = f"async-{next(numbers)}"
    shop = SimpleNamespace(root=f"/directories/{name}", names={}, forged={}, failures=[])
    members = AsyncMembers(
        f"http://127.0.0.1:{FRONT}", tokens["admin"], transport=Proxy(), timeout=PATIENCE_S,
        logins=Store(lambda db: shop.names), roles=ROLES, secret=SECRET,
        failed=lambda error, _: shop.failures.append(str(error)))
    engine = create_async_engine("sqlite+aiosqlite://")
    db = AsyncSession(engine)
    with asyncio.Runner() as loop:
        shop.call = lambda call, **options: loop.run(getattr(members, call)(db, name, **options))
        shop.declare_no_roles = lambda: loop.run(members.rollcall.declare_roles(name, []))
        shop.receive = lambda body, headers: loop.run(members.receive(db, body.encode(), headers))
        try:
            loop.run(members.migrate(db))
            shop.call("connect", provider="okta")
            yield shop
        finally:
            loop.run(db.close())
            loop.run(engine.dispose())


def test_members_with_refused_names_are_announced(shop):
    for number, name in enumerate(["\u00e9" * 513, "\ud800", "\0", "x" * 2_000_000]):
        shop.names[str(number)] = name
    shop.call("catch_up")
    same([len(ask(200, "GET", f"{shop.root}/access-list")["users"]), shop.failures], [4, []])


def test_profiles_name_the_login_of_the_manager(shop):
    bearer = {"Authorization": f"Bearer {tokens['admin']}"}
    for login in "ann", "bob":
        shop.names[login] = None
        request("POST", f"{shop.root}/scim/v2/Users", {
            "userName": f"{login}@x.example", "externalId": f"key-{login}",
            ENTERPRISE: {"manager": {"value": "key-bob"}}}, bearer)
    shop.receive(*signed(events(shop.root)[0]))
    same({login: one.manager for login, one in shop.call("profiles").items()},
         {"ann": "bob", "bob": None})


def test_malformed_events_confirm_nothing(shop):
    ask(201, "POST", f"{shop.root}/users", {"name": "Ann"})
    shop.forged["/events"] = 200, {}, b'{"events": {}, "more": false}'
    shop.call("catch_up")
    same([len(shop.failures), ask(200, "GET", f"{shop.root}/report")["received"]], [1, None])


def test_malformed_roles_fail_their_declaration(shop):
    from rollcall_client import Unavailable

    shop.forged["/roles"] = 200, {}, b'{"items": []}'
    with pytest.raises(Unavailable, match="/roles is malformed"):
        shop.declare_no_roles()


def test_a_lost_disconnect_is_repeated_although_the_clock_is_a_day_behind(shop, monkeypatch):
    true_time = time.time
    monkeypatch.setattr(time, "time", lambda: true_time() - 24 * 3600)
    shop.call("catch_up")
    shop.forged["/report"] = 500, {}, b""
    shop.call("disconnect")
    same(ask(200, "GET", f"{shop.root}/report")["connected"], True)
    shop.forged.clear()
    shop.call("catch_up")
    same(ask(200, "GET", f"{shop.root}/report")["connected"], False)
