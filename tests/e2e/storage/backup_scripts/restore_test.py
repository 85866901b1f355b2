"""`restore --from-remote` and `verify` of the container.

Each test begins with the stopped cluster `rollcall-2` and its two backups. Only the newer has Ann.
"""
import itertools
import os
import pty
import re
import select
import subprocess
import termios
from pathlib import Path

import pytest

from entry import BASE, ENTRY, KEY, LOG, PORT, RECIPIENT, SECRET, USER, Variables
from entry import execute, lose_volumes, make_root, refused, serving
from harness import STACK, shell
from scim import same
from waiting import wait_until
from web import CLOSE, bearer, send

TOKEN = "the-administrators-token"
NODE, FAR = STACK / "data/node", STACK / "far"
HOST = {
    "ROLLCALL_ADMIN_TOKEN": TOKEN,
    "ROLLCALL_CLUSTER": "rollcall-2",
    "ROLLCALL_BACKUP_REMOTE": "vault:/far",
    "ROLLCALL_BACKUP_RECIPIENTS": RECIPIENT + "\n",
    "RCLONE_CONFIG_VAULT_TYPE": "local",
}
UNREACHABLE = HOST | {"RCLONE_CONFIG_VAULT_TYPE": "broken"}
WRAPPED = HOST | {"PATH": "/backups:" + BASE["PATH"]}

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("namespaces"),
    pytest.mark.cluster(nodes=0),
    pytest.mark.usefixtures("cluster"),
]


def restore(*arguments: str, variables: Variables = HOST, key: str = KEY, code: int = 0) -> str:
    return execute(variables, "restore", "--from-remote", *arguments, text=key, code=code)


def data(folder: Path = NODE) -> dict[Path, bytes]:
    paths = [*folder.glob("wal/*"), *folder.glob("redis/**/*"), folder / "cluster",
             folder / "restore-report"]
    return {path.relative_to(folder): path.read_bytes() for path in paths if path.is_file()}


def declines(reason: str, *arguments: str, variables: Variables = HOST, key: str = KEY) -> str:
    before = data()
    said = restore(*arguments, variables=variables, key=key, code=1)
    assert reason in said and data() == before, said
    return said


def names() -> list[str]:
    body = send(PORT, "GET", "/users", headers=bearer(TOKEN) | CLOSE).body
    return re.findall(r'"name":\s*"(\w+)"', body.decode())


def add(name: str) -> None:
    same(send(PORT, "POST", "/users", {"name": name}, bearer(TOKEN) | CLOSE).status, 201)


def own_name() -> str:
    return (NODE / "cluster").read_text().strip()


def own_id() -> str:
    return (NODE / "wal/backup-serial").read_text().split("-")[1]


def predecessors() -> set[str]:
    return set(re.findall(r"predecessor=(\w{12})", (NODE / "wal/restored").read_text()))


def bring_back(*volumes: str) -> None:
    for volume in volumes:
        shell(f"find {volume} -mindepth 1 -delete && cp -a saved/{volume}/. {volume}")


def prepare_host() -> list[str]:
    """Returns the older and the newer backup. The first test takes them for all."""
    make_root()
    if not (STACK / "saved").exists():
        (STACK / "key").write_text(KEY)
        os.chown(FAR, USER, USER)
        with serving(HOST, until="backup: copied"):
            add("Ann")
            execute(HOST, "backup")
        shell("mkdir saved && cp -a data far backups saved")
    bring_back("data", "far", "backups")
    return sorted(str(path.relative_to(FAR)) for path in FAR.glob("*/*"))


def wrap(programs: str, lines: str) -> None:
    """With the variables WRAPPED, these lines run before each of the programs."""
    for program in programs.split():
        path = STACK / "backups" / program
        real = f'$(PATH={BASE["PATH"]} command -v {program})'
        path.write_text(f'#!/bin/sh\n{lines}\nexec {real} "$@"\n')
        path.chmod(0o755)


