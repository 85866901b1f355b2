"""All mirrors treat proxies, authorities, connections and refused announcements alike."""
import re

import pytest

from customer import JAVA, Customer
from harness import STACK
from job import ROOT, Refused, raises
from relays import HOST, relay, removes_ann
from scim import same
from server import api
from shop import pairs

pytestmark = [pytest.mark.slow, pytest.mark.needs("mirror")]
PAIRS = pairs(["go", "ruby", "php"], ["sqlite"])
in_each_language = pytest.mark.parametrize("language, database", PAIRS + JAVA, scope="module")
#: The JVM reads properties instead of variables, and JvmSettingsTest.java tests those.
except_in_java = pytest.mark.parametrize("language, database", PAIRS, scope="module")


def trust() -> dict[str, str]:
    return {"SSL_CERT_FILE": str(STACK / "authority.pem")}


@pytest.fixture
def left(c: Customer) -> Customer:
    """A customer whose member Ann has left since the last run."""
    c.begin("ann")
    c.leave("ann")
    return c


@in_each_language
def test_a_run_names_its_version_and_uses_one_connection(left: Customer, language: str) -> None:
    [version] = re.findall(r"^VERSION *:= (.*)", (ROOT / "Makefile").read_text(), re.M)
    with relay() as front:
        removes_ann(left, front)
    assert set(front.agents) == {f"rollcall-mirror-{language}/{version}"}
    same(front.connections, 1)


@in_each_language
def test_a_connection_that_was_closed_without_notice_is_replaced(left: Customer) -> None:
    with relay() as front:
        front.drops_first = True
        removes_ann(left, front)


@except_in_java
def test_a_private_authority_is_trusted_only_with_ssl_cert_file(left: Customer) -> None:
    with relay("https") as front:
        with raises(Refused, "certificate"):
            removes_ann(left, front)
        same(front.agents, [])
        removes_ann(left, front, **trust())


def uses_proxy(c: Customer, scheme: str, variable: str, **others: str) -> bool:
    with relay(scheme) as front, relay() as proxy:
        removes_ann(c, front, **{variable: proxy.url}, **trust(), **others)
    return proxy.connections > 0


@except_in_java
def test_https_obeys_only_https_proxy(left: Customer) -> None:
    assert uses_proxy(left, "https", "https_proxy")
    assert uses_proxy(left, "https", "HTTPS_PROXY")
    assert not uses_proxy(left, "https", "http_proxy")
    assert not uses_proxy(left, "https", "https_proxy", no_proxy=HOST)


@except_in_java
def test_http_obeys_only_http_proxy(left: Customer) -> None:
    assert uses_proxy(left, "http", "http_proxy")
    assert not uses_proxy(left, "http", "https_proxy")


def announces_later(c: Customer, refusing: dict, accepting: dict) -> None:
    c.invite("ann")
    c.invite("bob")
    c.connect()
    api("PATCH", c.root, refusing)
    c.ends_with("ann", "bob")
    c.reports(unmanaged=["ann", "bob"])
    same([c.status["state"], c.unassigned()], ["rehearsal", []])
    api("PATCH", c.root, accepting)
    c.run()
    same(c.unassigned(), ["ann", "bob"])


@in_each_language
def test_a_frozen_directory_only_delays_announcements(c: Customer) -> None:
    announces_later(c, {"frozen": True}, {"frozen": False})


@in_each_language
def test_a_full_directory_only_delays_announcements(c: Customer) -> None:
    announces_later(c, {"quota_bytes": 1}, {"quota_bytes": None})
