"""The fixtures and marks that all tests in Python share. README.md shows how to use them."""
import os
import re
import signal
import subprocess
import sys
from contextlib import chdir, suppress
from unittest.mock import patch

import pytest

import local_stack
from needs import NEEDS, Unprepared, lift_user_limits, why_missing

pytest.register_assert_rewrite("file_customer", "harness", "scim")
lift_user_limits()
local_stack.reserve()  # Modules read the port and the folder when they are imported.


def pytest_configure():
    # After an interruption, pytest ends the fixtures, and so the clusters.
    signal.signal(signal.SIGTERM, signal.default_int_handler)


def pytest_unconfigure():
    local_stack.release()


def needs_of(item):
    return [name for mark in item.iter_markers("needs") for name in mark.args]


def wrong_marks(item):
    for name in needs_of(item):
        if name not in NEEDS:
            yield f"there is no need {name!r}. The needs are: {', '.join(NEEDS)}"
    # A fixture sees only the marks of the file, class or test for which it is made.
    if "own_cluster" in item.fixturenames:
        owner = item.getparent(pytest.Class) or item
        remedy = "A class shares its `own_cluster`, so mark the class."
    else:
        owner = item.getparent(pytest.Module)
        remedy = "Use the fixture `own_cluster`, or move the mark to the file's `pytestmark`."
    mark = item.get_closest_marker("cluster")
    if mark != owner.get_closest_marker("cluster"):
        yield f"its mark `cluster` would be ignored. {remedy}"
    elif mark and mark.args:
        yield "the mark `cluster` takes only keywords, such as nodes=3."


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items):
    if faults := [f"{item.nodeid}: {fault}" for item in items for fault in wrong_marks(item)]:
        pytest.exit("\n".join(faults), pytest.ExitCode.USAGE_ERROR)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_finish(session):
    """Prepares all needs before the first test, because a build replaces files that tests read."""
    if session.config.option.collectonly or local_stack.IS_INHERITED:
        return
    needed = {name for item in session.items for name in needs_of(item)}
    for name in filter(needed.__contains__, NEEDS):
        with suppress(Unprepared):  # Each test with this need reports the failure.
            why_missing(name)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    os.environ["ROLLCALL_TEST"] = item.location[0]  # tests/reap.c says who left something behind.
    for name in needs_of(item):
        if not local_stack.IS_INHERITED and (reason := why_missing(name)):
            pytest.skip(f"{item.location[0]}: {reason}")


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem):
    """Runs a test that needs namespaces in a second pytest, which inherits the cluster."""
    launcher = [word for name in needs_of(pyfuncitem) for word in NEEDS[name].launcher.split()]
    if not launcher or local_stack.IS_INHERITED:
        return None
    test = f"{pyfuncitem.config.rootpath}/{pyfuncitem.nodeid}"
    done = subprocess.run([*launcher, sys.executable, "-m", "pytest", "-q", test],
                          env=os.environ | {local_stack.INHERITED: "yes"}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode != 0 or not re.search(r"^1 passed", done.stdout, re.M):
        pytest.fail(done.stdout, pytrace=False)
    return True


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport():
    report = (yield).get_result()
    if report.failed:
        local_stack.drop_connections()
        report.sections.append(("the ends of the cluster's logs", local_stack.ends_of_logs()))


@pytest.fixture(scope="module", autouse=True)
def _surroundings():
    """Each file begins at the top of the tree, and leaves no variable or receiver to the next."""
    from webhooks import close_receivers
    with patch.dict(os.environ), chdir(local_stack.ROOT):
        yield
    close_receivers()


def _run_cluster(request):
    mark = request.node.get_closest_marker("cluster")
    with local_stack.running(**(mark.kwargs if mark else {})) as folder:
        yield folder


@pytest.fixture(scope="module")
def cluster(request):
    """The folder of a cluster that the tests of a file share."""
    yield from _run_cluster(request)


@pytest.fixture(scope="class")
def own_cluster(request):
    """The folder of a cluster for one test, or for the tests of one class."""
    yield from _run_cluster(request)


@pytest.fixture
def d(cluster, request):
    """A new directory in the file's cluster, named after the test."""
    from scim import Directory
    return Directory(re.sub("[^a-z0-9]", "-", request.node.name.lower().removeprefix("test_"))[:63])


@pytest.fixture(scope="module")
def dns():
    """The resolver that the file's clusters ask. Without it, their lookups fail."""
    from dns_server import DnsServer
    with DnsServer() as server:
        yield server


@pytest.fixture
def script():
    """Runs a program that is one long story. It must print `passed`, and exit with 0."""
    def run(path, *arguments):
        # A program in Python gets the packages of the test, whatever its first line names.
        python = [sys.executable] if str(path).endswith(".py") else []
        done = subprocess.run([*python, local_stack.ROOT / path, *map(str, arguments)], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode != 0 or "passed" not in done.stdout:
            pytest.fail(f"{path} ended with {done.returncode}:\n{done.stdout}", pytrace=False)
        return done.stdout

    return run
