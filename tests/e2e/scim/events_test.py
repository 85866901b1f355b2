"""/events through nginx, workers and three nodes.

tests/unit/raft/directory/history has the state's rules.
"""
import http.client
import json
import os
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

import pytest

from scim import FRONT, NODES, Directory, events, refs, request, same
from waiting import wait_until
from web import PATIENCE_S

pytestmark = pytest.mark.cluster(nodes=3)

ALL = "/directories/-"


def _types(found):
    return [event["type"] for event in found]


def _stream(path):
    """Opens a stream, and gives its events."""
    connection = http.client.HTTPConnection("127.0.0.1", FRONT, timeout=PATIENCE_S)
    connection.request("GET", path, headers={"Accept": "text/event-stream"})
    response = connection.getresponse()
    same(response.status, 200)
    return (json.loads(line[6:]) for line in response if line.startswith(b"data: "))


def test_bobs_story_is_told_as_of_each_event(d):
    bob = d.user("bob@acme.example", externalId="00u1", title="Cook")
    sales = d.group(bob, name="Sales", externalId="00g1")
    d.patch(bob, ("replace", "active", False))
    d.patch(bob, ("replace", "title", "Chef"), ("add", "displayName", "Bob"))
    d.patch(bob, ("replace", "title", "Chef"))
    d.patch(sales, ("replace", "displayName", "Trade"))
    d.patch(bob, ("replace", "active", True))
    last = d.get(bob, "?excludedAttributes=groups")
    d.delete(bob)
    found = events(d.root, limit=2)[0]
    same(_types(found), ["user.created", "group.created", "group.member_added", "user.deactivated",
                         "user.updated", "group.updated", "user.reactivated",
                         "group.member_removed", "user.deleted"])
    same([event["sequence"] for event in found], list(range(1, 10)))
    same({event["actor"] for event in found} == {"idp"}, True)
    same(found[2]["data"], {
        "group": {"id": sales, "displayName": "Sales", "externalId": "00g1"},
        "user": {"id": bob, "userName": "bob@acme.example", "externalId": "00u1",
                 "name": "bob@acme.example", "email": "bob@acme.example", "active": True}})
    same([found[3]["data"]["previous"], found[3]["data"]["resource"]["title"]],
         [{"active": True}, "Cook"])
    same(found[4]["data"]["previous"], {"displayName": None, "title": "Cook"})
    del last["meta"]["location"]
    same(found[8]["data"]["resource"], last)
    same(events(d.root, order="desc", limit=4)[0], found[::-1])
    same(events(d.root, group=sales)[0], [found[i] for i in (1, 2, 5, 7)])
    same(events(d.root, user=bob, type="user.deleted,user.deactivated")[0], [found[3], found[8]])
    for node in NODES:
        same(request("GET", d.root + "/events", port=FRONT + node).json["events"], found)


def test_events_continue_a_copy_without_a_gap(d):
    ann = d.user("ann")
    copied = d.changes()[1]
    all_copied = request("GET", ALL + "/changes?view=scim&since=now").json["next"]
    d.delete(ann)
    same(_types(events(d.root, copied)[0]), ["user.deleted"])
    same(_types(events(ALL, all_copied)[0]), ["user.deleted"])
    same(request("GET", f"{d.root}/events?since={all_copied}").status, 410)
    same(request("GET", f"{d.root}/changes?view=scim&since={events(d.root)[1]}").status, 400)


def test_waiting_and_streams_see_every_transition(d):
    ann, now = d.user("ann"), events(d.root, "now")[1]
    stream = _stream(f"{d.root}/events?since=now")
    chosen = _stream(f"{ALL}/events?since=now&type=user.reactivated")
    with ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(request, "GET", f"{d.root}/events?since={now}&wait=60&user={ann}")
        d.user("other")
        for active in (False, True) * 25:
            d.patch(ann, ("replace", "active", active))
        same(waiting.result().json["events"][0]["type"], "user.deactivated")
    same([next(stream) for _ in range(51)], events(d.root, now)[0])
    same([next(chosen)["sequence"] for _ in range(25)], list(range(4, 53, 2)))
    same(request("POST", "/roles", {"name": "streamed"}).status, 201)
    same(request("PATCH", d.root, {"default_role": "streamed"}).status, 200)
    same([next(stream)["data"]["roles"] for _ in range(2)], [["streamed"]] * 2)


