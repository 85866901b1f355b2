"""Extracts a person's identity from the claims of a sign-in."""

import base64
import hashlib
import re
import string
import uuid
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

#: For each provider, the sign-in claim that contains the SCIM external ID. A provider with None has
#: no such claim by default, so the customer must configure one.
CLAIMS = {
    "okta": "sub",
    "entra": "oid",
    "authentik": "sub",
    "jumpcloud": "sub",
    "onelogin": "sub",
    "pingone": "sub",
    "pocket-id": "sub",
    "google": "sub",
    "active-directory": None,
    "openldap": None,
    "file": None,
    "other": None,
}

#: `from_broker` and `from_saml` copy the external ID into a claim with this name, regardless of
#: which attribute the provider sent it in.
KEY_CLAIM = "rollcall_key"

Claims = Mapping[str, Any]

_GUID = re.compile(r"\{?([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})\}?")
_GUID_IN_BASE64 = re.compile("[A-Za-z0-9+/]{22}==")
_PROVIDERS_OF_GUIDS = {"entra", "active-directory", "openldap"}
_LOWER_ASCII = str.maketrans(string.ascii_uppercase, string.ascii_lowercase)


@dataclass(frozen=True)
class Identity:
    issuer: str | None
    subject: str | None
    #: The value by which the user is looked up: the external ID, or the email if the customer's
    #: `claim` is `email`.
    key: str | None
    #: The email, if it can be trusted.
    address: str | None
    #: The email, even if untrusted. Rollcall uses it to diagnose an unknown external ID.
    hint: str | None
    #: True if the person uses a private Google account with a non-Gmail address, such as a company
    #: email. This field is meaningful only for Google sign-ins.
    lacks_domain: bool


def text(claim: object) -> str | None:
    """Returns a claim as a string. It may arrive as a number, or in a list (from SAML)."""
    value = claim[0] if isinstance(claim, list) and len(claim) == 1 else claim
    if isinstance(value, (str, int)) and not isinstance(value, bool):
        return str(value) or None
    return None


def fold(address: str | None) -> str | None:
    """Lowercases only ASCII, so that a Unicode look-alike never equals another person's email."""
    return address.translate(_LOWER_ASCII) if address else None


def same_address(one: str | None, other: str | None) -> bool:
    return bool(one) and fold(one) == fold(other)


def lasting_subject(subject: str | None) -> str | None:
    """Returns None for a subject that is an email, because an email can be reassigned."""
    return subject if subject and "@" not in subject else None


def lasting_key(key: str | None, *names: str | None) -> str | None:
    """Returns the external ID, or None if it merely repeats one of these userNames or emails.

    A userName or email can be reassigned to another person, so such an ID is not a stable
    identifier.
    """
    if not key:
        return None
    for name in filter(None, names):
        whole = name.lower()
        local_part = whole.split("@")[0]
        if key.lower() in (whole, local_part):
            return None
    return key


def spell(provider: str | None, key: str) -> str:
    """Converts an external ID that is a GUID to the format that the directory stores.

    In Active Directory's base64 form, the GUID's first three fields are little-endian.
    """
    if provider == "active-directory" and _GUID_IN_BASE64.fullmatch(key):
        return str(uuid.UUID(bytes_le=base64.b64decode(key)))
    guid = _GUID.fullmatch(key.lower())
    return guid[1] if guid and provider in _PROVIDERS_OF_GUIDS else key


def _read_key(provider: str | None, claim: str, claims: Claims) -> str | None:
    if claim != "sub" or KEY_CLAIM not in claims:
        return text(claims.get(claim)) or text(claims.get(KEY_CLAIM))
    # If the claim for the external ID is empty, fall back to the SAML NameID in `sub`, because
    # authentik sends the external ID there. Okta gets no fallback, because its NameID is the
    # userName.
    name_id = None if provider == "okta" else lasting_subject(text(claims.get("sub")))
    return text(claims[KEY_CLAIM]) or name_id


def identify(provider: str | None, claim: str | None, claims: Claims) -> Identity:
    email = text(claims.get("email"))
    verified = claims.get("email_verified")
    is_unverified = verified in (False, [False]) or fold(text(verified)) in ("false", "0")
    address = None if is_unverified else email
    key = address if claim == "email" else claim and _read_key(provider, claim, claims)
    is_gmail = (fold(email) or "").endswith(("@gmail.com", "@googlemail.com"))
    return Identity(
        issuer=text(claims.get("iss")),
        subject=lasting_subject(text(claims.get("sub"))),
        key=key and spell(provider, key),
        address=address,
        hint=email or text(claims.get("preferred_username")),
        lacks_domain="email_verified" in claims and not claims.get("hd") and not is_gmail,
    )


def hash_key(customer: str, key: str | None) -> str:
    """Hashes an external ID, so that it can be compared later without being stored."""
    return hashlib.sha256(f"{customer} {key or ''}".encode()).hexdigest()
