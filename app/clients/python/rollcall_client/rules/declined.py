"""A person whom `create` declines looks provisioned at the provider, so the customer is warned."""
import json

from .draft import Draft
from .messages import User

#: The id of the user completes this kind, so that each warning ends by itself.
_DECLINED = "declined:"
_WARNINGS_MAX = 20


def warn_of_declined(draft: Draft, user: User) -> None:
    """Further people get their warnings when earlier ones end, because `catch_up` asks again."""
    warnings = draft.customer.warnings
    if sum(kind.startswith(_DECLINED) for kind in warnings) >= _WARNINGS_MAX:
        return
    name = json.dumps(user.email or user.user_name or user.id, ensure_ascii=False)
    message = f"The user {name} is assigned, but the application has declined to create an account."
    warnings[_DECLINED + user.id] = message


def end_declined_warning(draft: Draft, user_id: str) -> None:
    draft.customer.warnings.pop(_DECLINED + user_id, None)
