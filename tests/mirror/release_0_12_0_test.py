"""The application of 0.12.0 with today's mirror and its own, on a server of 0.12.0."""
import os
from contextlib import closing
from unittest.mock import patch

from customer import Customer
from handover import marks
from harness import STACK
from job import ROOT, Job, build
from last_release_test import *  # noqa: F401, F403
from scim import FRONT, same
from server import new_token, url_of

pytestmark = marks("0.12.0", ROLLCALL_BIN=ROOT / "build/upgrade/0.12.0/build/debug")


def test_the_application_changes_over_to_logins_and_back(c: Customer, language: str) -> None:
    with patch.dict(os.environ):
        del os.environ["RELEASE"]
        command = build(language, STACK / "logins")
    old_job = c.jobs[0]
    c.invite("gil", "guest")
    c.invite("ann")
    c.connect()
    c.join("ann", "bob", "cem", groups=["Admins"])
    c.go_live()
    members = c.ends_with("ann", "bob", "cem", "gil")
    for member in members.values():
        c.shop.set_password(member.login, "kept")

    with closing(Job(command, STACK / "job.log", url_of(FRONT), new_token("support"))) as new_job:
        for job, leaver in (new_job, "bob"), (old_job, "cem"):
            c.jobs = [job]
            same(c.run(), members)
            c.leave(leaver)
            del members[leaver]
            same(c.run(), members)
            same(sorted(c.shop.opens(c.org, "kept")), sorted(one.login for one in members.values()))
