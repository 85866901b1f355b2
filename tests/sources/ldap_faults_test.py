"""Mistakes and layouts that are tried on both slapd and Samba. Their names differ between the
cases, because a domain takes each account name only once."""
import pytest

from ldap_customer import FAILED, HELD, REFUSED

pytestmark = pytest.mark.slow


def test_disabled_people_leave_also_outside_the_scope(c, s):
    away, s.base = s.unit("Disabled"), s.unit("Staff")
    people = s.users(f"a{i}" for i in range(15))
    c.run()
    for dn in people[:10]:
        s.disable(s.move(dn, dn.split(",")[0], away))
    c.run()
    assert len(c.active()) == 5
    for i, (code, flags) in enumerate([(HELD, dict(user_filter="(sn=typo)")),
                                       (FAILED, dict(user_filter="(sn=*")),
                                       (FAILED, dict(base=f"ou=typo,{s.base}")),
                                       (FAILED, dict(base="dc=typo"))], 10):
        s.disable(people[i])
        c.run(code=code, **flags)
        assert c.active() == {f"a{j}" for j in range(i + 1, 15)}


def test_an_unreadable_entry_keeps_no_other_leaver_in(c, s):
    hidden, leaver, deleted, stays = s.users(["b0", "b1", "b2", "b3"])
    closed, admins = s.group("closed", [stays]), s.group("admins", [stays, hidden])
    c.run()
    s.disable(leaver)
    s.delete(deleted)
    with s.hiding(hidden, "status"):
        c.run(code=REFUSED, says="may not read")
    assert c.active() == {"b0", "b3"}
    s.change(admins, "delete", member=stays)
    s.disable(hidden)
    with s.hiding(closed, "member"):
        c.run(code=FAILED, says="may not read member")
    assert c.active() == c.members(closed) == {"b3"} and "b3" not in c.members(admins)


def test_a_shared_address_takes_no_account(c, s):
    older = c.world.api("POST", c.path + "/users", {"name": "C", "email": "c@mail.example"})
    second = s.user("adm-c", mail="c@mail.example")
    owner = s.user("c", mail="c@mail.example")
    c.run(code=REFUSED, says="several entries")
    assert not any(user.get("externalId") for user in c.resources("Users"))
    s.change(second, mail=[])
    c.run()
    assert c.resource("Users", owner)["id"] == str(older["id"])


def test_a_mistyped_filter_or_second_connector_destroys_nothing(c, s):
    other, s.base = s.unit("Other"), s.unit("Staff")
    group = s.group("app-d", s.users(["d0", "d1"]))
    s.user("d2", other)
    c.run(group_filter="(cn=app-*)")
    mappings = c.map(group)
    c.changes_nothing(HELD, group_filter="(cn=app_*)")
    c.changes_nothing(HELD, "another scope", group_filter="(cn=app-*)", user_filter="(sn=d0)")
    c.changes_nothing(HELD, "another scope", group_filter="(cn=app-*)", base=other)
    c.changes_nothing(group_filter="(cn=app-*)")
    assert c.get("/mappings") == mappings


def test_a_partial_repair_releases_nobody(c, s):
    away, s.base = s.unit("Away"), s.unit("Staff")
    people = s.users(f"e{i}" for i in range(12))
    c.run()
    moved = [s.move(dn, dn.split(",")[0], away) for dn in people[:10]]
    c.changes_nothing(HELD)
    s.move(moved[0], "cn=e0")
    c.changes_nothing(HELD)


def test_a_rebuilt_server_keeps_ids_and_roles(c, s):
    people = s.users(["f0", "f1"])
    group = s.group("rebuilt", people)
    c.run()
    before = c.map(group), c.resource("Users", people[0])["id"]
    for dn in group, *people:
        s.delete(dn)
    s.group("rebuilt", s.users(["f0", "f1"]))
    c.changes_nothing(HELD, "release")
    c.world.api("POST", c.path + "/release-keys", {"source": "keep"})
    c.token_file.write_text(c.world.token("write", directory=c.name))  # The old one is revoked.
    c.run()
    assert c.resource("Users", people[0])["id"] == before[1]
    assert [m["group"] for m in c.get("/mappings")] == [m["group"] for m in before[0]]


def test_a_deleted_leaver_is_not_copied_again(c, s):
    leaver, _ = s.users(["h0", "h1"])
    c.run()
    s.disable(leaver)
    c.world.api("DELETE", f"{c.path}/users/{c.resource('Users', leaver)['id']}")
    c.changes_nothing()


