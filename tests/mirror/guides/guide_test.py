"""Follows the commands of docs/guides/provisioning.md with the code of docs/guides/rails.md."""
import re
import shlex

import pytest

from harness import STACK, shell
from job import ROOT, build, guide_block
from scim import FRONT, same
from server import url_of
from shop import on_postgresql


@pytest.mark.slow
@pytest.mark.needs("mirror")
def test_the_guide_works_as_written(cluster):
    page = (ROOT / "docs/guides/provisioning.md").read_text()
    page = re.sub(r"```.*?```", "", page, flags=re.S)
    page = page.replace("http://localhost:8080", url_of(FRONT))
    page = page.replace("../rollcall/", '"$ROOT"/')
    prepare, assign, go_live, leave = re.findall(r"(?:^    .*\n)+", page, re.M)

    # Without input, job.rb only connects and defines the models.
    *ruby, models = map(str, build("ruby", STACK))
    show = "warn [status.state, *Membership.pluck(:role).sort].join(' ')"
    run = shlex.join([*ruby, "-r", models, "-e", guide_block("# usage.rb") + show])
    run += " </dev/null 2>>states\n"

    with on_postgresql() as shop:
        shop.follow_guide()
        shop.invite("maple", shop.sign_up("owner@maple.example", True), "owner")
        shell("set -e\n" + prepare + run + assign + go_live + run + leave + run)
    # The mirror's log goes to the same file, and must be empty.
    same((STACK / "states").read_text().splitlines(),
         ["rehearsal owner", "live admin owner", "live owner"])
