"""Installs a library outside the checkout."""

import os
import re
import site
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RELEASED = ROOT / "tests/clients/released"
LANGUAGES = {"django": "python", "express": "typescript"}

PYTHON = """
    case $LIBRARY in
    installed) venv/bin/python -m pip install --no-index "$ROOT"/build/clients/*.whl ;;
    documented) pip() { venv/bin/python -m pip "$@"; } && eval "$COMMANDS" ;;
    new) venv/bin/python -m zipfile -e "$ROOT"/build/clients/*.whl venv/lib/*/site-packages ;;
    old) cp -r "$RELEASED"/python/rollcall_client venv/lib/*/site-packages ;;
    esac
    test -e venv/lib/*/site-packages/rollcall_client/py.typed"""
TYPESCRIPT = """
    echo '{"type":"module"}' >package.json
    mkdir node_modules
    case $LIBRARY in
    installed) npm install --offline --no-audit --cache cache "$ROOT"/build/clients/*.tgz ;;
    documented) export npm_config_{audit,update_notifier}=false && eval "$COMMANDS" ;;
    new) tar -xf "$ROOT"/build/clients/*.tgz && mv package node_modules/rollcall-client ;;
    old) cp -r "$RELEASED"/typescript node_modules/rollcall-client ;;
    esac
    if [ -e node_modules/rollcall-client/src ]; then
        tools=$ROOT/deploy/examples/app/node_modules
        dist=$ROOT/build/released-client-$RELEASE
        { # The first test compiles the release for all.
            flock 9
            if [ ! -e "$dist" ]; then
                "$tools"/.bin/tsc -p "$RELEASED"/typescript --noCheck --typeRoots "$tools"/@types \\
                    --outDir "$dist.new"
                mv "$dist.new" "$dist"
            fi
        } 9>"$dist.lock"
        cp -rT "$dist" node_modules/rollcall-client/dist
    fi
    ln -s "$ROOT"/tests/node_modules/{express,pg} node_modules
    test -e node_modules/rollcall-client/dist/index.d.ts"""


def tree_of(release: str | None) -> Path:
    """Returns the sources that tests/upgrade/build has unpacked, or the checkout for None."""
    return ROOT / "build/upgrade" / release if release else ROOT


def admit_guide(framework: str, tree: Path = ROOT) -> str:
    """Returns a framework's section of the guide for `admit`."""
    page = (tree / "docs/guides/admit.md").read_text()
    return page.split(f"\n## {framework}\n")[1].split("\n## ")[0]


def stored_releases(file: str) -> list[str]:
    """Returns the folders of `released` that have a file of this name."""
    return sorted(path.parent.name for path in RELEASED.glob(f"*/{file}"))


def record_tables(language: str, folder: str) -> None:
    """Stores the library's tables in a folder of `released`."""
    dump = subprocess.check_output(["pg_dump", "--inserts", "-O", "-t", "rollcall_*"], text=True)
    statements = re.findall(r"^(?:CREATE|INSERT|ALTER) .*?;\n", dump, re.M | re.S)
    (RELEASED / folder).mkdir(exist_ok=True)
    (RELEASED / folder / f"{language}.sql").write_text("".join(statements))


def make_venv(folder: Path) -> None:
    """Creates an environment that also sees the packages of the running interpreter."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder], check=True)
    [packages] = folder.glob("lib/*/site-packages")
    (packages / "tests.pth").write_text("\n".join(site.getsitepackages()))


def install(language: str, library: str, release: str | None = None,
            commands: str = "") -> Path | str:
    """Creates a folder named `library`, and returns the interpreter for programs in it.

    `installed` is the package of `make clients`, installed by pip or npm. `new` is the same
    package, only unpacked, which is faster. `old` is the library of `release`. `documented` is
    what `commands` install.
    """
    folder = Path(library).resolve()
    folder.mkdir()
    if language == "python":
        make_venv(folder / "venv")
    script = PYTHON if language == "python" else TYPESCRIPT
    variables = os.environ | {"LIBRARY": library, "COMMANDS": commands}
    if release:
        old = tree_of(release) / "app/clients"
        variables |= {"RELEASE": release, "RELEASED": str(old)}
    subprocess.check_output(["bash", "-ec", script], cwd=folder, env=variables)
    return folder / "venv/bin/python" if language == "python" else "node"
