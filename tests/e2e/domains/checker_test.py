"""Which sender looks up domains, when it does so unasked, and which resolver it asks."""
import os
import socket
from datetime import timedelta
from pathlib import Path

import pytest

from dns_server import SILENT, DnsServer
from domain_claims import Claim, outcomes
from harness import STACK, down, kill, shell, up
from scim import FRONT, NODES, Directory, request
from shifted import shift_programs
from vendor import ask
from waiting import wait_until
from web import Answer

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("own_cluster")]
CTL = '"$ROLLCALL_BIN"/rollcallctl'
DEFAULT = "/directories/default"


def leads(node: int) -> bool:
    return request("GET", "/cluster", port=FRONT + node).json.get("leader") == node


@pytest.mark.cluster(nodes=3)
def test_the_next_leader_takes_over_requests_and_repetitions(dns):
    late, hanging = Claim(DEFAULT, "late.test"), Claim(DEFAULT, SILENT)
    assert late.check() == "missing"
    dns.publish(late.host, late.value)
    [leader] = wait_until(lambda: list(filter(leads, NODES)))
    hanging.request()
    wait_until(lambda: dns.queries(hanging.host))

    shell(f"kill -KILL $(cat node-{leader}/raft.pid)")
    wait_until(lambda: any(leads(node) for node in NODES if node != leader))
    assert hanging.outcome() == "failed"
    wait_until(lambda: late.get()["verified"])


@pytest.mark.cluster(nodes=3, ROLLCALL_DOCTOR_INTERVAL_MS=100)
def test_a_dead_sender_is_reported_and_its_node_hands_over(dns):
    """There is no webhook endpoint."""
    [leader] = wait_until(lambda: list(filter(leads, NODES)))
    shell(f"kill -KILL $(cat node-{leader}/sender.pid)")
    claim, unasked = Claim(DEFAULT, "asked.test"), Claim(DEFAULT, "unasked.test")
    dns.publish(claim.host, claim.value)
    claim.request()

    def get(path: str) -> Answer:
        return request("GET", path, port=FRONT + leader)

    def reports() -> bool:
        return "sender" in [problem["kind"] for problem in get("/cluster").json["problems"]]

    wait_until(reports)
    assert claim.outcome() == "found"
    wait_until(lambda: b"\nrollcall_domains_queued 1\n" in get("/metrics").body)
    ask(204, "DELETE", f"{unasked.list_path}/{unasked.name}")
    wait_until(lambda: not reports())


def test_after_an_hour_only_unsettled_claims_are_looked_up(dns):
    holder, second = Claim(Directory("holder").root, "both.test"), Claim(DEFAULT, "both.test")
    unasked = Claim(DEFAULT, "unasked.test")
    dns.publish(holder.host, holder.value, second.value)
    dns.publish(unasked.host, unasked.value)
    assert [holder.check(), second.check()] == ["found", "taken"]
    ask(204, "DELETE", f"{holder.list_path}/both.test")
    queries = dns.queries("both.test")

    down()
    programs = shift_programs(Path(os.environ["ROLLCALL_BIN"]), STACK, timedelta(hours=1))
    up(f"ROLLCALL_BIN={programs}")
    wait_until(lambda: unasked.get()["verified"])
    assert dns.queries("both.test") == queries
    assert second.get()["dns"] == "taken"


@pytest.mark.cluster(second=True)
def test_a_trial_of_a_restore_asks_nothing(dns):
    claim = Claim(DEFAULT, "trial.test")
    kill("sender")
    claim.request()
    shell(f"{CTL} backup saved --socket $N/raft.sock")
    down()
    shell(f"rm -r $N nodes && mkdir -m 700 $N && "
          f"{CTL} restore saved --dir $N/wal --cluster trial --trial")
    up()

    # Another cluster answers several checks meanwhile, so the trial's sender has had time to ask.
    port = int(os.environ["SECOND_PORT"])
    ask(201, "POST", claim.list_path, {"name": "witness.test"}, port=port)
    for _ in range(2):
        ask(200, "PATCH", f"{claim.list_path}/witness.test", {"checking": True}, port=port)
        wait_until(lambda: not ask(200, "GET", claim.list_path, port=port)[0]["checking"])
    assert claim.get()["checking"]
    assert not dns.queries(claim.host)


@pytest.mark.cluster(nodes=0)
@pytest.mark.needs("namespaces")
def test_the_current_resolv_conf_counts_without_its_search_domains():
    (STACK / "resolv.conf").write_text("nameserver 127.0.0.2\n")
    shell("ip link set lo up && mount --bind resolv.conf /etc/resolv.conf")
    up("ROLLCALL_DNS_SERVERS=")
    with DnsServer(("127.0.0.1", 53)) as dns:
        plain, searched = Claim(DEFAULT, "plain.test"), Claim(DEFAULT, "searched.test")
        dns.publish(plain.host, plain.value)
        dns.publish(f"{searched.host}.corp.test", searched.value)
        assert plain.check() == "failed"

        (STACK / "resolv.conf").write_text("nameserver 127.0.0.2\nnameserver 127.0.0.1\n"
                                           "search corp.test\noptions ndots:5\n")
        assert outcomes(plain, searched) == {"plain.test": "found", "searched.test": "missing"}
    down()


@pytest.mark.cluster(nodes=0)
def test_the_second_resolver_answers_if_the_first_hangs(dns):
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind(("127.0.0.1", 0))
        up(f"ROLLCALL_DNS_SERVERS=127.0.0.1:{silent.getsockname()[1]},$ROLLCALL_DNS_SERVERS")
        claim = Claim(DEFAULT, "second.test")
        dns.publish(claim.host, claim.value)
        assert claim.check() == "found"
