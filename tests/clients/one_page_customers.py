"""The customers and people who use the application of one_page_app.py."""
import itertools
from datetime import datetime, timedelta, timezone
from urllib.parse import urlencode

from one_page_app import members, request
from scim import patch_body, same
from vendor import ask, bearer

_numbers = itertools.count(1)


def post(path: str, **fields: object) -> dict:
    return request("POST", path, urlencode(fields))


class Holder:
    """A person who has chosen a password for a login, and has signed in."""

    def __init__(self, email: str) -> None:
        self.credentials = {"email": email, "password": f"secret-{next(_numbers)}"}
        self.credentials |= post("/choose-password", **self.credentials)
        assert self.gets_in()

    def gets_in(self) -> bool:
        answer = post("/sign-in", **self.credentials)
        assert answer["password"] == answer["session"], f"only one has ended: {answer}"
        return answer["password"]


class Customer:
    def __init__(self, domain: str | None = None) -> None:
        self.org = f"org{next(_numbers)}"
        self.domain = domain or f"{self.org}.example"
        self.path = f"/directories/{self.org}"
        self.ann = f"ann@{self.domain}"
        self.consultant = f"consultant@agency-of-{self.domain}"

    def connect(self) -> None:
        post(f"/orgs/{self.org}/provisioning")
        ask(201, "POST", f"{self.path}/domains", {"name": self.domain})
        ask(200, "PATCH", f"{self.path}/domains/{self.domain}", {"verified": True})
        self.provider = bearer(None, "write", directory=self.org)
        self.open_return_url()

    def go_live(self) -> None:
        ask(200, "PATCH", self.path, {"live": True})
        self.members()

    def open_return_url(self) -> None:
        request("GET", f"/orgs/{self.org}/provisioning")

    def members(self) -> list[str]:
        return sorted(members(self.org))

    def assign(self, email: str, key: str | None = None) -> str:
        """Returns the user's path."""
        body = {"userName": email, "externalId": key or f"key-{next(_numbers)}"}
        user = ask(201, "POST", f"{self.path}/scim/v2/Users", body, self.provider)
        self.members()
        return f"{self.path}/scim/v2/Users/{user['id']}"

    def change(self, user: str, attribute: str, value: object) -> None:
        ask(200, "PATCH", user, patch_body(("replace", attribute, value)), self.provider)
        self.members()

    def delete(self, user: str) -> None:
        ask(204, "DELETE", user, None, self.provider)
        self.members()

    def refusal(self, email: str, days_left: int = 7, **flags: bool) -> str | None:
        """Follows an invitation's link, and returns None if that has added the member."""
        expires = datetime.now(timezone.utc) + timedelta(days=days_left)
        answer = post("/accept", org=self.org, email=email, expires=expires.isoformat(), **flags)
        same(answer["accepted"], answer["refusal"] is None)
        return answer["refusal"]

    def accepts(self, email: str, days_left: int = 7, **flags: bool) -> bool:
        before = self.members()
        is_accepted = self.refusal(email, days_left, **flags) is None
        same(self.members(), sorted([*before, email.lower()]) if is_accepted else before)
        return is_accepted


def live_customer(domain: str | None = None) -> Customer:
    customer = Customer(domain)
    customer.connect()
    customer.go_live()
    return customer
