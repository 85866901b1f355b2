"""One customer's directory: its model, and the requests that change model and server together."""
import itertools
import os
import random
import re
import threading
from typing import Any, Callable

import announcements
import claims
import grants
import model
import reports
import settings
from attention import Attention, key_is_name
from audit import ledger
from client import Client
from journal import wait_until
from lane import Lane
from model import Changes, Event, Rows
from scim import Answer, Object, patch_body, path_of
from settings import Settings
from stack import Stack

CONNECTOR = "rollcall-connector/0.6.0"  # The lists for this User-Agent omit nothing.
State = tuple[Rows, grants.Choices, Settings, Object]  # The last is the provider's token.


class Directory:
    """Whoever writes to it or looks at its model holds `lock`. Other reads need no lock."""

    def __init__(self, client: Client, number: int, quota_bytes: int, values: int = 1) -> None:
        self.client, self.quota_bytes = client, quota_bytes
        self.values = values  # in a list of each user. Many make a page costly to render.
        self.name = f"firm-{number}x"
        self.root = f"/directories/{self.name}"
        self.lock = threading.RLock()
        self.serial = itertools.count()
        self.rows: Rows = {}
        self.choices: grants.Choices = None  # It is replaced, and never changed in place.
        self.live_at: dict[int, bool | None] = {}  # by sequence number; None if unknown
        self.history: dict[int, Event] = {}  # by sequence number, also from before a deletion
        self.bases: dict[int, Rows] = {0: {}}  # the rows from which the events since a number go on
        self.first = self.last = 0  # `first` is 0 until the first event after a creation or load.
        self.cursor = ""  # after the event `last`
        self.erased: dict[str, str] = {}  # by id, the text with which all of the user's began
        self.lanes: list[Lane] = []
        self.key_suffix = "-key" if number % 4 else ""  # Without it, a key is just the name.
        self.refused: set[str] = set()  # all ids to which a write was ever refused
        self.announced = announcements.Announcements(self.name, self.catch_up)
        self.unread: set[int] = set()  # numbers that announcements may have taken unseen
        self.report = reports.Report()
        self.create()

    def text(self) -> str:
        """Returns a marked text that is a part of no other."""
        return f"{self.name}-{next(self.serial)}z"

    def ids(self, kind: str) -> list[str]:
        return [key for key in self.rows if model.kind_of(key) == kind]

    def rows_at(self, sequence: int) -> Rows:
        base = max(one for one in self.bases if one <= sequence)
        rows = dict(self.bases[base])
        for number, event in self.history.items():
            if base <= number <= sequence:
                model.store(rows, event.key, event.value)
        return rows

    def begin_with(self, rows: Rows, choices: grants.Choices = None,
                   saved: Settings | None = None, unread: int = 0) -> None:
        """Tells the model of a deletion, a load or a restore, before its event.

        It may have removed `unread` announcements that only receivers have seen.
        """
        self.unread.update(range(self.last + 1, self.last + 1 + unread))
        self.bases[self.last + 1 + unread] = dict(rows)
        self.exists = saved is not None
        self.report = reports.Report()
        self.announced.begin_with(saved.announced if saved else [{}])
        self.rows, self.choices, self.first, self.cursor = rows, choices, 0, ""
        self.settings: Settings = saved or self.settings

    def state(self) -> State:
        """Returns what a backup has, and is called right after it."""
        saved = self.settings._replace(announced=self.announced.at_backup())
        return dict(self.rows), self.choices, saved, self.token

    def set_back(self, rows: Rows, choices: grants.Choices = None,
                 saved: Settings | None = None) -> None:
        """Tells the model of a restore. The old cluster may have announced until it stopped."""
        self.begin_with(rows, choices, saved, announcements.UNREAD_MAX)
        for lane in self.lanes:
            lane.excuse_announcements()

    def expect_restored(self) -> None:
        attention = Attention(True, frozenset(self.ids("user")))
        self.settings = self.settings._replace(attention=attention)

    def confirm(self, *users: str) -> None:
        old = self.settings.attention
        if old.unwritten.intersection(users):
            attention = old._replace(unwritten=old.unwritten.difference(users))
            self.settings = self.settings._replace(attention=attention)

    def choices_in_force(self) -> grants.Choices:
        return self.choices if self.settings.has_been_live else None

    def ask(self, method: str, path: str, *arguments: Any, **options: Any) -> Answer:
        """Asks below the directory's root, as an administrator unless a token is given."""
        answer = self.client.ask(method, self.root + path, *arguments, owner=self.name, **options)
        if method[0] == "P" and answer.status < 300 and re.search(r"/[Uu]sers(/\d+)?$", path):
            self.confirm(str(answer.json["id"]))
        if method != "GET" and answer.status >= 400:
            self.refused.add(path.rpartition("/")[2])
        elif method[0] == "P" and "/Groups" in path and options["token"] == self.token["token"]:
            group = answer.json["id"] if method == "POST" else path.rpartition("/")[2]
            self.settings = self.settings._replace(marked=self.settings.marked - {group})
        return answer

    def scim(self, method: str, path: str, *arguments: Any, **options: Any) -> Any:
        options.setdefault("token", self.token["token"])
        return self.ask(method, "/scim/v2" + path, *arguments, **options).json

    def follow(self, path: str, since: str = "") -> tuple[list[Object], str]:
        return self.client.follow(self.root + path, since, owner=self.name,
                                  token=self.token["token"])

    def issue(self, role: str, token: str = "", **further: Any) -> Object:
        body = {"name": self.text(), "role": role, "directory": self.name} | further
        return self.client.ask("POST", "/tokens", body, (201,), owner=self.name, token=token).json

    def revoke(self, token: Object) -> None:
        self.client.ask("DELETE", f"/tokens/{token['id']}", None, (204,), owner=self.name)
        self.scim("GET", "/Users", None, (401,), token=token["token"])

    def create(self, customer_id: str = "", rehearses: bool = False) -> None:
        body = {"name": self.name, "display_name": self.text(),
                "customer_id": customer_id or self.text(), "quota_bytes": self.quota_bytes}
        self.settings = settings.draw(self.text(), rehearses)
        self.client.ask("POST", "/directories", body | self.settings.json(), (201,),
                        owner=self.name)
        self.token, self.exists = self.issue("write"), True

    def remove(self) -> None:
        """The caller creates or loads the directory again before it gives up the lock."""
        deletions = "/directories/-/events?type=directory.deleted"
        _, cursor = self.client.follow(deletions, "now")
        self.ask("DELETE", f"?confirm={self.name}", None, (204,))
        self.scim("GET", "/Users", None, (401,))
        told = [one for one in self.client.follow(deletions, cursor)[0]
                if one["directory"] == self.name]
        assert told, f"{self.name} was deleted without an event"
        unread = told[0]["sequence"] - self.last - 1 if self.first else 0
        assert unread <= announcements.UNREAD_MAX, f"{told} follows event {self.last}"
        self.begin_with({}, unread=unread)
        self.record(told, [Event("directory.deleted")])
        self.first = 0

    def reload(self, stack: Stack, node: Callable[[], str],
               while_deleted: Callable[[], None] = lambda: None) -> None:
        """Saves the directory, changes it, removes it, and loads it from the backup.

        A load forgets Idempotency-Keys, so it must bring back no token that a late try may have.
        """
        name, backup = self.name, f"{stack.folder}/{self.name}.backup"
        self.revoke(self.token)
        self.token = self.issue("write")
        wait_until(lambda: stack.ctl(node(), "backup", backup, "--directory", name) is not None,
                   f"a backup of {name}")
        *saved, _ = self.state()
        self.add_user(token=self.issue("write")["token"])
        self.remove()
        while_deleted()
        wait_until(lambda: stack.ctl(node(), "directory", "load", name, backup) is not None or
                   self.ask("GET", "", None, (200, 404)).status == 200, f"the load of {name}")
        os.remove(backup)
        ledger.acknowledged[object()] = "directory.loaded", name
        self.begin_with(*saved)
        self.expect_restored()
        self.token["id"], = (one["id"] for one in self.client.ask("GET", "/tokens?limit=1000").json
                             if one.get("directory") == name)
        self.commit({}, Event("directory.loaded"))

    def await_restore(self, rows: Rows, choices: grants.Choices, saved: Settings,
                      token: Object) -> None:
        """The number of its event must be above all that the old cluster has given."""
        self.set_back(rows, choices, saved)
        self.expect_restored()
        self.token = token

        def new_events() -> list[Object]:
            told, self.cursor = self.follow(announcements.AFTER_RESTORE)
            return list(itertools.dropwhile(
                lambda one: one["type"] != "directory.restored" or
                self.history.get(one["sequence"]) == model.event_of(one), told))

        self.record(wait_until(new_events, f"directory.restored of {self.name}"),
                    [Event("directory.restored")])

    def record(self, told: list[Object], expected: list[Event]) -> None:
        """The server's new events must be the model's, which takes only their numbers from it."""
        for message in told:
            event, sequence = model.event_of(message), message["sequence"]
            if event.warning:
                self.announced.take(message)
                expected.append(event)
            assert event in expected, \
                f"{self.name}: event {sequence} is {event!s:.600}, not one of {expected!s:.600}"
            assert sequence == self.last + 1 or (sequence > self.last and not self.first), \
                f"{self.name}: event {sequence} follows {self.last}"
            self.history[sequence] = expected.pop(expected.index(event))
            self.first, self.last = self.first or sequence, sequence
            self.report = self.report.after_event(event, sequence)
            if event.warning or event.withdrawn:  # It may be older than a change of `live`.
                self.live_at[sequence] = self.live_at.get(sequence - 1)
            elif event.type != "directory.deleted":
                self.live_at[sequence] = self.settings.live
            for lane in self.lanes:
                lane.expect(sequence)
        assert not expected, f"{self.name} lacks the events {expected!s:.600}"

    def commit(self, changes: Changes, *further: Event, do_roles_begin: bool = False,
               withdrawn: str = "") -> None:
        """Tells the model of an acknowledged write."""
        told, self.cursor = self.follow("/events?limit=1000", self.cursor)
        changes = changes | settings.lost_memberships(self.rows, changes, self.settings)
        expected = [*model.apply(self.rows, changes, withdrawn), *further]
        expected += grants.update(self.rows, self.choices_in_force(), do_roles_begin)
        self.record(told, expected)

    def catch_up(self) -> None:
        """Reads the announcements since the last write."""
        if self.exists:
            told, self.cursor = self.follow("/events?limit=1000", self.cursor)
            self.record(told, [])

    def warnings(self) -> dict[str, Object]:
        return self.announced.see(self.ask("GET", "").json["warnings"])

    def reconnect(self) -> None:
        """A provider's write ends `cut_off` at once. The note of a read may be lost by a kill."""
        self.add_user()
        assert "cut_off" not in (shown := self.warnings()), f"{self.name}: {shown}"

    def await_announcements(self) -> None:
        self.announced.await_agreement(self.warnings)

    def release_keys(self, body: Object | None = None, token: str = "") -> None:
        shown = self.ask("POST", "/release-keys", body, token=token).json
        assert not shown["live"] and not any(shown["sign_ins"].values()), shown
        self.replace_revoked_token()
        self.commit_release()

    def replace_revoked_token(self) -> None:
        self.scim("GET", "/Users", None, (401,))
        ledger.acknowledged[object()] = "token.deleted", str(self.token["id"])
        self.token = self.issue("write")

    def commit_release(self) -> None:
        events = [Event("directory.live", live=False)] if self.settings.live else []
        self.settings = self.settings.patched(live=False, marked=frozenset(self.ids("group")),
                                              waiting={})
        if self.settings.manager_by in ("id", "employeeNumber"):
            self.settings = self.settings.patched(manager_by="externalId", manager_by_reset=True)
        self.commit({key: model.without_key(row) for key, row in self.rows.items()}, *events)

    def begin_waiting(self, group: str, row: Object, roles: list[str]) -> None:
        has_key = self.settings.match == "externalId" and "externalId" in row
        if roles and has_key and not key_is_name(row):
            waiting = self.settings.waiting | {group: row | {"roles": roles}}
            self.settings = self.settings._replace(waiting=waiting)

    def end_waiting(self, group: str) -> None:
        waiting = {key: one for key, one in self.settings.waiting.items() if key != group}
        self.settings = self.settings._replace(waiting=waiting)

    def configure(self, token: str = "", **patch: Any) -> None:
        new = self.settings.patched(**patch)
        if new != self.settings:
            self.ask("PATCH", "", patch, token=token)
            self.commit_settings(new)

    def commit_settings(self, new: Settings, withdrawn: str = "") -> None:
        """`withdrawn` is an announced user that was withdrawn just before the change."""
        old, self.settings = self.settings, new
        holders = [grants.DEFAULT, *self.rows, *self.rules()]
        if not old.has_been_live and not any(map(self.chosen, holders)):
            self.choices = None  # A choice that was taken back during the rehearsal does not count.
        ends_claims = new.live and not old.live and new.match == "externalId"
        leavers = settings.unclaimed(self.rows) if ends_claims else []
        events = [Event("directory.live", live=new.live)] if new.live != old.live else []
        changes: Changes = {user: self.rows[user] | {"active": False} for user in leavers}
        if withdrawn:
            changes[withdrawn] = None
        self.commit(changes, *events, do_roles_begin=not old.has_been_live, withdrawn=withdrawn)

    def choose(self, holder: str | grants.Rule, roles: list[str], token: str = "",
               key: str = "", condition: dict[str, str] | None = None) -> None:
        """Sets or ends the mapping of a group, a rule, or the default role."""
        if isinstance(holder, grants.Rule):
            return self.put_rules(grants.rules_in(self.rules() | {holder: roles}), token, key)
        if holder == grants.DEFAULT:
            self.ask("PATCH", "", {"default_role": roles[0] if roles else None})
        elif roles:
            self.ask("PUT", f"/mappings/{holder}", {"roles": roles}, token=token, key=key,
                     condition=condition)
        else:
            self.ask("DELETE", f"/mappings/{holder}", None, (204,), token=token)
        old = self.choices
        if old or roles:
            self.choices = (old or {}) | {holder: sorted(roles)}
        self.commit({}, do_roles_begin=old is None)

    def rules(self) -> grants.Rules:
        return grants.rules_in(self.choices)

    def put_rules(self, rules: grants.Rules, token: str = "", key: str = "") -> None:
        shown = self.ask("PUT", "/rules", {"rules": grants.rules_json(rules)}, token=token, key=key)
        rules = {rule: sorted(roles) for rule, roles in rules.items()}
        assert shown.json == {"rules": grants.rules_json(rules)}, f"{shown.json} is not {rules}"
        self.expect_records(rules)
        old = self.choices
        if old or rules:
            kept = {one: roles for one, roles in (old or {}).items() if isinstance(one, str)}
            self.choices = {grants.DEFAULT: []} | kept | rules
        self.commit({}, do_roles_begin=old is None)

    def expect_records(self, new: grants.Rules) -> None:
        """Each rule that differs from the present one must have an audit record."""
        old = self.rules()
        for rule in old | new:
            if old.get(rule) != new.get(rule):
                verb = "created" if rule not in old else "updated" if rule in new else "deleted"
                ledger.acknowledged[object()] = f"rule.{verb}", " ".join([self.name, *rule])

    def catalogue(self) -> list[str]:
        return [*grants.CATALOGUE, *self.settings.own_roles]

    def declare_role(self, name: str, **options: Any) -> None:
        """Creates an own role, or changes its description."""
        own, text = self.settings.own_roles, self.text()
        if name in own:
            self.ask("PATCH", f"/roles/{name}", {"description": text}, **options)
        else:
            self.ask("POST", "/roles", {"name": name, "description": text}, (201,), **options)
        self.settings = self.settings._replace(own_roles=own | {name: text})
        self.commit({})

    def delete_role(self, name: str, query: str = "?unmap=true", token: str = "") -> None:
        def rest(roles: list[str]) -> list[str]:
            return [role for role in roles if role != name]

        self.ask("DELETE", f"/roles/{name}{query}", None, (204,), token=token)
        choices = self.choices and {holder: rest(roles) for holder, roles in self.choices.items()}
        self.expect_records(grants.rules_in(choices))
        self.choices, old = choices, self.settings
        self.settings = old._replace(
            own_roles={role: text for role, text in old.own_roles.items() if role != name},
            waiting={group: one | {"roles": rest(one["roles"])}
                     for group, one in old.waiting.items() if rest(one["roles"])})
        self.commit({})

    def chosen(self, holder: str | grants.Rule) -> list[str]:
        return (self.choices or {}).get(holder, [])

    def person(self, stem: str = "") -> Object:
        stem = stem or self.text()
        return {"userName": stem, "active": True, "displayName": f'{stem} "Zoë" {self.text()}',
                "externalId": stem + self.key_suffix, "emails": [{"value": f"{stem}@example.org"}],
                "roles": [{"value": f"{stem}{number}"} for number in range(3)],
                "title": random.Random(self.text()).choice(grants.VALUES),
                "shifts": [1] * self.values}

    def add_user(self, attributes: Object | None = None, **options: Any) -> str:
        attributes = attributes or self.person()
        user = self.scim("POST", "/Users", attributes, (201,), **options)
        assert user["id"] not in self.rows and model.attributes_of(user) == attributes, user
        self.commit({user["id"]: attributes})
        return user["id"]

    def change(self, key: str, **attributes: Any) -> None:
        self.scim("PATCH", path_of(key), patch_body(("replace", None, attributes)), (200, 204))
        self.commit({key: self.rows[key] | attributes})

    def delete(self, key: str, query: str = "") -> None:
        self.scim("DELETE", path_of(key) + query, None, (204,))
        self.begin_waiting(key, self.rows[key], self.chosen(key))
        self.commit({key: None})

    def copy(self) -> Rows:
        """Reads all rows from the change feed and /access, as an application does."""
        rows: Rows = {}
        for one in self.follow("/changes?view=scim&limit=1000")[0]:
            key = f"{one['group']}/{one['id']}" if one["type"] == "Member" else one["id"]
            value = None if one.get("deleted") else model.attributes_of(one.get("resource", {}))
            model.apply(rows, {key: value})
        for user in self.ids("user") if self.choices else ():
            roles = self.ask("GET", f"/access?id={user}").json["roles"]
            model.store(rows, *model.roles_row(user, roles))
        return rows

    def check_provider_lists(self) -> None:
        """Pages and totals count neither users without a key nor marked groups."""
        hidden = self.settings.marked.union(
            user for user in self.ids("user") if "externalId" not in self.rows[user])
        for kind in "user", "group":
            wanted = sorted((key for key in self.ids(kind)
                             if self.settings.match == "userName" or key not in hidden),
                            key=lambda key: int(key.lstrip("g")))
            for skipped in {0, len(wanted) // 2}:
                page = self.scim("GET", f"/{kind.title()}s?attributes=externalId&count=1000"
                                        f"&startIndex={skipped + 1}")
                listed = [one["id"] for one in page.get("Resources", [])]
                assert (listed, page["totalResults"]) == (wanted[skipped:], len(wanted)), \
                    f"the provider of {self.name} must see {wanted}, and gets {page}"

    def check_waiting(self) -> None:
        listed = self.ask("GET", "/mappings?waiting=true&limit=1000").json
        names = "displayName", "externalId", "roles"
        model.check_rows({one["group"]: {name: one[name] for name in names} for one in listed},
                         self.settings.waiting, f"the waiting mappings of {self.name}")

    def check_roles(self) -> None:
        """The own roles, the rules and the access list must be the model's."""
        listed = self.ask("GET", "/roles", token=self.token["token"]).json
        assert [(one["name"], one["description"]) for one in listed] == \
            sorted(self.settings.own_roles.items()), f"{listed} are not {self.settings.own_roles}"
        listed = self.ask("GET", "/rules").json["rules"]
        assert listed == grants.rules_json(self.rules()), f"{self.name}: {listed}, {self.rules()}"
        self.check_access_list()

    def check_access_list(self, limit: int = 100, role: str = "") -> None:
        listed, _ = self.client.follow(
            f"{self.root}/access-list?limit={limit}{role and '&role=' + role}", owner=self.name)
        wanted = [user for user in sorted(self.ids("user"), key=int) if self.rows[user]["active"]
                  and (not role or role in (self.roles_of(user) or []))]
        found = [one["user"]["id"] for one in listed]
        assert found == wanted, f"{self.name} lists {found} for '{role}' instead of {wanted}"
        for one in listed:
            self.check_access(one)

    def roles_of(self, user: str) -> list[str] | None:
        return grants.roles_of(self.rows, self.choices_in_force(), user)

    def check_access(self, shown: Object) -> None:
        user = shown["user"]["id"]
        row, distances = self.rows[user], grants.groups_of(self.rows, user)
        assert (shown["allowed"], shown["roles"]) == (row["active"], self.roles_of(user)), shown
        rules = grants.rules_json(grants.rules_of(row, self.choices))
        assert shown.get("rules") == (rules or None), (shown, rules)
        assert shown["confirmed"] == (user not in self.settings.attention.unwritten), shown
        assert sorted(one["id"] for one in shown["groups"]) == sorted(distances), (shown, distances)
        for one in shown["groups"]:
            group, below = one["id"], one.get("through", user)
            assert (one["displayName"], one["direct"], one["roles"] or []) == \
                (self.rows[group]["displayName"], below == user, self.chosen(group)), shown
            assert f"{group}/{below}" in self.rows, (shown, distances)
            assert distances[group] == distances.get(below, 0) + 1, (shown, distances)

    def check(self) -> None:
        """The server's lists, counts, feed and events must be the model's."""
        rows = {key: self.rows[key] for key in self.ids("roles")}  # SCIM does not show these.
        rows |= model.rows_of_lists(lambda path: self.scim("GET", path, agent=CONNECTOR))
        model.check_rows(rows, self.rows, f"the lists of {self.name}")
        model.check_rows(self.copy(), self.rows, f"the feed of {self.name}")
        info = self.ask("GET", "").json
        assert all(info[kind + "s"] == len(self.ids(kind)) for kind in ("user", "group")), info
        for active in (False, True):
            users = [int(one) for one in self.ids("user") if self.rows[one]["active"] == active]
            listed = self.ask("GET", f"/users?limit=1000&active={active}".lower()).json
            assert [one["id"] for one in listed] == sorted(users), f"{self.name}: {listed}, {users}"
        assert info["active_users"] == len(users), f"{info} has {len(users)} active users"
        unclaimed = sorted(map(int, settings.unclaimed(self.rows)))
        listed = self.ask("GET", "/users?limit=1000&claimed=false").json
        assert [one["id"] for one in listed] == unclaimed, f"{self.name}: {listed}, {unclaimed}"
        wanted = self.settings.json() | {"unclaimed_users": len(unclaimed),
                                         "was_live": self.settings.has_been_live,
                                         "manager_by_reset": self.settings.manager_by_reset or None}
        assert all(info.get(name) == wanted[name] for name in wanted), f"{info} lacks {wanted}"
        listed = self.ask("GET", "/users?limit=1000&confirmed=false").json
        self.settings.attention.check(info, self.rows, self.choices_in_force(),
                                      {str(one["id"]) for one in listed})
        assert [info["default_role"]] == (self.chosen(grants.DEFAULT) or [None]), info
        mappings = self.ask("GET", "/mappings?limit=1000").json
        model.check_rows({one["group"]: one["roles"] for one in mappings},
                         {group: self.chosen(group) or None for group in self.ids("group")},
                         f"the mappings of {self.name}")
        if refused := self.announced.see(info["warnings"]).get("refused"):
            assert all(refused[kind + "s"] <= len(self.refused.intersection(self.ids(kind)))
                       for kind in ("user", "group")), f"{info} after refusals of {self.refused}"
        self.check_provider_lists()
        self.check_waiting()
        self.check_roles()
        claims.check(self)
        reports.check(self)
        self.commit({})
