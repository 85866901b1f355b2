"""Runs the FastAPI example's route and store for `AsyncMembers` on PostgreSQL, with the fake."""
import asyncio
import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest

import rollcall_client
from packages import ROOT
from postgres import postgres, query
from rollcall_client.testing import FakeServer, check_logins_async
from scim import same

pytestmark = pytest.mark.needs("clients")

ANN = "ann@maple.example"


class Application:
    def __init__(self, runner: asyncio.Runner, fake: FakeServer) -> None:
        from fastapi import FastAPI

        self.run, self.fake = runner.run, fake
        self.guide: dict = {}
        exec((ROOT / "deploy/examples/fastapi/provisioning.py").read_text(), self.guide)
        self.app = FastAPI()
        self.app.include_router(self.guide["router"])
        self.run(self._create_tables())
        self.call("migrate")

    async def _create_tables(self) -> None:
        async with self.guide["engine"].begin() as db:
            await db.run_sync(self.guide["metadata"].create_all)

    def call(self, name: str, *arguments: object, **options: object) -> object:
        async def in_session() -> object:
            async with self.guide["AsyncSession"](self.guide["engine"]) as db:
                return await getattr(self.guide["members"], name)(db, *arguments, **options)

        return self.run(in_session())

    def post(self, body: bytes, headers: dict[str, str]) -> int:
        from httpx import ASGITransport, AsyncClient

        async def send() -> int:
            async with AsyncClient(transport=ASGITransport(self.app)) as client:
                answer = await client.post("http://app/webhook", content=body, headers=headers)
            return answer.status_code

        return self.run(send())

    def members(self) -> dict[str, str]:
        """Delivers the webhooks, and returns the roles by email."""
        self.fake.deliver(lambda *webhook: same(self.post(*webhook), 204))
        return dict(query("SELECT ARRAY[email, role] FROM memberships JOIN logins ON id = login "
                          "WHERE org = 'maple'"))

    def reconcile(self) -> None:
        self.run(self.guide["reconcile"]())

    def connect(self) -> None:
        self.call("connect", "maple")
        self.maple = self.fake.customer("maple")
        self.maple.verify("maple.example")
        self.reconcile()

    def go_live(self) -> None:
        self.connect()
        self.maple.go_live()
        self.members()


@pytest.fixture(scope="module")
def server() -> Iterator[None]:
    with postgres():
        yield


