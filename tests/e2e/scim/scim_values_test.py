"""No SCIM write loses a value in silence."""
import copy
import json
import random

import pytest

from scim import ENTERPRISE, Directory, events, patch_body, path_of, refs, request, same
from waiting import wait_until

pytestmark = pytest.mark.cluster(nodes=3, ROLLCALL_SNAPSHOT_ENTRIES=100)

HR = "urn:acme:hr"
URNS = [HR, "urn:scim:schemas:extension:acme:1.0", "urn:x:2.0:user", "urn:y:2.0:User", "corp:it",
        "urn:z:1.0:user:custom", "urn:z:Space", "https://example.org/scim"]
EAST, WEST = ({"value": "editor", "site": site} for site in ("east", "west"))
GUEST = "bo_home.example#EXT#@acme.example"


def _attributes(resource):
    return {name: value for name, value in resource.items()
            if name not in ("schemas", "id", "meta", "groups", "externalId", "userName", "active")}


def _becomes(d, stored, operation, wanted):
    user = d.user(**stored)
    same(_attributes(d.patch(user, operation)), wanted)
    d.delete(user)


def _step(rng, model, fresh):
    """Changes one attribute of the model, and returns a spelling of that operation."""
    urn = rng.choice(URNS + [""] * 4)
    name = rng.choice(["badges", "Keys", "tags", "home", "Desk", f"new{fresh}"] if urn else
                      ["roles", "entitlements", "phoneNumbers"])
    holder, path = (model[urn], f"{urn}:{name}") if urn else (model, name)
    old, verb = holder.get(name), rng.choice(["add", "replace"])
    if old is None:
        holder[name] = {"a": fresh}
        return verb, path, {"a": fresh}
    path = rng.choice([path, path, path.upper(), path.lower()])
    if isinstance(old, dict):
        value = {rng.choice(["city", "zip", "value"]): fresh}
        old.update(value)
    elif len(old) > 1 and rng.random() < 0.3:
        gone = old.pop(rng.randrange(len(old)))
        return "remove", path, rng.choice([gone, [gone]])
    else:
        new = fresh if name == "tags" else rng.choice(
            [{"value": fresh}, {"value": "editor", "site": fresh},
             {"value": "editor", "type": "t", "scope": {"sites": [fresh]}}])
        old.append(new)
        verb, value = "add", rng.choice([new, [new]])
    forms = [(path, value), (None, {path: value})]
    if urn and "/" not in urn:
        forms += [(urn, {name: value}), (None, {urn: {name: value}})]
    return verb, *rng.choice(forms)


def test_an_add_removes_nothing_and_nothing_changes_outside_a_path(d: Directory):
    extension = {"badges": refs("gate"), "Keys": [EAST], "tags": ["a"], "level": 3,
                 "home": {"city": "A", "zip": "1"}, "Desk": {"value": "7"}}
    for seed in range(12):
        rng = random.Random(seed)
        model = {urn: copy.deepcopy(extension) for urn in URNS}
        model |= {name: [EAST] for name in ("roles", "entitlements", "phoneNumbers")}
        user = d.user(f"seed{seed}", **model)
        for step in range(20):
            operations = [_step(rng, model, f"v{step}x{i}") for i in range(rng.randint(1, 5))]
            assert _attributes(d.patch(user, *operations)) == model, (seed, operations)
        same(_attributes(d.get(user)), model)


def test_an_object_for_a_whole_extension_sets_each_attribute(d: Directory):
    _becomes(d, {}, ("add", HR, {"a": 1}), {HR: {"a": 1}})
    _becomes(d, {HR: {"a": 1, "b": 2}}, ("replace", HR, {"a": None}), {HR: {"b": 2}})
    nested = {HR: {"a": 1}, f"{HR}:pay": {"b": 2}}
    _becomes(d, {}, ("add", None, nested), nested)
    _becomes(d, {"urn:x:user": {"a": 1}}, ("add", None, {"urn:x:user:b": {"c": 2}}),
             {"urn:x:user": {"a": 1, "b": {"c": 2}}})
    old, new = ({"value": value, "primary": True} for value in "ab")
    _becomes(d, {HR: {"keys": [old]}}, ("add", HR, {"keys": [new]}),
             {HR: {"keys": [old | {"primary": False}, new]}})


