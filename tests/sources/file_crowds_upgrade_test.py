"""What a source that the last release has confirmed keeps between files during an upgrade."""
import pytest

from file_carryover_test import end_of, last_days, stored
from file_customer import FileCustomer, keys, listed
from file_meaning_upgrade_test import NEW_PROGRAMS, restart, with_the_old_node
from file_rows import Staff, day, person, staff
from harness import shell
from needs import LAST_PROGRAMS, LAST_TREE


@pytest.mark.needs("last_release")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_the_first_run_in_the_new_format_stores_the_last_rows_and_days() -> None:
    shell(f"ROLLCALL_BIN={LAST_PROGRAMS} {LAST_TREE}/deploy/local up --nodes 1 --dir $D --port $P")
    fir = FileCustomer()
    rows = staff(50, groups="Shop").edit(1, 2, 3, groups="Night").edit(4, end=day(5))
    fir.confirm(rows)
    fir.send(rows := Staff((person(99), *rows)))

    restart(with_the_old_node(), fir, has_risen=False)
    assert fir.upload("file", rows, nonsense=1).status == 400, "a job would repeat it after a 503"
    assert listed(fir.send(rows.without(1, 2, 3))) == {"held": keys(1, 2, 3)}
    assert listed(fir.send(rows := rows[:-2]))["leave"] == keys(49, 50)

    restart(NEW_PROGRAMS, fir, has_risen=True)
    assert (stored(fir)["last_rows"], last_days(fir)) == ([], {})
    assert fir.send(rows)["state"] == "done" and last_days(fir) == {"4": end_of(5)}
    assert listed(fir.send(rows[:-2])) == {"held": keys(47, 48)}
