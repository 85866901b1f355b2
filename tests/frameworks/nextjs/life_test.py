"""The life of two customers in deploy/examples/nextjs. The cases build on each other.

The shared life is for applications that call `admit`, so this test uses only its stage.
"""

import re
import secrets
from contextlib import ExitStack
from pathlib import Path
from typing import Callable

from harness import down, up
from life import Browser, Person, Stage, person
from postgres import query
from scim import patch_body, same
from vendor import ask
from visitor import Visitor
from web import connections

APP = Path(__file__).resolve().parents[3] / "build/nextjs"
BIRCH = "/customers/birch"
OAK = "/customers/oak"
SETTINGS = f"{BIRCH}/settings"


def start(stage: Stage) -> None:
    for role in "admin", "member":
        ask(201, "POST", "/roles", {"name": role})
    stage.variables.update(
        CHECKPOINT_DISABLE="1",
        CRON_SECRET=secrets.token_hex(),
        NEXT_TELEMETRY_DISABLED="1",
        NEXTAUTH_SECRET=secrets.token_hex(),
        NEXTAUTH_URL=stage.url,
        ROLLCALL_TOKEN=stage.environment("support")["ROLLCALL_TOKEN"],
    )
    query(stage.run("npm", "run", "--silent", "tables", cwd=APP))
    query((APP / "prisma/seed.sql").read_text())
    stage.serve("node_modules/.bin/next", "start", "--hostname", "127.0.0.1", cwd=APP)


def members_of(customer: str) -> dict[str, str]:
    """Returns the role of each member's email."""
    sql = """SELECT json_object_agg(email, role) FROM "Membership" JOIN "User" ON id = "userId"
             WHERE "customerId" = %s"""
    return query(sql, customer)[0]


