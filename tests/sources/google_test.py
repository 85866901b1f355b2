"""Google Workspace as a source, from the mock through the daemon into a real node.

Each test has its own Workspace and directory.
"""
import itertools
import json
import os
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path
from unittest.mock import patch

import pytest

from google_mock import CLIENT_ID, EVERYBODY, Answer, Google, error, oauth_error, openssl
from harness import up
from scim import ENTERPRISE, Directory, request, same
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=0)]

FOLDER = Path(os.environ["D"])
NUMBERS = itertools.count()


@contextmanager
def connected_mock(tls):
    """Starts the cluster. Afterwards its connector must have logged no secret and no email."""
    with Google(FOLDER, tls=tls) as mock:
        with patch.dict(os.environ, mock.environment):
            up()
        yield mock
    log = (FOLDER / "node-1/log/connector.log").read_text()
    assert not any(secret in log for secret in ("ya29.", "eyJ", "PRIVATE", "rcd_", "@c")), log


@pytest.fixture(scope="module")
def google(cluster):
    with connected_mock(tls=False) as mock:
        yield mock


@pytest.fixture
def c(google):
    return Customer(google)


@pytest.fixture
def w(c):
    return c.workspace


class Customer(Directory):
    def __init__(self, google):
        name = f"c{next(NUMBERS)}"
        super().__init__(name, match="externalId")
        self.google = google
        self.workspace = google.workspace(name + ".example")
        for user in ("ada", "ben", "cy"):
            self.workspace.user(user)

    def ask(self, method, path, body=None):
        answer = request(method, self.root + path, body)
        assert answer.status < 300, answer
        return answer.json

    def settled(self, state, text=""):
        def ended():
            source = self.ask("GET", "/source")
            return not source["running"] and not source["requested"] and source
        source = wait_until(ended, "the end of the run", pause_s=0.15)
        assert source["state"] == state and text in (source["error"] or ""), source
        return source

    def configure(self, *groups, admin="it"):
        address = self.workspace.address
        return self.ask("PUT", "/source", {"type": "google", "admin": address(admin)} | (
            {"groups": list(map(address, groups))} if groups else {}))

    def connect(self, *groups):
        with self.google.lock:  # The first run waits for the alias.
            self.workspace.prove(self.configure(*groups)["proof"])
        return self.settled("ok")

    def run(self, state="ok", text="", **body):
        self.workspace.requests.clear()
        self.ask("POST", "/source/run", body)
        return self.settled(state, text)

    def stays(self, state="ok", text=""):
        """A run must end in this state, and change nothing."""
        cursor = self.changes()[1]
        source = self.run(state, text)
        same(self.changes(cursor)[0], [])
        return source

    def people(self):
        users = self.read("/Users?count=1000").get("Resources", [])
        return {user["userName"].split("@")[0]: user for user in users}

    def has(self, active, **groups):
        """The directory must have exactly these active users and these groups."""
        people, found = self.people(), self.read("/Groups").get("Resources", [])
        same(sorted(name for name in people if people[name]["active"]), sorted(active.split()))
        names = {user["id"]: name for name, user in people.items()}
        names |= {group["id"]: group["displayName"] for group in found}
        same({group["displayName"]: " ".join(sorted(
            names[member["value"]] for member in self.get(group["id"]).get("members", [])))
            for group in found}, groups)

    def count(self, text):
        return sum(text in target for target in self.workspace.requests)


def adding(**members):
    return lambda body: Answer(200, body | members)


