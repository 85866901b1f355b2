"""Warns the customer of people whom `create` declines, since they look provisioned at the IdP."""
import json

from .draft import Draft
from .messages import User

#: The prefix of a warning's kind. The user's id follows, so that each warning ends separately.
_DECLINED = "declined:"
_WARNINGS_MAX = 20


def warn_of_declined(draft: Draft, user: User) -> None:
    """Warns of a declined user, unless the limit of such warnings is reached.

    Further people get their warnings when earlier ones end, because `catch_up` retries `create`.
    """
    warnings = draft.customer.warnings
    if sum(kind.startswith(_DECLINED) for kind in warnings) >= _WARNINGS_MAX:
        return
    name = json.dumps(user.email or user.user_name or user.id, ensure_ascii=False)
    message = f"The user {name} is assigned, but the application has declined to create an account."
    warnings[_DECLINED + user.id] = message


def end_declined_warning(draft: Draft, user_id: str) -> None:
    draft.customer.warnings.pop(_DECLINED + user_id, None)
