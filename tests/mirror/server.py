"""What an operator does to the test's cluster, and what a faulty proxy does to its answers."""
import json
import re
import threading
import uuid
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import shell, up
from scim import FRONT, request
from waiting import wait_until
from web import CLOSE, Answer, connections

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
    # Without `Connection`, Java reuses the connection while it closes, and may lose a request.
    head = f"HTTP/1.0 {status} X\r\nConnection: close\r\nContent-Length: {len(content)}\r\n\r\n"
    return head.encode() + content


@contextmanager
def _proxy(respond: Callable[[str, str, Callable[[str], Answer]], bytes | None]) -> Iterator[str]:
    """Yields a URL. `respond` gets each method and path, and a function that forwards to a path.

    If it returns None, the request is forwarded as it is.
    """
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            def forward(path: str) -> Answer:
                return request(self.command, path, json.loads(body or "null"), headers=headers)

            body = self.rfile.read(int(self.headers["Content-Length"] or 0))
            headers = CLOSE | {"Authorization": self.headers["Authorization"]}
            if not (text := respond(self.command, self.path, forward)):
                answer = forward(self.path)
                text = response(answer.body, answer.status)
            with suppress(ConnectionError):
                self.wfile.write(text)

        do_POST = do_PUT = do_DELETE = do_GET

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as proxy:
        threading.Thread(target=proxy.serve_forever, args=[0.01]).start()
        try:
            yield url_of(proxy.server_port)
        finally:
            proxy.shutdown()


def failing_requests(fails: Callable[[], bool]) -> AbstractContextManager[str]:
    """Yields the URL of a proxy that answers 503 whenever `fails` returns true."""
    return _proxy(lambda *_: response({}, 503) if fails() else None)


@contextmanager
def before(pattern: str, act: Callable[[], object]) -> Iterator[str]:
    """Yields the URL of a proxy that calls `act` before each request whose "METHOD path" matches.

    If `act` returns bytes, they are the response. If it fails, so does the test.
    """
    errors = []

    def respond(method: str, path: str, _forward: object) -> bytes | None:
        try:
            result = re.search(pattern, f"{method} {path}") and act()
        except Exception as error:
            errors.append(error)
            return None
        return result if isinstance(result, bytes) else None

    with _proxy(respond) as url:
        yield url
    if errors:
        raise errors[0]


def answering_domains(replace: Callable[[], bytes | None]) -> AbstractContextManager[str]:
    return before("/domains$", replace)


def last_index() -> int:
    """Returns the number of the log's last entry."""
    page = request("GET", "/metrics").body.decode()
    return int(re.search(r"^rollcall_raft_last_index (\d+)", page, re.M)[1])


@contextmanager
def short_pages(edit=lambda number, page: None):
    """Yields the URL of a proxy that asks for two users or events a page.

    `edit` sees each page of the access list, counted from 1, and may return another response.
    """
    pages = []

    def respond(_method: str, path: str, forward: Callable[[str], Answer]) -> bytes:
        route, _, query = path.partition("?")
        if route.endswith(("/access-list", "/events")):
            kept = [one for one in query.split("&") if one and not one.startswith("limit=")]
            query = "&".join([*kept, "limit=2"])
        answer = forward(f"{route}?{query}")
        edited = None
        if route.endswith("/access-list"):
            pages.append(answer.json)
            edited = edit(len(pages), answer.json)
        return edited or response(answer.body, answer.status)

    with _proxy(respond) as url:
        yield url
    assert pages, "the job has not asked for the access list"
