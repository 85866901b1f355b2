"""A password in a setting is not repeated when the setting is refused or fails."""
import os
import re
import subprocess
from pathlib import Path

import pytest

from harness import STACK

BIN = Path(os.environ["ROLLCALL_BIN"])
DEPLOY = Path(os.environ["ROOT"]) / "deploy"
URLS = ["https://ann:hush@localhost:1", "https://ann:hush/@?hush@localhost:1",
        "https://ann:" + "hush" * 70 + "@localhost:1", "ann:hush@localhost:1"]
REDIS_URLS = ["redis://:hush@localhost:1", "rediss://ann:" + "hush" * 40 + "@localhost:1/0",
              "redis://localhost:1", "unix:///none?password=hush", ":hush/hush@localhost:1",
              "localhost:1,password=hush/hush=,ssl=True", "hush@localhost:1"]

pytestmark = [pytest.mark.cluster(nodes=0), pytest.mark.usefixtures("cluster")]


def _fails(*command: str | Path, text: str = "", **variables: str) -> str:
    done = subprocess.run(command, input=text, env=os.environ | variables, text=True, timeout=60,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode != 0 and done.stdout and "hush" not in done.stdout, done
    return done.stdout


def _check(line: str) -> str:
    return _fails(BIN / "rollcallctl", "setup", "--check", "--config", "/dev/stdin",
                  text=line + "\n")


def test_a_redis_url_gets_a_warning_with_the_settings_to_use() -> None:
    for url in REDIS_URLS:
        for option in "--check", "--check-start":
            done = subprocess.run([BIN / "rollcallctl", "setup", option, "--config", "/dev/stdin"],
                                  input=f"ROLLCALL_REDIS={url}\n", text=True, capture_output=True)
            assert done.returncode == 0 and "hush" not in done.stdout + done.stderr, done
            assert re.search("warning: ROLLCALL_REDIS .*ROLLCALL_REDIS_PASSWORD_FILE", done.stderr)
        assert "--redis-password-file" in _fails(
            BIN / "rollcallctl", "recover", STACK / "file", "--dir", STACK / "wal", "--redis", url)


def test_a_restore_in_a_container_hides_a_redis_url() -> None:
    script = '. "$0"/parts.sh; . "$0"/container/preflight.sh; check_other_redis'
    for url in REDIS_URLS:
        assert "is a URL" in _fails("bash", "-c", script, DEPLOY, ROLLCALL_REDIS=url)


def test_other_settings_hide_it() -> None:
    for name in ("PUBLIC_URL LOGO ORIGINS NAMES PROXIES WATCHERS FRONTS FRONT_OF HTTP RAFT JOIN "
                 "MEMBERS CLUSTER WEBHOOK_NETWORKS").split():
        for url in URLS:
            _check(f"ROLLCALL_{name}={url}")


def test_unknown_options_hide_it() -> None:
    for program in "rollcall-node", "rollcall-app", "rollcall-sender":
        assert "--secret" in _fails(BIN / program, "--secret=hush")
        assert "localhost:1" in _fails(BIN / program, URLS[0])


def test_scripts_hide_it() -> None:
    for name in "ROLLCALL_PUBLIC_URL", "ROLLCALL_ORIGINS":
        for url in *URLS, "https://localhost:1/?key=hush":
            assert name in _fails("bash", "-c", '. "$0"; read_urls', DEPLOY / "parts.sh",
                                  **{name: url})


def test_rclone_does_not_quote_it() -> None:
    script = '. "$0"; echo "$remote_label"; "${RCLONE[@]}" lsf "$remote"'
    for remote in (":none,key=hush:bucket", ':none,key="hush:\\hush",pass=hush:bucket',
                   "none://ann:hush@localhost/bucket", "none://ann:hush@localhost:1/bucket"):
        assert "file system" in _fails("bash", "-c", script, DEPLOY / "backups/remote.sh",
                                       ROLLCALL_BACKUP_REMOTE=remote, RCLONE_CONFIG="/dev/null")
