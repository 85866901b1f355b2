#!/usr/bin/env -S python3 -B
"""What nginx answers to crowds. The arguments are the name of a test, and the ports to ask.

A stranger comes from 127.0.0.2, which the stack does not trust (front_test.c).
"""
import base64
import http.client
import json
import resource
import select
import socket
import subprocess
import sys
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, HTTPServer

import costly
from scim import FRONT, MESSAGES, Directory, patch_body, request, same
from waiting import wait_until
from web import PATIENCE_S

STRANGER = "127.0.0.2"
opened = ExitStack()


def begin(port, line, length, authorization="Bearer rcd_1"):
    """Sends the header of a stranger's request, and returns the socket."""
    one = socket.create_connection(("127.0.0.1", port), PATIENCE_S, (STRANGER, 0))
    one.sendall(f"{line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: {authorization}\r\n"
                f"Content-Type: application/json\r\nContent-Length: {length}\r\n\r\n".encode())
    return opened.enter_context(one)


def answer_of(one):
    with http.client.HTTPResponse(one) as response:
        response.begin()
        return response.status, response.headers["Retry-After"], json.load(response)


def answered(sockets):
    poll = select.poll()
    for one in sockets:
        poll.register(one, select.POLLIN)
    ready = dict(poll.poll(0))
    return [one for one in sockets if one.fileno() in ready]


def expect_refused(sockets, count, status):
    """So many of the requests, whose bodies never come, must be refused with this status."""
    wait_until(lambda: len(answered(sockets)) >= count)
    for one in answered(sockets)[:count]:
        got, retry, body = answer_of(one)
        same([got, retry, str(body["status"])], [status, "1", str(status)])
        same(body.get("schemas"), [MESSAGES + "Error"] if status == 429 else None)


def refusals(port):
    for path, limit, status in (("/scim/v2/Users", 64, 429), ("/users", 64, 503),
                                ("/directories/a/scim/v2/Users", 1280, 429),
                                ("/directories/a/users", 640, 503)):
        with opened:
            expect_refused([begin(port, f"POST {path}", 2) for _ in range(limit + 3)], 3, status)


def burst(port):
    """The headers come first, so that all 1,000 requests are under way at once."""
    body = json.dumps(patch_body(("replace", "active", False))).encode()
    directories = [Directory(f"d{port}-{number}") for number in range(20)]
    with ThreadPoolExecutor(20) as pool:
        users = list(pool.map(lambda d: d.users(50), directories))
    with opened:
        sockets = [begin(port, f"PATCH {d.root}/scim/v2/Users/{user}", len(body),
                         d.bearer["Authorization"])
                   for d, ids in zip(directories, users) for user in ids]
        for one in sockets:
            one.sendall(body)
        results = [answer_of(one) for one in sockets]
    same(Counter(f"{status} {user.get('detail', user.get('active'))}"
                 for status, _, user in results), {"200 False": 1000})


def paced(port):
    """Costly writes beside a busy neighbour get 200 or 429, and only the former are executed."""
    d, neighbour, statuses = Directory(f"p{port}"), Directory(f"n{port}"), {}
    users = [d.user(f"u{number}", **costly.roles(1200)) for number in range(48)]
    slow = [("replace", f'roles[value eq "r{number}"].display', "x") for number in range(25)]

    def write(user):
        title = 0
        while set(statuses.values()) <= {200}:
            title += 1
            body = patch_body(*slow, ("replace", "title", str(title)))
            statuses[user] = request("PATCH", f"{d.root}/scim/v2/Users/{user}?attributes=id",
                                     body, d.bearer, port).status
        return title - (statuses.get(user) == 429)

    with ThreadPoolExecutor(len(users)) as pool:
        titles = [pool.submit(write, user) for user in users]
        while not all(title.done() for title in titles):
            neighbour.send(200, "GET", "/Users", port=port)
    same(sorted(set(statuses.values()) - {200}), [429])
    d.user("last")  # It is queued behind any write that is left.
    same([int(d.send(200, "GET", f"/Users/{user}?attributes=title").json.get("title", 0))
          for user in users], [title.result() for title in titles])


