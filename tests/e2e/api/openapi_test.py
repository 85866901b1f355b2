"""Is /openapi.json what the service does?

Through the real nginx every status that it describes for an operation is provoked, but for those
few that a healthy stack does not answer (UNPROVOKED), and judged by what is described: its header
fields, its type, its body. So this is also the test of the table of statuses.
"""
import json
import os
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import draw_token, kill, up
from openapi import METHODS, Answer, Document, Operation, expect, finish, send, send_bytes

NODE = int(os.environ["P"]) + 1
JSON = {"Content-Type": "application/json"}
MERGE = {"Content-Type": "application/merge-patch+json"}
GZIP = {"Content-Encoding": "gzip"}
KEY = {"Idempotency-Key": '"once"'}
GONE = {"Idempotency-Key": "gone"}
STALE = {"If-Match": '"0"'}
LIKE = {"If-None-Match": "*"}
LONG = " " * 65537  # one byte more than is taken
EVE = '{"name":"Eve"}'

# Operation, path, header fields, body, status; and a header field that must come, though the
# document does not demand it. In this order, from an empty directory on.
ROWS = [
    ("createUser", "/users", JSON, '{"name":"Ann","email":"a@b.c"}', 201),
    ("createUser", "/users", JSON | KEY, '{"name":"Bob"}', 201),
    ("createUser", "/users", JSON | KEY, '{"name":"Bob"}', 201, "Idempotency-Replayed"),
    ("createUser", "/users", JSON | KEY, EVE, 422),
    ("createUser", "/users", JSON, '{"name":7}', 422),
    ("createUser", "/users", JSON, "{oops", 400),
    ("createUser", "/users", JSON | {"Idempotency-Key": '""'}, EVE, 400),
    ("createUser", "/users", JSON, '{"name":"Eve","email":"A@B.C"}', 409),
    ("createUser", "/users", JSON | STALE, EVE, 412),
    ("createUser", "/users", JSON | LIKE, EVE, 412),
    ("createUser", "/users", JSON, LONG, 413),
    ("createUser", "/users", {"Content-Type": "text/plain"}, EVE, 415),
    ("createUser", "/users", JSON | GZIP, EVE, 415, "Accept-Encoding"),

    ("listUsers", "/users", {}, None, 200),
    ("listUsers", "/users?limit=1", {}, None, 200, "Link"),
    ("listUsers", "/users?limit=1&name=Bob&consistency=stale", {}, None, 200),
    ("listUsers", "/users?email=A%40b.C&min_index=1", {}, None, 200),
    ("listUsers", "/users?prefix=&limit=1&count=true", {}, None, 200, "Link"),
    ("listUsers", "/users?prefix=B&from=1-name-Ann&count=true", {}, None, 200, "Rollcall-Total"),
    ("listUsers", "/users?claimed=false&limit=1", {}, None, 200, "Link"),
    ("listUsers", "/users?prefix=a&after=1", {}, None, 400),
    ("listUsers", "/users", {"Accept": "application/x-ndjson"}, None, 200),
    ("listUsers", "/users?exact=true", {"Accept": "text/csv"}, None, 200),
    ("listUsers", "/users", LIKE, None, 304),
    ("listUsers", "/users?limit=0", {}, None, 400),
    ("listUsers", "/users?name=Ann&email=a@b.c", {}, None, 400),
    ("listUsers", "/users", STALE, None, 412),
    ("headUsers", "/users?limit=1", {}, None, 200, "Link"),
    ("headUsers", "/users", LIKE, None, 304),
    ("headUsers", "/users?after=x", {}, None, 400),
    ("headUsers", "/users", STALE, None, 412),
    ("optionsUsers", "/users", {}, None, 204),

    ("getUser", "/users/1", {}, None, 200),
    ("getUser", "/users/1", LIKE, None, 304),
    ("getUser", "/users/1?consistency=strong", {}, None, 400),
    ("getUser", "/users/9", {}, None, 404),
    ("getUser", "/users/0", {}, None, 404),
    ("getUser", "/users/1", STALE, None, 412),
    ("headUser", "/users/1", {}, None, 200),
    ("headUser", "/users/1", LIKE, None, 304),
    ("headUser", "/users/1?min_index=x", {}, None, 400),
    ("headUser", "/users/9", {}, None, 404),
    ("headUser", "/users/1", STALE, None, 412),
    ("optionsUser", "/users/1", {}, None, 204),
    ("optionsUser", "/users/0", {}, None, 404),

    ("replaceUser", "/users/2", JSON | {"If-Match": "*"}, '{"name":"Rob"}', 200),
    ("replaceUser", "/users/2?x=1", JSON, '{"name":"Rob"}', 200),
    ("replaceUser", "/users/2", JSON, "[", 400),
    ("replaceUser", "/users/9", JSON, '{"name":"Rob"}', 404),
    ("replaceUser", "/users/2", JSON, '{"name":"Rob","email":"a@B.c"}', 409),
    ("replaceUser", "/users/2", JSON | STALE, '{"name":"Rob"}', 412),
    ("replaceUser", "/users/2", JSON, LONG, 413),
    ("replaceUser", "/users/2", {"Content-Type": "application/merge-patch+json, "}, EVE, 415),
    ("replaceUser", "/users/2", JSON, "{}", 422),
    ("replaceUser", "/users/2", JSON | KEY, '{"name":"Rob"}', 422),

    ("patchUser", "/users/2", MERGE, '{"email":"r@b.c"}', 200),
    ("patchUser", "/users/2?x=1", MERGE, '{"email":null}', 200),
    ("patchUser", "/users/2", MERGE, "", 400),
    ("patchUser", "/users/9", MERGE, "{}", 404),
    ("patchUser", "/users/2", MERGE, '{"email":"a@B.c"}', 409),
    ("patchUser", "/users/2", MERGE | STALE, "{}", 412),
    ("patchUser", "/users/2", MERGE, LONG, 413),
    ("patchUser", "/users/2", JSON, "{}", 200),
    ("patchUser", "/users/2", {"Content-Type": "application/json-patch+json"}, "[]", 415),
    ("patchUser", "/users/2", MERGE | GZIP, "{}", 415, "Accept-Encoding"),
    ("patchUser", "/users/2", MERGE, '{"name":null}', 422),

    ("deleteUser", "/users/2", {"If-Match": "5"}, None, 400),
    ("deleteUser", "/users/2", STALE, None, 412),
    ("deleteUser", "/users/2", KEY, None, 422),
    ("deleteUser", "/users/2", GONE, None, 204),
    ("deleteUser", "/users/2?_=1", GONE, None, 204, "Idempotency-Replayed"),
    ("deleteUser", "/users/2", {}, None, 404),
    ("deleteUser", "/users/2", {}, LONG, 413),
    ("deleteUser", "/users/2?erase=true", {}, None, 204),

    ("getChanges", "/changes", {}, None, 200, "Vary"),
    ("getChanges", "/changes?limit=2&consistency=stale&x=1", {}, None, 200),
    ("getChanges", "/changes?since=now&wait=1", {}, None, 200, "Vary"),
    ("getChanges", "/changes?since=7", {}, None, 400),
    ("getChanges", "/changes?since=0123456789abcdef-7", {}, None, 410),
    ("headChanges", "/changes?wait=60", {}, None, 200),
    ("headChanges", "/changes?wait=61", {}, None, 400),
    ("headChanges", "/changes?since=0123456789abcdef-7", {}, None, 410),

    ("getEvents", "/events", {}, None, 200, "Vary"),
    ("getEvents", "/events?order=desc&user=2&type=user.deleted,user.updated", {}, None, 200),
    ("getEvents", "/events?type=user.gone", {}, None, 400),
    ("getEvents", "/events?since=0123456789abcdef-7", {}, None, 410),
    ("headEvents", "/events?since=0123456789abcdef-7", {}, None, 410),

    ("getBrand", "/brand", {}, None, 200),
    ("getDelivery", "/delivery", {}, None, 200),
    ("getSignIns", "/sign-ins", {}, None, 200),
    ("getRefusals", "/refusals", {}, None, 200),
    ("getConnection", "/connection", {}, None, 200),

    ("getLivez", "/livez", {}, None, 200),
    ("getReadyz", "/readyz?verbose", {}, None, 200),
    ("getReadyz", "/readyz?exclude=disk&exclude=leader", {}, None, 200),
    ("getReadyz", "/readyz?exclude=luck", {}, None, 400),
    ("headReadyz", "/readyz?exclude", {}, None, 400),
    ("getProblem", "/problems/luck", {}, None, 404),
    ("headProblem", "/problems/luck", {}, None, 404),
    ("optionsProblem", "/problems/luck", {}, None, 404),
]

