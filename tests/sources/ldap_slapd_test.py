"""The LDAP source against slapd."""
import socket
import ssl
import subprocess
import threading
from contextlib import contextmanager, suppress
from glob import glob
from itertools import count
from select import select

import pytest

from ldap_customer import FAILED, HELD, REFUSED, USAGE
from ldap_servers import PASSWORD, SUFFIX, call, certify
from scim import ENTERPRISE
from waiting import wait_until


@pytest.mark.slow
def test_people_keep_their_ids_through_changes(c, s):
    ann = s.user("ann", givenName="Änn", title="Clerk", departmentNumber="Sales", mobile="+1 555")
    bob, cat, dan, _ = s.users(["bob", "cat", "dan", "eve"])
    c.run("--dry-run", says="ann")
    assert not c.active()
    c.run()
    user = c.resource("Users", ann)
    assert (user["name"]["givenName"], user["title"]) == ("Änn", "Clerk")
    assert user["emails"][0]["value"] == "ann@corp.test"
    assert "Sales" in str(user) and "+1 555" not in str(user)
    c.changes_nothing(url=s.plain_url, base=s.base.upper().replace(",", ", "),
                      user_filter="(!(title=Guest))")
    ann = s.move(ann, "cn=Anne", s.unit("Moved"))
    s.change(ann, uid="anne")
    s.delete(bob)
    s.move(cat, "cn=cat", SUFFIX)
    s.change(dan, title="Guest")
    c.run(user_filter="!(title=Guest)")
    assert c.active() == {"anne", "eve"} and c.resource("Users", ann)["id"] == user["id"]


@pytest.mark.slow
def test_undeclared_attributes_are_left_alone(c, s):
    ann = s.user("ann", employeeNumber="E1", manager=s.user("bob"))
    c.run()
    user = c.resource("Users", ann)
    assert ENTERPRISE not in user
    mine = {"employeeNumber": "mine", "manager": {"value": "9"}}
    c.world.api("PUT", f"{c.path}/scim/v2/Users/{user['id']}", user | {ENTERPRISE: mine})
    s.change(ann, departmentNumber="Sales")
    c.run()
    assert c.resource("Users", ann)[ENTERPRISE] == mine | {"department": "Sales"}
    c.changes_nothing()


@pytest.mark.slow
def test_values_that_rules_cannot_see_are_counted(c, s):
    s.user("ann", departmentNumber="IT", title="Dean")
    s.disable(s.user("old", departmentNumber=["IT", "Physics"]))
    assert "several values" not in c.run()
    s.user("bob", departmentNumber=["IT", "Physics"], title=["Dean", "Professor"])
    s.user("cat", departmentNumber=["Physics", "IT"])
    c.run("--dry-run", says='several values of title: 1, such as user "bob"')
    c.run(says="several values of departmentNumber: 2,")


@pytest.mark.slow
def test_a_hidden_group_of_the_filter_holds_no_leaver(c, s):
    s.maintain_member_of()
    people = s.users(["ann", "bob"])
    app = s.group("app", people)
    s.group("staff", people)
    s.restart(more="overlay memberof", deny=[f'dn="{app}"'])
    c.run(user_filter=f"(memberOf={app})")
    s.change(app, "delete", member=people[1])
    c.run(user_filter=f"(memberOf={app})")
    assert c.active() == {"ann"}


