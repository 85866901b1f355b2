"""Cases for all six clients: their tables are not granted to the roles of Supabase's public API.

A file of tests imports the cases that apply, and has the fixture `migrate`. That function creates
the tables as the role that it is given, and returns what the program has printed.
"""
import os
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from postgres import Server, postgres, query
from waiting import wait_until

Migrate = Callable[[str], str]
PUBLIC_ROLES = ["anon", "authenticated"]
#: The application's own table has the clients' prefix, but must keep its grants.
OWN_TABLE = "rollcall_notes"
RELATIONS = "pg_class WHERE relname ~ '^rollcall_' AND relkind IN ('r', 'S')"


def run_as(role: str, *command: object, stdin: str = "") -> str:
    variables = {"PGUSER": role, "PGDATABASE": "postgres", "MIRROR_DATABASE": "postgresql"}
    done = subprocess.run(command, env=os.environ | variables, input=stdin, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == 0, done.stdout
    return done.stdout


@pytest.fixture(scope="module")
def server() -> Iterator[Server]:
    with postgres() as started:
        yield started


def host(roles: list[str], schema: str = "public") -> None:
    """Empties the database, and grants each new table and sequence as Supabase does."""
    statements = ['DROP SCHEMA IF EXISTS public, "My shop" CASCADE']
    for role in query("SELECT rolname FROM pg_roles WHERE rolname !~ '^(pg_|postgres)'"):
        statements.append(f"DROP OWNED BY {role}; DROP ROLE {role}")
    statements.append(f'CREATE SCHEMA "{schema}"; GRANT ALL ON SCHEMA "{schema}" TO PUBLIC')
    for role in "shop", "stranger", "service_role", *roles:
        statements.append(f'CREATE ROLE {role} LOGIN')
        statements.append(f'ALTER ROLE {role} SET search_path = "{schema}"')
    for kind in "TABLES", "SEQUENCES":
        statements.append(f"""ALTER DEFAULT PRIVILEGES FOR ROLE shop IN SCHEMA "{schema}"
                              GRANT ALL ON {kind} TO {', '.join(["service_role", *roles])}""")
    statements.append(f'SET ROLE shop; CREATE TABLE "{schema}".{OWN_TABLE} ()')
    query(";".join(statements))


def open_to(role: str) -> list[str]:
    """Returns the tables and sequences that this role may read, in whole or in part."""
    return query(f"""SELECT relname FROM {RELATIONS}
                     AND has_any_column_privilege(%s, oid, 'SELECT') ORDER BY 1""", role)


def assert_private(roles: list[str]) -> None:
    everything = query(f"SELECT relname FROM {RELATIONS} ORDER BY 1")
    assert len(everything) >= 3
    assert open_to("shop") == open_to("service_role") == everything
    for role in roles:
        assert open_to(role) == [OWN_TABLE]
    granted = query(f"SELECT relname FROM {RELATIONS} AND relacl::text ~ 'anon|authenticated'")
    assert granted == ([OWN_TABLE] if roles else [])


def expose(migrate: Migrate) -> None:
    """Leaves the tables as releases before 0.15.0 did."""
    host(PUBLIC_ROLES)
    migrate("shop")
    for kind in "TABLES", "SEQUENCES":
        query(f"GRANT ALL ON ALL {kind} IN SCHEMA public TO anon, authenticated")


@pytest.mark.parametrize("roles, schema", [(PUBLIC_ROLES, "public"), ([], "public"),
                                           (["authenticated"], "My shop")])
def test_new_tables_are_private(migrate: Migrate, roles: list[str], schema: str) -> None:
    host(roles, schema)
    assert "REVOKE" not in migrate("shop")
    assert_private(roles)


def test_existing_tables_become_private(migrate: Migrate) -> None:
    expose(migrate)
    [table] = query(f"SELECT relname FROM {RELATIONS} AND relname ~ 'accounts$|links$'")
    query(f"REVOKE ALL ON {table} FROM anon; GRANT SELECT (customer) ON {table} TO anon")
    assert "REVOKE" not in migrate("shop")
    assert_private(PUBLIC_ROLES)
    versions = f"SELECT xmin::text FROM {RELATIONS} ORDER BY relname"
    before = query(versions)
    migrate("shop")
    assert query(versions) == before  # Even a REVOKE without effect would write these rows.


def test_a_role_that_owns_no_table_is_told_what_to_run(migrate: Migrate) -> None:
    """PostgreSQL refuses the stranger's REVOKE, and ignores that of a role with privileges."""
    expose(migrate)
    for role in "stranger", "service_role":
        output = migrate(role)
        assert "could not revoke" in output
    query(output.partition("owner, run: ")[2].splitlines()[0])
    assert_private(PUBLIC_ROLES)
    assert "REVOKE" not in migrate("stranger")


def test_an_owner_with_a_public_name_keeps_its_tables(migrate: Migrate) -> None:
    host(PUBLIC_ROLES)
    query("ALTER DEFAULT PRIVILEGES FOR ROLE authenticated GRANT ALL ON TABLES TO anon")
    assert "REVOKE" not in migrate("authenticated")
    assert open_to("anon") == [OWN_TABLE]
    assert open_to("authenticated") == query(f"SELECT relname FROM {RELATIONS} ORDER BY 1")


def test_processes_may_revoke_at_once(migrate: Migrate, server: Server) -> None:
    """A lock on the catalogue holds each process back until all have seen the grants."""
    expose(migrate)
    with ThreadPoolExecutor() as threads, server.monitor.cursor() as cursor:
        cursor.execute("BEGIN; LOCK pg_class IN SHARE MODE")
        try:
            runs = [threads.submit(migrate, "shop") for _ in range(2)]
            wait_until(lambda: len(server.poll("SELECT pid FROM pg_locks WHERE NOT granted")) == 2
                       or any(run.done() for run in runs))
        finally:
            cursor.execute("COMMIT")
        assert not any("REVOKE" in run.result() for run in runs)
    assert_private(PUBLIC_ROLES)
