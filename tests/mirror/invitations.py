"""`accept`, with the stores of the guide and the examples."""
from customer import Customer
from scim import same


def refusal(c: Customer, name: str, year: int = 2999, **flags: bool) -> str | None:
    invitation = {"org": c.org, "email": c.email(name), "expires": f"{year}-01-01T00:00:00Z"}
    before = c.members()
    result = c.jobs[0].call("accept", c.org, invitation=invitation | flags)
    if result["refusal"]:
        same(c.members().get(name), before.get(name))
    else:
        same(c.members()[name].login, result["login"])
    return result["refusal"] or None


def accepts(c: Customer, name: str, year: int = 2999, **flags: bool) -> bool:
    return not refusal(c, name, year, **flags)


def test_anybody_joins_until_the_customer_is_live(c: Customer) -> None:
    """Before the customer connects, `off` leaves the person to the ordinary invitation."""
    same(refusal(c, "ann"), "off")
    c.connect()
    assert accepts(c, "bob")
    assert not accepts(c, "cem", year=2020)


def test_only_waiting_people_and_guests_join_a_live_customer(c: Customer) -> None:
    c.begin()
    c.join("outann", "outbob")
    c.run()
    c.delete("outbob")
    assert not accepts(c, "outbob")
    assert not accepts(c, "stranger", confirmed=True)
    assert not accepts(c, "outann", year=2020)
    assert accepts(c, "outann")
    assert accepts(c, "gil", guest=True)
    c.leave("outann")
    same(c.ends_with("owner", "gil")["gil"].role, "guest")


def test_a_successor_and_a_removed_person_need_confirmation(c: Customer) -> None:
    before = c.begin("ann", "bob")
    c.delete("ann")
    c.shop.expel(c.org, before["bob"].login)
    c.run()
    c.join("ann")
    c.rename("bob", "robert")
    for name in "ann", "robert":
        assert not accepts(c, name)
        assert not accepts(c, name, guest=True)
        assert accepts(c, name, confirmed=True)


def test_accepting_ends_the_old_password_but_not_a_sitting_members(c: Customer) -> None:
    sitting = c.begin("ann")["ann"].login
    for login in sitting, c.shop.sign_up(c.email("bob"), verified=False):
        c.shop.set_password(login, "old")
    c.join("bob")
    assert accepts(c, "bob")
    assert not accepts(c, "ann", guest=True)
    same(c.shop.opens(c.org, "old"), [sitting])


def test_an_accented_email_gets_no_other_login(c: Customer) -> None:
    c.connect()
    c.shop.set_password(c.shop.sign_up(c.email("rene")), "kept")
    accepts(c, "rené")
    assert "rene" not in c.members()
    c.invite("rene")
    same(c.shop.opens(c.org, "kept"), [c.login("rene")])
