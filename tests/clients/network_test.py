"""A library against scripted servers. A test with the fixture `call` runs in both languages."""

import base64
import hmac
import json
import os
import pickle
import socket
import sqlite3
import ssl
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from traceback import TracebackException
from types import SimpleNamespace
from unittest.mock import patch

import pytest
from pytest import raises

import rollcall_client as library
from harness import STACK, issue
from rollcall_client.http.api import Api
from rollcall_client.http.webhook import verify
from scim import same
from scripted import Scripted, hang_up, reply, reply_and_time_out, trickle, tunnel

DEPLOY = Path(__file__).resolve().parents[2] / "deploy"

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=0)]
TYPESCRIPT = [pytest.mark.needs("npm")]

TOKEN = "rc-0123456789abcdef"
ANSWER = {"path": "/x?q=1"}
CALLBACKS = {"create": lambda *_: 1, "end_sessions": lambda *_: None}


class _Python:
    """The calls of network.mjs."""

    def request(url, token, timeout, method, body):
        return Api(url, token, timeout).request(method, "/x?q=1", body)

    def verify(secret, body, headers):
        return verify(secret, body.encode(), headers)

    def link_by_own_transport(url, token, fails):
        def send(method, target, headers, body, timeout):
            if fails:
                raise OSError(f"no route for {headers}")
            return 200, {}, json.dumps({"url": target}).encode()

        transport = SimpleNamespace(send=send)
        return library.Rollcall(url, token, transport=transport, **CALLBACKS).link("acme")


def _call_python(name, *arguments):
    """Returns the result, or the error with all that an error tracker would log of it."""
    try:
        return getattr(_Python, name)(*arguments)
    except Exception as error:
        library_frames = error.__traceback__.tb_next.tb_next
        trace = TracebackException(type(error), error, library_frames, capture_locals=True)
        logged = "".join(trace.format()) + repr(vars(error))
        return {"error": type(error).__name__, "message": str(error), "logged": logged}


@pytest.fixture(scope="module", params=["python", pytest.param("typescript", marks=TYPESCRIPT)])
def call(request):
    def call_typescript(*words):
        print(json.dumps(words), file=node.stdin, flush=True)
        return json.loads(node.stdout.readline())

    if request.param == "python":
        yield _call_python
        return
    compiled = DEPLOY / "examples/app/dist/rollcall-client"
    command = ["node", Path(__file__).with_name("network.mjs"), compiled.as_uri()]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, text=True, **pipes) as node:
        yield call_typescript


@pytest.fixture(scope="module")
def tls(cluster: Path) -> ssl.SSLContext:
    """The context of a server whose certificate the library trusts."""
    issue("server", "IP:127.0.0.1")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(cluster / "server.pem", cluster / "server.key")
    os.environ["SSL_CERT_FILE"] = str(cluster / "server.pem")
    return context


def _request(call, *steps, method="GET", token=TOKEN, timeout=60):
    """Returns the result of one call, and the requests that it made."""
    with Scripted(*steps) as server:
        body = {"a": 1} if method == "POST" else None
        return call("request", server.url, token, timeout, method, body), server.requests


def _receive(call, message, secret="whsec_a2V5"):
    body = json.dumps(message)
    now = str(int(time.time()))
    digest = base64.b64encode(hmac.digest(b"key", f"id.{now}.{body}".encode(), "sha256")).decode()
    headers = {"webhook-id": "id", "webhook-timestamp": now, "webhook-signature": f"v1,{digest}"}
    return call("verify", secret, body, headers)


def _echo(api, name, times=1):
    for path in (f"/{name}/{number}" for number in range(times)):
        same(api.request("GET", path), {"path": path})


def test_a_get_is_repeated_after_a_lost_connection_502_or_504(call):
    cut_off = hang_up("HTTP/1.1 200 X\r\nContent-Length: 9\r\n\r\n{}")
    for fault in hang_up(), cut_off, reply(502), reply(504):
        result, requests = _request(call, fault, fault)
        same([result, len(requests)], [ANSWER, 3])


def test_a_get_is_sent_at_most_four_times_with_pauses(call):
    for fault in hang_up(), reply(502):
        result, requests = _request(call, *[fault] * 9)
        same([result["error"], len(requests)], ["Unavailable", 4])
        assert requests[-1].time - requests[0].time > 0.15


def test_a_failed_write_or_a_500_is_not_repeated(call):
    for method, fault in ("POST", hang_up()), ("POST", reply(504)), ("GET", reply(500)):
        result, requests = _request(call, fault, method=method)
        same([result["error"], len(requests)], ["Unavailable", 1])


def test_a_write_is_repeated_under_its_key_after_429_and_503(call):
    dated = reply(503, "{}", "Retry-After: Thu, 01 Jan 1970 00:00:00 GMT")
    result, requests = _request(call, reply(429, "{}", "Retry-After: 2"), dated, method="POST")
    same([result, len(requests)], [ANSWER, 3])
    [(key, body)] = {(one.headers["Idempotency-Key"], one.body) for one in requests}
    assert key and json.loads(body) == {"a": 1}
    assert requests[1].time - requests[0].time > 1.9


