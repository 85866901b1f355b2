"""Gives the last release and this tree the same inputs. Each difference must be in the list."""
import os
import re
import tomllib
from pathlib import Path

import pytest

from local_stack import ROOT
from needs import LAST_PROGRAMS, LAST_RELEASE, LAST_TREE
from twins import Difference, Side, Twins, differences

LIST = tomllib.loads(Path(__file__).with_name("differences.toml").read_text())
ENTRIES = LIST.get("difference", [])
ATTRIBUTES = "title,department,manager,employeeNumber,costCenter,division,badge=Badge"


def faults_of(found, entries):
    """Returns a line for each difference that is not listed, and for each entry without one."""
    return [f"{one.where}\n    was {one.old!r:.300}\n    is  {one.new!r:.300}" for one in found
            if not any(re.match(entry["where"], one.where) for entry in entries)] + [
        f"differences.toml: this no longer applies: {entry['where']}" for entry in entries
        if not any(re.match(entry["where"], one.where) for one in found)]


@pytest.mark.needs("last_release")
@pytest.mark.cluster(nodes=0, second=True, ROLLCALL_ATTRIBUTES=ATTRIBUTES, ROLLCALL_WORKERS=1)
def test_the_same_inputs_give_the_same_results(own_cluster, dns):
    import compared_commands
    import compared_connectors
    import compared_routes
    from google_mock import Google

    old = Side(LAST_TREE, LAST_PROGRAMS, os.environ["SECOND_DIR"], os.environ["SECOND_PORT"])
    new = Side(ROOT, Path(os.environ["ROLLCALL_BIN"]), os.environ["D"], os.environ["P"])
    twins = Twins(old, new, lambda one: any(re.match(it["where"], one.where) for it in ENTRIES))
    with Google(own_cluster) as google:
        for side in twins.sides:
            side.start(google.environment)
        compared_routes.compare(twins)
        compared_commands.compare(twins)
        compared_connectors.compare(twins, google)
        compared_routes.leave_a_group_without_an_external_id(twins)
        compared_routes.create_with_the_defaults(twins)
    assert twins.compared > 3000
    if faults := faults_of(twins.found, ENTRIES):
        pytest.fail("\n".join([*faults, "If users are told, tests/compare/differences.toml "
                                        "can list a deliberate difference."]), pytrace=False)


class TestTheList:
    def test_it_is_for_the_last_release(self):
        assert LIST["release"] == LAST_RELEASE, "empty the list, and name the new release in it"

    def test_users_are_told_of_each_entry(self):
        pages = (ROOT / "CHANGELOG.md").read_text().split(f"\n## {LAST_RELEASE}\n")[0]
        pages += (ROOT / "docs/operate/upgrade.md").read_text()
        for entry in ENTRIES:
            assert entry["reason"] and len(entry["told"]) > 20 and entry["told"] in pages, entry

    def test_an_unlisted_difference_and_an_unused_entry_fail(self):
        found = [Difference("import: .exit code", 0, 3)]
        assert not faults_of(found, [{"where": "import"}])
        assert "was 0" in faults_of(found, [])[0]
        assert "no longer applies" in faults_of([], [{"where": "import"}])[0]

    @pytest.mark.parametrize("old, new, differs", [
        ({"a": 1}, {"a": 1, "b": 2}, False), ({"a": 1, "b": 2}, {"a": 1}, True),
        ({"a": 1}, {"a": True}, True), ([1], [1, 2], True), ({"index": 1}, {"index": 2}, False),
        ("at 2001-01-01T00:00:00Z", "at 2002-01-01T00:00:00.5Z", False), ("user 1", "user 2", True),
        ({"schemas": [], "userName": "a"}, {"schemas": [], "userName": "a", "title": "t"}, True)])
    def test_only_times_indexes_and_added_fields_are_passed_over(self, old, new, differs):
        assert bool(list(differences("", old, new))) == differs
