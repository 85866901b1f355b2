"""Tests that each exported name can still be imported from the module where it was released.

Applications depend on those paths, because editors auto-import a name from its defining module.
"""
from importlib import import_module

import pytest

import rollcall_client
import rollcall_client.testing

#: The modules that define the exported names in release 0.10.0.
RELEASED = {
    "aio": ["AsyncMembers", "AsyncRollcall"],
    "claims": ["from_broker", "from_polis", "from_saml"],
    "client": ["Rollcall"],
    "errors": ["ApiError", "BadSignature", "Refused", "Unavailable"],
    "members.members": ["Members"],
    "members.rows": ["Row"],
    "members.status": ["MembersStatus", "Waiting"],
    "options": ["Group"],
    "rules.records": ["Account"],
    "storage.schema": ["POSTGRES_SCHEMA", "PROVISION_SCHEMA", "SCHEMA"],
    "testing.customer": ["FakeCustomer", "FakeGroup", "FakePerson"],
    "testing.server": ["FakeServer"],
    "transport": ["HttpTransport", "Transport"],
}


@pytest.mark.parametrize("path", RELEASED)
def test_a_released_module_keeps_its_exported_names(path: str) -> None:
    module = import_module(f"rollcall_client.{path}")
    package = rollcall_client.testing if path.startswith("testing.") else rollcall_client
    for name in RELEASED[path]:
        assert getattr(module, name) is getattr(package, name)