def test_lost_host() -> None:
    _, newer = prepare_host()
    first_id = own_id()
    left_set = HOST | {"ROLLCALL_RESTORE": "rollcall"}
    lose_volumes()
    log = refused(left_set)
    assert log.index("restore --from-remote") < log.index("ROLLCALL_RESTORE=")
    restore(variables=left_set)
    lose_volumes()  # The second loss comes before the first copy.
    said = restore(variables=left_set)
    with serving(left_set):
        same(names(), ["Ann"])
        same(send(PORT, "DELETE", "/users/1", headers=bearer(TOKEN) | CLOSE).status, 204)
        add("Dee")
        assert "verified" in execute(HOST, "verify", text=KEY)
    second, report = own_name(), (NODE / "restore-report").read_text()
    assert re.fullmatch(r"rollcall-2-[0-9a-f]{8}", second) and report in said
    for text in newer, "last_write", "\n4. ", f"vault:/far/rollcall-2/rollcall-{first_id}-*":
        assert text in report, report
    lose_volumes()
    # The files that the report names are gone, but the setting still names an even older cluster.
    shell("mv far/rollcall-2 far/rollcall")
    refused(left_set | {"ROLLCALL_RESTORE_KEY": KEY}, "rollcall-2 was in use")
    shell("mv far/rollcall far/rollcall-2")
    assert f"restored {second}/" in restore()

    bring_back("data")
    with serving(HOST, until="A restore has replaced this cluster"):
        assert second in execute(HOST, "verify", text=KEY, code=1)
    lose_volumes()
    assert f"was replaced by {second}" in declines("after it was replaced")
    restore(second)
    assert first_id in predecessors()
    with serving(HOST):
        same(names(), ["Dee"])


def test_package() -> None:
    """Root types `deploy/backup --verify`, without any variable of Rollcall."""
    prepare_host()
    shell("umask 022 && mkdir -p etc/rollcall && cp -a top/etc/{alternatives,passwd} etc")
    (STACK / "etc/rollcall/rollcall.conf").write_text(
        "ROLLCALL_DIR=/data/node/wal\nROLLCALL_SOCKET=/data/node/raft.sock\n"
        "ROLLCALL_BACKUP_DIR=/data/node/backups\n#ROLLCALL_BACKUP_COPY=false\n"
        "ROLLCALL_BACKUP_REMOTE=other:/far\nROLLCALL_BACKUP_REMOTE_ENCRYPTS=yes\n")
    shell("""umask 077 && echo 'RCLONE_CONFIG_OTHER_TYPE="local"' >etc/rollcall/backup-copy.env""")
    with serving({"ROLLCALL_ADMIN_TOKEN": TOKEN}):
        shell("mount --bind etc top/etc")
        assert "came back from other:/far" in execute({}, "/source/deploy/backup", "--verify")
        shell("umount top/etc")
    same(shell(f"find data far -mindepth 1 ! -uid {USER}"), "")


def test_same_host() -> None:
    older, newer = prepare_host()
    first_id = own_id()
    assert older in declines("the volume has data")
    restore(older)
    with serving(UNREACHABLE | {"ROLLCALL_ADMIN_TOKEN": ""}, until="backup: saved"):
        same(names(), [])
    assert "another cluster" not in LOG.read_text()
    second, second_id = own_name(), own_id()
    for name in second, "rollcall-2":
        assert "needs a new name" in execute({"ROLLCALL_CLUSTER": name}, "restore", "-", code=1)

    # The second cluster has copied nothing, and the next two never start.
    restore("rollcall-2")
    assert f"restored {second}/" in restore(second)
    shell(f"age -d -i key far/{newer} >backups/plain")
    execute({"ROLLCALL_CLUSTER": "named"}, "restore", "/backups/plain")
    assert predecessors() == {first_id, second_id}
    with serving(HOST | {"ROLLCALL_CLUSTER": "named"}, until="backup: copied"):
        same([names(), own_name()], [["Ann"], "named"])
    same(len(list(NODE.glob("backups/rollcall-*"))), 4)
    lose_volumes()
    assert "restored named/" in restore()


def test_trial() -> None:
    _, newer = prepare_host()
    first_id = own_id()
    declines("needs an empty volume", newer, "--trial")
    lose_volumes()
    declines("yes or no", variables=HOST | {"ROLLCALL_RESTORE_TRIAL": "true"})
    assert "delete the old" not in restore("--trial")
    with serving(HOST):
        add("Tom")
        execute(HOST, "backup")
        assert "is a trial" in execute(HOST, "verify", text=KEY, code=1)
    shell("diff -r saved/far far && test ! -e data/node/wal/uncopied")
    tried, tried_id = own_name(), own_id()
    restore(tried)
    assert predecessors() == {first_id, tried_id} and not (NODE / "wal/trial").exists()
    shell("rm -r data/node/wal data/node/.before-*")  # Only the trial's backups are left.
    assert f"restored {newer}" in restore()


