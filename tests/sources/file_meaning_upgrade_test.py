"""What the statuses of a source that the last release has confirmed mean during an upgrade."""
import os
from contextlib import suppress
from pathlib import Path

import pytest

from file_customer import FileCustomer, keys, listed
from file_rows import day, staff
from harness import STACK, shell
from needs import LAST_PROGRAMS, LAST_TREE
from waiting import wait_until

NEW_PROGRAMS = Path(os.environ["ROLLCALL_BIN"])


def with_the_old_node() -> Path:
    """Returns programs that keep the cluster in the last release's format."""
    folder = STACK / "mixed"
    folder.mkdir()
    for program in NEW_PROGRAMS.glob("rollcall*"):
        is_node = program.name == "rollcall-node"
        (folder / program.name).symlink_to(
            Path(LAST_PROGRAMS) / program.name if is_node else program)
    return folder


def restart(programs: Path, customer: FileCustomer, has_risen: bool) -> None:
    def is_ready() -> bool:
        with suppress(OSError, AssertionError):
            return customer.source().get("keeps_last_days", False) == has_risen
        return False

    shell(f'"$ROOT"/deploy/local down --dir $D && '
          f'ROLLCALL_BIN={programs} "$ROOT"/deploy/local up --nodes 1 --dir $D --port $P')
    wait_until(is_ready)


@pytest.mark.needs("last_release")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_the_new_meanings_begin_when_the_format_has_risen() -> None:
    shell(f"ROLLCALL_BIN={LAST_PROGRAMS} {LAST_TREE}/deploy/local up --nodes 1 --dir $D --port $P")
    fir, own_words, unused, early = (FileCustomer() for _ in range(4))
    notice = early.begin(5).edit(1, status="Resigned", end=day(9))
    assert listed(early.send(notice)) == {"leave": ["1"]}
    rows = fir.begin(5)
    own_words.confirm(in_post := staff(3, status="In post").edit(3, status=""),
                      statuses="In post=active")
    unused.confirm(with_pay := "ID,Name,Pay\n1,Ann Ames,9\n")
    old_plan, old_memo = fir.preview(rows)["plan"], fir.source()["memo"]

    restart(with_the_old_node(), fir, has_risen=False)
    assert fir.confirm(rows)["plan"] == old_plan and fir.source()["memo"] == old_memo
    assert fir.preview(rows, 409, statuses="Notice=leaving")["reason"] == "older_format"
    rows = rows.edit(1, status="Resigned", end=day(9)).edit(2, status="Left on garden leave")
    assert listed(fir.preview(rows)) == {"leave": keys(1, 2)}

    restart(NEW_PROGRAMS, fir, has_risen=True)
    assert listed(fir.send(rows)) == {"refused": ["2"]} and len(fir.active()) == 5
    assert unused.send(with_pay)["state"] == "done" and listed(unused.preview(with_pay)) == {}
    with early.unchanged():
        assert listed(early.send(notice)) == {"held": ["1"]}
        assert early.source()["held"]["returns"] == 1
    with own_words.unchanged():
        assert listed(own_words.send(in_post)) == {"refused": ["3"]}
        assert "skipped" in own_words.warnings()
        assert listed(own_words.send(staff(4, status=""))) == {"refused": keys(1, 2, 3, 4)}
    own_words.confirm(in_post, statuses="In post=active,(empty)=active")
    assert own_words.send(in_post)["state"] == "done" and own_words.warnings() == {}