@pytest.fixture
def app(server: None, monkeypatch: pytest.MonkeyPatch) -> Iterator[Application]:
    query("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    fake = FakeServer()
    errors = []
    monkeypatch.setenv("DATABASE_URL", "postgresql+asyncpg://")
    for name, option in [("ROLLCALL_URL", "url"), ("ROLLCALL_TOKEN", "token"),
                         ("WEBHOOK_SECRET", "secret")]:
        monkeypatch.setenv(name, fake.options[option])
    with_fake = partial(rollcall_client.AsyncMembers, transport=fake.options["transport"],
                        failed=lambda error, subject: errors.append(error))
    monkeypatch.setattr(rollcall_client, "AsyncMembers", with_fake)
    with asyncio.Runner() as runner:
        application = Application(runner, fake)
        yield application
        runner.run(application.guide["engine"].dispose())
    same(errors, [])


def add_login(email: str, verified: bool = True, **roles: str) -> None:
    """The login has a password and a session."""
    [login] = query("INSERT INTO logins (email, verified, password) VALUES (%s, %s, 'old') "
                    "RETURNING id", email, verified)
    query("INSERT INTO sessions VALUES (%s, %s)", email, login)
    for org, role in roles.items():
        query("INSERT INTO memberships VALUES (%s, %s, %s)", org, login, role)


def credentials() -> list[str]:
    return query("SELECT password FROM logins WHERE password NOTNULL UNION ALL "
                 "SELECT 'session' FROM sessions")


def test_a_person_joins_gets_a_role_and_leaves(app: Application) -> None:
    app.go_live()
    ann = app.maple.join(email=ANN.title())
    same(app.members(), {ANN: "member"})
    admins = app.maple.add_group("Admins")
    admins.set_roles(["admin"])
    admins.add(ann)
    same(app.members(), {ANN: "admin"})
    ann.leave()
    same(app.members(), {})


def test_the_store_hides_a_retired_email(app: Application) -> None:
    app.go_live()
    ann = app.maple.join(email=ANN)
    app.members()
    ann.leave()
    app.members()
    [retired] = query("UPDATE logins SET email = id || '@former.invalid' RETURNING id")
    ann.rejoin()
    app.members()
    same(query("SELECT org FROM memberships WHERE login = %s", retired), [])


def test_an_unsigned_webhook_is_refused(app: Application) -> None:
    same(app.post(b"{}", {}), 401)


def test_the_job_removes_a_leaver_whose_webhook_is_late(app: Application) -> None:
    app.go_live()
    ann = app.maple.join(email=ANN)
    same(app.members(), {ANN: "member"})
    ann.leave()
    app.reconcile()
    same(query("SELECT login FROM memberships"), [])


def test_going_live_keeps_the_assigned_the_kept_and_the_unverified(app: Application) -> None:
    for role in "owner", "contractor", "member":
        add_login(f"{role}@maple.example", maple=role)
    add_login("unverified@maple.example", verified=False, maple="member")
    add_login(ANN, maple="admin")
    before = credentials()
    app.connect()
    app.maple.join(email=ANN)
    same(app.members()[ANN], "admin")
    app.maple.go_live()
    same(app.members(), {"owner@maple.example": "owner", "contractor@maple.example": "contractor",
                         "unverified@maple.example": "member", ANN: "member"})
    same(credentials(), before)


def test_a_successor_does_not_readmit_a_former_employee(app: Application) -> None:
    add_login(ANN)
    app.go_live()
    app.maple.join(email=ANN)
    same([app.members(), credentials()], [{ANN: "member"}, []])


def test_strangers_and_unverified_logins_are_declined(app: Application) -> None:
    add_login("victim@oak.example", oak="owner")
    add_login(ANN, verified=False)
    app.go_live()
    app.maple.join(email="victim@oak.example")
    app.maple.join(email=ANN)
    same([app.members(), len(app.call("status", "maple").waiting)], [{}, 2])


@pytest.mark.parametrize("roles, email, expected", [
    ({}, "Anna@maple.example", "anna@maple.example"),
    ({}, "ann@oak.example", ANN),
    ({}, "taken@maple.example", ANN),
    ({"maple": "owner"}, "anna@maple.example", ANN),
    ({"oak": "member"}, "anna@maple.example", ANN),
])
def test_a_provider_renames_only_its_own_logins(app: Application, roles: dict[str, str], email: str,
                                                expected: str) -> None:
    add_login(ANN, **roles)
    add_login("taken@maple.example")
    app.go_live()
    ann = app.maple.join(email=ANN)
    app.members()
    ann.change(email=email)
    same(list(app.members()), [expected])


def test_the_store_passes_the_check_of_the_guide(app: Application) -> None:
    async def sign_up(email: str) -> int:
        add_login(email.lower(), verified=False)
        return query("SELECT max(id) FROM logins")[0]

    def signs_in(id: str) -> bool:
        return bool(query("SELECT 1 FROM logins WHERE id = %s AND password = 'old' UNION "
                          "SELECT 1 FROM sessions WHERE login = %s", id, id))

    page = (ROOT / "docs/guides/fastapi.md").read_text()
    [call] = re.findall(r"^    async with .*\n +await check_logins_async.*", page, re.M)
    names = app.guide | {"check_logins_async": check_logins_async, "sign_up": sign_up,
                         "signs_in": signs_in}
    exec(f"async def check():\n{call}", names)
    app.run(names["check"]())
    same(query("SELECT count(*) FROM logins"), [3])


def test_a_waiting_person_and_a_guest_accept(app: Application) -> None:
    def accept(email: str, **flags: bool) -> str | None:
        expires = datetime.now(UTC) + timedelta(days=1)
        return app.run(app.guide["accept"]("maple", email, expires, **flags)).refusal

    add_login("eve@other.example", verified=False)
    app.go_live()
    app.maple.join(email="eve@other.example")
    same([app.members(), app.call("due", "maple")], [{}, ["eve@other.example"]])
    same([accept("eve@other.example"), accept("gil@other.example")], [None, "unassigned"])
    same(accept("gil@other.example", guest=True), None)
    same(app.members(), {"eve@other.example": "member", "gil@other.example": "contractor"})
    same(credentials(), [])


def test_a_refused_connection_is_answered_with_its_message(app: Application) -> None:
    from fastapi import HTTPException

    app.go_live()
    assert "#" in app.run(app.guide["setup_link"]("maple"))
    app.maple.join(email=ANN)
    app.call("disconnect", "maple")
    with pytest.raises(HTTPException) as refusal:
        app.run(app.guide["setup_link"]("maple"))
    assert refusal.value.status_code == 400 and "has been live" in refusal.value.detail
