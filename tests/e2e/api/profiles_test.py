"""ROLLCALL_ATTRIBUTES, /attributes, /profiles and the setting `manager_by`."""
import json
import os
import subprocess
from pathlib import Path

import pytest

from harness import shell
from scim import ENTERPRISE, USER, Directory, request, same
from waiting import wait_until

SETTING = 'department,Manager=Approver,COSTCENTER,title,badge=Badge <b>"no."</b>,floor'
pytestmark = [pytest.mark.slow, pytest.mark.cluster(ROLLCALL_ATTRIBUTES=SETTING)]

CUSTOM = "urn:ietf:params:scim:schemas:extension:custom:2.0:User"
CHOICES = "externalId", "id", "userName", "email", "employeeNumber"
NOBODY = dict.fromkeys(["id", "externalId", "userName", "name", "email"])


def _pages(d, query=""):
    pages, page = [], {"more": True, "next": "0"}
    while page["more"]:
        page = request("GET", f"{d.root}/profiles?{query}&since={page['next']}").json
        pages.append(page["users"])
    return pages


def _profile(d, user, query=""):
    found, = request("GET", f"{d.root}/profiles?user={user}&{query}").json["users"]
    same(found["id"], user)
    return found


def _manager(d, user, by=None):
    return _profile(d, user, f"by={by}" if by else "")["manager"]["id"]


def _match_by_user_name(d):
    """Users may then share an external ID, or lack one."""
    same(request("PATCH", d.root, {"match": "userName"}).status, 200)


def _reports_to(sent, **others):
    return {ENTERPRISE: {"manager": {"value": sent}} | others}


def _boss(d, name="boss", **attributes):
    return d.user(name, **{
        "externalId": "Key", "displayName": "Bo Ss", ENTERPRISE: {"employeeNumber": "E-7"},
        "emails": [{"value": "other@x.org"}, {"value": "Bo@x.org", "primary": True}]} | attributes)


def _bearer(role, **members):
    token = request("POST", "/tokens", {"name": "it", "role": role} | members).json["token"]
    return {"Authorization": "Bearer " + token}


def _ctl(words):
    return shell(f"$ROLLCALL_BIN/rollcallctl --socket $D/node-1/raft.sock {words}")


def test_attributes_are_listed_in_the_declared_order(d):
    wanted = [dict(zip(("name", "label", "path"), row)) for row in [
        ("department", "department", ENTERPRISE + ":department"),
        ("Manager", "Approver", ENTERPRISE + ":manager"),
        ("COSTCENTER", "COSTCENTER", ENTERPRISE + ":costCenter"), ("title", "title", "title"),
        ("badge", 'Badge <b>"no."</b>', CUSTOM + ":badge"), ("floor", "floor", CUSTOM + ":floor")]]
    link = _bearer("setup", directory=d.root.split("/")[-1])
    for token in None, d.bearer, link, _bearer("support"), _bearer("read"):
        for root in "", d.root:
            same(request("GET", root + "/attributes", None, token).json, wanted)
    revoked = request("POST", "/tokens", {"name": "it", "role": "read"}).json
    same(request("DELETE", f"/tokens/{revoked['id']}").status, 204)
    for root in "", d.root:
        token = {"Authorization": "Bearer " + revoked["token"]}
        same(request("GET", root + "/attributes", None, token).status, 401)


def test_discovery_has_the_custom_attributes(d):
    schema = d.read("/Schemas/" + CUSTOM)
    same([[one[name] for name in ("name", "description", "type", "multiValued", "required")]
          for one in schema["attributes"]],
         [["badge", 'Badge <b>"no."</b>', "string", False, False],
          ["floor", "floor", "string", False, False]])
    assert schema in d.read("/Schemas")["Resources"]
    same(d.read("/ResourceTypes/User")["schemaExtensions"],
         [{"schema": urn, "required": False} for urn in (ENTERPRISE, CUSTOM)])


