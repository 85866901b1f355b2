"""Warnings on roles, refusals, keys and delivery: each mistake, beside the routine that is none."""
from datetime import timedelta

import pytest

from scim import Directory, patch_body, refs, same
from timeline import announced, await_notes, hire, new_directory, on_timeline, warns
from vendor import access, ask, bearer, configure, map_group
from waiting import wait_until
from webhooks import Endpoint, Receiver, head

pytestmark = [pytest.mark.slow, pytest.mark.cluster(ROLLCALL_WORKERS=1)]

SOON = timedelta(minutes=5)
OVERDUE = timedelta(minutes=16)
NEXT_WEEK = timedelta(days=8)
DEACTIVATE = ("replace", "active", False)


@pytest.fixture(scope="module", autouse=True)
def catalogue(cluster):
    for role in "admin", "viewer":
        ask(201, "POST", "/roles", {"name": role})


def _staff(d: Directory, count: int) -> list[str]:
    return [hire(d, f"p{number}") for number in range(count)]


def _set_rules(d: Directory, attribute: str, **roles: str) -> None:
    rules = [{"attribute": attribute, "value": value, "roles": [role]}
             for value, role in roles.items()]
    ask(200, "PUT", d.root + "/rules", {"rules": rules})


def _dismiss_by_link(d: Directory, kind: str) -> None:
    path = f"{d.root}/warnings/{kind}"
    ask(403, "DELETE", path, None, bearer(d, "setup"))
    ask(204, "DELETE", path, None, bearer(d, "setup", may_map=True))


# --- roles_lost ---

@on_timeline
def test_a_roles_last_holder_may_leave_in_any_way(d):
    ann, bob, cy, di, _ = _staff(d, 5)
    group = map_group(d, d.group(ann), "admin")
    d.patch(ann, DEACTIVATE)
    d.patch(group, ("remove", "members", refs(ann)))
    warns(d)
    d.patch(group, ("add", "members", refs(bob)))
    d.patch(group, ("remove", "members", refs(bob)))
    d.patch(bob, DEACTIVATE)
    warns(d)
    d.patch(group, ("add", "members", refs(cy)))
    d.delete(cy)
    warns(d)
    configure(d, leavers_lose_groups=True)
    d.patch(group, ("add", "members", refs(di)))
    d.patch(di, DEACTIVATE)
    warns(d)
    d.delete(group)
    warns(d)
    same(announced(d), [])


@on_timeline
def test_the_last_holder_may_leave_after_a_colleagues_demotion(d):
    ann, bob = _staff(d, 2)
    group = map_group(d, d.group(ann, bob), "admin")
    d.patch(group, ("remove", "members", refs(bob)))
    d.delete(ann)
    warns(d)


@on_timeline
def test_the_only_trainee_may_become_a_nurse(d):
    _set_rules(d, "title", Trainee="viewer", Nurse="admin")
    d.patch(hire(d, "ann", title="Trainee"), ("replace", "title", "Nurse"))
    warns(d)


@on_timeline
def test_the_only_holder_may_change_groups_in_either_order(d):
    ann = hire(d, "ann")
    viewers = map_group(d, d.group(ann, name="Viewers"), "viewer")
    admins = map_group(d, d.group(name="Admins"), "admin")
    d.patch(viewers, ("remove", "members", refs(ann)))
    d.patch(admins, ("add", "members", refs(ann)))
    warns(d)
    d.patch(viewers, ("add", "members", refs(ann)))
    d.patch(admins, ("remove", "members", refs(ann)))
    warns(d)


@on_timeline
def test_a_new_provider_may_claim_a_group_before_its_members(d):
    group = map_group(d, d.group(hire(d, "ann"), externalId="old"), "admin")
    ask(200, "POST", d.root + "/release-keys")
    d.bearer = bearer(d, "write")
    same(d.group(externalId="new"), group)
    warns(d)


@on_timeline
def test_a_second_provider_that_deletes_a_small_staff_warns(d):
    users = _staff(d, 3)
    d.bearer = bearer(d, "write")
    hire(d, "stranger")
    for user in users:
        d.delete(user)
    warns(d, mass_removal={"users": 3})


@on_timeline
def test_a_project_ends_with_its_role(d):
    ask(201, "POST", d.root + "/roles", {"name": "_project"})
    d.delete(map_group(d, d.group(*_staff(d, 12)), "_project"))
    warns(d, roles_lost={"roles": ["_project"], "users": 12})
    ask(204, "DELETE", d.root + "/roles/_project")
    warns(d)


@on_timeline
def test_a_small_loss_expires(d):
    d.delete(map_group(d, d.group(hire(d, "ann")), "admin"))
    yield OVERDUE
    warns(d, roles_lost={"roles": ["admin"], "users": 1})
    yield NEXT_WEEK
    warns(d)
    wait_until(lambda: announced(d, "directory.warning_ended") == ["roles_lost"])


