"""Usage: manage.py migrate | connect PROVIDER | catch-up | remove MEMBER"""

import asyncio
import sys
from os import environ

from sqlalchemy import delete, select
from sqlalchemy.ext.asyncio import AsyncSession

from access import engine, rollcall
from tables import members, metadata


async def migrate() -> None:
    async with engine.begin() as db:
        await db.run_sync(metadata.create_all)
        await rollcall.migrate(db)


async def connect(db: AsyncSession, customer: str, provider: str) -> None:
    async with db.begin():
        older = await db.execute(select(members).filter_by(customer=customer))
    for member in older:
        async with db.begin():
            await rollcall.add(db, customer, member.id, email=member.email)

    left_out = await rollcall.connect(
        db, customer, issuer=environ["OIDC_ISSUER"], provider=provider, transaction=db.begin
    )
    for account, reason in left_out.items():
        print(f"Member {account} was left out: {reason}")
    print(await rollcall.link(customer))


async def remove(db: AsyncSession, customer: str, member: int) -> None:
    async with db.begin():
        await rollcall.remove(db, customer, member)
        await db.execute(delete(members).filter_by(customer=customer, id=member))


async def main() -> None:
    customer = environ["CUSTOMER"]
    async with AsyncSession(engine) as db:
        match sys.argv[1:]:
            case ["migrate"]:
                await migrate()
            case ["connect", provider]:
                await connect(db, customer, provider)
            case ["catch-up"]:
                await rollcall.catch_up(db, customer, transaction=db.begin)
            case ["remove", member] if member.isdecimal():
                await remove(db, customer, int(member))
            case _:
                sys.exit(__doc__)
    await engine.dispose()


if __name__ == "__main__":
    asyncio.run(main())
