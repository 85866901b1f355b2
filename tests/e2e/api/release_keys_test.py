"""Providers' lists, POST …/release-keys, marked groups, second providers and waiting mappings."""
import http.client

from scim import FRONT, Directory, patch_body, refs, request, same
from vendor import (account, as_vendor, ask, bearer, configure, entry, fitting, map_group, now,
                    record, shown, told, unclaimed)
from web import PATIENCE_S
from webhooks import name_of

ANN = "ann@x.example"
CONNECTOR = {"User-Agent": "rollcall-connector/0.6.0"}


def _listed(d, path, headers=None):
    page = d.send(200, "GET", path, None, headers).json
    return [[one["id"] for one in page.get("Resources", [])], page["totalResults"]]


def _release(d, status=200, body=None, headers=None):
    answer = ask(status, "POST", d.root + "/release-keys", body, headers)
    if status == 200:
        d.send(401, "GET", "/Users")
        d.bearer = bearer(d, "write")
    return answer


def _waiting(d):
    return {one["group"]: fitting("Mapping", one)["roles"]
            for one in ask(200, "GET", d.root + "/mappings?waiting=true")}


def _actions(d):
    return [one["action"] for one in ask(200, "GET", "/audit?directory=" + name_of(d))["records"]]


def test_lists_have_only_users_with_keys(d):
    configure(d, match="userName")
    ids = [account(d, ANN), d.user("b", externalId="2"), record(d, "c", active=False),
           d.user("d", externalId="4", active=False), record(d, "e")]
    same(_listed(d, "/Users"), [ids, 5])
    configure(d, match="externalId")
    for path in "/Users", "", "/Users?filter=userName+pr":
        same(_listed(d, path), [ids[1::2], 2])
        same([_listed(d, path, headers) for headers in (as_vendor(), CONNECTOR)], [[ids, 5]] * 2)
    same(d.send(200, "POST", "/Users/.search", {}).json["totalResults"], 2)
    for query in "startIndex=2", "cursor=" + d.read("/Users?count=1&cursor=")["nextCursor"]:
        same(_listed(d, "/Users?count=1&" + query), [[ids[3]], 2])
    d.shows(ids[0], userName=ANN)


def test_a_customer_corrects_its_keys_until_it_was_live(d):
    other, d = d, Directory("nicknames", match="externalId", live=False)
    link, support = bearer(d, "setup", may_map=True), bearer(None, "support")
    ann = d.user(ANN, externalId="ann")
    change = patch_body(("replace", "externalId", "5f1c"))
    assert "release-keys" in d.send(409, "PATCH", "/Users/" + ann, change).json["detail"]
    for headers in d.bearer, as_vendor(), bearer(d, "setup"):
        _release(d, 403, None, headers)
    _release(other, 404, None, link)
    for headers in link, support:
        after = fitting("Directory", _release(d, 200, {}, headers))
        same([after["unclaimed_users"], after["live"], after["was_live"]], [1, False, False])
        same(d.user(ANN, externalId="5f1c"), ann)
    for live, headers in (True, link), (False, support):
        configure(d, live=live)
        assert "has been live" in _release(d, 403, None, headers)["detail"]
    same([shown(d, "was_live"), unclaimed(d)], [[True], []])


def test_a_release_is_announced_and_ends_streams(d):
    configure(d, match="externalId")
    ann, reader = d.user(ANN, externalId="1"), bearer(d, "read")
    configure(d, frozen=True)
    _release(d, 429)
    configure(d, frozen=False)
    since, once = now(d), {"Idempotency-Key": "once"}
    connection = http.client.HTTPConnection("127.0.0.1", FRONT, timeout=PATIENCE_S)
    connection.request("GET", d.root + "/changes", None, d.bearer | {"Accept": "text/event-stream"})
    stream = connection.getresponse()
    same(stream.headers.get_content_type(), "text/event-stream")
    _release(d, 200, None, once)
    d.user("secret", externalId="2")
    assert b"secret" not in stream.read()
    same(told(d, since)[:2], [("directory.live", False), ("user.updated", ann)])
    ask(200, "POST", d.root + "/release-keys", None, once)
    same(_actions(d)[-3:], ["token.deleted", "directory.keys_released", "token.created"])
    ask(200, "GET", d.root + "/access?externalId=2", None, reader)