def test_a_profile_has_the_declared_attributes_as_text(d):
    boss = _boss(d)
    ann = d.user("ann", externalId="a", title='"Né"\\', nickName="not declared", **_reports_to(
        "Key", department="Sales"), **{CUSTOM.upper(): {"BADGE": 17, "Floor": False}})
    same(_profile(d, ann), {
        "id": ann, "externalId": "a",
        "attributes": {"department": "Sales", "COSTCENTER": None, "title": '"Né"\\', "badge": "17",
                       "floor": "false"},
        "manager": {"sent": "Key", "id": boss, "externalId": "Key", "userName": "boss",
                    "name": "Bo Ss", "email": "Bo@x.org"}})
    _match_by_user_name(d)
    odd = d.user("odd", externalId=None, **{CUSTOM: {"badge": {"value": "x"}, "floor": ["1", "2"]}})
    plain = str(request("POST", d.root + "/users", {"name": "Cy"}).json["id"])
    for user in odd, plain:
        same(_profile(d, user), {
            "id": user, "externalId": None, "manager": None, "attributes": dict.fromkeys(
                ["department", "COSTCENTER", "title", "badge", "floor"])})


def test_entra_sends_a_bare_id_before_the_manager_exists(d):
    ann = d.user("ann")
    d.patch(ann, ("Add", ENTERPRISE + ":manager", "Key"), ("Add", CUSTOM + ":badge", "B-1"))
    same(_profile(d, ann)["manager"], NOBODY | {"sent": "Key"})
    boss = _boss(d)
    same([_manager(d, ann), _profile(d, ann)["attributes"]["badge"]], [boss, "B-1"])
    d.patch(ann, ("Replace", ENTERPRISE + ":manager", boss), ("Replace", CUSTOM + ":Badge", 2))
    same([_manager(d, ann), _manager(d, ann, "id")], [None, boss])
    same(_profile(d, ann)["attributes"]["badge"], "2")
    d.patch(ann, ("Remove", ENTERPRISE + ":manager"), ("Remove", CUSTOM + ":badge"))
    same([_profile(d, ann)["manager"], _profile(d, ann)["attributes"]["badge"]], [None, None])


def test_a_list_of_one_value_is_that_value(d):
    ann = d.user("ann", **{CUSTOM: {"badge": "B-1"}})
    for sent, read in (["B-2"], "B-2"), ([7], "7"), (["a", "b"], None), ([{"x": 1}], None):
        d.patch(ann, ("replace", CUSTOM + ":badge", sent))
        same(_profile(d, ann)["attributes"]["badge"], read)
        same(d.get(ann)[CUSTOM]["badge"], sent)


@pytest.mark.parametrize("path", ["manager", ENTERPRISE + ":manager.value"])
def test_a_removal_that_names_a_former_manager_leaves_the_present_one(d, path):
    ann = d.user("ann")
    for former in "1", 1, {"value": "1"}, [{"Value": 1}], ["3", {"value": "1"}]:
        d.patch(ann, ("Add", "manager", [{"value": "2"}]), ("Remove", path, former))
        same(_profile(d, ann)["manager"]["sent"], "2")
        d.patch(ann, ("Add", "manager", {"value": "1", "displayName": "Bo"}))
        for _ in range(2):
            d.patch(ann, ("Remove", path, former))
            d.shows(ann, **{ENTERPRISE: None})
    d.patch(ann, ("Add", "manager", "KEY"), ("Remove", path, "Key"))
    same(_profile(d, ann)["manager"]["sent"], "KEY")
    for nobody in None, "", [], {}, [{"value": ""}], {"displayName": "Bo"}:
        d.patch(ann, ("Add", "manager", "2"), ("Remove", path, nobody))
        same(_profile(d, ann)["manager"], None)


@pytest.mark.parametrize("by", CHOICES)
def test_a_release_forgets_a_choice_by_numbers(d, by):
    for release in (lambda: same(request("POST", d.root + "/release-keys").status, 200),
                    lambda: _ctl("directory release-keys " + d.root.split("/")[-1])):
        same(request("PATCH", d.root, {"manager_by": by}).status, 200)
        release()
        same(request("GET", d.root).json["manager_by"],
             by if by in ("userName", "email") else "externalId")


