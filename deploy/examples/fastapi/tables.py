"""The application's own tables. A member is one person's account at one customer."""

from sqlalchemy import ARRAY, Column, ForeignKey, Integer, MetaData, Table, Text

metadata = MetaData()

members = Table(
    "members",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("customer", Text, nullable=False),
    Column("email", Text),
    Column("roles", ARRAY(Text), nullable=False, server_default="{}"),
)

teams = Table(
    "teams",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("customer", Text, nullable=False, index=True),
    Column("group_id", Text),  # None while the team is closed
    Column("key", Text),
    Column("name", Text),
)

team_members = Table(
    "team_members",
    metadata,
    Column("member", ForeignKey("members.id", ondelete="CASCADE"), primary_key=True),
    Column("team", ForeignKey("teams.id"), primary_key=True),
)

# Warnings for the customer's administrators.
notices = Table(
    "notices",
    metadata,
    Column("customer", Text, primary_key=True),
    Column("kind", Text, primary_key=True),
    Column("message", Text, nullable=False),
)


def include_name(name: str | None, kind: str, parents: object) -> bool:
    """Hides the library's tables from Alembic."""
    return not (kind == "table" and str(name).startswith("rollcall_"))
