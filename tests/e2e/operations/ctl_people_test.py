"""rollcallctl with directories that match by key: settings, import, load and a new provider."""
import os
import pty
import re
import subprocess
from pathlib import Path

import pytest

from scim import Directory, refs, same
from vendor import account, ask, bearer, configure, entry, map_group, now, shown, told, unclaimed
from webhooks import name_of

pytestmark = pytest.mark.slow

ANN, BOB = "ann@x.example", "bob@x.example"
SETTINGS = "match", "leavers_lose_groups", "live"
CTL = [os.environ["ROLLCALL_BIN"] + "/rollcallctl", "--socket", os.environ["N"] + "/raft.sock"]


@pytest.fixture(autouse=True)
def in_cluster(cluster: Path) -> None:
    os.chdir(cluster)


def _ctl(words, code=0, stdin=subprocess.DEVNULL):
    done = subprocess.run(CTL + words.split(), stdin=stdin, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT)
    assert done.returncode == code, f"{words}: exit code {done.returncode}\n{done.stdout}"
    return done.stdout


def _import(d, text, code=0, options=""):
    """Returns the output, and the file of refused lines."""
    Path(name_of(d) + ".csv").write_text(text)
    said = _ctl(f"import {name_of(d)}.csv --directory {name_of(d)} {options}", code)
    return said + "".join(file.read_text() for file in Path().glob(name_of(d) + ".csv.refused"))


def test_settings_are_given_and_listed():
    def listed():
        return re.search(r"directory=acme .*quota_bytes=\d+ ?(.*)", _ctl("directory list"))[1]

    _ctl("directory add acme --match externalId --rehearse --leavers-lose-groups")
    same(listed(), "match=externalId unclaimed_users=0 leavers_lose_groups=yes live=no")
    _ctl("directory set acme --match userName")
    same(listed(), "leavers_lose_groups=yes live=no")
    _ctl("directory set acme --leavers-keep-groups")
    _ctl("directory go-live acme")
    same(listed(), "")
    assert "live already" in _ctl("directory go-live acme")
    _ctl("directory set acme --rehearse")
    same(listed(), "live=no")
    assert "userName|externalId" in _ctl("directory set acme --match email", 2)
    _ctl("directory set acme --leavers-keep-groups --leavers-lose-groups", 2)
    _ctl("directory freeze acme")
    for verb in "go-live", "release-keys", "set --rehearse":
        assert "no such directory" in _ctl(f"directory {verb} none", 1)
        assert "directory thaw" in _ctl(f"directory {verb} acme", 1)


def test_a_terminal_is_asked_first(d):
    configure(d, match="externalId", live=False)
    ann, bob = account(d, ANN), d.user(BOB, externalId="b")
    keyboard, terminal = pty.openpty()
    for verb, before, after in ("go-live", [ann], []), ("release-keys", [], [bob]):
        for typed, code, left in ("no", 1, before), (name_of(d), 0, after):
            os.write(keyboard, typed.encode() + b"\n")
            _ctl(f"directory {verb} {name_of(d)}", code, terminal)
            same(unclaimed(d), left)
    os.write(keyboard, b"no\n")
    assert "call `disconnect`" in _ctl(f"directory remove {name_of(d)}", 1, terminal)


def test_going_live_deactivates_nobody_who_was_added_during_the_question(d):
    configure(d, live=False)
    ann = account(d, ANN)
    keyboard, terminal = pty.openpty()
    with subprocess.Popen(CTL + ["directory", "go-live", name_of(d)], stdin=terminal, text=True,
                          stderr=subprocess.PIPE) as ctl:
        assert any("deactivates" in line for line in ctl.stderr)
        bob = account(d, BOB)
        os.write(keyboard, name_of(d).encode() + b"\n")
        assert "added or changed meanwhile" in ctl.stderr.read()
    same([ctl.returncode, unclaimed(d)], [1, [ann, bob]])


def test_a_provider_claims_what_was_imported(d):
    configure(d, match="externalId")
    _import(d, f"username,email,groups\nann,{ANN},Admins\nbob,{BOB},Admins\n")
    map_group(d, "g1", "admin")
    ann, bob = (entry(d, email=email)[0] for email in (ANN, BOB))
    same(d.user("e1041@x.example", externalId="a", emails=refs(ANN)), ann)
    same(d.group(ann, name="Admins", externalId="g"), "g1")
    same([entry(d, email=ANN), entry(d, email=BOB)], [[ann, True, ["admin"]], [bob, True, []]])


def test_import_explains_a_repeated_key(d):
    text = f"email,externalId\n{ANN},a\n{BOB},b\ncy@x.example,c\ndee@x.example,c\ne@x.example,C\n"
    ann, bob = d.user("ann", externalId="a"), d.user("bob", externalId="b", active=False)
    configure(d, match="userName")
    _import(d, text, 0, "--dry-run")
    configure(d, match="externalId")
    same(re.findall("externalId: (.*?) has it", _import(d, text, 3, "--dry-run")),
         ["user " + ann, "user " + bob, "line 4"])
    same(re.findall("externalId: user (.*?) has it", _import(d, text, 3)),
         [ann, bob, entry(d, externalId="c")[0]])
    same(shown(d, "users", "active_users"), [4, 3])


def test_import_renames_no_leaver(d):
    configure(d, match="externalId")
    for name in "ann", "bob":
        d.user(name, externalId=name, active=False)
    for options in "--dry-run", "":
        said = _import(d, f"username,email,externalId\nann,{ANN},new\nbob,{BOB},\n", 3, options)
        same(re.findall("userName: (.*?) has it", said), ["user 1", "user 2"])