# The rows for users and the feed hold in any directory.
ACME = "/directories/acme"
OKTA = '{"name":"okta","role":"read","directory":"acme","expires":"2999-01-01T00:00:00.5Z"}'
HOOK = '{"url":"http://127.0.0.1:%d/livez","paused":true,"sync":false}' % NODE
SEEK = '{"directory":"acme","sequence":1}'
TEXT = {"Content-Type": "text/plain"}
ROWS += [
    ("createDirectory", "/directories", JSON, '{"name":"acme"}', 201),
    *[(name + "InDirectory", ACME + path, *rest) for name, path, *rest in ROWS
      if path.startswith(("/users", "/changes", "/events", "/refusals", "/sign-ins", "/delivery",
                          "/connection"))],
    ("getChangesInDirectory", ACME + "/changes?view=scim", {}, None, 200),
    ("patchDirectory", ACME, MERGE, '{"display_name":"Acme","customer_id":"c-1"}', 200),
    ("patchDirectory", "/directories/default", MERGE, '{"customer_id":"c-1"}', 409),
    ("patchDirectory", ACME, MERGE, '{"live":false,"leavers_lose_groups":true}', 200),
    ("getEventsInDirectory", ACME + "/events?type=directory.live", {}, None, 200),
    ("listDirectories", "/directories?customer_id=c-1", {}, None, 200),
    ("createDirectory", "/directories", JSON, '{"name":"acme"}', 409),
    ("createDirectory", "/directories", JSON, LONG, 413),
    ("createDirectory", "/directories", TEXT, "{}", 415),
    ("listDirectories", "/directories?limit=1&count=true", {}, None, 200, "Link", "Rollcall-Total"),
    ("patchDirectory", ACME, MERGE, LONG, 413),
    ("patchDirectory", ACME, TEXT, "{}", 415),

    ("createToken", "/tokens", JSON | {"Idempotency-Key": "t"}, OKTA, 201),
    ("getToken", "/tokens/1", {}, None, 200),
    ("headToken", "/tokens/1", {}, None, 200),
    ("listTokens", "/tokens?after=0&directory=acme", {}, None, 200),
    ("revokeToken", "/tokens/1", KEY, None, 422),
    ("revokeToken", "/tokens/1", {}, None, 204),
    ("createToken", "/tokens", JSON | {"Idempotency-Key": "t"}, OKTA, 404),
    ("createToken", "/tokens", JSON, LONG, 413),
    ("createToken", "/tokens", TEXT, OKTA, 415),
    ("optionsToken", "/tokens/0", {}, None, 404),

    *[("createRole", "/roles", JSON, '{"name":"r"}', status) for status in (201, 409)],
    ("listRoles", "/roles?after=a&count=true", {}, None, 200),
    ("getRole", "/roles/r", {}, None, 200),
    ("headRole", "/roles/r", {}, None, 200),
    ("patchRole", "/roles/r", MERGE, '{"description":"Reads"}', 200),
    ("patchRole", "/roles/s", MERGE, "{}", 404),
    ("patchDirectory", ACME, MERGE, '{"default_role":"r"}', 200),
    ("deleteRole", "/roles/r", {}, None, 409),
    ("patchDirectory", ACME, MERGE, '{"default_role":null}', 200),
    ("deleteRole", "/roles/r", KEY, None, 422),
    ("deleteRole", "/roles/r", {}, None, 204),
    *[(name + suffix, f"{there}/warnings/{kind}", headers, None, status)
      for there, suffix in (("", ""), ("/directories/default", "InDirectory"))
      for name, kind, headers, status in (
          ("dismissWarning", "restored", KEY, 422), ("dismissWarning", "quota", {}, 409),
          ("dismissWarning", "weather", {}, 404), ("optionsWarning", "", {}, 404))],
    ("listAuditRecords", "/audit?order=desc", {}, None, 200),
    ("optionsRole", "/roles/", {}, None, 404),
    *[(name, path, headers, body, status)
      for name, path in (("createRole", "/roles"), ("patchRole", "/roles/r"))
      for headers, body, status in ((JSON, LONG, 413), (TEXT, "{}", 415))],

    ("createWebhook", "/webhooks", JSON, HOOK, 201),
    ("listWebhooks", "/webhooks", {}, None, 200),
    ("getWebhook", "/webhooks/1", {}, None, 200),
    ("headWebhook", "/webhooks/1", {}, None, 200),
    ("patchWebhook", "/webhooks/1", MERGE, '{"types":["user.deleted"],"batch":9}', 200),
    ("syncWebhook", "/webhooks/1/sync", {}, None, 409),
    ("patchWebhook", "/webhooks/1", MERGE, '{"types":null,"sync":true}', 200),
    ("syncWebhook", "/webhooks/1/sync", JSON, '{"directory":"acme"}', 202),
    ("syncWebhook", "/webhooks/2/sync", {}, None, 404),
    ("seekWebhook", "/webhooks/1/seek", JSON, SEEK, 204),
    ("testWebhook", "/webhooks/1/test", {}, None, 202),
    ("rotateWebhook", "/webhooks/1/rotate", {}, None, 200),
    ("deleteWebhook", "/webhooks/1", {}, None, 204),
    ("patchWebhook", "/webhooks/1", MERGE, "{}", 404),
    ("seekWebhook", "/webhooks/1/seek", JSON, SEEK, 404),
    *[("createWebhook", "/webhooks", JSON, HOOK, 201)] * 100,
    ("createWebhook", "/webhooks", JSON, HOOK, 409),
    *[(name, path, headers, body, status)
      for name, path in (("createWebhook", "/webhooks"), ("patchWebhook", "/webhooks/2"),
                         ("seekWebhook", "/webhooks/2/seek"), ("syncWebhook", "/webhooks/2/sync"))
      for headers, body, status in ((JSON, LONG, 413), (TEXT, "{}", 415))],
    *[("optionsWebhook" + verb.title(), f"/webhooks/0/{verb}".rstrip("/"), {}, None, 404)
      for verb in ("", "seek", "sync", "test", "rotate")],

    *[row for there, suffix in (("", ""), (ACME, "InDirectory")) for row in (
        ("patchDirectory", there or "/directories/default", MERGE, '{"quota_bytes":1}', 200),
        ("createUser" + suffix, there + "/users", JSON, EVE, 507),
        ("replaceUser" + suffix, there + "/users/1", JSON, '{"name":"%s"}' % ("A" * 99), 507),
        ("patchUser" + suffix, there + "/users/1", MERGE, '{"name":"%s"}' % ("A" * 99), 507),
        ("patchDirectory", there or "/directories/default", JSON, '{"quota_bytes":null}', 200))],

    *[(method + "ChangesOfAllDirectories", "/directories/-/changes" + query, {}, None, status)
      for method in ("get", "head")
      for query, status in (("?view=scim", 200), ("", 400),
                            ("?view=scim&since=0123456789abcdef-7_2_1_0", 410))],
    ("optionsChangesOfAllDirectories", "/directories/-/changes", {}, None, 204),
    *[(method + "EventsOfAllDirectories", "/directories/-/events?since=0123456789abcdef-7", {},
       None, 410) for method in ("get", "head")],

    ("closeDirectoryInDirectory", ACME + "/close", KEY, None, 422),
    ("closeDirectoryInDirectory", ACME + "/close", {}, None, 204),
    ("closeDirectory", "/close", KEY, None, 422),
    ("deleteDirectory", ACME + "?confirm=acme", KEY, None, 422),
    ("deleteDirectory", ACME + "?confirm=acme", {}, None, 204),
    ("deleteDirectory", ACME + "?confirm=acme", {}, None, 404),
    ("releaseKeysInDirectory", ACME + "/release-keys", {}, None, 404),
    ("optionsKeyReleaseInDirectory", "/directories/ACME/release-keys", {}, None, 404),
    ("closeDirectoryInDirectory", ACME + "/close", {}, None, 404),
    ("optionsClosingInDirectory", "/directories/ACME/close", {}, None, 404),
    ("getDirectory", ACME, {}, None, 404),
    ("headDirectory", ACME, {}, None, 404),
    ("patchDirectory", ACME, MERGE, '{"quota_bytes":1}', 404),
    ("optionsDirectory", "/directories/ACME", {}, None, 404),
]

