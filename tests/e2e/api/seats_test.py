"""Active users, mass removals, and the selection of events by actor and time."""
import json
import os
from datetime import datetime, timedelta, timezone
from pathlib import Path
from urllib.request import Request, urlopen

import pytest

from harness import STACK, down, up
from scim import FRONT, events, request, same
from shifted import shift_programs
from web import PATIENCE_S

pytestmark = pytest.mark.slow


def _open(path, accept):
    return urlopen(Request(f"http://127.0.0.1:{FRONT}{path}", headers={"Accept": accept}),
                   timeout=PATIENCE_S)


def _ids(path):
    """Returns the ids on all pages, which must agree with the total."""
    page = request("GET", path + "&count=true")
    total, users = int(page.headers["Rollcall-Total"]), page.json
    while link := page.headers["Link"]:
        page = request("GET", link[1:link.index(">")])
        users += page.json
    same(total, len(users))
    return [user["id"] for user in users]


def _deactivate(d, users):
    for user in users:
        d.patch(user, ("replace", "active", False))


def test_the_filter_combines_with_searches_pages_and_formats(d):
    same(request("GET", d.root).json["active_users"], 0)
    active = [1100, 1101, 1103]  # They follow more inactive users than one step examines.
    inactive = [n for n in range(1, 1105) if n not in active]
    for n in range(1, 1105):
        d.user(f"u{n}", displayName="Ann", emails=[{"value": f"u{n}@x.org"}], active=n in active)
    same(request("PATCH", d.root, {"history_days": 9}).json["active_users"], 3)
    for value, ids, limit in ("true", active, 1), ("false", inactive, 550):
        path = f"{d.root}/users?active={value}"
        for search in "", "&name=Ann", "&prefix=an":
            same(_ids(path + search), ids)
            same(_ids(f"{path}{search}&limit={limit}"), ids)
        same(_ids(path + "&email=u1100@x.org"), [1100] if ids is active else [])
        same([json.loads(line)["id"] for line in _open(path, "application/x-ndjson")], ids)
        same(len(list(_open(path, "text/csv"))), len(ids) + 1)


def test_events_are_selected_by_actor_and_time(d):
    def chosen(query):
        return request("GET", f"{d.root}/events?{query}").json["events"]

    token = request("POST", "/tokens", {"name": "id", "role": "write"}).json["token"]
    streams = {actor: _open(f"{d.root}/events?since=now&actor={actor}", "text/event-stream")
               for actor in ("idp", "id")}
    for n in range(5):
        d.user(f"u{n}")
        request("POST", d.root + "/users", {"name": "Bo"}, {"Authorization": "Bearer " + token})
    every = chosen("")
    for first, (actor, stream) in enumerate(streams.items()):
        told = (json.loads(line[6:]) for line in stream if line.startswith(b"data: "))
        same([next(told) for _ in range(5)], every[first::2])
        same(events(d.root, actor=actor, limit=2, order="desc")[0], every[first::2][::-1])
    same(events("/directories/-", actor="id")[0], every[1::2])
    times = [datetime.fromisoformat(e["timestamp"].replace("Z", "+00:00")) for e in every]
    for at in times[4], times[4] + timedelta(microseconds=1):
        text = at.astimezone(timezone(timedelta(hours=2))).isoformat()
        same(chosen(f"from={text}"), [e for e, time in zip(every, times) if time >= at])
        same(chosen(f"until={text}"), [e for e, time in zip(every, times) if time < at])
    same(chosen("until=1970-01-01T00:00:00Z"), [])


def test_bad_values_are_named_and_similar_names_stay_ignored(d):
    for path, name in ("users", "active"), *(("events", n) for n in ("actor", "from", "until")):
        for value in "", "a%00", "2040-02-30T00:00:00Z", "x" * 65, f"true&{name}=true":
            answer = request("GET", f"{d.root}/{path}?{name}={value}")
            assert answer.status == 400 and f"`{name}`" in answer.json["detail"], answer
        same(request("GET", f"{d.root}/{path}?action=list").status, 200)


def _shows_marks(sizes):
    marks = [one.get("mass_removal") for one in request("GET", "/directories").json]
    same([mark["users"] for mark in marks if mark], sizes)
    metrics = request("GET", "/metrics", port=FRONT + 1).body.decode()
    assert f"\nrollcall_mass_removals {len(sizes)}\n" in metrics


def test_a_mass_removal_is_marked_found_and_dismissed(d):
    users = d.users(30)
    _deactivate(d, users[:9])
    same(request("GET", d.root).json["mass_removal"], None)
    d.delete(users[9])
    shown = request("GET", d.root).json
    mark = shown["mass_removal"]
    same([shown["users"], shown["active_users"], mark["users"]], [29, 20, 10])
    found = events(d.root, type="user.deactivated,user.deleted", **{"from": mark["since"]})[0]
    same([str(event["data"]["user"]["id"]) for event in found], users[:10])
    for wrong in 1, True, False, "", {}, mark:
        same(request("PATCH", d.root, {"mass_removal": wrong}).status, 422)
    same(request("PATCH", d.root, {"mass_removal": None}, d.bearer).status, 403)
    same(request("PATCH", d.root, shown).json["mass_removal"], mark)
    same(request("PATCH", d.root, {"mass_removal": None}).json["mass_removal"], None)
    record, = request("GET", "/audit?order=desc&limit=1").json["records"]
    same([record[side]["mass_removal"] for side in ("before", "after")], [mark, None])
    _deactivate(d, users[10:20])
    _shows_marks([10])

    # A week passes without a write. The clock stays ahead, so this test is the file's last.
    later = shift_programs(Path(os.environ["ROLLCALL_BIN"]), STACK, timedelta(days=7))
    down()
    up(f"ROLLCALL_BIN={later}")
    _shows_marks([])