def test_a_workspace_is_copied_after_its_proof(c, w):
    w.update("ada", recoveryEmail="private@home.example", organizations=[
        {"title": "Pupil"}, {"title": "Bäckerin", "department": 'R"D', "primary": True}, {}])
    w.update("ada", externalIds=[{"type": "organization", "value": "undeclared"}],
             relations=[{"type": "manager", "value": w.address("ben")}])
    w.user("dee@second-domain.example")
    w.group("staff", "ada", "dee@second-domain.example")
    w.group("empty")
    w.page_size = 1
    same(c.configure()["client_id"], CLIENT_ID)
    w.prove(c.settled("unproven")["proof"].upper())
    c.has("")
    c.run()
    c.has("it ada ben cy dee", staff="ada dee", empty="")
    ada = c.people()["ada"]
    c.shows(ada["id"], externalId=w.row("ada")["id"], displayName="Ada Example", title="Bäckerin",
            name={"givenName": "Ada", "familyName": "Example"})
    same([ada[ENTERPRISE], [one["value"] for one in ada["emails"]]],
         [{"department": 'R"D'}, [w.address("ada")]])
    w.update("it", aliases=None)
    c.stays()
    same([c.count("/token"), c.count(f"customer={w.id}"), len(w.requests)], [1, 7, 12])


def test_all_failures_before_the_proof_look_alike(c, w):
    code = c.configure()["proof"]
    message = c.settled("unproven")["error"]
    w.update("it", emails=[{"address": w.address(code)}],
             aliases=[w.address(code + "x"), w.address("x" + code), w.address(code[:-1])])
    same(c.run("unproven")["error"], message)
    same(c.count("customer="), 0)
    undelegated = Customer(c.google).workspace
    undelegated.scopes = []
    for admin in ("nobody", "ada", undelegated.admin, Customer(c.google).workspace.admin):
        began = time.monotonic()
        c.configure(admin=admin)
        same(c.settled("unproven")["error"], message)
        assert time.monotonic() - began > 0.99, "the duration tells the cause"
    c.has("")


def test_frequent_requests_let_a_slow_run_finish(c, w):
    before = c.connect()["last_success"]
    w.fail(lambda body: time.sleep(6) or Answer(200, body), "/users$")

    def succeeded():
        request("POST", c.root + "/source/run", {})
        time.sleep(0.8)
        return c.ask("GET", "/source")["last_success"] != before
    wait_until(succeeded)


def test_ordinary_tokens_do_not_see_the_code(c, w):
    assert c.configure()["proof"]
    for role in ("read", "write", "support"):
        bound = {} if role == "support" else {"directory": c.root.split("/")[-1]}
        token = request("POST", "/tokens", {"name": role, "role": role} | bound).json["token"]
        source = request("GET", c.root + "/source", headers={"Authorization": "Bearer " + token})
        same(source.json["proof"], None)


def test_somebody_who_cannot_list_users_proves_nothing(c, w):
    w.fail("forbidden", "/users$")
    w.prove(c.configure()["proof"])
    c.run("unproven")


def test_a_workspace_serves_one_directory(c, w):
    c.connect()
    second = Customer(c.google)
    w.prove(second.configure(admin=w.admin)["proof"])
    second.run("unproven")
    second.has("")
    same(c.count("/groups"), 1)  # Only the first directory has read them.
    c.ask("DELETE", "/source")
    second.run()


def test_a_changed_administrator_must_belong_to_the_workspace(c, w):
    c.connect()
    other = Customer(c.google).workspace
    other.user("stranger")
    messages = set()
    for admin in (other.admin, other.address("nobody"), other.address("ada")):
        c.configure(admin=admin)
        messages.add(c.settled("failing", "administrator of that Workspace")["error"])
    same(len(messages), 1)
    assert not any("customer=" in target for target in other.requests)
    w.user("o'neil+it", isDelegatedAdmin=True)
    c.configure(admin="o'neil+it")
    c.settled("ok")
    c.has("it ada ben cy o'neil+it")
    w.scopes.pop()
    c.stays("failing", CLIENT_ID)


def test_suspended_archived_and_deleted_users_are_deactivated(c, w):
    w.user("dee")
    c.connect()
    before = c.people()["ada"]["id"]
    w.update("ada", suspended=True)
    w.update("ben", archived=True)
    w.delete("cy")
    w.update("dee", suspended=True)
    w.omit("dee")
    c.run()
    c.has("it")
    same(len(c.people()), 5)
    w.update("ada", suspended=False, primaryEmail=w.address("adele"))
    c.run()
    c.shows(before, active=True, userName=w.address("adele"))


