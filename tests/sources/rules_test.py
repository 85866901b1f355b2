"""The rules of docs/guides/sources.md, with a real OpenLDAP and a real cluster."""
import pytest

from ldap_customer import FAILED, HELD, REFUSED

pytestmark = pytest.mark.slow


def staff(s, count):
    return s.users(f"p{i}" for i in range(count))


def approve(c):
    c.world.api("POST", c.path + "/source/run", {"approve": c.get("/source")["held"]["id"]})


def test_a_mistyped_group_filter_deletes_nothing(c, s):
    s.group("app-admins", staff(s, 3))
    c.run(group_filter="(cn=app-*)")
    c.changes_nothing(HELD, group_filter="(cn=app_*)")
    c.changes_nothing(group_filter="(cn=app-*)")


def test_listed_items_stay_held_and_others_are_judged_without_them(c, s):
    people = staff(s, 22)
    group = s.group("Sales", people[10:])
    c.run(user_filter="(!(title=out))")
    for person in people[:10]:
        s.change(person, title="out")
    s.change(group, "delete", member=people[10])
    c.run(code=HELD, user_filter="(!(title=out))")
    s.change(people[0], title=[])
    s.delete(people[21])
    c.run(code=HELD, user_filter="(!(title=out))")
    assert c.active() == {f"p{i}" for i in range(21)} and "p10" in c.members(group)
    approve(c)
    c.run(user_filter="(!(title=out))")
    assert len(c.active()) == 12 and "p10" not in c.members(group)


def test_a_shared_address_takes_over_no_account(c, s):
    account = c.world.api("POST", c.path + "/users", {"name": "Ann", "email": "ann@corp.test"})
    scanner, ann = s.user("scanner", mail="ann@corp.test"), s.user("ann")
    c.run(code=REFUSED, says="several entries share")
    assert [user.get("externalId") for user in c.resources("Users")] == [None]
    s.change(scanner, mail=[])
    c.run()
    assert c.resource("Users", ann)["id"] == str(account["id"])


def test_an_entry_that_is_named_by_a_shared_address_takes_over_no_account(c, s):
    c.world.api("POST", c.path + "/users", {"name": "Ann", "email": "ann@corp.test"})
    s.user("scanner", objectClass="inetOrgPerson", uid=[], mail="ann@corp.test")
    s.user("ann")
    c.changes_nothing(REFUSED, "several entries share")


def test_an_entry_with_a_hidden_key_still_shares_its_address(c, s):
    c.world.api("POST", c.path + "/users", {"name": "Ann", "email": "ann@corp.test"})
    s.user("scanner", mail="ann@corp.test")
    with s.hiding(s.user("ann"), "entryUUID"):
        c.changes_nothing(REFUSED, "several entries share")


def test_a_rebuilt_server_keeps_its_ids_by_releasing_the_keys(c, s):
    def ids():
        return {r["displayName"]: r["id"] for r in c.resources("Users") + c.resources("Groups")}
    people = staff(s, 12)
    group = s.group("Sales", people)
    c.run()
    before = ids()
    s.tool("ldapdelete", group, *people)
    s.group("Sales", staff(s, 12))
    c.changes_nothing(HELD, "release the keys")
    c.changes_nothing(HELD, "new keys: 13")
    c.world.ctl("directory", "release-keys", c.name)
    c.run()
    assert ids() == before and len(c.members(group)) == 12


def test_a_mistyped_attribute_that_exists_erases_nothing(c, s):
    s.user("ann")
    c.run()
    c.changes_nothing(FAILED, "value of email", mail_attribute="email")
    c.changes_nothing(FAILED, "value of surname", display_attribute="surname")
    c.changes_nothing(FAILED, "value of userid", name_attribute="userid")


def test_an_account_that_another_scope_closed_goes_to_its_owner(c, s):
    east, west = s.unit("East"), s.unit("West")
    s.user("bob", east)
    c.run(base=east)
    account = c.world.api("POST", c.path + "/users", {"name": "Ann", "email": "ann@corp.test"})
    ann = s.user("ann", east)
    s.disable(s.user("scanner", west, mail="ann@corp.test"))
    c.run(code=HELD, base=west)
    assert c.active() == {"bob"}
    c.run(base=east)
    assert c.active() == {"ann", "bob"} and c.resource("Users", ann)["id"] == str(account["id"])


def test_a_disabled_person_is_not_created(c, s):
    s.disable(staff(s, 2)[0])
    c.run()
    assert len(c.resources("Users")) == 1


def test_a_run_confirms_its_people_after_a_load(c, s):
    staff(s, 3)
    c.world.api("POST", c.path + "/users", {"name": "Old", "email": "old@corp.test"})
    c.run()
    c.world.back_up()
    c.world.delete(c.name)
    c.world.ctl("directory", "load", c.name, f"{c.world.folder}/backup")
    c.token_file.write_text(c.world.token("write", directory=c.name))
    c.world.api("POST", c.path + "/source/run", {})
    c.run(says="writes 3,")
    assert [user["name"] for user in c.get("/users?confirmed=false")] == ["Old"]
    c.run(says="writes 0,")


def test_a_run_confirms_nobody_while_an_excluded_group_is_missing(c, s):
    s.maintain_member_of()
    people = staff(s, 2)
    barred = s.group("barred")
    scope = dict(user_filter=f"(!(memberOf={barred}))")
    c.run(**scope)
    c.world.back_up()
    s.change(barred, "add", member=people[1])
    s.move(barred, "cn=renamed")
    c.world.delete(c.name)
    c.world.ctl("directory", "load", c.name, f"{c.world.folder}/backup")
    c.token_file.write_text(c.world.token("write", directory=c.name))
    c.world.api("POST", c.path + "/source/run", {})
    c.run(code=REFUSED, says="Correct the filter", **scope)
    assert c.active() == {"p0"}
    assert len(c.get("/users?confirmed=false")) == 1
    s.restart()


def test_another_scope_only_deactivates_disabled_people_until_it_is_approved(c, s):
    people = staff(s, 4)
    c.run()
    s.disable(people[1])
    s.user("new")
    c.run(code=HELD, says="another scope", user_filter="(!(uid=p0))")
    assert c.active() == {"p0", "p2", "p3"}
    approve(c)
    c.run(user_filter="(!(uid=p0))")
    s.delete(people[2])
    c.run(user_filter="(!(uid=p0))")
    assert c.active() == {"new", "p3"}
