"""Warns the customer when the callback `create` declines to create an account.

Without the warning, the customer would see only that the provider has provisioned the person.
"""

import json

from .draft import Draft
from .messages import User

#: These warnings have the kind `declined:USER_ID`, so that each user's warning can be cleared
#: separately.
_DECLINED = "declined:"
_WARNINGS_MAX = 20


def warn_of_declined(draft: Draft, user: User) -> None:
    """Adds a warning that the callback `create` has declined this user.

    If too many of these warnings exist, none is added. The reconciliation job retries `create`, so
    the user gets a warning later, once there is room.
    """
    warnings = draft.customer.warnings
    if sum(kind.startswith(_DECLINED) for kind in warnings) >= _WARNINGS_MAX:
        return
    name = json.dumps(user.email or user.user_name or user.id, ensure_ascii=False)
    message = f"The user {name} is assigned, but the application has declined to create an account."
    warnings[_DECLINED + user.id] = message


def end_declined_warning(draft: Draft, user_id: str) -> None:
    draft.customer.warnings.pop(_DECLINED + user_id, None)