@pytest.mark.slow
def test_locked_and_expired_users_are_inactive(c, s):
    past, future = "20200101000000Z", "29990101000000Z"
    locked = s.user("locked", pwdAccountLockedTime="000001010000Z")
    s.user("dated", pwdAccountLockedTime=past)
    s.user("expired", shadowExpire=18000)
    s.user("ended", pwdEndTime="202001010000+0100")
    s.user("later", shadowExpire=99999, pwdEndTime=future)
    s.user("never", shadowExpire=-1)
    for name, failed in ("guessed", "20200101000000.25Z"), ("mistyped", "20191231000000.25Z"):
        s.tool("ldapmodify", "-e", "relax", input=f"dn: {s.user(name, pwdAccountLockedTime=past)}"
               f"\nchangetype: modify\nadd: pwdFailureTime\npwdFailureTime: {failed}\n")
    s.restart(more="attributetype ( 2.999.1 NAME 'nsAccountLock' SUP name )")
    s.user("barred", objectClass=["inetOrgPerson", "extensibleObject"], nsAccountLock="TRUE")
    c.run()
    assert c.active() == {"later", "never", "guessed"}
    s.enable(locked)
    c.run()
    assert "locked" in c.active()
    s.delete(f"cn=barred,{s.base}")


@pytest.mark.slow
def test_every_kind_of_membership_arrives(c, s):
    ann, bob = s.users(["ann", "bob"])
    s.user("comma", rdn="cn=Ü\\, (x)")
    s.user("both", rdn="cn=B+uid=both")
    s.user("weiss")
    s.user("unix", objectClass=["inetOrgPerson", "posixAccount"], uidNumber=1, gidNumber=7,
           homeDirectory="/")
    inner = s.group("inner", [ann.upper(), *(f"{rdn}, {s.base}" for rdn in (
        "CN=ü\\2c  (X)", "uid=both+cn=b", "cn=weiß", "cn=outer", "cn=nobody,ou=Gone"))])
    outer, twin = s.group("outer", [inner]), s.group("inner", [bob, ""], s.unit("Other"))
    posix = s.add(f"cn=p,{s.base}", objectClass="posixGroup", gidNumber=7, memberUid=["ann", "x"])
    unique = s.add(f"cn=u,{s.base}", objectClass="groupOfUniqueNames",
                   uniqueMember=[ann, bob + "#'01'B"])
    c.run()
    assert [c.members(group) for group in (inner, outer, twin, posix, unique)] == [
        {"ann", "comma", "both", "outer"}, {"inner"}, {"bob"}, {"ann", "unix"}, {"ann", "bob"}]
    s.change(inner, "delete", member=[ann, outer])
    s.change(posix, memberUid=[])
    s.delete(bob)  # He stays in his groups, since no overlay removes him.
    s.delete(unique)
    c.run()
    assert [c.members(inner), c.members(posix)] == [{"comma", "both"}, {"unix"}]
    assert "bob" not in c.active() and len(c.resources("Groups")) == 4


@pytest.mark.slow
def test_pages_are_finished_and_referrals_passed_over(c, s):
    s.users(f"u{i}" for i in range(25))
    s.add(f"ou=Far,{s.base}", objectClass=["referral", "extensibleObject"],
          ref=f"{s.plain_url}/{SUFFIX}")
    s.restart(limits="size=10 size.pr=10 size.prtotal=unlimited", log="stats")
    c.run()
    assert len(c.active()) == 25 and f'base="{SUFFIX}"' not in (s.folder / "output").read_text()
    s.restart(limits="size=24")
    c.changes_nothing(FAILED, "size.prtotal=unlimited")


@pytest.mark.slow
def test_a_hidden_attribute_changes_nobody(c, s):
    ann, bob, _ = s.users(["ann", "bob", "cat"])
    s.user("old", shadowExpire=1)
    c.run()
    s.disable(bob)
    s.group("staff", [ann, bob])
    s.add(f"cn=p,{s.base}", objectClass="posixGroup", gidNumber=7, memberUid="ann")
    c.run()
    for name in "member", "memberUid", "pwdAccountLockedTime", "shadowExpire", "uid", "entryUUID":
        s.restart(deny=[f"attrs={name}"])
        c.changes_nothing(FAILED, f"may not read {name} of")
    s.restart()
    c.changes_nothing(user_filter="(sn=*)")
    for rule, code, says in [
            (f'attrs=member val="{ann}" by * none', FAILED, "member of cn=staff"),
            (f'attrs=member val="{ann}" by * search', FAILED, "member of cn=staff"),
            (f'dn="{bob}" attrs=pwdAccountLockedTime by * search', REFUSED, "Time of cn=bob"),
            (f'dn="{ann}" attrs=uid by * none', REFUSED, "uid of cn=ann"),
            (f'dn="{ann}" attrs=sn by * none', FAILED, "matches --user-filter"),
            (f'dn="{ann}" attrs=objectClass by * none', FAILED, "cn=ann")]:
        s.restart(more=f"access to {rule}")
        c.changes_nothing(code, says, user_filter="(sn=*)")


