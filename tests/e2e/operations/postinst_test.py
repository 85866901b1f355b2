"""The package's upgrade must not take a file from under the host's nginx, Prometheus or Grafana."""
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
