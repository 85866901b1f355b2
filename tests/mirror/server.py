"""What an operator does to the test's cluster, and what a faulty proxy does to its answers."""
import json
import threading
import uuid
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import shell, up
from scim import FRONT, request
from waiting import wait_until
from web import CLOSE, connections

CTL = '"$ROLLCALL_BIN"/rollcallctl'


def url_of(port):
    return f"http://127.0.0.1:{port}"


def api(method, path, body=None, port=FRONT):
    answer = request(method, path, body, port=port)
    assert answer.status < 300, f"{method} {path}: {answer.status} {answer.json}"
    return answer.json


def new_token(role, port=FRONT, **fields):
    return api("POST", "/tokens", {"name": role, "role": role} | fields, port)["token"]


def back_up():
    shell(f"rm -f backup && {CTL} backup backup --socket $N/raft.sock")


def restore(folder="$D", port=FRONT, options=""):
    shell(f'"$ROOT"/deploy/local down --dir {folder} && rm -r {folder}/node-1 && {CTL} restore '
          f"backup --cluster c{uuid.uuid4().hex[:8]} --dir {folder}/node-1/wal {options}")
    vars(connections).clear()
    up(folder=folder, port=port)
    wait_until(lambda: request("GET", "/roles", port=port).status == 200)


def delete(org):
    api("DELETE", f"/directories/{org}?confirm={org}")


def load(org):
    shell(f"{CTL} directory load {org} backup --socket $N/raft.sock")


def response(body, status=200):
    content = body if isinstance(body, bytes) else json.dumps(body).encode()
    return b"HTTP/1.0 %d X\r\nContent-Length: %d\r\n\r\n%s" % (status, len(content), content)


@contextmanager
def _proxy(respond: Callable[[str, dict[str, str]], bytes]) -> Iterator[str]:
    """Yields a URL. `respond` gets the path of each GET, and the headers to forward."""
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            headers = dict(self.headers) | CLOSE | {"Accept-Encoding": "identity"}
            answer = respond(self.path, headers)
            with suppress(ConnectionError):
                self.wfile.write(answer)

        def do_POST(self) -> None:
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            headers = CLOSE | {"Authorization": self.headers["Authorization"]}
            answer = request("POST", self.path, body, headers=headers)
            self.wfile.write(response(answer.body, answer.status))

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as proxy:
        threading.Thread(target=proxy.serve_forever, args=[0.01]).start()
        try:
            yield url_of(proxy.server_port)
        finally:
            proxy.shutdown()


def failing_requests(fails: Callable[[], bool]) -> AbstractContextManager[str]:
    """Yields the URL of a proxy that answers 503 whenever `fails` returns true."""
    def respond(path: str, headers: dict[str, str]) -> bytes:
        if fails():
            return response({}, 503)
        answer = request("GET", path, headers=headers)
        return response(answer.body, answer.status)

    return _proxy(respond)


def answering_domains(replace: Callable[[], bytes]) -> AbstractContextManager[str]:
    """Yields the URL of a proxy whose response for the list of domains comes from `replace`."""
    def respond(path: str, headers: dict[str, str]) -> bytes:
        if path.endswith("/domains"):
            return replace()
        answer = request("GET", path, headers=headers)
        return response(answer.body, answer.status)

    return _proxy(respond)


@contextmanager
def short_pages(edit=lambda number, page: None):
    """Yields the URL of a proxy that asks for two users or events a page.

    `edit` sees each page of the access list, counted from 1, and may return another response.
    """
    pages = []

    def respond(path: str, headers: dict[str, str]) -> bytes:
        route, _, query = path.partition("?")
        if route.endswith(("/access-list", "/events")):
            kept = [one for one in query.split("&") if one and not one.startswith("limit=")]
            query = "&".join([*kept, "limit=2"])
        answer = request("GET", f"{route}?{query}", headers=headers)
        edited = None
        if route.endswith("/access-list"):
            pages.append(answer.json)
            edited = edit(len(pages), answer.json)
        return edited or response(answer.body, answer.status)

    with _proxy(respond) as url:
        yield url
    assert pages, "the job has not asked for the access list"
