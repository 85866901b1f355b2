"""People join, change and leave, and customers begin, give up and change their provider."""
import server
from job import Refused, raises
from scim import same
from server import api


def test_going_live_removes_only_those_whom_the_rehearsal_lists(c):
    for name, role in {"owner": "owner", "ann": "member", "bob": "admin", "cem": "member"}.items():
        c.invite(name, role)
    c.invite("unverified", verified=False)
    before = c.run()
    same(c.status["state"], "off")
    assert "/setup/?domains#" in c.connect("okta")
    assert not api("GET", c.root)["leavers_lose_groups"]
    same(c.run(), before)
    c.join("ann", groups=["Admins"])
    c.join("bob", "cem", "joe")
    same([c.run(), c.status["state"]], [before, "rehearsal"])
    c.leave("cem")
    c.invite("fay")
    c.invite("gil")
    c.ends_with("owner", "ann", "bob", "fay", "gil", "unverified")
    same(c.unassigned(), ["fay", "gil"])
    c.invite("gil", "guest")
    c.go_live()
    after = c.ends_with("owner", "ann", "bob", "gil", "joe", "unverified")
    same([after["ann"], after["bob"], c.status["state"]],
         [[before["ann"].login, "admin"], [before["bob"].login, "member"], "live"])
    c.invite("fay")
    c.run()
    c.reports(unmanaged=["fay", "gil", "owner", "unverified"])
    same([c.is_confirmed(), c.report()["unmanaged"]], [True, 4])


def test_a_login_follows_its_person(c):
    login = c.begin("ann")["ann"].login
    for groups, role in (["Admins"], "admin"), ([], "member"):
        c.idp.set_groups(c.people["ann"], groups)
        same(c.run()["ann"], [login, role])
    c.rename("ann", "anna")
    same(c.ends_with("owner", "anna")["anna"].login, login)
    c.leave("anna")
    c.ends_with("owner")
    c.come_back("anna")
    same(c.run()["anna"].login, login)
    c.delete("anna")
    c.ends_with("owner")
    c.rename("anna", "annie")
    c.come_back("annie")
    same(c.run()["annie"].login, login)
    callbacks = set()
    c.run(watch=lambda callback, **_: callbacks.add(callback))
    same(list(callbacks), ["list"])
    c.reports()


def test_a_new_person_with_a_former_members_email_waits(c):
    login = c.begin("ann")["ann"].login
    guest = c.invite("gil", "guest")
    c.run()
    c.shop.expel(c.org, guest)
    c.leave("ann")
    c.join("ann", "gil")
    for _ in range(2):
        c.ends_with("owner")
        c.reports(waiting=["ann", "gil"])
    c.shop.set_email(login, c.email("former"))
    assert c.ends_with("owner", "ann")["ann"].login != login


def test_a_returning_leaver_gets_no_newcomers_login(c):
    before = c.begin("ann", "bob")
    c.leave("ann", "bob")
    c.run()
    for name, role in {"ann": "member", "bob": "guest"}.items():
        c.shop.set_email(before[name].login, c.email(f"former-{name}"))
        c.invite(name, role)
        c.run()
        c.rename(name, f"{name}2")
        c.come_back(f"{name}2")
    after = c.ends_with("owner", "ann2", "bob2", "bob")
    same([after["ann2"], after["bob2"]], [before["ann"], before["bob"]])


def test_a_returning_leaver_gets_no_login_of_a_leaver_with_the_same_email(c):
    c.begin()
    c.invite("ann")
    c.join("ann")
    c.delete("ann")
    c.join("ann")  # This is another person, with another key.
    c.leave("ann")
    c.ends_with("owner")
    c.come_back("ann")
    c.ends_with("owner")
    c.reports(waiting=["ann"])
    c.invite("ann")
    c.leave("ann")
    c.ends_with("owner")
    c.come_back("ann")
    c.invite("ann")
    c.ends_with("owner", "ann")
    c.reports()


def test_a_similar_address_takes_no_login(c):
    c.begin()
    c.invite("outsider")
    c.invite("sam")
    c.join("outsİder")
    for user_name, email in ("sam", "samuel"), ("s2", "sam"):
        c.idp._request("POST", "Users", {"userName": c.email(user_name), "externalId": email,
                                         "emails": [{"value": c.email(email)}]})
    c.ends_with("owner", "outsider", "sam", "samuel")
    same(c.status["unmanaged"], [c.login("outsider")])


def test_keys_that_differ_only_in_case_are_two_people(c):
    c.begin()
    c.join("ann", key="00uAb")
    login = c.run()["ann"].login
    c.delete("ann")
    c.join("bob", key="00uaB")
    assert c.ends_with("owner", "bob")["bob"].login != login
    c.come_back("ann")
    same(c.ends_with("owner", "ann", "bob")["ann"].login, login)


def test_the_mirror_takes_over_no_foreign_login(c):
    shared = c.begin("ann", "bob")["ann"].login
    c.shop.invite("neighbour", shared, "member")
    c.shop.sign_up(c.email("outsider"))
    c.shop.sign_up(c.email("unverified"), verified=False)
    c.join("outsider", "unverified")
    c.rename("ann", "anna")
    c.rename("bob", "outside")
    c.run()
    c.ends_with("owner", "ann", "bob")
    c.reports(waiting=["outsider", "unverified"], differing=["ann", "bob"])
    c.leave("anna")
    c.ends_with("owner", "bob")
    same(len(c.shop.members("neighbour")), 1)


