#!/usr/bin/python3 -B
# test: clients/the_code_of_the_readme_adds_and_removes_a_member needs=clients
"""Runs readme.mjs with the package of `make clients` and PostgreSQL."""

import os
import shutil
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from harness import cases_of, passes, report
from packages import install
from postgres import postgres
from scim import FRONT
from webhooks import ROOT


def the_lines_do_what_their_comments_say() -> None:
    node = install("typescript", "new")
    script = shutil.copy(Path(ROOT, "tests/clients/readme.mjs"), "new")
    subprocess.run([node, script, ROOT, f"http://127.0.0.1:{FRONT}"], check=True, timeout=300)


with TemporaryDirectory() as folder, postgres():
    os.chdir(folder)
    report([passes(case, list) for case in cases_of(globals())])
