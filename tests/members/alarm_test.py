"""What the vendor hears of the reports of `Members`. These tests restart the cluster."""
import os
from datetime import timedelta
from pathlib import Path

import pytest

from company import Company, ctl
from harness import STACK, down, shell, up
from rig import cleanup, numbers
from scim import request, same
from shifted import shift_programs
from vendor import ask
from waiting import wait_until
from web import connections

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.application(members=True),
    pytest.mark.cluster(ROLLCALL_DOCTOR_INTERVAL_MS=100, ROLLCALL_DOCTOR_IGNORE="disk,backups_off"),
]


def _start(*variables: str) -> None:
    up(*variables)
    vars(connections).clear()
    wait_until(lambda: request("GET", "/roles").status == 200)


def _warnings(company: Company) -> list[str]:
    return [one["kind"] for one in ask(200, "GET", company.root)["warnings"]]


def test_a_restored_directory_gets_no_report_until_its_warning_is_dismissed(company):
    [ann] = company.begin("ann")
    cleanup.callback(company.delete_directory)
    company.run_timer()
    company.assert_confirmed()
    shell("rm -f backup")
    ctl("backup", STACK / "backup")
    company.deactivate(ann)
    down()
    shell('rm -r $N && "$ROLLCALL_BIN"/rollcallctl restore backup --dir $N/wal '
          f"--cluster restored{next(numbers)}")
    _start()
    same(company.run_timer(), ["ann"])
    same([company.report()["connected"], _warnings(company)], [None, ["restored"]])

    company.deactivate(ann)
    ask(204, "DELETE", f"{company.root}/warnings/restored")
    same(company.run_timer(), [])
    company.assert_confirmed()


def test_with_the_job_stopped_a_leaver_fails_the_doctor_until_the_next_run(app, company):
    quiet = Company(app)
    quiet.begin("bob")
    [ann] = company.begin("ann")
    company.run_timer()
    company.deactivate(ann)
    same(_warnings(company), [])
    wait_until(lambda: request("GET", "/doctor").status == 200)

    # Move further each time, because an earlier test may have moved this cluster's clock.
    ahead = timedelta(minutes=70) * (1 + len(list(STACK.glob("bin-*"))))
    down()
    _start(f"ROLLCALL_BIN={shift_programs(Path(os.environ['ROLLCALL_BIN']), STACK, ahead)}")
    same([_warnings(company), _warnings(quiet)], [["application"], []])
    wait_until(lambda: request("GET", "/doctor").status == 503)

    same([company.run_timer(), _warnings(company)], [[], []])
    wait_until(lambda: request("GET", "/doctor").status == 200)
