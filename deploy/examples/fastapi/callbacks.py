"""Copies accounts, groups and warnings into the application's tables."""

import logging

from rollcall_client import Account, Group
from sqlalchemy import delete, exists, insert, literal, select, update
from sqlalchemy.ext.asyncio import AsyncSession

from tables import members, notices, team_members, teams

logger = logging.getLogger(__name__)


async def create(db: AsyncSession, account: Account) -> str:
    new = insert(members).values(customer=account.customer)
    return str(await db.scalar(new.returning(members.c.id)))


async def changed(db: AsyncSession, account: Account) -> None:
    member = int(account.id)
    change = update(members).filter_by(id=member).values(email=account.email)
    if account.roles is not None:  # It is None until the customer's roles apply.
        change = change.values(roles=account.roles)
    await db.execute(change)

    joined = select(literal(member), teams.c.id).where(
        teams.c.customer == account.customer, teams.c.group_id.in_(account.groups)
    )
    # The application's own teams and closed teams have no group, and keep their members.
    has_group = exists().where(teams.c.id == team_members.c.team, teams.c.group_id.is_not(None))
    await db.execute(delete(team_members).filter_by(member=member).where(has_group))
    await db.execute(insert(team_members).from_select(["member", "team"], joined))


async def save_team(db: AsyncSession, group: Group) -> None:
    known = select(teams.c.id).filter_by(customer=group.customer)
    team = await db.scalar(known.filter_by(group_id=group.id))
    if not team and group.key:  # A group that is sent again reopens its team.
        team = await db.scalar(known.filter_by(group_id=None, key=group.key))
        if team and group.open:  # `changed` adds the group's members.
            await db.execute(delete(team_members).filter_by(team=team))

    values = {"group_id": group.id if group.open else None, "key": group.key, "name": group.name}
    if team:
        await db.execute(update(teams).filter_by(id=team).values(values))
    else:
        await db.execute(insert(teams).values(customer=group.customer, **values))


async def warning(db: AsyncSession, customer: str, kind: str, message: str | None) -> None:
    await db.execute(delete(notices).filter_by(customer=customer, kind=kind))
    if message:
        await db.execute(insert(notices).values(customer=customer, kind=kind, message=message))


def failed(error: Exception, subject: Account | Group) -> None:
    logger.error("A callback failed: %s %s", subject.customer, subject.id, exc_info=error)
