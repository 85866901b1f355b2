"""A large customer delays no leaver, and makes no webhook or idle `catch_up` larger."""
import pytest

from postgres import query
from rig import (OKTA, PROVISIONING, Application, Customer, after, calls, claims, creating, failing,
                 is_blocked, sessions, signed)
from scim import events, request, same
from staff import Staff

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.application(records=True, **PROVISIONING),
    pytest.mark.usefixtures("customer"),
]


def _called():
    """Returns and forgets the number of accounts that callbacks have heard of."""
    return query("""WITH made AS (DELETE FROM calls RETURNING *)
                    SELECT count(DISTINCT subject -> 'id') FROM made
                    WHERE callback IN ('changed', 'end_sessions')""")[0]


def _signed_in(app, customer, count=110):
    """Provisions people, and gives each a session and a ticket."""
    staff = Staff(app, customer, count)
    staff.provision()
    staff.sign_in()
    _called()
    return staff


def _tickets():
    return query("SELECT data::json -> 'ticket' FROM rollcall_accounts WHERE data ~ 'ticket'")


def _assert_idle(app, customer):
    with app.counting() as cost:
        app.call("catch_up", customer.name)
    assert cost["rows"] <= 5 and cost["writes"] == 0, cost


def _close_everybody(app, staff, close):
    with app.counting() as cost:
        close()
    same([_called(), _tickets()], [100, []])
    assert cost["statements"] <= 900, cost
    app.call("catch_up", staff.name)
    same([_called(), sessions()], [len(staff.ids) - 100, []])
    _assert_idle(app, staff)


def test_a_deleted_directory_voids_all_tickets_and_calls_back_in_portions(app, customer):
    staff = _signed_in(app, customer, 210)
    _close_everybody(app, staff, lambda: staff.send(("directory.deleted", {})))


def test_a_sync_that_names_nobody_calls_back_in_portions(app, customer):
    staff = _signed_in(app, customer)
    _close_everybody(app, staff, lambda: staff.sync([]))
    same(query("SELECT id FROM rollcall_items WHERE kind = 'user'"), [])


def test_going_live_ends_unproven_sessions_in_portions(app, customer):
    staff = _signed_in(app, customer)
    query("""UPDATE rollcall_accounts SET data = data::jsonb || '{"unproven": true}'""")
    _close_everybody(app, staff, staff.go_live)


def test_lost_directories_share_one_portion(app, customer):
    both = [_signed_in(app, one, 60) for one in (customer, Customer(app))]
    lost = [{"type": "directory.lost", "directory": one.name, "sequence": 10**7} for one in both]
    app.call("receive", *signed(lost))
    same(_called(), 100)
    for staff in both:
        app.call("catch_up", staff.name)
    same([_called(), len(sessions())], [20, 120])


def test_without_provision_one_webhook_ends_all_sessions(app, customer):
    staff = _signed_in(app, customer)
    staff.app = Application()
    staff.send(("directory.deleted", {}))
    same(sessions(), [])


def _without_tickets():
    return Application(records=True, **PROVISIONING | {"tickets": False})


def test_without_tickets_one_webhook_ends_all_sessions(app):
    for close in lambda: staff.send(("directory.deleted", {})), lambda: staff.sync([]):
        staff = _signed_in(app, Customer(app))
        staff.app = _without_tickets()
        close()
        same([len(sessions()), _called()], [0, 110])


def test_without_tickets_any_catch_up_ends_the_sessions_that_a_slow_webhook_left(app, customer):
    """An application may catch up only with its present customers."""
    other = Customer(app)
    staff = _signed_in(app, customer)
    staff.app = _without_tickets()
    query("CREATE SEQUENCE endings")
    with after("end_sessions", "PERFORM pg_sleep(10.1) WHERE nextval('endings') = 1"):
        staff.send(("directory.deleted", {}))
    assert sessions()
    _without_tickets().call("catch_up", other.name)
    same([len(sessions()), _called()], [0, 110])


def test_a_postponed_ending_spares_a_later_session(app, customer):
    staff = _signed_in(app, customer, 101)
    query("""UPDATE rollcall_accounts SET data = data::jsonb || '{"unproven": true}'""")
    staff.go_live()
    [last] = sessions()
    app.call("check", customer.name, last, local=True)
    same(sessions(), [last])
    app.call("catch_up", customer.name)
    same(sessions(), [last])


