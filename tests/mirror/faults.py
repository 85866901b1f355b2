"""Callbacks fail, jobs crash or overlap, and Rollcall's answers are wrong."""
import json
import os
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import server
from customer import create_roles
from job import Crashed, Refused, raises
from scim import same
from server import api, response, short_pages
from web import PATIENCE_S


def _order(verdict, **when):
    return lambda **call: verdict if when.items() <= call.items() else None


def test_a_leaver_who_stays_is_failing_and_holds_up_nobody(c):
    login = c.begin("ann", "bob")["ann"].login
    c.leave("ann", "bob")
    for verdict in "fail", "fail", "skip", "skip":
        c.ends_with("owner", "ann", watch=_order(verdict, login=login))
        c.reports(failing=["ann"])
    c.ends_with("owner")
    c.reports()


def test_a_leaver_who_stays_hands_the_login_to_nobody(c):
    login = c.begin("ann")["ann"].login
    c.leave("ann")
    c.ends_with("owner", "ann", watch=_order("skip", login=login))
    c.join("ann")
    c.ends_with("owner")
    c.reports(waiting=["ann"])


def test_a_failed_joiner_leaves_no_login(c):
    c.begin()
    c.join("ann", "bob")
    for callback in "create", "changed":
        c.ends_with("owner", "bob",
                    watch=_order("fail", callback=callback, key=c.people["ann"].key))
        c.reports(pending=["ann"])
        same(c.login("ann"), None)
    c.ends_with("owner", "ann", "bob")


def test_a_faulty_list_of_members_removes_only_leavers(c):
    before = c.begin("ann", "bob")
    c.leave("ann")
    with raises(Refused, "the test makes"):
        c.run(watch=_order("fail", callback="list"))
    same(c.members(), before)
    del before["ann"]
    same(c.run(watch=_order("skip", callback="list")), before)
    same(c.run(), before)
    c.reports()


def test_only_removals_go_on_when_the_time_is_up(c):
    c.begin("ann", "bob")
    c.leave("ann", "bob")
    c.join("cem")
    c.ends_with("owner", budget=1e-9)
    c.reports(pending=["cem"])
    c.ends_with("owner", "cem")


def test_a_crash_keeps_whole_steps(c):
    def kill_before_create(callback, **_):
        if callback == "create":
            raise Crashed("killed")

    before = c.begin("ann")
    c.leave("ann")
    c.join("bob", groups=["Admins"])
    inside = _order("crash", callback="changed")
    for watch, names in (inside, before), (kill_before_create, ["owner"]), (inside, ["owner"]):
        with raises(Crashed, ""):
            c.run(watch=watch)
        same([sorted(c.members()), c.login("bob")], [sorted(names), None])
    same(c.ends_with("owner", "bob")["bob"].role, "admin")


def test_three_jobs_at_once_do_each_step_once(c):
    c.begin("ann", "bob")
    c.leave("ann", "bob")
    joiners = [f"joiner{number}" for number in range(8)]
    c.join(*joiners)
    all_have_read = threading.Barrier(3, timeout=PATIENCE_S)
    changes = []

    def run(job):
        def watch(callback, login, key):
            if callback == "changed":
                changes.append(login)

        def wait(number, page):
            if not page["more"]:
                all_have_read.wait()

        with short_pages(wait) as url:
            job.call("catch_up", c.org, watch, url=url)

    with ThreadPoolExecutor(3) as threads:
        list(threads.map(run, c.jobs))
    same([sorted(c.members()), len(changes)], [[*joiners, "owner"], 10])
    c.leave(*joiners)
    c.ends_with("owner")


def test_a_slow_job_does_not_undo_a_later_one(c):
    def overtake(number, page):
        if number == 1:
            c.leave("ann")
            c.jobs[1].call("catch_up", c.org)

    c.begin("ann")
    c.idp.set_groups(c.people["ann"], ["Admins"])
    with short_pages(overtake) as url:
        c.ends_with("owner", url=url)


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
