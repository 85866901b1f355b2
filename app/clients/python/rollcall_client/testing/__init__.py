"""A fake of Rollcall's server for an application's unit tests, and a test of its `LoginStore`.

See deploy/examples/app/README.md.
"""

from .customer import FakeCustomer, FakeGroup, FakePerson
from .logins import check_logins, check_logins_async
from .server import FakeServer

__all__ = [
    "FakeCustomer",
    "FakeGroup",
    "FakePerson",
    "FakeServer",
    "check_logins",
    "check_logins_async",
]