def plant(name: str, digit: str, year: int, record: str = "") -> None:
    """Adds a cluster with one backup from this year."""
    series = f"{name}/rollcall-{digit * 12}-1"
    newer = max(FAR.glob("rollcall-2/*.age"))
    shell(f"install -D -m 644 {newer} 'far/{series}-00000001-{year}0101T000000Z.backup.age'")
    if record:
        (FAR / f"{series}.restored").write_text(f"\n{series}.restored {record}\n")
        (FAR / f"{series}.restored").chmod(0o644)


def test_succession() -> None:
    prepare_host()
    first_id = own_id()
    lose_volumes()
    plant("next", "b", 1999)
    plant("$(touch hit)\x1b[2J", "d", 1999)
    assert "hit" not in declines("2 clusters have no successor")
    plant("next", "b", 1999, f"29990101T000000Z {first_id}")
    declines("is damaged or cannot be read")
    plant("next", "b", 1999, f"19980101T000000Z {first_id} end")
    declines("after it was replaced")
    plant("next", "b", 1999, f"29990101T000000Z {first_id} end")
    plant("sibling", "c", 2001, f"29990101T000000Z {first_id} end")
    declines("2 clusters have no successor")
    shell("rm -r far/sibling")
    assert "restored next/" in restore()  # although its clock was behind
    lose_volumes()
    shell("rm far/next/*.age")
    declines("has no backup in vault:/far")
    assert "had been replaced by next" in restore("rollcall-2")


def test_damaged() -> None:
    older, newer = prepare_host()
    shell(f"truncate -s -1 data/node/backups/{Path(newer).name}")
    assert f"fetching {newer}" in restore("rollcall-2")
    shell(f"truncate -s -1 far/{newer}")
    assert older in declines(f"{newer} is damaged", "rollcall-2")


def test_local_backups() -> None:
    older, newer = prepare_host()
    shell(f"rm far/{newer} && truncate -s 100 data/node/wal/hardstate")
    assert newer in declines("cannot be listed", "rollcall-2", variables=UNREACHABLE)
    restore(newer, variables=UNREACHABLE)
    assert f"restored {newer}" in restore("rollcall-2")
    lose_volumes()
    wrap("rclone", '[ "$1" != lsf ] || exit 1')
    restore(older, variables=WRAPPED)


def test_mistyped_prefix() -> None:
    _, newer = prepare_host()
    first_id = own_id()
    lose_volumes()
    shell(f"chown {USER} backups")
    with serving(HOST | {"ROLLCALL_BACKUP_REMOTE": "vault:/backups"}, until="backup: copied"):
        empty_id = own_id()
    declines("several clusters have used the name", "rollcall-2")
    restore(newer)
    assert predecessors() == {first_id, empty_id}


def test_refusals() -> None:
    _, newer = prepare_host()
    declines("larger cluster", newer, variables=HOST | {"ROLLCALL_JOIN": f"127.0.0.1:{PORT}"})
    declines("peer certificates", newer, variables=HOST | {"ROLLCALL_PEER_TLS": "require"})
    for argument in "../x", "--trail", "a/b/c":
        declines("usage:", argument)
    declines("has no line AGE-SECRET-KEY-1", newer, key="")
    assert "--from-remote" in execute(HOST, "restore", newer, code=1)


def declines_file(reason: str, variables: Variables) -> None:
    before = data()
    said = execute(HOST | variables | {"ROLLCALL_CLUSTER": "new"}, "restore", "/backups/plain",
                   code=1)
    assert reason in said and "Nothing was changed" in said and data() == before, said
    assert not list(NODE.glob("tmp/*"))