def test_omitted_lists_and_rows_remove_nobody(c, w):
    w.group("inner", "ada")
    w.group("staff", "ben", "inner")
    w.group("all", EVERYBODY)
    c.connect()
    for path in ("/users$", "/groups$", "/members$"):
        w.fail("empty", path)
        c.stays()
        w.heal()
    w.page_size = 1
    w.fail("empty", "/users$", after=1)
    c.stays()
    w.heal()
    w.user("dee")
    w.omit("ada")  # Her page is empty, but it is not the last.
    w.delete("inner")
    w.leave("staff", "ben")
    c.run()
    c.has("it ada ben cy dee", staff="", all="ada ben cy dee it")


def test_omitted_fields_change_nobody(c, w):
    w.update("ada", suspended=True)
    w.update("ben", suspended=None, archived=None, name=None, organizations="none")
    w.group("nameless", name=None)
    c.connect()
    c.has("it ben cy", **{w.address("nameless"): ""})
    for name in ("suspended", "name", "primaryEmail", "id"):
        w.fail(lambda body: Answer(200, {"users": [
            {key: row[key] for key in row if key != name} for row in body["users"]]}), "/users$", 1)
        c.stays("ok", "without an id" if name == "id" else "")


def test_only_the_customers_own_people_are_members(c, w):
    other = Customer(c.google).workspace
    stranger = other.user("stranger")
    foreign = other.group("foreign", "stranger")
    w.group("all", EVERYBODY, "ada")
    w.group("mixed", "ada", stranger["id"], foreign["id"], other.id, "friend@home.example")
    w.fail(lambda body: Answer(200, {"users": body["users"] + [stranger]}), "/users$")
    c.connect()
    c.has("it ada ben cy", all="ada ben cy it", mixed="ada")
    w.leave("all", EVERYBODY)
    c.run()
    c.has("it ada ben cy", all="ada", mixed="ada")
    c.configure("mixed")
    c.run(approve=c.settled("held")["held"]["id"])
    c.has("ada", mixed="ada")


def test_groups_may_share_a_name(c, w):
    w.group("one", "ada", name="Sales")
    w.group("two", "ben", name="Sales")
    c.connect()
    same(c.read("/Groups")["totalResults"], 2)
    c.stays()


def test_selected_groups_bring_what_they_contain(c, w):
    w.group("inner", "ada")
    w.group("staff", "inner")
    w.join("inner", "staff", "inner")
    w.group("sales", "ben", aliases=[w.address("Sellers")])
    w.group("others", "cy", "staff")
    c.connect("STAFF", "sellers", "sales")
    c.has("ada ben", staff="inner", inner="ada staff", sales="ben")
    same([len(c.people()), c.count("/groups/")], [2, 3])
    w.leave("staff", "inner")
    c.run()
    c.has("ben", staff="", sales="ben")
    w.delete("staff")
    c.stays("held", "has no group " + w.address("staff"))
    c.configure("sales", Customer(c.google).workspace.group("foreign")["email"])
    c.run("ok", "has no group foreign@", approve=c.settled("held")["held"]["id"])


def test_a_deleted_user_is_gone_and_frees_the_address(c, w):
    w.group("admins", "ada", "ben")
    c.connect()
    leaver = c.people()["ada"]["id"]
    w.delete("ada", "cy")
    w.deleted.remove(c.people()["cy"]["externalId"])  # After 20 days the 412 becomes a 404.
    w.leave("admins", "ben")
    w.user("ada")
    c.run()
    c.has("it ada ben", admins=f"user-{leaver}")


