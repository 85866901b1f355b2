"""The behaviour of real SCIM senders, replayed. tests/senders runs those that can be installed."""
import os
from pathlib import Path

import pytest

from scim import ENTERPRISE, GROUP, MESSAGES, USER, Directory, patch_body, refs, same
from timeline import await_notes, hire, new_directory, warns
from vendor import as_vendor, ask, bearer, configure, entry, fitting, map_group, now, told

pytestmark = [pytest.mark.slow,
              pytest.mark.cluster(ROLLCALL_WORKERS=1), pytest.mark.usefixtures("cluster")]


@pytest.fixture
def d():
    return new_directory()


# --- Pocket ID ---

class PocketId:
    """Sends each of its users and groups, unless the list says that Rollcall's copy is newer."""

    def __init__(self, d: Directory) -> None:
        self.d = d
        self.records = {}

    def change(self, path: str, key: str, **attributes) -> None:
        """Changes a record without raising its time, as a removal on a user's page does."""
        self.records.setdefault((path, key), {"externalId": key}).update(attributes)

    def sync(self) -> None:
        for (path, key), record in self.records.items():
            listed = self.d.read(f"{path}?count=1000&startIndex=1")["Resources"]
            found = next((one for one in listed if one["externalId"] == key), None)
            if found is None:
                self.d.send(201, "POST", path, record)
            elif found["meta"].get("lastModified", "") < "2000":
                self.d.put(found["id"], record)


def _by_provider() -> Directory:
    return new_directory(provider="pocket-id")


def _by_token(name: str):
    def make() -> Directory:
        d = new_directory(provider="okta")
        d.bearer = bearer(d, "write", name=name)
        return d
    return make


@pytest.mark.parametrize("connect", [_by_provider, _by_token("pocket-id"), _by_token("PocketID_2")],
                         ids=["provider", "token", "token_in_another_spelling"])
def test_pocket_id_sends_a_demotion_and_a_removal_that_it_has_not_dated(connect):
    d = connect()
    pocket = PocketId(d)
    pocket.change("/Users", "ann", userName="ann", active=True)
    pocket.change("/Users", "bob", userName="bob", active=True)
    pocket.change("/Groups", "chiefs", displayName="chiefs", members=refs("1", "2"))
    pocket.sync()
    map_group(d, "g1", "admin")
    before = now(d)
    pocket.sync()
    same(told(d, before), [])

    pocket.change("/Users", "ann", active=False)
    pocket.change("/Groups", "chiefs", members=refs("1"))
    pocket.sync()
    same(entry(d, externalId="ann")[1], False)
    same(entry(d, externalId="bob"), ["2", True, []])


def test_only_the_lists_of_pocket_id_lack_the_time():
    d, other = _by_provider(), new_directory(provider="okta")
    ann = hire(d, "ann")
    hire(other, "ann")

    def is_dated(d, headers=None, path="/Users"):
        first = d.send(200, "GET", path, None, headers).json["Resources"][0]
        return "lastModified" in first["meta"]

    assert not is_dated(d)
    assert not is_dated(d, path="/Users?filter=meta.lastModified+gt+%222020-01-01T00:00:00Z%22")
    assert "lastModified" in d.get(ann)["meta"]
    assert is_dated(d, bearer(d, "read", name="pocket-id"))
    assert is_dated(d, as_vendor())
    assert is_dated(other)
    assert is_dated(other, bearer(other, "write", name="pocket-watch"))


@pytest.mark.parametrize("connect", [_by_provider, _by_token("pocket-id")])
def test_a_list_has_the_time_if_attributes_names_it(connect):
    d = connect()
    d.group(hire(d, "ann"))

    def is_dated(page):
        return "lastModified" in page["Resources"][0].get("meta", {})

    for names in "meta.lastModified", "id,META", f"{USER}:meta.lastmodified":
        assert is_dated(d.read(f"/Users?attributes={names}"))
    assert is_dated(d.read("/Groups?attributes=members,meta.lastModified"))
    assert is_dated(d.send(200, "POST", "/.search", {"attributes": ["meta.lastModified"]}).json)
    for query in "attributes=meta.created", "attributes=", "excludedAttributes=groups":
        assert not is_dated(d.read(f"/Users?{query}"))


# --- Providers that send back what they have read ---

def test_a_deactivation_with_the_former_groups_is_no_failed_request():
    d = new_directory(leavers_lose_groups=True)
    ann, bob, cy = (hire(d, name) for name in ("ann", "bob", "cy"))
    group = d.group(ann)
    leaver = d.get(ann) | {"active": False}
    d.put(ann, leaver)
    d.put(ann, leaver)
    d.patch(cy, ("remove", "externalId"), ("replace", "active", False))
    await_notes()
    d.holds(group)
    same(ask(200, "GET", d.root + "/refusals"), [])

    d.put(bob, d.get(bob) | {"groups": refs(group)})
    hire(d, "di", active=False, groups=refs(group))
    await_notes()
    same(sorted(one["status"] for one in ask(200, "GET", d.root + "/refusals")), [200, 201])


# --- Canaille ---

