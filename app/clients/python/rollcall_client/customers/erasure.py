"""Erases from Rollcall the directory users that are or were linked to an account."""

from ..engine.engine import Engine
from ..http.api import path_of
from ..rules import Account


def erase_users(engine: Engine, account: Account) -> list[str]:
    """Erases the account's current and former users in Rollcall, and returns their ids."""
    erased = []
    for user_id in filter(None, [*account.former_ids, account.user_id]):
        if user_id != account.user_id and _is_taken_over(engine, account, user_id):
            continue
        engine.api.found("DELETE", f"{path_of(account.customer)}/users/{user_id}?erase=true")
        erased.append(user_id)
    return erased


def _is_taken_over(engine: Engine, account: Account, user_id: str) -> bool:
    """Returns True if the account's former user now belongs to another person."""
    answer = engine.api.access(account.customer, {"id": user_id})
    key = answer.get("user", {}).get("externalId")
    if key not in (None, account.entered_key, account.user_key):
        return True
    return any(one.user_id for one in engine.store.accounts([("user_id", user_id)]))
