"""An application changes from the three callbacks of 0.14.0 to a store, and keeps its tables.

The callbacks, and the host that passes them, are those of that release's own tests.
"""
import re
import sys
from contextlib import chdir

import pytest

from company import Company, sql
from needs import LAST_RELEASE
from packages import ROOT, install, tree_of
from rig import Application, tokens
from scim import same

pytestmark = [pytest.mark.needs("clients", "last_release"), pytest.mark.application(members=True)]

OLD_TESTS = tree_of(LAST_RELEASE) / "tests/clients"


@pytest.fixture
def old(app, language, tmp_path, monkeypatch) -> Application:
    """It has neither `domains` nor `report`, which were off by default."""
    callbacks = r"CREATE FUNCTION on_(?:list|create|changed)\b.*?END \$\$;"
    sql("".join(re.findall(callbacks, (OLD_TESTS / "members.sql").read_text(), re.S)))
    if language == "python":
        library = tree_of(LAST_RELEASE) / "app/clients/python"
        host = [sys.executable, OLD_TESTS / "rig_host.py", library]
    else:
        with chdir(tmp_path):
            install(language, "old", LAST_RELEASE)
        monkeypatch.setenv("NODE_PATH", str(ROOT / "tests/node_modules"))
        library = tmp_path / "old/node_modules/rollcall-client/dist/index.js"
        host = ["node", OLD_TESTS / "rig_host.mjs", library]
    return Application(host=host, members=True, token=tokens["support"], roles=None)


def test_a_live_customer_keeps_its_members_and_gets_the_rules_of_the_store(app, old):
    company = Company(old, domain=None)
    company.invite("owner", "owner")
    company.invite("unverified", verified=False)
    people = ["ann", "bob", "left", "removed", "owner", "unverified", "outsider"]
    users = dict(zip(people, company.begin(*people)))
    company.map_bakers(users["ann"])
    left = company.login("left")
    for person in "left", "unverified":
        company.deactivate(users[person])
    company.expel("removed")
    company.deliver()
    same(company.run_timer(), ["ann", "bob", "owner", "unverified"])
    staying = company.members()
    del staying["unverified"]
    old.stop()

    company.app = app
    company.run_timer()
    same(company.members(), staying)
    company.assert_confirmed()

    company.assign("joiner")
    company.deactivate(users["bob"])
    company.reactivate(users["left"])
    same([company.run_timer(), company.login("left")], [["ann", "left", "owner"], left])
    same(company.reasons(), {"joiner": "domain", "outsider": "domain", "removed": "removed"})
    company.verify()
    same(company.run_timer(), ["ann", "joiner", "left", "owner"])
    company.deactivate(users["owner"])
    same(company.deliver(), ["ann", "joiner", "left"])


def test_a_rehearsal_goes_on_with_its_matches_and_placeholders(app, old):
    company = Company(old, domain=None)
    company.rehearse("ann", "bob", "forgotten")
    ann = company.assign("ann")
    company.rename(ann, "anna")
    company.deliver()
    old.stop()

    company.app = app
    company.assign("bob")
    company.run_timer()
    company.assert_going_live_removes("forgotten")
    company.deactivate(ann)
    same(company.run_timer(), ["bob"])
    company.assert_confirmed()
