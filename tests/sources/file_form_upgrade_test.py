"""A source that the last release has confirmed reads footers and accents without a confirmation."""
import os
from contextlib import suppress

import pytest

from file_customer import FileCustomer, listed
from file_rows import csv_of, staff
from harness import shell
from needs import LAST_PROGRAMS, LAST_TREE
from waiting import wait_until


@pytest.mark.needs("last_release")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_a_stored_source_takes_a_footer_and_an_accent() -> None:
    def is_upgraded() -> bool:
        with suppress(OSError, AssertionError):
            return bool(fir.source().get("keeps_last_days"))
        return False

    up = "deploy/local up --nodes 1 --dir $D --port $P"
    shell(f"ROLLCALL_BIN={LAST_PROGRAMS} {LAST_TREE}/{up}")
    fir = FileCustomer()
    fir.confirm(csv_of(rows := staff(20)) + b"20 employees\n")
    shell('"$ROOT"/deploy/local down --dir $D && '
          f'ROLLCALL_BIN={os.environ["ROLLCALL_BIN"]} "$ROOT"/{up}')
    wait_until(is_upgraded)
    file = csv_of(rows.without(5).edit(1, title="Bäcker")).decode().encode("cp1252")
    assert listed(fir.send(file + b"19 employees\n")) == {"leave": ["5"], "refused": ["1"]}