def test_what_0_4_0_misplaced_is_found_and_removed(d: Directory):
    badges, home = f"{HR}:badges", f"{HR}:home"
    stored = {HR: {"badges": refs("gate")}, badges: {"value": "lab"}}
    d.finds(f'{badges}.value eq "lab" and {badges}.value eq "gate"', d.user("ann", **stored))
    _becomes(d, stored, ("remove", badges), {})
    for operation, left in [(("add", badges, {"value": "roof"}), ["gate", "lab", "roof"]),
                            (("replace", badges, refs("roof")), ["roof"]),
                            (("remove", badges, refs("gate")), ["lab"]),
                            (("remove", f'{badges}[value eq "gate"]'), ["lab"]),
                            (("remove", f"{badges}:value"), ["gate"])]:
        _becomes(d, stored, operation, {HR: {"badges": refs(*left)}})
    _becomes(d, {badges: {"value": "lab"}}, ("add", badges, refs("roof")),
             {HR: {"badges": refs("lab", "roof")}})
    split = {HR: {"home": {"zip": "1"}}, home: {"city": "B"}}
    _becomes(d, split, ("remove", home), {})
    _becomes(d, split, ("remove", f"{home}.zip"), {home: {"city": "B"}})
    _becomes(d, split, ("remove", f"{home}.city"), {HR: {"home": {"zip": "1"}}})
    _becomes(d, split, ("replace", home, {"zip": "2", "city": "C"}),
             {HR: {"home": {"zip": "2"}}, home: {"city": "C"}})


def test_a_list_that_0_3_0_misplaced_keeps_its_elements(d: Directory):
    for path, value in [(f"{HR}:tags", "b"), (f"{HR}:tags", ["b"]), (HR, {"tags": "b"})]:
        _becomes(d, {"urn:acme": {"hr": {"tags": ["a"]}}}, ("add", path, value),
                 {"urn:acme": {"hr": {"tags": ["a", "b"]}}})


def test_a_vendors_sub_attribute_keeps_elements_apart(d: Directory):
    plain = {"value": "editor"}
    for name in ("roles", "entitlements", "ims"):
        stored = {name: [plain, EAST, WEST]}
        _becomes(d, stored, ("add", name, {"SITE": "west", "value": "Editor", "display": "W"}),
                 {name: [plain, EAST, WEST | {"display": "W"}]})
        _becomes(d, stored, ("remove", name, [WEST]), {name: [plain, EAST]})
        _becomes(d, stored, ("remove", name, ["EDITOR"]), {})
        _becomes(d, stored, ("replace", f'{name}[site eq "west"].site', "east"),
                 {name: [plain, EAST]})
        _becomes(d, {name: [plain, EAST]}, ("remove", name, [WEST]), {name: [plain, EAST]})
        _becomes(d, {name: [EAST, WEST | {"level": 1}]}, ("remove", name, [WEST]), {name: [EAST]})


def test_a_role_in_json_text_keeps_its_other_members(d: Directory):
    for key, values in [("site", "ew"), ("level", (1, 2)), ("all", (True, False)), ("type", "ab")]:
        one, other = ({"value": "editor", key: value} for value in values)
        texts = [json.dumps(role | {"id": "r", "password": "p"}) for role in (one, other)]
        _becomes(d, {"roles": texts[:1]}, ("add", "roles", texts[1]), {"roles": [one, other]})
        for removal in [("remove", "entitlements", refs(texts[1])),
                        ("remove", f"entitlements[value eq {json.dumps(texts[1])}]")]:
            _becomes(d, {"entitlements": texts}, removal, {"entitlements": [one]})
            _becomes(d, {"entitlements": ["editor"]}, removal, {})  # as 0.4.0 stored it
    _becomes(d, {"roles": ["editor", WEST]}, ("remove", "roles", json.dumps(WEST)),
             {"roles": refs("editor")})
    nested = [json.dumps({"value": "editor", "sites": [site]}) for site in "ew"]
    d.shows(d.user(roles=nested), roles=refs(*nested))


