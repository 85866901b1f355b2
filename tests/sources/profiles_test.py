"""Managers whom a source names ambiguously or by an alias, and cost centers."""
import re

import pytest

import google_test
import managers_test
from google_test import ENTERPRISE, FOLDER
from managers_test import profiles
from waiting import wait_until

pytestmark = pytest.mark.cluster(nodes=0, ROLLCALL_ATTRIBUTES="manager,employeeNumber,costCenter")

google, world = managers_test.google, managers_test.world


@pytest.fixture
def g(google):
    return google_test.Customer(google)


def reporting_to(*emails):
    return [{"type": "manager", "value": email} for email in emails]


def managers(world, directory):
    return {name: manager for name, (_, manager) in profiles(world, directory).items() if manager}


def logged(g):
    """Returns what the customer's runs have logged about managers."""
    log = (FOLDER / "node-1/log/connector.log").read_text()
    return re.findall(rf"google_managers_(\w+) directory={g.root.split('/')[-1]} "
                      r"users=(\d+) example=(\d+)", log)


@pytest.mark.parametrize("leaves", ["deleted", "renamed"])
def test_whoever_inherits_an_email_as_an_alias_inherits_no_reports(world, g, leaves):
    w = g.workspace
    w.update("ben", nonEditableAliases=["Ben@alias.example"])
    w.update("ada", relations=reporting_to(w.address("ben")))
    w.user("dee", relations=reporting_to("ben@alias.example"))
    g.connect()
    assert managers(world, g.root) == {"ada": "ben", "dee": "ben"}
    if leaves == "deleted":
        w.delete("ben")
    else:
        w.update("ben", primaryEmail=w.address("former"), nonEditableAliases=[])
    w.user("bennet", aliases=[w.address("ben")],
           nonEditableAliases=["bennet@alias.example", "ben@alias.example"])
    g.run()
    assert not managers(world, g.root)
    assert g.stays()["counts"]["written"] == 0


def test_an_alias_keeps_a_renamed_manager_but_gives_none(world, g):
    w = g.workspace
    w.update("ada", relations=reporting_to(w.address("ben")))
    w.update("cy", relations=reporting_to(w.address("ada")))
    g.connect()
    w.update("ben", primaryEmail="ben@second.example", aliases=[w.address("ben")])
    w.update("cy", relations=reporting_to(w.address("ben")))
    w.user("dee", relations=reporting_to(w.address("ben")))
    g.run()
    assert managers(world, g.root) == {"ada": "ben"}
    found = wait_until(lambda: logged(g), "the counts")
    assert found == [("unresolved", "2", g.people()["cy"]["id"])]
    assert g.stays()["counts"]["written"] == 0


def test_a_google_run_counts_several_and_unresolved_managers(world, g):
    w = g.workspace
    w.update("ada", relations=reporting_to(w.address("ben"), w.address("cy")))
    w.update("cy", relations=reporting_to(w.address("ben"), w.address("BEN"), ""))
    w.update("ben", relations=reporting_to(""))
    w.user("dee", relations=reporting_to(w.address("it")))
    w.user("eve", relations=reporting_to("x" * 1500))
    w.user("gone", suspended=True, relations=reporting_to("a", "b"))
    w.user("outside", relations=reporting_to("a", "b"))
    w.group("staff", "ada", "ben", "cy", "dee", "eve", "gone")
    assert g.connect("staff")["error"] is None
    assert managers(world, g.root) == {"ada": "ben", "cy": "ben"}
    wait_until(lambda: len(logged(g)) >= 2, "the counts")
    people = g.people()
    assert logged(g) == [("several", "1", people["ada"]["id"]),
                         ("unresolved", "2", people["dee"]["id"])]


def test_an_ldap_run_counts_several_and_unresolved_managers(c, s):
    first, second = s.users(["first", "second"])
    s.user("ann", manager=first)
    assert "manager" not in c.run()
    s.user("bob", manager=[second, first])
    s.user("cy", manager=f"cn=nobody,{s.base}")
    s.user("dee", manager=s.group("board"))
    s.disable(s.user("gone", manager=[f"cn=nobody,{s.base}", first]))
    for output in (c.run("--dry-run"), c.run(), c.run(says="writes 0,")):
        assert 'Users with several managers: 1, such as user "bob".' in output
        assert 'Users whose manager was not found: 2, such as user "cy".' in output
    assert managers(c.world, c.path) == {"ann": "first", "bob": "second"}


def cost_centers(g):
    users = g.ask("GET", "/profiles")["users"]
    return {user["attributes"]["costCenter"] for user in users} - {None}


def write_cost_center(g, name, value):
    g.patch(g.people()[name]["id"], ("add", ENTERPRISE + ":costCenter", value))


def test_a_declared_cost_center_follows_google(g):
    w = g.workspace
    w.update("ada", organizations=[{"costCenter": "old"}, {"costCenter": "47", "primary": True}])
    g.connect()
    assert cost_centers(g) == {"47"} and g.stays()["counts"]["written"] == 0
    w.update("ada", organizations=[{"costCenter": "Süd"}])
    assert g.run()["counts"]["written"] == 1 and cost_centers(g) == {"Süd"}
    w.update("ada", organizations=[])
    w.update("ben", organizations=[{"costCenter": "48"}])
    assert g.run()["counts"]["written"] == 2 and cost_centers(g) == {"48"}


def test_a_workspace_without_cost_centers_leaves_the_stored_ones_alone(g):
    w = g.workspace
    w.update("cy", organizations=[{"costCenter": ""}])
    g.connect()
    write_cost_center(g, "ada", "4711")
    write_cost_center(g, "ben", "x" * 2000)
    assert g.stays()["counts"]["written"] == 0
    w.update("ada", organizations=[{"title": "Baker"}])
    assert g.run()["counts"]["written"] == 1
    assert g.people()["ada"]["title"] == "Baker" and "4711" in cost_centers(g)


def test_a_cost_center_outside_the_selected_groups_counts_once_it_is_listed(g):
    w = g.workspace
    w.group("staff", "ada")
    w.update("ben", organizations=[{"costCenter": "47"}], suspended=True)
    g.connect("staff")
    write_cost_center(g, "ada", "stale")
    w.omit("ben")
    g.stays()
    w.heal()
    assert g.run()["counts"]["written"] == 1 and not cost_centers(g)


def test_ldap_leaves_a_declared_cost_center_alone(c, s):
    ann = s.user("ann")
    c.run()
    c.world.api("PATCH", f"{c.path}/scim/v2/Users/{c.resource('Users', ann)['id']}", {
        "Operations": [{"op": "add", "path": ENTERPRISE + ":costCenter", "value": "mine"}]})
    c.run(says="writes 0,")
    assert c.resource("Users", ann)[ENTERPRISE] == {"costCenter": "mine"}
