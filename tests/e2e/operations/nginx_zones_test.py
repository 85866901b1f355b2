"""An upgrade reloads nginx, which keeps its old configuration if a zone has got another key."""
import re
import subprocess

from needs import LAST_COMMIT, ROOT

ZONE = re.compile(r"^\s*(limit_(?:req|conn)_zone) (\S+) zone=(\w+):", re.M)


def zones(configuration):
    return {name: (directive, key) for directive, key, name in ZONE.findall(configuration)}


def test_a_zone_with_another_key_has_another_name():
    command = ["git", "grep", "-h", "zone=", LAST_COMMIT, "--", "nginx.conf", "deploy/nginx"]
    lines = subprocess.check_output(command, cwd=ROOT, text=True)
    files = [ROOT / "nginx.conf", *(ROOT / "deploy/nginx").glob("*.conf")]
    old, new = zones(lines), zones("".join(file.read_text() for file in files))
    shared = old.keys() & new.keys()
    assert "requests" in shared
    assert {name: new[name] for name in shared} == {name: old[name] for name in shared}