def test_the_largest_documents_pass_by_page_and_stream(d):
    def document(letter):
        return {"userName": letter * 8000} | {f"{letter}{n}": 1 for n in range(2400)}

    stream = _stream(f"{d.root}/events?since=now")
    user = d.send(201, "POST", "/Users", document("a") | {"externalId": "k"}).json["id"]
    same(next(stream)["type"], "user.created")
    d.put(user, document("b"))
    updated = next(stream)
    same(updated["data"]["previous"], dict.fromkeys(document("b")) | document("a"))
    same(events(d.root)[0][1], updated)


def test_a_stream_keeps_up_with_a_large_change(d):
    groups = [d.group(name=f"n{number}") for number in range(60)]
    stream = _stream(f"{d.root}/events?since=now&type=group.member_added")
    for group in groups:
        d.patch(group, ("add", "members", refs(*groups)))
    same([next(stream)["data"]["member"]["id"] for _ in range(3600)], groups * 60)


def test_a_late_reader_is_told_what_it_lost_and_goes_on(d):
    other = Directory("lost-neighbour")
    same(request("PATCH", d.root, {"quota_bytes": 100_000}).status, 200)
    user, own, overall = d.user(), events(d.root, "now")[1], events(ALL, "now")[1]
    for number in range(60):
        d.patch(user, ("replace", "title", f"{number:030000}"))
        other.user(f"u{number}")
    assert 0 < request("GET", d.root).json["history_bytes"] <= 1 << 20
    kept = events(d.root)[0]
    lost, *rest = events(d.root, own)[0]
    same([lost["type"], lost["data"], rest],
         ["events.lost", {"first": 2, "last": kept[0]["sequence"] - 1}, kept])
    found = events(ALL, overall, limit=7)[0]
    same([event for event in found if event["directory"] == lost["directory"]], [lost, *kept])
    same(len(found), 61 + len(kept))


def test_a_deleted_directory_leaves_one_event_and_its_successor_counts_on(d):
    name, overall = d.root.split("/")[-1], events(ALL, "now")[1]
    d.user()
    same(request("DELETE", f"{d.root}?confirm={name}").status, 204)
    Directory(name).user()
    same([(event["type"], event["sequence"]) for event in events(ALL, overall)[0]],
         [("directory.deleted", 2), ("user.created", 3)])


def test_an_erased_user_keeps_only_its_id(d):
    ann, bob = d.user("ann"), d.user("bob")
    d.group(ann, bob)
    d.delete(bob)
    d.send(204, "DELETE", f"/Users/{ann}?erase=true")
    for status, query in ((204, f"{bob}?erase=true"), (404, "99?erase=true"), (400, "1?erase=1")):
        same(request("DELETE", f"{d.root}/users/{query}").status, status)
    for user, count in (ann, 3), (bob, 4):
        *found, last = events(d.root, user=user)[0]
        same((last["type"], last["data"]), ("user.deleted", {"user": {"id": user}, "erased": True}))
        same([event["data"].keys() - {"group"} == {"user"} for event in found], [True] * count)
        same([event["data"]["user"] for event in found], [{"id": user}] * count)


def test_an_import_names_rollcallctl_and_a_request_without_a_token_nobody(d):
    with tempfile.TemporaryDirectory() as folder:
        with open(folder + "/people.csv", "w") as file:
            file.write("name,email\nAnn,ann@acme.example\n")
        subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", "import", file.name,
                        "--directory", d.root.split("/")[-1],
                        "--socket", os.environ["D"] + "/node-1/raft.sock"],
                       check=True, capture_output=True)
    same(request("POST", d.root + "/users", {"name": "Bob"}).status, 201)
    same([event["actor"] for event in wait_until(lambda: events(d.root)[0])], ["rollcallctl", None])


def test_bad_parameters_are_named(d):
    for query in ("type=", "type=user.created,", "user=g1", "group=1", "order=new",
                  "order=desc&wait=1", "since=7"):
        answer = request("GET", f"{d.root}/events?{query}")
        same(answer.status, 400)
        assert query.split("=")[0] in answer.json["detail"], answer.json
    same(request("GET", ALL + "/events?user=1").status, 400)
    same(request("GET", ALL + "/events", headers=d.bearer).status, 403)
    for days, status in ((0, 422), (401, 422), ("7", 422), (400, 200)):
        same(request("PATCH", d.root, {"history_days": days}).status, status)
    same(request("PATCH", d.root, {"quota_bytes": None}).json["history_days"], 400)
    same(request("POST", "/directories", {"name": "w", "history_days": 7}).json["history_days"], 7)