def test_invited_people_stay_until_the_provider_removes_them(c):
    c.begin()
    for name in "outsider", "ann", "åsa":
        c.invite(name)
    c.run()
    c.reports(unmanaged=["ann", "outsider", "åsa"])
    c.join("outsider", "ann", "Åsa", groups=["Admins"])
    same({name: member.role for name, member in c.run().items()},
         {"owner": "owner", "outsider": "admin", "ann": "admin", "åsa": "admin"})
    c.leave("outsider", "ann", "Åsa")
    c.ends_with("owner")


def test_an_invited_leaver_stays_only_without_the_key(c):
    c.begin("ann")
    c.leave("ann")
    for _ in range(2):
        login = c.invite("ann", "guest")
        c.ends_with("owner")
    c.shop.sql("UPDATE rollcall_links SET user_key = '' WHERE login = %s", login)
    c.invite("ann", "guest")
    c.run()
    c.reports(unmanaged=["ann"])


def test_a_second_login_leaves_or_is_named(c):
    c.begin("ann", "bob", "cem")
    for name in "ann", "bob", "cem":
        c.rename(name, f"out-{name}")
        c.invite(f"out-{name}")
    c.run()
    c.rename("out-cem", "out-again")
    c.leave("out-ann", "out-again")
    c.delete("out-bob")
    c.ends_with("owner", "out-cem")
    c.reports(unmanaged=["out-cem"])


def test_changes_by_hand_last(c):
    c.shop.expel(c.org, c.begin("ann", "bob")["ann"].login)
    c.invite("bob", "admin")
    c.idp.set_groups(c.people["ann"], ["Admins"])
    for _ in range(2):
        same(c.ends_with("owner", "bob")["bob"].role, "admin")
        c.reports(waiting=["ann"])
    c.invite("ann")
    same(c.run()["ann"].role, "admin")


def test_emails_may_change_in_the_rehearsal(c):
    liz, pat, tess, mia = (c.invite(name) for name in ("liz", "info", "tq1", "Mia"))
    c.connect()
    c.run()
    c.shop.set_email(liz, c.email("beth"))
    c.shop.set_email(pat, c.email("pat"))
    c.run()
    c.join("beth", "info", "pat", "mia")
    c.idp._request("POST", "Users", {"userName": c.email("tq1"), "externalId": "tess",
                                     "emails": [{"value": c.email("tess")}]})
    c.run()
    c.go_live()
    logins = {name.lower(): member.login for name, member in c.run().items()}
    same(logins, {"beth": liz, "pat": pat, "tq1": tess, "mia": mia, "info": c.login("info")})


def test_a_rename_to_a_taken_email_is_named(c):
    before = c.begin("ann")
    c.shop.sign_up(c.email("taken"))
    c.rename("ann", "taken")
    c.run()
    same([c.run(), c.status["differing"]], [before, {before["ann"].login: c.email("taken")}])


def test_people_return_after_their_logins_were_deleted(c):
    before = c.begin("ann", "bob")
    c.leave("owner", "ann", "bob")
    c.ends_with()
    c.shop.delete_login(before["ann"].login)
    c.shop.delete_login(before["bob"].login)
    c.shop.sql("DELETE FROM rollcall_links WHERE login = %s", before["bob"].login)
    c.come_back("owner", "ann", "bob")
    c.run()
    same(c.ends_with("owner", "ann", "bob")["owner"], [before["owner"].login, "member"])
    c.reports()
    c.leave("ann")
    c.ends_with("owner", "bob")


def test_another_link_and_a_second_rehearsal_change_nobody(c):
    c.begin("ann", "bob")
    c.invite("gil")
    before = c.members()
    c.jobs[0].call("connect", c.org, provider="okta")
    api("PATCH", c.root, {"live": False})
    same(c.run(), before)
    c.go_live()
    same(c.run(), before)
    c.leave("ann")
    c.ends_with("owner", "bob", "gil")


def test_a_new_provider_takes_over_the_logins(c):
    leaver = c.begin("ann", "bob", "cem", "liz")["cem"].login
    c.delete("cem")
    c.invite("ann", "admin")
    before = c.run()
    api("POST", f"{c.root}/release-keys")
    same(c.run(), before)
    c.shop.sql("UPDATE rollcall_links SET user_key = '' WHERE customer = %s", c.org)
    api("PATCH", c.root, {"provider": "okta"})
    c.use("okta")
    c.shop.set_email(before["liz"].login, c.email("beth"))
    c.join("ann", "beth")
    c.join("tia", key=c.people["cem"].key)
    c.run()
    c.go_live()
    after = c.ends_with("owner", "ann", "beth", "tia")
    same([after["ann"].login, after["beth"]], [before["ann"].login, before["liz"]])
    assert after["tia"].login != leaver


def test_a_customer_gives_up_and_begins_again(c):
    before = c.begin("ann", "bob")
    c.jobs[0].call("disconnect", c.org)
    c.leave("owner", "ann", "bob")
    with raises(Refused, "directory"):
        c.connect()
    same([c.run(), c.status["state"]], [before, "off"])
    server.delete(c.org)
    c.connect()
    same([c.run(), c.unassigned()], [before, ["ann", "bob"]])
    c.join("bob")
    c.go_live()
    same(c.ends_with("owner", "bob")["bob"], before["bob"])
