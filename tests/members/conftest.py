"""The tests of `Members`, the engine of the libraries for Python and TypeScript.

Neither the gate nor a release runs them. After a change of that engine, run them by hand:

    make test T=tests/members
"""
from rig_fixtures import *  # noqa: F401, F403
