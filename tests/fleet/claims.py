"""The model of a directory's domains, and the requests that change model and server together."""
import re
from typing import TYPE_CHECKING, Iterable, NamedTuple

from journal import wait_until
from scim import Object

if TYPE_CHECKING:
    from directory import Directory


class Claim(NamedTuple):
    value: str
    verified: bool = False
    dns: str = "unchecked"

    def is_settled(self) -> bool:
        """The sender looks up all other claims by itself, so their `dns` may change at any time."""
        return self.verified or self.dns in ("found", "taken")

    def agrees(self, shown: Object) -> bool:
        found = Claim(shown["record_value"], shown["verified"], shown["dns"])
        if self.is_settled():
            return found == self
        return found.value == self.value and not found.is_settled()


def record_name(domain: str) -> str:
    return f"_rollcall-challenge.{domain}"


def store(d: "Directory", domain: str, claim: Claim | None) -> None:
    others = {name: one for name, one in d.settings.claims.items() if name != domain}
    d.settings = d.settings._replace(claims=others | ({domain: claim} if claim else {}))


def listed(d: "Directory") -> dict[str, Object]:
    return {one["name"]: one for one in d.ask("GET", "/domains", token=d.token["token"]).json}


def add(d: "Directory", domain: str, token: str = "") -> str:
    """Returns the value to publish."""
    shown = d.ask("POST", "/domains", {"name": domain}, (201,), token=token).json
    claim = Claim(shown["record_value"])
    assert re.fullmatch("[0-9a-f]{32}", claim.value) and claim.agrees(shown), shown
    assert shown["record_name"] == record_name(domain), shown
    store(d, domain, claim)
    return claim.value


def delete(d: "Directory", domain: str, token: str = "") -> None:
    d.ask("DELETE", f"/domains/{domain}", None, (204,), token=token)
    store(d, domain, None)


def set_verified(d: "Directory", domain: str, verified: bool) -> None:
    shown = d.ask("PATCH", f"/domains/{domain}", {"verified": verified}).json
    store(d, domain, d.settings.claims[domain]._replace(verified=verified, dns=shown["dns"]))


def request_check(d: "Directory", domain: str, token: str = "") -> None:
    d.ask("PATCH", f"/domains/{domain}", {"checking": True}, token=token)


def await_outcome(d: "Directory", domain: str, *expected: str) -> str:
    """No fault may lose a request. But a suspended sender may answer it with a timeout, or with the
    outcome of an earlier lookup. Only then is the check requested again."""
    old = d.settings.claims[domain]

    def outcome() -> str | None:
        shown = listed(d)[domain]
        assert shown["verified"] == (old.verified or shown["dns"] == "found"), \
            f"{d.name} had {old}, and after a lookup has {shown}"
        if shown["checking"]:
            return None
        if shown["dns"] in expected:
            return shown["dns"]
        assert shown["dns"] in {"failed", old.dns} - {"unchecked"}, \
            f"{d.name} has {shown}, not one of {expected}"
        request_check(d, domain)
        return None

    dns = wait_until(outcome, lambda: f"one of {expected} in {d.name}: {listed(d)[domain]}")
    store(d, domain, Claim(old.value, old.verified or dns == "found", dns))
    return dns


def follow_load(d: "Directory", neighbours: Iterable["Directory"]) -> None:
    """Tells the model which directories were in the cluster when this one was loaded."""
    held = {domain for other in neighbours if other is not d
            for domain, claim in other.settings.claims.items() if claim.verified}
    for domain, claim in d.settings.claims.items():
        if claim.verified and domain in held:
            store(d, domain, Claim(claim.value, False, "taken"))


def check(d: "Directory") -> None:
    shown, wanted = listed(d), d.settings.claims
    assert shown.keys() == wanted.keys(), f"{d.name} claims {[*shown]} instead of {[*wanted]}"
    for domain, claim in wanted.items():
        assert claim.agrees(shown[domain]), f"{d.name} has {shown[domain]} instead of {claim}"
