"""Runs the cases of recipe_test.py with the guide's statements for MariaDB."""

import getpass
import os
import subprocess
from pathlib import Path

from life import Stage
from recipe_test import code_of, run_cases
from scim import wait_until


def execute(dsn: str, sql: str) -> subprocess.CompletedProcess[str]:
    command = ["php", "-r", "(new PDO($argv[1]))->exec($argv[2]);", "--", dsn, sql]
    return subprocess.run(command, capture_output=True, text=True)


def start_mariadb(stage: Stage) -> str:
    """Starts a server that listens only on a socket in the test's folder, and returns its DSN."""
    data = stage.folder / "mariadb"
    data.mkdir()
    command = ["mariadbd", "--no-defaults", "--skip-networking", "--skip-grant-tables"]
    command += [f"--datadir={data}", f"--socket={data}/socket", f"--user={getpass.getuser()}"]
    environment = {"PATH": os.environ["PATH"] + ":/usr/sbin"}
    server = subprocess.Popen(command, env=environment, stderr=stage.log)
    stage.cleanup.enter_context(server)
    stage.cleanup.callback(server.kill)
    dsn = f"mysql:unix_socket={data}/socket;charset=utf8mb4"

    def has_database() -> bool:
        assert server.poll() is None, stage.logged()
        return execute(dsn, "CREATE DATABASE app CHARACTER SET utf8mb4").returncode == 0

    wait_until(has_database)
    return dsn + ";dbname=app"


def use_mariadb(stage: Stage) -> str:
    dsn = start_mariadb(stage)
    created = execute(dsn, code_of("sql")[1])
    assert created.returncode == 0, created
    recipe, ending = code_of("php")
    Path("access.php").write_text(recipe[: recipe.index("$save =")] + ending + "}")
    return dsn


run_cases(use_mariadb)
