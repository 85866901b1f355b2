"""Google and LDAP as providers. A step changes the source, and `flush` has the connector run."""
import os
from types import SimpleNamespace

from world import ROLES, GoogleOrigin, LdapOrigin, wait_until


class Source:
    KEY_CLAIM = "sub"
    VARIANTS = {
        "leave-by-scope": "a leaver vanishes from the lists, and is not disabled",
        "nested": "people are in teams, which are members of the mapped groups",
    }

    def __init__(self, world, directory, variants):
        self.world, self.directory, self.variants = world, directory, variants
        self.path, self.is_changed = f"/directories/{directory}", True
        self.is_mistaken, self.wrong_settings = False, {}
        self.origin = self.create_origin(f"{os.urandom(6).hex()}.example")
        self.groups = self.teams = {name: self.origin.add_group(name) for name in ROLES}
        if "nested" in variants:
            self.teams = {name: self.origin.add_group(f"{name}-team") for name in ROLES}
            for name in ROLES:
                self.origin.set_member(self.groups[name], self.teams[name], True)

    def person(self, name, email):
        key = self.origin.add_user(name, f"{name}@{self.origin.domain}")
        return SimpleNamespace(key=key, name=name, email=email)

    def claims(self, person):
        return {"sub": person.key, "name": person.name}

    def update(self, key, **fields):
        self.origin.update(key, **fields)
        self.is_changed = True

    def join(self, person, groups):
        self.rename(person, person.email)
        self.update(person.key, in_scope=True, disabled=False)
        self.set_groups(person, groups)

    def rename(self, person, email):
        for key, former in self.origin.users.items():
            if former.email == email:  # An address has one holder in the source.
                self.update(key, email=f"{key}@{self.origin.domain}")
        self.update(person.key, email=email)

    def set_groups(self, person, groups):
        for name, team in self.teams.items():
            self.origin.set_member(team, person.key, name in groups)
        self.is_changed = True

    def leave(self, person):
        vanishes = "leave-by-scope" in self.variants
        self.update(person.key, in_scope=not vanishes, disabled=not vanishes)

    def delete(self, person):
        self.origin.delete(person.key)
        self.is_changed = True

    def group(self, name):
        self.flush()
        groups = self.world.api("GET", f"{self.path}/scim/v2/Groups")["Resources"]
        found, = (one["id"] for one in groups if one.get("externalId") == self.groups[name])
        return found

    def status(self):
        return self.world.api("GET", f"{self.path}/source")

    def flush(self):
        """One run must be enough."""
        if self.is_changed:
            self.run()
            assert (status := self.status())["state"] == "ok" or self.is_mistaken, status
        self.is_changed = False


class GoogleSource(Source):
    VARIANTS = Source.VARIANTS | {"selected": "only one group and what it contains are copied"}
    saved_settings = None

    @property
    def mistakes(self):
        return ["wrong_group", "unreadable_group", *["deleted_group"] * bool(self.origin.selected)]

    def create_origin(self, domain):
        return GoogleOrigin(self.world.google, domain, "selected" in self.variants)

    def run(self, **request):
        if (settings := self.origin.settings | self.wrong_settings) != self.saved_settings:
            source = self.world.api("PUT", f"{self.path}/source", settings)
            if not self.saved_settings:
                self.origin.workspace.prove(source["proof"])
            self.saved_settings = settings
        self.world.api("POST", f"{self.path}/source/run", request)
        wait_until(lambda: not any(map(self.status().get, ("requested", "running"))),
                   "the end of the run", pause_s=1)


class LdapSource(Source):
    mistakes = ("mistyped_filter", "mistyped_base", "duplicate_entry")

    def create_origin(self, domain):
        self.token = self.world.token("write", directory=self.directory)
        return LdapOrigin(self.world.slapd, domain)

    def run(self):
        connector = self.origin.connector(f"{self.world.url}{self.path}/scim/v2", self.token,
                                          **self.wrong_settings)
        output, _ = connector.communicate()
        assert connector.returncode in ((1, 3, 4) if self.is_mistaken else (0,)), output


SOURCES = {"google": GoogleSource, "ldap": LdapSource}
