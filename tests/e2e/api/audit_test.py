"""The audit log: what each action records, and the pages."""
import os
import subprocess

from scim import request, same


def _ask(status, *what):
    answer = request(*what)
    assert answer.status == status, (what, answer.status, answer.json)
    return answer.json


def _read(query, since=""):
    page = _ask(200, "GET", f"/audit?{query}" + (since and f"&since={since}"))
    return page["records"] + (_read(query, page["next"]) if page["more"] else [])


def _now():
    return _ask(200, "GET", "/audit?since=now")["next"]


def _expect(since, actions):
    records = _read("order=asc", since)
    same([one["action"] for one in records], actions.split())
    return records


def _ctl(*words):
    subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", *words, "--socket",
                    os.environ["D"] + "/node-1/raft.sock"], capture_output=True, check=True)


def test_an_endpoint_leaves_its_url(d):
    admin = _ask(201, "POST", "/tokens", {"name": "ann", "role": "admin"})
    since, url = _now(), f"http://127.0.0.1:{os.environ['P']}/hook"
    body = {"url": url + "?hush", "headers": {"Key": "hush"}, "paused": True, "sync": True}
    for _ in range(2):
        hook = _ask(201, "POST", "/webhooks", body,
                    {"Authorization": "Bearer " + admin["token"], "Idempotency-Key": '"k"'})
    path = f"/webhooks/{hook['id']}"
    _ask(200, "PATCH", path, {"batch": 5})
    _ask(200, "POST", path + "/rotate")
    _ask(204, "POST", path + "/seek", {"directory": "default", "sequence": 1})
    _ask(202, "POST", path + "/sync")
    for status in 204, 404:
        _ask(status, "DELETE", path)
    made, changed, _, seek, _, gone = _expect(
        since, "webhook.created webhook.updated webhook.rotated webhook.seeked webhook.synced "
        "webhook.deleted")
    shown = body | {"id": hook["id"], "url": url, "headers": ["Key"], "types": None,
                    "directory": None, "batch": 1}
    same([made[name] for name in ("actor", "token_id", "timestamp", "before", "after")],
         ["ann", admin["id"], hook["created"], None, shown])
    same([changed["before"], changed["after"]], [shown, shown | {"batch": 5}])
    same([seek["directory"], seek["after"]["sequence"]], ["default", 1])
    same([gone["token_id"], gone["before"], gone["after"]], [None, changed["after"], None])


def test_customers_map_and_erase(d):
    since, name = _now(), d.root.split("/")[-1]
    _ask(201, "POST", "/roles", {"name": "r"})
    for _ in range(2):
        link = _ask(201, "POST", "/tokens", {"name": "link", "role": "setup", "directory": name,
                                             "may_map": True}, {"Idempotency-Key": '"link"'})
    d.user("hush")
    d.send(201, "POST", "/Groups", {"displayName": "Admins", "externalId": "x1"})
    for status, roles in (422, ["none"]), (200, ["r"]), (200, ["r"]):
        _ask(status, "PUT", d.root + "/mappings/g1", {"roles": roles},
             {"Authorization": "Bearer " + link["token"]})
    d.send(204, "DELETE", "/Groups/g1")
    d.send(404, "DELETE", "/Users/2?erase=true")
    d.send(204, "DELETE", "/Users/1?erase=true")
    records = _expect(since, "role.created token.created mapping.created "
                      "mapping.deleted user.erased")
    mapping = {"group": "g1", "displayName": "Admins", "externalId": "x1", "roles": ["r"]}
    same([(one["actor"], one["before"]) for one in records[2:]],
         [("link", None), ("idp", mapping), ("idp", {"id": "1"})])
    same(_read(f"directory={name}", since), records[1:])


def test_only_a_write_that_changes_a_setting_is_recorded(d):
    url = f"http://127.0.0.1:{os.environ['P']}/"
    hook = _ask(201, "POST", "/webhooks", {"url": url, "headers": {"Key": "a"}, "paused": True})
    path = f"/webhooks/{hook['id']}"
    _ask(201, "POST", "/roles", {"name": "same"})
    for at, patch in ((path, {"headers": {"Key": "b"}}), (path, {"url": url + "?a"}),
                      (d.root, {"display_name": "A"}), (d.root, {"display_name": None}),
                      (d.root, {"live": False}), ("/roles/same", {"description": "a"})):
        since = _now()
        for body in patch, patch, {}:
            _ask(200, "PATCH", at, body)
            same(len(_read("order=asc", since)), 1)


def test_groups_of_one_name_can_be_told_apart(d):
    name, keys = 'A "\\\x01é', ["one", "é" * 200]
    _ask(201, "POST", "/roles", {"name": "apart"})
    since = _now()
    for key in keys:
        group = d.send(201, "POST", "/Groups", {"displayName": name, "externalId": key}).json
        _ask(200, "PUT", f"{d.root}/mappings/{group['id']}", {"roles": ["apart"]})
    for shown in (_ask(200, "GET", d.root + "/groups"), _ask(200, "GET", d.root + "/mappings"),
                  [one["after"] for one in _read("order=asc", since)]):
        same([(one["displayName"], one.get("externalId")) for one in shown],
             [(name, key[:128]) for key in keys])


def test_records_outlive_their_directory(d):
    since, name, file = _now(), d.root.split("/")[-1], os.environ["D"] + "/one.backup"
    _ask(201, "POST", "/webhooks", {"url": f"http://127.0.0.1:{os.environ['P']}/",
                                    "directory": name, "paused": True})
    _ctl("backup", file, "--directory", name)
    _ctl("directory", "remove", name)
    _ctl("directory", "load", name, file)
    _ask(204, "DELETE", f"{d.root}?confirm={name}")
    _ask(201, "POST", "/directories", {"name": name})
    records = _expect(since, "webhook.created directory.deleted token.loaded directory.loaded "
                      "directory.deleted webhook.paused directory.created")
    same([one["actor"] for one in records[1:4]], ["rollcallctl"] * 3)
    same([records[2]["after"]["name"], records[5]["after"]["paused_by"]], ["idp", "name_reused"])
    same(_read(f"directory={name}", since), records)


def test_pages_go_both_ways(d):
    for number in range(100):
        _ask(200, "PATCH", d.root, {"display_name": f'{number:"<255}'})
    records = _read("limit=1000")
    same([one["sequence"] for one in records], list(range(1, len(records) + 1)))
    same(records[-1]["after"]["display_name"], f'{99:"<255}')
    same(_read("limit=7"), records)
    same(_read("limit=7&order=desc"), records[::-1])
    same(_read("directory=page"), [])
    for query in ("since=", "since=1", "since=audit-", f"since={_now()}0", "limit=0", "limit=1001",
                  "order=up", "directory=", "directory=A", "directory=a&directory=b"):
        assert query.split("=")[0] in _ask(400, "GET", f"/audit?{query}")["detail"], query
