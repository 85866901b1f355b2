"""released_programs.py needs a process of its own, because it imports the modules of 0.6.0."""
import pytest


@pytest.mark.group("example/that_of_0_6_0_and_its_connector_work_among_warnings")
@pytest.mark.needs("npm", "0.6.0")
def test_the_programs_of_0_6_0_work_among_warnings(cluster, script):
    script("tests/e2e/webhooks/released_programs.py")
