"""Callbacks fail, and jobs crash or overlap."""
import threading
from concurrent.futures import ThreadPoolExecutor

from job import Crashed, raises
from scim import same
from server import short_pages
from web import PATIENCE_S


def order(verdict, **when):
    return lambda **call: verdict if when.items() <= call.items() else None


def test_a_leaver_who_stays_is_failing_and_holds_up_nobody(c):
    login = c.begin("ann", "bob")["ann"].login
    c.leave("ann", "bob")
    for verdict in "fail", "fail", "skip", "skip":
        c.ends_with("owner", "ann", watch=order(verdict, login=login))
        c.reports(failing=["ann"])
    c.ends_with("owner")
    c.reports()


def test_a_leaver_who_stays_hands_the_login_to_nobody(c):
    login = c.begin("ann")["ann"].login
    c.leave("ann")
    c.ends_with("owner", "ann", watch=order("skip", login=login))
    c.join("ann")
    c.ends_with("owner")
    c.reports(waiting=["ann"])


def test_a_failed_joiner_leaves_no_login(c):
    c.begin()
    c.join("ann", "bob")
    for callback in "create", "changed":
        c.ends_with("owner", "bob",
                    watch=order("fail", callback=callback, key=c.people["ann"].key))
        c.reports(pending=["ann"])
        same(c.login("ann"), None)
    c.ends_with("owner", "ann", "bob")


def test_a_crash_keeps_whole_steps(c):
    def kill_before_create(callback, **_):
        if callback == "create":
            raise Crashed("killed")

    before = c.begin("ann")
    c.leave("ann")
    c.join("bob", groups=["Admins"])
    inside = order("crash", callback="changed")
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
