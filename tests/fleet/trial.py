"""A trial of a backup beside the real cluster. No actor runs then.

The trial has the real endpoints and their secrets. So if it delivered anything, the receivers
would get events that the model lacks, and their next check would fail.
"""
import claims
from client import Client
from fleet import Fleet
from journal import wait_until
from stack import NODES, Stack


def try_backup(fleet: Fleet, trial: Stack) -> None:
    d = fleet.claimants[0]
    domain = f"{d.text()}.test"
    claims.add(d, domain)
    trial.start_from(fleet.clusters.back_up(fleet.clusters.first).path, "--trial")
    client = Client(trial.port)
    client.ask("PATCH", f"{d.root}/domains/{domain}", {"checking": True})
    for r in fleet.receivers:
        client.ask("PATCH", r.path, {"paused": False})
    runs = {c: client.ask("GET", f"{c.root}/source").json["run"] for c in fleet.customers}
    for c in fleet.customers:
        client.ask("POST", f"{c.root}/source/run", None, (202,))
        refusal = client.ask("POST", f"{c.root}/source/runs", {"type": "ldap"}, (409,))
        assert "trial" in refusal.json["detail"], refusal.json
    trial.kill(f"{NODES[0]}/raft", f"{NODES[0]}/sender")
    log = trial.folder / NODES[0] / "log/sender.log"
    line = f"pid={trial.pids[f'{NODES[0]}/sender']} event=standing_by"
    wait_until(lambda: line in log.read_text(), "the trial's sender to stand by")
    fleet.check()
    for c, run in runs.items():
        assert client.ask("GET", f"{c.root}/source").json["run"] == run, f"{c.name} ran in a trial"
    shown, = (one for one in client.ask("GET", f"{d.root}/domains").json if one["name"] == domain)
    assert shown["checking"], f"a trial has looked up {shown}"
    trial.stop("the end of the trial")
