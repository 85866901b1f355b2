"""Admits sign-ins, checks sessions, and receives webhooks."""

import logging
from os import environ

from fastapi import APIRouter, HTTPException, Request
from rollcall_client import Account, AsyncRollcall, BadSignature, Refused, Unavailable
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

import callbacks

logger = logging.getLogger(__name__)
router = APIRouter()

engine = create_async_engine(environ["DATABASE_URL"], pool_pre_ping=True)
# A sign-in keeps its connection while it waits for Rollcall, so sign-ins have their own pool.
sign_in_engine = create_async_engine(environ["DATABASE_URL"], pool_pre_ping=True)

rollcall = AsyncRollcall(
    environ["ROLLCALL_URL"],
    environ["ROLLCALL_TOKEN"],
    secret=environ["WEBHOOK_SECRET"],
    timeout=float(environ.get("ROLLCALL_TIMEOUT", 10)),
    tickets=True,
    provision=True,
    create=callbacks.create,
    changed=callbacks.changed,
    group=callbacks.save_team,
    failed=callbacks.failed,
    warning=callbacks.warning,
)


async def sign_in(request: Request, customer: str, claims: dict[str, object]) -> None:
    async with AsyncSession(sign_in_engine) as db:
        try:
            account = await rollcall.admit(db, customer, claims)
        except Refused as refusal:
            await db.commit()  # A refusal may have closed the account.
            raise HTTPException(403, str(refusal))
        except Unavailable as error:
            logger.error("A sign-in failed: %s", error)
            raise HTTPException(503, "Please try again.")
        await db.commit()
    request.session["ticket"] = account.ticket


async def current_account(request: Request) -> Account:
    async with AsyncSession(engine) as db:
        account = await rollcall.valid(db, request.session.get("ticket"))
    if not account:
        raise HTTPException(401)
    return account


@router.post("/webhook", status_code=204)
async def webhook(request: Request) -> None:
    body = await request.body()
    try:
        async with AsyncSession(engine) as db, db.begin():
            await rollcall.receive(db, body, request.headers)
    except BadSignature:
        raise HTTPException(401)
