#!/usr/bin/python3 -B
# test: database/members_timer_in_python needs=clients python
# test: database/members_timer_in_typescript needs=clients typescript
"""`Members.catch_up` reaches every customer, and closes leavers whose webhooks are late."""
from company import run, sql
from rig import Application, calls
from scim import same


def catching_up_compares_in_a_stored_turn(app, company):
    """The first of eleven customers has 5,000 members."""
    names = [f"c{number:02}" for number in range(11)]
    sql("""
        INSERT INTO rollcall_customers SELECT unnest(%s), '{"connected": true, "live": true}';
        INSERT INTO logins (id) SELECT generate_series(1, 5000);
        INSERT INTO members SELECT 'c00', id, 'member' FROM logins;
        INSERT INTO rollcall_accounts (customer, id, data) SELECT org, login,
            json_build_object('customer', org, 'id', login::text, 'open', true)
        FROM members""", names)
    app.call("catch_up")
    same(calls("list", "customer"), names[:2])
    Application(members=True).call("catch_up")
    same(calls("list", "customer"), names + names[:1])


run(globals())
