"""scim2-tester reads Rollcall's discovery endpoints, and tries whatever they declare."""

import json
import os
import subprocess

from installed import environment, python_command
from scim import FRONT, Directory

# Removing `active` changes nothing in Rollcall, because no request may readmit a leaver without
# saying so. The tester expects the attribute to disappear.
EXPECTED_FAILURES = {"check_remove_attribute[User][active]": "FAILED"}

# The tester omits the checks of whatever a server does not declare, and does not report that.
LEAST_CHECKS = 309


def test_only_the_removal_of_active_fails(cluster, tmp_path):
    d = Directory("conformance", match="userName")  # The tester sends no external ID.
    url = f"http://127.0.0.1:{FRONT}{d.root}/scim/v2"
    token = d.bearer["Authorization"].removeprefix("Bearer ")
    command = [*python_command("tester"), url, token, os.environ.get("SEED", "1")]
    results = json.loads(subprocess.check_output(command, cwd=tmp_path, env=environment(tmp_path)))

    # A warning or a skipped check counts against Rollcall too.
    others = [result for result in results if result["outcome"] != "PASSED"]
    outcomes = {result["check"]: result["outcome"] for result in others}
    assert outcomes == EXPECTED_FAILURES, json.dumps(others, indent=2)
    assert len(results) >= LEAST_CHECKS