def test_a_failed_confirmation_keeps_only_its_own_user(c, w):
    c.connect()
    w.fail(lambda _: error(412, "other"), "/users/" + w.row("ben")["id"])
    w.delete("ada", "ben", "cy")
    c.run("failing", "HTTP 412")
    c.has("it ben")


def test_a_failing_group_keeps_only_those_who_may_be_its_members(c, w):
    for name in ("dee", "eve", "fay"):
        w.user(name)
    w.group("inner", "dee")
    broken = w.group("broken", "ada", "ben", "inner")["id"]
    w.group("staff", "it", "cy", "eve")
    c.connect("broken", "staff")
    w.update("ada", suspended=True)
    w.leave("staff", "cy")
    w.join("broken", "cy")
    w.delete("eve")
    w.join("staff", "fay")
    for fault in ("forbidden", lambda _: error(404, "notFound")):
        w.fail(fault, broken + "/members")
        c.run("failing", "broken")
        c.has("it ben cy dee fay", broken="ada ben inner", inner="dee", staff="cy eve fay it")
        w.heal()
    c.run()
    c.has("it ben cy dee fay", broken="ada ben cy inner", inner="dee", staff="eve fay it")


def test_a_failing_list_closes_the_older_account_of_a_suspended_person(c, w):
    w.group("staff", "it")
    c.connect("staff")
    account = c.ask("POST", "/users", {"name": "Ada", "email": w.address("ada")})
    w.update("ada", suspended=True)
    w.fail("forbidden", "/groups$")
    c.run("failing")
    same(c.read(f"/Users/{account['id']}")["active"], False)


def test_many_failing_groups_do_not_delay_a_suspension(c, w):
    groups = {w.group(f"team{number}")["name"]: "" for number in range(20)}
    c.connect()
    w.update("ada", suspended=True)
    w.fail("500", "/members")
    c.run("failing", "HTTP 500")
    same(c.count("/members"), 3 * 6 + 17)
    c.has("it ben cy", **groups)
    w.heal()
    w.fail(lambda _: error(429, "x", retry_after=86400), "/members")
    c.stays("failing")
    same(c.count("/members"), 1)


def test_a_deleted_selected_group_is_a_held_removal(c, w):
    w.group("staff", "ada", "ben")
    w.group("sales", "it", "cy")
    c.connect("staff", "sales")
    w.delete("staff")
    w.update("ben", suspended=True)
    w.leave("sales", "cy")
    held = c.run("held", "has no group staff@")["held"]
    c.has("it ada", staff="ada ben", sales="cy it")
    c.run("ok", "has no group staff@", approve=held["id"])
    c.has("it", sales="cy it")
    w.delete("sales")
    c.run("ok", "has no group", approve=c.stays("held")["held"]["id"])
    c.has("")


def test_another_selection_only_deactivates_until_it_is_approved(c, w):
    w.group("staff", "it", "ada")
    w.group("sales", "ben")
    w.group("others", "cy")
    c.connect("staff", "sales")
    w.update("ben", suspended=True)
    c.configure("staff", "others")
    assert c.settled("held")["held"]["id"].startswith("scope-")
    c.has("it ada", staff="ada it", sales="ben")
    c.configure("SALES", "staff", "others")
    c.settled("ok")
    c.has("it ada cy", staff="ada it", sales="ben", others="cy")


def test_a_partial_read_only_deactivates_disabled_people(c, w):
    w.group("staff", "it", "ada", "ben", "cy")
    c.connect("staff")
    w.page_size = 2
    w.update("ada", suspended=True)
    w.delete("cy")
    w.fail("forbidden", "/users$", times=1, after=1)
    c.run("failing")
    c.has("it ben cy", staff="ada ben cy it")
    w.update("ada", suspended=False)
    w.update("ben", archived=True)
    w.fail("forbidden", "/groups$")
    c.run("failing")
    c.has("it cy", staff="ada ben cy it")


