"""The Java client that the manual's command generates reads every kind of event and change."""

import json
import re
import shlex
import subprocess
from datetime import datetime

import pytest

import vendor
from harness import down, shell, up
from installed import DRIVERS, conversation, environment, folder_of
from local_stack import ROOT
from scim import Directory, events
from waiting import wait_until

CTL = '"$ROLLCALL_BIN"/rollcallctl'
GENERATOR = "openapi-generator-cli.jar"
# The generator selects an inline schema by this name, and calls its class InlineObject.
CHANGES_IN_VIEW = "inline_object"
MODELS = f"""
    Events EventBase EventData EventData_cause EventUser EventGroup DirectoryWarning
    Changes UserChanged UserDeleted User ScimChanges ScimChange {CHANGES_IN_VIEW}
""".split()


def get(path):
    return vendor.ask(200, "GET", path)


def delete(d):
    vendor.ask(204, "DELETE", d.root + "?confirm=" + d.root.split("/")[-1])


def run(command, home):
    done = subprocess.run(command, cwd=home, env=environment(home), capture_output=True, text=True)
    assert done.returncode == 0, done.stderr[-3000:]


def documented_command():
    page = (ROOT / "docs/reference/api.md").read_text().replace("\\\n", "")
    [line] = re.findall(rf"^    java -jar {GENERATOR} .*", page, re.M)
    return shlex.split(line)


def comparable(value):
    """The models write an absent field as null or as empty, and omit a time's trailing zeros."""
    if isinstance(value, dict):
        parts = {key: comparable(part) for key, part in value.items()}
        return {key: part for key, part in parts.items() if part not in (None, [], {})}
    if isinstance(value, list):
        return [comparable(part) for part in value]
    if isinstance(value, str) and re.fullmatch(r"[\d-]{10}T[\d:.]+Z", value):
        return datetime.fromisoformat(value)
    return value


@pytest.fixture(scope="module")
def read(cluster, tmp_path_factory):
    """A function that checks that a model keeps all of a value, and returns that value."""
    home, installed = tmp_path_factory.mktemp("generated"), folder_of("generator")
    (home / GENERATOR).symlink_to(installed / GENERATOR)
    (home / "openapi.json").write_text(json.dumps(get("/openapi.json")))
    selection = "supportingFiles,models=" + ":".join(MODELS)
    run([*documented_command(), "--global-property", selection], home)
    class_path = f"{installed}/libraries/*:classes"
    sources = [DRIVERS / "GeneratedDriver.java", *home.glob("client/src/main/**/*.java")]
    run(["javac", "-classpath", class_path, "-d", "classes", *sources], home)

    with conversation(["java", "-classpath", class_path, "GeneratedDriver"], home) as exchange:

        def check(model, value):
            outcome, text = exchange(f"{model}\t{json.dumps(value)}").split("\t", 1)
            assert outcome == "ok", text
            assert comparable(json.loads(text)) == comparable(value)
            return value

        yield check


def change_people(d):
    ann, bob = d.user("änn", externalId="a"), d.user("bob", externalId="b")
    d.patch(ann, ("replace", "title", "Baker"))
    d.patch(ann, ("replace", "active", False))
    d.patch(ann, ("replace", "active", True))
    inner = vendor.map_group(d, d.group(ann, bob, name="inner"), "admin")
    outer = d.group(inner, name="outer")
    d.patch(outer, ("replace", "displayName", "all"))
    d.delete(outer)
    d.delete(bob)
    vendor.ask(204, "DELETE", f"{d.root}/users/{bob}?erase=true")


def events_of_people():
    d = Directory("people")
    change_people(d)
    return get(d.root + "/events")


def events_of_a_rehearsal():
    d = Directory("rehearsal", live=False)
    application = vendor.bearer(None, "support")
    person = {"name": "Ann", "email": "ann@oak.example"}
    user = vendor.ask(201, "POST", d.root + "/users", person, application)["id"]
    vendor.ask(204, "DELETE", f"{d.root}/announcements/{user}", None, application)
    vendor.configure(d, live=True)
    return get(d.root + "/events")


def events_of_a_late_reader():
    d = Directory("late", quota_bytes=100_000)
    user, since = d.user(), vendor.now(d)
    for number in range(60):
        d.patch(user, ("replace", "title", f"{number:030000}"))
    return get(f"{d.root}/events?since={since}&limit=1")


def events_of_a_restore_and_a_load():
    d = Directory("saved")
    d.user()
    shell(f"{CTL} backup saved --socket $N/raft.sock")
    down()
    shell("rm -r $N nodes && mkdir -m 700 $N")
    shell(f"{CTL} restore saved --dir $N/wal --cluster second")
    up()
    wait_until(lambda: events(d.root, type="directory.warning")[0])
    vendor.ask(204, "DELETE", d.root + "/warnings/restored")
    wait_until(lambda: events(d.root, type="directory.warning_ended")[0])
    restored, since = get(d.root + "/events"), events("/directories/-", "now")[1]
    delete(d)
    shell(f"{CTL} directory load saved saved --socket $N/raft.sock")
    return restored, get(f"/directories/-/events?since={since}")


def test_it_reads_changed_and_deleted_users(read, d):
    since = read("InlineObject", get(d.root + "/changes"))["next"]
    change_people(d)
    page = read("InlineObject", get(f"{d.root}/changes?since={since}"))
    changed, deleted = read("Changes", page)["changes"]
    assert read("UserChanged", changed)["user"]["name"] == "änn"
    assert read("UserDeleted", deleted)["deleted"]


def test_it_reads_every_kind_of_scim_change(read, d):
    own, overall = d.root + "/changes?view=scim", "/directories/-/changes?view=scim"
    own += "&since=" + get(own)["next"]
    overall += "&since=" + get(overall)["next"]
    change_people(d)
    changes = read("InlineObject", get(own))["changes"]
    for change in changes:
        # Without a group on the page, every id would also fit the plain view.
        read("InlineObject", {"changes": [read("ScimChange", change)], "next": "", "more": False})
    delete(d)
    changes += read("ScimChanges", get(overall))["changes"]
    deleted = {change["type"] for change in changes if "deleted" in change}
    assert deleted == {"User", "Group", "Member", "Directory"}
    assert {one["type"] for one in changes if "deleted" not in one} == deleted - {"Directory"}


def test_it_reads_every_type_of_event_with_every_field(read):
    pages = [events_of_people(), events_of_a_rehearsal(), events_of_a_late_reader()]
    pages += events_of_a_restore_and_a_load()
    found = [event for page in pages for event in read("Events", page)["events"]]
    schemas = get("/openapi.json")["components"]["schemas"]
    types = schemas["EventBase"]["properties"]["type"]["enum"]
    assert {event["type"] for event in found} == set(types)
    fields = schemas["EventData"]["properties"]
    assert {field for event in found for field in event["data"]} == set(fields)
