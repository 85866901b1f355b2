"""Today's mirror with a real server of 0.10.0, which has no domains, reports or announcements."""
import pytest

from customer import EACH_LANGUAGE, Customer
from job import ROOT, Refused, raises
from scim import same

pytestmark = [
    pytest.mark.group("mirror/older_server_in_{language}"),
    pytest.mark.needs("mirror", "0.10.0"),
    pytest.mark.cluster(ROLLCALL_BIN=ROOT / "build/upgrade/0.10.0/build/debug"),
    pytest.mark.parametrize("language, database", EACH_LANGUAGE, scope="module"),
]
# Only the watched callbacks do without `owns`.
OPTIONS = {"without": "domains", "watch": lambda **_: "run"}


def test_connect_with_domains_is_refused(c: Customer) -> None:
    with raises(Refused, "does not verify domains"):
        c.connect()
    c.run()
    same(c.status["state"], "off")


def test_members_are_listed_and_removed_without_an_error(c: Customer) -> None:
    for name in "ann", "bob", "liz", "tom":
        c.invite(name)
    c.jobs[0].call("connect", c.org, provider="entra", **OPTIONS)
    log = c.jobs[0].log.read_text()
    c.use("entra")
    c.join("ann", "bob")
    c.run(**OPTIONS)
    c.invite("liz", "guest")
    c.ends_with("ann", "bob", "liz", "tom", **OPTIONS)
    same(c.unassigned(), ["liz", "tom"])
    c.go_live()
    c.leave("bob")
    c.ends_with("ann", "liz", **OPTIONS)
    c.jobs[0].call("disconnect", c.org, **OPTIONS)
    c.leave("ann")
    c.ends_with("ann", "liz", **OPTIONS)
    same(c.jobs[0].log.read_text(), log)
