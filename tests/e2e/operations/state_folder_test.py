"""Where a local cluster keeps its state, if the path of the source tree is unfit for it."""
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from local_stack import ROOT

pytestmark = pytest.mark.cluster(nodes=0)


def copy_tree(folder):
    shutil.copytree(ROOT / "deploy", folder / "deploy", symlinks=True,
                    ignore=shutil.ignore_patterns("examples", "docs"))
    shutil.copytree(ROOT / "app/console", folder / "app/console")
    for name in ("Makefile", "nginx.conf"):
        shutil.copy(ROOT / name, folder)
    return folder


def run(tree, command, code=0):
    variables = {name: value for name, value in os.environ.items() if not name.startswith("MAKE")}
    done = subprocess.run(["bash", "-c", command], cwd=tree, text=True, capture_output=True,
                          env=variables | {"XDG_STATE_HOME": f"{os.environ['D']}/home"})
    assert done.returncode == code, done
    return done.stdout + done.stderr


@pytest.mark.parametrize("name", ["My Projects/josé", "R&D (O'Brien)", "long" * 20,
                                  '"$x" #1 50% a:b|c\\t', "Projects [old]"])
def test_the_state_moves_and_its_usual_path_leads_there(own_cluster, name):
    tree = copy_tree(own_cluster / name)
    try:
        said = run(tree, "deploy/local up --nodes 1 --port $P")
        elsewhere = (tree / "build/state").readlink()
        assert elsewhere.parent == own_cluster / "home" and f"the data lies in {elsewhere}" in said
        run(tree, "curl -sf localhost:$P/users && curl -sf localhost:$P/console/")
        run(tree, '"$ROLLCALL_BIN"/rollcallctl status --socket build/state/node-1/raft.sock')
        assert "the data lies" not in run(tree, "deploy/local up")
    finally:
        run(tree, "deploy/local down")


def test_an_unfit_home_is_passed_over(own_cluster):
    tree = copy_tree(own_cluster / "josé")
    run(tree, "XDG_STATE_HOME=$PWD/state deploy/local check")
    elsewhere = (tree / "build/state").readlink()
    elsewhere.rmdir()
    assert elsewhere.parent == Path("/var/tmp").resolve()


def test_a_fit_tree_gets_no_link(own_cluster):
    tree = copy_tree(own_cluster / "plain")
    assert run(tree, "deploy/local check") == ""
    assert not (tree / "build").exists()


@pytest.mark.parametrize("command", ["make run DIR='my state'", "make run DIR=state",
                                     "make run 'DIR=~/my state'",
                                     "mkdir -p build/state && make run"])
def test_a_folder_that_was_chosen_or_exists_is_refused_before_the_build(own_cluster, command):
    tree = copy_tree(own_cluster / "My Projects")
    said = run(tree, command, code=2)
    assert "only letters, digits" in said and "make run DIR=" in said
    assert not (tree / "build/release").exists() and not (tree / "build/state").is_symlink()
