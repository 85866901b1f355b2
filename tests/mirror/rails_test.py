"""The mirror among Rails' transactions, hooks, roles, jobs and tests."""
from typing import Any

import pytest

import server
from customer import Customer, Install
from harness import STACK
from job import Refused, raises
from rails_app import TEST, install_rails, rails
from scim import same
from server import api, delete

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror", "rails"),
    pytest.mark.parametrize("language, database", [("rails", "postgresql")], scope="module"),
]


@pytest.fixture(scope="module")
def install(language: str) -> Install:
    return install_rails


def ruby(c: Customer, code: str, **options: str) -> Any:
    return c.jobs[0].call("ruby", c.org, code=code, **options)


def mails(c: Customer) -> list[str]:
    sent = ruby(c, "ActionMailer::Base.deliveries.flat_map(&:to)")
    return [to.partition("@")[0] for to in sent if to.endswith(c.email(""))]


def passes(c: Customer, count: int, *files: str) -> None:
    settings = c.jobs[0].defaults
    output = rails(STACK / "storefront", "test", *files, PARALLEL_WORKERS="1", ORG=c.org,
                   ROLLCALL_URL=settings["url"], ROLLCALL_TOKEN=settings["token"])
    assert f"\n{count} runs," in output and "0 failures, 0 errors, 0 skips" in output, output


def test_the_guides_job_removes_leavers_and_raises_if_one_stays(c: Customer) -> None:
    c.begin("ann")
    c.leave("ann")
    same(ruby(c, "RollcallJob.enqueue_all; QueuedRun.count"), 0)
    same(list(c.members()), ["owner"])
    c.leave("owner")
    with raises(Refused, c.org):
        ruby(c, f"RollcallJob.perform_now('{c.org}')", quirk="abort")


def queue(c: Customer, code: str) -> Any:
    """`count` enqueues, and counts the customer's jobs. Only `work` empties this queue."""
    return ruby(c, f"""
        require 'active_support/testing/time_helpers'
        extend ActiveSupport::Testing::TimeHelpers
        cache = Rails.cache
        RollcallJob.queue_adapter = adapter = ActiveJob::QueueAdapters::TestAdapter.new
        jobs = adapter.enqueued_jobs
        count = -> {{ RollcallJob.enqueue_all && jobs.count {{ _1[:args] == ['{c.org}'] }} }}
        work = -> {{ RollcallJob.perform_now('{c.org}').then {{ jobs.clear.size }} }}
        begin
          {code}
        ensure
          travel_back
          Rails.cache = cache
          RollcallJob.queue_adapter = :inline
          QueuedRun.delete_all
        end
    """)


def test_the_guides_job_skips_a_customer_until_its_job_begins(c: Customer) -> None:
    c.connect()
    same(queue(c, "[count.(), count.(), work.(), count.()]"), [1, 1, 0, 1])


def test_a_lost_job_is_replaced_after_five_minutes(c: Customer) -> None:
    c.begin("ann")
    c.leave("ann")
    same(queue(c, """
        count.()
        jobs.clear
        [290, 20].map { |seconds| travel(seconds).then { count.() } } + [work.(), count.()]
    """), [0, 1, 0, 1])
    same(list(c.members()), ["owner"])


def test_a_clock_that_is_set_back_skips_nobody(c: Customer) -> None:
    c.connect()
    same(queue(c, "[count.(), travel(-3600).then { count.() }]"), [1, 2])


@pytest.mark.parametrize("failure", ["raise IOError", "false"])
def test_a_failed_enqueue_is_repeated_in_the_next_minute(c: Customer, failure: str) -> None:
    """`perform_later` returns false if a callback aborts, or if the queue refuses the job."""
    c.connect()
    same(queue(c, f"""
        RollcallJob.define_singleton_method(:perform_later) {{ |_org| {failure} }}
        suppress(IOError) {{ RollcallJob.enqueue_all }}
        RollcallJob.singleton_class.remove_method(:perform_later)
        [QueuedRun.count, count.()]
    """), [0, 1])


def test_a_run_that_raises_is_repeated_in_the_next_minute(c: Customer) -> None:
    c.connect()
    same(queue(c, """
        count.()
        ENV['ROLLCALL_URL'] += '/missing'
        [suppress(Rollcall::Error) { work.() }, count.()]
    """), [None, 2])


@pytest.mark.parametrize("store", ["null_store", "memory_store"])
def test_no_cache_keeps_a_customer_from_running(c: Customer, store: str) -> None:
    """The scheduler and the worker each have a store of their own, as two processes would."""
    c.connect()
    same(queue(c, f"""
        scheduler, worker = Array.new(2) {{ ActiveSupport::Cache.lookup_store(:{store}) }}
        Array.new(3) do
          Rails.cache = scheduler
          queued = [count.(), count.()]
          Rails.cache = worker
          work.()
          queued
        end
    """), [[1, 1]] * 3)


def test_the_guides_job_caches_an_overtaken_status_without_an_alarm(c: Customer) -> None:
    login = c.begin("ann")["ann"].login
    c.leave("ann")
    code = f"""
        Rails.cache = ActiveSupport::Cache::MemoryStore.new
        RollcallJob.perform_now('{c.org}')
        Rails.cache.read('rollcall/{c.org}').then {{ |one| [one.failing, one.overtaken, one.size] }}
    """
    # Rails must not boot while the job's request waits, because the guide allows that only 10 s.
    c.jobs[1].call("sql", c.org, query="SELECT 1")
    with server.before("/events", lambda: c.jobs[1].call("catch_up", c.org)) as url:
        same(ruby(c, code, url=url), [[login], True, 7])