@on_timeline
def test_a_loss_that_becomes_large_is_announced_again_and_stays(d):
    ann, *others = _staff(d, 20)
    viewers = map_group(d, d.group(*others, name="Viewers"), "viewer")
    d.delete(map_group(d, d.group(ann), "admin"))
    yield SOON
    wait_until(lambda: announced(d) == ["roles_lost"])
    d.delete(viewers)
    yield OVERDUE
    wait_until(lambda: announced(d) == ["roles_lost"] * 2)
    yield NEXT_WEEK
    warns(d, roles_lost={"users": 20})
    _dismiss_by_link(d, "roles_lost")
    warns(d)


# --- roles_kept ---

def _entra_roles(*values: str) -> list[dict]:
    return [{"primary": False, "type": "WindowsAzureActiveDirectoryRole", "display": value,
             "value": value} for value in values]


def _demote_by_add(d: Directory, name: str) -> str:
    user = hire(d, name, roles=_entra_roles("Admin"))
    d.patch(user, ("add", "roles", _entra_roles("Reader")))
    return user


@on_timeline
def test_a_kept_role_warns_until_each_users_roles_are_replaced(d):
    ann, bob, cy = (_demote_by_add(d, name) for name in ("ann", "bob", "cy"))
    warns(d)
    _set_rules(d, "roles.value", Admin="admin", Reader="viewer")
    d.patch(bob, ("replace", "roles", _entra_roles("Reader")))
    d.patch(cy, DEACTIVATE)
    same(access(d, id=ann)["roles"], ["admin", "viewer"])
    warns(d, roles_kept={})
    d.patch(ann, ("replace", "roles", _entra_roles("Reader")))
    warns(d)
    d.patch(cy, ("replace", "active", True))
    warns(d, roles_kept={})
    _dismiss_by_link(d, "roles_kept")
    warns(d)


@on_timeline
def test_an_add_that_names_every_role_keeps_none(d):
    _set_rules(d, "roles.value", Admin="admin")
    ann = hire(d, "ann")
    d.patch(ann, ("add", "roles", _entra_roles("Admin")))
    d.patch(ann, ("add", "roles", _entra_roles("Admin", "Reader")))
    warns(d)


@on_timeline
def test_a_release_forgets_kept_roles(d):
    _set_rules(d, "roles.value", Admin="admin")
    _demote_by_add(d, "ann")
    warns(d, roles_kept={})
    ask(200, "POST", d.root + "/release-keys")
    warns(d)


# --- refused ---

def _refuse_patch(d: Directory, user: str, *operations: tuple) -> None:
    d.send(400, "PATCH", f"/Users/{user}", patch_body(*operations, ("shred", "title", "x")))


@on_timeline
def test_any_refused_value_of_active_but_true_is_a_deactivation(d):
    values = 0, "0", {"active": False}, "disabled", True, "True"
    users = _staff(d, len(values))
    for user, value in zip(users, values):
        _refuse_patch(d, user, ("replace", "active", value))
    warns(d, refused={"users": 6})
    for user in users:
        d.patch(user, ("replace", "title", "Baker"))
    warns(d, refused={"users": 4})


@on_timeline
def test_only_a_write_of_active_settles_a_refused_deactivation(d):
    users = ann, bob, cy, di, ed = _staff(d, 5)
    _refuse_patch(d, ann, DEACTIVATE)
    _refuse_patch(d, bob, ("Replace", None, {"active": "False"}))
    d.send(404, "PUT", f"/scim/v2/Users/{cy}", {"userName": "cy", "active": False})
    d.send(404, "DELETE", f"/scim/v2/Users/{di}")
    _refuse_patch(d, ed)
    warns(d, refused={"users": 5})
    for user in users:
        d.patch(user, ("replace", "title", "Baker"))
    warns(d, refused={"users": 4})
    d.patch(ann, DEACTIVATE)
    d.patch(bob, ("replace", "active", True))
    d.delete(cy)
    warns(d, refused={"users": 1})


@on_timeline
def test_a_write_that_overtakes_the_note_does_not_settle_it(d):
    ann = hire(d, "ann")
    _refuse_patch(d, ann, DEACTIVATE)
    _refuse_patch(d, ann)
    d.patch(ann, ("replace", "title", "Baker"))
    warns(d, refused={"users": 1})


@on_timeline
def test_a_refused_group_counts_while_it_is_mapped(d):
    group = map_group(d, d.group(), "admin")
    d.send(400, "PATCH", f"/Groups/{group}", patch_body(("shred", "members")))
    warns(d, refused={"groups": 1})
    ask(204, "DELETE", f"{d.root}/mappings/{group}")
    warns(d)


