"""Runs the cases of SQLAlchemy that need more than the packages of `make test`."""
import pytest

from places import CONDA_PYTHON, DEBIAN_PYTHON


def test_debians_sqlalchemy_with_asyncio(run_with) -> None:
    run_with(DEBIAN_PYTHON, "sqlalchemy_test.py", SQLALCHEMY="async")


@pytest.mark.parametrize("mode", ["sync", "async"])
def test_sqlalchemy_2(run_with, mode: str) -> None:
    run_with(CONDA_PYTHON, "sqlalchemy_test.py", SQLALCHEMY=mode)


def test_sqlalchemy_2_survives_failures(run_with) -> None:
    run_with(CONDA_PYTHON, "drivers_test.py", DRIVERS="sqlalchemy asyncpg")
