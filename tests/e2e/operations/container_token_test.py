"""A container logs no token. It logs the command that creates one."""
import re

import pytest

from entry import LOG, PORT, USER, Variables, execute, make_root, serving
from harness import STACK, shell
from web import CLOSE, bearer, send

SECRET = re.compile(r"rc_[\w-]{20,}")
MEMBERS = "1=127.0.0.1:7001,2=127.0.0.1:7002,3=127.0.0.1:7003"
TOKENS = STACK / "data/node/tokens"

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("namespaces"),
    pytest.mark.cluster(nodes=0),
    pytest.mark.usefixtures("own_cluster"),
]


def create_token(variables: Variables = {}) -> str:
    [token] = SECRET.findall(execute(variables, "token"))
    return token


def status(token: str) -> int:
    return send(PORT, "GET", "/tokens", headers=bearer(token) | CLOSE).status


def test_one_container() -> None:
    make_root()
    with serving({}):
        assert not SECRET.search(LOG.read_text())
        assert "rollcall-container token" in LOG.read_text()
        assert send(PORT, "GET", "/users", headers=CLOSE).status == 401
        lost = create_token()
        assert status(lost) == 200

        said = execute({}, "rollcallctl", "token", "alice", "--role", "admin")
        alice, line = said.splitlines()[-2:]
        TOKENS.write_text(f"{TOKENS.read_text()}{line}\n")
        token = create_token()
        assert [status(one) for one in (lost, token, alice)] == [401, 200, 200]
    assert not SECRET.search(LOG.read_text() + TOKENS.read_text())
    assert TOKENS.stat().st_uid == USER

    with serving({}):
        assert status(token) == 200
    assert "rollcall-container token" not in LOG.read_text()


def test_settings_that_decide_the_token_are_not_contradicted() -> None:
    make_root()
    create_token()
    stored = TOKENS.read_text()
    for name, value, advice in [
        ("ROLLCALL_ADMIN_TOKEN", "the-operators-own-token", "ROLLCALL_ADMIN_TOKEN sets"),
        ("ROLLCALL_ADMIN_TOKEN_FILE", "/far/token", "ROLLCALL_ADMIN_TOKEN_FILE sets"),
        ("ROLLCALL_TOKENS", "/far/tokens", "ROLLCALL_TOKENS sets"),
        ("ROLLCALL_OPEN_ACCESS", "yes", "ROLLCALL_OPEN_ACCESS=yes"),
        ("ROLLCALL_MEMBERS", MEMBERS, "docker compose run --rm token"),
        ("ROLLCALL_JOIN", "127.0.0.1:7001", "Set ROLLCALL_ADMIN_TOKEN on each"),
    ]:
        said = execute({name: value}, "token", code=1)
        assert advice in said and not SECRET.search(said) and "own-token" not in said, said
    assert "takes no arguments" in execute({}, "token", "alice", code=1)
    assert TOKENS.read_text() == stored


def test_three_nodes() -> None:
    def files() -> set[str]:
        return {(STACK / f"nodes/{number}/node/tokens").read_text() for number in (1, 2, 3)}

    make_root()
    shell("mkdir nodes/1 nodes/2 nodes/3")
    said = execute({}, "prepare", "1", "2", "3")
    assert not SECRET.search(said) and "docker compose run --rm token" in said, said
    assert files() == {""}

    token = create_token({"ROLLCALL_ADMIN_TOKEN": ""})
    line = shell(f"printf %s {token} | sha256sum").split()[0] + " admin admin\n"
    assert files() == {line}
    assert "compose run" not in execute({}, "prepare", "1", "2", "3")
    assert files() == {line}
