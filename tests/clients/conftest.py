"""This folder shares its fixtures with tests/members."""
from rig_fixtures import *  # noqa: F401, F403