def test_an_unreadable_user_stops_nobody_else(c, w):
    c.connect()
    w.update("ada", suspended=True)
    c.run()
    w.update("ada", suspended=None)
    w.update("ben", suspended=True, name=None)
    w.fail("forbidden", f"/users/({w.row('ada')['id']}|{w.row('ben')['id']})")
    w.delete("cy")
    w.user("dee")
    c.run("ok", "denies access")
    c.has("it dee")


def test_omitted_rows_take_nobody_out_of_the_selection(c, w):
    w.group("core", "ada")
    w.group("inner", "core")
    w.group("staff", "inner", "ben")
    c.connect("staff")
    for path in ("/members$", "/groups$", "/(users|groups|members)$"):
        w.fail("empty", path)
        c.stays()
        w.heal()
    w.leave("staff", "ben")
    w.join("core", "ben")
    w.omit("ben", path="/members$")
    w.leave("core", "ada")
    w.join("staff", w.group("new", "ada")["id"])
    w.omit("new", path="/groups$")
    c.run()
    same([user["active"] for user in c.people().values()], [True, True])
    w.heal()
    w.join("core", EVERYBODY)
    c.run()
    w.omit(EVERYBODY)
    c.stays()


def test_many_leavers_of_many_groups_cost_bounded_requests(c, w):
    leavers = [w.user(f"leaver{number}")["id"] for number in range(60)]
    w.group("staff", "ada", *leavers, *(w.group(f"team{number}")["id"] for number in range(50)))
    c.connect("staff")
    w.join("staff", "ben")
    c.run()
    w.leave("staff", *leavers)
    w.omit("ben")
    c.run(approve=c.run("held")["held"]["id"])
    assert len(w.requests) < 2300, len(w.requests)
    same([name for name, user in c.people().items() if user["active"]], ["ada", "ben"])


def test_only_googles_own_404_confirms_an_absence(c, w):
    c.connect()
    w.omit("ada")
    path = "/users/" + w.row("ada")["id"]
    for fault in (lambda _: Answer(404, b"<html>"), "empty", adding(id="7")):
        w.fail(fault, path, 1)
        c.stays("failing", "Google")
    w.fail("forbidden", path)
    c.run(approve=c.stays("held", "does not say")["held"]["id"])
    c.has("it ben cy")


def test_a_member_whose_id_is_rejected_is_asked_for_by_address(c, w):
    w.group("staff", "ada", "ben")
    c.connect()
    w.omit("ada", path="/members$")
    w.leave("staff", "ben")
    w.fail("forbidden", "/members/1")
    c.stays("failing", "denies access")
    w.faults.clear()
    w.fail(lambda _: error(400, "required"), "/members/[^%]*$")
    c.run()
    c.has("it ada ben cy", staff="ada")


def test_a_group_may_be_deleted_during_a_run(c, w):
    w.group("staff", "ada")
    c.connect()
    w.fail(lambda _: error(404, "notFound"), "/members")
    c.stays("failing", "existing group")
    w.heal()
    w.fail(lambda body: w.delete("staff") or Answer(200, body), "/groups$", 1)
    c.run()
    c.run(approve=c.run("held")["held"]["id"])  # It was the only group.
    c.has("it ada ben cy")


def test_passing_faults_are_retried(c, w):
    faults = ("rate", "quota", "429", "500", "close", "html", "cut", "401")
    for fault in faults:
        w.fail(fault, w.group("g" + fault, "ada")["id"], 1)
    w.fail("503", "/token", 1)
    c.connect()
    c.has("it ada ben cy", **{"g" + fault: "ada" for fault in faults})
    same(c.count("/token"), 3)


def test_retry_after_is_obeyed_within_a_limit(c, w):
    times = []
    w.fail(lambda _: times.append(time.monotonic()) or error(429, "x", retry_after=2), "/groups", 2)
    c.connect()
    assert times[1] - times[0] >= 2
    w.fail(lambda _: error(429, "x", retry_after=86400))
    c.stays("failing", "limiting the rate")


