#!/usr/bin/python3 -B
# test: database/members_connect_in_python needs=clients python
# test: database/members_connect_in_typescript needs=clients typescript
"""How `Members` connects a customer: after a pause, without its rows, or to another provider."""
from http.server import BaseHTTPRequestHandler

from company import run, sql
from rig import OKTA, Application, calls, claims, serve
from scim import request, same
from web import CLOSE


def connecting_again_removes_a_member_who_was_deleted_meanwhile(app, company):
    ann, bob, kim = company.begin("ann", "bob", "kim")
    company.call("disconnect")
    company.delete(kim)
    company.assign("kim")
    company.delete(ann)
    company.deactivate(bob)
    company.deliver()
    sql("UPDATE logins SET verified = false WHERE id <> %s", company.login("ann"))
    company.connect()
    company.deliver()
    same([company.catch_up(), company.call("status")["unmanaged"]], [["kim"], []])


def disconnecting_changes_nobody_and_connecting_again_finds_leavers(app, company):
    ann, bob = company.begin("ann", "bob", settings={"default_role": "baker"})
    company.group(ann)
    company.deactivate(bob)
    company.deliver()
    company.invite("bob")
    sql("UPDATE members SET role = 'owner' WHERE login = %s", company.login("ann"))
    before = company.members()
    company.call("disconnect")
    company.deactivate(ann)
    company.assign("kim")
    company.deliver()
    company.catch_up()
    same([company.members(), company.call("status")["state"]], [before, "off"])
    same(calls("group", "open"), [True])
    company.connect()
    same(list(company.members()), ["kim"])


def a_forgotten_customer_keeps_its_members_and_is_ignored(app, company):
    [ann] = company.begin("ann")
    company.group(ann)
    company.deliver()
    before = company.members()
    same([company.call("forget"), calls("group", "open")], [False, [True, False]])
    company.deactivate(ann)
    company.deliver()
    company.catch_up()
    same([company.members(), company.library_rows()], [before, []])
    assert "Delete it first" in app.fails("connect", company.name, provider="okta").message
    same(Application(members=True).call("forget", company.name), True)
    company.connect()
    same(list(company.members()), ["ann"])


def the_step_up_keeps_every_row_and_the_providers_token(app, company):
    owner = company.invite("owner", "owner")
    ann, bob = company.begin("ann", "bob")
    company.group(ann)
    company.deactivate(bob)
    company.deliver()
    accounts = "SELECT * FROM rollcall_accounts ORDER BY id"
    before = [company.members(), sql(accounts)]
    company.app = app = Application(members=True, tickets=True)
    company.connect(**OKTA)
    company.connect()
    same([company.members(), sql(accounts)], before)
    assert "`issuer`" in app.fails("connect", company.name, provider="entra").message

    admitted = company.call("rollcall.admit", claims("ann"))
    same(admitted["id"], company.login("ann"))
    same(app.fails("rollcall.check", company.name, owner).reason, "no_user")
    company.call("rollcall.exempt", owner)
    same(company.call("rollcall.check", owner)["id"], owner)
    company.deactivate(ann)
    same([company.deliver(), app.call("rollcall.valid", admitted["ticket"])], [["owner"], None])


def the_setting_for_sign_ins_follows_the_issuer(app, company):
    for options, checks in ({}, False), ({}, False), (OKTA, True), ({}, True):
        company.connect(**options)
        same(request("GET", company.root).json["checks_sign_ins"], checks)


def connecting_goes_on_if_the_cluster_refuses_the_setting(app, company):
    class OlderCluster(BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if b"checks_sign_ins" in body:
                status, content = refusals.pop(), b"{}"
            else:
                headers = {name: self.headers[name] for name in ("Authorization", "Accept")}
                answer = request(self.command, self.path, body or None, headers | CLOSE)
                status, content = answer.status, answer.body
            self.wfile.write(f"HTTP/1.0 {status} X\r\n\r\n".encode() + content)

        do_POST = do_PATCH = do_GET

    refusals = [422, 503]
    company.app = Application(members=True, url=serve(OlderCluster))
    assert company.connect() and company.connect()
    same(refusals, [])


run(globals())
