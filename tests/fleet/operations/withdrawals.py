"""The members that an application announces in a rehearsal, and withdraws.

Other operations expect a key or the attributes of `Directory.person`, so these leave no such user.
"""
from typing import Any, Callable

import reports
from directory import Directory
from fleet import Actor, Skip, at_once, operation
from model import attributes_of
from operations.administration import delete_and_create, delete_and_load
from operations.roles import change_member
from scim import patch_body, path_of, refs


class Announcer:
    """An application with a `support` token of this name, in the directory's present cluster."""

    def __init__(self, d: Directory, name: str = "application") -> None:
        self.d, self.client = d, d.client
        issued = d.client.ask("POST", "/tokens", {"name": name, "role": "support"}, (201,)).json
        self.token, self.token_id = issued["token"], issued["id"]

    def __enter__(self) -> "Announcer":
        return self

    def __exit__(self, failure: type | None, *_: Any) -> None:
        if not failure:
            self.client.ask("DELETE", f"/tokens/{self.token_id}", None, (204,))

    def announce(self) -> str:
        d = self.d
        body = {"name": d.text(), "email": f"{d.text()}@example.org"}
        user = str(d.ask("POST", "/users", body, (201,), token=self.token).json["id"])
        d.commit({user: attributes_of(d.scim("GET", path_of(user)))})
        return user

    def expect(self, *users: str) -> None:
        listed = self.d.ask("GET", "/announcements", token=self.token).json
        assert [str(one["id"]) for one in listed] == [*users], f"{self.d.name}: {listed}, {users}"

    def ask_to_withdraw(self, user: str, *statuses: int) -> bool:
        path = f"/announcements/{user}"
        return self.d.ask("DELETE", path, None, statuses, token=self.token).status == 204

    def withdraw_all(self, *users: str) -> None:
        """These must be all of its announcements."""
        self.expect(*users)
        for user in users:
            self.ask_to_withdraw(user, 204)
            self.d.commit({user: None}, withdrawn=user)
        self.expect()

    def race(self, user: str, request: Callable[[], Any]) -> list[Any]:
        """Returns whether the withdrawal has won, and the result of the other request."""
        return at_once(lambda ask: ask(), [lambda: self.ask_to_withdraw(user, 204, 404), request])


def rehearse(a: Actor, d: Directory) -> Announcer:
    if d in a.fleet.large:
        raise Skip
    if d.settings.has_been_live:
        delete_and_create(a, d, rehearses=True)
    d.configure(match="externalId")
    return Announcer(d)


@operation("provider")
def withdraw_announcements(a: Actor, d: Directory) -> None:
    """Only the announcer withdraws, also after a load. That is no leaver, and no mass removal."""
    with rehearse(a, d) as own, Announcer(d, "staging") as other:
        mark = d.ask("GET", "").json["mass_removal"]
        users = [own.announce() for _ in range(a.choice([2, 11]))]
        if a.randrange(3) == 0:
            delete_and_load(a, d)
        reports.confirm(d)
        other.expect()
        other.ask_to_withdraw(users[0], 404)
        for token in d.token["token"], a.fleet.read_token:
            d.ask("DELETE", f"/announcements/{users[0]}", None, (403, 404), token=token)
        own.withdraw_all(*users)
        own.ask_to_withdraw(users[0], 404)
        assert mark or not d.ask("GET", "").json["mass_removal"], f"{d.name} has a mass removal"
        reports.check(d)


@operation("provider")
def take_announced_name(a: Actor, d: Directory) -> None:
    """The renamed user stays an announcement, unlike one that a write changes."""
    with rehearse(a, d) as own:
        renamed, written, person = own.announce(), own.announce(), d.add_user()
        name = {"userName": d.rows[renamed]["userName"]}
        d.scim("PATCH", path_of(person), patch_body(("replace", None, name)), (200, 204))
        d.commit({person: d.rows[person] | name,
                  renamed: d.rows[renamed] | {"userName": f"user-{renamed}"}})
        d.change(written, displayName=d.text())
        own.ask_to_withdraw(written, 404)
        own.withdraw_all(renamed)
        d.delete(person)
        d.delete(written)


@operation("provider")
def withdraw_during_match(a: Actor, d: Directory) -> None:
    """Whichever comes first, the provider's person stays."""
    with rehearse(a, d) as own:
        user = own.announce()
        person = d.person() | {"userName": d.rows[user]["userName"]}
        has_won, shown = own.race(user, lambda: d.scim("POST", "/Users", person, (201,)))
        assert has_won == (shown["id"] != user), f"{d.name}: {shown} after withdrawing {user}"
        d.commit({user: None} | {shown["id"]: person}, withdrawn=user)
        own.ask_to_withdraw(shown["id"], 404)
        d.delete(shown["id"])


@operation("provider")
def withdraw_during_membership(a: Actor, d: Directory) -> None:
    """A user that has been a member is no announcement again."""
    with rehearse(a, d) as own:
        user, name = own.announce(), {"displayName": d.text()}
        body = name | {"members": refs(user)}
        has_won, shown = own.race(user, lambda: d.scim("POST", "/Groups", body, (201,)))
        group = shown["id"]
        if has_won:
            d.commit({group: name, user: None}, withdrawn=user)
        else:
            d.commit({group: name, f"{group}/{user}": {}})
            change_member(d, "remove", group, user)
            own.ask_to_withdraw(user, 404)
            d.delete(user)
        d.delete(group)


@operation("provider")
def withdraw_while_going_live(a: Actor, d: Directory) -> None:
    """A second rehearsal brings no announcement back."""
    with rehearse(a, d) as own:
        user, late = own.announce(), own.announce()
        d.configure(match=a.choice(["userName", "externalId"]))
        has_won, _ = own.race(user, lambda: d.ask("PATCH", "", {"live": True}))
        d.commit_settings(d.settings.patched(live=True), withdrawn=user if has_won else "")
        d.configure(live=False)
        own.expect()
        own.ask_to_withdraw(late, 404)
        for one in d.rows.keys() & {user, late}:
            d.delete(one)