@pytest.mark.slow
def test_a_hidden_key_concerns_only_its_entry(c, s):
    ann, bob, _ = s.users(["ann", "bob", "cat"])
    c.run()
    s.delete(bob)
    with s.hiding(ann, "entryUUID"):
        c.run(code=REFUSED, says="entryUUID of cn=ann")
        assert c.active() == {"ann", "cat"}
        s.disable(ann)
        c.run(code=REFUSED)
        assert c.active() == {"cat"}


@pytest.mark.slow
def test_wrong_passwords_deactivate_nobody_whose_failures_are_hidden(c, s):
    policy = s.add(f"cn=policy,{s.base}", objectClass=["device", "pwdPolicy"],
                   pwdAttribute="userPassword", pwdLockout="TRUE", pwdMaxFailure=1)
    ann = s.user("ann", userPassword=PASSWORD, pwdPolicySubentry=policy)
    bob, _ = s.users(["bob", "cat"])
    c.run()
    c.run(code=FAILED, says="password", bind_dn=ann, password_file=c.token_file)
    assert s.get(ann, "pwdAccountLockedTime")
    s.disable(bob)
    s.restart(deny=["attrs=pwdFailureTime"])
    c.run(code=REFUSED, says="pwdFailureTime of cn=ann")
    c.run(code=FAILED, base=f"ou=typo,{s.base}")
    assert c.active() == {"ann", "cat"}


@pytest.mark.slow
def test_a_list_that_is_cut_short_still_deactivates(c, s):
    people = s.users(f"u{i}" for i in range(8))
    c.run()
    s.disable(people[0])
    c.run()
    s.enable(people[0])
    for dn in people[1:7]:
        s.change(dn, pwdAccountLockedTime="20200101000000Z")
    s.restart(limits="size=3")
    c.run(code=FAILED, says="size limit")
    assert c.active() == {"u7"}


@pytest.mark.slow
def test_a_hidden_container_is_approved_once(c, s):
    services = s.unit("Services")
    s.user("robot", services)
    ann, bob, cat, dan = s.users(["ann", "bob", "cat", "dan"])
    admins = s.group("admins", [cat, dan])
    s.restart(deny=[f"dn.children={services}"])
    c.run(says="below ou=Services")
    s.delete(ann)
    s.change(admins, "delete", member=cat)
    c.run(code=HELD, says="below ou=Services")
    assert "ann" in c.active() and c.members(admins) == {"dan"}
    c.approve()
    c.changes_nothing()
    s.delete(bob)
    c.run()
    assert c.active() == {"cat", "dan"}
    s.restart()
    c.run()
    s.restart(deny=[f"dn.children={services}"])
    c.changes_nothing(HELD, "below ou=Services")


@pytest.mark.slow
def test_dynamic_groups_arrive_with_and_without_the_overlay(c, s):
    ann, bob, _ = (s.user(name, title="Clerk") for name in ("ann", "bob", "cat"))
    s.user("dan", s.unit("Deep"), title="Clerk")
    clerks = s.add(f"cn=clerks,{s.base}", objectClass="groupOfURLs",
                   memberURL=f"ldap:///{s.base}??one?(title=Clerk)")
    parent, left = s.group("parent", [clerks]), {"ann", "bob", "cat"}
    overlay = "overlay dynlist\ndynlist-attrset groupOfURLs memberURL member"
    for dn, more in (ann, overlay), (bob, ""):
        s.restart(more=more)
        c.run()
        assert c.members(clerks) == left and c.members(parent) == {"clerks"}
        s.change(dn, title="Guest")
        left.remove(dn[3:6])
        c.run()
        assert c.members(clerks) == left
        for name in "title", "memberURL":
            s.restart(more=more, deny=[f"attrs={name}"])
            c.run(code=FAILED if name == "title" or not more else 0)
            assert c.members(clerks) == left