# When `default` has the group g1, and the role r exists.
MAPPINGS = [
    ("putMapping", "/mappings/g1", JSON, '{"roles":["r"]}', 200),
    ("putMapping", "/mappings/g1", JSON | {"If-None-Match": "*"}, '{"roles":["r"]}', 412),
    ("deleteMapping", "/mappings/g1", {"If-Match": '"7"'}, None, 412),
    ("putMapping", "/mappings/g1", JSON, LONG, 413),
    ("putMapping", "/mappings/g1", TEXT, "{}", 415),
    ("putRules", "/rules", JSON, '{"rules":[]}', 200),
    ("putRules", "/rules", JSON | {"If-Match": '"7"'}, '{"rules":[]}', 412),
    ("putRules", "/rules", JSON, LONG, 413),
    ("putRules", "/rules", TEXT, "{}", 415),
    *((name, "/rules", headers, None, status) for name in ("getRules", "headRules")
      for headers, status in (({}, 200), ({"If-None-Match": "*"}, 304),
                              ({"If-Match": '"7"'}, 412))),
    ("listMappings", "/mappings", {}, None, 200),
    ("getMapping", "/mappings/g1", {}, None, 200),
    ("headMapping", "/mappings/g1", {}, None, 200),
    ("deleteMapping", "/mappings/g1", KEY, None, 422),
    ("deleteMapping", "/mappings/g1", {}, None, 204),
    ("listMappings", "/mappings?waiting=true", {}, None, 200),
    ("releaseKeys", "/release-keys", JSON, LONG, 413),
    ("releaseKeys", "/release-keys", TEXT, "{}", 415),
]
DOMAIN = "/domains/acme.test"
MAPPINGS += [
    *(("createDomain", "/domains", JSON, '{"name":"acme.test"}', status) for status in (201, 409)),
    ("createDomain", "/domains", JSON, LONG, 413),
    ("createDomain", "/domains", TEXT, "{}", 415),
    ("withdrawAnnouncement", "/announcements/1", KEY, None, 422),
    ("listDomains", "/domains", {}, None, 200),
    ("patchDomain", DOMAIN, MERGE, '{"checking":true}', 200),
    ("patchDomain", DOMAIN, MERGE, '{"verified":true}', 200),
    ("patchDomain", DOMAIN, MERGE, LONG, 413),
    ("patchDomain", DOMAIN, TEXT, "{}", 415),
    ("deleteDomain", DOMAIN, KEY, None, 422),
    ("deleteDomain", DOMAIN, {}, None, 204),
    ("putReport", "/report", JSON, '{"connected":false}', 204),
    ("putReport", "/report", JSON,
     '{"connected":true,"sequence":999999999,"remaining":0,"unmanaged":0}', 409),
    ("putReport", "/report", JSON, LONG, 413),
    ("putReport", "/report", TEXT, "{}", 415),
    ("getReport", "/report", {}, None, 200),
]
MAPPINGS += [(name + "InDirectory", "/directories/default" + path, *rest)
             for name, path, *rest in MAPPINGS]
