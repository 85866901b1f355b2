"""Provisioning with `AsyncMembers`, for an application that keeps its own sign-in.

This file stands alone. The other files of the example check each sign-in instead.
"""

from datetime import datetime
from os import environ
from typing import Any

from fastapi import APIRouter, HTTPException, Request, Response
from rollcall_client import Acceptance, AsyncMembers, ConnectRefused, LoginRow, Unavailable
from sqlalchemy import Boolean, Column, ForeignKey, Integer, MetaData, Table, Text
from sqlalchemy import delete, insert, select, update
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

engine = create_async_engine(environ["DATABASE_URL"], pool_pre_ping=True)
router = APIRouter()
metadata = MetaData()

logins = Table(
    "logins",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("email", Text, unique=True),
    Column("name", Text),
    Column("verified", Boolean),
    Column("staff", Boolean),
    Column("password", Text),
)
sessions = Table(
    "sessions",
    metadata,
    Column("id", Text, primary_key=True),
    Column("login", ForeignKey("logins.id", ondelete="CASCADE"), index=True),
)
memberships = Table(
    "memberships",
    metadata,
    Column("org", Text, primary_key=True),
    Column("login", ForeignKey("logins.id"), primary_key=True, index=True),
    Column("role", Text, nullable=False),
)


def row_of(login: Any, held: list[Any]) -> LoginRow:
    roles = {one.org: [one.role] for one in held if one.org}
    return LoginRow(login.id, login.email, login.name, login.verified, login.staff, roles)


class Logins:
    async def members(self, db: AsyncSession, org: str, ids: list[str] | None) -> list[LoginRow]:
        query = select(logins, memberships).join(memberships).where(memberships.c.org == org)
        if ids is not None:
            query = query.where(logins.c.id.in_([int(id) for id in ids]))
        return [row_of(row, [row]) for row in await db.execute(query)]

    async def login(self, db: AsyncSession, org: str, id: str) -> LoginRow | None:
        query = select(logins, memberships).outerjoin(memberships).where(logins.c.id == int(id))
        rows = list(await db.execute(query))
        if not rows or (rows[0].email or "").endswith("@former.invalid"):  # A retired email.
            return None
        return row_of(rows[0], rows)

    async def holders(self, db: AsyncSession, org: str, email: str) -> list[int]:
        return list(await db.scalars(select(logins.c.id).filter_by(email=email)))

    async def add_login(self, db: AsyncSession, org: str, email: str, name: str) -> object:
        new = insert(logins).values(email=email, name=name, verified=True)
        return await db.scalar(new.returning(logins.c.id))

    async def set_email(self, db: AsyncSession, org: str, id: str, email: str) -> None:
        await db.execute(update(logins).filter_by(id=int(id)).values(email=email, verified=True))

    async def end_credentials(self, db: AsyncSession, org: str, id: str) -> None:
        await db.execute(update(logins).filter_by(id=int(id)).values(password=None))
        await db.execute(delete(sessions).filter_by(login=int(id)))

    async def add_member(self, db: AsyncSession, org: str, id: str, roles: list[str]) -> None:
        await db.execute(insert(memberships).values(org=org, login=int(id), role=roles[0]))

    async def set_roles(
        self, db: AsyncSession, org: str, id: str, old: list[str], new: list[str]
    ) -> None:
        unchanged = update(memberships).filter_by(org=org, login=int(id), role=old[0])
        await db.execute(unchanged.values(role=new[0]))

    async def remove_member(self, db: AsyncSession, org: str, id: str) -> None:
        await db.execute(delete(memberships).filter_by(org=org, login=int(id)))


members = AsyncMembers(
    environ["ROLLCALL_URL"],
    environ["ROLLCALL_TOKEN"],
    secret=environ.get("WEBHOOK_SECRET"),
    logins=Logins(),
    roles=["admin", "member"],
    guest="contractor",
)


@router.post("/webhook")
async def webhook(request: Request) -> Response:
    """Applies each change at once. Without this route, changes wait for `reconcile`."""
    async with AsyncSession(engine) as db:
        status = await members.webhook(db, await request.body(), request.headers)
    return Response(status.text, status_code=status, media_type="text/plain")


async def reconcile() -> None:
    async with AsyncSession(engine) as db:
        await members.catch_up(db)


async def setup_link(org: str) -> str:
    async with AsyncSession(engine) as db:
        try:
            return await members.connect(db, org)
        except ConnectRefused as refusal:
            raise HTTPException(400, str(refusal))
        except Unavailable:
            raise HTTPException(503, "Please try again.")


async def accept(
    org: str, email: str, expires: datetime, guest: bool = False, confirmed: bool = False
) -> Acceptance:
    """Call this from the POST of a button on the link's page, because mail scanners open links."""
    async with AsyncSession(engine) as db:
        return await members.accept(
            db, org, email, expires=expires, guest=guest, confirmed=confirmed
        )