def test_a_postponed_callback_that_fails_is_reported_once(app, customer):
    staff = _signed_in(app, customer, 101)
    with failing("changed"):
        staff.send(("directory.deleted", {}))
        same(len(app.call("failures")), 100)
        app.call("catch_up", customer.name)
        same([len(app.call("failures")), sessions()], [101, []])
    app.call("catch_up", customer.name)
    same(calls("changed", "open"), [False] * 101)


def test_a_script_without_callbacks_leaves_them_postponed(app, customer):
    staff = _signed_in(app, customer, 101)
    staff.send(("directory.deleted", {}))
    _called()
    script = Application(callbacks=[], tickets=True)
    script.call("connect", customer.name, release=True, **OKTA)
    app.call("catch_up", customer.name)
    same([calls("changed", "open"), sessions()], [[False], []])


def test_a_team_closes_after_the_postponed_callbacks_of_its_members(app, customer):
    staff = _signed_in(app, customer)
    staff.push("g1", staff.ids)
    staff.send(("directory.deleted", {}))
    same(calls("group", "open"), [True])
    app.call("catch_up", customer.name)
    same(query("SELECT callback FROM calls ORDER BY number")[-1], "group")


def test_connecting_again_begins_with_the_postponed_callbacks(app, customer):
    staff = _signed_in(app, customer, 101)
    staff.send(("directory.deleted", {}))
    app.call("add", customer.name, "new", email="new@x.example")
    _called()
    app.call("connect", customer.name, **OKTA)
    same(calls("changed", "open"), [False, True])


def test_a_leaver_overtakes_each_act_on_a_group(app, customer):
    def assert_overtakes(number):
        ticket = app.call("admit", customer.name, claims(number))["ticket"]
        customer.deactivate(users[number])
        waiting, customer.cursor = events(customer.root, customer.cursor)
        app.call("receive", *signed(waiting[:5]))
        same(app.call("valid", ticket), None)
        app.call("receive", *signed(waiting[5:]))

    assert request("POST", "/roles", {"name": "baker"}).status in (201, 409)
    customer.go_live()
    users = [customer.assign(number) for number in range(12)]
    app.receive(customer)
    group = customer.group(*users)
    assert_overtakes(0)
    assert request("PUT", f"{customer.root}/mappings/{group}", {"roles": ["baker"]}).status < 300
    assert_overtakes(1)
    customer.delete(group)
    assert_overtakes(2)


def test_a_leaver_does_none_of_a_nested_groups_work(app, customer):
    staff = _signed_in(app, customer, 210)
    staff.push("g1", staff.ids)
    with app.counting() as usual:
        staff.deactivate(staff.ids[0])
    _called()
    staff.push("g2", ["g1"])
    assert _called() <= 100
    with app.counting() as cost:
        staff.deactivate(staff.ids[1])
    same([_called(), cost["statements"]], [1, usual["statements"]])
    app.call("catch_up", customer.name)
    groups = [one["groups"] for one in app.call("accounts", customer.name) if one["open"]]
    same(groups, [["g1", "g2"]] * 208)


def test_deleting_a_group_reads_no_other_group(app, customer):
    staff = Staff(app, customer, 0)
    staff.send(*[("group.created", {"group": staff.group(f"g{n}")}) for n in range(200)])
    with app.counting() as cost:
        staff.delete("g7", [])
    assert cost["rows"] <= 20, cost


def test_a_portion_of_a_backlog_reads_few_rows(app, customer):
    """The users in this backlog were deleted meanwhile, and the copy has lower ids."""
    staff = Staff(app, customer, 0)
    query("""INSERT INTO rollcall_items
             SELECT %s, CASE WHEN n < 14000 THEN 'user' ELSE 'unprovided' END, n, '{}'
             FROM generate_series(10000, 17999) n ORDER BY md5(n::text);
             ANALYZE rollcall_items""", customer.name)
    with app.counting() as cost:
        staff.send(("directory.loaded", {}))
    assert cost["rows"] <= 1000, cost


def _insert_items(name, kind, count, width=0):
    query("""INSERT INTO rollcall_items SELECT %s, %s, 10000 + n, '{}' || repeat(' ', %s)
             FROM generate_series(1, %s) n ORDER BY md5(n::text) ON CONFLICT DO NOTHING""",
          name, kind, width, count)


def _assert_takes_one_portion(app, customer):
    _insert_items(customer.name, "unprovided", 4000)
    with app.counting() as cost:
        Staff(app, customer, 0).send(("directory.loaded", {}))
    assert cost["rows"] <= 1000, cost
    same(query("SELECT count(*) FROM rollcall_items WHERE kind = 'unprovided'"), [3900])