def test_a_source_needs_a_choice(d):
    configure(d, match="externalId")
    begun = ask(201, "POST", d.root + "/source/runs", {"type": "ldap"}, d.bearer)
    for body in {"source": ""}, {"source": None}, {"sorce": "keep"}:
        _release(d, 422, body)
    _release(d, 409)
    same(shown(d, "live"), [True])
    _release(d, 200, {"source": "keep"})
    d.send(412, "POST", "/Groups", {"displayName": "a"}, {"Rollcall-Run": str(begun["run"])})
    _release(d, 200, {"source": "disconnect"})
    assert "source.deleted" in _actions(d)
    _release(d)


def test_a_group_is_marked_until_a_provider_writes_it(d):
    configure(d, match="externalId")
    groups = [d.group(name="a", externalId="1"), d.group(name="b"), d.group(name="c")]
    _release(d)
    d.send(200, "PUT", "/Groups/g3", {"displayName": "c"}, as_vendor())
    same([_listed(d, "/Groups", headers) for headers in (None, as_vendor(), CONNECTOR)],
         [[[], 0], [groups, 3], [groups, 3]])
    d.finds('displayName eq "a"', "g1", at="/Groups")
    d.put("g3", {"displayName": "c"})
    same(d.group(name="A"), "g1")
    same(_listed(d, "/Groups"), [["g1", "g3"], 2])
    same(d.group(name="b", externalId="2"), "g2")
    d.refuses(409, "uniqueness", "POST", "/Groups", {"displayName": "a"})


def test_a_second_provider_gets_no_mapped_group(d):
    configure(d, match="externalId")
    ann = d.user(ANN, externalId="1")
    admins, staff = map_group(d, d.group(ann, name="Admins"), "admin"), d.group(name="Staff")
    d.bearer = bearer(d, "write")
    d.put(admins, {"displayName": "Admins", "members": refs(ann)})
    body = {"displayName": "Admins", "externalId": "e"}
    d.refuses(409, "uniqueness", "POST", "/Groups", body)
    d.send(409, "PUT", "/Groups/" + admins, body)
    d.send(409, "PATCH", "/Groups/" + admins, patch_body(("add", "externalId", "e")))
    same([entry(d, id=ann)[2], d.group(name="Staff", externalId="s")], [["admin"], staff])
    ask(204, "DELETE", "/tokens/%d" % ask(200, "GET", "/tokens?directory=" + name_of(d))[0]["id"])
    d.put(admins, body)
    d.bearer = bearer(d, "write")
    d.put(admins, body)
    d.send(409, "PUT", "/Groups/" + admins, body | {"externalId": "another"})


def test_a_mapping_waits_for_its_key(d):
    configure(d, match="externalId")
    ann = d.user(ANN, externalId="1")
    for name, key, role in (("a", "1", "admin"), ("b", "2", "passing"), ("c", "3", "admin"),
                            ("d", "4", "admin"), ("e", "E", "admin"), ("f", None, "admin")):
        d.delete(map_group(d, d.group(ann, name=name, externalId=key), role))
    page = request("GET", d.root + "/mappings?waiting=true&limit=1&count=true")
    same(sorted(page.json[0]),
         ["displayName", "expires", "externalId", "group", "roles", "version"])
    assert page.headers["Rollcall-Total"] == "4" and "waiting=true" in page.headers["Link"]
    same(ask(200, "GET", d.root + "/mappings"), [])
    ask(204, "DELETE", "/roles/passing")
    for status in 204, 404:
        ask(status, "DELETE", d.root + "/mappings/g3")
    d.group(ann, name="a", externalId="3")
    same(entry(d, id=ann)[2], [])
    d.group(ann, name="renamed", externalId="1")
    same([entry(d, id=ann)[2], _waiting(d)], [["admin"], {"g4": ["admin"]}])
    same(_actions(d)[-1], "mapping.created")
    assert "roles_lost" not in [one["kind"] for one in shown(d, "warnings")[0]]
    _release(d)
    same(_waiting(d), {})
