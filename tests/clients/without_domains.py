"""released_server_test.py runs this case against a server that verifies no domains."""
import pytest

from scim import request, same

pytestmark = [
    pytest.mark.group("database/without_domains_in_{language}"),
    pytest.mark.needs("clients"),
    pytest.mark.application(members=True, domains=True),
]


def test_connect_refuses_the_option_and_writes_nothing(app, company):
    assert "Upgrade the cluster" in app.fails("connect", company.name, provider="okta").message
    same([company.library_rows(), request("GET", company.root).status], [[], 404])
