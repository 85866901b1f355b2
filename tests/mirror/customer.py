"""A customer with its provider, in an application that runs the mirror.

A name stands for an email in the customer's verified domain. One that begins with "out" has
another domain, so the mirror gives it no login.
"""
import itertools
import sys
from collections.abc import Callable
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import NamedTuple

from harness import STACK
from job import ROOT, Job, build
from scim import FRONT, same
from server import api, new_token, url_of
from shop import DATABASES, Shop, pairs

sys.path.append(str(ROOT / "deploy/examples"))
from provider import Entra, Okta  # noqa: E402

PROVIDERS = {"entra": Entra, "okta": Okta}
EACH_LANGUAGE = [("go", "postgresql"), ("ruby", "postgresql"), ("php", "mariadb")]
#: Java supports no SQLite, and its tests are costly, so only some tests include it.
JAVA = pairs(["java"], ["postgresql"])
numbers = itertools.count(1)
#: Adds the mirror's tables to the shop, builds a program in a folder, and returns its command.
Install = Callable[[Shop, Path], list]


class Member(NamedTuple):
    login: str
    role: str


def by_the_guide(language: str) -> Install:
    def install(shop: Shop, folder: Path) -> list:
        if language == "java":
            shop.migrate_for_java()
        else:
            shop.follow_guide()
        return build(language, folder)

    return install


def create_roles(port: int = FRONT) -> None:
    """Creates the shared roles of the guides, without which `connect` refuses."""
    for role in "admin", "member":
        api("POST", "/roles", {"name": role}, port)


@contextmanager
def application(install, database):
    """Yields a function that returns a new customer."""
    create_roles()
    with DATABASES[database]() as shop, ExitStack() as cleanup:
        settings = install(shop, STACK), STACK / "job.log", url_of(FRONT), new_token("support")
        jobs = [cleanup.enter_context(closing(Job(*settings))) for _ in range(3)]
        yield lambda: Customer(shop, jobs)


class Customer:
    def __init__(self, shop, jobs, org=None):
        self.shop = shop
        self.jobs = jobs
        self.org = org or f"customer{next(numbers)}"
        self.root = f"/directories/{self.org}"
        self.people = {}

    def email(self, name):
        return f"{name}@{'other.' if name.startswith('out') else ''}{self.org}.example"

    def login(self, name):
        return self.shop.login(self.email(name))

    def invite(self, name, role="member", verified=True):
        login = self.shop.sign_up(self.email(name), verified)
        self.shop.invite(self.org, login, role)
        return login

    def members(self):
        return {email.partition("@")[0]: Member(str(login), role)
                for email, login, role in self.shop.members(self.org)}

    def connect(self, provider="entra"):
        link = self.jobs[0].call("connect", self.org, provider=provider)
        self.use(provider)
        self.verify(f"{self.org}.example")
        return link

    def verify(self, domain: str) -> None:
        if domain not in [claim["name"] for claim in api("GET", f"{self.root}/domains")]:
            api("POST", f"{self.root}/domains", {"name": domain})
        api("PATCH", f"{self.root}/domains/{domain}", {"verified": True})

    def use(self, provider, port=FRONT):
        token = new_token("write", port, directory=self.org)
        self.idp = PROVIDERS[provider](f"{url_of(port)}{self.root}/scim/v2", token)

    def change_provider(self, provider: str) -> None:
        api("POST", f"{self.root}/release-keys")
        self.shop.sql("UPDATE rollcall_links SET user_key = '' WHERE customer = %s", self.org)
        api("PATCH", self.root, {"provider": provider})
        self.use(provider)

    def join(self, *names, groups=(), key=None):
        for name in names:
            person = self.people[name] = self.idp.person("Kim Lee", self.email(name))
            person.key = key or person.key
            self.idp.join(person, groups)

    def leave(self, *names):
        for name in names:
            self.idp.leave(self.people[name])

    def delete(self, *names):
        for name in names:
            self.idp.delete(self.people[name])

    def come_back(self, *names):
        for name in names:
            self.idp.join(self.people[name])

    def rename(self, name, new_name):
        self.people[new_name] = self.people.pop(name)
        self.idp.rename(self.people[new_name], self.email(new_name))

    def set_user_name(self, person, user_name):
        """The provider's next change of the person makes the email the userName again."""
        operation = {"op": "replace", "path": "userName", "value": user_name}
        self.idp._patch(f"Users/{person.id}", operation)

    def go_live(self):
        api("PUT", f"{self.root}/mappings/{self.idp.group('Admins')}", {"roles": ["admin"]})
        api("PATCH", self.root, {"live": True})

    def begin(self, *names):
        """Goes live with these people and an assigned owner, and returns the members."""
        self.invite("owner", "owner")
        self.connect()
        self.join("owner", *names)
        self.go_live()
        return self.ends_with("owner", *names)

    def unassigned(self):
        """Returns those whom the set-up page lists as losing access."""
        users = api("GET", f"{self.root}/users?claimed=false")
        return sorted(user["email"].partition("@")[0] for user in users)

    def report(self) -> dict:
        return api("GET", f"{self.root}/report")

    def is_confirmed(self) -> bool:
        """Returns true if the set-up page says that the removals are applied."""
        report = self.report()
        return bool(report["connected"] and not report["unconfirmed_since"])

    def has_logged(self, text: str) -> bool:
        return text in self.jobs[0].log.read_text()

    def run(self, **options):
        """Runs the job, and returns the members."""
        status = self.jobs[0].call("catch_up", self.org, **options)
        self.status = {field: value or [] for field, value in status.items()}
        return self.members()

    def ends_with(self, *names, **options):
        members = self.run(**options)
        same(sorted(members), sorted(names))
        return members

    def reasons(self) -> dict[str, str]:
        """Returns why each person of the last result waits."""
        return {one["email"].partition("@")[0]: one["reason"] for one in self.status["waiting"]}

    def reports(self, **expected):
        """The last result must have exactly these names, and none in its other lists."""
        names = {member.login: name for name, member in self.members().items()}
        shown = {field: sorted(names.get(login, login) for login in self.status[field])
                 for field in ("unmanaged", "failing", "differing")}
        shown |= {field: sorted(one["email"].partition("@")[0] for one in self.status[field])
                  for field in ("waiting", "pending")}
        same({field: found for field, found in shown.items() if found}, expected)
