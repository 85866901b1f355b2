#!/usr/bin/python3 -B
# test: clients/python_tests_an_application_with_the_fake nodes=0 needs=clients python
# test: clients/typescript_tests_an_application_with_the_fake nodes=0 needs=clients typescript
"""Uses a package of `make clients` outside the checkout, by `import` and by `require`."""
import os
import re
import subprocess
import sys
from pathlib import Path

from harness import STACK, cases_of, passes, report
from packages import install

ROOT = Path(__file__).resolve().parents[2]
IS_PYTHON = sys.argv[1] == "python"


def _run(name: str, source: str) -> None:
    Path("new", name).write_text(source)
    subprocess.run([interpreter, name], cwd="new", check=True)


def the_manuals_example_runs() -> None:
    language, name = ("python", "example.py") if IS_PYTHON else ("js", "example.mjs")
    page = (ROOT / "docs/guides/example.md").read_text()
    [example] = re.findall(f"```{language}\n(.*?)```", page, re.DOTALL)
    _run(name, example)


def an_applications_tests_pass() -> None:
    name = "application.py" if IS_PYTHON else "application.cjs"
    _run(name, (ROOT / "tests/clients/fake" / name).read_text())


os.chdir(STACK)
interpreter = install(sys.argv[1], "new")
if not IS_PYTHON:
    driver = "node_modules/node-sqlite3-wasm"
    Path("new", driver).symlink_to(ROOT / "deploy/examples/app" / driver)
    # Recent versions of Node.js can also require an ES module, which would hide a missing build.
    if b"-require-module" in subprocess.check_output(["node", "--help"]):
        os.environ["NODE_OPTIONS"] = "--no-experimental-require-module"
report([passes(case, list) for case in cases_of(globals())])