def peer_settings(name: str) -> Variables:
    """Issues a certificate for node 1 of the cluster with this name."""
    folder = f"/backups/{name}"
    execute({}, "rollcallctl", "tls", "init", "--dir", folder, "--cluster", name)
    execute({}, "rollcallctl", "tls", "issue", "1", "--dir", folder)
    shell(f"chown -R {USER} .{folder}")
    return {"ROLLCALL_RAFT": f"127.0.0.1:{PORT + 1}", "ROLLCALL_PEER_TLS": "require",
            "ROLLCALL_PEER_CA": f"{folder}/node-1/ca.crt",
            "ROLLCALL_PEER_CERT": f"{folder}/node-1/node.crt",
            "ROLLCALL_PEER_KEY": f"{folder}/node-1/node.key"}


def test_unusable_settings() -> None:
    _, newer = prepare_host()
    shell(f"age -d -i key far/{newer} >backups/plain")
    for name, value, reason in (
        ("BRAMD", "x", "ROLLCALL_BRAMD"),
        ("BRAND", "x" * 999, "ROLLCALL_BRAND"),
        ("ADMIN_TOKEN", "short", "a token has"),
        ("HTTP", "192.0.2.1:8080", "ROLLCALL_HTTP"),
        ("HTTPS", f"127.0.0.1:{PORT + 1}", "certificate.pem"),
        ("RAFT", f"127.0.0.1:{PORT}", "a port of its own"),
        ("LOG_BYTES", "many", "ROLLCALL_LOG_BYTES"),
    ):
        declines_file(reason, {f"ROLLCALL_{name}": value})
    declines("ROLLCALL_BRAMD", newer, variables=HOST | {"ROLLCALL_BRAMD": "x"})
    declines("a token has", newer, variables=HOST | {"ROLLCALL_ADMIN_TOKEN": "short"})
    declines_file("open-access", {"ROLLCALL_OPEN_ACCESS": "yes", "ROLLCALL_ADMIN_TOKEN": ""})
    declines_file("rollcall-2", peer_settings("rollcall-2"))
    peers = peer_settings("new") | {"ROLLCALL_CLUSTER": "new"}
    members = {"ROLLCALL_MEMBERS": f"1=127.0.0.1:{PORT + 1},2=127.0.0.1:{PORT + 2}"}
    declines_file("ROLLCALL_JOIN", peers | {"ROLLCALL_JOIN": f"127.0.0.1:{PORT + 2}"})
    declines_file("cannot listen for peers", peers | {"ROLLCALL_RAFT": "192.0.2.1:7000"})
    declines_file("runs on one node", peers | members | {"ROLLCALL_RESTORE_TRIAL": "yes"})
    shell("chown 0 backups/new/node-1/node.key")
    declines_file("may not read", peers)

    # A start takes an open key, and settings that break only backups, so a restore does too.
    shell("chmod 644 backups/new/node-1/node.key")
    usable = HOST | peers | {"ROLLCALL_BACKUP_RECIPIENTS": "mistyped"}
    execute(usable | members, "restore", "/backups/plain")
    with serving(usable):
        same(names(), ["Ann"])


def test_other_redis() -> None:
    _, newer = prepare_host()
    shell(f"age -d -i key far/{newer} >backups/plain && install -m 644 /dev/null backups/password")
    password = STACK / "backups/password"
    password.write_text("wrong")
    settings = HOST | {"ROLLCALL_REDIS": f"127.0.0.1:{PORT + 3}",
                       "ROLLCALL_REDIS_PASSWORD_FILE": "/backups/password"}
    declines_file("Connection refused", settings)
    redis = subprocess.Popen(["redis-server", "--bind", "127.0.0.1", "--port", str(PORT + 3),
                              "--requirepass", "two words", "--appendonly", "yes",
                              "--appendfsync", "always"],
                             cwd=STACK, stdout=subprocess.DEVNULL)
    wait_until(lambda: "NOAUTH" in shell(f"redis-cli -p {PORT + 3} ping 2>&1 || true"))
    declines_file("WRONGPASS", settings)
    password.write_bytes("\ufefftwo words\r\n".encode())
    configure = f"redis-cli -p {PORT + 3} -a 'two words' config set"
    for wrong, right in [("maxmemory-policy allkeys-lru", "maxmemory-policy noeviction"),
                         ("appendfsync no", "appendfsync always"),
                         ("appendonly no save ''", "appendonly yes")]:
        shell(f"{configure} {wrong}")
        declines_file(f"Give it {right}", settings)
        shell(f"{configure} {right}")
    restore(newer, variables=settings)
    with serving(settings):
        same(names(), ["Ann"])
    redis.terminate()
    redis.wait()