def test_an_attribute_may_be_given_in_two_forms(d: Directory):
    same(_attributes(d.get(d.user(**{f"{HR}:a": 1, HR: {"a": 1}}))), {HR: {"a": 1}})
    for body in ({f"{HR}:a": 1, HR: {"a": 2}}, {HR: {"a": ["x"]}, f"{HR}:A": ["y"]}):
        same(_attributes(d.put("1", body | {"userName": "u"})), body)
    d.holds(d.group("1", **body), "1")


def test_a_managers_name_that_is_no_text_is_ignored(d: Directory):
    for name in ({"en": "Oda"}, ["Oda"], True):
        for body in ({ENTERPRISE: {"manager": {"value": "7", "displayName": name}}},
                     {"manager.value": "7", "manager.displayName": name}):
            _becomes(d, body, ("replace", None, body), {ENTERPRISE: {"manager": {"value": "7"}}})


def test_the_email_is_the_work_address_and_no_guests_name(d: Directory):
    home, work = {"type": "home", "value": "h@x.org"}, {"type": "Work", "value": "w@x.org"}
    for number, (emails, shown) in enumerate([
            ([home, work], "w@x.org"), ([work, home | {"primary": True}], "h@x.org"),
            ([home, {"type": "work"}], "h@x.org"), ([], None), (refs(GUEST.lower()), None),
            ([{"value": GUEST, "primary": True}, home], "h@x.org")]):
        user = d.user(f"{number}{GUEST}", emails=emails)
        same(events(d.root, user=user)[0][0]["data"]["user"]["email"], shown)
        same(request("GET", f"{d.root}/users/{user}").json.get("email"), shown)
    request("PATCH", f"{d.root}/users/1", {"email": "new@x.org"})
    d.shows("1", emails=[home, work | {"value": "new@x.org"}])


def test_ignored_groups_are_among_the_refusals(d: Directory):
    user = d.user()
    first, other, last = d.group(user, name="a"), d.group(name="b"), d.group(user, name="c")
    for query in ("", "?attributes=userName"):
        for groups in ([], None, [{}], refs(last, first, last), first):
            answer = d.send(200, "PUT", path_of(user) + query, {"userName": "ok", "groups": groups})
            same("groups" in answer.json, not query)
    forms = [refs(first, other, last), [other], {"VALUE": "g99"}, "Admins", [{"display": "b"}]]
    for number, groups in enumerate(forms):
        d.put(user, {"userName": f"put{number}", "Groups": groups})
    d.user("post", groups=refs(first))
    wanted = {("post", 201)} | {(f"put{number}", 200) for number in range(len(forms))}

    def noted():
        return {(one["subject"], one["status"]) for one in request("GET", f"{d.root}/refusals").json
                if one["detail"].startswith("groups: ignored")}
    wait_until(lambda: noted() >= wanted)
    assert noted() == wanted
    d.holds(other)


def _without_path(verb, value):
    return {"Operations": [{"op": verb, "value": value}]}


@pytest.mark.parametrize("verb", ["replace", "Add"])
def test_a_patch_deactivates_although_it_repeats_read_only_attributes(d: Directory, verb):
    core = "urn:ietf:params:scim:schemas:core:2.0:User"
    user = d.user()
    group, other = d.group(user, name="a", externalId="ga"), d.group(name="b")
    read = d.get(user)
    echoes = [read, {"GROUPS": read["groups"]}, {"groups": group}, {"groups": refs(group, other)},
              {"groups": read["groups"][0]}, {f"{core}:groups": read["groups"][0]},
              {core: {"groups": read["groups"], "meta": read["meta"]}}, {"groups.value": group},
              {f'groups[value eq "{group}"].display': "a"}, {"groups": refs(group) * 2000},
              {f"{core}:meta": read["meta"], "meta.version": "1", "ID": int(user), "Schemas": []}]
    for echo in echoes:
        answer = d.send(200, "PATCH", path_of(user), _without_path(verb, echo | {"active": False}))
        same(answer.json | {"meta": None}, read | {"active": False, "meta": None})
        d.patch(user, ("replace", "active", True))
    d.holds(group, user)
    d.holds(other)


