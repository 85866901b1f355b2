"""The package's upgrade must not take a file from under the host's nginx, Prometheus or Grafana,
and must not leave nginx on its old configuration without a word."""
import os
import subprocess
from pathlib import Path

import pytest

from needs import ROOT

DEPLOY = "/usr/share/rollcall/deploy"


def upgrade(host: Path, configuration: str, text: str) -> subprocess.CompletedProcess[str]:
    """With DPKG_ROOT, the script looks only into that folder, and restarts nothing."""
    for folder in "nginx", "monitoring":
        (host / DEPLOY[1:] / folder).mkdir(parents=True)
        for file in (ROOT / "deploy" / folder).iterdir():
            (host / DEPLOY[1:] / folder / file.name).touch()
    (host / configuration).parent.mkdir(parents=True)
    (host / configuration).write_text(f"\n{text}\n")
    return subprocess.run(["sh", ROOT / "deploy/debian/rollcall.postinst", "configure", "1"],
                          env=os.environ | {"DPKG_ROOT": str(host)}, capture_output=True, text=True)


@pytest.mark.parametrize("configuration, line, folder, name", [
    ("etc/prometheus/prometheus.yml", "rule_files: [own.yml, {}]", "monitoring", "alerts.yml"),
    ("etc/nginx/sites-enabled/front", "    include {}; # limits", "nginx", "guard.conf"),
    ("etc/grafana/provisioning/a.yaml", "path: '{}'", "monitoring", "grafana.json")])
def test_a_missing_file_stops_the_upgrade_and_its_place_is_named(
        tmp_path: Path, configuration: str, line: str, folder: str, name: str) -> None:
    done = upgrade(tmp_path, configuration, line.format(f"{DEPLOY}/{name}"))
    assert done.returncode == 1
    assert (f"{configuration}:2: there is no {DEPLOY}/{name}; "
            f"write {DEPLOY}/{folder}/{name} instead\n") in done.stderr
    assert "dpkg --configure rollcall" in done.stderr


def test_a_pattern_that_matches_nothing_stops_it_too(tmp_path: Path) -> None:
    done = upgrade(tmp_path, "etc/prometheus/prometheus.yml", f"rule_files: [{DEPLOY}/*.yml]")
    assert done.returncode == 1
    assert f"there is no {DEPLOY}/*.yml; write {DEPLOY}/monitoring/alerts.yml" in done.stderr


@pytest.mark.parametrize("line", [
    f"rule_files: [{DEPLOY}/monitoring/alerts.yml]",
    f"rule_files: [{DEPLOY}/monitoring/alerts.yml] # It was {DEPLOY}/alerts.yml.",
    f"rule_files: [{DEPLOY}/monitoring/*.yml]",
    f"# rule_files: [{DEPLOY}/alerts.yml]"], ids=["present", "remark", "pattern", "comment"])
def test_other_lines_let_it_pass(tmp_path: Path, line: str) -> None:
    done = upgrade(tmp_path, "etc/prometheus/prometheus.yml", line)
    assert (done.returncode, done.stderr) == (0, "")


NOT_TAKEN = "touch /run/rollcall-edge/needs-restart; false"


@pytest.mark.needs("mounts")
@pytest.mark.parametrize("runs, reload, actions, has_error", [
    (True, "true", ["reload"], False),
    (True, NOT_TAKEN, ["reload", "restart"], False),
    (True, "false", ["reload"], True),
    (False, NOT_TAKEN, [], False)], ids=["taken", "not_taken", "invalid", "stopped"])
def test_nginx_is_restarted_only_if_it_runs_and_has_not_taken_a_valid_configuration(
        tmp_path: Path, runs: bool, reload: str, actions: list[str], has_error: bool) -> None:
    """The script sees empty folders in place of the system's, and stand-ins for systemd."""
    stand_ins = {"systemctl": str(runs).lower(), "journalctl": "echo the cause",
                 "deb-systemd-invoke": f"""[ $2 = rollcall-nginx.service ] || exit 0
                     echo $1 >>/run/actions; [ $1 != reload ] || {{ {reload}; }}"""}
    for program, text in stand_ins.items():
        (tmp_path / program).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / program).chmod(0o755)
    script = """mount -t tmpfs empty /etc && mount -t tmpfs empty /run &&
        mkdir -p /run/systemd/system /run/rollcall-edge &&
        touch /run/actions /run/rollcall-edge/needs-restart &&
        sh deploy/debian/rollcall.postinst configure 1 && cat /run/actions"""
    done = subprocess.run(["unshare", "-rm", "sh", "-c", script], cwd=ROOT, text=True, check=True,
                          env={"PATH": f"{tmp_path}:{os.environ['PATH']}"}, capture_output=True)
    assert done.stdout.split() == actions
    for words in "the cause", "systemctl restart rollcall-nginx":
        assert (words in done.stderr) == has_error
