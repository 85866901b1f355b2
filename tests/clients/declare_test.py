"""Two callers make each call at once, as the processes of an application do at their start."""
import json
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from subprocess import PIPE, Popen

import pytest

from rollcall_client import ApiError, Rollcall
from scim import FRONT, request, same
from vendor import access, ask, bearer, configure

HERE = Path(__file__).resolve().parent

URL = f"http://127.0.0.1:{FRONT}"
EDITOR, VIEWER = {"name": "_p:editor", "display_name": "Editor"}, {"name": "_p:viewer"}


@contextmanager
def _python_callers(token: str) -> Iterator[Callable]:
    rollcall = Rollcall(URL, token, timeout=60, create=None, end_sessions=None)

    def call(customer, roles, remove):
        try:
            return rollcall.declare_roles(customer, roles, remove=remove)
        except (ApiError, ValueError) as error:
            return getattr(error, "status", "invalid")

    with ThreadPoolExecutor(2) as pool:
        yield lambda *arguments: pool.map(lambda _: call(*arguments), range(2))


@contextmanager
def _typescript_callers(token: str) -> Iterator[Callable]:
    def call_twice(*arguments):
        print(json.dumps(arguments), file=node.stdin, flush=True)
        return json.loads(node.stdout.readline())

    command = ["node", HERE / "declare.mjs", URL, token]
    with Popen(command, stdin=PIPE, stdout=PIPE, text=True) as node:
        yield call_twice


@pytest.fixture(params=["python", pytest.param("typescript", marks=pytest.mark.needs("npm"))])
def language(request) -> str:
    return request.param


@pytest.fixture
def declare(d, language: str) -> Iterator[Callable]:
    def call(roles, remove=()):
        first, second = call_twice(d.root.split("/")[-1], roles, remove)
        same(first, second)
        return first

    callers = _python_callers if language == "python" else _typescript_callers
    with callers(bearer(None, "support")["Authorization"].split()[1]) as call_twice:
        yield call


def test_only_differences_are_written(d, declare):
    same(declare([EDITOR, VIEWER]), [])
    same(declare([{"name": "_p:editor", "description": "Edits"}]), ["_p:viewer"])
    same([(role["display_name"], role["description"])
          for role in ask(200, "GET", d.root + "/roles")], [("Editor", "Edits"), (None, None)])
    configure(d, frozen=True)
    same(request("PATCH", d.root + "/roles/_p:editor", EDITOR).status, 429)
    same(declare([EDITOR, VIEWER], ["_gone"]), [])


def test_only_a_named_role_is_removed(d, declare):
    both = ["_p:editor", "_p:viewer"]
    declare([EDITOR, VIEWER])
    d.user(userName="ann")
    group = d.send(201, "POST", "/Groups", {"displayName": "G", "members": [{"value": "1"}]})
    ask(200, "PUT", f"{d.root}/mappings/{group.json['id']}", {"roles": both})
    same(declare([]), both)
    for mistake in (([EDITOR], both), ([{"name": "admin"}], both), ([], "_p:editor")):
        same(declare(*mistake), "invalid")
    same(declare([{"name": "_No Name"}]), 422)
    same(access(d, userName="ann")["roles"], both)
    same(declare([], ["_p:editor"]), ["_p:viewer"])
    same(access(d, userName="ann")["roles"], ["_p:viewer"])


def test_a_full_catalogue_is_an_error_until_a_role_is_removed(d, declare):
    names = [f"_{number:031}" for number in range(256)]
    for name in names:
        ask(201, "POST", d.root + "/roles", {"name": name, "description": "x" * 512})
    same(declare([EDITOR]), 409)
    same(declare([EDITOR], names[:1]), names[1:])
