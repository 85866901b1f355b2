#!/usr/bin/env -S python3 -B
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


def tries(folder, path):
    """Returns the locations of the first and the second try of a write."""
    text = "".join(file.read_text() for file in (STACK / folder).glob("*.conf"))
    patient, = re.findall(r"location ~ (\S+) \{\s+if \(\$only_reads = 0\)", text)
    rows = re.findall(r'"~(.*)" (@\w+);', re.search(r"\$plain_again \{([^}]*)", text)[1])
    return ("@scim_write" if re.search(patient, path) else "/",
            next((where for pattern, where in rows if re.search(pattern, "0 " + path)), "@again"))


def rising(*times):
    assert list(times) == sorted(set(times)), times


NODE, LOCAL, PACKAGED = "node-1", ".", "far"
PLAIN, FEED = "/readyz", "(?:changes|events)$"
queue, deadline = constant("FAIR_WAIT_MS"), setting("DEADLINE_MS")
worker = queue + max(deadline, constant("REPLY_HEAD_MS"))

rising(queue, constant("BUSY_WAIT_MS"), constant("REPLICA_WAIT_MS"), deadline)
rising(constant("PACING_LARGE_WAIT_MS") + deadline, constant("EXCHANGE_WRITE_MS"))
rising(worker, timeout(NODE, PLAIN))
for edge in (NODE, LOCAL, PACKAGED):
    for url in ("/rules", "/directories/a/rules",
                "/mappings/g1", "/directories/a/mappings/g1", "/directories/a",
                "/scim/v2/Groups/g1"):
        assert tries(edge, url) == ("@scim_write", "@large_again"), (edge, url)
    assert tries(edge, "/directories/a/users") == ("/", "@again"), edge
    for where in ("@scim_write", "@again", "/.probe"):
        rising(worker, timeout(edge, where))
    for where in ("/.large", "@large_again"):
        rising(constant("EXCHANGE_WRITE_MS"), timeout(edge, where))
    for where in (FEED, "@follow_again", "@now_again", "@event_source"):
        rising(1000 * constant("FEED_WAIT_S_MAX") + deadline, timeout(edge, where))
for front in (LOCAL, PACKAGED):
    rising(2 * setting("ELECTION_MS"), timeout(front, PLAIN), deadline)
rising(timeout(NODE, "/.large"), timeout(PACKAGED, "/.large"))
rising(constant("PACING_LARGE_WAIT_MS"), constant("UPLOAD_QUEUE_WAIT_MS"))
rising(1000 * constant("OUTPUT_ANSWER_S"), 1000 * constant("OUTPUT_PLAN_S"),
       constant("UPLOAD_ANSWER_MS") - constant("UPLOAD_QUEUE_WAIT_MS"))
for where in ("@file", "@file_again"):
    for edge in (NODE, LOCAL):
        rising(constant("UPLOAD_ANSWER_MS") + worker, timeout(edge, where))
    rising(timeout(NODE, where), timeout(PACKAGED, where))
rising(timeout(NODE, PLAIN) + timeout(NODE, "@again", "next_upstream") + timeout(NODE, "@again"),
       timeout(PACKAGED, "@again"))
