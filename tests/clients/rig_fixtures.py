"""The fixtures of the libraries' tests on PostgreSQL. rig.py shows how to use them."""
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

import rig
from company import Company, sql
from postgres import Server, postgres, query
from scim import request as ask_node
from waiting import wait_until


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "application(**options): the options of a file's `app`")


@pytest.fixture(params=["python", "typescript"])
def language(request: pytest.FixtureRequest) -> str:
    return request.param


@pytest.fixture(scope="module")
def database() -> Iterator[Server]:
    """A PostgreSQL that the tests of a file share. It counts the statements of `application`."""
    # Autovacuum would change plans and counts at a moment of its own choice.
    with postgres(autovacuum="off", shared_preload_libraries="pg_stat_statements") as rig.server:
        query("""CREATE ROLE application LOGIN SUPERUSER;
                 CREATE SCHEMA statistics;
                 CREATE EXTENSION pg_stat_statements SCHEMA statistics""")
        yield rig.server


@pytest.fixture(scope="module")
def application_tokens(cluster: Path) -> None:
    """Fills `rig.tokens` with tokens of the file's cluster."""
    for name, role in ("rig", "admin"), ("members", "support"):
        rig.tokens[role] = ask_node("POST", "/tokens", {"name": name, "role": role}).json["token"]


@pytest.fixture(scope="module")
def idle_applications(application_tokens: None,
                      database: Server) -> Iterator[dict[str, rig.Application]]:
    """A process is slow to start, so the tests of a file share one for each language."""
    idle: dict[str, rig.Application] = {}
    yield idle
    for application in idle.values():
        application.stop()


def _empty_tables(database: Server) -> None:
    database.poll(f"SELECT pg_terminate_backend(pid) FROM {rig.BACKENDS}")
    wait_until(lambda: not rig.backends())
    query(rig.TABLES)


@pytest.fixture
def app(request: pytest.FixtureRequest, language: str, database: Server,
        idle_applications: dict[str, rig.Application]) -> Iterator[rig.Application]:
    """An application with empty tables. With `members`, it has a `support` token."""
    rig.language = language
    mark = request.node.get_closest_marker("application")
    options = mark.kwargs if mark else {}
    token = rig.tokens["support" if options.get("members") else "admin"]
    application = idle_applications.pop(language, None) or rig.Application(token=token, **options)
    rig.cleanup.pop_all()  # This process may outlive the test.
    failed_before = request.session.testsfailed
    with ExitStack() as unless_passed:  # A failed test may have left calls under way.
        unless_passed.callback(application.stop)
        _empty_tables(database)
        application.call("migrate")
        if options.get("members"):
            assert ask_node("POST", "/roles", {"name": "baker"}).status in (201, 409)
            sql((rig.HERE / "members.sql").read_text())
        with rig.cleanup:
            yield application
        if request.session.testsfailed == failed_before:
            application.call("failures")
            application.call("close")
            idle_applications[language] = application
            unless_passed.pop_all()


@pytest.fixture
def customer(app: rig.Application) -> rig.Customer:
    """A customer that `app` has connected."""
    return rig.Customer(app)


@pytest.fixture
def company(app: rig.Application) -> Company:
    """A customer of `Members` that is not yet connected."""
    return Company(app)
