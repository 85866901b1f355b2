"""A customer's connection: who may do what, set-up links, refusals, last use and OAuth."""
import base64
import itertools
import json
import re
import threading
import time
from datetime import datetime, timedelta, timezone
from typing import Any
from urllib.parse import quote, urlencode
from urllib.request import urlopen

import pytest

from harness import down, shell
from scim import FRONT, NODES, Answer, Directory, Object, events, patch_body, person, request, same
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=3, ROLLCALL_DOCTOR_INTERVAL_MS=3600000)]

NODE = FRONT + 1
WORKERS = 2  # of each node
SECRET = "caraway-and-fennel"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
LINK_SETTING = {"leavers_lose_groups": False}
METHODS = ("GET", "HEAD", "OPTIONS", "POST", "PUT", "PATCH", "DELETE")
SCIM_PATHS = ("", "/.search", "/Users", "/Users/.search", "/Users/9", "/Groups", "/Groups/.search",
              "/Groups/g9", "/ServiceProviderConfig", "/ResourceTypes", "/ResourceTypes/User",
              "/Schemas", "/Schemas/x", "/Bulk")


@pytest.fixture(scope="module", autouse=True)
def no_file_has_a_secret_afterwards(cluster):
    yield
    down()
    shell("grep -rlaE 'caraway|rcd_[0-9a-f]{64}' $D", code=1)


def _name(d: Directory) -> str:
    return d.root.split("/")[-1]


def _issue(role: str, d: Directory | None, **members: Any) -> Object:
    answer = request("POST", "/tokens", {"name": role, "role": role,
                                         "directory": d and _name(d)} | members)
    same(answer.status, 201)
    return answer.json


def _bearer(secret: str) -> Object:
    return {"Authorization": "Bearer " + secret}


def _in(**time_left: float) -> str:
    return (datetime.now(timezone.utc) + timedelta(**time_left)).isoformat()


def _refusals(d: Directory, subject: str, port: int = FRONT) -> list[Object]:
    """Returns the refusals once one has this subject."""
    def listed() -> list[Object]:
        found = request("GET", d.root + "/refusals", port=port).json
        return found if any(one["subject"] == subject for one in found) else []
    return wait_until(listed)


def _refuse(d: Directory, name: str, port: int = NODE) -> None:
    """One connection reaches any worker, so refusals may be recorded in another order."""
    d.send(400, "POST", "/Users", {"userName": name, "active": "?"}, port=port)


# --- who may do what ----------------------------------------------------------------------------

def _may_at_source(role: str, method: str, path: str) -> bool:
    """The path is in a directory that the token may reach."""
    if (method, path.split("/source")[1]) in (("PUT", ""), ("DELETE", ""), ("POST", "/run")):
        return role in ("setup", "mapper")
    if path.endswith("/last-days") and method != "OPTIONS":
        return role == "write"
    return method in METHODS[:3] or role == "write"


def _may_at_domains(role: str, method: str, path: str) -> bool:
    """The path is in a directory that the token may reach."""
    last = path.rsplit("/", 1)[1]
    if (method, last) in (("POST", "domains"), ("PATCH", "none.test"), ("DELETE", "none.test")):
        return role in ("support", "setup", "mapper")
    if last == "holders" and method in ("GET", "HEAD"):
        return False
    return method in METHODS[:3] or role == "write"


