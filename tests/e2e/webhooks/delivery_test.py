"""Which endpoints count in /delivery. Some serve all directories, so the cases run in turn."""
import pytest

from scim import Directory, Object, same
from vendor import ask, bearer
from waiting import wait_until
from webhooks import Endpoint, Receiver, head, name_of

NOTHING = {"oldest_waiting": None, "failing": False}


@pytest.fixture(scope="module")
def url() -> str:
    return Receiver().url


def _delivery(d: Directory) -> Object:
    return ask(200, "GET", f"{d.root}/delivery", headers=bearer(d, "setup"))


def test_the_only_endpoint_counts_while_it_is_paused(d: Directory, url: str) -> None:
    for name, scope in ("ann", d), ("bob", None):
        with Endpoint(url, scope, paused=True) as endpoint:
            same(_delivery(d), NOTHING)
            d.user(name)
            assert _delivery(d)["oldest_waiting"]
            endpoint.patch(paused=False)
            endpoint.drain()
            same(_delivery(d), NOTHING)


def test_an_endpoint_that_answered_410_is_failing(d: Directory) -> None:
    with Endpoint(Receiver(lambda _: head(410)).url, d) as endpoint:
        d.user()
        wait_until(lambda: endpoint.get()["paused"])
        endpoint.failure()
        same(_delivery(d)["failing"], True)


def test_a_spare_is_ignored_before_and_after_the_running_one(d: Directory, url: str) -> None:
    for name, scope, types in ("ann", d, None), ("bob", None, ["user.created"]):
        with (Endpoint(url, None, paused=True), Endpoint(url, scope, types=types) as running,
              Endpoint(url, d, paused=True)):
            d.user(name)
            running.drain()
            same(_delivery(d), NOTHING)
            running.patch(paused=True)
            assert _delivery(d)["oldest_waiting"]


def test_endpoints_for_others_or_for_warnings_do_not_serve(d: Directory, url: str) -> None:
    with Endpoint(url, None, paused=True):
        d.user()
        with Endpoint(url, Directory("other")), Endpoint(url, None, types=["directory.warning"]):
            assert _delivery(d)["oldest_waiting"]


@pytest.mark.usefixtures("cluster")
def test_the_default_directory_has_the_same_rule(url: str) -> None:
    with Endpoint(url, None, paused=True):
        ask(201, "POST", "/users", {"name": "Ann"})
        assert ask(200, "GET", "/delivery")["oldest_waiting"]
        with Endpoint(url, None, directory="default"):
            same(ask(200, "GET", "/delivery"), NOTHING)


def test_the_endpoint_of_a_predecessor_never_counts(d: Directory, url: str) -> None:
    with Endpoint(url, d) as endpoint:
        ask(204, "DELETE", f"{d.root}?confirm={name_of(d)}")
        successor = Directory(name_of(d))
        successor.user()
        wait_until(lambda: endpoint.get()["paused_by"] == "name_reused")
        same(_delivery(successor), NOTHING)
