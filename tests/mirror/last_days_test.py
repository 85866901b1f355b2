"""A last day in a customer's file ends a membership without another file. The clock is moved."""
import os
from datetime import timedelta
from pathlib import Path

import pytest

from customer import EACH_LANGUAGE, Customer
from file_rows import UTC_OFFSET, Staff, day, person
from harness import STACK, down, up
from scim import request
from server import api
from shifted import shift_programs
from uploads import upload
from waiting import wait_until

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", [
        pair for pair in EACH_LANGUAGE if pair[0] == "ruby"], scope="module"),
]


def test_a_last_day_ends_a_membership_although_no_file_has_come(c: Customer) -> None:
    c.invite("owner", "owner")
    c.jobs[0].call("connect", c.org, provider="file")
    c.verify(f"{c.org}.example")
    rows = Staff(person(number, email=c.email(name))
                 for number, name in enumerate(["owner", "ann", "bob"], 1))
    rows = rows.edit(2, end=day(1)).edit(3, end=day(0))
    plan = upload(c, "POST", f"preview?utc_offset={UTC_OFFSET}", rows)["plan"]
    upload(c, "PUT", f"file?utc_offset={UTC_OFFSET}&confirm={plan}", rows)
    api("PATCH", c.root, {"live": True})
    c.ends_with("owner", "ann", "bob")
    run = api("GET", c.root + "/source")["run"]

    # The customer's clock showed noon, so the day has ended 13 hours later.
    later = shift_programs(Path(os.environ["ROLLCALL_BIN"]), STACK, timedelta(hours=13))
    down()
    up(f"ROLLCALL_BIN={later}")
    wait_until(lambda: request("GET", c.root + "/users?active=false").status == 200
               and api("GET", c.root + "/users?active=false"))
    c.ends_with("owner", "ann")
    assert api("GET", c.root + "/source")["run"] == run
