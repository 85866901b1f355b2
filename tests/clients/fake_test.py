"""Both fakes must give a node's answers and events, in its order. SEED chooses the stories."""
import json
import os
import subprocess
import sys
from pathlib import Path
from random import Random
from typing import Any

import pytest

from fake.story import ROLES, Story
from scim import Object, request

DECLARED = ["title", "costCenter", "manager", "badge"]

pytestmark = [pytest.mark.needs("npm"),
              pytest.mark.cluster(ROLLCALL_ATTRIBUTES=",".join(f"{one}={one}" for one in DECLARED))]

HERE = Path(__file__).resolve().parent
OPTIONS = {"attributes": DECLARED, "roles": [*ROLES, "member"]}
SEED = int(os.environ.get("SEED") or 1)
PLAYERS = [[sys.executable, HERE / "fake/player.py"], ["node", HERE / "fake/player.mjs"]]
# The members of responses that the libraries read, besides lists and sequence numbers.
MEMBERS = ["user", "roles", "allowed", "confirmed", "live", "reason", "match", "id", "name",
           "description", "provider", "externalId", "attributes", "email", "active"]


def _sequence(number: int, warnings: list[int]) -> int:
    """The fakes have no warnings, whose events take sequence numbers at a node."""
    return number - sum(warning <= number for warning in warnings)


def _event(event: Object, warnings: list[int]) -> list:
    data = dict(event["data"])
    data.pop("cause", None)  # The libraries do not read it, so the fakes omit it.
    resource = data.pop("resource", {})
    if event["type"].startswith("user."):
        data["resource"] = {name: resource[name] for name in resource.keys() - {"meta", "schemas"}}
    return [event["directory"], _sequence(event["sequence"], warnings), event["type"], data]


def _change(change: Object) -> list:
    """The libraries read a user's whole resource, and of a group only its names."""
    resource = change.get("resource", {})
    names = {"id", "displayName", "externalId"}
    if change["type"] == "User":
        names = resource.keys() - {"meta", "schemas"}
    return [change["type"], change["id"], change.get("group"),
            {name: resource.get(name) for name in names}]


def _body(body: Any, warnings: list[int]) -> Any:
    if isinstance(body, list):
        return [_body(one, warnings) for one in body]
    return {name: body[name] for name in MEMBERS if name in body} | {
        "sequence": _sequence(body.get("sequence", -1), warnings),
        "users": _body(body.get("users", []), warnings) if "more" in body else [],
        "manager": body.get("manager") and [body["manager"]["id"], body["manager"]["externalId"]],
        "Resources": _body(body.get("Resources", []), warnings),
        "changes": sorted((_change(one) for one in body.get("changes", [])
                           if not one.get("deleted")), key=lambda one: one[:3]),
        "events": [_event(event, warnings) for event in body.get("events", [])]}


def _essence(outcome: Object, warnings: list[int]) -> list:
    result = outcome["result"]
    if isinstance(result, list):
        status, body = result
        result = [status, _body(body or {}, warnings)]
    return [result, *(_event(event, warnings) for event in outcome["events"])]


def _compare(name: str, tell=Story.tell, **settings: object) -> None:
    story = Story(Random(f"{name} {SEED}"), f"{name}-{os.getpid()}", **settings)
    tell(story)
    warnings = [number for outcome in story.outcomes for number in outcome["warnings"]]
    for player in PLAYERS:
        output = subprocess.check_output([*player, json.dumps(OPTIONS)],
                                         input=json.dumps(story.steps).encode())
        for step, outcome, line in zip(story.steps, story.outcomes, output.splitlines(),
                                       strict=True):
            real = _essence(outcome, warnings)
            fake = _essence(json.loads(line), [])
            assert fake == real, f"{player[-1].name}, SEED={SEED}, {step}: {fake}, not {real}"


@pytest.fixture(scope="module", autouse=True)
def roles(cluster: Path) -> None:
    for role in OPTIONS["roles"]:
        request("POST", "/roles", {"name": role})


def test_where_leavers_lose_their_groups() -> None:
    _compare("okta", leavers_lose_groups=True)


def test_a_leaver_quits_only_the_groups_without_an_external_id() -> None:
    _compare("returning", Story.tell_of_a_returning_leaver)


def test_with_a_default_role() -> None:
    _compare("entra", default_role="member")


def test_a_recreated_person_and_released_keys() -> None:
    _compare("anew", Story.tell_of_a_new_start)


def test_attributes_and_managers() -> None:
    _compare("managers", Story.tell_of_managers)


def test_an_email_that_two_active_users_share_finds_nobody() -> None:
    _compare("shared", Story.tell_of_a_shared_email)
