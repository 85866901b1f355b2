"""The job of `Members` is enough. Only the test of an overtaken sync has a webhook endpoint."""
from threading import Event

import pytest

from company import Company, Gateway, ctl, sql, undone
from harness import STACK, down, shell, up
from rig import cleanup, numbers, tokens
from rig_sender import Endpoint
from scim import Directory, events, refs, request, same
from waiting import wait_until
from web import CLOSE, PATIENCE_S

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.application(members=True, secret=None),
]


def _begin(company, *people):
    company.connect()
    users = [company.assign(person) for person in people]
    company.go_live()
    same(company.catch_up(), sorted(people))
    return users


def _fill(company, *people):
    """The provider fills a directory that the application has not connected."""
    Directory.__init__(company, company.name, match="externalId", live=False, default_role="baker")
    return [company.assign(person) for person in people]


def _copied(company):
    """Returns the local copy of the directory, without its sequence numbers."""
    return [sql("""SELECT kind, id, data::jsonb - 'sequence' FROM rollcall_items
                   WHERE customer = %s AND kind IN ('user', 'group') ORDER BY 1, 2""",
                company.name),
            sql("SELECT group_id, member_id FROM rollcall_memberships WHERE customer = %s "
                "ORDER BY 1, 2", company.name)]


def _crowd(app):
    """Adds more customers than two runs reach. They are disconnected, and come first."""
    first = Company(app)
    first.connect()
    first.call("disconnect")
    sql("""INSERT INTO rollcall_customers (name, data)
           SELECT 'a' || number, data FROM rollcall_customers, generate_series(1, 205) number""")


def _stored_cursor():
    [[since]] = sql("SELECT data::json ->> 'since' FROM rollcall_items WHERE kind = 'cursor'")
    return since


def test_people_join_change_roles_and_leave(company):
    company.invite("unassigned")
    ann, bob = _begin(company, "ann", "bob")
    company.map_bakers(ann)
    company.deactivate(bob)
    company.assign("cy")
    same([company.run_timer(), company.members()["ann"]["role"]], [["ann", "cy"], "baker"])
    company.assert_confirmed()
    company.reactivate(bob)
    company.delete(ann)
    same(company.run_timer(), ["bob", "cy"])
    company.assert_clean()
    same(request("GET", "/webhooks").json, [])


def test_a_directory_that_was_filled_before_connect_is_copied(company):
    for person in "ann", "left":
        company.invite(person)
    ann, _, left, deleted = _fill(company, "ann", "bob", "left", "deleted")
    company.map_bakers(ann)
    company.deactivate(left)
    company.delete(deleted)
    company.connect()
    same(company.run_timer(), ["ann"])
    company.go_live()
    same([company.run_timer(), company.members()["ann"]["role"]], [["ann", "bob"], "baker"])
    company.assert_confirmed()


def test_a_copy_equals_what_the_events_have_built(company):
    ann, bob, cy = _begin(company, "ann", "bob", "cy")
    nameless = company.user("nameless@x.example", externalId="key-nameless")
    numbered = company.user("4711", externalId="key-4711", name={"givenName": "Noor"})
    inner = company.group(ann, bob, name="inner", externalId="inner")
    company.patch(company.map_bakers(cy), ("add", "members", refs(inner)))
    for user in bob, nameless, numbered:
        company.deactivate(user)
    company.run_timer()
    before = [_copied(company), company.members()]
    sql("DELETE FROM rollcall_items WHERE kind IN ('user', 'group', 'gap');"
        "DELETE FROM rollcall_memberships")
    company.run_timer()
    same([_copied(company), company.members()], before)


def test_a_backlog_of_several_pages_is_applied_in_order(company):
    ann, bob = _begin(company, "ann", "bob")
    company.deactivate(bob)
    company.assign("cy")
    members = [company.user(f"outsider{number}", externalId=str(number)) for number in range(50)]
    for number in range(42):
        company.group(*members, name=f"group {number}")
    company.reactivate(bob)
    company.deactivate(ann)
    assert len(events(company.root)[0]) > 2100
    job = Gateway(secret=None)
    job.app.call("catch_up")
    same([list(company.members()), job.app.call("failures")], [["bob", "cy"], []])
    same([path for path in job.paths if "/changes" in path], [])
    same(len(_copied(company)[1]), 2100)
    company.assert_confirmed()


def test_expired_events_are_replaced_by_a_copy(company):
    ann, bob = _begin(company, "ann", "bob")
    company.deactivate(ann)
    company.assign("cy")
    same(request("PATCH", company.root, {"quota_bytes": 100_000}).status, 200)
    for number in range(60):
        company.patch(bob, ("replace", "title", f"{number:030000}"))
    wait_until(lambda: not events(company.root, type="user.created")[0])
    same(company.run_timer(), ["bob", "cy"])
    company.assert_confirmed()


