"""Tests that `connect` warns of a store or options that do not fit Rollcall."""

import json

import pytest
from login_store import Store, open_database

from rollcall_client import Members
from rollcall_client.testing import FakeServer


class WithRoles(FakeServer):
    """The fake has no shared roles, so this class answers for them."""

    answer: object = [{"name": "admin"}, {"name": "member"}]

    def send(self, method, url, *arguments):
        if url.endswith("/roles"):
            return 200, {}, json.dumps(self.answer).encode()
        return super().send(method, url, *arguments)


@pytest.fixture
def connect(caplog):
    """Connects a customer whose only member has the given role, and returns the log's lines."""

    def logged(role, roles=("admin", "member"), fake=None, store=None, **options):
        fake, store, db, errors = fake or WithRoles(), store or Store(), open_database(), []
        options["failed"] = lambda error, _: errors.append(error)
        members = Members(**fake.options, logins=store, roles=roles, **options)
        members.migrate(db)
        store.add_member(db, "maple", store.add_login(db, "maple", "ann@maple.example", ""), [role])
        db.commit()
        caplog.clear()
        assert members.connect(db, "maple", provider="okta")
        assert errors == []
        assert all(record.levelname == "WARNING" for record in caplog.records)
        return caplog.messages

    return logged


def test_a_correct_integration_logs_nothing(connect):
    assert connect("owner") == []
    assert connect("owner", ["_atlas:editor", "admin", "visitor"]) == []
    assert connect("owner", ["admin", "guest"], public_members=True) == []


def test_each_problem_has_one_warning(connect):
    owner, shared, default = connect(
        "OWNER", ["boss", "admin", "ADMIN", "visitor"], guest="visitor"
    )
    assert owner.startswith("Rollcall: maple: ")
    assert 'returns the roles ["OWNER"]' in owner
    assert (
        """has ["ADMIN", "boss"], but Rollcall's shared roles are ["admin", "member"]""" in shared
    )
    assert 'default role "visitor"' in default


def test_a_contractor_counts_as_a_guest(connect):
    [default] = connect("owner", ["admin", "contractor"])
    assert 'default role "contractor"' in default


def test_the_fake_server_causes_no_warning(connect):
    assert connect("owner", ["boss", "member"], FakeServer()) == []


@pytest.mark.parametrize("answer", [{}, [{}], None])
def test_a_malformed_list_of_roles_skips_only_its_comparison(connect, answer):
    fake = WithRoles()
    fake.answer = answer
    [owner] = connect("admin", ["boss", "member"], fake)
    assert "nobody with the role" in owner
