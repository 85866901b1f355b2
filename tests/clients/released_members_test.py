#!/usr/bin/python3 -B
# test: clients/members_in_django_shares_its_rows_with_0_9_0 needs=clients
#   needs=0.9.0 RELEASE=0.9.0 django
# test: clients/members_in_express_shares_its_rows_with_0_9_0 needs=clients
#   needs=0.9.0 RELEASE=0.9.0 express
# test: clients/members_in_django_shares_its_rows_with_0_10_0 needs=clients
#   needs=0.10.0 RELEASE=0.10.0 django
# test: clients/members_in_express_shares_its_rows_with_0_10_0 needs=clients
#   needs=0.10.0 RELEASE=0.10.0 express
"""Upgrades the library under a released guide for `Members`, and goes back.

Cy, Dee and Eve each have a second login, whose email is their userName. A comparison has seen Cy's.
Dee is deactivated and Eve is deleted before any has seen theirs, and then the library changes."""
import sys

from harness import cases_of, passes, report
from one_page_app import LANGUAGE, add_login, deployed, members, request, roles, serving, status
from packages import RELEASE, RELEASED, record_tables
from postgres import query
from scim import patch_body, same
from vendor import ask, bearer

SETTLED = {"owner": "owner", "ann": "admin", "cy": "member", "cy2": "member", "joiner": "member"}
UNSETTLED = SETTLED | {"dee2": "member", "eve2": "member"}
APPLICATION_ROWS = """
    SELECT format('INSERT INTO logins (id, email, name, verified) VALUES (%s, %L, %L, true);',
                  id, email, coalesce(name, '')) FROM logins
    UNION SELECT format('INSERT INTO memberships VALUES (%L, %s, %L);', org, login, role)
    FROM memberships ORDER BY 1"""


class _Customer:
    def __init__(self, org):
        self.org = org
        self.path = f"/directories/{org}"
        self.users = {}

    def email(self, name):
        return f"{name}@{self.org}.example"

    def invite(self, name, role="member"):
        add_login(self.email(name), **{self.org: role})

    def connect(self):
        request("POST", f"/orgs/{self.org}/provisioning", "provider=okta")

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
        return _by_name(members(self.org))

    def fill(self):
        query("INSERT INTO domains VALUES (%s, %s)", f"{self.org}.example", self.org)
        self.invite("owner", "owner")
        for name in "ann", "bob", "forgotten":
            self.invite(name)
        self.connect()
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
        same(self.members(), UNSETTLED)


def _by_name(by_email):
    return {email.split("@")[0]: role for email, role in by_email.items()}


def _deliver(is_on):
    [endpoint] = ask(200, "GET", "/webhooks")
    ask(200, "PATCH", f"/webhooks/{endpoint['id']}", {"paused": not is_on})


def _settle(org):
    """The unseen login of a deleted person may stay, but then `status` must name it."""
    request("POST", "/timer")
    found = _by_name(roles(org))
    unmanaged = ["cy2", "eve2"] if found.pop("eve2", None) else ["cy2"]
    same(found, SETTLED)
    shown = status(org)
    names = "SELECT split_part(email, '@', 1) FROM logins WHERE id::text = ANY(%s) ORDER BY 1"
    same(query(names, shown["unmanaged"]), unmanaged)
    same([shown["state"], shown["failing"], shown["pending"]], ["live", [], []])
    same([one["email"] for one in shown["waiting"]], ["guest@agency.example"])
    query("DELETE FROM memberships USING logins WHERE id = login AND email LIKE 'eve2@%'")


def _lacks_an_owner(org):
    return any("last owner" in warning for warning in status(org)["warnings"])


def _hand_over(org, first, second):
    customer = _Customer(org)
    with serving(first):
        _deliver(True)
        customer.fill()
    with serving(second):
        _settle(org)
        customer.connect()
        same([customer.members(), _lacks_an_owner(org)], [SETTLED, False])
        customer.change("bob", "active", True)
        customer.change("ann", "emails", [{"value": customer.email("anna")}])
        customer.assign("late")
        for name in "cy", "owner", "joiner":
            customer.change(name, "active", False)
        staying = {"anna": "admin", "bob": "member", "late": "member"}
        same([customer.members(), _lacks_an_owner(org)], [staying, True])
    with serving(first):
        request("POST", "/timer")
        same([customer.members(), _lacks_an_owner(org)], [staying, True])
        customer.change("late", "active", False)
        customer.change("joiner", "active", True)
        same(sorted(customer.members()), ["anna", "bob", "joiner"])


def the_new_library_continues_on_the_released_rows():
    _hand_over("oak", "old", "new")


def the_released_library_continues_on_the_new_rows():
    _hand_over("elm", "new", "old")


def the_released_library_gets_the_late_webhook_of_a_leaver_whom_the_timer_closed():
    customer = _Customer("ash")
    with serving("new"):
        customer.fill()
        _settle("ash")
        _deliver(False)
        for name in "ann", "joiner":
            customer.change(name, "active", False)
        request("POST", "/timer")
        same(sorted(_by_name(roles("ash"))), ["cy", "cy2", "owner"])
    with serving("old"):
        request("POST", "/timer")
        same(sorted(_by_name(roles("ash"))), ["cy", "cy2", "owner"])
        customer.change("ann", "active", True)
        _deliver(True)
        same(sorted(customer.members()), ["ann", "cy", "cy2", "owner"])


def the_stored_databases_of_both_languages_open_without_their_directory():
    with serving("new"):
        for writer in "python", "typescript":
            query("DELETE FROM memberships; DELETE FROM logins; DROP TABLE rollcall_customers, "
                  "rollcall_accounts, rollcall_items, rollcall_memberships")
            for name in writer, "members":
                query((RELEASED / f"{name}.sql").read_text())
            same(_by_name(roles("birch")), UNSETTLED)
            if RELEASE == "0.9.0":  # No later release writes such rows.
                assert query("SELECT id FROM rollcall_items WHERE kind = 'departure'")
            _settle("birch")


def _record():
    with serving("old"):
        _deliver(True)
        _Customer("birch").fill()
    record_tables(LANGUAGE)
    (RELEASED / "members.sql").write_text("\n".join([*query(APPLICATION_ROWS), ""]))


with deployed("old", "new"):
    cases = [_record] if "record" in sys.argv else cases_of(globals())
    report([passes(case, list) for case in cases])