def test_the_guides_test_and_a_whole_run_pass_in_a_transaction(c: Customer) -> None:
    c.connect()
    c.join("ann")
    passes(c, 2, TEST, "test/mirror_test.rb")


def test_the_guides_route_answers_a_refusal_with_its_message(c: Customer) -> None:
    post = f"""
        ProvisioningController.define_method(:administered_org) {{ '{c.org}' }}
        request = Rack::MockRequest.new(ProvisioningController.action(:create))
        request.post('/', params: {{ provider: 'okta' }}).then {{ |one| [one.status, one.body] }}
    """
    api("POST", "/directories", {"name": c.org, "match": "externalId", "live": True})
    status, body = ruby(c, post)
    assert status == 409 and "is not the directory" in body, body
    delete(c.org)
    same(ruby(c, post)[0], 302)


def test_the_guides_route_needs_no_provider_and_hides_other_errors(c: Customer) -> None:
    post = f"""
        ProvisioningController.define_method(:administered_org) {{ '{c.org}' }}
        Rack::MockRequest.new(ProvisioningController.action(:create)).post('/').status
    """
    with raises(Refused, "status 404"):
        ruby(c, post, url=c.jobs[0].defaults["url"] + "/missing")
    same([ruby(c, post), api("GET", c.root)["default_role"]], [302, "member"])


def test_an_acceptance_survives_a_hook_that_raises_after_the_commit(c: Customer) -> None:
    c.connect()
    invitation = {"org": c.org, "email": c.email("ann"), "expires": "2999-01-01T00:00:00Z"}
    with raises(Refused, "no seat is left"):
        c.jobs[0].call("accept", c.org, invitation=invitation, quirk="seat_limit")
    same(c.login("ann"), None)
    result = c.jobs[0].call("accept", c.org, invitation=invitation, quirk="raising_hook",
                            role="reading")
    same(result["login"], c.members()["ann"].login)


def test_the_migration_survives_schema_rb_and_keeps_released_tables(c: Customer) -> None:
    passes(c, 3, "test/migration_test.rb")


def test_the_gem_lets_initializers_configure_active_record(c: Customer) -> None:
    same(ruby(c, "Login.cache_timestamp_format"), "number")


def test_a_callback_may_nest_transactions(c: Customer) -> None:
    c.begin("ann")
    c.leave("ann")
    c.join("bob")
    c.ends_with("owner", "bob", quirk="nested")
    c.reports()
    same([c.login("undone"), mails(c)], [None, ["bob"]])


def test_a_run_commits_or_rolls_back_with_the_callers_transaction(c: Customer) -> None:
    c.begin("ann")
    c.leave("ann")
    c.join("bob")
    run = f"RollcallJob.mirror.catch_up('{c.org}')"
    ruby(c, f"Login.transaction {{ {run}; raise ActiveRecord::Rollback }}", quirk="nested")
    same([sorted(c.members()), mails(c)], [["ann", "owner"], []])
    same(ruby(c, f"Login.transaction {{ {run}.failing }}", quirk="nested"), [])
    same([sorted(c.members()), mails(c)], [["bob", "owner"], ["bob"]])


def test_a_login_that_is_rolled_back_gets_no_mail(c: Customer) -> None:
    c.begin()
    c.join("ann")
    c.ends_with("owner", quirk="seat_limit")
    c.reports(pending=["ann"])
    same([c.login("ann"), mails(c)], [None, []])
    c.ends_with("owner", "ann", quirk="nested")
    same(mails(c), ["ann"])


def test_a_hook_that_raises_after_the_commit_holds_up_nobody(c: Customer) -> None:
    before = c.begin("ann", "bob")
    c.leave("ann", "bob")
    c.join("cem", "dan")
    c.ends_with("owner", "cem", "dan", quirk="raising_hook")
    c.reports()
    c.come_back("ann")
    same(c.ends_with("owner", "ann", "cem", "dan")["ann"], before["ann"])


def test_every_call_uses_the_primary_under_the_reading_role(c: Customer) -> None:
    with raises(Refused, "logins"):
        ruby(c, "Login.count", role="reading")
    c.jobs[0].call("connect", c.org, provider="entra", role="reading")
    c.begin("ann")
    c.leave("ann")
    c.join("bob")
    c.ends_with("owner", "bob", role="reading")
    c.jobs[0].call("disconnect", c.org, role="reading")
    c.leave("bob")
    c.ends_with("owner", "bob")


@pytest.mark.parametrize("quirk", ["abort", "silent_abort"])
def test_a_protected_owners_login_does_not_go_to_a_new_person(c: Customer, quirk: str) -> None:
    """The first run ends before it can see that the owner has stayed."""
    calls = []

    def fail_later_lists(callback: str, **_: str) -> str:
        calls.append(callback)
        return "fail" if callback == "list" and "changed" in calls else "run"

    c.begin("tom")
    c.delete("owner", "tom")
    with raises(Refused, "makes this callback fail"):
        c.run(quirk=quirk, watch=fail_later_lists)
    c.join("owner")
    c.ends_with("owner", quirk=quirk)
    c.reports(failing=["owner"], waiting=["owner"])
    c.ends_with()


def test_a_run_leaves_the_lock_timeout_of_the_callers_transaction(c: Customer) -> None:
    setting = {"postgresql": "SHOW lock_timeout", "sqlite": "PRAGMA busy_timeout"}.get(
        c.shop.database, "SELECT @@innodb_lock_wait_timeout")
    read = f"Login.uncached {{ Login.connection.select_value('{setting}') }}"
    c.begin("ann")
    c.leave("ann")
    run = f"RollcallJob.mirror.catch_up('{c.org}').state"
    before, _, after = ruby(c, f"Login.transaction {{ [{read}, {run}, {read}] }}")
    same([after, list(c.members())], [before, ["owner"]])
