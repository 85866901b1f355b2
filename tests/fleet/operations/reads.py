"""Reads, honest and hostile. The client checks the marks of each answer about one directory."""
from urllib.parse import quote

import costly
from directory import Directory
from fleet import Actor, Skip, at_once, operation
from journal import check_marks
from operations.roles import link_of
from operations.writes import toggle_user
from scim import path_of


def read(a: Actor, d: Directory, path: str) -> None:
    if d.ask("GET", path, None, (200, 404, 410), token=a.fleet.read_token).status != 200:
        raise Skip  # The directory has just been deleted, or lacks the user.


@operation("provider", 3)
def compare_with_model(a: Actor, d: Directory) -> None:
    d.check()


@operation("provider", 4)
def find_user(a: Actor, d: Directory) -> None:
    user = a.user(d)
    text = f'{a.choice(["userName eq", "emails.value sw"])} "{d.rows[user]["userName"]}"'
    is_claimed = d.rows[user]["active"] and "externalId" in d.rows[user]
    token = d.token["token"] if is_claimed or d.settings.match == "userName" else a.fleet.read_token
    page = d.scim("GET", "/Users?filter=" + quote(text), token=token)
    found = [one["id"] for one in page["Resources"]]
    assert found == [user], f"{text} finds {found} instead of {user}"


@operation("provider", 2)
def find_person(a: Actor, d: Directory) -> None:
    """Support finds a user, here and at every customer, and then sees that it was deleted."""
    person = d.person()
    user = d.add_user(person)
    query = "?person=" + quote(a.choice([person["userName"].upper(), person["externalId"],
                                         person["emails"][0]["value"]]))
    for match in "current", "deleted":
        if match == "deleted":
            d.delete(user)
        here = d.ask("GET", "/users" + query, token=a.fleet.read_token).json
        listed = d.client.ask("GET", "/directories" + query, owner=d.name).json
        assert [(str(one["id"]), one["match"]) for one in here] == [(user, match)], (query, here)
        assert [(one["name"], one["people"]) for one in listed] == [(d.name, here)], (query, listed)


@operation("reader", 10)
def read_large_page(a: Actor, d: Directory) -> None:
    read(a, d, "/scim/v2/Users?count=1000" + a.choice(["", "&attributes=userName,roles.type"]))


@operation("reader")
def read_while_users_leave(a: Actor, d: Directory) -> None:
    """Large pages make directories rest, so the sender's reads of their events are queued."""
    steps = [(step, one) for step in (read_large_page, toggle_user) for one in a.fleet.large]
    steps += [(toggle_user, one) for one in a.sample(a.fleet.honest, 4)]
    at_once(lambda step: step[0](a, step[1]), a.choices(steps, k=32))


@operation("reader", 3)
def read_lists(a: Actor, d: Directory) -> None:
    read(a, d, a.choice(["/users", "/users?prefix=firm&consistency=stale", "/scim/v2/Groups",
                         "/refusals", "/events?order=desc", "/changes?view=scim", "/groups",
                         "/users?active=false", "/access?id=1", "/roles", "/access-list",
                         "/attribute-values?attribute=roles.value", "/delivery",
                         "/profiles"]))


@operation("provider")
def confirm_change_by_link(a: Actor, d: Directory) -> None:
    """A link reads the past of its own directory, and only with `may_map`."""
    toggle_user(a, d)
    other = a.choice([one for one in a.fleet.honest if one is not d])
    with link_of(d) as link:
        events = d.ask("GET", "/events?order=desc", token=link).json["events"]
        assert events[0]["sequence"] >= d.last, f"a link of {d.name} misses event {d.last}"
        for path, status in [(d.root + "/events", 403), ("/directories/-/events?order=desc", 403),
                             (other.root + "/events?order=desc", 404),
                             (other.root + "/delivery", 404)]:
            d.client.ask("GET", path, None, (status,), owner=d.name, token=link)
    with link_of(d, may_map=False) as link:
        d.ask("GET", "/events?order=desc", None, (403,), token=link)
        d.ask("GET", "/delivery", token=link)


@operation("reader")
def wait_for_change(a: Actor, d: Directory) -> None:
    read(a, d, a.choice(["/events", "/changes"]) + "?since=now&wait=1")


@operation("reader")
def read_all_directories(a: Actor, d: Directory) -> None:
    ask = d.client.ask
    items = ask("GET", "/directories/-/events?order=desc").json["events"]
    items += ask("GET", "/directories/-/changes?view=scim").json["changes"]
    items += ask("GET", "/directories").json + ask("GET", "/tokens").json
    items += [one for endpoint in ask("GET", "/webhooks").json for one in endpoint["failing"]]
    for item in items:
        check_marks(str(item), item.get("directory") or item["name"], "an item of a list")
    ask("GET", "/metrics")
    verdict = ask("GET", "/doctor", expect=(200, 503))
    assert b"firm" not in verdict.body, f"/doctor names a customer: {verdict.body!r}"


@operation("hostile")
def send_costly_requests(a: Actor, d: Directory) -> None:
    user = path_of(d.ids("user")[0])
    requests = [("PATCH", user, costly.refused_patch(), (400, 429)),
                ("PATCH", user, costly.invalid_patch(), (400, 429)),
                ("POST", "/Users/.search", costly.valid_search(), (200, 429)),
                ("POST", "/Users/.search", costly.projection(), (200, 429))]
    at_once(lambda request: d.scim(*request), a.choices(requests, k=16))


@operation("hostile")
def write_costly_user(a: Actor, d: Directory) -> None:
    d.change(a.user(d), title=d.text())


@operation("hostile")
def ask_for_a_neighbour(a: Actor, d: Directory) -> None:
    root = a.choice(a.fleet.honest).root
    for method, path, status in [("GET", root + "/scim/v2/Users", 404),
                                 ("GET", root + "/events", 404), ("DELETE", root + "/users/1", 404),
                                 ("GET", "/directories/-/events", 403), ("GET", "/webhooks", 403)]:
        d.client.ask(method, path, None, (status,), owner=d.name, token=d.token["token"])
