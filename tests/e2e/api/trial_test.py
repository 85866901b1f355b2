"""Only a trial serves requests without a token, and only the direct ones of its own machine."""
import os
from pathlib import Path

import pytest

from harness import down, shell
from scim import FRONT, Directory, patch_body
from web import CLOSE, Answer, bearer, send

NODE_UP = 'env -u DEPLOY_TRIAL "$ROOT"/deploy/node up --id 1 --dir $N --http 127.0.0.1:$P'
DOCTOR = '"$ROLLCALL_BIN"/rollcallctl doctor --socket $N/raft.sock'

pytestmark = [pytest.mark.cluster(ROLLCALL_WORKERS=1, ROLLCALL_NAMES="trial.test",
                                  ROLLCALL_DOCTOR_IGNORE="disk,backups_off"),
              pytest.mark.usefixtures("own_cluster")]


def ask(method: str, path: str, headers: dict[str, str], body: object = None) -> Answer:
    return send(FRONT, method, path, body, CLOSE | headers)


def restart_as_a_host(options: str = "") -> str:
    down()
    return shell(f"{NODE_UP} {options} 2>&1")


class TestATrial:
    @pytest.mark.parametrize("header", ["X-Forwarded-For", "Forwarded", "X-Real-IP", "Via"])
    def test_a_proxy_needs_a_token(self, header: str) -> None:
        proxied = {header: "192.0.2.1"}
        for method, path in ("GET", "/users"), ("DELETE", "/users/1"), ("GET", "/metrics"):
            answer = ask(method, path, proxied)
            assert answer.status == 401 and "--trial" in answer.json["detail"]
        token = ask("POST", "/tokens", {}, {"name": "proxied", "role": "read"}).json["token"]
        assert ask("GET", "/users", proxied | bearer(token)).status == 200

    @pytest.mark.parametrize("page", [
        {"Sec-Fetch-Site": "same-site"}, {"Sec-Fetch-Site": "cross-site"}, {"Origin": "null"},
        {"Origin": "http://127.0.0.1:1"}, {"Origin": "https://example.org"}])
    def test_a_page_of_another_origin_cannot_write(self, page: dict[str, str]) -> None:
        answer = ask("POST", "/directories/default/release-keys", page)
        assert answer.status == 401 and "another origin" in answer.json["detail"]
        assert ask("GET", "/users", page).status == 200

    @pytest.mark.parametrize("name", ["localhost", "127.0.0.1", "trial.test"])
    def test_its_own_pages_can_write(self, name: str) -> None:
        headers = {"Host": f"{name}:{FRONT}", "Origin": f"http://{name}:{FRONT}"}
        assert ask("POST", "/users", headers, {"name": "Ann"}).status == 201


def test_a_host_without_a_token_file_refuses_and_still_removes_leavers(own_cluster: Path) -> None:
    acme = Directory("acme")
    leaver = f"{acme.root}/scim/v2/Users/{acme.user()}"

    said = restart_as_a_host()
    assert "are refused" in said and "rollcallctl token" in said and "--trial" in said
    for method, path in ("GET", "/users"), ("POST", "/tokens"), ("GET", "/cluster"):
        answer = ask(method, path, {})
        assert answer.status == 401
        assert "setup --token" in answer.json["detail"] and "--trial" in answer.json["detail"]
    assert "no token file" in shell(DOCTOR, 1)
    answer = ask("PATCH", leaver, acme.bearer, patch_body(("replace", "active", False)))
    assert (answer.status, answer.json["active"]) == (200, False)

    shell('"$ROLLCALL_BIN"/rollcallctl token first --role admin | tail -n 1 >$N/tokens')
    assert "are refused" not in shell(f"{NODE_UP} 2>&1")
    assert "no token file" not in shell(f"{DOCTOR} || true")

    os.remove(own_cluster / "node-1/tokens")
    assert "are refused" not in restart_as_a_host("--trial")
    assert ask("GET", "/users", {}).status == 200


def test_running_workers_follow_the_options_of_up() -> None:
    restart_as_a_host("--trial")
    for command, status in [(NODE_UP, 401), (f"ROLLCALL_OPEN_ACCESS=yes {NODE_UP}", 200),
                            (NODE_UP, 401), (f"{NODE_UP} --trial", 200)]:
        shell(command)
        assert ask("GET", "/users", {}).status == status, command
    workers = shell("cat $N/app.pid")
    shell(f"{NODE_UP} --trial")
    assert shell("cat $N/app.pid") == workers