OWN = "/directories/default/roles"
MAPPINGS += [
    *(("createOwnRole", OWN, JSON, '{"name":"_r"}', status) for status in (201, 409)),
    ("createOwnRole", OWN, JSON, LONG, 413),
    ("createOwnRole", OWN, TEXT, "{}", 415),
    ("listOwnRoles", OWN, {}, None, 200),
    ("getOwnRole", OWN + "/_r", {}, None, 200),
    ("headOwnRole", OWN + "/_r", {}, None, 200),
    ("patchOwnRole", OWN + "/_r", MERGE, '{"display_name":"R"}', 200),
    ("patchOwnRole", OWN + "/_r", MERGE, '{"name":"_s"}', 422),
    ("patchOwnRole", OWN + "/_r", MERGE, LONG, 413),
    ("patchOwnRole", OWN + "/_r", TEXT, "{}", 415),
    ("putMapping", "/mappings/g1", JSON, '{"roles":["_r"]}', 200),
    ("deleteOwnRole", OWN + "/_r", {}, None, 409),
    ("deleteOwnRole", OWN + "/_r", KEY, None, 422),
    ("deleteOwnRole", OWN + "/_r?unmap=true", {}, None, 204),
]

# When the node is dead.
OUTAGE = [
    ("getReadyz", "/readyz", {}, None, 503, "Retry-After"),
    ("headReadyz", "/readyz", {}, None, 503),
    ("getDoctor", "/doctor", {}, None, 503, "Retry-After"),
    ("getLivez", "/livez", {}, None, 200),
    ("getMetrics", "/metrics", {}, None, 200),
]