def _may(role: str, home: str | None, method: str, path: str, body: Any) -> bool:
    """The rules of docs/operate/secure.md and docs/reference/api.md.

    `home` is the token's directory.
    """
    reads = method in METHODS[:3] or (method == "POST" and path.endswith("/.search"))
    if role == "admin" or re.match("/livez|/readyz|/doctor|/brand|/problems|.*/oauth/token", path):
        return True
    if path.endswith("/close"):
        return method == "POST" and role == "support"
    if path.endswith("/release-keys"):  # Both bodies are invalid here, so nothing is released.
        return method == "POST" and role in ("support", "mapper")
    if re.match("/directories/[^/]+/roles", path):
        writes = ("POST",) if path.endswith("/roles") else ("PATCH", "DELETE")
        return ((home is None or path.startswith(home + "/"))
                and (reads or (role == "support" and method in writes)))
    if "/domains" in path:
        return (home is None or path.startswith(home + "/")) and _may_at_domains(role, method, path)
    if re.fullmatch(r"(GET|HEAD) .*/announcements|DELETE .*/announcements/\d+", f"{method} {path}"):
        return role == "support"
    if path.endswith("/report"):
        delivery = path.removesuffix("/report") + "/delivery"
        return role == "support" if method == "PUT" else _may(role, home, method, delivery, body)
    if "/source" in path:
        return (home is None or path.startswith(home + "/")) and _may_at_source(role, method, path)
    if (role, method) == ("support", "POST") and path.endswith("/users"):
        return not body  # It may ask, but these directories are live, and refuse a valid user.
    if role == "support":
        more = {"GET": r"/(tokens|webhooks)(/\d+)?|.*/mappings.*|.*/rules",
                "POST": r"/directories|/tokens|/webhooks/\d+/sync",
                "DELETE": r"/tokens/\d+|.*/warnings/.*"}.get(method.replace("HEAD", "GET"), "")
        if re.fullmatch(more, path):
            return not (path == "/tokens" and body and body["role"] != "setup")
    if path.startswith("/roles"):
        return method in ("GET", "HEAD") and (home is None or role in ("setup", "mapper"))
    if "/mappings" in path or path.endswith("/rules"):
        return role == "mapper" and path.startswith(f"{home}/")
    if role == "mapper" and path in (f"{home}/groups", f"{home}/access", f"{home}/sign-ins",
                                     f"{home}/access-list", f"{home}/attribute-values",
                                     f"{home}/profiles"):
        return method in ("GET", "HEAD")
    if role in ("setup", "mapper"):
        return {home: method in ("GET", "HEAD") or (method, body) == ("PATCH", LINK_SETTING),
                "/tokens": method in ("GET", "HEAD", "POST"),
                "/tokens/9999": method in ("GET", "HEAD", "DELETE")}.get(
            path, method in ("GET", "HEAD")
            and path in ("/whoami", "/attributes", f"{home}/refusals", f"{home}/delivery",
                         f"{home}/attributes", f"{home}/connection"))
    if re.fullmatch("/metrics|/directories(/[^/]*)?", path) and home is None:
        return method in ("GET", "HEAD")
    if re.match("/tokens|/webhooks|/audit|/cluster|/metrics|/directories(/[^/]*)?$|.*/warnings/",
                path):
        return False
    if path in ("/whoami", "/attributes", "/openapi.json"):  # Other methods get 405, or 403.
        return reads or role == "write" or home is not None
    return (reads or role == "write") and (home is None or path.startswith(home + "/"))


def test_every_role_reaches_only_its_routes(d: Directory) -> None:
    """The routes are those of /openapi.json and of SCIM. Each gets a valid and an invalid body."""
    other = Directory("other")
    templates = [*request("GET", "/openapi.json").json["paths"], *(
        at + "/scim/v2" + path for at in ("", "/directories/{directory}") for path in SCIM_PATHS)]
    paths = {template.replace("/directories/{directory}", root).replace("{id}", "9999")
             .replace("{type}", "forbidden").replace("{role}", "none").replace("{group}", "g9")
             .replace("{kind}", "restored").replace("{domain}", "none.test")
             for template in templates for root in (d.root, other.root)}
    bodies = {"/roles": {"name": "made"}, "/roles/none": {},
              d.root: LINK_SETTING, other.root: LINK_SETTING,
              "/tokens": {"name": "t", "role": "write", "directory": _name(d)},
              "/webhooks": {"url": f"http://127.0.0.1:{NODE}/livez", "paused": True}}
    valid = {"name": "made", "userName": "made", "displayName": "made", "roles": []}
    wrong = []
    for role, home in (("read", None), ("write", None), ("admin", None), ("support", None),
                       ("read", d), ("write", d), ("setup", d), ("mapper", d)):
        token = _issue("setup", home, may_map=True) if role == "mapper" else _issue(role, home)
        bearer = _bearer(token["token"])
        for path, method in itertools.product(sorted(paths), METHODS):
            query = "?view=scim" if path.endswith("/changes") else ""
            for body in (bodies.get(path, valid), []) if method[0] == "P" else (None,):
                may = _may(role, home and home.root, method, path, body)
                answer = request(method, path + query, body, bearer, NODE)
                # The answer to HEAD has no body, which tells one 404 from another.
                whole = answer if (method, answer.status) != ("HEAD", 404) else request(
                    "GET", path + query, None, bearer, NODE)
                denied = answer.status == 403 or (
                    answer.status == 404 and "no such directory" in whole.json["detail"])
                if denied == may or answer.status == 401 or answer.status > 501:
                    wrong.append((role, bool(home), method, path, answer.status))
    assert len(paths) > 70 and not wrong, wrong


