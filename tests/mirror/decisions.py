"""The part of the scripted life in which neither the database nor a framework matters.

Rollcall's answers are wrong, removals are stuck, and providers change. In the last tests, a
directory or the whole cluster goes back to a backup.
"""
import json
import os
import socket

import server
from customer import Customer, create_roles
from faults import order
from job import Refused, raises
from scim import same
from server import api, failing_requests, response, short_pages
from takeovers import NewCustomer, Silent, stays_failing
from verification import *  # noqa: F401, F403
from waiting import wait_until


def test_a_faulty_list_of_members_removes_only_leavers(c):
    before = c.begin("ann", "bob")
    c.leave("ann")
    with raises(Refused, "the test makes"):
        c.run(watch=order("fail", callback="list"))
    same(c.members(), before)
    del before["ann"]
    same(c.run(watch=order("skip", callback="list")), before)
    same(c.run(), before)
    c.reports()


def test_only_removals_go_on_when_the_time_is_up(c):
    c.begin("ann", "bob")
    c.leave("ann", "bob")
    c.join("cem")
    c.ends_with("owner", budget=1e-9)
    c.reports(pending=["cem"])
    c.ends_with("owner", "cem")


def test_every_page_of_users_and_deletions_is_read(c):
    before = c.begin("ann", "bob", "cem", "dan")
    for number in range(5):
        c.join(f"out{number}")
        c.delete(f"out{number}")
        c.invite(f"out{number}")
    with short_pages() as url:
        same(c.run(url=url), before)


def test_people_who_are_created_again_between_pages_keep_their_logins(c):
    def create_again(number, page):
        if number == 1:
            c.delete("ann", "dan")
            c.rename("ann", "anna")
            c.come_back("anna", "dan")

    before = c.begin("ann", "bob", "cem", "dan")
    with short_pages(create_again) as url:
        same(sorted(c.run(url=url).values()), sorted(before.values()))
    before["anna"] = before.pop("ann")
    same(c.run(), before)


def test_a_list_that_is_empty_or_cut_short_removes_nobody(c):
    before = c.begin("ann", "bob", "cem", "dan")
    c.delete("dan")
    c.come_back("dan")  # The link now has a deleted user's id, and an active user's key.
    damages = {
        "no users": lambda page: response(page | {"users": [], "more": False}),
        "an early end": lambda page: response(page | {"more": False}),
        "no `more`": lambda page: response({"users": page["users"]}),
        "no fields": lambda page: response({}),
        "no body": lambda page: response(b""),
        "HTML": lambda page: response(b"<h1>Sign in</h1>"),
        "cut JSON": lambda page: response(json.dumps(page).encode()[:-30]),
        "a cut connection": lambda page: response(page)[:-30],
        "an error": lambda page: response(page, 503),
    }
    for name, damage in damages.items():
        for damaged in 1, 2:
            with short_pages(lambda number, page: number == damaged and damage(page)) as url:
                with raises(Refused, "", msg=f"{name} on page {damaged}"):
                    c.run(url=url)
            same({name: c.members()}, {name: before})
    same(c.run(), before)


def test_a_request_has_a_time_limit(c):
    before = c.begin("ann")
    with socket.create_server(("127.0.0.1", 0)) as silent, raises(Refused, ""):
        c.run(url=server.url_of(silent.getsockname()[1]), timeout=0.1)
    same(c.members(), before)


def test_another_cluster_changes_nobody(c):
    before = c.begin("ann", "bob")
    port = int(os.environ["SECOND_PORT"])
    other = {"url": server.url_of(port), "token": server.new_token("support", port)}
    with raises(Refused, "401"):
        c.run(url=other["url"])
    with raises(Refused, "404"):
        c.run(**other)
    create_roles(port)
    api("POST", "/directories", {"name": c.org, "match": "externalId"}, port)
    c.use("okta", port)
    c.join("tester1", "tester2")
    for call in "connect", "catch_up":
        with raises(Refused, "directory"):
            c.jobs[0].call(call, c.org, provider="okta", **other)
    same([c.members(), c.run()], [before, before])


def test_a_directory_that_is_created_again_changes_nobody(c):
    before = c.begin("ann", "bob")
    for live in False, True:
        server.delete(c.org)
        api("POST", "/directories", {"name": c.org, "match": "externalId", "live": live})
        with raises(Refused, "is not the directory"):
            c.run()
        same(c.members(), before)


def test_a_stuck_leaver_stays_failing_after_a_failed_request(new_customer: NewCustomer) -> None:
    def interrupt(c: Customer, login: str) -> None:
        watch = Silent(login)
        with failing_requests(lambda: watch.has_skipped) as url, raises(Refused, "503"):
            c.run(watch=watch, url=url)

    stays_failing(new_customer, interrupt)


def test_a_stuck_leaver_stays_failing_after_a_failed_list(new_customer: NewCustomer) -> None:
    def interrupt(c: Customer, login: str) -> None:
        with raises(Refused, "the test makes"):
            c.run(watch=Silent(login, lambda: "fail"))

    stays_failing(new_customer, interrupt)


