#!/usr/bin/python3 -B
# test: database/members_matching_in_python needs=clients python
# test: database/members_matching_in_typescript needs=clients typescript
"""How `Members` matches the application's members with the provider's people."""
from company import Company, run, sql
from rig import OKTA
from scim import request, same


def a_rehearsal_changes_nobody_but_leavers(app, company):
    for person in "ann", "bob":
        company.invite(person, "admin")
    before = company.members()
    link = company.connect(name="Birch Ltd", settings={"default_role": "baker"})
    same(request("GET", company.root).json["display_name"], "Birch Ltd")
    ann, bob, _ = map(company.assign, ["ann", "bob", "kim"])
    company.deliver()
    assert company.connect() != link
    same([company.members(), company.call("status")["state"]], [before, "rehearsal"])
    company.deactivate(bob)
    same(company.deliver(), ["ann"])
    company.patch(ann, ("replace", "emails", [{"value": "anna@x.example"}]))
    company.go_live()
    same(company.deliver(), ["ann", "kim"])
    same(company.members()["ann"], before["ann"] | {"role": "baker"})


def going_live_removes_only_listed_members(app, _):
    for options in {}, OKTA:
        company = Company(app)
        kept = [company.invite("owner", "owner"), company.invite("unverified", verified=False),
                company.invite("promoted")]
        company.invite("forgotten")
        company.connect(**options)
        company.invite("invited")
        company.deliver()
        company.catch_up()
        sql("UPDATE members SET role = 'owner' WHERE login = %s", kept[2])
        kept.append(company.invite("late"))
        company.go_live()
        company.deliver()
        same(company.catch_up(), ["late", "owner", "promoted", "unverified"])
        same(sorted(company.call("status")["unmanaged"]), sorted(kept))
        company.deactivate(company.assign("owner"))
        same(company.deliver(), ["late", "promoted", "unverified"])


def an_email_that_an_unmanaged_member_gave_up_finds_that_login_no_more(app, company):
    company.begin()
    login = company.invite("ann")
    company.catch_up()
    sql("UPDATE logins SET email = 'moved@x.example', verified = false WHERE id = %s", login)
    company.assign("ann")
    same([company.deliver(), company.call("status")["unmanaged"]], [["ann", "moved"], [login]])


run(globals())
