"""An upgrade reloads nginx, which keeps its old configuration if a zone has got another key."""
import re

import pytest

from needs import RELEASES, ROOT
from schedule import git

pytestmark = pytest.mark.group("nginx_zones/keep_the_keys_of_each_release")

ZONE = re.compile(r"^\s*(limit_(?:req|conn)_zone) (\S+) zone=(\w+):", re.M)


def zones(configuration):
    return {name: (directive, key) for directive, key, name in ZONE.findall(configuration)}


@pytest.mark.parametrize("version", [version for version in RELEASES if version != "0.2.0"])
def test_a_zone_with_another_key_has_another_name(version):
    """Release 0.2.0 had no zones."""
    [lines] = git("grep", "-h", "zone=", RELEASES[version], "--", "nginx.conf", "deploy/nginx")
    files = [ROOT / "nginx.conf", *(ROOT / "deploy/nginx").glob("*.conf")]
    old, new = zones(lines), zones("".join(file.read_text() for file in files))
    shared = old.keys() & new.keys()
    assert "requests" in shared
    assert {name: new[name] for name in shared} == {name: old[name] for name in shared}
