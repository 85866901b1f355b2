"""The set-up page's step "Send a file". Its stories are in tests/console/{files,rosters}.js."""
import json
import os
import subprocess
from pathlib import Path

import pytest

from customer import application, by_the_guide
from webhooks import ROOT

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("browser"),
    pytest.mark.cluster(ROLLCALL_DOCTOR_INTERVAL_MS=3600000,
                        ROLLCALL_ATTRIBUTES="manager=Manager"),
]

NODE = ["node", Path(ROOT, "tests/console/stories.js")]
STORIES = {
    "are_read_by_the_choices": "fileChoices",
    "raise_questions_and_doubts": "fileQuestions",
    "stay_text_and_need_no_mouse": "hostileFile",
    "name_who_waits": "whoWaits",
}


@pytest.mark.parametrize("story", STORIES)
def test_files(own_cluster: Path, story: str) -> None:
    subprocess.run([*NODE, STORIES[story]], check=True)


@pytest.mark.needs("mirror")
def test_a_leaver_is_out_of_the_mirror(own_cluster: Path) -> None:
    """For each line that the story prints, the mirror's job runs. The story gets the members."""
    with application(by_the_guide("go"), "postgresql") as new_customer:
        c = new_customer()
        for name, role in ("amara.okoye", "owner"), ("dev.raman", "member"):
            c.shop.invite(c.org, c.shop.sign_up(f"{name}@example.com"), role)
        link = c.jobs[0].call("connect", c.org, provider="file")
        c.verify("example.com")
        c.run()
        variables = os.environ | {"LINK": link}
        with subprocess.Popen([*NODE, "fileByMainButtons"], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True, env=variables) as browser:
            for _ in browser.stdout:
                print(json.dumps(sorted(c.run())), file=browser.stdin, flush=True)
        assert browser.returncode == 0
        assert c.is_confirmed()
