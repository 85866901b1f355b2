"""Makes a leader sick with each fault of sick_host.py, and a follower with a slow disk.

Each case has namespaces of its own, whose end removes its processes and mounts. SICK_TIMES names a
file for the measured times, and gives the follower every fault too.
"""
import os
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

import sick_host
from needs import NAMESPACES

SICKNESSES = [f"{role}-{fault}" for fault in sick_host.FAULTS for role in ("leader", "follower")
              if role == "leader" or fault == "disk_slow" or "SICK_TIMES" in os.environ]
Runs = dict[str, subprocess.Popen[str]]

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("unshare"),
    pytest.mark.cluster(nodes=0, ROLLCALL_WORKERS=1, ROLLCALL_NGINX_WORKERS=1),
]


@pytest.fixture(scope="module")
def runs(cluster: Path, request: pytest.FixtureRequest) -> Iterator[Runs]:
    """The cases mostly wait, so all that are selected run side by side."""
    selected = [item for item in request.session.items if item.path == request.path]
    started = {}
    with ExitStack() as exits:
        for case in (item.callspec.params["case"] for item in selected):
            (cluster / case).mkdir()
            started[case] = exits.enter_context(subprocess.Popen(
                [*NAMESPACES.split(), sick_host.__file__, case],
                env=os.environ | {"D": str(cluster / case), "NODES": "3"}, text=True,
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
            exits.callback(started[case].kill)
        yield started


@pytest.mark.parametrize("case", SICKNESSES)
def test_one_host_of_three_stops_nothing_and_an_alert_names_it(runs: Runs, case: str) -> None:
    said = runs[case].communicate()[0].strip()
    with open(os.environ.get("SICK_TIMES", os.devnull), "a") as times:
        print(f"{case}: {said}", file=times)
    assert runs[case].returncode == 0 and "slowest webhook" in said, said
