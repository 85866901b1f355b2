"""Tests that `connect` compares the store and the options with Rollcall."""

import json

import pytest
from login_store import Store, open_database

from rollcall_client import ApiError, ConnectRefused, Members, Unavailable
from rollcall_client.testing import FakeServer


class WithRoles(FakeServer):
    """Has two shared roles, and records each request that is no read."""

    def __init__(self, failure=None):
        super().__init__(roles=["admin", "member"])
        self.failure = failure
        self.writes = []

    def send(self, method, url, headers, body, *arguments):
        if self.failure and "/roles/" in url:
            return self.failure, {}, b"{}"
        if method != "GET":
            self.writes.append(json.loads(body))
        return super().send(method, url, headers, body, *arguments)


def connect(fake, roles=("admin", "member"), held="owner", **options):
    """Connects a customer whose only member has the role `held`."""
    store, db = Store(), open_database()
    members = Members(**fake.options, logins=store, roles=roles, timeout=0.1)
    members.migrate(db)
    store.add_member(db, "maple", store.add_login(db, "maple", "ann@maple.example", ""), [held])
    db.commit()
    try:
        assert members.connect(db, "maple", **options)
    except Exception:
        assert fake.writes == []
        assert db.execute("SELECT * FROM rollcall_customers").fetchall() == []
        raise


def test_a_correct_integration_logs_nothing(caplog):
    connect(WithRoles())
    connect(WithRoles(), ["_atlas:editor", "admin", "visitor"])
    assert caplog.messages == []


def test_a_missing_owner_is_logged(caplog):
    connect(WithRoles(), held="OWNER")
    [record] = caplog.records
    assert record.levelname == "WARNING"
    assert record.message.startswith("Rollcall: maple: ")
    assert 'returns the roles ["OWNER"]' in record.message


def test_a_missing_role_is_refused():
    with pytest.raises(ConnectRefused, match="POST /roles") as caught:
        connect(WithRoles(), ["boss", "admin", "ADMIN", "visitor"])
    assert isinstance(caught.value, ValueError)
    assert 'lacks the roles ["ADMIN", "boss"]' in str(caught.value)


@pytest.mark.parametrize("status, error", [(403, ApiError), (500, Unavailable)])
def test_unreadable_roles_fail_the_call(status, error):
    with pytest.raises(error):
        connect(WithRoles(failure=status))


def test_the_fake_server_has_the_roles_without_set_up():
    connect(FakeServer(), ["boss", "member"])


@pytest.mark.parametrize(
    "roles, settings, expected",
    [
        (["admin", "member"], None, "member"),
        (["admin", "visitor"], None, None),
        (["admin", "member"], {"default_role": "admin"}, "admin"),
        (["admin", "member"], {"default_role": None}, None),
    ],
)
def test_the_default_role_is_the_last_if_it_is_shared(roles, settings, expected):
    fake = WithRoles()
    connect(fake, roles, settings=settings)
    assert fake.writes[0]["name"] == "maple"
    assert fake.writes[0].get("default_role") == expected
