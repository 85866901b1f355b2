"""A PostgreSQL of the test's own, which listens only on a socket in a temporary folder."""
import os
import shutil
import signal
import subprocess
import zlib
from contextlib import closing, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

from waiting import wait_until

BUILD = Path(__file__).resolve().parents[2] / "build"


def _connect():
    import psycopg2  # pytest also imports this module on machines that lack the driver.
    return psycopg2.connect("")


class Server:
    def __init__(self, folder, settings):
        found = Path("/usr/lib/postgresql").glob("*/bin/initdb")
        initdb = max(found, default=shutil.which("initdb"))
        user = "nobody" if os.getuid() == 0 else None  # PostgreSQL refuses to run as root.
        if user:
            shutil.chown(folder, user)
        self.programs = Path(initdb).resolve().parent
        self.options = {"user": user, "cwd": folder, "stdout": subprocess.DEVNULL}
        self.arguments = ["-F", "-h", "", "-k", folder, "--log_min_messages=panic"]
        self.arguments += [f"--{name}={value}" for name, value in settings.items()]
        self._create(Path(folder))

    def _create(self, folder):
        """Unpacks what `initdb` made for an earlier test, because that is much faster."""
        initdb = self.programs / "initdb"
        command = [initdb, "-Upostgres", "-Atrust", "-EUTF8", "--no-locale", "--no-sync"]
        inputs = repr([command, initdb.stat().st_mtime_ns, os.environ.get("TZ")])
        template = BUILD / f"postgres-{zlib.crc32(inputs.encode()):08x}.tar"
        if template.exists():
            with template.open("rb") as archive:  # The server's user may not reach build/.
                subprocess.run(["tar", "-xf", "-"], stdin=archive, check=True, **self.options)
            return
        subprocess.run(command, check=True, **self.options)
        BUILD.mkdir(exist_ok=True)
        draft = BUILD / f"{folder.name}.tar"
        subprocess.run(["tar", "-cf", draft, "."], cwd=folder, check=True)
        draft.replace(template)  # A parallel group finds a whole template, or none.

    def start(self):
        command = [self.programs / "postgres", *self.arguments]
        self.process = subprocess.Popen(command, **self.options)
        wait_until(lambda: subprocess.call([self.programs / "pg_isready", "-q"]) == 0)
        self.monitor = _connect()
        self.monitor.autocommit = True

    def poll(self, sql):
        """Works like `query`, but saves the cost of a new connection."""
        with self.monitor.cursor() as cursor:
            cursor.execute(sql)
            return [row[0] for row in cursor]

    def stop(self):
        self.process.send_signal(signal.SIGINT)
        self.process.wait()

    def restart(self):
        self.stop()
        self.start()


@contextmanager
def postgres(**settings):
    """Points the variables of libpq at the server, and yields it."""
    with TemporaryDirectory(prefix="rollcall-pg-", dir="/tmp") as folder:
        for name in [name for name in os.environ if name.startswith("PG")]:
            del os.environ[name]
        os.environ.update(PGHOST=folder, PGDATA=folder, PGUSER="postgres")
        server = Server(folder, settings)
        try:
            server.start()
            yield server
        finally:
            server.stop()


@contextmanager
def pgbouncer():
    """Meanwhile, the variables of libpq point at a pooler whose clients share one session."""
    folder = Path(os.environ["PGHOST"])
    settings = folder / "pgbouncer.ini"
    settings.write_text("\n".join([
        "[databases]", f"postgres = host={folder} user=application",
        "[pgbouncer]", f"unix_socket_dir = {folder}", "listen_port = 6432", "auth_type = any",
        "pool_mode = transaction", "default_pool_size = 1"]))
    program = shutil.which("pgbouncer") or "/usr/sbin/pgbouncer"
    user = "nobody" if os.getuid() == 0 else None
    with subprocess.Popen([program, "--quiet", settings], user=user) as pooler:
        try:
            wait_until((folder / ".s.PGSQL.6432").exists)
            with patch.dict(os.environ, PGPORT="6432"):
                yield
        finally:
            pooler.kill()


def query(sql, *values):
    """Returns the first column of each row."""
    with closing(_connect()) as db, db, db.cursor() as cursor:
        cursor.execute(sql, values or None)
        return cursor.description and [row[0] for row in cursor]
