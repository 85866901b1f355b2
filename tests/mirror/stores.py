"""Rows that each shipped store must handle itself, because the mirror cannot tell."""
from customer import Customer
from scim import same


def test_the_store_hides_a_retired_email(c: Customer) -> None:
    before = c.begin("ann", "bob")
    c.leave("ann")
    c.ends_with("owner", "bob")
    for name in "ann", "bob":
        c.shop.set_email(before[name].login, f"{before[name].login}@former.invalid")
    c.come_back("ann")
    c.leave("bob")
    c.run()
    c.ends_with("owner", "ann")
    logins = {str(login) for _, login, _ in c.shop.members(c.org)}
    same([name for name in ("ann", "bob") if before[name].login in logins], [])


def test_the_store_replaces_a_null_role(c: Customer) -> None:
    ann = c.begin("ann")["ann"].login
    c.shop.sql("UPDATE memberships SET role = NULL WHERE login_id = %s", ann)
    c.idp.set_groups(c.people["ann"], ["Admins"])
    same(c.run()["ann"].role, "admin")
