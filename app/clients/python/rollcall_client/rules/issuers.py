"""Compares the issuers (`iss`) of sign-ins.

One tenant of an identity provider often has several issuers, or several spellings of one. Issuers
are stored as given, and normalised only for comparison.
"""

import re

from .records import Account, Customer
from .steps import Connect

GOOGLE = "https://accounts.google.com"

#: The library adds this prefix to an account's issuer when the customer changes providers. A
#: sign-in with the stored `sub` claim still finds the account. But a sign-in with a different `sub`
#: may now match too, because the new provider may have changed the person's `sub`.
FORMER = "former:"

#: A customer, or the settings with which it is about to be connected.
Tenant = Customer | Connect

_ENTRA = re.compile(
    r"https://(?:sts\.windows\.net|login\.microsoftonline\.(?:com|us))/([^/#]+)(?:/v2\.0)?"
)
_SHARED_BY_ENTRA_TENANTS = ("common", "organizations", "consumers")
_OKTA = re.compile("https://([^/#]+)(?:/oauth2/[^/#]+)?")
_OKTA_DOMAINS = (".okta.com", ".oktapreview.com", ".okta-emea.com")
_SHARED_BY_OKTA_TENANTS = "www.okta.com"
#: Matches SAML issuers: Okta's and PingOne's by their host, and OneLogin's and Google's by `/saml`.
_SAML = re.compile(r"//www\.okta\.com/|//auth\.pingone\.[a-z.]+/[^/]+$|/saml")


def same_issuer(one: str | None, other: str | None) -> bool:
    return one is not None and other is not None and _normalise(one) == _normalise(other)


def _normalise(issuer: str) -> str:
    """Drops a trailing slash, and unifies the two spellings of Google's issuer.

    Nothing else is changed, because issuers that look alike may belong to different tenants.
    """
    without_slash = re.sub(r"/(?=#|\Z)", "", issuer, count=1)
    return GOOGLE if without_slash == "accounts.google.com" else without_slash


def issuers_of(tenant: Tenant) -> list[str]:
    return [tenant.issuer, *tenant.aliases] if tenant.issuer else []


def uses_issuer(tenant: Tenant, issuer: str | None) -> bool:
    return any(same_issuer(own, issuer) for own in issuers_of(tenant))


def has_subject(
    customer: Customer, account: Account, issuer: str | None, subject: str | None
) -> bool:
    """Returns True if the account has this subject at any of the customer's issuers.

    The issuers of one customer usually give a person the same subject.
    """
    if subject is None or account.subject != subject:
        return False
    own = without_mark(account.issuer)
    if same_issuer(own, issuer):
        return True
    return uses_issuer(customer, own) and uses_issuer(customer, issuer)


def all_subjects_are_keys(customer: Customer) -> bool:
    """Returns True if the subject of this customer's sign-ins is always the external ID.

    That is not so with SAML, which sends the external ID in a separate attribute even if
    `customer.claim` is `sub`.
    """
    if customer.claim != "sub" or customer.aliases:
        return False
    return not any(_SAML.search(issuer) for issuer in issuers_of(customer))


def without_mark(issuer: str | None) -> str | None:
    return issuer and issuer.removeprefix(FORMER)


def changes_provider(before: Tenant, after: Tenant) -> bool:
    """Naming the provider for the first time, or leaving it out, is no change."""
    return bool(before.provider and after.provider) and before.provider != after.provider


def is_same_tenant(before: Tenant, after: Tenant) -> bool:
    """Returns True if the old and new settings refer to the same tenant of the provider.

    The stored external IDs then stay valid.
    """
    if not before.issuer or not after.issuer:
        return not changes_provider(before, after)
    known = [_tenant_of(issuer, before.provider) for issuer in issuers_of(before)]
    return any(
        uses_issuer(before, issuer) or _tenant_of(issuer, after.provider) in known
        for issuer in issuers_of(after)
    )


def _tenant_of(issuer: str, provider: str | None) -> str:
    """Returns Entra ID's tenant id, an Okta organisation's host, or else the issuer itself."""
    url = _normalise(issuer).lower()
    entra = _ENTRA.fullmatch(url)
    if entra and entra[1] not in _SHARED_BY_ENTRA_TENANTS:
        return f"entra {entra[1]}"
    okta = _OKTA.fullmatch(url)
    if not okta or okta[1] == _SHARED_BY_OKTA_TENANTS:
        return issuer
    return f"okta {okta[1]}" if provider == "okta" or okta[1].endswith(_OKTA_DOMAINS) else issuer
