"""Users that an application announces in a rehearsal, and their withdrawal."""
import json
import uuid

import pytest

from scim import Directory, Object, events, request, same
from vendor import ask, configure, fitting
from webhooks import Endpoint, Receiver


class Application:
    """Announces members of one directory with a `support` token."""

    def __init__(self, d: Directory, name: str = "app", role: str = "support") -> None:
        self.root = d.root
        token = ask(201, "POST", "/tokens", {"name": name, "role": role})["token"]
        self.bearer = {"Authorization": "Bearer " + token}

    def announce(self, login: str, name: str = "Ann") -> str:
        body = {"name": name, "email": f"{login}@acme.test"}
        return str(ask(201, "POST", self.root + "/users", body, self.bearer)["id"])

    def listed(self) -> list[str]:
        users = ask(200, "GET", self.root + "/announcements", None, self.bearer)
        return [str(user["id"]) for user in users]

    def withdraw(self, status: int, user: str) -> None:
        ask(status, "DELETE", f"{self.root}/announcements/{user}", None, self.bearer)


@pytest.fixture
def d(cluster: object) -> Directory:
    return Directory(uuid.uuid4().hex, match="externalId", live=False)


@pytest.fixture
def app(d: Directory) -> Application:
    return Application(d)


def _deletions(d: Directory) -> list[Object]:
    return [event["data"] for event in events(d.root, type="user.deleted")[0]]


@pytest.mark.parametrize("name", ["Ann", "ann@acme.test", "", '"' * 1024], ids=len)
def test_a_withdrawal_shows_no_email(d: Directory, app: Application, name: str) -> None:
    ann = app.announce("ann", name)
    since = d.changes()[1]
    app.withdraw(204, ann)
    app.withdraw(404, ann)
    [data] = _deletions(d)
    same([data["withdrawn"], "erased" in data], [True, False])
    same([data["user"]["userName"], data["user"]["email"]], [f"user-{ann}", None])
    assert "@" in name or not name or data["user"]["name"] == name
    assert "@" not in json.dumps([data, d.changes(since)[0]])
    same(ask(200, "GET", d.root + "/users"), [])
    ask(404, "GET", d.root + "/access?email=ann@acme.test")


def test_its_webhook_has_no_email(d: Directory, app: Application) -> None:
    receiver = Receiver()
    with Endpoint(receiver.url, d, types=["user.deleted"]):
        app.withdraw(204, app.announce("ann"))
        event = fitting("Event", receiver.got(1)[0].json)
    assert event["data"]["withdrawn"]
    assert "@" not in json.dumps(event)


def test_only_a_support_token_of_the_same_name_has_them(d: Directory, app: Application) -> None:
    other, admin, rotated = Application(d, "other"), Application(d, role="admin"), Application(d)
    ann, bob, cy = app.announce("ann"), other.announce("bob"), admin.announce("cy")
    same([rotated.listed(), other.listed(), admin.listed()], [[ann], [bob], []])
    for caller, user in (other, ann), (admin, ann), (admin, cy), (app, cy), (app, "99"):
        caller.withdraw(404, user)
    ask(403, "DELETE", f"{d.root}/announcements/{ann}", None, d.bearer)
    rotated.withdraw(204, ann)


def test_the_list_has_pages_and_no_etag(d: Directory, app: Application) -> None:
    Application(d, "other").announce("other")
    ids = [app.announce(f"p{number}") for number in range(3)]
    first = request("GET", d.root + "/announcements?limit=2&count=true", None, app.bearer)
    rest = f"{d.root}/announcements?limit=2&after={ids[1]}"
    assert rest in first.headers["Link"]
    assert "ETag" not in first.headers
    listed = first.json + ask(200, "GET", rest, None, app.bearer)
    same(listed, ask(200, "GET", d.root + "/users")[1:])
    ask(400, "GET", d.root + "/announcements?after=x", None, app.bearer)


ENDINGS = {
    "rename": lambda d, ann: ask(200, "PATCH", f"{d.root}/users/{ann}", {"name": "Anne"}),
    "same_name": lambda d, ann: ask(200, "PATCH", f"{d.root}/users/{ann}", {"name": "Ann"}),
    "patch": lambda d, ann: d.patch(ann, ("add", "title", "Nurse")),
    "same_state": lambda d, ann: d.patch(ann, ("replace", "active", True)),
    "past_membership": lambda d, ann: d.delete(d.group(ann)),
    "released_match": lambda d, _: (d.user("ann@acme.test", externalId="7f3a"),
                                    ask(200, "POST", d.root + "/release-keys")),
    "past_life": lambda d, _: (configure(d, match="userName", live=True), configure(d, live=False)),
}


@pytest.mark.parametrize("ending", ENDINGS)
def test_an_announcement_ends_for_good(d: Directory, app: Application, ending: str) -> None:
    ann = app.announce("ann")
    same(app.listed(), [ann])
    ENDINGS[ending](d, ann)
    same(app.listed(), [])
    app.withdraw(404, ann)
    assert ask(200, "GET", f"{d.root}/users/{ann}").get("active", True)


def test_it_yields_its_name_to_a_user_with_a_key(d: Directory, app: Application) -> None:
    liz, bob = app.announce("liz"), app.announce("bob")
    person = d.user("elizabeth@acme.test", externalId="7f3a")
    for name in "bob", "liz":
        d.patch(person, ("replace", "userName", f"{name}@acme.test"))
    d.shows(liz, userName=f"user-{liz}")
    same(ask(200, "GET", f"{d.root}/users/{liz}")["email"], "liz@acme.test")
    same(app.listed(), [liz, bob])
    d.patch(bob, ("replace", "active", True))
    same(app.listed(), [liz])
    app.withdraw(204, liz)
    assert "@" not in json.dumps(_deletions(d))

    Application(d, role="admin").announce("cy")
    body = d.get(person) | {"userName": "cy@acme.test"}
    d.refuses(409, "uniqueness", "PUT", f"/Users/{person}", body)


def test_a_withdrawal_needs_no_confirmation(d: Directory, app: Application) -> None:
    ann, bob, path = app.announce("ann"), app.announce("bob"), d.root + "/report"
    newest = ask(200, "GET", path)["newest"]
    ask(204, "PUT", path, {"connected": True, "sequence": newest, "remaining": 0, "unmanaged": 2})
    app.withdraw(204, ann)
    assert ask(200, "GET", path)["unconfirmed_since"] is None
    d.delete(bob)
    assert ask(200, "GET", path)["unconfirmed_since"] is not None
    assert "withdrawn" not in _deletions(d)[1]


def test_a_withdrawn_user_can_be_found_and_erased(d: Directory, app: Application) -> None:
    app.withdraw(204, app.announce("ann"))
    user = events(d.root, type="user.created")[0][0]["data"]["user"]
    same(user["email"], "ann@acme.test")
    ask(204, "DELETE", f"{d.root}/users/{user['id']}?erase=true")
    same([event["data"]["user"] for event in events(d.root)[0]], [{"id": user["id"]}] * 3)


def test_a_freeze_delays_it_and_a_full_quota_does_not(d: Directory, app: Application) -> None:
    ann = app.announce("ann")
    configure(d, frozen=True, quota_bytes=1)
    app.withdraw(429, ann)
    same(app.listed(), [ann])
    configure(d, frozen=False)
    app.withdraw(204, ann)
    same(ask(200, "GET", d.root)["bytes"], 0)
