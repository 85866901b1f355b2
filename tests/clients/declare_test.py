#!/usr/bin/python3 -B
# test: clients/python_declares_roles python
# test: clients/typescript_declares_roles needs=npm typescript
"""Two callers make each call at once, as the processes of an application do at their start."""
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from subprocess import PIPE, Popen

from scim import FRONT, request, run, same
from vendor import access, ask, bearer, configure

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1] / "app/clients/python"))
from rollcall_client import ApiError, Rollcall  # noqa: E402

URL, TOKEN = f"http://127.0.0.1:{FRONT}", bearer(None, "support")["Authorization"].split()[1]
EDITOR, VIEWER = {"name": "_p:editor", "display_name": "Editor"}, {"name": "_p:viewer"}
rollcall = Rollcall(URL, TOKEN, timeout=60, create=None, end_sessions=None)
node = sys.argv[1] == "typescript" and Popen(["node", HERE / "declare.mjs", URL, TOKEN],
                                             stdin=PIPE, stdout=PIPE, text=True)


def _declare(d, roles, remove=()):
    def call(_):
        try:
            return rollcall.declare_roles(customer, roles, remove=remove)
        except (ApiError, ValueError) as error:
            return getattr(error, "status", "invalid")

    customer = d.root.split("/")[-1]
    if node:
        print(json.dumps([customer, roles, remove]), file=node.stdin, flush=True)
        first, second = json.loads(node.stdout.readline())
    else:
        with ThreadPoolExecutor(2) as pool:
            first, second = pool.map(call, range(2))
    same(first, second)
    return first


def only_differences_are_written(d):
    same(_declare(d, [EDITOR, VIEWER]), [])
    same(_declare(d, [{"name": "_p:editor", "description": "Edits"}]), ["_p:viewer"])
    same([(role["display_name"], role["description"])
          for role in ask(200, "GET", d.root + "/roles")], [("Editor", "Edits"), (None, None)])
    configure(d, frozen=True)
    same(request("PATCH", d.root + "/roles/_p:editor", EDITOR).status, 429)
    same(_declare(d, [EDITOR, VIEWER], ["_gone"]), [])


def only_a_named_role_is_removed(d):
    both = ["_p:editor", "_p:viewer"]
    _declare(d, [EDITOR, VIEWER])
    d.user(userName="ann")
    group = d.send(201, "POST", "/Groups", {"displayName": "G", "members": [{"value": "1"}]})
    ask(200, "PUT", f"{d.root}/mappings/{group.json['id']}", {"roles": both})
    same(_declare(d, []), both)
    for mistake in (([EDITOR], both), ([{"name": "admin"}], both), ([], "_p:editor")):
        same(_declare(d, *mistake), "invalid")
    same(_declare(d, [{"name": "_No Name"}]), 422)
    same(access(d, userName="ann")["roles"], both)
    same(_declare(d, [], ["_p:editor"]), ["_p:viewer"])
    same(access(d, userName="ann")["roles"], ["_p:viewer"])


def a_full_catalogue_is_an_error_until_a_role_is_removed(d):
    names = [f"_{number:031}" for number in range(256)]
    for name in names:
        ask(201, "POST", d.root + "/roles", {"name": name, "description": "x" * 512})
    same(_declare(d, [EDITOR]), 409)
    same(_declare(d, [EDITOR], names[:1]), names[1:])


try:
    run(globals())
finally:
    if node:
        node.communicate()
