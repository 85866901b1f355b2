"""The warnings that begin or end by the clock. At the end, the second cluster skips eight days.

Each case has a directory of its own, and those days pass at its `yield`.
"""
from typing import Iterator
from urllib.parse import urlencode

import reports
from directory import Directory
from fleet import Fleet, at_once
from journal import wait_until
from operations.cut_off import revoke_silently
from operations.mistakes import dismiss, expect
from operations.role_warnings import add_project
from receiver import Receiver


def refuse_webhooks(d: Directory) -> Iterator[None]:
    r = Receiver(d.client, "broken", [d], directory=d.name, sync=False)
    r.status_for = lambda _: 502
    d.add_user()
    wait_until(lambda: any(one.get("status") == 502 for one in r.ask("GET")["failing"]),
               f"a refused webhook of {d.name}")
    expect(d, "delivery", False)
    yield
    expect(d, "delivery", True)
    r.ask("PATCH", "", {"paused": True})
    expect(d, "delivery", False)
    d.await_announcements()


def revoke_last_token(d: Directory) -> Iterator[None]:
    revoke_silently(d)
    expect(d, "cut_off", False)
    yield
    shown = d.warnings()
    assert shown.get("cut_off", {}).get("cause") == "no_token", f"{d.name}: {shown}"
    d.scim("GET", "/Users")
    wait_until(lambda: "cut_off" not in d.warnings(), f"the end of `cut_off` in {d.name}")
    d.await_announcements()


def rotate_token(d: Directory) -> Iterator[None]:
    reports.confirm(d)  # A silent job is no cause of a warning while nobody leaves.
    revoke_silently(d)
    d.add_user()
    yield
    assert not (shown := d.warnings()), f"{d.name}: {shown}"


def lose_one_role(d: Directory) -> Iterator[None]:
    _, group = add_project(d, d.ids("user")[0])
    d.delete(group)
    expect(d, "roles_lost", True)
    yield
    expect(d, "roles_lost", False)
    d.await_announcements()


def miss_two_users(d: Directory) -> Iterator[None]:
    def sign_in(user: str, key: str, status: int) -> None:
        query = urlencode({"externalId": key, "hint": d.rows[user]["emails"][0]["value"]})
        d.ask("GET", f"/access?{query}", None, (status,), token=token)

    first, second, _ = d.ids("user")
    token = d.issue("read")["token"]
    sign_in(first, d.rows[first]["externalId"], 200)
    wait_until(lambda: d.ask("GET", "").json["sign_ins"]["last_found"], f"a sign-in at {d.name}")
    yield
    for user in first, second:
        sign_in(user, d.text(), 404)
        wait_until(lambda: any(one["user"] == user for one in d.ask("GET", "/sign-ins").json),
                   f"a miss of user {user} at {d.name}")
        expect(d, "keys", user == second)


def leave_unconfirmed(d: Directory) -> Iterator[None]:
    reports.confirm(d)
    d.change(d.ids("user")[0], active=False)
    expect(d, "application", False)
    yield
    expect(d, "application", True)


def restart_job(d: Directory) -> Iterator[None]:
    yield from leave_unconfirmed(d)
    reports.send(d, reports.body_of(d.last, remaining=1))
    expect(d, "application", True)
    reports.confirm(d)
    expect(d, "application", False)
    d.await_announcements()


def give_up_job(d: Directory) -> Iterator[None]:
    yield from leave_unconfirmed(d)
    dismiss(d, "application")
    d.report = reports.Report()
    reports.check(d)
    expect(d, "application", False)
    d.await_announcements()


def check(fleet: Fleet) -> None:
    def new_directory() -> Directory:
        d = Directory(cluster.client, next(fleet.numbers), 1 << 30)
        d.key_suffix = "-key"
        fleet.fill(d)
        d.configure(match="externalId", live=True)
        return d

    cluster = fleet.clusters.second
    cluster.delete_endpoint()  # Its receiver would refuse the later timestamps.
    cases = [case(new_directory()) for case in (refuse_webhooks, revoke_last_token, rotate_token,
                                                lose_one_role, miss_two_users, restart_job,
                                                give_up_job)]
    at_once(next, cases)
    cluster.stack.skip_days(8)
    at_once(list, cases)
