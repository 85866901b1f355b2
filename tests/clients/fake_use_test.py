"""Uses a package of `make clients` outside the checkout, by `import` and by `require`."""
import os
import re
import shutil
import subprocess
from collections.abc import Callable, Iterator
from contextlib import chdir
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from packages import install

ROOT = Path(__file__).resolve().parents[2]
Run = Callable[..., object]

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.parametrize("language", ["python", "typescript"], scope="module"),
]


@pytest.fixture(scope="module")
def run(language: str) -> Iterator[Run]:
    """Enters a folder in which pip or npm has installed the package, and runs programs there."""
    with TemporaryDirectory() as folder, chdir(folder):
        command = [install(language, "installed")]
        os.chdir("installed")
        if language == "typescript":
            # Node.js can also require an ES module, which would hide a missing build.
            command.append("--no-require-module")
        yield lambda *arguments: subprocess.run([*command, *arguments], check=True)


def test_the_manuals_example_runs(language: str, run: Run) -> None:
    fence, name = ("python", "example.py") if language == "python" else ("js", "example.mjs")
    page = (ROOT / "deploy/examples/app/README.md").read_text()
    [example] = re.findall(f"```{fence}\n(.*?)```", page, re.DOTALL)
    Path(name).write_text(example)
    run(name)


def test_an_applications_tests_pass(language: str, run: Run) -> None:
    tests = ROOT / "app/clients" / language / "tests"
    if language == "python":
        for module in "shop.py", "login_store.py":
            shutil.copy(tests / module, ".")
        run("-m", "pytest", "-q", shutil.copy(tests / "test_fake.py", "."))
    else:
        run(shutil.copy(tests / "fake.test.cjs", "."))
