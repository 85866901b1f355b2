"""The libraries' tables are private, whether `migrate`, Django or the exported SQL creates them."""
import json
import sqlite3
import sys
from contextlib import closing
from pathlib import Path

import pytest

from grants import *  # noqa: F401, F403
from grants import PUBLIC_ROLES, Migrate, assert_private, host, run_as
from postgres import query

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.usefixtures("server")]

ROOT = Path(__file__).resolve().parents[2]
PYTHON = f"""
import json, sys
sys.path.insert(0, {json.dumps(str(ROOT / "app/clients/python"))})
import rollcall_client as library
"""
NODE = f"""
const library = await import({json.dumps(
    (ROOT / "deploy/examples/app/dist/rollcall-client/index.js").as_uri())});
const {{ createRequire }} = await import('node:module');
const pg = createRequire({json.dumps(__file__)})('pg');
"""
MIGRATE = {
    "python": """
import psycopg2
with psycopg2.connect("") as db:
    library.Rollcall("http://127.0.0.1", "t", create=None, group=print).migrate(db)""",
    "typescript": """
const pool = new pg.Pool();
const options = { url: 'http://127.0.0.1', token: 't', database: library.postgres(pool) };
await new library.Rollcall({ ...options, group() {} }).migrate();
await pool.end();"""}
EXPORTS = {
    "python": "print(json.dumps({name: getattr(library, name) for name in library.__all__"
              " if name.endswith('SCHEMA')}))",
    "typescript": "console.log(JSON.stringify(library));"}
DJANGO = """
import django
from django.conf import settings
from django.core.management import call_command
settings.configure(INSTALLED_APPS=["rollcall_client.django"], DATABASES={
    "default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}})
django.setup()
call_command("migrate", %s)"""


def _run(language: str, role: str, code: str) -> str:
    if language == "python":
        return run_as(role, sys.executable, "-c", PYTHON + code)
    return run_as(role, "node", "--input-type=module", "-e", NODE + code)


@pytest.fixture
def migrate(language: str) -> Migrate:
    return lambda role: _run(language, role, MIGRATE[language])


def test_each_exported_list_leaves_its_tables_private(language: str) -> None:
    exports = json.loads(_run(language, "postgres", EXPORTS[language]))
    for roles in PUBLIC_ROLES, ["anon"], []:
        host(roles)
        for name in "SCHEMA", "POSTGRES_SCHEMA", "PROVISION_SCHEMA":
            query("SET ROLE shop;" + ";".join(exports[name]))
            assert_private(roles)

    statements = exports["SCHEMA"] + exports["PROVISION_SCHEMA"]
    with closing(sqlite3.connect(":memory:")) as db:
        db.executescript(";".join(statements))
        assert db.execute("SELECT * FROM rollcall_items").fetchall() == []
        for statement in statements:
            assert db.execute(statement).fetchall() == []


@pytest.mark.parametrize("language", ["python"])
def test_django_revokes_new_and_existing_tables(language: str) -> None:
    host(PUBLIC_ROLES)
    _run(language, "shop", DJANGO % '"rollcall_client", "0001"')
    assert_private(PUBLIC_ROLES)
    query("GRANT ALL ON ALL TABLES IN SCHEMA public TO anon, authenticated")
    assert "0002_private_tables... OK" in _run(language, "shop", DJANGO % "")
    assert_private(PUBLIC_ROLES)
