"""Loading, freezing and moving one directory."""
import gzip
import http.client
import itertools
import json
import os
import re
import select
import shlex
import signal
import socket
import socketserver
import sqlite3
import struct
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path
from urllib.parse import urlencode

import pytest

import scim
from clusters import FOLDER, NGINX, PATH, PROXY, proxy
from scim import FRONT, Directory, events, patch_body, path_of, person, refs, request, same
from scim import without_warnings
from waiting import wait_until
from web import PATIENCE_S, connections
from webhooks import reserve_port

pytestmark = pytest.mark.slow

STACK, ROOT = Path(os.environ["D"]), Path(os.environ["ROOT"])
SOCKET = f"{STACK}/node-1/raft.sock"
ALL = "/directories/-/changes?view=scim"


@pytest.fixture(autouse=True)
def in_own_cluster(own_cluster: Path) -> None:
    os.chdir(own_cluster)
    os.environ["PATH"] = os.environ["ROLLCALL_BIN"] + ":" + PATH


def shell(command, code=0, at=SOCKET):
    done = subprocess.run(["bash", "-o", "pipefail", "-c", command], stdin=subprocess.DEVNULL,
                          env=os.environ | {"ROLLCALL_SOCKET": at}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == code, f"{command}: exit code {done.returncode}\n{done.stdout}"
    return done.stdout


def procedure(name, heading):
    """Returns the commands of this section of the manual."""
    page = (ROOT / f"docs/operate/{name}.md").read_text()
    section = page.split(f"## {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"^ {4,}(\S.*)", section, re.M)


def get(path, port=FRONT):
    answer = request("GET", path, port=port)
    assert answer.status == 200, f"{path}: {answer.status} {answer.json}"
    return answer.json


def feed(path, since="", port=FRONT):
    """Returns all changes after the cursor, and the next cursor."""
    changes = []
    while True:
        page = get(path + (since and f"&since={since}"), port)
        changes, since = changes + page["changes"], page["next"]
        if not page["more"]:
            return changes, since


def stream(path, count):
    connection = http.client.HTTPConnection("127.0.0.1", FRONT, timeout=PATIENCE_S)
    connection.request("GET", path, headers={"Accept": "text/event-stream"})
    lines = (line for line in connection.getresponse() if line.startswith(b"data: "))
    return (json.loads(line[6:]) for line in itertools.islice(lines, count))


def state_of(changes):
    """Returns what a copy holds of these changes: all but indexes and ETags."""
    texts = (json.dumps(one | {"index": 0}) for one in changes if not one.get("deleted"))
    return sorted(re.sub(r'"version": "(\\.|[^"])*"', "", text) for text in texts)


def contents(name, port=FRONT):
    return state_of(feed(f"/directories/{name}/changes?view=scim", port=port)[0])


def settings(name):
    info = get(f"/directories/{name}")
    return {key: info[key] for key in ("display_name", "customer_id", "users", "groups", "bytes",
                                       "quota_bytes", "history_days", "created", "modified")}


def issue(name, role="write"):
    return request("POST", "/tokens", {"name": "other", "role": role, "directory": name}).json


def exchange(token):
    form = {"grant_type": "client_credentials", "client_id": token["id"],
            "client_secret": token["token"]}
    return request("POST", "/oauth/token", urlencode(form).encode(),
                   {"Content-Type": "application/x-www-form-urlencoded"})


def bearer(secret):
    return {"Authorization": f"Bearer {secret}"}


def filled(name, count):
    d = Directory(name)
    Path("users.csv").write_text(
        "name,email\n" + "".join(f"Person {i},p{i}@acme.example\n" for i in range(count)))
    shell(f"rollcallctl import users.csv --directory {name}")
    d.group(*map(str, range(1, count, 10)))
    return d


def bring_back():
    d, neighbour = Directory("acme"), Directory("neighbour")
    wanted = {"display_name": "Acme", "customer_id": "c1", "quota_bytes": 99999, "history_days": 7}
    same(request("PATCH", d.root, wanted).status, 200)
    ann, bob, gone = d.users(3)
    inner = d.group(ann, bob, gone)
    outer = d.group(inner, ann, name="all")
    d.delete(gone)
    d.delete(d.group(ann, name="dissolved"))
    client = issue("acme")
    access = exchange(client).json["access_token"]
    neighbour.user()
    before = contents("acme"), settings("acme")
    shell("rollcallctl backup rollcall.backup")

    later = [d.user("later"), d.group(name="later"), issue("acme")]
    neighbour.user("later")
    places = [f"{d.root}/users/{bob}", *(f"{d.root}/scim/v2{path_of(one)}" for one in (ann, outer))]
    etags = [request("GET", place, None, d.bearer).headers["ETag"] for place in places]
    simple = f"{d.root}/changes?view=simple"
    cursors = [f"{path}&since={get(path)['next']}"
               for path in (simple, f"{d.root}/changes?view=scim", f"{d.root}/events?limit=9")]
    shell("rollcallctl directory remove acme")
    d.send(401, "GET", "/Users")
    since, (told, told_since) = feed(ALL)[1], events("/directories/-")
    live = stream(f"{ALL}&since={since}", len(before[0]))

    said = shell(*procedure("restore", "Bring back a deleted directory"))
    same(sorted(re.findall(r"event=load_token id=\d+ name=(\w+)", said)), ["idp", "other"])
    same([contents("acme"), settings("acme")], before)
    same(get(neighbour.root)["users"], 2)
    d.holds(outer, inner, ann)
    d.finds('userName eq "person1"', bob)
    d.refuses(409, "uniqueness", "POST", "/Users", person("person0"))
    for secret, status in ((access, 200), (exchange(client).json["access_token"], 200),
                           (later[2]["token"], 401)):
        same(request("GET", places[0], headers=bearer(secret)).status, status)
    same(request("GET", f"{neighbour.root}/users", headers=d.bearer).status, 404)

    same([request("GET", cursor).status for cursor in cursors], [410] * 3)
    for found in (events(d.root)[0], events("/directories/-", told_since)[0]):
        same([one["type"] for one in without_warnings(found)], ["directory.loaded"])
        assert told[-1]["sequence"] < 2**52 < found[0]["sequence"] < 2**53
    same(state_of(live), before[0])
    for path in (f"{d.root}/changes?view=scim", f"{ALL}&since={since}"):
        same(state_of(stream(path, len(before[0]))), before[0])
    for limit in (1, 100):
        same(state_of(feed(f"{d.root}/changes?view=scim&limit={limit}")[0]), before[0])
        same(state_of(feed(f"{ALL}&limit={limit}", since)[0]), before[0])
        same([str(one["id"]) for one in feed(f"{simple}&limit={limit}")[0]], [ann, bob])
    same([str(one["id"]) for one in stream(simple, 2)], [ann, bob])

    for place, old in zip(places, etags):
        etag = request("GET", place, None, d.bearer).headers["ETag"]
        same(request("GET", place, None, d.bearer | {"If-None-Match": etag}).status, 304)
        for name in ("one", "two"):
            body = patch_body(("add", "displayName", name)) if "scim" in place else {"name": name}
            same(request("PATCH", place, body, d.bearer | {"If-Match": old}).status, 412)
            answer = request("PATCH", place, body, d.bearer | {"If-Match": etag})
            assert answer.status in (200, 204), answer
            old, etag = etag, answer.headers["ETag"]
    assert int(d.user("next")) > int(later[0])
    assert int(d.group(name="next")[1:]) > int(later[1][1:])


def test_expiries():
    Directory("expiring")
    client = request("POST", "/tokens", {"name": "dated", "role": "write", "directory": "expiring",
                                         "expires": "2099-01-01T00:00:00Z"}).json
    access = exchange(client).json["access_token"]
    shell("rollcallctl backup expiring && rollcallctl directory remove expiring && "
          "rollcallctl directory load expiring expiring")
    same([one["expires"] for one in get("/tokens") if one["name"] == "dated"], [client["expires"]])
    same(request("GET", "/whoami", headers=bearer(access)).status, 200)
    # Only its own expiry tells an access token from a client's secret.
    same([exchange(client | {"token": access}).status, exchange(client).status], [401, 200])


def old_release():
    store = ROOT / "tests/formats/ef0e1a23"
    shell(f"rollcallctl directory load acme1 {store}/backup --ignore-clock")
    secret = (store / "secrets").read_text().split()[1]
    token = bearer(exchange({"id": 2, "token": secret}).json["access_token"])
    recorded = (store / "resources").read_text()
    for kind in ("Users", "Groups"):
        path = f"/directories/acme1/scim/v2/{kind}"
        pages = [request("GET", path, headers=token).json,
                 json.JSONDecoder().raw_decode(recorded.split(f"GET {path}\n")[1])[0]]
        same(*([(one["id"], one.get("userName"), one["meta"]["created"],
                 one["meta"]["lastModified"], [ref["value"] for ref in one.get("members", [])])
                for one in page["Resources"]] for page in pages))


def refusals():
    filled("refused", 300)
    same(request("PATCH", "/directories/refused", {"customer_id": "c2"}).status, 200)
    before = contents("refused")
    shell("rollcallctl backup one --directory refused && rollcallctl backup all")
    assert "users=300 " in shell("rollcallctl check one")
    assert b"neighbour" not in Path("one").read_bytes()
    assert "no such directory" in shell("rollcallctl backup none --directory none", 1)
    assert not Path("none").exists()
    load = "rollcallctl directory load "
    for words in ("refused one", "default all"):
        assert "this name exists" in shell(load + words, 1)
    shell("rollcallctl directory remove refused")
    assert "no directory with this name" in shell(load + "renamed one", 1)
    whole = Path("one").read_bytes()
    for damaged in (whole[:-1], whole[:len(whole) // 2], whole.replace(b"p150@", b"q150@"),
                    gzip.compress(whole)[:-1]):
        Path("damaged").write_bytes(damaged)
        for source in ("damaged", "- <damaged"):
            assert "nothing was loaded" in shell(f"{load} refused {source}", 3)
    shell("rollcallctl directory add rival --customer-id c2")
    assert "customer id" in shell(load + "refused one", 1)
    same(request("GET", "/directories/refused").status, 404)
    shell(f"rollcallctl directory remove rival && {load} refused one")
    same(contents("refused"), before)


def test_brings_back_a_deleted_directory() -> None:
    bring_back()
    old_release()
    refusals()


def test_frozen():
    d, other = Directory("frozen"), Directory("warm")
    admin = bearer(request("POST", "/tokens", {"name": "admin", "role": "admin"}).json["token"])
    for name, root in (("frozen", d.root), ("default", "")):
        users, groups = f"{root}/scim/v2/Users", f"{root}/scim/v2/Groups"
        for path, body in ((users, {"userName": "a"}), (users, {"userName": "b"}),
                           (groups, {"displayName": "a"})):
            same(request("POST", path, body, admin).status, 201)
        change = patch_body(("add", "externalId", "x"))
        writes = [("POST", f"{root}/users", {"name": "c"}), ("POST", users, {"userName": "d"}),
                  ("PUT", f"{root}/users/1", {"name": "e"}),
                  ("PUT", f"{users}/2", {"userName": "f"}),
                  ("PATCH", f"{root}/users/1", {"name": "g"}), ("PATCH", f"{users}/2", change),
                  ("POST", groups, {"displayName": "large", "members": refs(*["1"] * 20000)}),
                  ("PUT", f"{groups}/g1", {"displayName": "b"}), ("PATCH", f"{groups}/g1", change),
                  ("DELETE", f"{groups}/g1", None), ("DELETE", f"{users}/2", None),
                  ("DELETE", f"{root}/users/1", None),
                  ("DELETE", f"{root}/users/3?erase=true", None)]
        client, link = issue(name), bearer(issue(name, "setup")["token"])
        token = {"name": "new", "role": "write", "directory": name}
        before = contents(name)

        shell(f"rollcallctl directory freeze {name}")
        same(get(f"/directories/{name}")["frozen"], True)
        answers = [request(*write, admin) for write in writes]
        answers += [exchange(client), request("POST", "/tokens", token, link)]
        same([(one.status, "Retry-After" in one.headers) for one in answers],
             [(429, True)] * len(answers))
        same(request("GET", users, headers=bearer(client["token"])).status, 200)
        same(request("POST", f"{users}/.search", {"filter": "userName pr"}, admin).status, 200)
        same(contents(name), before)
        other.user(name)

        shell(f"rollcallctl directory thaw {name}")
        answers = [request(*write, admin) for write in writes]
        answers += [exchange(client), request("POST", "/tokens", token, link)]
        assert all(one.status < 300 for one in answers), [one.status for one in answers]


def load_until_halfway(name, node, interrupt):
    """Loads through a relay, which calls `interrupt` amid the rows. Returns the exit code."""
    left = Path(name).stat().st_size // 2

    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            nonlocal left
            with socket.socket(socket.AF_UNIX) as far, suppress(ConnectionError):
                far.connect(f"{STACK}/node-{node}/raft.sock")
                while True:
                    source = select.select([far, self.request], [], [])[0][0]
                    if not (data := source.recv(4096)):
                        return
                    (self.request if source is far else far).sendall(data)
                    if source is not far and left > 0 and (left := left - len(data)) <= 0:
                        interrupt(loader)

    Path("relay.sock").unlink(missing_ok=True)
    with socketserver.ThreadingUnixStreamServer("relay.sock", Relay) as relay:
        loader = subprocess.Popen(
            ["rollcallctl", "directory", "load", name, name, "--socket", "relay.sock"])
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        loader.wait()
        relay.shutdown()
    assert left <= 0, "the load was not interrupted"
    return loader.returncode


@pytest.mark.cluster(nodes=3)
def test_a_move_survives_a_killed_leader_and_repeats_a_killed_load():
    d = filled("acme", 5000)
    before = contents("acme")
    shell("rollcallctl backup acme --directory acme && rollcallctl directory remove acme")
    since, told = feed(ALL)[1], events("/directories/-", "now")[1]

    same(load_until_halfway("acme", 1, subprocess.Popen.kill), -signal.SIGKILL)
    same([one["name"] for one in get("/directories")], ["default"])
    same([get("/tokens"), feed(ALL, since)[0], events("/directories/-", told)[0]], [[], [], []])

    leader = get("/cluster")["leader"]
    pid = int(Path(f"node-{leader}/raft.pid").read_text())
    same(load_until_halfway("acme", leader % 3 + 1, lambda _: os.kill(pid, signal.SIGKILL)), 0)
    shell('"$ROOT"/deploy/local up --dir $D --port $P')
    vars(connections).clear()
    for node in scim.NODES:
        wait_until(lambda: request("GET", d.root, port=FRONT + node).status == 200)
        same(contents("acme", FRONT + node), before)
    found = without_warnings(events("/directories/-", told)[0])
    same([one["type"] for one in found], ["directory.loaded"])
    d.user()


class Provider:
    """Creates users, disables them and adds them to a group. It repeats 429, and nothing else."""

    def __init__(self, d):
        self.d, self.done, self.refused, self.stops = d, {}, 0, False

    def send(self, status, method, path, body):
        while True:
            # A connection is not reused, because a reload of nginx closes idle ones.
            answer = request(method, f"{self.d.root}/scim/v2{path}", body,
                             self.d.bearer | {"Connection": "close"}, PROXY)
            if answer.status != 429:
                assert answer.status == status, f"{method} {path}: {answer.status} {answer.json}"
                return answer.json
            self.refused += 1
            time.sleep(0.05)

    def work(self, prefix):
        for name in (f"{prefix}{i}" for i in itertools.count()):
            if self.stops:
                return
            user = self.send(201, "POST", "/Users", person(name))["id"]
            self.send(200, "PATCH", path_of(user), patch_body(("replace", "active", False)))
            self.send(204, "PATCH", "/Groups/g1", patch_body(("add", "members", refs(user))))
            self.done[name] = user


@pytest.mark.cluster(nodes=3, second=True)
def test_a_move_loses_no_write_of_a_provider_between_two_clusters():
    second = int(os.environ["SECOND_PORT"])
    sockets = {"old cluster": SOCKET, "new cluster": os.environ["SECOND_DIR"] + "/node-1/raft.sock"}
    d = filled("acme", 3000)
    before, provider = contents("acme"), Provider(d)
    *commands, removal = procedure("move", "Move a directory to another cluster")

    def type_in(command):
        command = command.replace("/etc/nginx/conf.d", str(FOLDER))
        at = sockets.get(command.split("# ")[1], "")
        shell(re.sub("^nginx", shlex.join(NGINX), command), at=at)

    def provider_reaches(condition):
        wait_until(lambda: condition() or any(one.done() and not one.result() for one in work))

    def provider_goes_on():
        count = len(provider.done)
        provider_reaches(lambda: len(provider.done) > count + 20)

    with proxy(second) as nginx, ThreadPoolExecutor() as pool:
        work = [pool.submit(provider.work, prefix) for prefix in "abcd"]
        try:
            provider_goes_on()
            old_workers = shell(f"ps -o pid= --ppid {nginx}").split()
            cursor = get(f"{d.root}/changes?since=now")["next"]
            for command in commands:
                type_in(command)
            provider_goes_on()
            wait_until(lambda: not any(Path("/proc", pid).exists() for pid in old_workers))
            type_in(removal)
            provider_goes_on()
        finally:
            provider.stops = True
        same([one.result() for one in work], [None] * 4)
        same(request("GET", f"{d.root}/changes?since={cursor}", None, d.bearer, PROXY).status, 410)

    assert provider.refused > 0
    same(request("GET", d.root).status, 404)
    changes = feed(f"{d.root}/changes?view=scim", port=second)[0]
    users = {one["id"]: one["resource"] for one in changes if one["type"] == "User"}
    members = {one["id"] for one in changes if one["type"] == "Member"}
    same(len(users), 3000 + len(provider.done))
    for name, user in provider.done.items():
        same([users[user]["userName"], users[user]["active"], user in members], [name, False, True])
    same([one for one in set(before) - set(state_of(changes)) if '"type": "Group"' not in one], [])
    deleted = get("/directories/-/events?order=desc&limit=1")["events"][0]
    loaded = get("/directories/-/events?limit=1", second)["events"][0]
    same([deleted["type"], loaded["type"]], ["directory.deleted", "directory.loaded"])
    assert deleted["sequence"] < loaded["sequence"]


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82f63b78 * (crc & 1)
    return struct.pack("<I", crc ^ 0xffffffff)


def postdate(file):
    """Makes a backup an hour younger. raft/wire/backup.h has its format."""
    made = int(re.search(r"made_ms=(\d+)", shell(f"rollcallctl check {file}"))[1])
    rest = file.read_bytes().replace(struct.pack("<Q", made), struct.pack("<Q", made + 3600000), 1)
    blocks, chain = b"", bytes(4)
    while rest:
        end = 32 + struct.unpack_from("<I", rest, 12)[0]
        header = rest[4:24] + chain + crc32c(rest[32:end])
        chain = crc32c(header)
        blocks, rest = blocks + chain + header + rest[32:end], rest[end:]
    file.write_bytes(blocks)


def test_slow_clock():
    Directory("early")
    shell("rollcallctl backup early --directory early && rollcallctl directory remove early")
    postdate(Path("early"))
    for command in ("directory load early early", "restore early --dir early.wal --cluster new"):
        assert "clock is behind" in shell(f"rollcallctl {command}", 1)
        shell(f"rollcallctl {command} --ignore-clock")


class Cluster:
    """One node, with an endpoint at the example receiver. All receivers share one database."""

    def __init__(self, folder, port, exits):
        self.folder, self.port, self.reserved = folder, port, reserve_port()
        self.connect(exits)

    def connect(self, exits, **settings):
        address = self.reserved.getsockname()
        endpoint = {"url": "http://%s:%d/" % address, "sync": True, "paused": True}
        created = self.ask("POST", "/webhooks", endpoint | settings)
        self.endpoint, secret = f"/webhooks/{created['id']}", created["secret"]
        exits.callback(exits.enter_context(subprocess.Popen(
            [ROOT / "deploy/examples/receiver.py", "app.db", str(address[1])],
            env=os.environ | {"WEBHOOK_SECRET": secret}, stderr=subprocess.DEVNULL)).kill)
        wait_until(lambda: socket.socket().connect_ex(address) == 0)
        self.resume()

    def ask(self, method, path, body=None):
        return request(method, path, body, {"Connection": "close"}, self.port).json

    def settle(self):
        wait_until(lambda: not any(map(self.ask("GET", self.endpoint).get, ("waiting", "syncing"))))

    def resume(self):
        self.ask("PATCH", self.endpoint, {"paused": False})
        self.settle()

    def run(self, *commands):
        for command in commands:
            shell("rollcallctl " + command.removeprefix("rollcallctl"),
                  at=f"{self.folder}/node-1/raft.sock")
            self.settle()

    def add(self, name):
        self.ask("POST", "/directories/acme/users", {"name": name, "email": f"{name}@a.example"})
        self.settle()

    def restore(self, file, name):
        local, node = f"{ROOT}/deploy/local", f"{self.folder}/node-1"
        shell(f"{local} down --dir {self.folder} && rm -r {node} && mkdir {node} && "
              f"rollcallctl restore {file} --dir {node}/wal --cluster {name} && "
              f"{local} up --nodes 1 --dir {self.folder} --port {self.port}")
        same(self.ask("GET", self.endpoint)["paused_by"], "restore")


@pytest.mark.cluster(second=True)
def test_a_move_keeps_a_receiver_equal_through_reclaims_and_restores():
    def expect(names):
        same(sorted(email.split("@")[0] for (email,) in db.execute("SELECT email FROM users")),
             names.split())

    def begin_move(source, target):
        source.run("directory freeze acme", "backup acme --directory acme")
        target.run("directory load acme acme")

    with ExitStack() as exits:
        old = Cluster(STACK, FRONT, exits)
        new = Cluster(os.environ["SECOND_DIR"], int(os.environ["SECOND_PORT"]), exits)
        db, copy = sqlite3.connect("app.db", timeout=60), sqlite3.connect(":memory:")
        assert "no such directory" in shell("rollcallctl directory reclaim acme", 1)
        old.run("directory add acme")
        old.add("ann")
        new.run("backup empty")
        reclaim, remove = procedure("move", "Give up a move")
        for steps in ((old, reclaim), (new, remove)), ((new, remove), (old, reclaim)):
            begin_move(old, new)
            new.add("stray")
            for cluster, command in steps:
                cluster.run(command)
            expect("ann")

        begin_move(old, new)
        old.run(remove)
        new.run("backup older")
        new.add("bob")
        new.run("backup newer")
        for i, (file, names) in enumerate((("older", "ann"), ("newer", "ann bob"), ("empty", ""))):
            new.restore(file, f"restored{i}")
            new.resume()
            expect(names)
        new.run("directory add acme")
        same([[new.ask("GET", "/directories/acme/access?id=1")["sequence"]]],
             db.execute("SELECT sequence FROM seen WHERE directory = 'acme'").fetchall())
        new.add("cy")

        begin_move(new, old)
        new.run(remove)
        old.add("di")
        expect("cy di")
        db.backup(copy)
        old.run(remove)
        copy.backup(db)
        for cluster, names in (new, "cy di"), (old, ""):
            cluster.ask("POST", "/webhooks/1/sync")
            cluster.settle()
            expect(names)


@pytest.mark.cluster(second=True)
def test_a_bound_endpoint_drops_no_other_directory():
    """After a restore, its sync.directories drops no other customer of the same receiver."""
    with ExitStack() as exits:
        cluster = Cluster(os.environ["SECOND_DIR"], int(os.environ["SECOND_PORT"]), exits)
        cluster.run("directory add acme", "directory add acm", "directory add acme-2")
        cluster.add("ann")
        cluster.run("backup all")
    cluster.restore("all", "restored")
    for name in "acm", "acme-2":
        with ExitStack() as exits:
            cluster.connect(exits, directory=name)
        same(sqlite3.connect("app.db").execute("SELECT email FROM users").fetchall(),
             [["ann@a.example"]])