class Life:
    def __init__(self, stage: Stage) -> None:
        self.stage = stage
        self.birch = stage.customer
        self.users: dict[str, str] = {}  # The ids in Birch's directory, by name.
        self.ann = Visitor(stage, "ann@birch.example")
        self.bob = Visitor(stage, "bob@birch.example")
        self.dee = Visitor(stage, "dee@oak.example")

    def cases(self) -> list[Callable[[], None]]:
        return [
            self.an_owner_gets_a_set_up_link,
            self.going_live_keeps_the_owner_and_the_assigned_members,
            self.a_verified_domain_gives_logins_at_the_return_url,
            self.a_new_colleague_gets_a_login_and_a_role,
            self.a_leaver_loses_one_customer_and_keeps_the_other,
            self.a_provider_cannot_attach_a_login_outside_its_domain,
            self.only_the_customers_administrators_use_its_settings,
            self.an_invited_person_is_managed_by_the_provider,
            self.the_invitation_of_a_deleted_person_is_refused,
            self.a_guest_can_be_invited_for_a_week,
            self.a_successor_signs_out_a_former_employee,
            self.the_scheduled_route_removes_a_leaver_whose_webhook_is_late,
            self.a_provider_renames_only_logins_that_are_its_own,
            self.an_unverified_login_and_a_leavers_email_keep_people_waiting,
            self.a_leavers_email_needs_a_confirmation,
            self.people_sign_in_during_an_outage_of_rollcall,
            self.the_settings_show_a_warning_until_it_ends,
            self.disconnecting_keeps_the_members,
            self.a_customer_without_a_provider_invites_as_usual,
            self.a_refused_connection_is_explained,
            self.the_store_passes_the_examples_test,
            self.single_sign_on_opens_and_verifies_logins,
        ]

    def assign(self, who: Person) -> None:
        self.users[who.name] = self.birch.assign(who)
        self.stage.settle()

    def set_active(self, name: str, active: bool) -> None:
        self.birch.set_active(self.users[name], active)
        self.stage.settle()

    def rename(self, name: str, email: str) -> None:
        body = patch_body(("replace", "userName", email))
        self.birch.scim(200, "PATCH", f"/Users/{self.users[name]}", body)
        self.stage.settle()

    def section(self, name: str) -> str:
        return "".join(self.ann.elements(SETTINGS, "section", f'id="{name}"'))

    def invite(self, who: Person) -> Visitor:
        self.assign(who)
        self.ann.press(SETTINGS, who.email)
        return Visitor(self.stage, who.email)

    def an_owner_gets_a_set_up_link(self) -> None:
        for owner, customer in (self.ann, "birch"), (self.dee, "oak"):
            page = owner.press(f"/customers/{customer}/settings", "set-up link")
            [token] = re.findall(r'<a href="http[^"]*\?domains#([^"]+)"', page.text)
            link = ask(200, "GET", "/whoami", None, {"Authorization": f"Bearer {token}"})
            same([link["role"], link["directory"]], ["setup", customer])
            same(link["return_url"], f"{self.stage.url}/customers/{customer}/settings?returned")
            same(link["contact"], "support@app.example")

    def going_live_keeps_the_owner_and_the_assigned_members(self) -> None:
        self.assign(person("bob"))
        assert "cy@birch.example" in members_of("birch")
        self.birch.configure(live=True)
        self.stage.settle()
        same(members_of("birch"), {"ann@birch.example": "owner", "bob@birch.example": "member"})
        assert "ann@birch.example" in self.section("unmanaged")
        self.assign(person("ann"))
        same(self.section("unmanaged"), "")
        same(members_of("birch")["ann@birch.example"], "owner")

    def a_verified_domain_gives_logins_at_the_return_url(self) -> None:
        domains = f"{self.birch.root}/domains"
        self.assign(person("flo"))
        ask(201, "POST", domains, {"name": "birch.example"})
        assert self.ann.enters(f"{SETTINGS}?returned")
        assert "flo@birch.example" in self.section("waiting")
        ask(200, "PATCH", f"{domains}/birch.example", {"verified": True})
        assert self.ann.enters(f"{SETTINGS}?returned")
        assert Visitor(self.stage, "flo@birch.example").enters(BIRCH)

    def a_new_colleague_gets_a_login_and_a_role(self) -> None:
        self.assign(Person("eve", "Eve@Birch.example", "k-eve"))
        eve = Visitor(self.stage, "eve@birch.example")
        same([eve.enters(BIRCH), eve.enters(SETTINGS), eve.enters(OAK)], [True, False, False])
        self.birch.push_group("Admins", self.users["eve"])
        ask(200, "PUT", f"{self.birch.root}/mappings/g1", {"roles": ["admin"]})
        self.stage.settle()
        assert eve.enters(SETTINGS)

    def a_leaver_loses_one_customer_and_keeps_the_other(self) -> None:
        self.set_active("bob", False)
        same([self.bob.enters(BIRCH), self.bob.enters(OAK)], [False, True])
        self.set_active("bob", True)
        assert not self.bob.is_signed_in()
        self.bob.sign_in()
        assert self.bob.enters(BIRCH)

    def a_provider_cannot_attach_a_login_outside_its_domain(self) -> None:
        self.assign(Person("dee", "dee@oak.example", "k-dee"))
        assert not self.dee.enters(BIRCH)
        assert "dee@oak.example" in self.section("waiting")

    def only_the_customers_administrators_use_its_settings(self) -> None:
        tokens = len(ask(200, "GET", "/tokens"))
        for text in "set-up link", "Disconnect", "Invite":
            form = self.ann.form(SETTINGS, text)
            for other in self.bob, self.dee:
                same(other.act(SETTINGS, form).status, 404)
        same(len(ask(200, "GET", "/tokens")), tokens)
        same(query('SELECT email FROM "Invitation"'), [])
        assert self.ann.elements(SETTINGS, "p", "adds and removes members")
        same(Browser(self.stage.url).get(SETTINGS).status, 307)

    def an_invited_person_is_managed_by_the_provider(self) -> None:
        guest = self.invite(Person("guest", "guest@agency.example", "k-guest"))
        self.dee.act("/", guest.form("/", "Accept"))
        same([guest.enters(BIRCH), self.dee.enters(BIRCH)], [False, False])
        assert guest.elements("/", "form", "may end your sessions")
        guest.press("/", "Accept")
        assert not guest.is_signed_in()
        guest.sign_in()
        assert guest.enters(BIRCH)
        assert "guest@" not in self.section("waiting") + self.section("unmanaged")
        self.set_active("guest", False)
        assert not guest.enters(BIRCH)
        self.set_active("guest", True)

    def the_invitation_of_a_deleted_person_is_refused(self) -> None:
        gone = self.invite(Person("gone", "gone@agency.example", "k-gone"))
        self.birch.delete(self.users["gone"])
        self.stage.settle()
        assert "cannot join" in gone.press("/", "Accept").text
        assert not gone.enters(BIRCH)

    def a_guest_can_be_invited_for_a_week(self) -> None:
        kim = Visitor(self.stage, "kim@agency.example")
        page = self.ann.press(BIRCH, "Invite", email="Kim@agency.example")
        assert "kim@agency.example" in page.text
        assert "cannot join" in kim.press("/", "Accept").text
        self.ann.press(BIRCH, "Invite", email="kim@agency.example", guest="on")
        query("""UPDATE "Invitation" SET sent = sent - interval '8 days'""")
        assert "no longer valid" in kim.press("/", "Accept").text
        assert not kim.enters(BIRCH)
        self.ann.press(BIRCH, "Invite", email="kim@agency.example", guest="on")
        kim.press("/", "Accept")
        kim.sign_in()
        assert kim.enters(BIRCH)
        assert "kim@agency.example" in self.section("unmanaged")
        same(members_of("birch")["kim@agency.example"], "guest")
        assert not kim.enters(SETTINGS)

    def a_successor_signs_out_a_former_employee(self) -> None:
        former = Visitor(self.stage, "max@birch.example")
        self.assign(person("max"))
        assert "max@birch.example" in members_of("birch")
        assert not former.is_signed_in()

    def the_scheduled_route_removes_a_leaver_whose_webhook_is_late(self) -> None:
        def run_timer(**headers: str) -> int:
            return Browser(self.stage.url).send("GET", "/timer", None, headers).status

        self.stage.endpoint.patch(paused=True)
        try:
            self.birch.set_active(self.users["bob"], False)
            same([run_timer(), run_timer(Authorization="Bearer wrong")], [401, 401])
            assert "bob@birch.example" in self.section("failing")
            same(run_timer(Authorization=f"Bearer {self.stage.variables['CRON_SECRET']}"), 204)
            assert not self.bob.enters(BIRCH)
            same(self.section("failing"), "")
        finally:
            self.stage.endpoint.patch(paused=False)
        self.set_active("bob", True)

    def a_provider_renames_only_logins_that_are_its_own(self) -> None:
        before = members_of("birch")
        # These are the owner, a member of Oak, and a login outside the domain.
        for name in "ann", "bob", "guest":
            self.rename(name, f"new-{name}@birch.example")
        self.rename("eve", "eve@notbirch.example")
        same(members_of("birch"), before)
        assert "new-bob@birch.example" in self.section("differing")
        self.rename("eve", "eva@birch.example")
        before["eva@birch.example"] = before.pop("eve@birch.example")
        same(members_of("birch"), before)

    def an_unverified_login_and_a_leavers_email_keep_people_waiting(self) -> None:
        before = members_of("birch")
        query('INSERT INTO "User" (id, email) VALUES (%s, %s)', "una", "una@birch.example")
        self.assign(person("una"))
        self.assign(person("lee"))
        self.birch.delete(self.users["lee"])
        self.assign(Person("<i>Lee</i>", "lee@birch.example", "k-another"))
        same(members_of("birch"), before)
        assert "una@birch.example" in self.section("waiting")
        [row] = self.ann.elements(SETTINGS, "li", "&lt;i&gt;Lee")
        assert "Another member has had this email" in row

    def a_leavers_email_needs_a_confirmation(self) -> None:
        lee = Visitor(self.stage, "lee@birch.example")
        self.ann.press(BIRCH, "Invite", email=lee.email, guest="on")
        assert "cannot join" in lee.press("/", "Accept").text
        assert self.ann.elements(SETTINGS, "form", 'name="confirmed"')
        self.ann.press(SETTINGS, lee.email, confirmed="on")
        lee.press("/", "Accept")
        assert lee.email in members_of("birch")
        assert not lee.is_signed_in()

    def people_sign_in_during_an_outage_of_rollcall(self) -> None:
        assert self.ann.elements(SETTINGS, "p", "were just compared")
        down()
        try:
            assert Visitor(self.stage, "bob@birch.example").enters(BIRCH)
            assert self.ann.elements(SETTINGS, "p", "could not be checked")
            assert "could not be created" in self.ann.press(SETTINGS, "set-up link").text
        finally:
            up("NODES=1;")

    def the_settings_show_a_warning_until_it_ends(self) -> None:
        warning = {"kind": "cut_off", "message": "A test of a warning."}
        event = {"directory": "birch", "data": {"warning": warning}}
        self.stage.deliver(event | {"type": "directory.warning", "sequence": 10_002})
        assert self.ann.elements(SETTINGS, "p", warning["message"])
        assert not self.dee.elements(f"{OAK}/settings", "p", warning["message"])
        self.stage.deliver(event | {"type": "directory.warning_ended", "sequence": 10_003})
        assert not self.ann.elements(SETTINGS, "p", warning["message"])

    def disconnecting_keeps_the_members(self) -> None:
        before = members_of("birch")
        assert "Connect your identity provider" in self.ann.press(SETTINGS, "Disconnect").text
        same(members_of("birch"), before)

    def a_customer_without_a_provider_invites_as_usual(self) -> None:
        ida = Visitor(self.stage, "ida@agency.example")
        self.ann.press(BIRCH, "Invite", email=ida.email)
        ida.press("/", "Accept")
        assert ida.enters(BIRCH)

    def a_refused_connection_is_explained(self) -> None:
        page = self.ann.press(SETTINGS, "set-up link")
        assert re.search(r"could not be created\. [^<]*directory remove birch", page.text)

    def the_store_passes_the_examples_test(self) -> None:
        self.stage.run("npm", "test", cwd=APP)

    def single_sign_on_opens_and_verifies_logins(self) -> None:
        self.stage.run("node_modules/.bin/tsc", "--ignoreConfig", "--noCheck", "--module",
                       "commonjs", "--outDir", ".next/test", "src/lib/auth.ts", cwd=APP)
        self.stage.run("node", str(Path(__file__).with_name("sign-on.cjs")), cwd=APP)


def test_the_life(cluster) -> None:
    with ExitStack() as cleanup:
        stage = Stage(cleanup)
        start(stage)
        life = Life(stage)
        vars(connections).clear()  # nginx may have closed them during a slow start.
        stage.endpoint.patch(paused=False)
        for case in life.cases():
            case()