def _reset(d, by):
    """Returns a subordinate and a stranger, whose new external ID is the old manager's number."""
    same(request("PATCH", d.root, {"manager_by": by}).status, 200)
    boss = _boss(d)
    sent = boss if by == "id" else "E-7"
    ann = d.user("ann", **_reports_to(sent))
    same(_manager(d, ann), boss)
    _ctl("directory release-keys " + d.root.split("/")[-1])
    return ann, d.user("stranger", externalId=sent)


@pytest.mark.parametrize("by", ["id", "employeeNumber"])
@pytest.mark.parametrize("choice", ["externalId", None])
def test_a_reset_lasts_until_a_choice(d, by, choice):
    ann, stranger = _reset(d, by)
    same([_manager(d, ann), _manager(d, ann, "externalId")], [None, stranger])
    shown = request("GET", d.root).json
    same(shown["manager_by_reset"], True)
    for no_choice in shown, {"display_name": "Acme"}:
        same(request("PATCH", d.root, no_choice).json["manager_by_reset"], True)
    assert "manager_by_reset" not in request("PATCH", d.root, {"manager_by": choice}).json
    same(_manager(d, ann), stranger)


def test_a_reset_survives_another_release_and_a_move(d):
    name = d.root.split("/")[-1]
    ann, stranger = _reset(d, "id")
    key = d.send(200, "GET", "/Users/" + stranger).json["externalId"]
    _ctl("directory release-keys " + name)
    d.patch(stranger, ("add", "externalId", key))
    for words in (f"backup $D/reset.backup --directory {name}", f"directory remove {name}",
                  f"directory load {name} $D/reset.backup"):
        _ctl(words)
    same([_manager(d, ann), _manager(d, ann, "externalId")], [None, stranger])


def test_each_choice_compares_its_own_attribute_as_a_filter_does(d):
    boss = _boss(d)
    for number, (sent, *fitting) in enumerate([
            ("Key", "externalId"), ("KEY",), (boss, "id"), ("0" + boss,), ("g" + boss,),
            ("BOSS", "userName"), ("bo@X.org", "email"), ("other@x.org",),
            ("e-7", "employeeNumber"), ("E-7 ",)]):
        user = d.user(f"u{number}", **_reports_to(sent))
        same([sent, {by: _manager(d, user, by) for by in CHOICES}],
             [sent, {by: boss if by in fitting else None for by in CHOICES}])


@pytest.mark.parametrize("by, sent", [("externalId", "Key"), ("email", "bo@x.org"),
                                      ("employeeNumber", "E-7")])
def test_only_the_one_other_active_user_is_named(d, by, sent):
    _match_by_user_name(d)
    boss, ann = _boss(d), d.user("ann", **_reports_to(sent))
    twin = _boss(d, "twin")
    same(_profile(d, ann, "by=" + by)["manager"], NOBODY | {"sent": sent})
    d.patch(boss, ("replace", ENTERPRISE + ":manager", sent))
    same(_manager(d, boss, by), twin)
    d.patch(twin, ("replace", "active", False))
    same([_manager(d, ann, by), _manager(d, boss, by)], [boss, None])
    d.delete(boss)
    same(_manager(d, ann, by), None)
    d.patch(twin, ("replace", "active", True))
    same(_manager(d, ann, by), twin)


@pytest.mark.parametrize("by", CHOICES)
def test_a_leaver_is_in_no_answer(d, by):
    for name in "deactivated", "erased":
        boss = _boss(d, name)
        sent = dict(zip(CHOICES, ["Key", boss, name, "bo@x.org", "E-7"]))[by]
        ann = d.user("ann-" + name, **_reports_to(sent))
        same(_manager(d, ann, by), boss)
        if name == "erased":
            same(request("DELETE", f"{d.root}/users/{boss}?erase=true").status, 204)
        else:
            d.patch(boss, ("replace", "active", False))
        same(_profile(d, ann, "by=" + by)["manager"], NOBODY | {"sent": sent})
        same(request("GET", f"{d.root}/profiles?user={boss}").json["users"], [])