def test_several_bases_are_one_scope_in_any_order(c, s):
    east, west, groups = map(s.unit, ["East", "West", "Groups"])
    people = [s.user("i0", east), s.user("i1", west), s.user("i2", west), s.user("i3", groups)]
    both = s.group("both", people, groups)
    s.group("local", people, east)
    c.run(base=[east, west], group_base=groups)
    assert c.active() == c.members(both) == {"i0", "i1", "i2"} and len(c.resources("Groups")) == 1
    s.delete(people[1])
    c.run(base=None, env=dict(ROLLCALL_LDAP_BASE=f"{people[2]}\n{west.upper()}\n {east}\n{east}",
                              ROLLCALL_LDAP_GROUP_BASE=groups))
    assert c.active() == {"i0", "i2"}
    c.changes_nothing(FAILED, "--group-base", group_base=f"ou=typo,{s.base}")
    c.changes_nothing(HELD, "another scope", base=east, group_base=groups)


def test_other_attributes_give_name_and_address(c, s):
    dn = s.user("j0", description="j@other.example", title="Jay")
    c.run(name_attribute="description", mail_attribute="Description", display_attribute="title")
    user = c.resource("Users", dn)
    assert user["userName"] == user["emails"][0]["value"] == "j@other.example"
    assert user["displayName"] == user["title"] == "Jay"
    c.changes_nothing(FAILED, "no attribute mial", mail_attribute="mial")
    c.changes_nothing(FAILED, "--key-attribute", key_attribute="cn")


def test_a_dry_run_counts_members_that_are_cut_off(c, s):
    direct, guest, *nested = s.users(["k0", "k1", "k2", "k3"])
    s.group("app-k", [direct, guest, s.group("crew", [direct, *nested])])
    c.run("--dry-run", group_filter="(cn=app-*)", user_filter="(!(sn=k1))",
          says="3 (1 not copied, 2 in nested groups")
    assert "cut off" not in c.run("--dry-run")


def test_a_disabled_login_closes_no_account_whose_address_is_shared(c, s):
    email, names = "l@mail.example", dict(name_attribute="description")
    older = c.world.api("POST", c.path + "/users", {"name": "L", "email": email})
    former, owner = s.user("l0", description=email), s.user("l1", description="l1", mail=email)
    s.disable(former)
    for mail in email, "other@mail.example", []:
        s.change(former, mail=mail)
        c.run(code=REFUSED, says="several entries", **names)
        assert [(u["active"], u.get("externalId")) for u in c.resources("Users")] == [(True, None)]
    s.delete(former)
    c.run(**names)
    assert c.resource("Users", owner)["id"] == str(older["id"])


def test_a_leaver_is_closed_whose_mailbox_went_to_another_account(c, s):
    for name in "m0", "m1":
        c.world.api("POST", c.path + "/users", {"name": name, "email": f"{name}@mail.example"})
    s.disable(s.user("m0", description="m0@mail.example", mail="m0@mail.example"))
    s.user("m1", description="m1@mail.example", mail="m0@mail.example")
    c.run(name_attribute="description")
    assert c.active() == {"m1"}


def test_a_moved_group_of_the_filter_holds_only_its_members(c, s):
    s.maintain_member_of()
    stays, leaves, member, disabled = s.users(["n0", "n1", "n2", "n3"])
    east, west = s.group("n-east", [stays, leaves]), s.group("n-west (Ü)", [member, disabled])
    s.group("n-all", [stays, leaves, member])

    def scope(dn):
        escaped = dn.upper().replace("(", r"\28").replace(")", r"\29")
        return dict(user_filter=f"(|(memberOf={east})(memberof={escaped}))")

    c.run(**scope(west))
    moved = s.move(west, "cn=n-west (Ü)", s.unit("Moved"))
    s.change(east, "delete", member=leaves)
    s.disable(disabled)
    c.run(code=HELD, **scope(west))
    c.changes_nothing(HELD, "moved or renamed, correct the filter", **scope(west))
    assert c.active() == {"n0", "n2"}
    c.changes_nothing(**scope(moved))


def test_a_renamed_group_that_is_not_copied_is_approved_once(c, s):
    s.maintain_member_of()
    groups, s.base = s.unit("Groups"), s.unit("Staff")
    people = s.users(["o0", "o1", "o2", "o3"])
    east, west = s.group("o-east", people[:3], groups), s.group("o-west", people[3:], groups)
    s.group("o-all", people, groups)
    scope = dict(user_filter=f"(|(memberOf={east})(memberOf={west}))")
    c.run(**scope)
    s.change(east, "delete", member=people[2])
    c.run(**scope)
    s.move(west, "cn=o-renamed", groups)
    c.changes_nothing(HELD, west, **scope)
    c.approve(**scope)
    c.run(says="Correct the filter", **scope)
    s.change(east, "delete", member=people[1])
    c.run(**scope)
    assert c.active() == {"o0"}