def test_a_link_manages_only_the_write_tokens_of_its_directory(d: Directory) -> None:
    rival = Directory("rival")
    link = _issue("setup", d)
    assert link["url"].endswith("/setup/#" + link["token"])
    life = datetime.fromisoformat(link["expires"]) - datetime.fromisoformat(link["created"])
    assert life == timedelta(days=7), life

    def ask(method: str, path: str, body: Any = None, **headers: str) -> Answer:
        return request(method, path, body, _bearer(link["token"]) | headers)

    for role, home in (("read", d), ("setup", d), ("write", rival), ("write", None),
                       ("admin", None)):
        theirs = f"/tokens/{_issue(role, home)['id']}"
        body = {"name": "x", "role": role, "directory": home and _name(home)}
        same([ask("POST", "/tokens", body).status, ask("GET", theirs).status,
              ask("DELETE", theirs).status, request("GET", theirs).status], [403, 404, 404, 200])
    same(ask("DELETE", f"{d.root}?confirm={_name(d)}").status, 403)
    same(ask("GET", "/directories?customer_id=x").status, 403)

    # The key of somebody else's request gives the link no secret of that token.
    key, body = {"Idempotency-Key": "k"}, {"name": "x", "role": "write", "directory": _name(d)}
    first = request("POST", "/tokens", body, key).json
    made = ask("POST", "/tokens", body, **key).json
    assert made["id"] != first["id"]
    listed = ask("GET", "/tokens?count=true")
    same([[one["name"] for one in listed.json], listed.headers["Rollcall-Total"]],
         [["idp", "x", "x"], "3"])
    same(ask("DELETE", f"/tokens/{made['id']}").status, 204)
    d.send(401, "GET", "/Users", headers=_bearer(made["token"]))


def test_tokens_are_selected_by_directory(d: Directory) -> None:
    def names(directory: str, bearer: Object | None = None) -> list[str]:
        found, path = [], f"/tokens?directory={directory}&limit=1"
        total = request("GET", path + "&count=true", None, bearer).headers["Rollcall-Total"]
        while path:
            page = request("GET", path, None, bearer)
            found += [token["name"] for token in page.json]
            path = page.headers.get("Link", "")[1:].partition(">")[0]
        same(int(total), len(found))
        return found

    Directory("neighbour")
    link = _bearer(_issue("setup", d)["token"])
    for home in (None, d):
        _issue("write", home)
    same([names(_name(d)), names("neighbour"), names("none"), names("default")],
         [["idp", "setup", "write"], ["idp"], [], []])
    same([names(_name(d), link), names("neighbour", link), names("none", link)],
         [["idp", "write"], [], []])
    for query in ("directory=", "directory=-", "directory=A", "directory=a&directory=b",
                  "directory=" + "a" * 64):
        answer = request("GET", "/tokens?" + query)
        assert answer.status == 400 and "`directory`" in answer.json["detail"], query


def test_a_link_limits_the_lives_and_names_of_its_tokens(d: Directory) -> None:
    link, body = _issue("setup", d, token_days=400), {"role": "write", "directory": _name(d)}

    def create(**members: Any) -> Answer:
        return request("POST", "/tokens", body | members, _bearer(link["token"]))

    same(request("GET", f"/tokens/{link['id']}").json["token_days"], 400)
    for expires, days in ((None, 400), (_in(days=900), 400), (_in(days=5.5), 5)):
        made = create(name="x", expires=expires).json
        life = datetime.fromisoformat(made["expires"]) - datetime.fromisoformat(made["created"])
        same(life.days, days)
    for name in ("rollcallctl", "RollcallCtl", "console-session"):
        answer = create(name=name)
        same([answer.status, answer.json["detail"][:5]], [422, "name:"])
    for role, days in (("write", 1), ("setup", 0), ("setup", 36501), ("setup", "1")):
        wrong = body | {"name": "x", "role": role, "token_days": days}
        same(request("POST", "/tokens", wrong).status, 422)


