"""Installs each library outside the checkout as its guide says, and runs the guide's application
until Rollcall confirms a removal. Clones and git URLs have the last commit."""
import re
import subprocess
from pathlib import Path

import pytest

from one_page_app import Guide, add_login, connect, deployed, members, request, serving, shell
from packages import ROOT, install
from scim import same
from vendor import ask
from waiting import wait_until

PNPM = Path(__file__).resolve().parent / "node_modules/.bin/pnpm"
# The test answers pnpm's refusal to build as the guide says.
ALLOW_BUILD = """
    pnpm() {{ "{pnpm}" --store-dir store "$@"; }}
    if {add} 2>refusal; then exit 1; fi
    grep -A1 '^ *allowBuilds:' refusal >pnpm-workspace.yaml
    {add}"""
OWNER = {"owner@maple.example": "owner"}


def block(guide: Guide, language: str) -> str:
    return re.search(rf"^```{language}\n(.*?)\n```", guide.page, re.M | re.S)[1]


def through_the_dockerfile(guide: Guide, folder: Path) -> str:
    """Installs from a clone, and deletes it. Returns the steps of the Dockerfile as commands."""
    subprocess.run(["git", "clone", "-q", "--depth=1", ROOT.as_uri(), folder / "rollcall"],
                   check=True)
    install(guide.language, "documented", commands=guide.install)
    subprocess.run(["rm", "-rf", folder / "rollcall"], check=True)
    application = folder / "documented"
    if guide.language == "python":
        (application / "requirements.txt").write_text(guide.install.split()[-1])

    steps = []
    for line in block(guide, "dockerfile").splitlines():
        match line.split():
            case ["COPY", *sources, target]:
                steps += [f'cp -r "{application}"/{source} {target}' for source in sources]
            case ["RUN", *command]:
                steps.append(" ".join(command))
            case _:
                pytest.fail(f"the test cannot carry out: {line}")
    return "\n".join(steps)


def from_a_git_url(guide: Guide) -> str:
    commit = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=ROOT, text=True).strip()
    line = block(guide, "text" if guide.language == "python" else "sh")
    line = line.replace("https://HOST/rollcall.git", ROOT.as_uri()).replace("COMMIT", commit)
    if guide.language == "python":
        return f"echo '{line}' >requirements.txt; pip install -r requirements.txt"
    return ALLOW_BUILD.format(pnpm=PNPM, add=line)


def is_confirmed() -> bool:
    request("POST", "/timer")
    report = ask(200, "GET", "/directories/maple/report")
    return report["connected"] and not report["unconfirmed_since"]


@pytest.mark.parametrize("origin", ["clone", "git", "package"])
@pytest.mark.parametrize("framework", ["django", "express"])
def test_an_installation_reaches_a_confirmed_removal(own_cluster, framework: str, origin: str,
                                                     tmp_path: Path,
                                                     monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    guide = Guide(framework, None)
    if origin == "clone":
        guide.install = through_the_dockerfile(guide, tmp_path)
    if origin == "git":
        guide.install = from_a_git_url(guide)
    library = "installed" if origin == "package" else "documented"

    with deployed(guide, library), serving(guide, library):
        add_login("owner@maple.example", maple="owner")
        connect(guide, "maple")
        shell(guide.assign + guide.go_live)
        members()
        wait_until(is_confirmed)
        same(members(), OWNER | {"ann@maple.example": "admin"})
        shell(guide.leave)
        same(members(), OWNER)
        wait_until(is_confirmed)
