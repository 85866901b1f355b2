"""Conditional changes of a mapping, and the number of people to whom it gives its roles."""
from concurrent.futures import ThreadPoolExecutor

from reporting import deactivate
from scim import Directory, Object, refs, request, same
from vendor import ask, bearer, fitting, map_group
from webhooks import name_of

NEW = {"If-None-Match": "*"}


def _listed(d: Directory, query: str = "") -> Object:
    [mapping] = ask(200, "GET", f"{d.root}/mappings{query}")
    return fitting("Mapping", mapping)


def _as_read(mapping: Object) -> dict[str, str]:
    return {"If-Match": mapping["version"]}


def test_the_second_of_two_editors_is_refused(d: Directory) -> None:
    path = f"{d.root}/mappings/{map_group(d, d.group(), 'first')}"
    request("POST", "/roles", {"name": "second"})
    link, read = bearer(d, "setup", may_map=True), _listed(d)
    same(request("GET", path).headers["ETag"], read["version"])
    changed = request("PUT", path, {"roles": ["second"]}, link | _as_read(read))
    same([changed.status, changed.headers["ETag"]], [200, changed.json["version"]])
    audit = ask(200, "GET", f"/audit?directory={name_of(d)}")["records"]

    for method, body in ("PUT", {"roles": ["first"]}), ("PUT", {"roles": []}), ("DELETE", None):
        for condition in _as_read(read), NEW, {"If-Match": "W/" + changed.json["version"]}:
            refused = request(method, path, body, link | condition)
            same([refused.status, refused.headers["ETag"]], [412, changed.json["version"]])
    same([_listed(d)["roles"], _listed(d)["version"]], [["second"], changed.json["version"]])
    same(ask(200, "GET", f"/audit?directory={name_of(d)}")["records"], audit)
    ask(204, "DELETE", path, None, link | _as_read(changed.json))


def test_a_group_without_a_mapping_matches_no_version(d: Directory) -> None:
    path = f"{d.root}/mappings/{map_group(d, d.group(), 'first')}"
    read = _listed(d)
    emptied = request("PUT", path, {"roles": []}, {"If-Match": "*"})
    same([emptied.status, emptied.headers["ETag"], emptied.json.get("version")], [200, None, None])
    for condition in _as_read(read), {"If-Match": "*"}, {"If-Match": '"0"'}:
        refused = request("PUT", path, {"roles": ["first"]}, condition)
        same([refused.status, refused.headers["ETag"]], [412, None])
        ask(404, "DELETE", path, None, condition)
        ask(404, "PUT", d.root + "/mappings/g99", {"roles": ["first"]}, condition)
    same(ask(200, "PUT", path, {"roles": ["first"]}, NEW)["version"], read["version"])


def test_only_one_of_simultaneous_editors_wins(d: Directory) -> None:
    path, roles = f"{d.root}/mappings/{d.group()}", [f"_r{number}" for number in range(8)]
    for role in roles:
        ask(201, "POST", d.root + "/roles", {"name": role})
    with ThreadPoolExecutor(len(roles)) as pool:
        statuses = list(pool.map(lambda role: request("PUT", path, {"roles": [role]}, NEW).status,
                                 roles))
    same(sorted(statuses), [200] + [412] * 7)
    same(_listed(d)["roles"], [roles[statuses.index(200)]])


def test_a_retry_gets_the_first_answer(d: Directory) -> None:
    path, headers = f"{d.root}/mappings/{d.group()}", NEW | {"Idempotency-Key": "once"}
    request("POST", "/roles", {"name": "first"})
    first, again = (request("PUT", path, {"roles": ["first"]}, headers) for _ in range(2))
    same([again.status, again.json, again.headers["Idempotency-Replayed"]],
         [200, first.json, "true"])


def test_the_mapping_of_a_deleted_group_has_a_version_too(cluster: object) -> None:
    d = Directory("waits", match="externalId")
    group = map_group(d, d.group(externalId="key"), "first")
    d.delete(group)
    ask(412, "DELETE", f"{d.root}/mappings/{group}", None, {"If-Match": '"7"'})
    ask(204, "DELETE", f"{d.root}/mappings/{group}", None, _as_read(_listed(d, "?waiting=true")))


def test_only_active_people_count_and_each_once(d: Directory) -> None:
    ann, bob, cy = d.users(3)
    inner = d.group(bob, cy, name="inner", externalId="inner")
    outer = map_group(d, d.group(ann, bob, name="outer", externalId="outer"), "first")
    path, version = f"{d.root}/mappings/{outer}", _listed(d)["version"]

    def counts(users: int, active: int) -> None:
        # A browser repeats the ETag, and must still see the new counts.
        for mapping in _listed(d), ask(200, "GET", path, None, {"If-None-Match": version}):
            same([mapping["users"], mapping["active_users"], mapping["version"]],
                 [users, active, version])

    counts(2, 2)
    deactivate(d, ann)
    counts(2, 1)
    d.patch(outer, ("add", "members", refs(inner)))
    d.patch(inner, ("add", "members", refs(outer)))
    counts(2, 2)
    deactivate(d, bob)
    counts(2, 1)
    d.delete(inner)
    counts(2, 0)