def test_the_schemas_declare_a_password_and_a_members_display_but_neither_is_kept(d):
    def declared(attributes, name):
        return next(one for one in attributes if one["name"] == name)

    password = declared(d.read(f"/Schemas/{USER}")["attributes"], "password")
    same([password["mutability"], password["returned"]], ["writeOnly", "never"])
    members = declared(d.read(f"/Schemas/{GROUP}")["attributes"], "members")
    same(declared(members["subAttributes"], "display")["mutability"], "readOnly")

    ann = d.user(password="hash-of-a-secret")
    d.patch(ann, ("replace", "password", "hash-of-a-secret"), ("add", None, {"Password": "x"}),
            ("remove", ' password [value eq "hash-of-a-secret"]'),
            ("replace", "__PASSWORD__", "hash-of-a-secret"),
            ("add", None, {"__PASSWORD__": "hash-of-a-secret"}))
    logs = list(Path(os.environ["D"]).glob("node-1/wal/*.wal"))
    assert logs and not any(b"hash-of-a-secret" in log.read_bytes() for log in logs)
    assert "secret" not in str(d.get(ann, "?attributes=password")) + str(d.changes())
    d.finds("password pr")
    body = {"displayName": "bakers", "members": [{"value": ann, "display": "Ann"}]}
    d.holds(d.send(201, "POST", "/Groups", body).json["id"], ann)


# --- ConnId ---

@pytest.mark.parametrize("joint", [" or value", " OR value", " And VALUE", "  oR\tValue"])
def test_two_comparisons_are_not_taken_for_one_unescaped_value(d, joint):
    ann = d.user(title='"A" OR "B"')
    body = patch_body(("remove", f'title[value eq "A"{joint} eq "B"]'))
    d.send(400, "PATCH", f"/Users/{ann}", body)
    d.patch(ann, ("remove", 'title[VALUE EQ ""A" OR "B""]'))
    d.shows(ann, title=None)


@pytest.mark.parametrize("operation", [
    ("replace", "__ENABLE__", "false"), ("add", "__enable__", [False]),
    ("replace", None, {"__ENABLE__": False})])
def test_connid_disables_a_user_by_its_own_name_for_active(d, operation):
    ann = d.user()
    d.patch(ann, operation)
    d.shows(ann, active=False, __ENABLE__=None)
    d.patch(ann, ("add", "__ENABLE__", "true"), _remove("__ENABLE__", "false"))
    d.shows(ann, active=True)


def test_a_refused_disabling_by_connid_warns_until_the_user_is_disabled():
    d = new_directory()
    ann = hire(d, "ann")
    body = patch_body(("replace", "__ENABLE__", "false"), ("replace", "userName", {}))
    d.send(400, "PATCH", f"/Users/{ann}", body)
    warns(d, refused={})
    d.patch(ann, ("replace", "title", "Baker"))
    warns(d, refused={})
    d.patch(ann, ("replace", "__ENABLE__", "false"))
    warns(d)


def test_a_patch_with_only_schemas_changes_nothing_but_a_whole_user_is_refused(d):
    ann = d.user()
    before = d.get(ann)
    schemas = {"schemas": [MESSAGES + "PatchOp"]}
    same(d.send(200, "PATCH", f"/Users/{ann}", schemas).json, before)
    for body in {}, schemas | {"active": False}, {"active": False} | schemas, {"active": False}:
        d.refuses(400, "invalidSyntax", "PATCH", f"/Users/{ann}", body)


def _remove(path: str, value: str):
    return "remove", f'{path}[value eq "{value}"]', value


@pytest.mark.parametrize("stored, operations, expected", [
    ("Chief", [_remove("title", "Chief")], None),
    ("Chief", [_remove("title", "chief")], None),
    ("Chief", [_remove(USER + ":title", "Chief")], None),
    ("Baker", [_remove("title", "Chief")], "Baker"),
    (None, [_remove("title", "Chief")], None),
    ("Chief", [_remove("title", "Chief"), ("add", "title", "Baker")], "Baker"),
    ("Chief", [("add", "title", "Baker"), _remove("title", "Chief")], "Baker"),
    ("chief", [("add", "title", "Chief"), _remove("title", "chief")], "Chief"),
    ('The "Chief" [1]', [_remove("title", 'The "Chief" [1]')], None),
    ('The "Chief"', [_remove("title", r'The \"Chief\"')], None),
    (r"R\D", [_remove("title", r"R\D")], None),
    (r"CORP\nancy", [_remove("title", r"CORP\nancy")], None),
    ('Chief "R" and D', [_remove("title", 'Chief "R" and D')], None),
])
def test_connid_removes_a_single_value_only_if_it_is_equal(d, stored, operations, expected):
    ann = d.user(title=stored)
    d.patch(ann, *operations)
    d.shows(ann, title=expected)