def test_the_timeout_bounds_slow_headers_slow_bodies_and_retries(call):
    slow_headers = [trickle("HTTP/1.0 200 X\r\nA: b", "\r\n\r\n{}")]
    slow_body = [trickle("HTTP/1.0 200 X\r\n\r\n", "{}")]
    for steps in slow_headers, slow_body, [reply(503)] * 2:
        same(_request(call, *steps, timeout=1.5)[0].get("error"), "Unavailable")


def test_the_answer_of_a_proxy_is_explained(call):
    moved = reply(301, "", "Server: edge", "Location: /moved?userName=ann")
    for step, words in (moved, "301 with a redirect to /moved."), (reply(403), "403 without"):
        result, requests = _request(call, step)
        same([result["error"], len(requests)], ["Unavailable", 1])
        assert words in result["message"] and "`url`" in result["message"], result["message"]
    assert "(edge)" in _request(call, moved)[0]["message"]


def test_json_that_is_no_object_is_no_answer(call):
    for step in reply(404, "null"), reply(200, "7"):
        same(_request(call, step)[0]["error"], "Unavailable")


def test_white_space_around_token_and_secret_is_dropped(call):
    requests = _request(call, token=f" {TOKEN}\r\n")[1]
    same([one.headers["Authorization"] for one in requests], [f"Bearer {TOKEN}"])
    same(_receive(call, {}, " whsec_a2V5\n"), {})


def test_a_bad_token_is_refused_before_any_request(call):
    error = "ValueError" if call is _call_python else "TypeError"
    for token in f"{TOKEN}\nx", f"Bearer {TOKEN}", f"{TOKEN}\u200b":
        result, requests = _request(call, token=token)
        same([result["error"], requests], [error, []])
        assert "token" in result["message"] and TOKEN not in result["logged"]


def test_no_error_contains_the_token(call):
    for step in (
        hang_up(),
        hang_up(f"Bearer {TOKEN}\r\n"),
        reply(200, TOKEN),
        reply(302, "", f"Location: /{TOKEN}"),
        reply(401, json.dumps({"detail": f"{TOKEN} is unknown"})),
        reply(502, TOKEN),
    ):
        result = _request(call, step, method="POST")[0]
        assert TOKEN not in result["logged"], result["message"]


def test_the_transport_can_be_replaced(call):
    with Scripted() as server:
        same(call("link_by_own_transport", server.url, TOKEN, False), f"{server.url}/tokens")
        result = call("link_by_own_transport", server.url, TOKEN, True)
    same([result["error"], server.requests], ["Unavailable", []])
    assert "no route" in result["logged"] and TOKEN not in result["logged"]


def test_nul_is_replaced_except_in_keys(call):
    sent = {"users": [{"name": "\0a\0", "externalId": "k\0"}, "\0", r"\u0000", None]}
    parsed = {"users": [{"name": "\ufffda\ufffd", "externalId": "k\0"}, "\ufffd", r"\u0000", None]}
    same(_request(call, reply(200, json.dumps(sent)))[0], parsed)
    same(_receive(call, sent), parsed)


def test_python_threads_share_one_tls_context_and_keep_their_connections(tls):
    load = ssl.SSLContext.load_default_certs
    counted = patch.object(ssl.SSLContext, "load_default_certs", autospec=True, side_effect=load)
    with Scripted(tls=tls) as server, counted as loads, ThreadPoolExecutor(4) as pool:
        api = Api(server.url, TOKEN, 60)
        list(pool.map(lambda name: _echo(api, name, 10), range(8)))
    same(loads.call_count, 1)
    assert len(server.connections) <= 4


def test_python_leaves_the_parent_its_connection_after_a_fork(tls):
    script = Path(__file__).with_name("forking.py")
    with Scripted(tls=tls) as server:
        subprocess.run([sys.executable, script, server.url, TOKEN], check=True)
    same(len(server.connections), 2)
    first, second = server.connections
    for one in server.requests:
        assert one.connection is (second if one.path.startswith("/child") else first), one.path


def test_python_uses_tls_only_in_the_calling_thread(tls):
    threads = []

    class RecordingSocket(ssl.SSLSocket):
        def do_handshake(self):
            threads.append(threading.get_ident())
            super().do_handshake()

    context = ssl.create_default_context()
    context.sslsocket_class = RecordingSocket
    with Scripted(tls=tls) as server:
        _echo(Api(server.url, TOKEN, 60, library.HttpTransport(ssl_context=context)), "first")
    same(threads, [threading.get_ident()])


def test_python_does_not_wait_for_a_silent_tls_server():
    with socket.create_server(("127.0.0.1", 0)) as silent:
        api = Api(f"https://127.0.0.1:{silent.getsockname()[1]}", TOKEN, 1)
        raises(library.Unavailable, _echo, api, "first")


