"""The life with the Django code of docs/guides/admit.md."""

from typing import Callable

from hosted import Hosted
from life import Browser, live, person
from scim import same


class Django(Hosted):
    framework = "Django"
    language = "python"
    host = "django_host.py"
    accounts_table = "shop_member"
    teams_table = "shop_team"
    notices_table = "shop_notice"
    members_of_team = "SELECT member_id::text FROM shop_member_teams WHERE team_id = %s"

    def own_routes(self, session: Browser) -> dict[str, bool]:
        page = session.get("/private")
        assert page.status in (200, 302), page
        return {"login_required": page.status == 200}

    def extra_cases(self) -> list[Callable[[], None]]:
        return [self.only_the_vendors_staff_need_no_ticket]

    def admits_plain_login(self, username: str, is_staff: bool) -> bool:
        browser = Browser(self.stage.url)
        same(browser.post("/plain_login", [username, is_staff]).status, 200)
        return self.own_routes(browser)["login_required"]

    def only_the_vendors_staff_need_no_ticket(self) -> None:
        locked_out = person("bob").email
        assert self.admits_plain_login("operator", is_staff=True)
        assert not self.admits_plain_login("former-member", is_staff=False)
        assert not self.admits_plain_login(locked_out, is_staff=False)
        assert not self.admits_plain_login(locked_out, is_staff=True)


def test_the_life(cluster) -> None:
    live(Django)
