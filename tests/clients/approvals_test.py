"""Runs the application of docs/guides/attributes.md."""
import re
from contextlib import closing
from types import SimpleNamespace

import pytest

from company import Company, sql
from harness import down
from rig import DEPLOY, only_in, tokens
from scim import ENTERPRISE, FRONT, same
from web import PATIENCE_S

GUIDE = (DEPLOY.parent / "docs/guides/attributes.md").read_text()
BLOCKS = dict(re.findall(r"```(\w+)\n(.*?)\n```", GUIDE, re.S))

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.application(members=True),
    pytest.mark.cluster(ROLLCALL_ATTRIBUTES=BLOCKS["ini"].removeprefix("ROLLCALL_ATTRIBUTES=")),
]


@pytest.fixture
def guide(app, monkeypatch):
    """The job and the requests use different connections, so the job must commit."""
    import psycopg2  # pytest also imports this module on machines that lack the driver.
    monkeypatch.syspath_prepend(DEPLOY.parent / "app/clients/python")
    from rollcall_client import LoginRow, Members
    from small_store import ROLES, SmallStore

    class Store(SmallStore):
        def members(self, db, org, ids):
            rows = sql("SELECT id, email FROM members, logins WHERE id = login AND org = %s", org)
            return [LoginRow(id, email, None, True, False, {org: ROLES}) for id, email in rows]

    def copy(timeout=PATIENCE_S):
        members = Members(f"http://127.0.0.1:{FRONT}", tokens["support"], timeout=timeout,
                          logins=Store(read=lambda db: []), roles=ROLES)
        with closing(psycopg2.connect("dbname=postgres")) as own:
            code["copy_profiles"](own, members)

    code = {}
    exec(BLOCKS["python"], code)
    sql(BLOCKS["sql"])
    with closing(psycopg2.connect("dbname=postgres")) as db:
        yield SimpleNamespace(copy=copy, approval=lambda *ids: code["approval_of"](db, *ids))


def _staff(company):
    company.begin("bob")
    for person in "ann", "cy":
        company.assign(person, **{ENTERPRISE: {"costCenter": "4711", "manager": "key-bob"}})
    company.deliver()
    return [int(company.login(one)) for one in ("ann", "bob", "cy")]


@only_in("python")
def test_the_guide_finds_the_cost_center_and_the_manager(company, guide, caplog):
    """The copy clears what the result omits, and routes an approval with Rollcall stopped."""
    other = Company(company.app)
    company.name, company.root = "42", "/directories/42"
    ann, bob, cy = _staff(company)
    _staff(other)
    guide.copy()
    same([guide.approval(42, cy), guide.approval(other.name, ann)], [("4711", bob)] * 2)

    company.expel("cy")
    other.call("disconnect")
    guide.copy()
    same([guide.approval(42, cy), guide.approval(other.name, ann)], [(None, None)] * 2)

    down()
    guide.copy(timeout=0.2)
    assert "The profiles of 42 stay as they are." in caplog.text
    same(guide.approval(42, ann), ("4711", bob))
    company.expel("bob")
    same(guide.approval(42, ann), ("4711", None))
