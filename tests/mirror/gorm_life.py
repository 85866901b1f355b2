"""The scripted life with the example for GORM, nested transactions and a replica.

Debian has no package of GORM 2, so no make target runs this file. Install the packages
golang-github-jinzhu-inflection-dev and golang-github-jinzhu-now-dev. Put the sources of gorm,
driver/mysql, driver/sqlite and plugin/dbresolver under FOLDER/src/gorm.io, and run:

    GORM_GOPATH=FOLDER pytest-3 tests/mirror/gorm_life.py
"""
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from customer import Install
from job import JOBS, MIRROR, ROOT
from life import *  # noqa: F401, F403
from shop import Shop, pairs

pytestmark = [
    pytest.mark.group("mirror/life_in_gorm_on_{database}"),
    pytest.mark.needs("mirror"),
    pytest.mark.cluster(second=True),
    pytest.mark.parametrize("language, database", pairs(["go"], ["mysql", "sqlite"]),
                            scope="module"),
]


def _install(shop: Shop, folder: Path) -> list:
    shop.follow_guide()
    shutil.copytree(ROOT / MIRROR, folder / "go/src/rollcall")
    settings = {"GO111MODULE": "off", "GOCACHE": str(ROOT / "build/go-cache"),
                "GOPATH": f"{folder}/go:{os.environ['GORM_GOPATH']}:/usr/share/gocode"}
    subprocess.run(["go", "build", "-o", folder / "job", "job.go", "gorm.go"], cwd=ROOT / JOBS,
                   env=os.environ | settings, check=True)
    return [folder / "job"]


@pytest.fixture(scope="module")
def install(language: str) -> Install:
    return _install
