"""The adapter for a guide that has all its code on the page, and a host in tests/clients."""

import re
import shutil
from pathlib import Path

from life import CUSTOMER, Adapter, Browser, Member, Person, Unavailable
from packages import ROOT, admit_guide, install
from postgres import query
from scim import same


class Hosted(Adapter):
    framework: str
    language: str
    host: str
    accounts_table: str
    teams_table: str
    members_of_team: str

    def start(self, older: list[Person]) -> None:
        runner = install(self.language, "installed")
        page = admit_guide(self.framework)
        for name, code in re.findall(r"```\w+\n\S+ (\S+)\n(.*?)```", page, re.S):
            file = Path("installed", name)
            file.parent.mkdir(exist_ok=True)
            file.write_text(code)
        shutil.copy(Path(ROOT, "tests/clients", self.host), "installed")

        emails = [who.email for who in older]
        self.stage.run(runner, self.host, "prepare", *emails, cwd="installed")
        self.stage.run(runner, self.host, "connect", cwd="installed")
        self.stage.serve(runner, self.host, "serve", str(self.stage.port), cwd="installed")

    def sign_in(self, who: Person) -> Browser | None:
        browser = Browser(self.stage.url)
        claims = {"iss": "https://id.birch.example", "sub": who.key, "email": who.email}
        page = browser.post("/sign_in", [CUSTOMER, claims])
        if page.status == 503:
            raise Unavailable
        assert page.status in (303, 403), page
        return browser if page.status == 303 else None

    def member(self, session: Browser) -> Member | None:
        page = session.post("/me", [])
        same(page.status, 200)
        if page.json is None:
            return None
        account, roles = page.json
        return Member(str(account), roles)

    def accounts(self, email: str) -> list[str]:
        return query(f"SELECT id::text FROM {self.accounts_table} WHERE email = %s", email)

    def team(self, name: str) -> list[str] | None:
        sql = f"SELECT id FROM {self.teams_table} WHERE name = %s AND group_id IS NOT NULL"
        teams = query(sql, name)
        return query(self.members_of_team, *teams) if teams else None

    def remove(self, account: str) -> None:
        same(Browser(self.stage.url).post("/remove", [CUSTOMER, account]).status, 200)
