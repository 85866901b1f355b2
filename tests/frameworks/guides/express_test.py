"""The life with the Express code of docs/guides/admit.md."""

from hosted import Hosted
from life import Browser, live


class Express(Hosted):
    framework = "Express"
    language = "typescript"
    host = "express_host.js"
    accounts_table = "accounts"
    teams_table = "teams"
    members_of_team = "SELECT account::text FROM team_members WHERE team = %s"

    def own_routes(self, session: Browser) -> dict[str, bool]:
        """Express has no sessions of its own."""
        return {}


def test_the_life(cluster) -> None:
    live(Express)
