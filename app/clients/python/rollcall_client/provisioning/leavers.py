"""When roles begin, each user gets an event, and a later deactivation queues up behind them all.

Those webhooks also create the accounts, which can take minutes. So each looks ahead for leavers.
"""
from dataclasses import replace

from ..api import Api, path_of
from ..rules.messages import Found, Json, parse_user
from ..rules.steps import Check
from ..writer import Writer

_NEWEST_LEAVERS = "events?type=user.deactivated,user.deleted&order=desc&limit=100"


def begins_roles(message: Json) -> bool:
    if message["type"] != "user.roles_changed":
        return False
    return message["data"].get("previous_roles", []) is None


def fetch_leavers(api: Api, customer: str) -> list[Found]:
    """Returns nobody if the request fails, because the leavers' own events will follow anyway."""
    page = api.try_request("GET", f"{path_of(customer)}/{_NEWEST_LEAVERS}") or {}
    return [
        Found(replace(parse_user(event["data"]["user"]), active=False), event["sequence"])
        for event in page.get("events", [])
    ]


def close_leavers(writer: Writer, leavers: list[Found]) -> None:
    """Closes their accounts as a `check` would, which also ignores what is outdated."""
    ahead = [leaver for leaver in leavers if leaver.sequence > writer.customer.sequence]
    for account in writer.store.accounts_of_users([leaver.user.id for leaver in ahead]):
        if account.open:
            leaver = next(one for one in ahead if one.user.id == account.user_id)
            writer.take(Check(account.id), {("id", leaver.user.id): leaver})
