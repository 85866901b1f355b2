"""A mirror with a customer whose users were imported as docs/guides/migrate.md shows."""
import pytest

from customer import Customer
from job import ConnectRefused, raises
from migration import FORMS, migrate, old_user, users_of_the_guide
from scim import same
from server import api, before


def connect(c: Customer, **options: bool) -> None:
    c.jobs[0].call("connect", c.org, provider="entra", **options)
    c.use("entra")


@pytest.mark.parametrize("form", FORMS)
def test_the_guide_leads_to_a_confirmed_removal(c: Customer, form: str) -> None:
    """The old handler has missed Bob's deactivation, and Cy has left since the export."""
    login = c.invite("ann")
    c.invite("bob")
    c.invite("cy")
    migrate(c.org, [*users_of_the_guide(form, c.email), old_user(form, c.email("cy"))])
    connect(c, imported=True)
    same(sorted(c.members()), ["ann", "bob", "cy"])
    # Without `emails`, an inactive user has no email, so Bob gets a placeholder.
    c.ends_with("ann", "cy", *(["bob"] if form == "without_emails" else []))
    c.join("ann")
    c.run()
    c.go_live()
    same(c.ends_with("ann")["ann"].login, str(login))
    c.reports()
    c.leave("ann")
    c.ends_with()
    assert c.is_confirmed()


@pytest.mark.parametrize("form", FORMS)
def test_an_assigned_member_stays_if_going_live_comes_first(c: Customer, form: str) -> None:
    """No run lies between the provider's assignment and going live."""
    login = c.invite("ann")
    migrate(c.org, [old_user(form, c.email("ann"))])
    connect(c)
    c.run()
    c.join("ann")
    c.go_live()
    same(c.ends_with("ann")["ann"].login, str(login))


def test_an_unassigned_member_is_removed_after_a_file_without_emails(c: Customer) -> None:
    c.invite("cy")
    migrate(c.org, [old_user("without_emails", c.email("cy"))])
    connect(c)
    c.ends_with("cy")
    c.go_live()
    c.ends_with()


@pytest.mark.parametrize("form", FORMS)
def test_an_idle_run_repeats_no_announcement(c: Customer, form: str) -> None:
    c.invite("cy")
    migrate(c.org, [old_user(form, c.email("cy"))])
    connect(c)
    c.run()
    posts = []
    with before("/users$", lambda: posts.append("announcement")) as url:
        c.run(url=url)
    same(posts, [])


def test_without_the_option_a_directory_with_leavers_is_refused(c: Customer) -> None:
    migrate(c.org, users_of_the_guide("with_emails", c.email))
    with raises(ConnectRefused, "is not the directory.*[iI]mported(: true|.true.|`| instead)"):
        connect(c)


def test_the_option_accepts_no_directory_that_has_been_live(c: Customer) -> None:
    migrate(c.org, users_of_the_guide("with_emails", c.email))
    api("PATCH", c.root, {"live": True})
    api("PATCH", c.root, {"live": False})
    with raises(ConnectRefused, "is not the directory.*connect again$"):
        connect(c, imported=True)


def test_the_first_run_may_remove_half_of_the_members_but_no_more(c: Customer) -> None:
    c.invite("owner", "owner")
    c.invite("bob")
    c.invite("cy")
    migrate(c.org, [old_user("with_emails", c.email(name), active=False)
                    for name in ("owner", "bob", "cy", "stranger")])
    with raises(ConnectRefused, "would remove 2 of its 3 members"):
        connect(c, imported=True)
    c.ends_with("owner", "bob", "cy")
    same(c.status["state"], "off")
    c.invite("ann")
    connect(c, imported=True)
    c.ends_with("owner", "ann")
