"""Compares rollcallctl's help with its parser, its manual page and its Bash completion."""
import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

ROOT = Path(os.environ["ROOT"])
PROGRAMS = os.environ["ROLLCALL_BIN"]
ABSENT = os.environ["D"] + "/absent"
ENV = os.environ | {"PATH": f"{PROGRAMS}:{os.environ['PATH']}", "ROLLCALL_SOCKET": ABSENT}
OPTIONS = dict(re.findall(r'\] =\s+{"([a-z-]+)", (?:nullptr|"(.*?)")',
                          (ROOT / "app/ctl/arguments.c").read_text()))


def run(*words: str, code: int = 0, text: str = "") -> str:
    done = subprocess.run(words, env=ENV, input=text, capture_output=True, encoding="utf-8")
    assert done.returncode == code, done
    return done.stderr if code else done.stdout


def ctl(*words: str, code: int = 0) -> str:
    return run(f"{PROGRAMS}/rollcallctl", *words, code=code)


def complete(*words: str) -> set[str]:
    script = '. "$0"; COMP_WORDS=(rollcallctl "$@"); COMP_CWORD=$#; _rollcallctl; '
    script += 'echo "${COMPREPLY[@]}"'
    return set(run("bash", "-c", script, str(ROOT / "deploy/completion"), *words).split())


def check_parser(name: str, example: list[str], described: set[str]) -> None:
    """The parser names the first option of its table that it refuses, and --key is the last.

    tests/unit/app/ctl/main_test.c tries each option alone, which would take a process each here.
    """
    if name == "setup":
        example = ["setup", "--check"]  # If this runs by mistake, it changes nothing.
    values = {option: "=1" if value else "" for option, value in OPTIONS.items()}
    values |= dict.fromkeys(["socket", "config", "key"], f"={ABSENT}")
    values |= dict.fromkeys(["match", "manager-by"], "=userName")
    for options in [OPTIONS] if name == "setup" else [OPTIONS, described | {"key"}]:
        refused = next(option for option in OPTIONS if option in set(options) - described)
        error = ctl(*example, *(f"--{option}{values[option]}" for option in options), code=2)
        assert f"--{refused} is not an option of this command" in error, (name, error)


def check_command(page: str, manual: str, overview: str) -> set[str]:
    name = re.findall(r"usage: rollcallctl((?: [a-z][a-z-]*)+)", page)[0].strip()
    words = name.split()
    text, example = page.split("\nExample:\nrollcallctl ")
    assert ctl(*words, "--help").strip() == page.strip(), name
    assert ctl("--help", *shlex.split(example)).strip() == page.strip(), name
    assert max(map(len, text.splitlines())) <= 80, name
    assert f"\n  {words[0]} " in overview, name
    assert f"\n  {name} " in overview + ctl(words[0], "--help"), name
    described = set(re.findall(r"^  --(\S+)(?: \S+)?\n? {2,}\w", text, re.M))
    check_parser(name, shlex.split(example), described)
    assert words[-1] in complete(*words[:-1], ""), name
    assert complete(*words, "--") == {f"--{option}" for option in described | {"help"}}, name
    assert manual.startswith(f"rollcallctl {name}") and example.strip() in manual, name
    assert set(re.findall(r"^\.B --(\S+)", manual, re.M)) == described, name
    return described


def test_the_overview_is_short_and_a_wrong_command_is_named() -> None:
    overview = ctl("--help")
    assert len(overview.splitlines()) <= 30 and max(map(len, overview.splitlines())) <= 80
    assert "nonsense is not a command" in ctl("nonsense", "--help", code=2)
    assert "member needs one of: list" in ctl("member", "nonsense", "--help", code=2)


def test_describes_every_command_and_option() -> None:
    everything = ctl("--help", "all")
    pages = re.split(r"^(?=usage: )", everything, flags=re.M)[2:]
    roff = run(str(ROOT / "deploy/manual"), "-v", "section=1", text=everything)
    sections = roff.replace(r"\-", "-").replace(r"\(dq", '"').split("\n.SS ")[1:]
    commands = (ROOT / "app/ctl/commands.c").read_text().count(".words =")
    assert len(pages) == len(sections) == commands
    overview = ctl("--help")
    described = [check_command(page, section, overview) for page, section in zip(pages, sections)]
    assert set().union(*described) == set(OPTIONS)
