"""A leaver quits the groups that have no external ID. `d` sends as the provider."""
import uuid

import pytest

from scim import Directory, refs, same
from vendor import account, ask, bearer, configure, entry, map_group, now, shown, told

LEAVE, RETURN = ("replace", "active", False), ("replace", "active", True)


@pytest.fixture
def d(cluster: object) -> Directory:
    return Directory(uuid.uuid4().hex, match="externalId")


def _groups(d: Directory, *members: str) -> tuple[str, str]:
    """Returns a group as Okta sends it, and one as Entra ID does."""
    return (map_group(d, d.group(*members, name="Okta"), "admin"),
            map_group(d, d.group(*members, name="Entra", externalId="e"), "viewer"))


@pytest.mark.parametrize("way", ["patch", "put", "users"])
def test_a_returning_person_regains_only_the_groups_with_one(d: Directory, way: str) -> None:
    ann = d.user("ann")
    okta, entra = _groups(d, ann)
    since = now(d)
    if way == "patch":
        d.patch(ann, LEAVE)
    elif way == "put":
        d.put(ann, {"userName": "ann", "active": False})
    else:
        ask(200, "PATCH", f"{d.root}/users/{ann}", {"active": False})
    same(told(d, since), [("user.deactivated", ann), ("group.member_removed", ann),
                          ("user.roles_changed", ann)])
    d.holds(okta)
    d.holds(entra, ann)
    d.patch(ann, RETURN)
    same(entry(d, id=ann), [ann, True, ["viewer"]])
    same(shown(d, "leavers_lose_groups", "warnings"), [False, []])


def test_the_provider_may_remove_or_add_the_leaver_afterwards(d: Directory) -> None:
    ann = d.user()
    okta, _ = _groups(d, ann)
    d.patch(ann, LEAVE)
    since = now(d)
    d.patch(okta, ("remove", f'members[value eq "{ann}"]'))
    same(told(d, since), [])
    d.patch(okta, ("add", "members", refs(ann)))
    same(entry(d, id=ann), [ann, False, []])
    d.patch(ann, RETURN)
    same(entry(d, id=ann), [ann, True, ["admin", "viewer"]])


def test_going_live_takes_the_unmatched_out(d: Directory) -> None:
    configure(d, live=False)
    ann, old, older = d.user(), account(d, "old@x.example"), account(d, "older@x.example")
    okta, entra = _groups(d, ann, old, older)
    configure(d, live=True)
    d.holds(okta, ann)
    d.holds(entra, ann, old, older)


def test_groups_that_await_a_takeover_keep_their_leavers(d: Directory) -> None:
    ann = d.user()
    groups = _groups(d, ann)
    ask(200, "POST", d.root + "/release-keys")
    ask(200, "PATCH", f"{d.root}/users/{ann}", {"active": False})
    d.bearer = bearer(d, "read")
    for group in groups:
        d.holds(group, ann)


@pytest.mark.parametrize("settings, kept", [({"match": "userName"}, 2),
                                            ({"leavers_lose_groups": True}, 0)])
def test_the_settings_decide_for_all_groups(d: Directory, settings: dict, kept: int) -> None:
    configure(d, **settings)
    ann = d.user()
    _groups(d, ann)
    same(len(d.patch(ann, LEAVE).get("groups", [])), kept)
