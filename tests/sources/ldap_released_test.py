"""Today's connector against 0.6.0's server, which keeps no memo."""
import pytest

import ldap_faults_test as shared
from ldap_customer import HELD, RELEASE, cluster
from ldap_servers import call

pytestmark = [pytest.mark.group("ldap/works_with_the_server_of_0_6_0"), pytest.mark.needs("0.6.0")]


@pytest.fixture(scope="module")
def world():
    with cluster(RELEASE, RELEASE / "build/debug") as released:
        yield released


test_disabled_people_leave = shared.test_disabled_people_leave_also_outside_the_scope
test_doubt_stays_local = shared.test_an_unreadable_entry_keeps_no_other_leaver_in
test_held_items_stay_held = shared.test_a_partial_repair_releases_nobody


def test_it_follows_the_released_connector_and_takes_an_approval(c, s):
    s.group("staff", s.users(["ann", "bob"]))
    call(RELEASE / "build/debug/rollcall-connector", *c.command()[1:])
    c.changes_nothing()
    assert "memo" not in c.get("/source")
    c.changes_nothing(HELD, group_filter="(cn=typo)")
    c.approve(group_filter="(cn=typo)")
    assert not c.resources("Groups") and c.active() == {"ann", "bob"}
