"""The migrations of Go, Rails and Laravel keep the mirror's tables private."""
import json
import sys

import pytest

from job import CLIENTS, JOBS, ROOT, build

sys.path.append(str(ROOT / "tests/clients"))
from grants import *  # noqa: E402, F401, F403
from grants import Migrate, run_as  # noqa: E402

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language", ["go", "ruby", "php"], scope="module"),
    pytest.mark.usefixtures("server"),
]

#: Both frameworks run a migration in a transaction.
RAILS = "ActiveRecord::Base.transaction { CreateRollcallTables.new.up }"
LARAVEL = """
    require 'Illuminate/autoload.php';
    $manager = new Illuminate\\Database\\Capsule\\Manager();
    $manager->addConnection(['driver' => 'pgsql', 'database' => 'postgres']);
    $db = $manager->getConnection();
    Illuminate\\Support\\Facades\\Facade::setFacadeApplication(
        ['db' => $manager->getDatabaseManager(), 'db.schema' => $db->getSchemaBuilder()]);
    $db->transaction(fn () => (require $argv[1])->up());"""


@pytest.fixture(scope="module")
def migrate(language: str, tmp_path_factory: pytest.TempPathFactory) -> Migrate:
    package = ROOT / CLIENTS / language
    if language == "ruby":
        template = package / "lib/generators/rollcall/templates/create_rollcall_tables.rb"
        files = [f"-r{ROOT / JOBS / 'database.rb'}", f"-r{template}"]
        return lambda role: run_as(role, "ruby", *files, "-e", RAILS)
    if language == "php":
        migration = package / "laravel/create_rollcall_tables.php"
        return lambda role: run_as(role, "php", "-r", LARAVEL, migration)
    command = build(language, tmp_path_factory.mktemp(language))

    def in_go(role: str) -> str:
        call = {"call": "migrate", "url": "http://127.0.0.1", "token": "t", "timeout": 300}
        output = run_as(role, *command, stdin=json.dumps(call))
        assert "result" in json.loads(output.splitlines()[-1]), output
        return output

    return in_go
