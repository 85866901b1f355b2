"""The application of 0.13.0 with today's mirror and its own, on a server of 0.13.0."""
from customer import JAVA, Customer
from handover import *  # noqa: F401, F403
from handover import marks
from job import ROOT, Job
from scim import same
from server import failing_requests

pytestmark = marks("0.13.0", *JAVA, ROLLCALL_BIN=ROOT / "build/upgrade/0.13.0/build/debug")


def test_the_released_mirror_continues_after_a_lost_disconnect(c: Customer, new_job: Job) -> None:
    old_job = c.jobs[0]
    c.jobs = [new_job]
    c.connect()
    c.run()
    with failing_requests(lambda: True) as url:
        new_job.call("disconnect", c.org, url=url)
    c.jobs = [old_job]
    c.run()
    same(c.status["state"], "off")
    c.begin("ann", "bob")
    for job, leaver in (old_job, "ann"), (new_job, "bob"):
        c.jobs = [job]
        c.leave(leaver)
        assert leaver not in c.run()
        assert c.is_confirmed()