def test_a_customer_id_is_unique_and_comes_with_events(d: Directory) -> None:
    texts = {"display_name": "Bäckerei", "customer_id": "c 1"}
    same(request("PATCH", d.root, texts).status, 200)
    same(request("POST", "/directories", {"name": "second", "customer_id": "c 1"}).status, 409)
    same(request("PATCH", d.root, {"display_name": "a\nb"}).status, 422)
    (found,) = request("GET", "/directories?customer_id=c%201").json
    same(found | texts | {"name": _name(d)}, found)
    d.user()
    same(events(d.root)[0][-1]["customer_id"], "c 1")
    same(request("PATCH", d.root, {"customer_id": None}).json["display_name"], "Bäckerei")
    same(request("GET", "/directories?customer_id=c%201").json, [])


# --- refusals and last use ----------------------------------------------------------------------

def test_refusals_are_counted_and_listed_at_every_node_newest_first(d: Directory) -> None:
    ann = d.user("ann", externalId="a")
    for node in NODES:
        d.send(409, "POST", "/Users", person("Ann", externalId="a"), port=FRONT + node)
    wait_until(lambda: _refusals(d, "Ann")[0]["count"] == 3)
    d.send(400, "PATCH", f"/Users/{ann}", patch_body(("replace", "active", "?")))
    _refusals(d, "ann")
    d.group(ann, "999")
    for node in NODES:
        skipped, patch, taken = _refusals(d, "bakers", FRONT + node)
        same(taken | {"time": 0, "detail": 0}, {
            "time": 0, "count": 3, "method": "POST", "path": d.root + "/scim/v2/Users",
            "status": 409, "scimType": "uniqueness", "detail": 0, "token": "idp", "subject": "Ann",
            "cause": "external_id_taken", "open": True})
        same([patch["path"], skipped["status"]], [f"{d.root}/scim/v2/Users/{ann}", 201])
        assert skipped["detail"].startswith("members: 1 skipped")
    same(request("GET", d.root).json["last_refusal"], skipped["time"])


def test_the_last_200_are_kept(d: Directory) -> None:
    _refuse(d, "first")
    _refusals(d, "first")
    names = [f"n{number}" for number in range(200)]
    for name in names:
        _refuse(d, name)
    wait_until(lambda: {one["subject"] for one in _refusals(d, "n0")} == set(names))


def test_a_use_and_an_expiry_are_recorded(d: Directory) -> None:
    def last_used(token: Object) -> str | None:
        return request("GET", f"/tokens/{token['id']}").json["last_used"]

    def expiring() -> str:
        return re.findall("^rollcall_tokens_expiring (.*)", _metrics(), re.M)[0]

    reader, soon = _issue("read", d), _issue("write", d, expires=_in(days=13))
    same([last_used(reader), expiring()], [None, "0"])
    d.send(200, "GET", "/Users", headers=_bearer(reader["token"]))
    wait_until(lambda: last_used(reader))
    same(request("GET", d.root).json["last_request"], None)
    d.send(200, "GET", "/Users", headers=_bearer(soon["token"]))
    wait_until(lambda: last_used(soon) and expiring() == "1")
    same(request("GET", d.root).json["last_request"], last_used(soon))

    brief = _bearer(_issue("write", d, name="brief", expires=_in(seconds=3))["token"])
    wait_until(lambda: request("GET", d.root + "/scim/v2/Users", None, brief).status == 401)
    (refusal,) = wait_until(lambda: request("GET", d.root + "/refusals").json)
    same([refusal["status"], refusal["token"]], [401, "brief"])
    assert refusal["detail"].startswith("this token has expired")
    same(request("GET", "/whoami", None, brief).json["reason"], "expired")
    assert "reason" not in request("GET", "/whoami", None, _bearer("rc_unknown")).json