@pytest.mark.slow
def test_an_unreadable_group_keeps_those_whom_it_selects(c, s):
    more = "overlay dynlist\ndynlist-attrset groupOfURLs memberURL member+memberOf@groupOfNames"
    ann, bob, cat = s.users(["ann", "bob", "cat"])
    east, west = s.group("east", [ann]), s.group("west", [bob, cat])
    scope = dict(user_filter=f"(|(memberOf={east})(memberOf={west}))")
    s.restart(more=more)
    c.run(**scope)
    s.change(west, "delete", member=bob)
    s.restart(more=more, deny=[f'dn="{east}" attrs=member'])
    c.run(code=FAILED, says="member of cn=east", **scope)
    assert c.active() == {"ann", "cat"}
    s.move(east, "cn=renamed")
    c.run(code=HELD, says="--user-filter", **scope)
    c.run(code=HELD, **scope)
    assert c.active() == {"ann", "cat"}


@pytest.mark.slow
def test_a_hidden_subtree_holds_even_one_removal(c, s):
    s.restart(more="overlay memberof")
    branch, loners, teams, plant = map(s.unit, ["Branch", "Loners", "Teams", "Plant"])
    s.group("staff", [s.user("ann", branch), s.user("eve", plant, "employeeNumber=7", cn="Eve")])
    s.user("bob", loners)
    s.group("team", s.users(["cat", "dan"]), teams)
    c.run()
    for hidden, says in [(f"dn.children={loners}", "below ou=Loners"),
                         (f"dn.subtree={plant}", "employeeNumber=7,"),
                         (f"dn.subtree={teams}", "cn=team,"), (f"dn.subtree={branch}", "cn=ann,")]:
        s.restart(deny=[hidden])
        c.changes_nothing(HELD, says)
    c.approve()
    assert c.active() == {"bob", "cat", "dan", "eve"}


@pytest.mark.slow
def test_wrong_settings_are_named(c, s):
    s.user("ann")
    c.changes_nothing(FAILED, "filter", user_filter="(uid=nobody)")
    c.run()
    for says, flags in [("password", dict(password_file=c.token_file)),
                        ("--bind-dn", dict(bind_dn="reader")),
                        (f"holds {SUFFIX}", dict(base="dc=corp,dc=text")),
                        ("--base", dict(base="corp.test")),
                        ("--user-filter is not", dict(user_filter="(uid=a))(")),
                        ("--group-filter is not", dict(group_filter="staff")),
                        ("no attribute objectClas.", dict(user_filter="(objectClas=person)")),
                        ("389 for ldap://", dict(url=s.plain_url.replace("ldap", "ldaps")))]:
        c.changes_nothing(FAILED, says, **flags)
    c.changes_nothing(HELD, user_filter="(uid=nobody)")
    c.run(code=USAGE, says="--base", base=None)
    c.run(code=USAGE, says="one server", url=f"{s.url} {s.plain_url}")
    s.stop()
    c.run(code=FAILED, says="Connection refused")