def test_a_portion_reads_few_rows_without_statistics(app, customer):
    """In a table of this size, PostgreSQL expects a backlog of three rows, which it would sort."""
    _insert_items("other", "user", 9000, width=1800)
    _assert_takes_one_portion(app, customer)


def test_a_portion_reads_few_rows_with_outdated_statistics(app, customer):
    """PostgreSQL expects that all ids of the table are in the range of the first portion."""
    _insert_items(customer.name, "unprovided", 80)
    query("ANALYZE rollcall_items")
    _assert_takes_one_portion(app, customer)


def test_an_idle_catch_up_reads_few_rows_and_writes_none(app, customer):
    staff = _signed_in(app, customer, 30)
    staff.push("g1", staff.ids)
    staff.deactivate(staff.ids[0])
    app.call("add", customer.name, "invited", email="invited@x.example")
    _assert_idle(app, customer)
    app.call("remove", customer.name, "7")
    app.call("catch_up", customer.name)
    _assert_idle(app, customer)


def test_a_declined_person_is_retried_without_reading_the_others(app, customer):
    staff = _signed_in(app, customer, 100)
    with creating(None):
        staff.send(("user.created", staff.person("9999")))
        app.call("catch_up", customer.name)
    with app.counting() as cost:
        app.call("catch_up", customer.name)
    same(calls("create", "user_id"), ["9999"])
    assert cost["rows"] <= 40, cost
    _assert_idle(app, customer)


def test_catching_up_with_all_customers_outlasts_a_locked_one(app, customer):
    locked, free = sorted([customer, Customer(app)], key=lambda one: one.name)
    with creating(None):
        for one in locked, free:
            Staff(app, one, 1).provision()
    hasty = Application(lock_timeout=0.2, records=True, **PROVISIONING)
    with app.locking(locked):
        same(hasty.fails("catch_up").kind, "Unavailable")
    same(calls("create", "customer"), [free.name])


def test_forgetting_voids_the_tickets_of_one_customer(app, customer):
    for one in customer, Customer(app):
        _signed_in(app, one, 1)
    with app.transaction() as transaction:
        same(transaction.call("forget", customer.name), True)
        adding = app.start("add", customer.name, "new")
        assert is_blocked(adding)
    same([adding.result()["id"], len(_tickets()), _called()], ["new", 1, 0])


def test_a_person_waits_idly_until_the_other_account_closes(app, customer):
    app.call("add", customer.name, "old", email=claims("1000")["email"], issuer="i", subject="s")
    Staff(app, customer, 1).provision()
    _assert_idle(app, customer)
    same(calls("create", "user_id"), [])
    Application().call("add", customer.name, "old", open=False)
    app.call("catch_up", customer.name)
    same(calls("create", "user_id"), ["1000"])


def test_a_user_who_loses_its_account_gets_another(app, customer):
    customer.go_live()
    ann = customer.assign("ann")
    app.receive(customer)
    app.call("bind", customer.name, "1", customer.assign("bob"))
    app.call("catch_up", customer.name)
    same(calls("create", "user_id"), [ann, ann])


def test_what_an_older_release_has_left_is_found(app, customer):
    """Release 0.8.0 keeps the customer's `survey` as it is, and writes neither list."""
    staff = _signed_in(app, customer, 1)
    staff.push("g1", [])
    [survey] = query("SELECT data::json ->> 'survey' FROM rollcall_customers")
    [key] = query("SELECT data FROM rollcall_items WHERE kind = 'group_key' AND data ~ 'g1'")
    with creating(None), failing("changed"):
        staff.send(("user.created", staff.person("9999")),
                   ("group.created", {"group": staff.group("g1") | {"id": "g2"}}))
        staff.deactivate("1000")
    query("""UPDATE rollcall_customers SET data = jsonb_set(data::jsonb, '{survey}', %s);
             UPDATE rollcall_items SET data = %s WHERE kind = 'group_key' AND data ~ 'g1';
             DELETE FROM rollcall_items WHERE kind = 'declined'""", survey, key)
    staff.delete("g1", [])
    same(calls("group", "id")[-2:], ["g1", "g2"])
    app.call("catch_up", customer.name)
    same(calls("changed", "user_id"), ["1000", "9999"])
    _assert_idle(app, customer)