def test_pages_have_each_active_user_once(d):
    same(request("GET", d.root + "/profiles").json, {"users": [], "next": "0", "more": False})
    ann, _, bob, cyd = d.user("ann"), d.user("left", active=False), d.user("bob"), d.user("cyd")
    d.group(ann)
    same(_pages(d, "limit=2"), [[_profile(d, ann), _profile(d, bob)], [_profile(d, cyd)]])
    same(request("GET", d.root + "/profiles?user=999").json["users"], [])
    for query in ("by=", "by=name", "by=id&by=id", "user=0", "user=x", "user=1&since=1", "limit=0",
                  "limit=1001", "since=x"):
        same([query, request("GET", f"{d.root}/profiles?{query}").status], [query, 400])


def test_the_largest_documents_shorten_a_page(d):
    text = '"' * 7000
    users = [d.user(f"{number}" + "n" * 200, externalId=f"{number}{text}",
                    **_reports_to(f"{number ^ 1}{text}")) for number in range(12)]
    pages = _pages(d, "limit=1000")
    assert len(pages) > 1
    same([[one["id"], one["manager"]["id"]] for page in pages for one in page],
         [[user, users[number ^ 1]] for number, user in enumerate(users)])


def test_a_manager_is_found_behind_thousands_of_leavers(d):
    _match_by_user_name(d)
    Path(os.environ["D"], "leavers.ndjson").write_text("".join(json.dumps({
        "schemas": [USER], "userName": f"u{number}", "active": False, "externalId": "Key",
        "emails": [{"value": "bo@x.org"}], ENTERPRISE: {"employeeNumber": "E-7"}}) + "\n"
        for number in range(3000)))
    _ctl("import $D/leavers.ndjson --directory " + d.root.split("/")[-1])
    boss = _boss(d)
    for by, sent in ("externalId", "Key"), ("email", "bo@x.org"), ("employeeNumber", "E-7"):
        same(_manager(d, d.user(by, **_reports_to(sent)), by), boss)


@pytest.mark.parametrize("by", ["email", "employeeNumber"])
def test_a_value_that_thousands_share_does_not_shorten_a_page(d, by):
    shared = "all@x.org"
    Path(os.environ["D"], f"{by}.ndjson").write_text("".join(json.dumps({
        "schemas": [USER], "userName": f"u{number}",
        "emails": [{"value": f"u{number}@x.org", "primary": True}, {"value": shared}]
    } | _reports_to(shared, employeeNumber=shared)) + "\n" for number in range(3000)))
    _ctl(f"import $D/{by}.ndjson --directory " + d.root.split("/")[-1])
    users = request("GET", f"{d.root}/profiles?by={by}&limit=200").json["users"]
    same([one["manager"]["id"] for one in users], [None] * 200)


@pytest.mark.parametrize("by", ["email", "externalId"])
def test_leavers_with_the_values_of_managers_do_not_shorten_a_page(d, by):
    """A page ends after a fixed amount of work. Each of three values has 1,000 holders."""
    _match_by_user_name(d)

    def holder(number):
        value = f"desk{number % 3}@x.org"
        return {"active": number in (1500, 2998), "externalId": value, "emails": [{"value": value}]}

    rows = [*map(holder, range(3000)), *(_reports_to(f"desk{n % 3}@x.org") for n in range(300))]
    Path(os.environ["D"], f"desks-{by}.ndjson").write_text("".join(
        json.dumps({"schemas": [USER], "id": str(number + 1), "userName": f"u{number}"} | row)
        + "\n" for number, row in enumerate(rows)))
    _ctl(f"import $D/desks-{by}.ndjson --directory " + d.root.split("/")[-1])
    users = request("GET", f"{d.root}/profiles?by={by}&since=3000&limit=300").json["users"]
    same([one["manager"]["userName"] for one in users], ["u1500", "u2998", None] * 100)


