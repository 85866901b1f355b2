"""tests/schedule and tests/covers, against the groups that exist."""
import os
import re
from pathlib import Path

import pytest

import schedule
from groups import NEEDS_IN_C, PROGRAMS, groups_of, matches
from needs import LAST_COMMIT, ROOT

pytestmark = pytest.mark.group("ci/keeps_the_gate_whole")


@pytest.fixture(scope="module")
def steps():
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(ROOT / ".ci")
        import steps
    return steps


@pytest.fixture(scope="module")
def covering():
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(ROOT / ".ci")
        import covering
    return covering


@pytest.fixture(scope="module")
def tracked():
    return [file for file in schedule.git("ls-files", "-z") if (ROOT / file).exists()]


@pytest.fixture(scope="module")
def groups(steps):
    build = Path(os.environ["ROLLCALL_BIN"])
    tests = [group for name in PROGRAMS for group in groups_of(build / name)]
    return tests + steps.steps() + steps.repetitions(tests)


def gate(groups, *changed):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(schedule, "changed_files", lambda: changed)
        return list(filter(schedule.is_in_gate, groups))


def test_every_row_decides_for_some_group(groups):
    """A pattern that matches nothing, as after a rename, would move its test unnoticed."""
    used = {id(schedule.row_of(group)) for group in groups}
    assert [row.pattern for row in schedule.rows() if id(row) not in used] == []
    assert all((ROOT / path).exists() for row in schedule.rows() for path in row.paths)
    assert all(any(matches(group.label, pattern) for group in groups) for pattern in NEEDS_IN_C)


def test_every_test_belongs_to_a_job(groups, steps):
    assert set(map(schedule.job_of, groups)) == {*steps.GATE_JOBS, *steps.RELEASE_JOBS}
    assert all(schedule.row_of(group).when == "release"
               for group in groups if group.job in steps.RELEASE_JOBS)
    assert len({group.label for group in groups}) == len(groups)


def test_each_area_keeps_a_test_in_the_gate(groups):
    def areas(groups):
        return {Path(group.files[0]).parent for group in groups if group.kind == ""}

    assert areas(gate(groups, "raft/any.c")) == areas(groups)


@pytest.mark.parametrize("pattern", [
    "upgrade/from_the_last_release_*",
    *(f"{client}_*_{data}" for data in ("the_last_release", "of_every_release")
      for client in ("clients/python", "clients/typescript", "mirror/go", "mirror/ruby",
                     "mirror/php")),
    *(f"mirror/life_in_{language}_*" for language in ("go", "ruby", "php")),
    "clients/the_django_guide_locks_*",
    "console/leads_from_a_link_through_going_live_*",
])
def test_the_gate_always_has(groups, pattern):
    assert any(matches(group.label, pattern) for group in gate(groups))


def test_the_gate_opens_the_stored_data_of_every_release(groups):
    names = " ".join(group.name for group in gate(groups) if group.name.startswith("formats/"))
    stores = [path.name for path in (ROOT / "tests/formats").iterdir()
              if re.fullmatch("[0-9a-f]{7,}", path.name)]
    assert any(map(LAST_COMMIT.startswith, stores))
    assert [store for store in stores if store not in names] == []


def test_a_change_of_the_node_brings_the_simulations(groups):
    labels = {group.label for group in gate(groups, "raft/core/raft.c")}
    assert labels >= {"sim/quick", "sim/long", "crash/quick", "crash/long", "rot/all"}


def test_a_change_of_the_state_machine_restores_the_old_backups(groups):
    assert any(matches(group.label, "formats/the_backup_of_each_*")
               for group in gate(groups, "raft/directory/state_load.c"))


def test_every_tracked_file_is_covered_by_some_group(groups, covering, tracked):
    selections = {file: frozenset(covering.tests_covering(file)) for file in tracked}
    empty = {tests for tests in set(selections.values()) if not covering.groups_in(tests, groups)}
    uncovered = {file for file, tests in selections.items() if tests in empty}
    assert uncovered <= {".editorconfig", ".gitattributes", ".gitignore", "LICENSE"}


def test_every_folder_of_tests_has_a_row(groups, covering):
    def folder_of(file):
        depth = 3 if matches(file, "tests/e2e/*/*") else 2
        return "/".join(file.split("/")[:depth]) + "/"

    assert [group.label for group in groups if not group.files] == []
    files = {file for group in groups for file in group.files if not file.startswith("tests/unit/")}
    assert {file for file in files if not {file, folder_of(file)} & set(covering.rows())} == set()


def test_every_unit_test_mirrors_a_folder_of_sources(groups, covering, tracked):
    sources = [file for file in tracked if matches(file, "@(app|raft)/*.c")]
    tests = {one for file in sources for one in covering.tests_covering(file)
             if matches(one, "tests/unit/*/*/")}
    units = [group for group in groups if group.kind == "unit:"]
    reached = {group.label for group in covering.groups_in(tests, units)}
    assert {group.files[0] for group in units if group.label not in reached} <= {"tests/runner.c"}


def test_every_entry_of_the_table_names_something(groups, covering, tracked):
    for tests, sources in covering.rows().items():
        assert covering.groups_in({tests}, groups), tests
        for source in sources:
            assert any(covering.includes(source, file) for file in tracked), source


@pytest.mark.parametrize("file, pattern", [
    ("app/ctl/load.c", "moving/*"),
    ("raft/directory/state_load.c", "formats/the_backup_of_each_*"),
    ("raft/wal/wal.c", "unit:wal_rot/*"),
    ("tests/console/connection.js", "console/*"),
])
def test_a_source_brings_the_costly_tests_of_its_area(groups, covering, file, pattern):
    selected = covering.groups_in(covering.tests_covering(file), groups)
    assert any(matches(group.label, pattern) for group in selected)
