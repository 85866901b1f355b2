"""The life of deploy/examples/fastapi."""
import re
import runpy
import sys
from typing import Any, Callable

from alembic.autogenerate import compare_metadata
from alembic.migration import MigrationContext
from sqlalchemy import create_engine

from harness import STACK, issue
from life import CUSTOMER, Adapter, Browser, Member, Person, Unavailable, live
from oidc_issuer import Issuer
from places import EXAMPLES, LIBRARY, ROOT
from postgres import query
from scim import same
from web import PATIENCE_S, connections

EXAMPLE = EXAMPLES / "fastapi"


class FastApi(Adapter):
    def start(self, older: list[Person]) -> None:
        self.issuer = Issuer(self.stage)
        self.stage.variables.update(CUSTOMER=CUSTOMER, DATABASE_URL="postgresql+asyncpg://",
                                    PYTHONPATH=f"{LIBRARY}:{EXAMPLE}", SESSION_SECRET="secret")
        # HTTPX would parse all of the system's certificates at each sign-in.
        issue("unused")
        self.stage.variables["SSL_CERT_FILE"] = str(STACK / "unused.pem")
        self.stage.variables["ROLLCALL_TIMEOUT"] = str(PATIENCE_S)
        self.manage("migrate")
        for who in older:
            query("INSERT INTO members (customer, email) VALUES (%s, %s)", CUSTOMER, who.email)
        assert self.manage("connect", "okta").startswith("http")
        self.stage.serve(sys.executable, "-m", "uvicorn", "main:app",
                         f"--port={self.stage.port}", "--log-level=warning")
        vars(connections).clear()  # nginx may have closed an idle one.

    def manage(self, *words: str) -> str:
        return self.stage.run(sys.executable, "-m", "manage", *words)

    def sign_in(self, who: Person) -> Browser | None:
        browser = Browser(self.stage.url)
        page = self.issuer.sign_in(browser, f"/login/{CUSTOMER}", who)
        if page.status == 503:
            raise Unavailable
        assert page.status in (307, 403), page
        return browser if page.status == 307 else None

    def member(self, session: Browser) -> Member | None:
        page = session.get("/me")
        assert page.status in (200, 401), page
        return Member(str(page.json["id"]), page.json["roles"]) if page.status == 200 else None

    def own_routes(self, session: Browser) -> dict[str, bool]:
        """FastAPI has no routes that take a session."""
        return {}

    def accounts(self, email: str) -> list[str]:
        return query("SELECT id::text FROM members WHERE email = %s", email)

    def team(self, name: str) -> list[str] | None:
        found = query("""SELECT array(SELECT member::text FROM team_members WHERE team = id)
                         FROM teams WHERE name = %s AND group_id IS NOT NULL""", name)
        return found[0] if found else None

    def remove(self, account: str) -> None:
        self.manage("remove", account)

    def extra_cases(self) -> list[Callable[[], None]]:
        return [self.bad_requests_are_refused, alembic_keeps_the_librarys_tables]

    def bad_requests_are_refused(self) -> None:
        browser = Browser(self.stage.url)
        same(browser.post("/webhook", {}).status, 401)
        same(browser.get("/me").status, 401)
        same(browser.get("/login/unknown").status, 404)
        same(browser.get(f"/callback/{CUSTOMER}?code=1&state=2").status, 400)


def alembic_keeps_the_librarys_tables() -> None:
    tables = runpy.run_path(str(EXAMPLE / "tables.py"))

    def proposals(**options: Any) -> list[str]:
        with create_engine("postgresql://").connect() as db:
            context = MigrationContext.configure(db, opts=options)
            return [change[0] for change in compare_metadata(context, tables["metadata"])]

    same(proposals().count("remove_table"), 4)
    same(proposals(include_name=tables["include_name"]), [])


def test_the_guide_quotes_the_example() -> None:
    guide = (ROOT / "docs/guides/fastapi.md").read_text() + (EXAMPLE / "README.md").read_text()
    excerpts = re.findall(r"```python\n# (\S+)\n(.*?)```", guide, re.S)
    assert excerpts and len(excerpts) == guide.count("```python")
    for name, excerpt in excerpts:
        assert excerpt in (EXAMPLE / name).read_text(), excerpt


def test_the_life(cluster) -> None:
    live(FastApi)
