"""Huge, slow and malformed answers, which Unbound would never send."""
import struct
import time
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from socketserver import (BaseRequestHandler, StreamRequestHandler, ThreadingTCPServer,
                          ThreadingUDPServer)
from threading import Thread

import pytest

from dns_server import address_of_tests
from domain_claims import Claim, outcomes

ANSWER = 0x8180
TRUNCATED = 0x0200
OVER_TCP = {"huge", "dripping", "cut", "empty"}
FOUND = {"huge", "slow"}
FAILED = {"dripping", "cut", "empty", "short", "counted", "looping", "overlong", "foreign", "code"}
values: dict[str, bytes] = {}


def case_of(query: bytes) -> str:
    rest = query.partition(b"_rollcall-challenge")[2]
    return rest[1:1 + rest[0]].decode()


def record(text: bytes, name_at: int = 12, excess: int = 0) -> bytes:
    return struct.pack("!HHHIHB", 0xc000 | name_at, 16, 1, 60, len(text) + 1,
                       len(text) + excess) + text


def message(query: bytes, *records: bytes, flags: int = ANSWER) -> bytes:
    head = query[:2] + struct.pack("!5H", flags, 1, len(records), 0, 0)
    return head + query[12:] + b"".join(records)


def answer_to(query: bytes) -> bytes:
    """Even the malformed answers have the right value, wherever it fits."""
    value = values[case_of(query)]
    good = record(value)
    return {
        "huge": message(query, *[record(b"x" * 255)] * 243, good),
        "empty": b"",
        "short": query[:3],
        "counted": message(query, good, *[b""] * 60000),
        "looping": message(query, record(value, name_at=len(query))),
        "overlong": message(query, record(value, excess=100)),
        "foreign": message(query.replace(b"foreign", b"another"), good),
        "code": message(query, good, flags=ANSWER | 9),
    }.get(case_of(query), message(query, good))


class OverUdp(BaseRequestHandler):
    def handle(self) -> None:
        query, listener = self.request
        if case_of(query) == "slow":
            time.sleep(1.5)  # The answer to the first try comes during the second.
        is_large = case_of(query) in OVER_TCP
        answer = message(query, flags=ANSWER | TRUNCATED) if is_large else answer_to(query)
        with suppress(OSError):
            listener.sendto(answer, self.client_address)


class OverTcp(StreamRequestHandler):
    def handle(self) -> None:
        query = self.rfile.read(int.from_bytes(self.rfile.read(2)))
        answer = answer_to(query)
        framed = len(answer).to_bytes(2) + answer
        with suppress(OSError):
            if case_of(query) == "dripping":
                for byte in framed:
                    self.wfile.write(bytes([byte]))
                    time.sleep(0.2)
            elif case_of(query) == "cut":
                self.wfile.write(framed[:-1])
            else:
                self.wfile.write(framed)
                self.rfile.read()


class TcpServer(ThreadingTCPServer):
    allow_reuse_address = True


@pytest.fixture
def bad_resolver() -> Iterator[None]:
    with ExitStack() as stack:
        for kind, handler in (ThreadingUDPServer, OverUdp), (TcpServer, OverTcp):
            server = stack.enter_context(kind(address_of_tests(), handler))
            Thread(target=server.serve_forever).start()
            stack.callback(server.shutdown)
        yield


def found_in_round(root: str, number: int) -> set[str]:
    """Checks a new claim of each case at once, and returns the cases that verified."""
    claims = {case: Claim(root, f"{case}.round-{number}.test") for case in FOUND | FAILED}
    values.update({case: claim.value.encode() for case, claim in claims.items()})
    results = outcomes(*claims.values())
    failed = {case for case, claim in claims.items() if results[claim.name] == "failed"}
    assert failed >= FAILED, results
    return {case for case, claim in claims.items() if results[claim.name] == "found"}


def test_every_check_ends_and_no_malformed_answer_verifies(d, bad_resolver):
    """Nothing restarts a sender here, so the outcomes also show that it has survived.

    On a busy machine a good answer can miss the lookup's deadline, so there are three tries.
    """
    for number in range(3):
        if (found := found_in_round(d.root, number)) == FOUND:
            break
    assert found == FOUND