def test_a_load_keeps_the_settings_and_a_rehearsal():
    def reload():
        for words in ("backup moved.backup --directory moved", "directory remove moved",
                      "directory load moved moved.backup"):
            _ctl(words)

    d = Directory("moved", match="externalId", leavers_lose_groups=True, live=False)
    ann, bob = d.user(ANN, externalId="a"), account(d, BOB)
    map_group(d, d.group(ann), "admin")
    reload()
    same([shown(d, *SETTINGS), unclaimed(d)], [["externalId", True, False], [bob]])
    same(entry(d, id=ann), [ann, True, None])
    assert "deactivated=1 " in _ctl("directory go-live moved")
    late = account(d, "late@x.example")
    for live in True, False:
        configure(d, live=live)
        reload()
        same([shown(d, "live"), unclaimed(d)], [[live], [late]])
        same(entry(d, id=ann), [ann, True, ["admin"]])


def test_checks_sign_ins_survives_a_load_and_decides_whether_going_live_warns():
    for name, checks in ("checked", True), ("unchecked", False):
        d = Directory(name, match="externalId", live=False, checks_sign_ins=checks)
        _ctl(f"backup {name}.backup --directory {name}")
        _ctl(f"directory remove {name}")
        _ctl(f"directory load {name} {name}.backup")
        same(shown(d, "checks_sign_ins"), [checks])
        same("checks_sign_ins=no" in _ctl("directory list"), not checks)
        same("no sign-in" in _ctl(f"directory go-live {name}"), checks)


def test_a_load_names_the_roles_that_a_rehearsal_needs():
    d = Directory("prepared", live=False)
    map_group(d, d.group(), "rare")
    _ctl("backup prepared.backup")
    _ctl("directory remove prepared")
    ask(204, "DELETE", "/roles/rare")
    assert "load_lacks_role role=rare" in _ctl("directory load prepared prepared.backup", 1)


def test_a_new_provider_claims_the_released(d):
    configure(d, match="externalId")
    ann, bob = d.user(ANN, externalId="1"), d.user(BOB, externalId="2", active=False)
    admins = map_group(d, d.group(ann, bob, name="Admins", externalId="g"), "admin")
    twins = [d.group(name="Sales", externalId=key) for key in "ab"]
    since, release = now(d), f"directory release-keys {name_of(d)}"
    configure(d, quota_bytes=1)
    said = _ctl(release, 3)
    configure(d, quota_bytes=None)
    same(re.findall(r"id=(g\d+) name=Sales", said), twins)
    assert "users=2 groups=1 kept=2" in said, said
    same(told(d, since)[0], ("directory.live", False))
    same([unclaimed(d), entry(d, id=ann)], [[ann], [ann, True, ["admin"]]])
    d.shows(bob, externalId=None, active=False)
    d.patch(twins[0], ("replace", "displayName", "Sales East"))
    assert re.search("users=0 groups=2 kept=0.*go-live", _ctl(release))
    same([d.user(ANN, externalId="2"), d.group(ann, name="Admins", externalId="h")], [ann, admins])
    assert "deactivated=0 " in _ctl(f"directory go-live {name_of(d)}")
    same(entry(d, externalId="2"), [ann, True, ["admin"]])


def test_marks_and_waiting_mappings_are_loaded_and_a_release_confirms_nobody():
    d = Directory("marked", match="externalId")
    d.group(name="Old")
    assert "source_connected" not in _ctl("directory release-keys marked")
    ann = d.user(ANN, externalId="1")
    for key, role in ("a", "admin"), ("b", "admin"), ("c", "passing"):
        d.delete(map_group(d, d.group(externalId=key), role))
    _ctl("backup marked.backup --directory marked")
    _ctl("directory remove marked")
    ask(204, "DELETE", "/roles/passing")
    _ctl("directory load marked marked.backup")
    same(d.read("/Groups")["totalResults"], 0)
    d.group(ann, externalId="a")
    same(entry(d, id=ann), [ann, True, ["admin"]])
    same([one["externalId"] for one in ask(200, "GET", d.root + "/mappings?waiting=true")], ["b"])
    ask(201, "POST", d.root + "/source/runs", {"type": "ldap"}, d.bearer)
    assert "source_connected type=ldap" in _ctl("directory release-keys marked")
    same(ask(200, "GET", d.root + "/mappings?waiting=true"), [])
    same(len(ask(200, "GET", d.root + "/users?confirmed=false")), 1)


def test_an_interrupted_release_is_repeated(d):
    configure(d, match="userName")
    _import(d, "email,externalId\n" + "".join(f"{n}{ANN},k{n}\n" for n in range(5000)))
    release = f"directory release-keys {name_of(d)}"
    with subprocess.Popen(CTL + release.split(), stdin=subprocess.DEVNULL) as first:
        while shown(d, "unclaimed_users") == [0] and first.poll() is None:
            pass
        first.kill()
    assert "--match externalId" in _ctl(release)
    same(shown(d, "unclaimed_users", "live"), [5000, False])


def test_a_release_names_the_tokens_that_can_write_or_revokes_them(d):
    other, release = Directory("bystander"), f"directory release-keys {name_of(d)}"
    reader = bearer(d, "read")
    same(re.findall(r"token_kept id=\d+ name=(\S+)", _ctl(release)), ["idp"])
    d.user(ANN, externalId="1")
    said = _ctl(release + " --revoke-tokens")
    assert "users=1 " in said and "token_kept" not in said, said
    d.send(401, "POST", "/Users", {"userName": ANN, "externalId": "1"})
    ask(200, "GET", d.root + "/users", None, reader)
    other.user()
