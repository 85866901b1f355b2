"""The sender's lookups of claimed domains, at Unbound. The cases of a test run side by side."""
import re
import time

import pytest

from dns_server import BROKEN, SILENT
from domain_claims import Claim, outcomes
from harness import STACK
from scim import Directory, request
from vendor import ask
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("dns")]

# Each domain has the records at its challenge, and the outcome.
RECORDS = {
    "plain.test": (['TXT "{value}"'], "found"),
    "split.test": (['TXT "{head}" "" "{tail}"'], "found"),
    "xn--bcher-kva.test": (['TXT "{value}"'], "found"),
    ".".join(["a" * 63] * 3 + ["b.c.test"]): (['TXT "{value}"'], "found"),
    "large.test": ([*(f'TXT "{n:0200}"' for n in range(100)), 'TXT "{value}"'], "found"),
    "halves.test": (['TXT "{head}"', 'TXT "{tail}"'], "other_value"),
    "longer.test": (['TXT "{value}0"'], "other_value"),
    "zero.test": ([r'TXT "{value}\000"'], "other_value"),
    "empty.test": (['TXT ""'], "missing"),
    "named.test": (['TXT "rollcall={value}"'], "other_value"),
    "earlier.test": (['TXT "v=spf1 -all"', f'TXT "{"a1" * 16}"', 'TXT "MS=ms1"'], "other_value"),
    "foreign.test": (['TXT "v=spf1 -all"', f'TXT "other-site={"a1" * 16}"'], "missing"),
    "quoted.test": ([r'TXT "\"{value}\""'], "other_value"),
    "absent.test": ([], "missing"),
    "address.test": (["A 127.0.0.1"], "missing"),
    "dangling.test": (["CNAME nowhere.test."], "alias"),
    "loop.test": (["CNAME _rollcall-challenge.loop.test."], "failed"),
    BROKEN: ([], "failed"),
}


def metric(name: str) -> int:
    return int(re.findall(rf"^{name} (\d+)$", request("GET", "/metrics").body.decode(), re.M)[0])


def test_one_record_must_have_exactly_the_value(d, dns):
    gauges = [f"rollcall_domains{end}" for end in ("", "_verified", "_failed")]
    before = {name: metric(name) for name in gauges}
    claims = [Claim(d.root, name) for name in RECORDS]
    for claim in claims:
        parts = {"value": claim.value, "head": claim.value[:9], "tail": claim.value[9:]}
        dns.set(claim.host, *(record.format(**parts) for record in RECORDS[claim.name][0]))

    assert outcomes(*claims) == {name: outcome for name, (_, outcome) in RECORDS.items()}
    assert all(one.get()["verified"] == (one.get()["dns"] == "found") for one in claims)
    assert [metric(name) - before[name] for name in gauges] == [len(RECORDS), 5, 2]
    assert "event=lookup_failed" in (STACK / "node-1/log/sender.log").read_text()


def test_a_value_under_another_name_does_not_count(d, dns):
    expected = {"alias.test": "alias", "hosted.test": "alias", "wild.test": "missing",
                "sub.parent.test": "missing", "apex.test": "missing"}
    claims = [Claim(d.root, name) for name in expected]
    for name in "host.test", "_rollcall-challenge.parent.test", "apex.test":
        dns.publish(name, *(claim.value for claim in claims))
    dns.set("_rollcall-challenge.alias.test", "CNAME host.test.")
    dns.set("*.hosted.test", "CNAME host.test.")
    dns.publish("*.wild.test", "v=spf1 -all")

    assert outcomes(*claims) == expected
    assert not any(claim.get()["verified"] for claim in claims)


def test_no_answer_is_cached_and_none_ends_a_verification(cluster, dns):
    claim = Claim("/directories/default", "late.test")
    unasked = Claim("/directories/default", "unasked.test")
    assert claim.check() == "missing"
    dns.publish(claim.host, claim.value)
    assert claim.check() == "found"
    dns.stop()
    try:
        assert claim.check() == "failed"
    finally:
        dns.start()
    assert claim.get()["verified"]
    assert not dns.queries(unasked.host)


def test_hanging_lookups_hold_up_no_other_directory(d, dns):
    hanging = [Claim(d.root, f"{number}.{SILENT}") for number in range(100)]
    other = Claim(Directory("other").root, "other.test")
    dns.publish(other.host, other.value)
    for claim in hanging:
        claim.request()

    assert other.check() == "found"
    assert metric("rollcall_domains_checking") > 0
    wait_until(lambda: {one["dns"] for one in ask(200, "GET", f"{d.root}/domains")} == {"failed"})


def test_endless_checks_cause_few_lookups_and_log_entries(d, dns):
    claim = Claim(d.root, "eager.test")
    began, index = time.monotonic(), metric("rollcall_raft_applied_index")

    def is_asked_thrice() -> bool:
        claim.request()
        return len(dns.queries(claim.host)) >= 3

    wait_until(is_asked_thrice)
    assert time.monotonic() - began > 5.9
    assert metric("rollcall_raft_applied_index") - index <= 15