def test_misses_strangers_and_secrets_stay_out(d: Directory) -> None:
    ann = d.user("ann")
    d.send(404, "GET", "/Users/99", port=NODE)
    d.send(401, "POST", "/Users", {"userName": "x"}, _bearer("rcd_" + "0" * 64), NODE)
    refused = [("POST", "/Users", {"userName": "bob", "password": SECRET, "active": SECRET}),
               ("POST", "/Users", b'{"password":"%s" %s}' % (SECRET.encode(), SECRET.encode())),
               ("PATCH", f"/Users/{ann}", patch_body(("add", f"emails[type is {SECRET}]", 1))),
               ("PATCH", f"/Users/{ann}", patch_body((SECRET, "title", SECRET))),
               ("GET", "/Users?filter=" + quote(f'password is "{SECRET}"'), None),
               ("DELETE", f"/Users/{SECRET}?token={SECRET}", None)]
    for method, path, body in refused:
        d.send(404 if method == "DELETE" else 400, method, path, body, port=NODE)
    wait_until(lambda: len(_refusals(d, "bob")) >= len(refused))
    found = _refusals(d, "bob")
    same(sorted(one["method"] for one in found), sorted(one[0] for one in refused))
    assert SECRET[:7] not in json.dumps(found), found


def _metrics() -> str:
    with urlopen(f"http://127.0.0.1:{NODE}/metrics") as response:
        return response.read().decode()


def test_a_flood_takes_an_entry_a_second_and_lets_others_through(d: Directory) -> None:
    def index() -> int:
        return int(request("GET", d.root).headers["Raft-Index"])

    def flood() -> None:
        while not done.is_set():
            _refuse(d, f"{next(sent)} {'x' * 200}")

    quiet, done, sent = Directory("quiet"), threading.Event(), itertools.count()
    thread = threading.Thread(target=flood, daemon=True)
    began, first = time.monotonic(), index()
    thread.start()
    try:
        wait_until(lambda: len(request("GET", d.root + "/refusals").json) == 200)
        _refuse(quiet, "ann")
        _refusals(quiet, "ann")
        assert thread.is_alive()
        entries = index() - first
    finally:
        done.set()
    # Earlier tests may have left one batch at each worker, and warnings to announce.
    told = events("/directories/-", type="directory.warning,directory.warning_ended")[0]
    entries -= len({event["index"] for event in told if 0 < event["index"] - first <= entries})
    assert entries <= WORKERS * (time.monotonic() - began + 1 + len(NODES)), entries


# --- client credentials -------------------------------------------------------------------------

def _grant(token: Object, headers: Object | None = None, **form: Any) -> Answer:
    fields = {"grant_type": "client_credentials", "client_id": token["id"],
              "client_secret": token["token"]} | form
    return request("POST", "/oauth/token", urlencode(fields).encode(), FORM | (headers or {}))


def test_oauth_has_its_own_errors(d: Directory) -> None:
    token = _issue("write", d)
    basic = "Basic " + base64.b64encode(f"{token['id']}:{token['token']}".encode()).decode()
    for answer, status, error in (
            (_grant(token, client_secret="rcd_" + "0" * 64), 401, "invalid_client"),
            (_grant(token, client_id=token["id"] - 1), 401, "invalid_client"),
            (_grant(token, client_id="x"), 401, "invalid_client"),
            (_grant(token, grant_type="password"), 400, "unsupported_grant_type"),
            (_grant(token, {"Content-Type": "application/json"}), 400, "invalid_request"),
            (_grant(token, {"Authorization": basic}), 400, "invalid_request"),
            (_grant(_issue("setup", d)), 400, "unauthorized_client")):
        same([answer.status, answer.json["error"], sorted(answer.json)],
             [status, error, ["error", "error_description"]])
        same(answer.headers.get("WWW-Authenticate", "").startswith("Basic "), status == 401)


def test_access_tokens_are_few_and_end_with_their_token(d: Directory) -> None:
    def statuses() -> list[int]:
        return [request("GET", d.root + "/users", None, _bearer(one)).status for one in secrets]

    token = _issue("read", d)
    first = _grant(token)
    same([first.json["expires_in"], first.headers["Cache-Control"]], [3600, "no-store"])
    secrets = [first.json["access_token"]]
    d.send(403, "POST", "/Users", {"userName": "ann"}, _bearer(secrets[0]))
    same(_grant(token, client_secret=secrets[0]).status, 401)
    secrets += [_grant(token).json["access_token"] for _ in range(16)]
    same(statuses(), [401] + [200] * 16)
    request("DELETE", f"/tokens/{token['id']}")
    same(statuses(), [401] * 17)
    assert _grant(_issue("read", d, expires=_in(minutes=30))).json["expires_in"] <= 1800


