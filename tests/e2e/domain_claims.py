"""Claims domains and requests their checks, as the set-up page does."""
from scim import Object
from vendor import ask
from waiting import wait_until


class Claim:
    def __init__(self, root: str, name: str) -> None:
        self.list_path = f"{root}/domains"
        self.name = name
        created = ask(201, "POST", self.list_path, {"name": name})
        self.host: str = created["record_name"]
        self.value: str = created["record_value"]

    def get(self) -> Object:
        return next(one for one in ask(200, "GET", self.list_path) if one["name"] == self.name)

    def request(self) -> None:
        ask(200, "PATCH", f"{self.list_path}/{self.name}", {"checking": True})

    def outcome(self) -> str:
        wait_until(lambda: not self.get()["checking"])
        return self.get()["dns"]

    def check(self) -> str:
        self.request()
        return self.outcome()


def outcomes(*claims: Claim) -> dict[str, str]:
    """Checks all claims at once, and returns the outcome for each name."""
    for claim in claims:
        claim.request()
    return {claim.name: claim.outcome() for claim in claims}
