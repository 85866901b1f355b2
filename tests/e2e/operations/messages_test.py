"""No message prints a raw control character of an argument, a setting or a file."""
import os
import re
import subprocess

import pytest

pytestmark = [pytest.mark.cluster(nodes=0), pytest.mark.usefixtures("cluster")]

VALUE = "a\r\n\t\x1b[2J\x7f\x9bz"
SHOWN = r"a\u000d\u000a\u0009\u001b[2J\u007f\u009bz"
PROGRAMS = ["rollcallctl", "rollcall-node", "rollcall-app", "rollcall-sender",
            "rollcall-connector ldap", "rollcall-connector google"]
COMMANDS = [f"{program} --{{}}" for program in PROGRAMS] + [f"{one} {{}}" for one in PROGRAMS] + [
    "rollcallctl domain verify acme {}", "rollcallctl domain {}", "rollcallctl member add 2 {}",
    "rollcallctl export - --directory {}", "rollcallctl import {}", "rollcallctl check {}",
    "rollcallctl wal verify {}", "rollcallctl tls show --dir {}", "rollcallctl tls init --dir {}",
    "rollcallctl setup --check --config {}", "rollcall-app --public-url {}",
    "rollcall-app --workers {}", "rollcall-node --members {}", "rollcall-node --raft {}",
    "rollcall-sender --dns-servers {}", "rollcallctl doctor --config {}"]


def _run(command, folder, text=""):
    program, *words = [word.replace("{}", VALUE) for word in command.split()]
    if program == "rollcallctl":
        if re.search("verify acme|add|export|import|doctor", command):
            words += ["--socket", "none"]
    done = subprocess.run([f"{os.environ['ROLLCALL_BIN']}/{program}", *words], cwd=folder,
                          input=text.encode(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          timeout=60)
    said = done.stdout.decode()
    assert not re.search("[\0-\t\v-\x1f\x7f-\x9f]", said), said
    return said


@pytest.mark.parametrize("command", COMMANDS)
def test_an_argument_is_escaped(command, tmp_path):
    said = _run(command, tmp_path)
    assert SHOWN in said or "must be ldap or google" in said, said


def test_a_short_option_is_escaped(tmp_path):
    assert r"'-\u001b'" in _run("rollcallctl -\x1b", tmp_path)


@pytest.mark.parametrize("key", ["WORKERS", "TOKENS", "MEMBERS", "LOGO", "DOCTOR_IGNORE"])
def test_a_setting_is_escaped(key, tmp_path):
    _run("rollcallctl setup --check --config /dev/stdin", tmp_path, f"ROLLCALL_{key}=a\x1b\tz\n")


def test_other_text_and_the_programs_own_line_ends_stay(tmp_path):
    said = _run(r'rollcallctl tls init --dir Zoë\"', tmp_path)
    assert said.startswith(r'Zoë\"/ca.key') and said.endswith("\n") and r"\u" not in said
