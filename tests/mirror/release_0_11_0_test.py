"""The application of 0.11.0 with today's mirror and its own, on a server of 0.11.0."""
from handover import marks
from job import ROOT
from release_0_12_0_test import *  # noqa: F401, F403

pytestmark = marks("0.11.0", ROLLCALL_BIN=ROOT / "build/upgrade/0.11.0/build/debug")
