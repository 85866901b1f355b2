"""What each mirror's `connect` sets up, what it refuses, and what it warns of."""
from collections.abc import Iterator
from contextlib import closing
from typing import Any

import pytest

import local_stack
import server
from customer import create_roles
from harness import STACK
from job import ConnectRefused, Job, Refused, build, raises
from relayed_store import OLD_PASSWORD, StoreError, Tables, call, create_tables, plainly
from scim import FRONT, request, same
from server import api, before, new_token, response, url_of
from shop import DATABASES

LANGUAGES = ["go", "php", "ruby", pytest.param("java", marks=pytest.mark.needs("java"))]
pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language", LANGUAGES, scope="module"),
]
MAPLE = "/directories/maple"


class Application:
    """Has the customer `maple`, with one member."""

    def __init__(self, language: str, job: Job, tables: Tables) -> None:
        self.language = language
        self.job = job
        self.tables = tables
        self.login = tables.insert("ann@maple.example", "Ann", True, OLD_PASSWORD)

    def connect(self, role: str = "owner", failing: str = "", **options: Any) -> list[str]:
        """Gives the member the role, connects, and returns the lines of the log."""
        def serve(tables: Tables, method: str, arguments: list) -> Any:
            if method == "report":
                return lines.append(arguments[0])
            if method == failing:
                raise StoreError(f"the test makes {method} fail")
            return plainly(tables, method, arguments)

        lines: list[str] = []
        self.tables.remove_member("maple", self.login)
        self.tables.add_member("maple", self.login, [role])
        self.job.log.write_text("")
        assert "#" in call(self.job, "connect", serve, **options)
        if self.language != "php":
            return lines
        same(lines, [])  # PHP's `onError` is for errors, and `error_log` writes to stderr.
        return self.job.log.read_text().splitlines()

    def has_changed_nothing(self) -> bool:
        rows = self.tables.sql("SELECT customer FROM rollcall_directories")
        return not rows and request("GET", MAPLE).status == 404

    def start_again(self) -> None:
        self.tables.sql("DELETE FROM rollcall_directories")
        if request("GET", MAPLE).status == 200:
            server.delete("maple")


@pytest.fixture(scope="module")
def application(language: str) -> Iterator[Application]:
    with local_stack.running(), DATABASES["postgresql"]() as shop:
        create_roles()
        create_tables(shop)
        command = ["env", "MIRROR_DATABASE=postgresql", *build(language, STACK, program="logins")]
        with closing(Job(command, STACK / "job.log", url_of(FRONT), new_token("support"))) as job:
            yield Application(language, job, Tables(shop.sql))


@pytest.fixture
def app(application: Application) -> Application:
    application.start_again()
    return application


def test_a_correct_integration_logs_nothing(app: Application) -> None:
    same(app.connect(), [])
    same(app.connect(roles=["_atlas:editor", "admin", "visitor"]), [])
    same(app.connect(roles=["admin", "guest"], public_members=True), [])


def test_a_missing_owner_has_one_warning(app: Application) -> None:
    [warning] = app.connect("OWNER")
    assert "maple: " in warning and 'returns the roles ["OWNER"]' in warning, warning


def test_a_failed_read_of_the_members_only_skips_that_warning(app: Application) -> None:
    same(app.connect("admin", failing="members"), [])


def test_missing_roles_are_refused_before_any_change(app: Application) -> None:
    with raises(ConnectRefused, "POST /roles") as refusal:
        app.connect(roles=["boss", "admin", "ADMIN", "_atlas:editor", "visitor"])
    named = [role in str(refusal.exception) for role in ("boss", "ADMIN", "_atlas", "visitor")]
    same(named, [True, True, False, False])
    assert app.has_changed_nothing()
    same(sorted(role["name"] for role in api("GET", "/roles")), ["admin", "member"])


def test_unreadable_roles_are_a_failure_and_no_refusal(app: Application) -> None:
    answers = [response(b"{}", 403), response({}, 503), response(b"[{}]"), response(b"null")]
    for answer in answers:
        with before("/roles$", lambda: answer) as url, raises(Refused, "40|50|incomplete") as error:
            app.connect(url=url)
        assert not isinstance(error.exception, ConnectRefused)
        assert app.has_changed_nothing()


def test_the_default_role_may_be_the_guests_only_with_public_members(app: Application) -> None:
    for options in {"roles": ["admin", "guest"]}, {"guest": "member"}:
        with raises(Refused, "(?i)public_?members"):
            call(app.job, "new", **options)


@pytest.mark.parametrize("options, role", [
    ({}, "member"),
    ({"roles": ["member", "admin"]}, "admin"),
    ({"roles": ["admin", "visitor"]}, None),
    ({"settings": {"default_role": "admin"}}, "admin")], ids=str)
def test_a_new_directory_gets_the_default_role(app: Application, options: dict,
                                               role: str | None) -> None:
    app.connect(**options)
    same(api("GET", MAPLE).get("default_role"), role)


def test_an_existing_directory_keeps_its_default_role(app: Application) -> None:
    app.connect(settings={"default_role": "admin"})
    app.connect()
    same(api("GET", MAPLE)["default_role"], "admin")


def test_without_a_provider_none_is_sent_and_a_stored_one_stays(app: Application) -> None:
    app.connect()
    assert "provider" not in api("GET", MAPLE)
    api("PATCH", MAPLE, {"provider": "okta"})
    app.connect()
    same(api("GET", MAPLE)["provider"], "okta")


def test_a_directory_that_has_been_live_is_refused(app: Application) -> None:
    api("POST", "/directories", {"name": "maple", "match": "externalId", "live": True})
    with raises(ConnectRefused, "is not the directory"):
        app.connect()


@pytest.mark.parametrize("is_connected", [True, False])
def test_a_closed_directory_is_refused_until_it_is_reopened(app: Application,
                                                            is_connected: bool) -> None:
    app.connect()
    if not is_connected:
        call(app.job, "disconnect")
    api("POST", f"{MAPLE}/close")
    with raises(ConnectRefused, "is closed.*delete it.*`write` token"):
        app.connect()
    api("POST", "/tokens", {"name": "idp", "role": "write", "directory": "maple"})
    app.connect()


@pytest.mark.parametrize("path", ["/api", "/directories/default"])
def test_a_wrong_path_is_named_instead_of_missing_roles(app: Application, path: str) -> None:
    with raises(Refused, "check Rollcall's URL") as error:
        app.connect(url=url_of(FRONT) + path)
    assert not isinstance(error.exception, ConnectRefused)
    assert app.has_changed_nothing()
