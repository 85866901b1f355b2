"""Claims and lookups of domains. Each operation publishes records only for a new domain, so that a
claim that a backup brings back still agrees with the DNS."""
from contextlib import contextmanager
from typing import Iterator

import claims
from directory import Directory
from dns_server import BROKEN
from fleet import Actor, Skip, operation
from operations.own_roles import manager
from operations.roles import link_of

KEPT_MAX = 8  # claims of a directory
WRONG_NAMES = ["", "test", "Acme.test", "@acme.test", "acme..test", "acme.test.", "*.acme.test",
               "zoë.test", "https://acme.test", "a." * 100 + "test", None, 7]


def claim(a: Actor, d: Directory, domain: str, token: str = "") -> str:
    if len(d.settings.claims) >= KEPT_MAX:
        claims.delete(d, next(iter(d.settings.claims)), token or manager(a, d))
    return claims.add(d, domain, token or manager(a, d))


def shared_domain(d: Directory) -> str:
    """Returns a new name without a mark, because another directory will show it too."""
    return d.text().replace("firm", "of") + ".test"


def look_up(a: Actor, d: Directory, domain: str, expected: str) -> None:
    claims.request_check(d, domain, manager(a, d))
    claims.await_outcome(d, domain, expected)


@contextmanager
def rival_of(a: Actor, d: Directory) -> Iterator[Directory]:
    rival = a.choice([one for one in a.fleet.claimants if one is not d])
    if not rival.lock.acquire(blocking=False):
        raise Skip
    try:
        yield rival
        claims.check(d)
        claims.check(rival)
    finally:
        rival.lock.release()


@operation("provider", 3)
def change_domains(a: Actor, d: Directory) -> None:
    """These claims have no record, so only staff verify them."""
    if d.settings.claims and a.randrange(2):
        claims.delete(d, a.choice([*d.settings.claims]), manager(a, d))
    domain = f"{d.text()}.test"
    claim(a, d, domain)
    for verified in a.choice([[], [True], [True, False]]):
        claims.set_verified(d, domain, verified)
    claims.check(d)


@operation("provider")
def misuse_domains(a: Actor, d: Directory) -> None:
    domain, check = f"{d.text()}.test", {"checking": True}
    path = f"/domains/{domain}"
    writes = [("POST", "/domains", {"name": f"eu.{domain}"}), ("PATCH", path, check),
              ("DELETE", path, None)]
    with link_of(d, may_map=a.random() < 0.5) as link:
        claim(a, d, domain, link)
        d.ask("POST", "/domains", {"name": domain}, (409,), token=link)
        d.ask("POST", "/domains", {"name": a.choice(WRONG_NAMES)}, (422,), token=link)
        d.ask("PATCH", f"/domains/eu.{domain}", check, (404,), token=link)
        for token in link, a.fleet.support_token:
            d.ask("PATCH", path, {"verified": True} | a.choice([{}, check]), (403,), token=token)
        a.choice(a.fleet.claimants).ask("GET", "/domains", None, (404,), token=link)
    for token in d.token["token"], a.fleet.read_token, a.fleet.vendor_token:
        d.ask(*a.choice(writes), (403,), token=token)
    claims.check(d)


@operation("claimant")
def correct_and_tidy_records(a: Actor, d: Directory) -> None:
    """One domain first has a wrong record, and the other later. Both end up verified."""
    def publish(domain: str, outcome: str) -> None:
        value = d.settings.claims[domain].value
        if outcome == "alias":
            a.fleet.dns.publish(f"host.{domain}", value)
        records = {"found": [f'TXT "{value}"'], "missing": [], "alias": [f"CNAME host.{domain}."],
                   "other_value": [f'TXT "{value}0"']}
        a.fleet.dns.set(claims.record_name(domain), *records[outcome])

    domains = f"{d.text()}.test", f"{d.text()}.test"
    wrong = a.choice(["missing", "alias", "other_value"])
    with link_of(d, may_map=False) as link:
        for domain in domains:
            claim(a, d, domain, link)
        for outcomes in (wrong, "found"), ("found", wrong):
            for domain, outcome in zip(domains, outcomes):
                publish(domain, outcome)
                claims.request_check(d, domain, link)
            for domain, outcome in zip(domains, outcomes):
                claims.await_outcome(d, domain, outcome)


@operation("claimant")
def fail_lookup(a: Actor, d: Directory) -> None:
    domain = f"{d.text()}.{BROKEN}"
    claim(a, d, domain)
    claims.set_verified(d, domain, a.random() < 0.7)
    look_up(a, d, domain, "failed")


@operation("claimant")
def claim_again(a: Actor, d: Directory) -> None:
    """Neither the first claim's record nor its late lookup verifies the second."""
    domain = f"{d.text()}.test"
    a.fleet.dns.publish(claims.record_name(domain), claim(a, d, domain))
    claims.request_check(d, domain)
    claims.delete(d, domain)
    claim(a, d, domain)
    look_up(a, d, domain, "other_value")


@operation("claimant", 2)
def compete_for_domain(a: Actor, d: Directory) -> None:
    """Only one of two lookups verifies. The loser asks again once the winner has gone."""
    def take_over() -> None:
        claims.check(loser)
        look_up(a, loser, domain, "found")

    domain = shared_domain(d)
    with rival_of(a, d) as rival:
        both = d, rival
        a.fleet.dns.publish(claims.record_name(domain), *(claim(a, one, domain) for one in both))
        for one in both:
            claims.request_check(one, domain)
        ends = {claims.await_outcome(one, domain, "found", "taken"): one for one in both}
        assert len(ends) == 2, f"{domain} is {[*ends]} in both {d.name} and {rival.name}"
        winner, loser = ends["found"], ends["taken"]
        if a.randrange(2):
            winner.reload(a.fleet.stack, a.node, while_deleted=take_over)
            claims.follow_load(winner, [loser])
            claims.check(winner)
            claims.set_verified(winner, domain, True)  # Staff may share a domain.
            claims.check(loser)
            claims.delete(winner, domain)
        else:
            claims.delete(winner, domain)
            take_over()
