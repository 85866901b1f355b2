"""Verifies the signature of a webhook, as Standard Webhooks specifies it."""

import base64
import hmac
import re
import time
from collections.abc import Mapping
from typing import Any

from ..errors import BadSignature
from .parse import parse_json

# A signature expires after this time, so that a recorded request cannot be replayed later.
TOLERANCE_S = 300


def verify(secret: str, body: bytes, headers: Mapping[str, str]) -> Any:
    """Verifies a webhook's signature, and returns its parsed body.

    Args:
        secret: The endpoint's secret, with or without `whsec_`.
        body: The request's body as it was sent.
        headers: The request's headers, with names in any case.

    Raises:
        BadSignature: The signature is wrong or has expired.
        ValueError: The secret is empty.
    """
    key = base64.b64decode(secret.strip().removeprefix("whsec_"))
    if not key:
        raise ValueError("Receiving webhooks needs the endpoint's secret.")

    lowered = {name.lower(): value for name, value in headers.items()}
    message_id = lowered.get("webhook-id", "")
    timestamp = lowered.get("webhook-timestamp", "")
    signatures = lowered.get("webhook-signature", "")
    digest = hmac.digest(key, f"{message_id}.{timestamp}.".encode() + body, "sha256")
    expected = b"v1," + base64.b64encode(digest)

    if not _is_recent(timestamp) or not _has_signature(signatures, expected):
        raise BadSignature("The webhook's signature is wrong or too old.")
    return parse_json(body)


def _is_recent(timestamp: str) -> bool:
    if not re.fullmatch("[0-9]{1,12}", timestamp):
        return False
    return abs(time.time() - int(timestamp)) <= TOLERANCE_S


def _has_signature(header: str, expected: bytes) -> bool:
    """Returns True if the header has the expected signature.

    While a secret is being rotated, the header lists one signature for each secret.
    """
    return any(hmac.compare_digest(given, expected) for given in header.encode().split())
