"""Runs the code and the commands of a guide for `Members`, on PostgreSQL.
The steps follow one customer, so their order matters."""
import pytest

from needs import LAST_RELEASE
from one_page_app import (Guide, add_login, add_webhooks, connect, deployed, members, request,
                          roles, serving, shell, status)
from postgres import query
from scim import same
from vendor import ask
from waiting import wait_until

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.parametrize("framework", ["django", "express"]),
]


def the_commands_take_a_customer_live(guide: Guide) -> None:
    add_login("owner@maple.example", maple="owner")
    add_login("bob@maple.example", maple="admin")
    add_login("forgotten@maple.example", maple="member")
    add_login("unverified@maple.example", verified=False, maple="member")
    before = roles()
    link = connect(guide, "maple")
    assert "/setup/?domains#" in link
    same(ask(200, "GET", "/directories/maple")["display_name"], "Maple Ltd")
    secret = link.partition("#")[2]
    shown = ask(200, "GET", "/whoami", headers={"Authorization": f"Bearer {secret}"})
    assert shown["return_url"].startswith("http") and "@" in shown["contact"], shown
    shell(guide.assign + "okta join bob bob@maple.example")
    same(members(), before)

    shell(guide.go_live)
    staying = {"owner@maple.example": "owner", "bob@maple.example": "member",
               "unverified@maple.example": "member"}
    members()
    same(request("GET", "/orgs/maple/provisioning")["state"], "live")  # This is the `return_url`.
    same(members(), staying | {"ann@maple.example": "admin"})
    shell(guide.leave)
    same(members(), staying)
    if guide.has_webhooks:
        request("POST", "/timer")
    report = ask(200, "GET", "/directories/maple/report")
    same([report["connected"], report["remaining"], report["unconfirmed_since"]], [True, 0, None])


def only_verified_logins_in_verified_domains_are_joined() -> None:
    before = members()
    add_login("victim@oak.example", oak="owner")
    add_login("squatter@maple.example", verified=False)
    add_login("shared@maple.example", oak="member")
    shell("okta join victim victim@oak.example; okta join squatter squatter@maple.example;"
          "okta join guest guest@notmaple.example; okta join shared Shared@Maple.example")
    same(members(), before | {"shared@maple.example": "member"})


def waiting_people_are_invited_once() -> None:
    shell("okta join gone gone@maple.example")
    assert "gone@maple.example" in members()
    query("DELETE FROM memberships USING logins WHERE id = login AND email LIKE 'gone@%'")
    shell("okta join new-ann ann@maple.example; okta leave squatter")
    request("POST", "/timer")
    assert not {"ann@maple.example", "gone@maple.example"} & set(members())
    same(sorted(request("POST", "/invite")["sent"]),
         ["guest@notmaple.example", "victim@oak.example"])

    shell("okta leave victim")
    members()
    same(request("POST", "/invite"), {"sent": [], "due": ["guest@notmaple.example"]})
    add_login("guest@notmaple.example", maple="admin")
    request("POST", "/timer")
    same(members()["guest@notmaple.example"], "member")


def a_provider_renames_only_logins_that_are_its_own() -> None:
    add_login("taken@maple.example")
    before = members()
    shell("okta join owner owner@maple.example")
    same(members(), before)
    for person, email in [("owner", "a@maple.example"), ("shared", "b@maple.example"),
                          ("guest", "c@maple.example"), ("bob", "bob@oak.example"),
                          ("bob", "taken@maple.example")]:
        shell(f"okta rename {person} {email}")
        same(members(), before)
    shell("okta rename bob Robert@maple.example")
    same(sorted(members().keys() ^ before.keys()), ["bob@maple.example", "robert@maple.example"])


def a_forgotten_member_returns_without_an_invitation(guide: Guide) -> None:
    email = "forgotten@maple.example"
    shell(f"okta join forgotten {email} --groups Admins")
    assert email not in members()
    waiting = status(guide, "maple")["waiting"]
    [login] = [one["former"] for one in waiting if one["email"] == email]
    query("INSERT INTO memberships VALUES ('maple', %s, 'member')", login)
    request("POST", "/timer")
    same(members()[email], "admin")
    shell("okta leave forgotten")
    assert email not in members()


def a_member_is_matched_after_verifying_the_email() -> None:
    email = "unverified@maple.example"
    shell(f"okta join unverified {email} --groups Admins")
    same(members()[email], "member")
    query("UPDATE logins SET verified = true WHERE email = %s", email)
    request("POST", "/timer")
    same(members()[email], "admin")
    shell("okta leave unverified")
    assert email not in members()


def a_leaver_stays_a_member_of_another_customer() -> None:
    shell("okta leave shared; okta leave owner")
    assert not {"shared@maple.example", "owner@maple.example"} & set(members())
    same(query("SELECT count(*) FROM memberships WHERE org = 'oak'"), [2])


def _serve_a_customer(guide: Guide) -> None:
    the_commands_take_a_customer_live(guide)
    only_verified_logins_in_verified_domains_are_joined()
    waiting_people_are_invited_once()
    a_provider_renames_only_logins_that_are_its_own()
    a_forgotten_member_returns_without_an_invitation(guide)
    a_member_is_matched_after_verifying_the_email()
    a_leaver_stays_a_member_of_another_customer()


def webhooks_need_no_run_of_the_job(before: dict[str, str]) -> None:
    shell("okta join late late@maple.example")
    wait_until(lambda: "late@maple.example" in roles())
    shell("okta leave late")
    wait_until(lambda: "late@maple.example" not in roles())
    same(members(), before)


def test_the_guide_serves_a_customer_with_the_job_and_then_with_webhooks(
        own_cluster, framework: str) -> None:
    guide = Guide(framework, None, has_webhooks=False)
    # The guide's commands for installing build the library, so tests/frameworks/package runs them.
    with deployed(guide, "new"):
        with serving(guide, "new"):
            _serve_a_customer(guide)
        same(ask(200, "GET", "/webhooks"), [])
        before = roles()
        add_webhooks(guide, "new")
        with serving(guide, "new"):
            webhooks_need_no_run_of_the_job(before)


@pytest.mark.needs("last_release")
def test_the_guide_of_the_last_release_serves_a_customer(own_cluster, framework: str) -> None:
    guide = Guide(framework, LAST_RELEASE)
    with deployed(guide, "new"), serving(guide, "new"):
        _serve_a_customer(guide)