def test_a_moved_group_that_the_filter_excludes_admits_nobody(c, s):
    s.maintain_member_of()
    _, never, leaver = s.users(["p0", "p1", "p2"])
    barred = s.group("p-barred", [never])
    scope = dict(user_filter=f"(!(memberOf={barred}))")
    c.run(**scope)
    s.change(barred, "add", member=leaver)
    c.run(**scope)
    s.move(barred, "cn=p-barred", s.unit("Moved"))
    c.run(code=REFUSED, says="Correct the filter", **scope)
    assert c.active() == {"p0"}


def test_a_renamed_group_that_the_filter_excludes_holds_newcomers_but_no_leaver(c, s):
    s.maintain_member_of()
    groups, s.base = s.unit("Groups"), s.unit("Staff")
    stays, disabled, deleted, never, former, older = s.users(f"q{i}" for i in range(6))
    c.world.api("POST", c.path + "/users", {"name": "Q", "email": "q@mail.example"})
    s.change(older, mail="q@mail.example")
    barred = s.group("q-barred", [never, older], groups)
    scope = dict(user_filter=f"(!(memberOf={barred}))")
    c.run(**scope)
    s.change(barred, "add", member=former)
    c.run(**scope)

    def admitted():
        users = c.resources("Users")
        return {u["userName"].split("@")[0] for u in users if u["active"] and u.get("externalId")}

    renamed = s.move(barred, "cn=q-renamed", groups)
    s.disable(disabled)
    s.delete(deleted)
    s.user("q6")
    s.change(stays, title="Clerk")
    c.run(code=REFUSED, says=barred, **scope)
    assert admitted() == {"q0"} and c.resource("Users", stays)["title"] == "Clerk"
    c.changes_nothing(REFUSED, "nobody is added or reactivated. Correct the filter", **scope)
    c.run(user_filter=f"(!(memberOf={renamed}))")
    assert admitted() == {"q0", "q6"}


def test_a_person_who_joins_a_renamed_group_that_the_filter_excludes_leaves(c, s):
    s.maintain_member_of()
    groups, archive, s.base = s.unit("Groups"), s.unit("Archive"), s.unit("Staff")
    _, never, first, second, third = s.users(f"v{i}" for i in range(5))
    barred, other = s.group("v-barred", [never], groups), s.group("v-other", [never], groups)
    scope = dict(user_filter=f"(&(!(memberOf={barred}))(!(memberOf={other}))(cn=*))")
    c.run(**scope)

    renamed = s.move(barred, "cn=v-left (Ü*)", groups)
    s.change(renamed, "add", member=first)
    c.run(code=REFUSED, says="v-left (", **scope)
    assert c.active() == {"v0", "v3", "v4"}

    s.change(s.move(renamed, "cn=v-again", archive), "add", member=second)
    s.change(s.move(other, "cn=v-other", s.base), "add", member=third)
    c.run(code=REFUSED, says="Correct the filter", **scope)
    assert c.active() == {"v0"}


def test_a_new_group_with_the_excluded_name_replaces_the_old_one(c, s):
    s.maintain_member_of()
    never, stays, leaves = s.users(["w0", "w1", "w2"])
    barred = s.group("w-barred", [never])
    scope = dict(user_filter=f"(!(memberOf={barred}))")
    c.run(**scope)
    s.change(s.move(barred, "cn=w-old"), "add", member=stays)
    s.move(s.group("w-new", [never]), "cn=w-barred")
    c.run(**scope)
    s.change(s.move(barred, "cn=w-renamed"), "add", member=leaves)
    c.run(code=REFUSED, says="w-renamed", **scope)
    assert c.active() == {"w1"}


def test_a_deleted_group_that_the_filter_excludes_admits_nobody(c, s):
    s.maintain_member_of()
    groups, s.base = s.unit("Groups"), s.unit("Staff")
    _, never = s.users(["x0", "x1"])
    barred = s.group("x-barred", [never], groups)
    scope = dict(user_filter=f"(!(memberOf={barred}))")
    c.run(**scope)
    s.delete(barred)
    c.run(code=REFUSED, says="nobody is added or reactivated", **scope)
    assert c.active() == {"x0"}


def test_a_filter_that_excludes_all_members_names_no_group(c, s):
    s.maintain_member_of()
    s.user("r0")
    c.run(user_filter="(!(memberOf=*))")
    assert c.active() == {"r0"}
