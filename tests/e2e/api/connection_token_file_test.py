"""The state of a connection whose provider has a token of the token file."""
import pytest

from harness import draw_token, shell, up
from scim import patch_body, same
from vendor import ask
from waiting import wait_until
from web import bearer

pytestmark = [pytest.mark.cluster(nodes=0), pytest.mark.usefixtures("own_cluster")]
CTL = '"$ROLLCALL_BIN"/rollcallctl --socket $N/raft.sock'
ROOT = "/directories/acme"
USERS = ROOT + "/scim/v2/Users"


def test_a_lost_removal_outlasts_a_write_and_a_load_blocks_nothing() -> None:
    admin, idp = bearer(draw_token("admin", "admin")), bearer(draw_token("write", "idp"))
    up()

    def shown(name: str):
        return ask(200, "GET", ROOT + "/connection", None, admin)[name]

    ask(201, "POST", "/directories", {"name": "acme", "match": "userName"}, admin)
    for name in "ann", "bob":
        ask(201, "POST", USERS, {"userName": name}, idp)
    wait_until(lambda: shown("state") == "good")
    leave, unname = ("replace", "active", False), ("replace", "userName", "")
    ask(400, "PATCH", USERS + "/1", patch_body(leave, unname), idp)
    wait_until(lambda: shown("people"))
    ask(200, "PATCH", USERS + "/1", patch_body(("replace", "title", "Baker")), idp)
    same(shown("people"), [{"id": 1, "name": "ann", "lost": "removal"}])
    ask(200, "PATCH", USERS + "/1", patch_body(leave), idp)
    same(shown("state"), "good")

    shell(f"{CTL} backup --directory acme moved && {CTL} directory remove acme </dev/null && "
          f"{CTL} directory load acme moved")
    same([shown("state"), shown("causes")], ["waiting", ["restored"]])
    ask(200, "GET", USERS, None, idp)
    wait_until(lambda: shown("state") == "attention")
