"""How a local cluster reaches its state, if the path of the source tree is unfit for it."""
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from local_stack import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=0)]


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


@pytest.mark.parametrize("name", [
    "long" * 20, """josé [old]/R&D (O'Brien) "$x" #1 50% a:b|c\\t"""], ids=["long", "signs"])
def test_the_state_is_reached_through_a_link_and_deleted_with_its_folder(own_cluster, name):
    tree = copy_tree(own_cluster / name)
    try:
        said = run(tree, "deploy/local up --nodes 1 --port $P")
        assert f"through the link {own_cluster}/home/rollcall-trial-" in said
        run(tree, "curl -sf localhost:$P/users && curl -sf localhost:$P/console/")
        run(tree, '"$ROLLCALL_BIN"/rollcallctl status --socket build/state/node-1/raft.sock')
        run(tree, "deploy/node status --dir build/state/node-1")
        run(tree, "kill -KILL $(cat build/state/node-1/nginx.pid)")
        run(tree, '"$ROLLCALL_BIN"/rollcallctl token a --role read | tail -1 >build/state/tokens')
        assert "through the link" not in run(tree, "deploy/local up")
        assert '"status":401' in run(tree, "curl -s localhost:$((P + 1))/users")
    finally:
        run(tree, "deploy/local down")
    shutil.rmtree(tree / "build/state")
    assert not [path for path in (own_cluster / "home").iterdir() if path.exists()]


def test_a_lost_link_is_made_again(own_cluster):
    tree = copy_tree(own_cluster / "My Projects")
    run(tree, "deploy/local check && rm -r $D/home && deploy/local check")
    [link] = (own_cluster / "home").iterdir()
    assert link.samefile(tree / "build/state")


def test_an_unfit_home_is_passed_over(own_cluster):
    tree = copy_tree(own_cluster / "josé")
    run(tree, "XDG_STATE_HOME=$PWD/state deploy/local check")
    link = Path((tree / "build/state/link").read_text().strip())
    link.unlink()
    assert link.parent == Path("/var/tmp").resolve()


def test_a_fit_tree_gets_no_link(own_cluster):
    tree = copy_tree(own_cluster / "plain")
    assert run(tree, "deploy/local check") == ""
    assert not (tree / "build").exists()


@pytest.mark.parametrize("command", ["make run DIR='my state'", "make run DIR=state",
                                     "make run 'DIR=~/my state'"])
def test_a_folder_that_was_chosen_is_refused_before_the_build(own_cluster, command):
    tree = copy_tree(own_cluster / "My Projects")
    said = run(tree, command, code=2)
    assert "only letters, digits" in said and "make run DIR=" in said
    assert not (tree / "build/release").exists() and not (tree / "build/state").exists()
