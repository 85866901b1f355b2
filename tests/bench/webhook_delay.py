#!/usr/bin/env -S python3 -B
"""webhook_delay.py PORT TOKEN MS: times lone SCIM creates, and then how long after the answer of
each its webhook has arrived. It is client and receiver in one thread, on plain sockets."""
import json
import re
import socket
import statistics
import sys
import time

port, token, seconds = int(sys.argv[1]), sys.argv[2], int(sys.argv[3]) / 1000
client = socket.create_connection(("127.0.0.1", port), timeout=30)
listener = socket.create_server(("127.0.0.1", 0))
listener.settimeout(30)


def read_message(connection: socket.socket) -> bytes:
    text = b""
    while True:
        head, found, body = text.partition(b"\r\n\r\n")
        length = re.search(rb"(?i)content-length: (\d+)", head)
        if found and (len(body) >= int(length[1]) if length else
                      b"chunked" not in head or body.endswith(b"0\r\n\r\n")):
            return text
        text += connection.recv(65536) or sys.exit("a connection was closed")


def ask(method: str, path: str, body: str = "", header: str = "") -> bytes:
    client.sendall(f"{method} {path} HTTP/1.1\r\nHost: localhost\r\n{header}Content-Type: "
                   f"application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
    answer = read_message(client)
    assert answer.startswith(b"HTTP/1.1 20"), answer
    return answer


def create() -> None:
    ask("POST", "/scim/v2/Users", f'{{"userName":"{time.time_ns()}"}}',
        f"Authorization: Bearer {token}\r\n")


writes, delays, receiver = [], [], None
end = time.monotonic() + seconds
while (begun := time.monotonic()) < end:
    create()
    writes.append(time.monotonic() - begun)

url = f"http://127.0.0.1:{listener.getsockname()[1]}/"
created = ask("POST", "/webhooks", json.dumps({"url": url, "sync": False}))
end = time.monotonic() + seconds
while time.monotonic() < end or len(delays) < 10:
    create()
    answered = time.monotonic()
    receiver = receiver or listener.accept()[0]
    read_message(receiver)
    delays.append(time.monotonic() - answered)
    receiver.sendall(b"HTTP/1.1 204 No Content\r\n\r\n")
    time.sleep(0.002)  # The sender is idle when the next write begins.
ask("DELETE", re.findall(rb"/webhooks/\d+", created)[0].decode())
print(f"write_us={statistics.median(writes) * 1e6:.0f} "
      f"delay_us={statistics.median(delays) * 1e6:.0f}")
