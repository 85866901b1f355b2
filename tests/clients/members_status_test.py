#!/usr/bin/python3 -B
# test: database/members_status_in_python needs=clients python
# test: database/members_status_in_typescript needs=clients typescript
"""`Members.status` names each difference between the application and the directory."""
from company import run, sql
from rig import failing
from scim import same


def a_warning_stands_after_the_last_owner_has_left(app, company):
    def is_warned():
        return "last owner" in str(company.call("status")["warnings"])

    [ann] = company.begin("ann")
    assert not is_warned()
    sql("UPDATE members SET role = 'owner'")
    company.deactivate(ann)
    company.deliver()
    assert is_warned()
    company.invite("bob", "owner")
    assert not is_warned()


def nobody_waits_for_an_invitation_until_create_has_declined(app, company):
    """One webhook calls `create` for only 100 people."""
    company.connect()
    for person in "outsider", "ann", *(f"colleague{number}" for number in range(105)):
        company.assign(person)
    company.deliver()
    company.go_live()
    with failing("create", email="ann@x.example"):
        app.receive(company)
        assert {person for person, *_ in company.waiting()} <= {"outsider"}
        company.call("catch_up")
    assert app.call("failures")
    same(company.waiting(), [["outsider", None, False]])
    same([one["email"] for one in company.call("status")["pending"]], ["ann@x.example"])
    assert "ann" in company.catch_up()
    same(company.call("status")["pending"], [])


run(globals())