def test_connid_changes_other_single_values_in_that_way_too(d):
    ann = d.user("ann", name={"givenName": "Ann", "familyName": "Lee"}, active=False,
                 **{ENTERPRISE: {"department": "Sales", "division": "North", "manager": "7"}})
    d.patch(ann, ("add", "userName", "anne"), _remove("userName", "ann"),
            _remove("name.givenName", "Ann"), _remove("name.familyName", "Other"),
            _remove(ENTERPRISE + ":department", "Sales"), _remove("manager.value", "7"),
            _remove("active", "false"))
    d.shows(ann, userName="anne", name={"familyName": "Lee"}, active=False,
            **{ENTERPRISE: {"division": "North"}})
    for status, operation in [("mutability", _remove("userName", "anne")),
                              ("invalidPath", ("replace", 'title[value eq "a"]', "b")),
                              ("invalidPath", ("remove", 'title[value eq "a" or value eq "b"]'))]:
        d.refuses(400, status, "PATCH", f"/Users/{ann}", patch_body(operation))


# --- Rauthy ---

ANN = {"userName": "ann@birch.example", "externalId": "q7", "displayName": "ann@birch.example",
       "name": {"givenName": "Ann", "familyName": "Lee"}}


@pytest.mark.parametrize("changes, name", [
    ({}, "Ann Lee"),
    ({"userName": "ann", "emails": [{"value": "Ann@Birch.example"}]}, "Ann Lee"),
    ({"name": None}, "ann@birch.example"),
    ({"name": {"givenName": " "}}, "ann@birch.example"),
    ({"name": {"givenName": "ann@birch.example", "familyName": "-"}}, "ann@birch.example"),
    ({"displayName": "help@birch.example"}, "help@birch.example"),
    ({"userName": "ann", "displayName": "ann"}, "ann"),
])
def test_a_display_name_yields_to_the_name_only_if_it_repeats_the_email(d, changes, name):
    ann = d.send(201, "POST", "/Users", ANN | changes).json["id"]
    same(ask(200, "GET", f"{d.root}/users/{ann}")["name"], name)
    same(ask(200, "GET", f"{d.root}/events")["events"][0]["data"]["user"]["name"], name)
    d.shows(ann, displayName=(ANN | changes)["displayName"])


def test_a_new_email_from_the_vendor_keeps_such_a_name(d):
    ann = d.user("ann", **ANN | {"userName": "ann", "emails": [{"value": ANN["displayName"]}]})
    ask(200, "PATCH", f"{d.root}/users/{ann}", {"email": "lee@birch.example"})
    same(ask(200, "GET", f"{d.root}/users/{ann}")["name"], "Ann Lee")


# --- refused creations ---

def _clues(d: Directory) -> list:
    await_notes()
    refusals = [fitting("Refusal", one) for one in ask(200, "GET", d.root + "/refusals")]
    return [[one["subject"], one["clue"]] for one in refusals if "clue" in one]


def _refuse(d: Directory, name: str, key: str | None) -> None:
    d.refuses(409, "uniqueness", "POST", "/Users", {"userName": name, "externalId": key})


def test_a_creation_with_an_active_users_external_id_and_another_name_warns():
    d = new_directory()
    ann = hire(d, "ann")
    _refuse(d, "ann@x.example", "key-ann")
    _refuse(d, "ANN@x.example", "key-ann")
    warns(d)
    same(_clues(d), [])
    _refuse(d, "lee@x.example", "key-ann")
    warns(d, refused={"users": 1})
    same(_clues(d), [["lee@x.example", "externalId"]])
    d.patch(ann, ("replace", "userName", "lee@x.example"))
    warns(d)
    same(_clues(d), [])


def test_a_repeated_creation_with_a_long_name_is_no_clue():
    d = new_directory()
    d.user("É" * 200, externalId="key")
    _refuse(d, "é" * 200, "key")
    warns(d)
    same(_clues(d), [])


@pytest.mark.parametrize("match", ["externalId", "userName"])
def test_a_creation_with_an_active_users_name_and_another_id_points_to_a_lost_removal(match):
    d = new_directory()
    configure(d, match=match)
    ann = hire(d, "ann")
    _refuse(d, "ann@x.example", "key-ann")
    same(_clues(d), [])
    _refuse(d, "ann@x.example", "key-newcomer")
    same(_clues(d), [["ann@x.example", "userName"]])
    _refuse(d, "ann@x.example", "key-ann")
    same(_clues(d), [["ann@x.example", "userName"]])
    warns(d)
    d.patch(ann, ("replace", "active", False))
    same(_clues(d), [])


def test_a_clue_does_not_reach_the_next_refused_request():
    first, second = new_directory(), new_directory()
    hire(first, "ann")
    hire(second, "zed")
    for _ in range(5):
        _refuse(first, "ann@x.example", "key-zed")
        second.send(400, "POST", "/Users", {"userName": "other", "active": "maybe"})
        second.send(400, "POST", "/Groups", {"displayName": "bakers", "members": 5.5})
    warns(second)
    same(_clues(second), [])


def test_an_erasure_removes_the_refusal_that_had_the_users_external_id():
    d = new_directory()
    ann = hire(d, "ann")
    _refuse(d, "lee@x.example", "key-ann")
    same(len(_clues(d)), 1)
    ask(204, "DELETE", f"{d.root}/users/{ann}?erase=true")
    same(ask(200, "GET", d.root + "/refusals"), [])
