"""The manual's dry run reads ldap.conf as the service does, and names the lines that are wrong."""
import os
import re
import subprocess

import pytest

from google_mock import Google
from ldap_customer import CONNECTOR, OK, USAGE
from world import ROOT

pytestmark = pytest.mark.cluster

FILTER = "ROLLCALL_LDAP_USER_FILTER"
TEMPLATE = (ROOT / "deploy/connector/ldap.conf").read_text()


@pytest.fixture
def dry_run(c, s, tmp_path):
    """Returns a function that runs the manual's command, with a filled-in file that it edits."""
    s.users(["ann", "bob"])
    words = list(map(str, c.command()[2:]))
    flags = dict(zip(words[::2], words[1::2]))
    for name in "password", "token":
        (tmp_path / name).symlink_to(flags.pop(f"--{name}-file"))
    filled = TEMPLATE + "".join(f"ROLLCALL_LDAP_{flag[2:].upper().replace('-', '_')}='{value}'\n"
                                for flag, value in flags.items())
    manual = (ROOT / "docs/reference/ldap.md").read_text()
    command, = re.findall(r"^    (.*ldap\.conf.*--dry-run.*)$", manual, re.M)

    def run(first="", last="", code=OK, encoding="utf-8", newline="\n", **variables):
        (tmp_path / "ldap.conf").write_text(first + filled + last, encoding, newline=newline)
        path = {"PATH": f"{CONNECTOR.parent}:{os.environ['PATH']}"}
        done = subprocess.run(["bash", "-c", command], cwd=tmp_path, capture_output=True,
                              env=os.environ | path | variables, encoding="utf-8")
        assert done.returncode == code, done
        return re.findall(r'create user "(\w+)', done.stdout), done.stderr
    return run


def test_files_as_people_save_them_get_no_warning(dry_run):
    for line in (f"{FILTER} = (uid=ann) ", f'{FILTER}="(uid=\\\nann)"\nno_proxy=127.0.0.1'):
        assert dry_run(last=line) == (["ann"], "")
    assert dry_run(last=f"{FILTER}='(uid=ann)'\n", encoding="utf-8-sig", newline="\r\n") == (
        ["ann"], "")


def test_a_setting_without_effect_stops_the_run(dry_run):
    for line, remedy in [(f"export {FILTER}='(uid=hush)'", 'Remove "export"'),
                         (f"\ufeff{FILTER}='(uid=hush)'", "byte order mark"),
                         (f"{FILTER}S='(uid=hush)'", f"{FILTER}S is not a setting"),
                         (f"{FILTER.lower()}='(uid=hush)'", "Correct the name"),
                         ("ROLLCALL_LDAP_USER-FILTER='(uid=hush)'", "only letters"),
                         (f"{FILTER} hush", 'has no "="')]:
        users, said = dry_run(first=line + "\n", code=USAGE)
        assert not users and "hush" not in said
        assert said.count("\n") == 1 and "ldap.conf:1: " in said and remedy in said, said


def test_other_lines_without_the_intended_effect_are_named(dry_run):
    for line, warning in [("OTHER=hush", "OTHER is not a setting"),
                          ("hush", 'has no "="'), ("A\x1b[2J=hush", '"A?[2J=…"'),
                          ("ROLLCALL_LDAP_TIMEOUT='3'0", "after its closing quote")]:
        users, said = dry_run(first=line + "\n")
        assert sorted(users) == ["ann", "bob"] and "hush" not in said
        assert said.count("\n") == 1 and "ldap.conf:1: " in said and warning in said, said
    assert "replaces the value" in dry_run(last=f"{FILTER}=(uid=a)\n{FILTER}=(uid=bob)")[1]
    assert "not closed" in dry_run(last="ROLLCALL_LDAP_TIMEOUT='30")[1]


def test_the_variables_of_the_shell_do_not_count(dry_run):
    users, said = dry_run(**{FILTER: "(uid=ann)"})
    assert len(users) == 2 and f"{FILTER} of the environment is ignored" in said


def test_a_file_that_systemd_refuses_or_may_misread_is_refused(dry_run):
    assert "UTF-16" in dry_run(code=USAGE, encoding="utf-16")[1]
    said = dry_run(first=f"# Süd\r\n{FILTER}=(ou=Süd)\n", code=USAGE, encoding="latin-1")[1]
    assert "ldap.conf:2: " in said and "not UTF-8" in said
    assert "Remove the backslash" in dry_run(first=f"# a\\\n{FILTER}=(uid=ann)\n", code=USAGE)[1]


def test_an_unknown_variable_stops_the_connector(c, s):
    s.users(["ann", "bob"])
    for name in "ROLLCALL_LDAP_USERFILTER", FILTER.lower(), "ROLLCALL_LDAP_\rX":
        c.run(env={name: "(uid=ann)"}, code=USAGE,
              says=name.replace("\r", "?") + " is not a setting of the connector. Correct the name")
    assert not c.active()
    subprocess.run([CONNECTOR, "ldap", "--help"], env={FILTER + "S": "x"}, check=True,
                   capture_output=True)


def test_the_variables_of_a_kubernetes_service_are_passed_over(c, s):
    s.users(["ann", "bob"])
    service = {f"ROLLCALL_LDAP_{name}": "x" for name in (
        "SERVICE_HOST", "SERVICE_PORT", "SERVICE_PORT_LDAPS", "PORT", "PORT_636_TCP_ADDR",
        "PROXY_SERVICE_HOST")}
    assert "warning" not in c.run(env=service | {FILTER: "(uid=ann)", "ROLLCALL_OTHER": "x"})
    assert c.active() == {"ann"}


def test_no_message_has_a_raw_control_character(c, tmp_path):
    odd = str(tmp_path / "a\x1b[2J\r")
    with Google(tmp_path) as google:
        commands = [[CONNECTOR, "google", "--key-file", odd, "--api", google.url,
                     "--node", odd, "--edge", odd],
                    [CONNECTOR, "ldap", "--settings", odd]]
        commands += [c.command(**{flag: odd}) for flag in (
            "token_file", "password_file", "ca", "to_ca", "bind_dn", "base", "user_filter")]
        for command in commands:
            done = subprocess.run(command, capture_output=True)
            assert done.returncode != OK and done.stderr, done
            assert not re.search(rb"[\0-\t\v-\x1f]", done.stdout + done.stderr), done
