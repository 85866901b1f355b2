"""A mass removal, and the selection of its events. Directory.check counts the seats."""
from datetime import datetime
from urllib.parse import urlencode

from directory import Directory
from fleet import Actor, Skip, operation
from operations.administration import delete_and_create


@operation("provider")
def remove_many_users(a: Actor, d: Directory) -> None:
    """The directory is new, so the tenth of these removals sets the mark."""
    if d not in a.fleet.small:
        raise Skip
    delete_and_create(a, d)
    for user in d.ids("user") + [d.add_user() for _ in range(10 - len(d.ids("user")))]:
        assert d.ask("GET", "").json["mass_removal"] is None, f"{d.name} is marked too early"
        if a.randrange(2):
            d.change(user, active=False)
        else:
            d.delete(user)
    mark = d.ask("GET", "").json["mass_removal"]
    assert mark and mark["users"] == 10, f"{d.name} has lost ten users, and shows {mark}"
    query = urlencode({"from": mark["since"], "actor": d.token["name"]})
    told, _ = d.follow(f"/events?type=user.deactivated,user.deleted&{query}")
    assert len(told) == 10, f"{query} selects {told}"
    assert d.ask("PATCH", "", {"mass_removal": None}).json["mass_removal"] is None, d.name


@operation("provider", 2)
def select_events(a: Actor, d: Directory) -> None:
    """The whole list is read last, because events may expire between two requests."""
    def read(query: str) -> list[tuple[int, datetime, str]]:
        return [(one["sequence"], datetime.fromisoformat(one["timestamp"]), one["actor"])
                for one in d.follow(f"/events?limit=20&{query}")[0] if one["type"] != "events.lost"]

    if d not in a.fleet.small or len(events := read("")) < 2:
        raise Skip
    (_, start, actor), (_, end, _) = sorted(a.sample(events, 2), key=lambda one: one[1])
    query = urlencode({"from": start.isoformat(), "until": end.isoformat()} |
                      ({"actor": actor} if actor else {}))
    selected, events = read(query), read("")
    assert [one for one in selected if one in events] == \
        [one for one in events if start <= one[1] < end and actor in (None, one[2])], \
        f"{query} selects {selected} in {d.name}"
