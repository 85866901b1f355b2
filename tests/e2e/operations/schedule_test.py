"""tests/schedule, against the groups that exist."""
import os
import re
from pathlib import Path

import pytest

import schedule
from groups import NEEDS_IN_C, PROGRAMS, groups_of, matches
from needs import RELEASES, ROOT

pytestmark = pytest.mark.group("ci/keeps_the_gate_whole")

LAST_RELEASE, LAST_COMMIT = [*RELEASES.items()][-1]
LAST = LAST_RELEASE.replace(".", "_")


@pytest.fixture(scope="module")
def steps():
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(ROOT / ".ci")
        import steps
    return steps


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
    f"upgrade/from_{LAST}_*",
    f"clients/*typescript*_{LAST}",
    f"clients/*python*_{LAST}",
    *(f"mirror/*{language}*_{LAST}" for language in ("go", "ruby", "php")),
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