@pytest.mark.slow
def test_the_password_goes_only_over_verified_tls(c, s):
    s.user("ann")
    (s.folder / "ldap.conf").write_text(f"TLS_REQCERT never\nTLS_CACERT {s.ca}\n")
    lax = dict(LDAPTLS_REQCERT="never", LDAPTLS_CACERT=s.ca, LDAPCONF=s.folder / "ldap.conf")

    def refused(says, tls=True, **flags):
        s.restart(log="stats", tls=tls)
        for url in [s.plain_url] + [s.url] * tls:
            c.changes_nothing(FAILED, says, url=url, env=lax, **flags)
        log = (s.folder / "output").read_text()
        assert "ACCEPT" in log and " BIND" not in log

    refused("StartTLS failed", tls=False)
    refused("issued by CN=ca, is not trusted", ca=None)
    refused("not trusted", ca=certify(s.folder, "other"))
    faketime, = glob("/usr/lib/*/faketime/libfaketime.so.1")
    s.certify(wrapper=["env", f"LD_PRELOAD={faketime}", "FAKETIME=-60d"])
    refused("has expired")
    s.certify("DNS:localhost")
    refused("host name 127.0.0.1, but for DNS:localhost")
    named = s.url.replace("127.0.0.1", "localhost")
    c.run(url=named, ca=None, env=dict(SSL_CERT_FILE=s.ca))
    s.certify()
    s.restart()
    c.changes_nothing(FAILED, "host name localhost", url=named)


@pytest.mark.slow
def test_files_may_come_from_any_editor(c, s):
    s.user("ann")
    texts = dict(password_file=f" \n{PASSWORD}\n \n", token_file=f" {c.token} \n\n",
                 ca=certify(s.folder, "other").read_text() + s.ca.read_text())
    for mark, encoding in ("\ufeff", "utf-8"), ("\ufeff", "utf-16-le"), ("", "utf-16-be"):
        for flag, text in texts.items():
            (s.folder / flag).write_bytes((mark + text.replace("\n", "\r\n")).encode(encoding))
        c.run(**{flag: s.folder / flag for flag in texts})
    file = s.folder / "saved"
    for form in ("x509", "-in"), ("crl2pkcs7", "-nocrl", "-certfile"):
        call("openssl", *form, s.ca, "-outform", "DER", "-out", file)
        c.run(ca=file)
    c.changes_nothing(FAILED, "holds no certificate", ca=s.folder / "ca.key")
    c.changes_nothing(FAILED, "No such file", password_file=PASSWORD)
    for content, says in [(b"", "is empty"), (b"\xff\xfe\r\0\n\0", "is empty"),
                          (b"a\nb", "several lines"), (PASSWORD.encode("cp1252"), "neither UTF-8"),
                          (PASSWORD.encode() + b" \r\n", "Blanks"), (b"u\xcc\x88", "accents")]:
        file.write_bytes(content)
        c.changes_nothing(FAILED, says, password_file=file)
    c.run(code=USAGE, says="--token-file", token_file=file)


@contextmanager
def serving(s, answer, tls=True):
    """Yields the address of a server that sends these bytes after a request, and then waits."""
    def serve():
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(s.folder / "server.pem", s.folder / "server.key")
        peer = listener.accept()[0]
        with suppress(OSError), context.wrap_socket(peer, True) if tls else peer as peer:
            peer.recv(9999)
            peer.sendall(answer)
            while peer.recv(9999):
                pass
    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        yield f"127.0.0.1:{listener.getsockname()[1]}"


@pytest.mark.slow
def test_the_scim_url_may_have_its_own_authority(c, s):
    call("openssl", "x509", "-in", s.ca, "-outform", "DER", "-out", s.folder / "ca.cer")
    for ca, says in (None, "certificate"), (s.folder / "ca.cer", "token"):
        with serving(s, b"HTTP/1.1 401 No\r\nContent-Length: 2\r\n\r\n{}") as address:
            c.run(code=FAILED, says=says, to=f"https://{address}/scim/v2", to_ca=ca)


@pytest.mark.slow
def test_a_broken_connection_removes_nobody(c, s):
    def relay(budget):
        with listener.accept()[0] as client, socket.create_connection(("127.0.0.1", s.port)) as to:
            while budget > 0:
                sender = select([client, to], [], [])[0][0]
                data = sender.recv(budget)
                (to if sender is client else client).sendall(data)
                budget -= len(data) or budget
    s.users(f"u{i}" for i in range(30))
    c.run()
    with socket.create_server(("127.0.0.1", 0)) as listener:
        url = f"ldap://127.0.0.1:{listener.getsockname()[1]}"
        for budget in 4000, 7000, 10000:
            threading.Thread(target=relay, args=[budget], daemon=True).start()
            c.changes_nothing(FAILED, "connection was lost", url=url)


