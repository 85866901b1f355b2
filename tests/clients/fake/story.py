"""Takes a customer through random steps on a real node, and records them for the fakes."""
import json
from random import Random
from urllib.parse import quote, urlencode

from scim import ENTERPRISE, Object, events, patch_body, path_of, refs, request, without_warnings

EMAILS = [f"{name}@acme.example" for name in "ann Ann bob cy+x dee eve fay gus hal ida".split()]
ROLES = ["admin", "editor"]
ROUNDS = 6
CUSTOM = "urn:ietf:params:scim:schemas:extension:custom:2.0:User"


def _token(**members: str) -> Object:
    token = request("POST", "/tokens", {"name": "story"} | members).json["token"]
    return {"Authorization": f"Bearer {token}"}


def _resource(email: str, name: str, key: str, attributes: Object) -> Object:
    return {"userName": email, "displayName": name, "externalId": key, "active": True,
            "emails": [{"value": email, "type": "work", "primary": True}], **attributes}


class Story:
    """`steps` has the input of the players, and `outcomes` what they must print."""

    def __init__(self, random: Random, name: str, **settings: object) -> None:
        self.random = random
        self.name = name
        self.root = f"/directories/{name}"
        self.steps: list[Object] = []
        self.outcomes: list[Object] = []
        self.cursor = ""
        self.people: dict[str, Object] = {}
        self.groups: dict[str, str] = {}  # The keys, by id.
        self.memberships: list[tuple[str, str]] = []
        self.application = _token(role="admin")
        settings |= {"name": name, "live": False}
        self.ask("POST", "/directories", settings)
        self.provider = _token(role="write", directory=name)

    def tell(self) -> None:
        self.ask("GET", "/directories/missing/access?id=1")
        self.ask("GET", f"{self.root}/access?missed=no_claim")
        self.ask("PATCH", self.root, {"provider": "entra"})
        self.ask("GET", f"/roles/{ROLES[0]}")
        self.announce()
        self.declare_role()
        actions = [self.join, self.change, self.leave, self.rejoin, self.delete, self.rename,
                   self.delete_group, self.remove, self.declare_role,
                   *[self.set_roles] * 2, *[self.add] * 6]
        for number in range(ROUNDS):
            for action in self.random.sample(actions, len(actions)):
                while len(self.people) < 3:
                    self.join()
                while len(self.groups) < 3:
                    self.add_group()
                action()
                self.look_up()
            if number in (1, 2):
                request("PATCH", self.root, {"live": True})
                self.record(None, "go_live")
            self.ask("GET", self.root)
            self.ask("GET", f"{self.root}/access-list")
            self.ask("GET", f"{self.root}/profiles?since=0")
            self.ask("GET", f"{self.root}/changes?view=scim")
            self.ask("GET", f"{self.root}/users?active=false&limit=2&after={number}")

    def tell_of_a_new_start(self) -> None:
        """A person is created again with the same key, and then all keys are released."""
        self.ask("GET", "/roles")
        self.ask("GET", "/roles/missing")
        self.ask("GET", "/directories/-/events?since=now")
        details = {"email": EMAILS[0], "name": "Li", "key": "k", "attributes": {}}
        for is_last in False, True:
            person = self.scim("POST", "/Users", _resource(**details))
            self.record(None, "join", result=person, **details)
            if not is_last:
                self.scim("DELETE", path_of(person))
                self.record(person, "delete")
        self.add_group()
        support = _token(role="support")
        self.ask("POST", f"{self.root}/release-keys", {"source": "disconnect"}, support)
        self.ask("GET", f"{self.root}/changes?view=scim")
        request("PATCH", self.root, {"live": True})
        self.record(None, "go_live")
        self.ask("POST", f"{self.root}/release-keys", {"source": "disconnect"}, support)

    def tell_of_managers(self) -> None:
        """The managers include a placeholder, a leaver, the same person, and two who both fit."""
        self.ask("POST", f"{self.root}/users", {"name": "Older", "email": "old@acme.example"})
        managers = ["k0", "k0", "k1", "2", "02", "P0@acme.example", "old@acme.example", "e1", "E9",
                    "k2", "K0"]
        badges = ["B", 7, True, ["one"], [8], ["one", "two"], {"a": "b"}]
        for number, manager in enumerate(managers):
            enterprise = {"manager": {"value": manager}, "employeeNumber": f"E{min(number, 9)}",
                          "costCenter": str(number)}
            attributes = {ENTERPRISE: enterprise, CUSTOM: {"Badge": badges[number % len(badges)]}}
            details = {"email": f"p{number}@acme.example", "name": "Li", "key": f"k{number}",
                       "attributes": attributes}
            person = self.scim("POST", "/Users", _resource(**details))
            self.record(None, "join", result=person, **details)
            if number == 2:
                self.patch(person, "replace", "active", False)
                self.record(person, "leave")
        for by in "id", "userName", "email", "employeeNumber", "externalId":
            self.ask("PATCH", self.root, {"manager_by": by})
            self.ask("GET", f"{self.root}/profiles?since=0")

    def tell_of_a_shared_email(self) -> None:
        """A person takes an announcement's email, so that two active users have it."""
        email = EMAILS[0]
        self.ask("POST", f"{self.root}/users", {"name": "Older", "email": email},
                 _token(role="support"))
        details = {"email": EMAILS[2], "name": "Li", "key": "k", "attributes": {}}
        person = self.scim("POST", "/Users", _resource(**details))
        self.record(None, "join", result=person, **details)
        self.patch(person, "replace", None, _resource(**details | {"email": email}))
        self.record(person, "change", email=email)
        lookup = f"{self.root}/access?{urlencode({'email': email})}"
        self.ask("GET", lookup)
        self.patch(person, "replace", "active", False)
        self.record(person, "leave")
        self.ask("GET", lookup)
        self.patch(person, "replace", "active", True)
        self.record(person, "rejoin")
        # Going live deactivates the announcement.
        request("PATCH", self.root, {"live": True})
        self.record(None, "go_live")
        self.ask("GET", lookup)

    def tell_of_a_returning_leaver(self) -> None:
        """Each of two groups gives a role, and only one of them has an external ID."""
        request("PATCH", self.root, {"live": True})
        self.record(None, "go_live")
        self.join()
        [person] = self.people
        for role, key in zip(ROLES, ["", "key"]):
            body = {"displayName": role} | ({"externalId": key} if key else {})
            group = self.scim("POST", "/Groups", body)
            self.record(None, "add_group", role, result=group, key=key)
            self.patch(group, "add", "members", refs(person))
            self.record(group, "add", person)
            request("PUT", f"{self.root}/mappings/{group}", {"roles": [role]})
            self.record(group, "set_roles", [role])
        self.leave()
        self.patch(person, "replace", "active", True)
        self.record(person, "rejoin")
        self.ask("GET", f"{self.root}/access?id={person}")

    def announce(self) -> None:
        """Only the users of a `support` token, which the guides use, are announcements."""
        support = _token(role="support")
        for email in [*EMAILS[:6], "no email"]:
            self.ask("POST", f"{self.root}/users", {"name": "Older", "email": email}, support)
        self.ask("POST", f"{self.root}/users", {"name": EMAILS[6], "email": EMAILS[6]}, support)
        for user in 5, 6, 6:
            self.ask("DELETE", f"{self.root}/announcements/{user}", token=support)

    def ask(self, method: str, path: str, body: Object | None = None,
            token: Object | None = None) -> None:
        answer = request(method, path, body, token or self.application)
        self.append({"request": [method, path, body]}, [answer.status, answer.json])

    def record(self, target: str | None, call: str, *values: object, result: str | None = None,
               **options: object) -> None:
        self.append({"customer": self.name, "target": target, "call": call, "values": values,
                     "options": options}, result)

    def append(self, step: Object, result: object) -> None:
        found, self.cursor = events(self.root, self.cursor)
        self.steps.append(step)
        self.outcomes.append({"result": result, "events": without_warnings(found),
                              "warnings": [one["sequence"] for one in found
                                           if one["type"].startswith("directory.warning")]})

    def scim(self, method: str, path: str, body: Object | None = None) -> str | None:
        answer = request(method, f"{self.root}/scim/v2{path}", body, self.provider)
        if answer.status == 409:
            return "refused"
        assert answer.status < 300, answer.json
        return answer.json["id"] if method == "POST" else None

    def patch(self, target: str, *operation: object) -> str | None:
        return self.scim("PATCH", path_of(target), patch_body(operation))

    def pick(self, choices):
        return self.random.choice(list(choices))

    def free_key(self, taken: list[str]) -> str:
        """Keys return, as those of people and groups that are assigned again do."""
        keys = [f"key {number}" for number in range(len(taken) + 2)]
        return self.pick(key for key in keys if key not in taken)

    def details(self) -> Object:
        attributes = self.pick([{}, {"title": "Nurse"}, {ENTERPRISE: {"department": "IT"}}])
        return {"email": self.pick(EMAILS), "name": self.pick(["Zoë", "Li"]),
                "attributes": attributes}

    def join(self) -> None:
        key = self.free_key([person["key"] for person in self.people.values()])
        details = self.details() | {"key": key}
        result = self.scim("POST", "/Users", _resource(**details))
        if result != "refused":
            self.people[result] = details
        self.record(None, "join", result=result, **details)

    def change(self) -> None:
        person = self.pick(self.people)
        details = self.details()
        resource = _resource(**self.people[person] | details)
        del resource["active"]
        result = self.patch(person, "replace", None, resource)
        if result != "refused":
            self.people[person] |= details
        self.record(person, "change", result=result, **details)

    def leave(self) -> None:
        person = self.pick(self.people)
        self.patch(person, "replace", "active", False)
        self.record(person, "leave")

    def rejoin(self) -> None:
        for person in self.random.sample(list(self.people), 2):
            attributes = {"active": True, "userName": self.people[person]["email"]}
            self.record(person, "rejoin", result=self.patch(person, "replace", None, attributes))

    def delete(self) -> None:
        person = self.pick(self.people)
        del self.people[person]
        how = self.pick([["delete"], ["erase"], ["delete", "erase"]])
        if "delete" in how:
            self.scim("DELETE", path_of(person))
            self.record(person, "delete")
        if "erase" in how:
            self.ask("DELETE", f"{self.root}/users/{person}?erase=true")
        self.ask("GET", f"{self.root}/events?type=user.deactivated,user.deleted&order=desc&limit=3")

    def add_group(self) -> None:
        key = self.free_key(list(self.groups.values()))
        name = f"Team {len(self.steps)}"
        group = self.scim("POST", "/Groups", {"displayName": name, "externalId": key})
        self.groups[group] = key
        self.record(None, "add_group", name, result=group, key=key)

    def rename(self) -> None:
        group = self.pick(self.groups)
        self.patch(group, "replace", "displayName", f"Renamed {group}")
        self.record(group, "rename", f"Renamed {group}")

    def delete_group(self) -> None:
        group = self.pick(self.groups)
        del self.groups[group]
        self.scim("DELETE", path_of(group))
        self.record(group, "delete")

    def add(self) -> None:
        group = self.pick(self.groups)
        member = self.pick(one for one in self.people | self.groups if one != group)
        self.memberships.append((group, member))
        self.patch(group, "add", "members", refs(member))
        self.record(group, "add", member)

    def remove(self) -> None:
        for group, member in self.memberships[-1:]:
            if group in self.groups:
                self.patch(group, "remove", f'members[value eq "{member}"]')
                self.record(group, "remove", member)

    def set_roles(self) -> None:
        group = self.pick(self.groups)
        roles = self.random.sample([*ROLES, "_custom"], self.pick([0, 1, 2, 2]))
        if roles:
            request("PUT", f"{self.root}/mappings/{group}", {"roles": roles})
        else:
            request("DELETE", f"{self.root}/mappings/{group}")
        self.record(group, "set_roles", roles)

    def declare_role(self) -> None:
        path = f"{self.root}/roles"
        if self.pick([True, False]):
            self.ask("DELETE", f"{path}/_custom?unmap=true")
        self.ask("PATCH", f"{path}/_custom", {"description": "Changed"})
        self.ask("POST", path, {"name": "_custom"})
        self.ask("GET", path)

    def look_up(self) -> None:
        email = self.pick(EMAILS)
        key = f"key {self.pick(range(5))}"
        queries = [{"id": self.pick(self.people)}, {"externalId": key}, {"email": email},
                   {"userName": email}]
        filters = [f"externalId eq {json.dumps(key)}",
                   f"active eq true and emails.value eq {json.dumps(email)}"]
        holders = quote(f"emails.value eq {json.dumps(email)}")
        self.ask("GET", f"{self.root}/scim/v2/Users?attributes=active,externalId&filter={holders}")
        paths = [f"access?{urlencode(query)}" for query in queries]
        paths += [f"scim/v2/Users?attributes=id&count=2&filter={quote(one)}" for one in filters]
        self.ask("GET", f"{self.root}/{self.pick(paths)}")
