"""The fixtures of the sources' tests. A file may bring its own `server`, `world` or customer."""
import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from file_customer import FileCustomer
from ldap_customer import Customer
from ldap_servers import Server, Slapd
from world import World


@pytest.fixture(scope="module")
def world(cluster: Path) -> World:
    return World(os.environ["P"], cluster)


@pytest.fixture(scope="module")
def server() -> Iterator[Slapd]:
    with Slapd() as slapd:
        yield slapd


@pytest.fixture
def c(world: World, server: Slapd) -> Customer:
    server.restart()  # An earlier test may have stopped it, or changed its settings.
    return Customer(world, server)


@pytest.fixture
def s(c: Customer) -> Server:
    """The LDAP server, whose new entries go into the customer's unit."""
    return c.server


@pytest.fixture
def fir(cluster: Path) -> FileCustomer:
    """A new customer who sends files."""
    return FileCustomer()