@pytest.mark.slow
def test_a_connection_that_breaks_at_any_request_admits_no_excluded_person(c, s):
    def relay(writes):
        """Passes on so many writes of the connector, and returns True if it has cut off another."""
        with listener.accept()[0] as client, socket.create_connection(("127.0.0.1", s.port)) as to:
            with suppress(ConnectionError):
                while data := (sender := select([client, to], [], [])[0][0]).recv(65536):
                    if sender is client:
                        if writes == 0:
                            return True
                        writes -= 1
                    (to if sender is client else client).sendall(data)
        return False
    s.maintain_member_of()
    _, excluded = s.users(["ann", "bob"])
    barred = s.group("barred", [excluded])
    scope = dict(user_filter=f"(!(memberOf={barred}))")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(60)
        command = c.command(url=f"ldap://127.0.0.1:{listener.getsockname()[1]}", **scope)
        c.run(**scope)
        s.move(barred, "cn=renamed")
        for writes in count():
            with subprocess.Popen(command) as connector:
                was_cut = relay(writes)
            assert c.active() == {"ann"}, writes
            if not was_cut:
                break
    assert connector.returncode == REFUSED


@pytest.mark.slow
def test_old_names_in_member_of_admit_no_excluded_person(c, s):
    s.maintain_member_of()
    root = s.base
    groups, s.base = s.unit("Groups"), s.unit("Staff")
    _, never, leaver = s.users(["ann", "bob", "cy"])
    barred = s.group("barred", [never], groups)
    scope = dict(user_filter=f"(!(memberOf={barred}))")
    c.run(**scope)

    second = s.move(groups, "ou=Second", root)
    s.change(f"cn=barred,{second}", "add", member=leaver)
    s.user("dee")
    c.run(code=REFUSED, says="excludes both names", **scope)
    assert c.active() == {"ann"}
    third = s.move(second, "ou=Third", root)
    c.changes_nothing(REFUSED, third, **scope)

    s.move(third, "ou=Second", root)
    both = dict(user_filter=f"(!(|(memberOf={barred})(memberOf=cn=barred,{second})))")
    c.run(**both)
    assert c.active() == {"ann", "dee"}


@pytest.mark.slow
def test_a_failed_search_for_an_excluded_group_is_reported(c, s):
    s.maintain_member_of()
    groups, s.base = s.unit("Groups"), s.unit("Staff")
    _, never = s.users(["ann", "bob"])
    *_, barred = [s.group(f"g{i}", [never], groups) for i in range(9)]
    scope = dict(user_filter=f"(!(memberOf={barred}))")
    c.run(**scope)
    s.move(barred, "cn=renamed", groups)
    s.restart(more="overlay memberof", limits="size=6")
    c.changes_nothing(REFUSED, "size limit", **scope)


def test_a_silent_server_is_given_up(c, s):
    half, bound = b"\x30\x20\x02", bytes.fromhex("300c02010161070a010004000400")
    stages = [("ldap", half, False), ("ldaps", b"", False), ("ldaps", half, True),
              ("ldaps", bound + half, True)]
    for scheme, answer, tls in stages:
        with serving(s, answer, tls) as address:
            c.changes_nothing(FAILED, "within 1 s", url=f"{scheme}://{address}", timeout=1)


def test_a_service_outlives_a_failure_and_reads_on_request(c, s):
    s.user("ann")
    c.run()
    s.stop()
    with subprocess.Popen(c.command(every=3600)) as service:
        try:
            wait_until(lambda: c.get("/source")["state"] == "failing", "the failure")
            s.start()
            s.user("bob")
            c.world.api("POST", c.path + "/source/run", {})
            wait_until(lambda: "bob" in c.active(), "Bob")
        finally:
            service.terminate()