def test_a_stuck_leaver_was_invited_again(new_customer: NewCustomer) -> None:
    for verdict in "skip", "fail":
        c = new_customer()
        c.begin("ann")
        c.leave("ann")
        c.ends_with("owner")
        c.invite("ann")
        c.run(watch=lambda callback, **_: callback == "changed" and verdict)
        c.reports(failing=["ann"])
        c.join("ann")
        c.ends_with("owner")
        c.reports(waiting=["ann"])


def test_a_stuck_leaver_stays_failing_with_a_new_provider(new_customer: NewCustomer) -> None:
    for role in "member", "owner":
        c = new_customer()
        login = c.invite("ann", role)
        c.begin("ann")
        c.delete("ann")
        c.run(watch=Silent(login))
        c.change_provider("okta")
        c.join("owner", "ann")
        c.go_live()
        c.run(watch=Silent(login))
        c.reports(failing=["ann"], waiting=["ann"])
        c.ends_with("owner")


def _let_a_newcomer_arrive_first(c: Customer, role: str) -> str:
    """Returns Lee's login, which still has the email that the providers give to the newcomer."""
    login = c.invite("sam", role)
    c.begin("sam")
    c.rename("sam", "lee")
    c.join("sam")
    c.run(watch=Silent(login))
    c.change_provider("okta")
    c.join("owner", "sam")
    c.run(watch=Silent(login))
    return login


def test_a_login_follows_its_renamed_person_to_a_new_provider(c: Customer) -> None:
    login = _let_a_newcomer_arrive_first(c, "owner")
    c.join("lee")
    c.run()
    c.go_live()
    same(c.ends_with("owner", "sam")["sam"], [login, "owner"])
    c.leave("lee")
    c.ends_with("owner")
    c.reports(waiting=["sam"])


def test_a_new_provider_omits_the_renamed_person(new_customer: NewCustomer) -> None:
    for role, named in ("member", {}), ("owner", {"unmanaged": ["sam"]}):
        c = new_customer()
        _let_a_newcomer_arrive_first(c, role)
        c.go_live()
        for _ in range(2):
            c.run()
            c.reports(waiting=["sam"], **named)


def test_only_the_new_provider_assigns_the_former_email(new_customer: NewCustomer) -> None:
    for role, named in ("member", {}), ("owner", {"unmanaged": ["sam"]}):
        c = new_customer()
        login = c.invite("sam", role)
        c.begin("sam")
        c.rename("sam", "lee")
        for _ in range(2):
            c.run(watch=Silent(login))
        c.change_provider("okta")
        c.join("owner", "sam")
        c.run(watch=Silent(login))
        c.go_live()
        for _ in range(2):
            c.run()
            c.reports(waiting=["sam"], **named)


def test_a_trial_restore_and_a_load_undo_no_joining_and_no_demotion(c):
    c.begin("ann")
    c.idp.set_groups(c.people["ann"], ["Admins"])
    server.back_up()
    c.idp.set_groups(c.people["ann"], [])
    c.join("bob")
    before = c.ends_with("owner", "ann", "bob")
    port = int(os.environ["SECOND_PORT"])
    server.restore("$SECOND_DIR", port, "--trial")
    same([c.run(url=server.url_of(port)), c.run()], [before, before])
    server.delete(c.org)
    server.load(c.org)
    same(c.run(), before)
    c.leave("ann")
    c.ends_with("owner", "bob")


def test_a_restored_cluster_keeps_joiners_in_and_leavers_out(c):
    """Of two further customers, one goes live after the backup, and one is not in it."""
    early, lost = Customer(c.shop, c.jobs), Customer(c.shop, c.jobs)
    c.begin("ann", "bob", "cem")
    early.invite("ann")
    early.connect()
    early.run()
    server.back_up()
    c.leave("cem")
    c.join("dan", "eve")
    before = [c.run(), early.begin("ann", "bob"), lost.begin("ann", "bob")]
    server.restore()
    with raises(Refused, "404"):
        lost.run()
    same([c.run(), early.run(), lost.members()], before)
    c.reports(waiting=["cem"], unmanaged=["dan", "eve"])
    assert any("restored" in warning for warning in c.status["warnings"]), c.status

    c.leave("ann")
    c.delete("bob")
    c.people["dan"].id = None
    c.come_back("dan")
    c.ends_with("owner", "dan", "eve")
    api("DELETE", f"{c.root}/warnings/restored")
    wait_until(lambda: api("GET", f"{c.root}/access?id={c.people['cem'].id}")["confirmed"])
    same(c.ends_with("owner", "dan")["dan"], before[0]["dan"])

    lost.connect()
    lost.run()
    lost.join("new", "bob")
    lost.go_live()
    after = lost.ends_with("owner", "new", "bob")
    same(after["bob"], before[2]["bob"])
    assert after["new"].login != before[2]["ann"].login
