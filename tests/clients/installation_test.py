"""Reads the commands that install the libraries. tests/frameworks/package runs them."""
import json
import re

from packages import ROOT

GUIDES = {name: ROOT / f"docs/guides/{name}.md"
          for name in ("django", "express", "fastapi", "spring")}
PAGES = [*GUIDES.values(), *ROOT.glob("deploy/examples/*/README.md")]


def installation(name: str) -> str:
    return GUIDES[name].read_text().split("\n## Install\n")[1].split("\n## ")[0]


def test_the_packages_are_named_with_the_libraries_version() -> None:
    """Windows expands no wildcard, so the commands name the version."""
    version = json.loads((ROOT / "app/clients/typescript/package.json").read_text())["version"]
    text = "".join(page.read_text() for page in PAGES)
    named = re.findall(r"install .*rollcall[-_]client-([^-]+?)(?:-py3|\.tgz)", text)
    assert set(named) == {version}


def test_no_page_needs_make_or_a_shell_with_comments() -> None:
    for page in PAGES:
        assert not re.search(r"make .*\b(clients|java)\b|build/clients", page.read_text()), page
        for commands in re.findall(r"^```sh\n(.*?)^```", page.read_text(), re.M | re.S):
            assert not re.search(r"^#", commands, re.M), page


def test_fastapi_installs_as_django_does() -> None:
    assert installation("fastapi") == installation("django")
