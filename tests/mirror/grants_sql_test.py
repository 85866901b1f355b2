"""The SQL for Java, and that of the guide, keep the mirror's tables private."""
import sys

import pytest

from job import CLIENTS, ROOT, guide_block

sys.path.append(str(ROOT / "tests/clients"))
from grants import (PUBLIC_ROLES, Migrate, assert_private, expose, run_as,  # noqa: E402, F401
                    server, test_an_owner_with_a_public_name_keeps_its_tables,
                    test_new_tables_are_private)

pytestmark = [pytest.mark.slow, pytest.mark.needs("mirror"), pytest.mark.usefixtures("server")]

FILES = {"library": "src/main/resources/rollcall/schema/postgresql.sql",
         "example": "example/src/main/resources/db/migration/V2__rollcall.sql"}


def _psql(role: str, script: str) -> str:
    return run_as(role, "psql", "--no-psqlrc", "--set=ON_ERROR_STOP=1", stdin=script)


@pytest.fixture(params=[*FILES, "guide"])
def migrate(request: pytest.FixtureRequest) -> Migrate:
    if request.param == "guide":
        script = guide_block("-- schema.sql") + guide_block("-- private.sql")
    else:
        script = (ROOT / CLIENTS / "java" / FILES[request.param]).read_text()
    return lambda role: _psql(role, script)


def test_the_guides_statement_revokes_existing_tables() -> None:
    expose(lambda role: _psql(role, guide_block("-- schema.sql")))
    _psql("shop", guide_block("-- private.sql"))
    assert_private(PUBLIC_ROLES)
