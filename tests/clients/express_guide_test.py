"""Runs the guide's own test and express_cases.mjs on the guide's store, without Rollcall.
Then strict TypeScript checks all code of the guide, with the types of `pg` and Express."""
import re
import shutil
import subprocess
from contextlib import chdir
from pathlib import Path

import pytest

from packages import install
from postgres import postgres, query

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]

HERE = Path(__file__).resolve().parent
PAGE = (HERE.parents[1] / "docs/guides/express.md").read_text()
STORE = (HERE.parents[1] / "docs/reference/store.md").read_text()
TOOLS = HERE.parents[1] / "deploy/examples/app/node_modules"
# What the reader's application already has. A form's field is any text.
HOST = """
import type { Express, RequestHandler } from 'express';
declare global {
  const app: Express;
  const requireOwner: RequestHandler<{ org: string }, unknown, { provider: string }>;
  namespace Express {
    interface Request { org: { id: number; name: string } }
  }
}"""
# The guide's annotations would hide it if the pool did not give the store's methods their types.
INFERRED = """
import { Members, postgres } from 'rollcall-client';
import { pool } from './db.js';
new Members({
  url: process.env.ROLLCALL_URL,
  token: process.env.ROLLCALL_TOKEN,
  database: postgres(pool),
  roles: ['member'],
  logins: {
    members: async (db, org) => (await db.query('', [org])).rows,
    login: async (db, org, id) => (await db.query('', [id])).rows[0],
    holders: async (db, org, email) => (await db.query('', [email])).rows,
    addLogin: async (db, org, email) => (await db.query('', [email])).rows[0].id,
    setEmail: (db) => db.query(''),
    endCredentials: (db) => db.query(''),
    addMember: (db) => db.query(''),
    setRoles: (db) => db.query(''),
    // @ts-expect-error There is no such method.
    removeMember: (db) => db.missing(),
  },
});"""


@pytest.fixture(scope="module", autouse=True)
def project(tmp_path_factory):
    with chdir(tmp_path_factory.mktemp("project")):
        install("typescript", "new")
        for name, code in re.findall(r"```(?:js|sql)\n\S+ (\S+)\n(.*?)```", PAGE, re.S):
            with Path("new", name).open("a") as file:
                file.write(code)
        Path("new/db.js").write_text("import pg from 'pg'; export const pool = new pg.Pool();")
        shutil.copy(HERE / "express_cases.mjs", "new")
        yield


def test_the_store_passes_its_tests() -> None:
    with postgres():
        query(Path("new/schema.sql").read_text())
        for script in "members.test.js", "express_cases.mjs":
            subprocess.run(["node", script], cwd="new", check=True)
            assert query("SELECT count(*) FROM logins") != [0]


def test_the_types_fit() -> None:
    types = Path("new/node_modules/@types")
    types.mkdir()
    for name in "express", "node", "pg":
        (types / name).symlink_to(TOOLS / "@types" / name)
    Path("new/host.d.ts").write_text(HOST)
    Path("new/inferred.ts").write_text(INFERRED)
    options = "--strict --allowJs --checkJs --noEmit --skipLibCheck --module nodenext".split()
    files = ["host.d.ts", "inferred.ts", "members.js", "members.test.js", "invitations.js",
             "server.js"]
    subprocess.run([TOOLS / ".bin/tsc", *options, *files], cwd="new", check=True)


def test_the_new_column_trusts_only_emails_that_accepted_an_invitation() -> None:
    [migration] = re.findall(r"```sql\n(ALTER .*?)```", STORE, re.S)
    with postgres():
        query("""CREATE TABLE logins (id int, email text);
                 CREATE TABLE invitations (email text, accepted_by int);
                 INSERT INTO logins VALUES (1, 'accepted@a'), (2, 'changed@a'), (3, 'invited@a');
                 INSERT INTO invitations VALUES ('Accepted@a', 1), ('old@a', 2),
                                                ('invited@a', NULL)""")
        query(migration)
        assert query("SELECT email FROM logins WHERE verified") == ["accepted@a"]