def test_oauth_follows_the_details_of_rfc_6749(d: Directory) -> None:
    token = _issue("write", d)
    basic = "Basic " + base64.b64encode(f"{token['id']}:{token['token']}".encode()).decode()
    for path, scope, named in (("/oauth/token", "", None), ("/oauth/token/", "read", "write"),
                               (d.root + "/oauth/token/", "x" * 999, "write")):
        body = f"grant_type=client_credentials&client_secret=&scope={scope}".encode()
        answer = request("POST", path, body, FORM | {"Authorization": basic})
        same([answer.status, answer.json.get("scope"), answer.headers["Pragma"]],
             [200, named, "no-cache"])


def _reasons(d: Directory, count: int) -> list[list[Any]]:
    wait_until(lambda: len(request("GET", d.root + "/refusals").json) >= count)
    return sorted([one["token"], one["status"], one["detail"].split(";")[0]]
                  for one in request("GET", d.root + "/refusals").json)


def test_a_failed_exchange_is_a_refusal_and_no_use(d: Directory) -> None:
    forms = [*({"client_id": one} for one in (99999, "idp", "", 0)), {"grant_type": "password"}]
    tokens = [_issue("write", d, name=f"t{number}") for number in range(len(forms))]
    for token, form in zip(tokens, forms):
        _grant(token, **form)
    _grant(_issue("setup", d))
    same(_reasons(d, 6), [
        ["setup", 400, "a set-up link is no client: create a token on its page"],
        *([f"t{n}", 401, "client_id does not belong to this client_secret"] for n in range(4)),
        ["t4", 400, "grant_type must be client_credentials"]])
    assert not any(request("GET", f"/tokens/{one['id']}").json["last_used"] for one in tokens)


def test_a_revoked_token_is_reported_in_each_form(d: Directory) -> None:
    token, unbound = _issue("write", d), _issue("write", None)
    access = _grant(token).json["access_token"]
    for one in (token, unbound):
        request("DELETE", f"/tokens/{one['id']}")
    d.send(401, "DELETE", "/Users/1", headers=_bearer(token["token"]))
    d.send(401, "GET", "/Users", headers=_bearer(access))
    d.send(401, "GET", "/Groups", headers=_bearer(unbound["token"]))
    same(_grant(token).status, 401)
    same(_reasons(d, 4), [["write", 401, "this token was revoked"]] * 4)


def test_staff_make_no_request_of_the_provider(d: Directory) -> None:
    for token in (_issue("write", None, name="console-session"), _issue("admin", None)):
        bearer = _bearer(token["token"])
        d.send(400, "GET", "/Users?filter=x", headers=bearer)
        d.send(200, "GET", "/Users", headers=bearer)
        d.send(200, "POST", "/Users/.search", {}, bearer)
        d.send(201, "POST", "/Users", {"userName": token["name"]}, bearer)
        wait_until(lambda: request("GET", f"/tokens/{token['id']}").json["last_used"])
    same(request("GET", d.root).json["last_request"], None)
    d.send(200, "GET", "/Users")
    wait_until(lambda: request("GET", d.root).json["last_request"])


def test_a_refusal_tells_whether_its_subject_has_changed(d: Directory) -> None:
    def changed() -> list[str]:
        return sorted(one["subject"] + one["method"] for one in _refusals(d, "bakers")
                      if one.get("changed_since"))

    ann, cy = d.user("ann"), d.user("cy")
    for user in (ann, cy):
        d.send(400, "PATCH", f"/Users/{user}", patch_body(("replace", "active", "?")))
    _refuse(d, "Bob")
    d.send(400, "POST", "/Groups", {"displayName": "bakers", "externalId": {"a": 1}})
    _reasons(d, 4)
    d.user("bakers")
    same(changed(), [])
    d.send(200, "PUT", f"/Users/{ann}", {"userName": "ann", "active": False})
    d.send(204, "DELETE", f"/Users/{cy}")
    d.group(d.user("bob"))
    same(changed(), ["BobPOST", "annPATCH", "bakersPOST", "cyPATCH"])