def test_a_plain_user_can_be_a_manager(d):
    boss = str(request("POST", d.root + "/users", {"name": "Bo", "email": "Bö@x.org"}).json["id"])
    ann = d.user("ann", **_reports_to("BÖ@X.org"))
    same([_manager(d, ann, "email"), _manager(d, ann, "userName")], [boss, boss])


def test_who_may_read_and_choose(d):
    name, other = d.root.split("/")[-1], Directory("another-customer")
    boss = _boss(d)
    ann = d.user("ann", **_reports_to(boss))
    link, plain_link = (_bearer("setup", directory=name, may_map=may) for may in (True, False))
    same(request("GET", d.root).json["manager_by"], "externalId")
    for token, reads, writes in [(link, 200, 200), (plain_link, 403, 403), (d.bearer, 200, 403),
                                 (_bearer("support"), 200, 200), (_bearer("read"), 200, 403),
                                 (_bearer("write"), 200, 403), (other.bearer, 404, 403)]:
        same(request("PATCH", d.root, {"manager_by": None}).json["manager_by"], "externalId")
        same(request("GET", d.root + "/profiles", None, token).status, reads)
        same(request("PATCH", d.root, {"manager_by": "id"}, token).status, writes)
        same(_manager(d, ann), boss if writes == 200 else None)
    refusal = request("PATCH", d.root, {"manager_by": "name"})
    assert refusal.status == 422 and "employeeNumber" in refusal.json["detail"]
    changes = [[one["before"]["manager_by"], one["after"]["manager_by"]]
               for one in request("GET", "/audit?directory=" + name).json["records"]
               if one["action"] == "directory.updated" and one["actor"] == "it"]
    same(changes, [["externalId", "id"]] * 2)


def test_the_choice_and_the_index_survive_a_move(cluster):
    d = Directory("moved", manager_by="employeeNumber")
    boss, ann = _boss(d), d.user("ann", **_reports_to("E-7"))
    for words in ("backup $D/moved.backup --directory moved", "directory remove moved",
                  "directory load moved $D/moved.backup"):
        _ctl(words)
    same([request("GET", d.root).json["manager_by"], _manager(d, ann)], ["employeeNumber", boss])


def test_import_does_not_take_an_employee_number_for_an_id(cluster):
    d = Directory("imported", manager_by="employeeNumber")
    d.user("present")  # has the id 1, so the first row gets another one
    rows = [("1", "ann", "4711", "1"), ("2", "bob", "1", "4711")]
    Path(os.environ["D"], "numbers.ndjson").write_text("".join(json.dumps({
        "schemas": [USER], "id": old, "userName": name} | _reports_to(sent, employeeNumber=number))
        + "\n" for old, name, number, sent in rows))
    _ctl("import $D/numbers.ndjson --directory imported")
    same([[one["manager"]["sent"], one["manager"]["userName"]] for one in _pages(d)[0][1:]],
         [["4711", "ann"], ["1", "bob"]])


def test_the_access_log_names_the_default_directory(cluster):
    def lines():
        log = (cluster / "log/access.log").read_text().splitlines(keepends=True)
        return [json.loads(line) for line in log if '"/profiles"' in line and line.endswith("\n")]

    same(request("GET", "/profiles").status, 200)
    wait_until(lines)
    same(lines()[0]["directory"], "default")


@pytest.mark.parametrize("setting, entry", [
    ("a,,b", 2), ("a,", 2), ("1a", 1), ("cost-center", 1), ("a" * 41, 1), ("a=", 1),
    ("a=" + "é" * 31, 1), ("a=b\tc", 1), ("badge,title,BADGE=Again", 3),
    (",".join(f"a{number}" for number in range(17)), 17)])
def test_a_bad_setting_is_refused(cluster, setting, entry):
    done = subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcall-app", "--node", cluster / "no"],
                          env=os.environ | {"ROLLCALL_ATTRIBUTES": setting}, text=True,
                          capture_output=True, stdin=subprocess.DEVNULL, timeout=60)
    assert done.returncode == 2 and f"(ROLLCALL_ATTRIBUTES): entry {entry} " in done.stderr, done
