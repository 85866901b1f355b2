"""Erasures of users whose texts are in other places too. remains.py searches for them."""
import threading
from urllib.parse import quote

import model
from directory import Directory
from fleet import Actor, operation
from journal import PATIENCE_S, wait_until
from receiver import Post, Receiver
from scim import ENTERPRISE, path_of


def erase(d: Directory, user: str, is_late: bool = False) -> None:
    stem = d.rows[user]["userName"]
    if is_late:
        d.delete(user)
    d.erased[user] = stem
    repeated = [model.Event("user.deleted", user)] if is_late else []
    d.scim("DELETE", path_of(user) + "?erase=true", None, (204,))
    d.commit({key: model.without_managers(row, d.erased) for key, row in d.rows.items()
              if ENTERPRISE in row} | {user: None}, *repeated)
    last = d.follow(f"/events?user={user}&type=user.deleted")[0][-1]
    assert last["data"].get("erased") is True, last
    found = d.ask("GET", f"/users?person={quote(stem)}").json
    assert user not in [str(one["id"]) for one in found], f"a search finds the erased {stem}"
    for path in (f"/events?user={user}", "/changes?view=scim"):
        assert stem not in str(d.follow(path)), f"{d.root}{path} still has the erased {stem}"


@operation("provider", 3)
def erase_user(a: Actor, d: Directory) -> None:
    erase(d, a.user(d))


@operation("provider")
def erase_deleted_user(a: Actor, d: Directory) -> None:
    erase(d, a.user(d), is_late=True)


@operation("provider")
def erase_manager(a: Actor, d: Directory) -> None:
    user = a.user(d)
    managed = {ENTERPRISE: {"manager": {"value": user, "displayName": d.rows[user]["userName"]}}}
    d.add_user(d.person() | managed)
    d.delete(d.add_user(d.person() | managed))
    erase(d, user)


@operation("provider")
def erase_refused_user(a: Actor, d: Directory) -> None:
    person = d.person()
    second = f"åsa.{person['userName']}@example.org"
    user = d.add_user(person | {"emails": [*person["emails"], {"value": second}]})
    d.change(user, emails=person["emails"])

    def is_noted() -> bool:
        d.scim("POST", "/Users", {"userName": second.upper(), "active": "perhaps"}, (400,))
        return second.upper() in str(d.ask("GET", "/refusals").json)

    wait_until(is_noted, f"a refusal of {second}")
    erase(d, user)


@operation("application")
def erase_during_webhook(a: Actor, r: Receiver, d: Directory) -> None:
    """The answer quotes the user. It is 410, so that no later attempt replaces it."""
    posted, erased = threading.Event(), threading.Event()

    def status_for(post: Post) -> int:
        if post.directory != d.name:
            return 200
        posted.set()
        erased.wait(PATIENCE_S)
        return 410

    with d.lock:
        user = d.add_user()
        r.await_events(d)
        with r.answering(status_for):
            d.change(user, active=False)
            wait_until(posted.is_set, f"a webhook of {d.name} to receiver {r.name}")
            erase(d, user)
            erased.set()
            wait_until(lambda: r.ask("GET")["paused"], f"the pause of receiver {r.name}")
    assert d.erased[user] not in str(r.ask("GET")), f"{r.path} has the erased {d.erased[user]}"
    r.ask("PATCH", "", {"paused": False})
