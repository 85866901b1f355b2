#!/usr/bin/python3 -B
# test: database/python_works_with_0_7_0 nodes=0 needs=clients needs=0.7.0 python 0.7.0
# test: database/typescript_works_with_0_7_0 nodes=0 needs=clients needs=0.7.0 typescript 0.7.0
# test: database/python_works_with_0_8_0 nodes=0 needs=clients needs=0.8.0 python 0.8.0
# test: database/typescript_works_with_0_8_0 nodes=0 needs=clients needs=0.8.0 typescript 0.8.0
# test: database/python_works_with_0_9_0 nodes=0 needs=clients needs=0.9.0 python 0.9.0
# test: database/typescript_works_with_0_9_0 nodes=0 needs=clients needs=0.9.0 typescript 0.9.0
# test: database/python_works_with_0_10_0 nodes=0 needs=clients needs=0.10.0 python 0.10.0
# test: database/typescript_works_with_0_10_0 nodes=0 needs=clients needs=0.10.0 typescript 0.10.0
"""Runs tests of today's libraries against a released server. 0.7.0 answers a report with 400."""
import os
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
LANGUAGE, VERSION = sys.argv[1:]
RELEASE = HERE.parents[1] / "build/upgrade" / VERSION
VARIABLES = {"RELEASED_SERVER": "yes"} if VERSION == "0.7.0" else {}
FEATURES = {
    "0.7.0": ["tickets_test.py"],
    "0.8.0": ["tickets_test.py"],
    "0.9.0": ["members_status_test.py"],
    "0.10.0": ["members_status_test.py", "members_timer_test.py"],
}[VERSION]


def deploy(*words: str) -> None:
    subprocess.run([RELEASE / "deploy/local", *words, "--dir", os.environ["D"]], check=True,
                   env=os.environ | {"ROLLCALL_BIN": str(RELEASE / "build/debug")})


try:
    deploy("up", "--nodes", "1", "--port", os.environ["P"])
    for script in ("sign_ins_test.py", *FEATURES):
        subprocess.run([HERE / script, LANGUAGE], check=True, env=os.environ | VARIABLES)
finally:
    deploy("down")
