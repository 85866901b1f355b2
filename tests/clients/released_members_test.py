"""Opens the stored tables of `Members`.

Cy, Dee and Eve each have a second login, whose email is their userName. A comparison has seen Cy's.
Dee is deactivated and Eve is deleted before any has seen theirs, and then the library changes.
Releases before 0.15.0 kept those two logins until their job ran, so their tables still have them.
"""
import pytest

from needs import LAST_RELEASE
from one_page_app import Guide, add_login, deployed, members, request, roles, serving, status
from packages import RELEASED, record_tables, stored_releases
from postgres import query
from scim import patch_body, same
from vendor import ask, bearer

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.parametrize("framework", ["django", "express"]),
]

SETTLED = {"owner": "owner", "ann": "admin", "cy": "member", "cy2": "member", "joiner": "member"}
UNSETTLED = SETTLED | {"dee2": "member", "eve2": "member"}
APPLICATION_ROWS = """
    SELECT format('INSERT INTO logins (id, email, name, verified) VALUES (%s, %L, %L, true);',
                  id, email, coalesce(name, '')) FROM logins
    UNION SELECT format('INSERT INTO memberships VALUES (%L, %s, %L);', org, login, role)
    FROM memberships ORDER BY 1"""


class Customer:
    def __init__(self, org):
        self.org = org
        self.path = f"/directories/{org}"
        self.users = {}

    def email(self, name):
        return f"{name}@{self.org}.example"

    def invite(self, name, role="member"):
        add_login(self.email(name), **{self.org: role})

    def connect(self):
        request("POST", f"/orgs/{self.org}/provisioning")

    def scim(self, code, method, path, body=None):
        return ask(code, method, f"{self.path}/scim/v2/{path}", body, self.provider)

    def assign(self, name, user_name=None):
        body = {"userName": self.email(user_name or name), "externalId": f"k-{name}",
                "emails": [{"value": self.email(name)}]}
        self.users[name] = self.scim(201, "POST", "Users", body)["id"]

    def change(self, name, attribute, value):
        body = patch_body(("replace", attribute, value))
        self.scim(200, "PATCH", f"Users/{self.users[name]}", body)

    def members(self):
        return by_name(members(self.org))

    def fill(self):
        domain = f"{self.org}.example"
        self.invite("owner", "owner")
        for name in "ann", "bob", "forgotten":
            self.invite(name)
        self.connect()
        ask(201, "POST", f"{self.path}/domains", {"name": domain})
        ask(200, "PATCH", f"{self.path}/domains/{domain}", {"verified": True})
        request("POST", "/timer")
        self.provider = bearer(None, "write", directory=self.org)
        for name in "owner", "ann", "bob":
            self.assign(name)
        admins = {"displayName": "Admins", "members": [{"value": self.users["ann"]}]}
        group = self.scim(201, "POST", "Groups", admins)["id"]
        ask(200, "PUT", f"{self.path}/mappings/{group}", {"roles": ["admin"]})
        ask(200, "PATCH", self.path, {"live": True})
        self.assign("joiner")
        self.scim(201, "POST", "Users", {"userName": "guest@agency.example", "externalId": "guest"})
        for name in "cy", "dee", "eve":
            self.assign(name, f"{name}2")
        self.change("bob", "active", False)
        self.members()
        self.invite("cy2")
        request("POST", "/timer")

        self.invite("dee2")
        self.invite("eve2")
        self.change("dee", "active", False)
        self.scim(204, "DELETE", f"Users/{self.users['eve']}")
        same(self.members(), SETTLED)


def by_name(by_email):
    return {email.split("@")[0]: role for email, role in by_email.items()}


def deliver(is_on):
    [endpoint] = ask(200, "GET", "/webhooks")
    ask(200, "PATCH", f"/webhooks/{endpoint['id']}", {"paused": not is_on})


def settle(guide, org):
    """The unseen login of a deleted person may stay, but then `status` must name it."""
    request("POST", "/timer")
    found = by_name(roles(org))
    unmanaged = ["cy2", "eve2"] if found.pop("eve2", None) else ["cy2"]
    same(found, SETTLED)
    shown = status(guide, org)
    names = "SELECT split_part(email, '@', 1) FROM logins WHERE id::text = ANY(%s) ORDER BY 1"
    same(query(names, shown["unmanaged"]), unmanaged)
    same([shown["state"], shown["failing"], shown["pending"]], ["live", [], []])
    same([one["email"] for one in shown["waiting"]], ["guest@agency.example"])
    query("DELETE FROM memberships USING logins WHERE id = login AND email LIKE 'eve2@%'")


def _restore(release, writer):
    query("DELETE FROM memberships; DELETE FROM logins; DROP TABLE rollcall_customers, "
          "rollcall_accounts, rollcall_items, rollcall_memberships")
    for name in writer, "members":
        query((RELEASED / release / f"{name}.sql").read_text())


def test_the_stored_tables_open_without_their_directory(own_cluster, framework: str) -> None:
    guide = Guide(framework, None)
    releases = stored_releases("members.sql")
    assert LAST_RELEASE in releases, "released/README.md says how to store its tables."
    with deployed(guide, "new"), serving(guide, "new"):
        for release in releases:
            # Each library opens its own tables of every release, and the other's of the last one.
            for writer in ["python", "typescript"] if release == LAST_RELEASE else [guide.language]:
                print("The tables of", release, "in", writer)
                _restore(release, writer)
                is_early = [*map(int, release.split("."))] < [0, 15]
                same(by_name(roles("birch")), UNSETTLED if is_early else SETTLED)
                if release == "0.9.0":  # No later release writes such rows.
                    assert query("SELECT id FROM rollcall_items WHERE kind = 'departure'")
                settle(guide, "birch")


@pytest.mark.needs("last_release")
def write_released_tables(own_cluster, framework: str) -> None:
    """released/README.md shows how to run this for a new release."""
    guide = Guide(framework, LAST_RELEASE)
    with deployed(guide, "old"):
        with serving(guide, "old"):
            deliver(True)
            Customer("birch").fill()
        record_tables(guide.language, LAST_RELEASE)
        rows = "\n".join([*query(APPLICATION_ROWS), ""])
        (RELEASED / LAST_RELEASE / "members.sql").write_text(rows)
