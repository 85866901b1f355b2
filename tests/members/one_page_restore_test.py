"""People follow their invitations after Rollcall was restored from a backup."""
import pytest

from company import ctl
from harness import STACK, down, shell, up
from one_page_app import Guide, deployed, serving, status
from one_page_customers import Holder, live_customer
from scim import request, same
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]

LEAVERS = ["deactivated", "deleted"]


def _restore() -> None:
    down()
    shell('rm -r $N && "$ROLLCALL_BIN"/rollcallctl restore backup --dir $N/wal --cluster restored')
    up()
    wait_until(lambda: request("GET", "/roles").status == 200)


@pytest.mark.parametrize("framework", ["django", "express"])
def test_a_restore_revives_no_invitation_of_a_former_member(own_cluster: None,
                                                            framework: str) -> None:
    guide = Guide(framework, None)
    with deployed(guide, "new"), serving(guide, "new"):
        customer = live_customer()
        emails = {name: f"{name}@agency.example"
                  for name in ("invited", "deactivated", "deleted", "withdrawn", "late")}
        users = {name: customer.assign(email) for name, email in emails.items() if name != "late"}
        for name in LEAVERS:
            assert customer.accepts(emails[name])
        leaver = Holder(emails["deactivated"])
        ctl("backup", STACK / "backup")

        customer.change(users["deactivated"], "active", False)
        customer.delete(users["deleted"])
        customer.delete(users["withdrawn"])
        customer.assign(emails["late"])
        _restore()
        # Until the operator dismisses the warning, nobody can get in.
        assert {customer.refusal(email) for email in emails.values()} == {"unavailable"}
        [endpoint] = request("GET", "/webhooks").json
        same(request("PATCH", f"/webhooks/{endpoint['id']}", {"paused": False}).status, 200)
        customer.members()
        same({name: customer.refusal(email) for name, email in emails.items()},
             dict.fromkeys(emails, "unavailable") | dict.fromkeys(LEAVERS, "unconfirmed"))
        same(customer.refusal(emails["deleted"], confirmed=True), "unavailable")
        same(customer.members(), [])

        ctl("dismiss-restored")
        wait_until(lambda: status(guide, customer.org)["checked"])
        customer.members()
        for name in LEAVERS:
            same(customer.refusal(emails[name]), "unconfirmed")
            same(customer.refusal(emails[name], guest=True), "unconfirmed")
        same(customer.refusal(emails["late"]), "unassigned")
        assert customer.accepts(emails["invited"])

        # The library still knows that this person has left, and refuses before it writes.
        same(customer.refusal(emails["deactivated"], confirmed=True), "unassigned")
        assert leaver.gets_in(), "the refusal has ended the credentials"

        # This person never had a login, so only the provider can say again that the person left.
        customer.delete(users["withdrawn"])
        same(customer.refusal(emails["withdrawn"]), "unassigned")
        same(customer.members(), [emails["invited"]])
