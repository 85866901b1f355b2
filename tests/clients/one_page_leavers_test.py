"""Leavers lose access with the code of the guides. tests/members has further cases.

The tests of a framework share one application. Each has customers and a domain of its own."""
from collections.abc import Iterator

import pytest

from one_page_app import Guide, add_login, deployed, members, serving
from one_page_customers import Holder, live_customer
from scim import same
from vendor import ask

pytestmark = pytest.mark.needs("clients")


class _Cases:
    framework: str

    @pytest.fixture(scope="class", autouse=True)
    @classmethod
    def guide(cls, own_cluster) -> Iterator[Guide]:
        guide = Guide(cls.framework, None)
        with deployed(guide, "new"), serving(guide, "new"):
            yield guide

    def test_a_reused_external_id_does_not_readmit_the_leaver(self) -> None:
        customer = live_customer()
        user = customer.assign(customer.ann, key="E-1042")
        leaver = Holder(customer.ann)
        customer.delete(user)
        customer.assign(customer.ann, key="E-1042")
        same(customer.members(), [customer.ann])
        assert not leaver.gets_in()

    def test_a_member_without_an_email_does_not_keep_a_leaver_in(self) -> None:
        customer = live_customer()
        add_login(None, **{customer.org: "contractor"})
        customer.open_return_url()
        body = {"userName": customer.ann, "externalId": "ann"}
        user = ask(201, "POST", f"{customer.path}/scim/v2/Users", body, customer.provider)
        assert members(customer.org) == {None: "contractor", customer.ann: "member"}
        ask(204, "DELETE", f"{customer.path}/scim/v2/Users/{user['id']}", None, customer.provider)
        assert members(customer.org) == {None: "contractor"}


class TestDjango(_Cases):
    framework = "django"


class TestExpress(_Cases):
    framework = "express"
