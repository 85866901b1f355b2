"""Each mirror's `connect` warns of a store or options that do not fit Rollcall."""
from collections.abc import Callable, Iterator
from contextlib import closing
from typing import Any

import pytest

import local_stack
from harness import STACK
from job import Job, build
from relayed_store import OLD_PASSWORD, StoreError, Tables, call, create_tables, plainly
from scim import FRONT, same
from server import api, before, new_token, response, url_of
from shop import DATABASES

LANGUAGES = ["go", "php", "ruby", pytest.param("java", marks=pytest.mark.needs("java"))]
pytestmark = [
    pytest.mark.group("mirror/integration_in_{language}"),
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language", LANGUAGES, scope="module"),
]
#: Connects a customer whose only member has the given role, and returns the lines of the log.
Connect = Callable[..., list[str]]


@pytest.fixture(scope="module")
def connect(language: str) -> Iterator[Connect]:
    def logged(role: str, failing: str = "", **options: Any) -> list[str]:
        def serve(tables: Tables, method: str, arguments: list) -> Any:
            if method == "report":
                return lines.append(arguments[0])
            if method == failing:
                raise StoreError(f"the test makes {method} fail")
            return plainly(tables, method, arguments)

        lines: list[str] = []
        tables.remove_member("maple", login)
        tables.add_member("maple", login, [role])
        job.log.write_text("")
        assert "#" in call(job, "connect", serve, provider="okta", **options)
        if language != "php":
            return lines
        same(lines, [])  # PHP's `onError` is for errors, and `error_log` writes to stderr.
        return job.log.read_text().splitlines()

    with local_stack.running(), DATABASES["postgresql"]() as shop:
        for role in "admin", "member":
            api("POST", "/roles", {"name": role})
        create_tables(shop)
        tables = Tables(shop.sql)
        login = tables.insert("ann@maple.example", "Ann", True, OLD_PASSWORD)
        command = ["env", "MIRROR_DATABASE=postgresql", *build(language, STACK, program="logins")]
        with closing(Job(command, STACK / "job.log", url_of(FRONT), new_token("support"))) as job:
            yield logged


def test_a_correct_integration_logs_nothing(connect: Connect) -> None:
    same(connect("owner"), [])
    same(connect("owner", roles=["_atlas:editor", "admin", "visitor"]), [])
    same(connect("owner", roles=["admin", "guest"], public_members=True), [])


def test_each_problem_has_one_warning(connect: Connect) -> None:
    owner, shared, default = connect("OWNER", roles=["boss", "admin", "ADMIN", "visitor"],
                                     guest="visitor")
    assert "maple: " in owner and 'returns the roles ["OWNER"]' in owner, owner
    assert 'has ["ADMIN", "boss"], but' in shared and '["admin", "member"]' in shared, shared
    assert 'default role "visitor"' in default, default


def test_a_failed_read_skips_only_its_own_comparison(connect: Connect) -> None:
    [shared] = connect("admin", failing="members", roles=["boss", "member"])
    assert "boss" in shared
    for answer in response(b"{}", 403), response(b"[{}]"), response(b"null"):
        with before("/roles$", lambda: answer) as url:
            [owner] = connect("admin", roles=["boss", "member"], url=url)
        assert "owner" in owner