def test_a_refusal_reads_its_input() -> None:
    """An engine that cannot write the whole file shows its own error instead of the refusal."""
    make_root()
    with subprocess.Popen([*ENTRY, "restore", "-"], env=BASE | {"ROLLCALL_JOIN": "127.0.0.1:1"},
                          stdin=subprocess.PIPE, stderr=subprocess.PIPE) as entry:
        entry.stdin.write(bytes(1 << 20))
        assert b"ROLLCALL_JOIN" in entry.communicate()[1] and entry.returncode == 1


def test_grown() -> None:
    """The volume's log names a second node, which is lost."""
    _, newer = prepare_host()
    one_of_two = HOST | {"ROLLCALL_RAFT": f"127.0.0.1:{PORT + 1}",
                         "ROLLCALL_JOIN": f"127.0.0.1:{PORT + 2}"}
    member = '"$ROLLCALL_BIN/rollcallctl" member {} --socket data/node/raft.sock'
    with serving(one_of_two):
        wait_until(lambda: names() == ["Ann"])
        add("Dee")
        shell(member.format(f"address 1 127.0.0.1:{PORT + 1}"))
        adding = subprocess.Popen("exec " + member.format(f"add 2 127.0.0.1:{PORT + 2}"),
                                  shell=True, cwd=STACK)
        wait_until((NODE / "wal/members").exists)
        adding.terminate()
        adding.wait()
    execute(one_of_two, "recover", "/backups/plain", "--accept-loss")
    declines("Restore three hosts", newer, variables=one_of_two)
    declines_file("Restore three hosts", one_of_two)
    assert "ROLLCALL_JOIN" in execute(one_of_two, "rollcallctl", "restore", "/backups/plain",
                                      "--dir", "/data/node/wal", "--cluster", "new", code=1)
    assert "had other nodes" in restore(newer)
    with serving(HOST):
        same(names(), ["Ann"])
    execute(HOST | {"ROLLCALL_CLUSTER": "new"}, "restore", "/backups/plain")
    with serving(HOST | {"ROLLCALL_CLUSTER": "new"}):
        same(names(), ["Ann", "Dee"])