def test_lasting_faults_fail_the_run_and_remove_nobody(c, w):
    w.group("staff", "ada")
    c.connect()
    w.delete("ben")
    for fault, path, text, attempts in (
            ("503", "/groups", "HTTP 503", 6),
            ("forbidden", "/groups", "denies access", 1),
            (lambda _: error(403, "accessNotConfigured"), "/users", "API is disabled", 1),
            (lambda _: oauth_error(400, "invalid_grant", "Invalid JWT"), "/token", "key or", 1),
            (adding(access_token="a\r\nX: y"), "/token", "no usable token", 1)):
        w.fail(fault, path)
        c.stays("failing", text)
        same(c.count(path), attempts)
        w.heal()


def test_pages_and_answers_are_bounded(c, w):
    w.group("staff", "ada")
    w.fail(lambda body: Answer(200, {"users": body["users"] * 2}), "/users$")
    c.connect()
    c.has("it ada ben cy", staff="ada")
    w.leave("staff", "ada")
    endless = (Answer(200, {"members": [{"id": f"x{n}"}], "nextPageToken": str(n)})
               for n in itertools.count())
    for fault, text, pages in ((adding(nextPageToken="+/0&="), "does not end", 100),
                               (lambda _: next(endless), "does not end", 5000),
                               (adding(nextPageToken="x" * 5000), "successor", 1),
                               (adding(members={}), "not a list", 1),
                               (adding(etag="x" * (16 << 20)), "16 MiB", 1)):
        w.heal()
        w.fail(fault, "/members$")
        c.stays("failing", text)
        same(c.count("/members"), pages)


def test_the_token_is_renewed_before_it_expires(c, w):
    w.fail(adding(expires_in=1), "/token", 1)
    w.fail(lambda body: time.sleep(1) or Answer(200, body), "/users$", 1)
    c.connect()
    same(c.count("/token"), 2)


def test_a_refused_question_about_a_nested_group_removes_nobody(c, w):
    inner = w.group("inner", "ben")["id"]
    w.group("staff", "ada", "inner")
    c.connect("staff")
    w.omit("inner", path="/groups$")
    w.fail("forbidden", f"/groups/{inner}$", times=2)
    c.stays("held")
    held = c.stays("held")["held"]  # The group is confirmed, but its members are not read.
    same([held["users"], held["groups"], held["memberships"]], [0, 0, 1])
    w.heal()
    c.stays()


def test_a_bad_key_is_explained_and_never_shown(google):
    key, path = json.loads(google.key_file.read_text()), FOLDER / "other-key.json"
    pem = key["private_key"]

    def first_line(content):
        path.touch(0o600)
        path.write_bytes(content)
        with subprocess.Popen(
                [os.environ["ROLLCALL_BIN"] + "/rollcall-connector", "google",
                 "--node", FOLDER / "none.sock", "--edge", FOLDER / "none.sock"],
                env=google.environment | {"ROLLCALL_GOOGLE_KEY_FILE": str(path)},
                stderr=subprocess.PIPE, text=True) as daemon:
            line = daemon.stderr.readline()
            daemon.kill()
        assert pem.split("\n")[3] not in line
        return line

    for encoding in ("utf-8", "utf-16-le", "utf-16-be"):
        assert "event=node-away" in first_line(f"\ufeff{json.dumps(key)}\r\n".encode(encoding))
    assert "not valid JSON (line 1" in first_line(pem.encode())
    assert "is empty" in first_line(b"")
    for name, value in (
            ("type", "authorized_user"), ("client_id", "x"), ("client_email", pem),
            ("token_uri", "ftp://127.0.0.1/"), ("private_key", pem[:900]), ("private_key", None),
            ("private_key", openssl("pkey", "-aes128", "-passout", "pass:secret", text=pem)),
            ("private_key", openssl("genpkey", "-algorithm", "ed25519"))):
        assert name in first_line(json.dumps(key | {name: value}).encode()), name