@on_timeline
def test_people_may_be_unassigned_at_the_former_provider(d):
    def unassign(user: str) -> None:
        d.send(401, "PATCH", f"/Users/{user}", patch_body(DEACTIVATE), former)

    early, late = _staff(d, 2)
    ask(200, "POST", d.root + "/release-keys")
    former, d.bearer = d.bearer, bearer(d, "write")
    unassign(early)
    await_notes()
    same([hire(d, name, externalId=f"new-{name}") for name in ("p0", "p1")], [early, late])
    configure(d, live=True)
    unassign(late)
    warns(d)


@on_timeline
def test_a_warning_that_was_only_read_gets_its_end(d):
    """Within the hour, its second beginning has no event."""
    ann = hire(d, "ann")
    for count in 1, 2:
        _refuse_patch(d, ann)
        warns(d, refused={})
        wait_until(lambda: announced(d))
        d.patch(ann, ("replace", "title", "Baker"))
        wait_until(lambda: announced(d, "directory.warning_ended") == ["refused"] * count)
    same(announced(d), ["refused"])


# --- keys ---

@on_timeline
def test_one_persons_miss_does_not_blame_a_proven_mapping(d):
    for name in "ann", "bob":
        hire(d, name, emails=[{"value": f"{name}@x.example"}])
    access(d, externalId="key-ann")
    yield NEXT_WEEK
    access(d, 404, externalId="recreated", hint="ann@x.example")
    access(d, externalId="key-bob", hint="ann@x.example")
    warns(d)
    access(d, 404, externalId="other", hint="bob@x.example")
    warns(d, keys={"cause": "sign_ins", "users": 2})


# --- delivery ---

def _refusing_endpoint(d: Directory, *answer: int | str) -> tuple[Endpoint, Receiver]:
    receiver = Receiver(lambda _: head(*answer))
    endpoint = Endpoint(receiver.url, d, sync=True)
    endpoint.failure()
    return endpoint, receiver


@on_timeline
def test_a_short_deploy_shows_nowhere(d):
    endpoint, receiver = _refusing_endpoint(d, 502)
    yield SOON
    warns(d)
    receiver.answer = lambda _: head(200)
    endpoint.patch(paused=False)
    wait_until(lambda: not endpoint.get()["syncing"])
    assert "delivery" not in str([post.json for post in receiver.posts])
    yield OVERDUE
    warns(d)
    same(announced(d) + announced(d, "directory.warning_ended"), [])


@on_timeline
def test_a_lasting_refusal_warns_at_another_endpoint(d):
    endpoint, receiver = _refusing_endpoint(d, 404)
    staff = Receiver()
    Endpoint(staff.url, d, types=["directory.warning", "directory.warning_ended"])
    yield OVERDUE
    warns(d, delivery={})
    same(staff.got(1)[0].json["data"]["warning"]["kind"], "delivery")
    receiver.answer = lambda _: head(200)
    endpoint.patch(paused=False)
    same(staff.got(2)[1].json["type"], "directory.warning_ended")
    warns(d)


@on_timeline
def test_a_paused_endpoint_does_not_warn(d):
    gone = new_directory()
    Endpoint(Receiver(lambda _: head(410)).url, gone, sync=True)
    endpoint, _ = _refusing_endpoint(d, 500)
    yield OVERDUE
    warns(gone)
    warns(d, delivery={})
    endpoint.patch(paused=True)
    warns(d)


@on_timeline
def test_a_deferred_batch_warns_until_its_endpoint_is_deleted(d):
    receiver = Receiver(lambda _: head(413, "Retry-After: 3600"))
    with Endpoint(receiver.url, d, batch=100, paused=True, sync=False) as endpoint:
        _staff(d, 8)
        endpoint.patch(paused=False)
        endpoint.failure()
        yield OVERDUE
        warns(d, delivery={})
    warns(d)


# --- source ---

@on_timeline
def test_a_sync_has_an_overdue_source_and_no_expired_loss(d):
    d.delete(map_group(d, d.group(hire(d, "ann")), "admin"))
    runs = d.root + "/source/runs"
    number = ask(201, "POST", runs, {"type": "ldap", "every": 3600}, d.bearer)["run"]
    ask(204, "PUT", f"{runs}/{number}", {}, d.bearer)
    warns(d, roles_lost={})
    yield NEXT_WEEK
    warns(d, source={"state": "overdue"})
    receiver = Receiver()
    Endpoint(receiver.url, d, sync=True)
    ends = wait_until(lambda: [post.json["data"] for post in receiver.posts[:]
                               if post.json["type"] == "sync.finished"])
    same([warning["kind"] for warning in ends[0]["warnings"]], ["source"])