def test_a_patch_that_tries_to_add_memberships_is_among_the_refusals(d: Directory):
    member, joiner, explicit = d.user("member"), d.user("joiner"), d.user("explicit")
    group = d.group(member)
    d.send(200, "PATCH", path_of(member), _without_path("replace", d.get(member)))
    d.send(400, "PATCH", path_of(explicit),
           patch_body(("replace", "active", False), ("add", "groups", refs(group))))
    d.send(200, "PATCH", path_of(joiner), _without_path("add", {"groups": refs(group)}))

    def noted():
        return {(one["path"].split("/")[-1], one["status"])
                for one in request("GET", f"{d.root}/refusals").json}
    wanted = {(explicit, 400), (joiner, 200)}
    wait_until(lambda: noted() >= wanted)
    assert noted() == wanted and d.get(explicit)["active"]
    d.holds(group, member)


def test_adoption_stays_within_the_quota(d: Directory):
    request("POST", f"{d.root}/users", {"name": "Ann", "email": "ann@x.org"})
    used = request("GET", d.root).json["bytes"]
    same(request("PATCH", d.root, {"quota_bytes": used + 10}).status, 200)
    d.send(507, "PATCH", "/Users/1", patch_body(("replace", "active", True)))
    d.send(507, "PATCH", "/Users/1", patch_body(("remove", "title")))
    d.send(507, "PUT", "/Users/1", d.get("1"))
    same(request("GET", d.root).json["bytes"], used)
    d.patch("1", ("replace", "active", False))


def test_a_customer_changes_provider(d: Directory):
    request("PATCH", d.root, {"match": "userName"})  # It lets a provider replace an external ID.
    ann, left = d.user("ann", externalId="old-1"), d.user("bo", externalId="old-2")
    group = d.group(ann, left, externalId="old-g")
    name = d.root.split("/")[-1]
    old, = (one for one in request("GET", "/tokens").json if one.get("directory") == name)
    same(request("DELETE", f"/tokens/{old['id']}").status, 204)
    d.send(401, "DELETE", path_of(ann))
    token = request("POST", "/tokens", {"name": "new", "role": "write", "directory": name})
    d.bearer = {"Authorization": "Bearer " + token.json["token"]}
    d.patch(group, ("replace", "externalId", "new-g"))
    d.patch(ann, ("replace", "userName", "ann@x.org"))
    d.finds('userName eq "ann@x.org"', ann)
    d.put(ann, {"userName": "ann@x.org", "externalId": "new-1"})
    d.finds('externalId eq "new-g"', group, at="/Groups")
    d.patch(group, ("add", "members", refs(ann)))
    d.finds('externalId sw "old-"', left)
    d.patch(left, ("replace", "active", False))
    d.finds(f'groups eq "{group}" and active eq true', ann)


def test_a_leavers_name_goes_to_somebody_else(d: Directory):
    request("PATCH", d.root, {"match": "userName"})
    names = ("deleted", "renamed", "late")
    leavers = [d.user(name, externalId="old", active=False, emails="a@x.org") for name in names]
    group = d.group(*leavers)
    d.delete(leavers[0])
    d.patch(leavers[1], ("replace", "userName", "left-2"), ("remove", "emails"))
    assert d.put(leavers[2], {"userName": "late", "externalId": "new", "active": True})["groups"]
    event = events(d.root)[0][-1]
    same([event["type"], event["data"]["previous"]["externalId"]], ["user.reactivated", "old"])
    d.delete(leavers[2])
    for name in names:
        assert d.user(name, externalId="new") not in leavers
    d.holds(group, leavers[1])