def test_through_a_pipe() -> None:
    """In Kubernetes, the decrypted and still compressed backup is the input of `restore -`."""
    _, newer = prepare_host()
    shell(f"age -d -i key far/{newer} >packed && gzip -t <packed")
    packed, old = (STACK / "packed").read_bytes(), data()
    for given, code in (packed[:-1], 3), (packed, 0):
        assert data() == old
        done = subprocess.run([*ENTRY, "restore", "-"], env=BASE | {"ROLLCALL_CLUSTER": "piped"},
                              input=given, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        same(done.returncode, code)
    assert re.search(b"event=restore_ready .* users=1", done.stdout), done


def test_released_scripts() -> None:
    """They read the events of a restore, and may start the entry through a command of their own."""
    _, newer = prepare_host()
    shell(f"age -d -i key far/{newer} >backups/plain")
    said = execute({"ROLLCALL_CLUSTER": "named"}, "restore", "/backups/plain")
    assert "event=last_write at=" in said and re.search("event=restore_ready .* users=1", said)
    settings = {"ROLLCALL_RESTORE": "rollcall", "ROLLCALL_RESTORE_KEY": SECRET}
    same(execute(settings, "printenv", *settings).split(), list(settings.values()))


def read_until(screen: int, text: str) -> str:
    shown = b""
    while text.encode() not in shown:
        try:
            shown += os.read(screen, 65536)
        except OSError:
            raise AssertionError(f"the command ended without {text!r}: {shown!r}") from None
    return shown.decode(errors="replace")


def test_a_terminal_keeps_no_key() -> None:
    """Whatever the command leaves unread goes to the operator's shell, and into its history."""
    _, newer = prepare_host()
    two_keys = "Public key: age1\n" + shell("age-keygen") + KEY
    in_foreground = "env", "--default-signal=INT", "setsid", "--ctty"
    for text, code in ("\x03", 1), ("age1public\n", 1), (two_keys, 0):
        screen, terminal = pty.openpty()
        typed = subprocess.Popen([*in_foreground, *ENTRY, "restore", "--from-remote", newer],
                                 env=BASE | HOST, stdin=terminal, stdout=terminal, stderr=terminal)
        read_until(screen, "not shown")
        # Bash can miss a signal between its prompt and its sleep in `read`.
        wait_until(lambda: ") S " in Path(f"/proc/{typed.pid}/stat").read_text())
        os.write(screen, text.encode())
        wait_until(lambda: typed.poll() is not None)
        assert not select.select([terminal], [], [], 0)[0], "input is left for the shell"
        assert termios.tcgetattr(terminal)[3] & termios.ECHO, "the echo stays off"
        os.write(terminal, b"the end")
        assert SECRET not in read_until(screen, "the end")
        same(typed.returncode, code)


def test_secrecy() -> None:
    _, newer = prepare_host()
    shell("install -m 666 /dev/null backups/seen")
    wrap("age rclone rollcallctl readlink setpriv tr", '{ echo "$@"; env; } >>/backups/seen')
    watched = WRAPPED | {"ROLLCALL_RESTORE_KEY": SECRET}
    said = declines("is no argument", SECRET)
    said += declines("does not decrypt", newer, variables=watched, key=SECRET[:-1])

    # At a terminal the whole key file is pasted, and the restore lasts until it shows its progress.
    shell("rm -r data/node/backups")
    wrap("rollcallctl", '[ "$1" != restore ] || until [ -e /backups/go ]; do sleep 0.1; done')
    screen, terminal = pty.openpty()
    termios.tcsetwinsize(terminal, (24, 80))
    typed = subprocess.Popen([*ENTRY, "restore", "--from-remote", newer], env=BASE | watched,
                             stdin=terminal, stdout=terminal, stderr=terminal)
    os.close(terminal)
    said += read_until(screen, "not shown")
    os.write(screen, KEY.encode())
    said += read_until(screen, "restoring the backup: ")
    (STACK / "backups/go").touch()
    said += read_until(screen, "is restored")
    assert "100%" in said, said
    same(typed.wait(), 0)
    assert "--decrypt" in (STACK / "backups/seen").read_text()
    shell(f"grep -r {SECRET[20:40]} data far backups", 1)
    lose_volumes()
    said += refused(HOST | {"ROLLCALL_RESTORE": f"rollcall-2/x ROLLCALL_RESTORE_KEY={SECRET}"},
                    "a line of its own")
    assert SECRET[20:40] not in said


def test_a_kill_leaves_all_the_old_data_or_all_the_new() -> None:
    """Root restores, and is killed before each change in turn. The volume's owner comes next."""
    older, newer = prepare_host()
    shell(f"age -d -i key far/{older} >backups/plain")
    wrap("mkdir mv rm sync",
         'echo >>/backups/steps; [ $(wc -l </backups/steps) != $STEP ] || kill -9 0')
    old, outcomes = data(), ""
    for step in itertools.count(1):
        bring_back("data")
        (STACK / "backups/steps").write_text("")
        variables = BASE | WRAPPED | {"STEP": str(step), "ROLLCALL_CLUSTER": "new"}
        done = subprocess.run([*ENTRY, "restore", "/backups/plain"], env=variables,
                              capture_output=True, start_new_session=True)
        if done.returncode == 0:
            break
        same(done.returncode, -9)
        shell("flock data/node/.container true")
        is_halfway = not (NODE / "wal").exists()
        if is_halfway and "h" not in outcomes:
            with serving(HOST | {"ROLLCALL_CLUSTER": "new"}):
                same(names(), [])
        else:
            # This start ends once it has taken the volume, so that the files can be compared.
            assert "a token has" in execute({"ROLLCALL_ADMIN_TOKEN": "short"}, "serve", code=1)
            assert data() == old or {path.parts[0] for path in data()} == {"wal", "restore-report"}
        asides = [data(folder) for folder in STACK.glob("data/before-*")]
        if data() == old:
            outcomes += "o"
            assert not any(asides)
        else:
            outcomes += "h" if is_halfway else "n"
            assert asides == [old] and (NODE / "restore-report").exists()
        assert not list(NODE.glob(".restor*"))
        shell("diff -r {saved/,}data/node/tokens && test -e data/node/backups/" + Path(newer).name)
    assert re.fullmatch("o+n+h+n+", outcomes), outcomes