def test_a_restored_application_reads_the_events_again(company):
    [ann] = _begin(company, "ann")
    with undone():
        company.deactivate(ann)
        company.assign("bob")
        same(company.run_timer(), ["bob"])
    same([list(company.members()), company.run_timer()], [["ann"], ["bob"]])


def test_a_sync_that_the_job_overtakes_removes_nobody(company):
    ann, *_ = _begin(company, "ann", "bob", "cy")
    company.group(ann, name="earlier")
    endpoint = Endpoint(company, members=True, token=tokens["support"])
    company.group(ann, name="later")
    endpoint.wait_for("group.created")
    arrived, overtaken = Event(), Event()

    def hold(messages):
        if any(one["type"] == "sync.page" for one in messages):
            arrived.set()
            overtaken.wait(PATIENCE_S)

    endpoint.before = hold
    endpoint.deliveries.clear()
    assert request("POST", f"{endpoint.path}/sync", {"directory": company.name}).status < 300
    assert arrived.wait(PATIENCE_S)
    company.assign("dee")
    everybody = company.run_timer()
    overtaken.set()
    endpoint.wait_for("sync.finished")
    same([everybody, list(company.members())], [["ann", "bob", "cy", "dee"]] * 2)
    same(company.run_timer(), everybody)
    company.assert_confirmed()


def test_a_copy_of_a_changing_directory_is_discarded(company):
    _, bob = _fill(company, "ann", "bob")
    company.connect()
    company.go_live()
    changes = [lambda: company.deactivate(bob)]
    job = Gateway(after=lambda path: "/access-list" in path and changes and changes.pop()(),
                  secret=None)
    job.app.call("catch_up")
    same([changes, job.app.call("failures"), company.members()], [[], [], {}])
    same(company.report()["sequence"], None)
    same(company.run_timer(), ["ann"])
    company.assert_confirmed()


@pytest.mark.parametrize("change", [Company.delete_directory, Company.replace_directory])
def test_a_missing_directory_removes_nobody(company, change):
    _begin(company, "ann")
    change(company)
    same(company.run_timer(), ["ann"])


def test_connecting_to_a_directory_that_was_created_again_removes_nobody(company):
    """Staff, or a call of `connect` that failed later, have created the new directory."""
    _begin(company, "ann", "bob")
    company.delete_directory()
    _fill(company)
    company.bearer = None
    company.connect()
    same([company.run_timer(), company.listed()], [["ann", "bob"], ["ann", "bob"]])
    company.assign("ann")
    company.go_live()
    same(company.run_timer(), ["ann"])


def test_changed_customers_do_not_wait_for_their_turn(app):
    _crowd(app)
    busy, deleted = Company(app), Company(app)
    [ann] = _begin(busy, "ann")
    _begin(deleted, "cy")
    busy.run_timer()
    busy.deactivate(ann)
    busy.assign("bob")
    deleted.delete_directory()
    same([busy.run_timer(), list(deleted.members())], [["bob"], ["cy"]])
    busy.assert_confirmed()

    # Rollcall answers 400 for the first cursor, and 410 for that of another cluster.
    for number, refused in enumerate(["nonsense", "0123456789abcdef-1"]):
        sql("UPDATE rollcall_items SET data = replace(data, %s, %s) WHERE kind = 'cursor'",
            _stored_cursor(), refused)
        sql("DELETE FROM rollcall_items WHERE kind = 'turn'")
        busy.run_timer()
        assert _stored_cursor() != refused
        busy.assign(f"dee{number}")
        assert f"dee{number}" in busy.run_timer()


def test_after_a_restore_only_leavers_go_until_the_warning_is_dismissed(company):
    company.invite("tied", verified=False)
    company.connect()
    ann, bob, tied, _ = map(company.assign, ["ann", "bob", "tied", "stays"])
    company.go_live()
    company.run_timer()
    shell("rm -f backup")
    ctl("backup", STACK / "backup")
    company.deactivate(ann)
    company.assign("newer")
    same(company.run_timer(), ["bob", "newer", "stays", "tied"])

    down()
    shell('rm -r $N && "$ROLLCALL_BIN"/rollcallctl restore backup --dir $N/wal '
          f"--cluster restored{next(numbers)}")
    up()
    wait_until(lambda: request("GET", "/roles", headers=CLOSE).status == 200)
    cleanup.callback(company.delete_directory)
    company.deactivate(bob)
    company.deactivate(tied)
    company.assign("cy")
    same(company.run_timer(), ["newer", "stays"])

    company.assign("newer")
    assert request("DELETE", f"{company.root}/warnings/restored").status < 300
    same(company.run_timer(), ["cy", "newer", "stays"])
    company.assert_confirmed()
