"""A run omits nobody unnoticed: rules 2, 9, 10 and 13 of app/clients/mirror/README.md."""
from time import sleep

import pytest

from customer import EACH_LANGUAGE, JAVA, Customer
from job import Refused, raises
from scim import same
from server import api, before, response

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    # Only SQLite stores any bytes as text.
    pytest.mark.parametrize(
        "language, database", [(language, "sqlite") for language, _ in EACH_LANGUAGE] + JAVA,
        scope="module"),
]
MALFORMED = [{}, None, "", 0, {"0": {"id": 1}}, [None], [{}], [[]], [7], [{"id": None}]]


def test_a_member_is_announced_whatever_its_name(c: Customer) -> None:
    kept = ["Zoë Lee", "x" * 1024]
    texts = [*kept, "x" * 1025, "é" * 513, "x" * 2_000_000, "", " \t", "\u00a0\u3000", "a\nb",
             "a\0b", "\x1b[0m", "a\x7f", "a\u0085", "\uffff"]
    names = [*map(str.encode, texts), b"Zo\xeb", b"\xff" * 1000, b"\xed\xa0\x80"]
    if c.shop.database == "postgresql":
        names = [text for text in texts if "\0" not in text]
    for number, name in enumerate(names):
        c.shop.sql("UPDATE logins SET name = CAST(%s AS text) WHERE id = %s",
                   name, c.invite(f"p{number}"))
    c.connect()
    members = c.run()
    same([c.unassigned(), len(members)], [sorted(members), len(names)])
    shown = {user["email"]: user["name"] for user in api("GET", f"{c.root}/users")}
    same([shown[c.email(f"p{number}")] for number in range(3)], [*kept, c.email("p2")])
    c.join("ann")
    c.go_live()
    c.ends_with("ann")


@pytest.mark.parametrize("status", [400, 422])
def test_the_email_replaces_any_name_that_is_refused(c: Customer, status: int) -> None:
    c.shop.sql("UPDATE logins SET name = 'Ann' WHERE id = %s", c.invite("ann"))
    c.connect()
    with before("POST .*/users", [None, response({"status": status}, status)].pop) as url:
        c.run(url=url)
    same([user["name"] for user in api("GET", f"{c.root}/users")], [c.email("ann")])


def test_an_invalid_email_holds_up_no_other_announcement(c: Customer) -> None:
    c.shop.sql("UPDATE logins SET email = 'no email', name = 'Ann' WHERE id = %s", c.invite("ann"))
    c.invite("bob")
    c.connect()
    c.run()
    same(c.unassigned(), ["bob"])


@pytest.mark.parametrize("verdict", ["skip", "fail"])
def test_declined_or_failing_people_keep_no_later_one_out(c: Customer, verdict: str) -> None:
    def watch(callback: str, key: str, **_: str) -> str:
        if callback != "create" or key == c.people["cem"].key:
            return "run"
        sleep(budget)
        return verdict

    budget = 0.5
    c.begin()
    c.join("ann", "bob", "cem")
    # Each run has an even chance of reaching Cem.
    assert any("cem" in c.run(watch=watch, budget=budget) for _ in range(40))
    same(len(c.status["waiting"] + c.status["pending"]), 2)


def test_a_slow_failure_puts_no_joiner_before_a_change_of_roles(c: Customer) -> None:
    def watch(callback: str, login: str, **_: str) -> str:
        if callback != "list":
            logins.append(login)
        if logins == [login]:
            sleep(1)
            return "fail"
        return "run"

    logins = []
    members = c.begin("ann", "bob", "cem")
    del members["owner"]
    for name in members:
        c.idp.set_groups(c.people[name], ["Admins"])
    c.join(*[f"p{number}" for number in range(8)])
    c.run(watch=watch, budget=9.9)
    same(sorted(logins[:3]), sorted(member.login for member in members.values()))


def test_quick_declines_leave_the_order_of_joiners(c: Customer) -> None:
    names = [f"p{number}" for number in range(8)]
    c.begin()
    c.join("out", *names)
    members = c.run()
    same(sorted(names, key=lambda name: int(members[name].login)), names)


@pytest.mark.parametrize("kind", ["inactive", "events", "people", "warnings", "roles"])
def test_a_malformed_list_ends_the_run(c: Customer, kind: str) -> None:
    members = c.begin("ann")
    c.leave("ann")
    directory = api("GET", c.root)
    page = api("GET", f"{c.root}/access-list")
    route, answer = {
        "inactive": ("active=false", lambda items: items),
        "events": ("/events", lambda items: {"events": items, "more": False}),
        "people": ("/access-list", lambda items: page | {"users": items}),
        "warnings": (f"{c.root}$", lambda items: directory | {"warnings": items}),
        "roles": ("/access-list",
                  lambda items: page | {"users": [page["users"][0] | {"roles": items}]}),
    }[kind]
    for items in MALFORMED:
        if kind == "roles" and items is None:
            continue  # This means that the directory gives no roles.
        with before(route, [response(answer(items))].pop) as url:
            with raises(Refused, "incomplete", msg=repr(items)):
                c.run(url=url)
    same([c.members(), c.is_confirmed()], [members, False])


@pytest.mark.parametrize("wrong", [
    {"user": {"id": ""}}, {"user": {"externalId": {}}}, {"user": {"email": ["a@b.example"]}},
    {"user": {"name": 7}}, {"confirmed": "false"}, {"roles": [""]}], ids=str)
def test_a_malformed_person_ends_the_run(c: Customer, wrong: dict) -> None:
    """An empty id would match the empty link of each unmanaged member."""
    c.invite("invited")
    c.connect()
    c.join("ann")
    members = c.run()
    page = api("GET", f"{c.root}/access-list")
    ann = page["users"][0]
    ann |= wrong | {"user": ann["user"] | wrong.get("user", {})}
    with before("/access-list", lambda: response(page)) as url, raises(Refused, "incomplete"):
        c.run(url=url)
    same(c.members(), members)


def test_malformed_domains_count_as_unknown(c: Customer) -> None:
    c.begin()
    c.join("ann")
    for items in MALFORMED:
        with before("/domains", [response(items)].pop) as url:
            c.run(url=url)
        c.reports(pending=["ann"])


def test_expired_and_erased_events_are_not_malformed(c: Customer) -> None:
    c.begin("ann", "bob")
    c.leave("ann")
    page = {"events": [{"type": "events.lost", "data": {}}], "more": False}
    with before("/events", lambda: response(page)) as url:
        c.ends_with("owner", "bob", url=url)
    user = api("GET", f"{c.root}/access?email={c.email('bob')}")["user"]
    c.delete("bob")
    api("DELETE", f"{c.root}/users/{user['id']}?erase=true")
    c.ends_with("owner")


def test_only_a_run_that_another_job_took_over_is_overtaken(c: Customer) -> None:
    login = c.begin("ann")["ann"].login
    c.leave("ann")
    failed = c.jobs[0].call("catch_up", c.org, lambda login, **_: login and "fail")
    others = []
    with before("/events", lambda: others.append(c.jobs[1].call("catch_up", c.org))) as url:
        slow = c.jobs[0].call("catch_up", c.org, url=url)
    off = c.jobs[0].call("catch_up", "unknown")
    same([status["overtaken"] for status in (failed, slow, *others, off)],
         [False, True, False, False])
    same([failed["failing"], slow["failing"], list(c.members())], [[login], [login], ["owner"]])