def spellings(port):
    """Of the large bodies with one token, 8 are awaited. Another token is not affected."""
    d, other = Directory(f"s{port}"), Directory(f"o{port}")
    token = d.bearer["Authorization"].split()[1]

    def put(d, authorization):
        return begin(port, f"PUT {d.root}/scim/v2/Groups/g1", 1000000, authorization)

    with opened:
        forms = ["Bearer" + " " * (1 + 10 * number) + token for number in range(30)]
        forms += ["bEARER\t" + token + "\t" * number for number in range(10)]
        expect_refused([put(d, form) for form in forms], 32, 429)
        forms = [token, f"Bearer Bearer {token}", f"bearer  BEARER\t{token}"]
        expect_refused([put(d, form) for form in forms], 3, 429)
        one = put(other, other.bearer["Authorization"])
        one.sendall(b'{"displayName":"all"}'.ljust(1000000))
        same(answer_of(one)[0], 404)


def basic_keys(port):
    """Asks a server that answers with the key of the limits on large bodies."""
    def key(user, token, padding=""):
        text = base64.b64encode(f"{user}:{token}".encode()).decode().rstrip("=") + padding
        return subprocess.check_output(["curl", "-s", f"127.0.0.1:{port}", "-H",
                                        f"Authorization: bAsic{' ' * (1 + len(user) % 5)}{text}"])

    found = [{key("u" * length, "rcd_" + digits * 16, padding)
              for length in (*range(9), 9000) for padding in ("", "==")}
             for digits in ("01ab", "01ac")]
    same([len(found[0]), len(found[1]), len(found[0] | found[1])], [3, 3, 6])


def since_now(port):
    """A worker closes its connection after a refused body, and nginx all at a reload."""
    def reload_and_refuse():
        for _ in range(5):
            subprocess.run("kill -HUP $(cat $D/node-2/nginx.pid)", shell=True, check=True)
            for _ in range(40):
                same(request("POST", "/users", bytes(70000), port=FRONT + 1).status, 413)

    def ask(_):
        return request("GET", "/changes?since=now", port=port).status

    with ThreadPoolExecutor(5) as pool:
        trouble = pool.submit(reload_and_refuse)
        same(Counter(pool.map(ask, range(2000))), {200: 2000})
        trouble.result()


class Node(BaseHTTPRequestHandler):
    """Gives the statuses of `script` in turn, and the last one from then on. 0 is no answer."""
    script = [429]

    def do_GET(self):
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        status = self.script.pop(0) if len(self.script) > 1 else self.script[0]
        if status:
            self.send_response(status)
            self.send_header("Retry-After", "1")
            self.end_headers()
            self.wfile.write(b"{}")

    do_PUT = do_GET


def second_tries(port):
    """The front asks a mock at the next port, and a node that is down at the one after it."""
    def ask(script, method, length):
        Node.script = script
        one = begin(port, f"{method} /directories/a/scim/v2/Groups/g1", length)
        one.sendall(b"{}"[:length])
        return answer_of(one)[:2]

    with socket.socket() as down, HTTPServer(("127.0.0.1", port + 1), Node) as node, opened:
        down.bind(("127.0.0.1", port + 2))
        threading.Thread(target=node.serve_forever, daemon=True).start()
        same([ask([429], "PUT", 2) for _ in range(3)], [[429, "1"]] * 3)
        same(ask([0, 429], "PUT", 2), [504, None])  # The first try may have been executed.
        same(ask([0, 429], "GET", 0), [429, "1"])
        same(ask([429], "PUT", 1000000), [429, "1"])  # These two answer the probe.
        same(ask([503], "PUT", 1000000), [503, "1"])


resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
for argument in sys.argv[2:]:
    globals()[sys.argv[1]](int(argument))