# What nginx alone answers, to requests for the list.
EDGE = [
    (b"HTTP/1.1\r\nA B: c\r\n", 400),
    (b"HTTP/1.1\r\nIf-Match: *\r\nIf-Match: *\r\n", 400),
    (b"HTTP/1.1\r\nA: %s\r\n" % (b"0" * 20000), 431),
    (b"HTTP/1.1\r\nTransfer-Encoding: gzip\r\n", 501),
    (b"HTTP/2.0\r\n", 505),
    (b"HTTP/1.1\r\nContent-Length: 65537\r\n", 413),
]

# Of any operation: too many from one client, which loopback may; no leader or no node; no answer
# from it. The simulator and the tests of faults know these.
UNPROVOKED = {"429", "503", "504"}


def ask_rows(document, rows, seen):
    for name, path, headers, body, status, *must in rows:
        operation = document.operations[name]
        answer = send(NODE, operation.method, path, headers, body)
        expect(path.startswith(operation.path.split("{")[0]), name, path)
        expect(answer.status == status, name, path, answer.status, "not", status, answer.body)
        expect(all(field in answer.headers for field in must), name, path, "has no", *must)
        seen.add((name, document.judge(operation, answer)))


def path_of(path):
    path = path.replace("}/roles/{role}", "}/roles/_none").replace("{domain}", "none.test")
    path = path.replace("{role}", "none").replace("{group}", "g1").replace("{kind}", "restored")
    path = path.replace("{type}", "not-found")
    return path.replace("{id}", "1").replace("{directory}", "default")


def ask_all(document, seen, headers, status_of, port=NODE, unix=None, query=""):
    """Every operation, with a body that it takes and these header fields."""
    for operation in document.operations.values():
        if "/scim/" in operation.path:
            continue  # SCIM has its own rules for tokens and parameters.
        body = EVE if operation.content else None
        answer = send(port, operation.method, path_of(operation.path) + query,
                      {"Content-Type": type for type in operation.content} | headers, body, unix)
        status = status_of(operation, answer)
        expect(answer.status == status, operation.id, headers, answer.status, "not", status)
        seen.add((operation.id, document.judge(operation, answer)))


def refused(status):
    """All that want a role are, by this status; or by 401 where only a token would help."""
    def status_of(operation, _):
        if operation.path.endswith("/oauth/token"):
            return 204 if operation.method == "OPTIONS" else 400
        if operation.path.startswith(("/directories", "/tokens", "/webhooks", "/roles", "/rules",
                                      "/mappings", "/audit", "/warnings", "/source", "/release",
                                      "/domains", "/close")):
            return 401
        if (operation.method, operation.path) == ("PUT", "/report"):
            return 401
        return status if operation.role else 204 if operation.method == "OPTIONS" else 200
    return status_of


def misled(operation: Operation, _: Answer) -> int:
    """The status for a misleading parameter without a token. A file is first asked for a token."""
    return 401 if operation.id.startswith(("putFile", "previewFile")) else 400


def bound_elsewhere(operation: Operation, answer: Answer) -> int:
    """The status for a token that is bound to another directory than `default`."""
    if re.search("/announcements|/mappings|/rules|/source|/roles|/report|/domains", operation.path):
        return 403 if operation.path.startswith("/roles") else 404
    if operation.role == "admin" or "/-/" in operation.path or operation.path == "/directories":
        return 403
    contents = ("/(users|access|attribute-values|groups|changes|events|refusals|sign-ins|delivery|"
                "profiles|connection)|./attributes")
    return 404 if re.search(contents, operation.path) else answer.status


def ask_with_a_bound_token(document: Document, seen: set[tuple[str, str]]) -> None:
    """Also fills a directory with tokens, up to its limit."""
    document.call(NODE, "createDirectory", {}, {"name": "other"})
    body = json.dumps({"name": "bound", "role": "write", "directory": "other"})
    bearer = "Bearer " + send(NODE, "POST", "/tokens", JSON, body).json["token"]
    ask_all(document, seen, {"Authorization": bearer}, bound_elsewhere)
    link = json.dumps({"name": "it", "role": "setup", "directory": "other", "may_map": True})
    mapper = {"Authorization": "Bearer " + send(NODE, "POST", "/tokens", JSON, link).json["token"]}
    ask_rows(document, [("releaseKeys", "/release-keys", mapper, None, 404)], seen)
    with ThreadPoolExecutor(16) as pool:
        pool.map(lambda _: send(NODE, "POST", "/tokens", JSON, body), range(999))
    ask_rows(document, [("createToken", "/tokens", JSON, body, 409)], seen)


