#!/usr/bin/python3 -B
# test: clients/the_test_of_the_express_guide_passes needs=clients nodes=0
"""Runs the guide's own test and express_cases.mjs on the guide's callbacks, without Rollcall."""
import re
import shutil
import subprocess
from contextlib import chdir
from pathlib import Path
from tempfile import TemporaryDirectory

from packages import install
from postgres import postgres, query

HERE = Path(__file__).resolve().parent
PAGE = (HERE.parents[1] / "docs/guides/express.md").read_text()

with TemporaryDirectory() as folder, chdir(folder), postgres():
    install("typescript", "new")
    for name, code in re.findall(r"```\w+\n\S+ (\S+)\n(.*?)```", PAGE, re.S):
        with Path("new", name).open("a") as file:
            file.write(code)
    Path("new/db.js").write_text("import pg from 'pg'; export const pool = new pg.Pool();")
    shutil.copy(HERE / "express_cases.mjs", "new")
    query(Path("new/schema.sql").read_text())
    for script in "members.test.js", "express_cases.mjs":
        subprocess.run(["node", script], cwd="new", check=True)
    assert query("SELECT email FROM logins ORDER BY id")[0] == "ann@maple.example"
    print("passed")
