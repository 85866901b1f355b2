"""The application's database, and what its users and staff do there without the mirror."""
import getpass
import os
import shutil
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from job import ROOT, guide_block
from waiting import wait_until

sys.path.append(str(ROOT / "tests/clients"))
from postgres import postgres  # noqa: E402

SCHEMA = """
    CREATE TABLE logins (id serial PRIMARY KEY, email varchar(255) UNIQUE, name text,
                         verified boolean);
    CREATE TABLE memberships (id serial PRIMARY KEY, org varchar(63), login_id integer, role text,
                              UNIQUE (login_id, org));
    CREATE TABLE domains (domain varchar(255) PRIMARY KEY, org varchar(63));
"""


class Shop:
    TABLES = ["logins", "memberships", "rollcall_directories", "rollcall_links"]

    def __init__(self, connection, schema, set_next_login):
        self.connection = connection
        self.set_next_login = set_next_login
        for statement in schema.split(";")[:-1]:
            self.sql(statement)

    def sql(self, statement, *values):
        with self.connection.cursor() as cursor:
            cursor.execute(statement, values or None)
            return cursor.description and list(cursor.fetchall())

    def add_customer(self, org, domain):
        self.sql("INSERT INTO domains VALUES (%s, %s)", domain, org)

    def login(self, email):
        found = self.sql("SELECT id FROM logins WHERE email = %s", email)
        return str(found[0][0]) if found else None

    def sign_up(self, email, verified=True):
        if not self.login(email):
            self.sql("INSERT INTO logins (email, verified) VALUES (%s, %s)", email, verified)
        return self.login(email)

    def invite(self, org, login, role):
        self.expel(org, login)
        self.sql("INSERT INTO memberships (org, login_id, role) VALUES (%s, %s, %s)",
                 org, login, role)

    def expel(self, org, login):
        self.sql("DELETE FROM memberships WHERE org = %s AND login_id = %s", org, login)

    def set_email(self, login, email):
        self.sql("UPDATE logins SET email = %s WHERE id = %s", email, login)

    def delete_login(self, login):
        self.sql("DELETE FROM logins WHERE id = %s", login)

    def members(self, org):
        return self.sql("""SELECT email, login_id, role FROM memberships
                           LEFT JOIN logins ON logins.id = login_id WHERE org = %s""", org)

    @contextmanager
    def set_back(self):
        """Afterwards the database is as before, and gives out the same ids of logins again."""
        next_login = int(self.sign_up("last@backup.example")) + 1
        for table in self.TABLES:
            self.sql(f"CREATE TABLE saved_{table} AS SELECT * FROM {table}")
        yield
        for table in self.TABLES:
            self.sql(f"DELETE FROM {table}")
            self.sql(f"INSERT INTO {table} SELECT * FROM saved_{table}")
        self.sql(self.set_next_login, next_login)


@contextmanager
def on_postgresql():
    with postgres() as server:
        yield Shop(server.monitor, SCHEMA + guide_block("-- schema.sql"),
                   "ALTER SEQUENCE logins_id_seq RESTART %s")


@contextmanager
def on_mariadb():
    """The server has Debian's default collation, which ignores case."""
    import pymysql  # pytest also imports this module on machines that lack the driver.
    with TemporaryDirectory(prefix="rollcall-mariadb-", dir="/tmp") as folder:
        socket = os.environ["MARIADB_SOCKET"] = f"{folder}/socket"
        log = Path(folder, "error.log")
        log.touch()
        server = subprocess.Popen([
            shutil.which("mariadbd") or "/usr/sbin/mariadbd", "--no-defaults", "--skip-networking",
            "--skip-grant-tables", "--innodb-flush-log-at-trx-commit=0", f"--log-error={log}",
            "--table-open-cache=100",
            f"--datadir={folder}", f"--socket={socket}", f"--user={getpass.getuser()}"])
        try:
            wait_until(lambda: "ready for connections" in log.read_text() or server.poll())
            assert server.poll() is None, log.read_text()
            schema = "CREATE DATABASE shop COLLATE utf8mb4_general_ci; USE shop;" + SCHEMA
            yield Shop(pymysql.connect(unix_socket=socket, autocommit=True),
                       schema + guide_block("-- schema.sql") + guide_block("-- mariadb.sql"),
                       "ALTER TABLE logins AUTO_INCREMENT = %s")
        finally:
            server.kill()
            server.wait()


DATABASES = {"postgresql": on_postgresql, "mariadb": on_mariadb}