def ask_as_a_customer(document: Document, seen: set[tuple[str, str]]) -> None:
    """Uses a set-up link, and as an OAuth client a token, which also causes a refusal."""
    link, token = (document.call(NODE, "createToken", {}, {
        "name": role, "role": role, "directory": "default"}).json for role in ("setup", "write"))
    form = {"Content-Type": "application/x-www-form-urlencoded"}
    grant = f"grant_type=client_credentials&client_id={token['id']}&client_secret="
    ask_rows(document, [("createAccessToken" + suffix, there + "/oauth/token", form, body, status)
                        for there, suffix in (("", ""), (ACME, "InDirectory"))
                        for body, status in ((grant + token["token"], 200), (grant, 401))], seen)
    bearer = {"Authorization": "Bearer " + token["token"]}
    send(NODE, "POST", "/scim/v2/Users", bearer | JSON, "{}")
    send(NODE, "POST", "/scim/v2/Groups", bearer | JSON, '{"displayName":"Staff"}')
    document.call(NODE, "createRole", {}, {"name": "r"})
    ask_rows(document, MAPPINGS, seen)
    for name in "ab":
        made = send(NODE, "POST", "/scim/v2/Users", bearer | JSON,
                    '{"userName":"%s","externalId":"x"}' % name)
        members = '{"value":"%s"},{"value":"g1"}' % made.headers["Location"].split("/")[-1]
        send(NODE, "POST", "/scim/v2/Groups", bearer | JSON,
             '{"displayName":"%s","members":[%s]}' % (name, members))
    ask_rows(document, [
        (method + name + suffix, there + path, {}, None, *rest) for method in ("get", "head")
        for there, suffix in (("", ""), ("/directories/default", "InDirectory"))
        for name, path, *rest in (("Access", "/access?userName=a", 200),
                                  ("Access", "/access?userName=nobody", 404),
                                  ("Access", "/access?missed=no_claim", 204),
                                  ("Access", "/access?externalId=x", 409),
                                  ("AccessList", "/access-list", 200),
                                  ("AttributeValues", "/attribute-values?attribute=title", 200),
                                  ("Attributes", "/attributes", 200),
                                  ("Profiles", "/profiles", 200),
                                  ("Groups", "/groups?limit=1", 200, "Link"))], seen)
    lookup = "/directories/default/scim/v2/Users?filter="
    ask_rows(document, [
        ("findScimUsers", lookup + text, bearer, None, status)
        for text, status in (("userName+pr", 200), ("title+pr", 200), ("(", 400))], seen)
    while not document.call(NODE, "getRefusals").json:
        time.sleep(0.05)
    ask_all(document, seen, {"Authorization": "Bearer " + link["token"]},
            lambda _, answer: answer.status)


def ask_as_a_connector(document: Document, seen: set[tuple[str, str]]) -> None:
    for there, suffix in ("", ""), ("/directories/default", "InDirectory"):
        def ask(name, path, body, status, headers=JSON):
            row = name + suffix, f"{there}/source{path}", headers, body, status
            ask_rows(document, [row], seen)

        ask("beginRun", "/runs", '{"type":"ldap"}', 409)
        send(NODE, "PATCH", "/directories/default", JSON, '{"match":"externalId"}')
        ask("beginRun", "/runs", '{"type":"ldap"}', 201)
        run = "/runs/%d" % send(NODE, "GET", "/source").json["run"]
        for status in 204, 412:
            ask("endRun", run, '{"held":{"id":"a","items":["1","g1","g1:1"]}}', status)
        for method in "get", "head":
            ask(method + "Source", "", None, 200)
            ask(method + "HeldRemovals", "/held", None, 200)
            ask(method + "LastDays", "/last-days", None, 200)
        ask("putLastDays", "/last-days", '{"run":1}', 412)
        ask("requestRun", "/run", '{"approve":"a"}', 202)
        ask("requestRun", "/run", '{"approve":"b"}', 409)
        ask("putSource", "", '{"type":"google","admin":"it@acme.example"}', 409)
        for name, path in (("putSource", ""), ("requestRun", "/run"), ("beginRun", "/runs"),
                           ("endRun", run), ("pinWorkspace", run + "/workspace"),
                           ("putLastDays", "/last-days")):
            ask(name, path, LONG, 413)
            ask(name, path, "{}", 415, TEXT)
        ask_rows(document, [("releaseKeys" + suffix, there + "/release-keys", JSON, body, status)
                            for body, status in (("{}", 409), ('{"source":"keep"}', 200))], seen)
        ask("deleteSource", "", None, 422, KEY)
        ask("deleteSource", "", None, 204)
        ask("beginRun", "/runs", '{"type":"file"}', 201)
        days = '{"run":%d,"last_days":[[1,4000000000]]}' % send(NODE, "GET", "/source").json["run"]
        ask("putLastDays", "/last-days", days, 204)
        ask("getLastDays", "/last-days", None, 200)
        ask("deleteSource", "", None, 204)
        send(NODE, "PATCH", "/directories/default", JSON, '{"match":"userName"}')
        # These need Google, or a token that only its run has: see ../sources.
        seen |= {("putSource" + suffix, "200"),
                 *(("pinWorkspace" + suffix, status) for status in ("204", "409", "412"))}


