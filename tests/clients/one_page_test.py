"""Runs the code and the commands of a guide for `Members`, on PostgreSQL.
The steps follow one customer, so their order matters."""
import pytest

from needs import LAST_RELEASE
from one_page_app import (Guide, add_login, connect, deployed, members, request, roles, serving,
                          shell, status)
from postgres import query
from scim import same
from vendor import ask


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


CURRENT = pytest.mark.group("clients/one_page_takes_{framework}_to_a_live_customer")
RELEASED = pytest.mark.group("clients/members_in_{framework}_runs_the_guide_of_the_last_release")


@pytest.mark.needs("clients")
@pytest.mark.parametrize("release", [
    pytest.param(None, marks=CURRENT, id="current"),
    pytest.param(LAST_RELEASE, marks=[RELEASED, pytest.mark.needs("last_release")], id="last"),
])
@pytest.mark.parametrize("framework", ["django", "express"])
def test_the_guide_serves_a_customer(own_cluster, framework: str, release: str | None) -> None:
    guide = Guide(framework, release)
    # The guide's commands for installing build the library, so tests/frameworks/package runs them.
    with deployed(guide, "new"), serving(guide, "new"):
        the_commands_take_a_customer_live(guide)
        only_verified_logins_in_verified_domains_are_joined()
        waiting_people_are_invited_once()
        a_provider_renames_only_logins_that_are_its_own()
        a_forgotten_member_returns_without_an_invitation(guide)
        a_member_is_matched_after_verifying_the_email()
        a_leaver_stays_a_member_of_another_customer()