def test_python_has_time_to_retry_after_a_stalled_handshake(tls):
    timeouts = []

    class StallingSocket(ssl.SSLSocket):
        def do_handshake(self):
            timeouts.append(self.gettimeout())
            if len(timeouts) == 1:
                raise TimeoutError("timed out")
            super().do_handshake()

    context = ssl.create_default_context()
    context.sslsocket_class = StallingSocket
    with Scripted(tls=tls) as server:
        _echo(Api(server.url, TOKEN, 60, library.HttpTransport(ssl_context=context)), "first")
    assert timeouts[0] <= 30, timeouts


def test_python_refuses_a_certificate_for_another_name(tls):
    with Scripted(tls=tls) as server, raises(library.Unavailable) as caught:
        _echo(Api(server.url.replace("127.0.0.1", "localhost"), TOKEN, 60), "first")
    assert "Hostname mismatch" in str(caught.value.__cause__)


def test_python_replaces_a_connection_that_the_server_closed(tls):
    for context in None, tls:
        with Scripted(tls=context) as server:
            api = Api(server.url, TOKEN, 60)
            _echo(api, "first")
            server.steps.append(hang_up())  # The connection closes as the request arrives.
            idle, closed = threading.Event(), threading.Event()
            server.steps.append(reply_and_time_out(idle, closed))
            api.request("POST", "/", {"a": 1})
            same(*(one.headers["Idempotency-Key"] for one in server.requests[1:]))
            idle.set()
            assert closed.wait(60)
            api.request("DELETE", "/")
            with patch("rollcall_client.transport.MAX_IDLE_S", -1):
                _echo(api, "much-later")
        same(len(server.connections), 4)


def test_python_does_not_wait_for_a_slow_name_lookup():
    released = threading.Event()

    def look_up(*_):
        released.wait(30)
        released.set()
        return []

    with patch("socket.getaddrinfo", look_up):
        same(_request(_call_python, timeout=0.3)[0]["error"], "Unavailable")
    assert not released.is_set()
    released.set()


def test_python_verifies_certificates_with_the_given_context(tls):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    with Scripted(tls=tls) as server:
        for transport in None, library.HttpTransport(ssl_context=context):
            api = Api(server.url, TOKEN, 60, transport)
            with patch.dict(os.environ, SSL_CERT_FILE=""), raises(library.Unavailable) as caught:
                _echo(api, "untrusted")
            assert isinstance(caught.value.__cause__, ssl.SSLCertVerificationError)
        context.load_verify_locations(STACK / "server.pem")
        _echo(api, "trusted")


def test_python_follows_proxy_variables_only_on_request():
    with Scripted() as server, Scripted() as proxy:
        for wish, exempt, path in (
            (None, "", "/"),
            (True, "", f"{server.url}/"),
            (True, "127.0.0.1", "/"),
        ):
            with patch.dict(os.environ, http_proxy=proxy.url, no_proxy=exempt):
                api = Api(server.url, TOKEN, 60, library.HttpTransport(proxy=wish))
                same(api.request("GET", "/"), {"path": path})
        same([len(server.requests), len(proxy.requests)], [2, 1])
        raises(ValueError, library.HttpTransport, proxy=proxy.url.replace("http", "socks5"))


def test_python_tunnels_tls_through_a_proxy(tls):
    with Scripted(tls=tls) as server, Scripted(tunnel(server)) as proxy:
        transport = library.HttpTransport(proxy=proxy.url.replace("//", "//u:p%40@"))
        _echo(Api(server.url, TOKEN, 60, transport), "tunnelled", 3)
    [connect] = proxy.requests
    same(f"https://{connect.path}", server.url)
    same(connect.headers["Proxy-Authorization"], "Basic " + base64.b64encode(b"u:p@").decode())
    assert "Authorization" not in connect.headers
    assert "Proxy-Authorization" not in server.requests[0].headers


def test_python_errors_and_clients_can_be_pickled(tls):
    for error in (
        library.Refused("closed"),
        library.ApiError(403, {"detail": "no"}),
        library.Unavailable("late"),
        library.BadSignature("old"),
    ):
        copy = pickle.loads(pickle.dumps(error))
        same([repr(copy), vars(copy)], [repr(error), vars(error)])
    with Scripted(tls=tls) as server:
        api = Api(server.url, TOKEN, 60)
        _echo(api, "original")
        _echo(pickle.loads(pickle.dumps(api)), "copy")


def test_python_refuses_coroutines_as_callbacks():
    async def callback(*_):
        pass

    user = {"id": "1", "externalId": "k", "userName": "ann", "active": True}
    found = reply(200, json.dumps({"user": user, "sequence": 1, "live": True}))
    with Scripted(*[found] * 9) as server:
        client = partial(library.Rollcall, server.url, TOKEN, timeout=60, **CALLBACKS)
        for name in "create", "changed", "end_sessions", "warning":
            raises(TypeError, client, **{name: callback})
            raises(TypeError, client, **{name: partial(callback)})
        for name in "create", "changed":
            rollcall = client(**{name: lambda *_: callback()})
            db = sqlite3.connect(":memory:")
            rollcall.migrate(db)
            rollcall.adopt(db, "acme", issuer="i", provider="okta")
            raises(TypeError, rollcall.admit, db, "acme", {"iss": "i", "sub": "k"})