def ask_with_files(document: Document, seen: set[tuple[str, str]], front: int, token: str) -> None:
    """Uses the second cluster, whose directory `default` has no users with other ids."""
    def ask(name, path, body, status, headers={}):
        operation = document.operations[name + suffix]
        answer = send(front + 1, operation.method, f"{there}/source/{path}", bearer | headers, body)
        expect(answer.status == status, name, path, answer.status, "not", status, answer.body)
        seen.add((operation.id, document.judge(operation, answer)))
        return answer.json

    bearer = {"Authorization": "Bearer " + token}
    file = "Employee ID,Name,Email,Groups\n1,Ann Lee,ann@acme.example,Staff\n"
    for there, suffix in ("", ""), ("/directories/default", "InDirectory"):
        send(front + 1, "PATCH", "/directories/default", bearer | JSON, '{"match":"externalId"}')
        plan = ask("previewFile", "preview", file, 200)["plan"]
        ask("putFile", "file?confirm=" + plan, file, 200)
        question = ask("previewFile", "preview", file.replace("Ann Lee,ann", "Bob Fry,bob"), 200)
        expect(question["counts"]["questions"] == 1, question)
        ask("putFile", "file?confirm=0", file, 409)
        for name, path in ("previewFile", "preview"), ("putFile", "file"):
            ask(name, path + "?page", file, 400)
            ask(name, path, "Name\nAnn\n", 422)
            ask(name, path, " " * ((16 << 20) + 1), 413)
            ask(name, path, file, 415, GZIP)
        send(front + 1, "PATCH", "/directories/default", bearer | JSON, '{"match":"userName"}')
        ask("previewFile", "preview", file, 409)
        # These need a slow run, or workers without the settings: see ../../sources.
        seen |= {("putFile" + suffix, "202"), ("putFile" + suffix, "501"),
                 ("previewFile" + suffix, "501")}


def ask_as_an_application(document: Document, seen: set[tuple[str, str]]) -> None:
    token = document.call(NODE, "createToken", {}, {"name": "app", "role": "support"}).json["token"]
    bearer, path = {"Authorization": "Bearer " + token}, "/directories/new/announcements"
    document.call(NODE, "createDirectory", {}, {"name": "new", "live": False})
    send(NODE, "POST", "/directories/new/users", bearer | JSON, EVE)
    ask_rows(document, [("listAnnouncementsInDirectory", path, bearer, None, 200),
                        ("withdrawAnnouncementInDirectory", path + "/1", bearer, None, 204)], seen)
    seen.add(("withdrawAnnouncement", "204"))  # `default` begins live, so it has no announcements.


def opened_by(role):
    """The role that is described opens an operation, and the one below does not."""
    def status_of(operation, answer):
        if operation.role in (None, "read", role) or role == "admin":
            return answer.status if answer.status != 403 else "open"
        expect("WWW-Authenticate" in answer.headers, operation.id, role, "is not told why")
        return 403
    return status_of


def ask_other_methods(document):
    """What a path is not described to take it refuses, and Allow says what is described."""
    for path, item in document.paths.items():
        if "/scim/" in path:
            continue  # Only the lookup is described.
        allow = [method.upper() for method in METHODS if method in item and method != "options"]
        expect("options" in item, path, "has no OPTIONS")
        for method in {method.upper() for method in METHODS} - {*allow, "OPTIONS"} | {"BREW"}:
            answer = send(NODE, method, path_of(path))
            expect(answer.status == 405, method, path, answer.status)
            allowed = answer.headers["Allow"]
            expect(allowed == ",".join(allow), method, path, allowed, "not", allow)


def ask_the_edge(document, seen):
    operation = document.operations["listUsers"]
    requests = [(b"GET /users " + rest, status) for rest, status in EDGE]
    requests.append((b"GET /users?%s HTTP/1.1\r\n" % (b"0" * 20000), 414))
    for request, status in requests:
        answer = send_bytes(NODE, request + b"Host: localhost\r\nConnection: close\r\n\r\n")
        expect(answer.status == status, request[:80], answer.status, "not", status)
        seen.add(("listUsers", document.judge(operation, answer)))


