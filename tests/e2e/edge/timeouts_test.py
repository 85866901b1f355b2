#!/usr/bin/python3 -B
"""Compares the timeouts of the C sources with those of a running node and both fronts."""
import os
import re
from pathlib import Path

ROOT, STACK = Path(os.environ["ROOT"]), Path(os.environ["D"])
SOURCE = "".join(path.read_text() for top in ("app", "raft")
                 for path in (ROOT / top).rglob("*.[ch]"))


def constant(name):
    text, = re.findall(rf"^#define {name} +([^/\n]+)", SOURCE, re.M)
    text = re.sub(r"[A-Z_]+", lambda inner: str(constant(inner[0])), text)
    return eval(text.replace("u", ""))


def setting(name):
    return int(re.search(rf'"ROLLCALL_{name}",\s+"(\d+)"', SOURCE)[1])


def timeout(folder, location, kind="read"):
    """Returns the milliseconds that the location sets, or else inherits."""
    text = "".join(path.read_text() for path in (STACK / folder).glob("*.conf"))
    text = re.sub(r"#.*", "", text)
    block = r"\blocation ([^{]+?) +\{((?:[^{}]|\{[^{}]*\})*)\}"
    own, = (body for name, body in re.findall(block, text) if name.endswith(location))
    return 1000 * int(re.search(rf"_{kind}_timeout (\d+)s;", own + re.sub(block, "", text))[1])


def rising(*times):
    assert list(times) == sorted(set(times)), times


NODE, LOCAL, PACKAGED = "node-1", ".", "far"
PLAIN, FEED = "/readyz", "(?:changes|events)$"
queue, deadline = constant("FAIR_WAIT_MS"), setting("DEADLINE_MS")
worker = queue + max(deadline, constant("REPLY_HEAD_MS"))

rising(queue, constant("BUSY_WAIT_MS"), constant("REPLICA_WAIT_MS"), deadline)
rising(constant("PACING_LARGE_WAIT_MS") + deadline, constant("STAGED_DEADLINE_MS"))
rising(worker, timeout(NODE, PLAIN))
for edge in (NODE, LOCAL, PACKAGED):
    for where in ("@scim_write", "@again", "/.probe"):
        rising(worker, timeout(edge, where))
    for where in ("/.large", "@large_again"):
        rising(constant("STAGED_DEADLINE_MS"), timeout(edge, where))
    for where in (FEED, "@follow_again", "@now_again", "@event_source"):
        rising(1000 * constant("FEED_WAIT_S_MAX") + deadline, timeout(edge, where))
for front in (LOCAL, PACKAGED):
    rising(2 * setting("ELECTION_MS"), timeout(front, PLAIN), deadline)
rising(timeout(NODE, "/.large"), timeout(PACKAGED, "/.large"))
rising(timeout(NODE, PLAIN) + timeout(NODE, "@again", "next_upstream") + timeout(NODE, "@again"),
       timeout(PACKAGED, "@again"))
