"""The library's tables.

`data` is the whole record as JSON, and the other columns are for lookups.
"""

from typing import NamedTuple

INDEXED = ("user_id", "entered_key", "user_key", "subject", "address")


class Part(NamedTuple):
    """A table or an index, and the statement that creates it."""

    name: str
    create: str


def _table(name: str, *columns: str) -> Part:
    return Part(name, f"CREATE TABLE IF NOT EXISTS {name} ({', '.join(columns)})")


def _index(name: str, definition: str) -> Part:
    return Part(name, f"CREATE INDEX IF NOT EXISTS {name} ON {definition}")


TABLES = [
    _table("rollcall_customers", "name TEXT PRIMARY KEY", "data TEXT NOT NULL"),
    _table(
        "rollcall_accounts",
        "customer TEXT",
        "id TEXT",
        *(f"{column} TEXT" for column in INDEXED),
        "data TEXT NOT NULL",
        "PRIMARY KEY (customer, id)",
    ),
]

#: The indexes are partial, so that PostgreSQL can use each one only for lookups of its own column.
#: The planner expects one row for a new customer, and would otherwise choose any index that starts
#: with `customer`.
INDEXES = [
    _index(f"rollcall_by_{name}", f"rollcall_accounts (customer, {name}) WHERE {name} IS NOT NULL")
    for name in INDEXED
]

#: Casts the column `data` to `jsonb`. The cast would fail on an escaped NUL, so `replace` first
#: turns each Unicode escape into harmless text.
RECORD = r"CAST(replace(data, '\u', '\t') AS jsonb)"

#: An SQL condition for the few accounts that store the id of a user to whom they are not linked.
#: `former_ids` lists users who were linked earlier. `namesake` is a user with the same email as a
#: guest account.
REMEMBERS_USERS = f"({RECORD} -> 'former_ids' <> '[]' OR {RECORD} ->> 'namesake' IS NOT NULL)"

#: When a user is erased, this PostgreSQL index finds the accounts that still refer to the user.
ERASURE_INDEX = _index(
    "rollcall_by_former_user",
    f"rollcall_accounts USING gin ({RECORD} jsonb_path_ops) WITH (fastupdate = off) "
    f"WHERE {REMEMBERS_USERS}",
)

#: The tables for the local copy of each directory's users and groups. Each query fits only one
#: index, so the planner cannot choose a wrong index for a customer that has no statistics yet.
COPY = [
    _table(
        "rollcall_items",
        "customer TEXT",
        "kind TEXT",
        "id TEXT",
        "data TEXT NOT NULL",
        "PRIMARY KEY (customer, kind, id)",
    ),
    _table(
        "rollcall_memberships",
        "customer TEXT",
        "group_id TEXT",
        "member_id TEXT",
        "stamp BIGINT NOT NULL",
        "PRIMARY KEY (member_id, customer, group_id)",
    ),
    _index(
        "rollcall_by_group",
        "rollcall_memberships (customer, group_id, member_id) WHERE group_id IS NOT NULL",
    ),
]

#: Returns a REVOKE for each table that is granted to `anon` or `authenticated`. Supabase grants new
#: tables to these roles, and its public API then serves their emails and tickets. An owner keeps
#: its privileges, because the application itself may have one of these names.
REVOCATIONS = """
    SELECT concat('REVOKE ALL ON ', relname, ' FROM ', string_agg(DISTINCT CAST(rolname AS TEXT),
      ', '), ' CASCADE') AS revocation
    FROM pg_class
    JOIN pg_namespace ON pg_namespace.oid = relnamespace AND nspname = current_schema()
    LEFT JOIN pg_attribute ON attrelid = pg_class.oid AND attacl IS NOT NULL
    CROSS JOIN aclexplode(relacl || attacl)
    JOIN pg_roles ON pg_roles.oid = grantee AND grantee <> relowner
    WHERE rolname IN ('anon', 'authenticated') AND relname IN
      ('rollcall_customers', 'rollcall_accounts', 'rollcall_items', 'rollcall_memberships')
    GROUP BY relname ORDER BY relname"""

#: Runs the `REVOCATIONS`. The exported statements serve both databases, so this one hides from
#: SQLite. Comments nest only in PostgreSQL, which therefore sees just the DO. SQLite sees a pragma
#: without effect, and takes the rest of that line as a comment.
_REVOKE = (
    "/* /* */ PRAGMA no_effect -- */ DO $$ DECLARE command text; BEGIN "
    f"FOR command IN {' '.join(REVOCATIONS.split())} LOOP EXECUTE command; END LOOP; END $$\n"
    "/* The line above keeps the tables private in PostgreSQL, and does nothing in SQLite. */"
)

#: The statements that create the customer and account tables, if you run your own migrations.
SCHEMA = [*(part.create for part in TABLES + INDEXES), _REVOKE]

#: Further statements for PostgreSQL. They create an index, without which erasing a user scans all
#: of the customer's accounts.
POSTGRES_SCHEMA = [ERASURE_INDEX.create, _REVOKE]

#: The statements that create the extra tables for the options `provision`, `group` and `profile`.
PROVISION_SCHEMA = [*(part.create for part in COPY), _REVOKE]