def contract():
    """The second cluster asks for tokens, and has one of each role."""
    folder, front = os.environ["SECOND_DIR"], int(os.environ["SECOND_PORT"])
    tokens = {role: draw_token(role, role, folder) for role in ("read", "write", "admin")}
    up()
    up(folder=folder, port=front)
    document, seen = Document(NODE), set()
    document.check()
    ask_rows(document, ROWS, seen)
    ask_other_methods(document)
    ask_the_edge(document, seen)
    ask_all(document, seen, {"Host": "elsewhere.example"}, lambda *_: 421)
    ask_all(document, seen, {}, misled, query="?page")
    # A front is believed where it was asked; there are no tokens.
    ask_all(document, seen, {"Rollcall-Front-Address": "192.0.2.1"}, refused(403),
            unix=os.environ["N"] + "/front.sock")
    ask_all(document, seen, {}, lambda _, answer: answer.status)
    ask_with_a_bound_token(document, seen)
    ask_as_a_customer(document, seen)
    ask_as_a_connector(document, seen)
    ask_as_an_application(document, seen)
    ask_all(document, seen, {"Authorization": "Bearer rc_0"}, refused(401), front + 1)
    for role, token in tokens.items():
        ask_all(document, seen, {"Authorization": f"Bearer {token}"}, opened_by(role), front + 1)
    ask_with_files(document, seen, front, tokens["admin"])
    # These need 10,000 mappings, which catalogue_test.c creates.
    seen |= {("putMapping", "409"), ("putMappingInDirectory", "409")}
    for operation in document.operations.values():
        for status in operation.responses.keys() - UNPROVOKED:
            expect((operation.id, status) in seen, operation.id, status, "is described, never seen")


def outage():
    kill("raft", "KILL")
    ask_rows(Document(NODE), OUTAGE, set())


def pages():
    """The document has the programs' version, and each problem that is spoken of has its page."""
    document = Document(NODE)
    program = os.environ["ROLLCALL_BIN"] + "/rollcall-app"
    version = subprocess.run([program, "--version"], capture_output=True, text=True).stdout
    expect(document.root["info"]["version"] in version, version)
    slugs = document.operations["getProblem"].parameters["type"]["schema"]["enum"]
    expect(len(slugs) > 10, slugs)
    with open(os.environ["ROOT"] + "/deploy/nginx/problems.conf") as conf:
        slugs += re.findall(r" /problems/(.*);", conf.read())
    for slug in slugs:
        answer = send(NODE, "GET", "/problems/" + slug)
        expect(answer.status == 200, slug, answer.status)
        expect(f"<code>/problems/{slug}</code>" in answer.body, slug, answer.body)
        expect(answer.headers["X-Content-Type-Options"] == "nosniff", slug)


def life():
    """The life of a user, walked by a client that was written against openapi.json alone."""
    document = Document(NODE)

    def must(status, *call):
        answer = document.call(NODE, *call)
        expect(answer.status == status, call, answer.status, "not", status, answer.body)
        return answer

    def count_by_pages():
        """The users of all pages. `Link` says where the next is, and the document how to ask."""
        after, users, pages = "0", 0, 0
        while after:
            page = must(200, "listUsers", {"limit": "2", "after": after})
            users, pages = users + len(page.json), pages + 1
            after = "".join(re.findall("after=([0-9]+)", page.headers.get("Link", "")))
        expect(pages == (users + 1) // 2, users, "users on", pages, "pages")
        return users

    def expect_explained(status, *call):
        """The problem's type leads to a page: its last part is what getProblem takes."""
        must(200, "getProblem", {"type": must(status, *call).json["type"].split("/")[-1]})

    ann = {"name": "Ann", "email": "Ann@example.org"}
    created = must(201, "createUser", {"Idempotency-Key": "one"},
                   {"name": "Ann Lee", "email": "ann@example.org"})
    read, user = document.follow("createUser", created, "user")
    first = must(200, read, user).headers["ETag"]
    expect(created.headers["ETag"] == first, created.headers["ETag"], first)
    must(304, read, user | {"If-None-Match": first})

    second = must(200, "replaceUser", user | {"If-Match": first}, ann).headers["ETag"]
    expect(second != first, "one ETag for two states")
    expect(must(200, "replaceUser", user, ann).headers["ETag"] == second, "nothing changed")
    must(412, "replaceUser", user | {"If-Match": '"1"'}, {"name": "Bob"})
    must(200, "patchUser", user | {"If-Match": second}, {"name": "Ann of Example"})
    found = must(200, "listUsers", {"email": "ANN@example.org"}).json
    expect([str(one["id"]) for one in found] == [user["id"]], found)

    for _ in range(4):
        must(201, "createUser", {}, {"name": "another"})
    expect(count_by_pages() == 5, "not all were listed")
    must(204, "deleteUser", user)
    must(404, read, user)
    expect(count_by_pages() == 4, "one more or less than the deleted one is gone")
    expect_explained(404, "deleteUser", user)
    expect_explained(422, "createUser", {"Idempotency-Key": "one"}, {"name": "Eve"})
    must(200, "getReadyz", {"verbose": "", "exclude": "disk"})


@pytest.mark.cluster(nodes=0, second=True, ROLLCALL_DOCTOR_INTERVAL_MS=3600000)
def test_the_document_describes_what_is_answered_and_nothing_else(own_cluster):
    contract()
    outage()
    finish()


def test_the_document_has_the_version_of_the_programs_and_a_page_for_each_problem(own_cluster):
    pages()
    finish()


def test_the_document_leads_a_client_through_the_life_of_a_user(own_cluster):
    life()
    finish()
