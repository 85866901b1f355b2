"""/webhooks with receivers that behave, and deploy/examples/receiver.py."""
import base64
import http.client
import os
import sqlite3
import subprocess

from scim import events, same
from together import side_by_side
from waiting import wait_until
from webhooks import ROOT, STACK, Endpoint, Receiver, head, name_of, request, reserve_port


@side_by_side
def test_events_arrive_as_at_events_over_one_connection(d):
    receiver = Receiver()
    d.user("before")
    with Endpoint(receiver.url, d, sync=False) as endpoint:
        d.delete(d.group(*d.users(5)))
        endpoint.drain()
        same([post.json for post in receiver.posts], events(d.root)[0][1:])
        assert all(post.headers["webhook-id"] == post.json["id"] for post in receiver.posts)
        same(len({post.port for post in receiver.posts}), 1)
        assert endpoint.secret.startswith("whsec_") and "secret" not in endpoint.get()


@side_by_side
def test_since_takes_every_cursor_also_inside_a_write(d):
    d.group(*d.users(2))
    cursors = [request("GET", f"{d.root}/events?limit={n}")["next"] for n in range(1, 6)]
    copied = d.changes()[1]
    d.user("last")
    receivers = [Receiver() for _ in range(6)]
    endpoints = [Endpoint(receiver.url, d, since=cursor)
                 for receiver, cursor in zip(receivers, cursors + [copied])]
    for first, receiver, endpoint in zip((2, 3, 4, 5, 6, 6), receivers, endpoints):
        with endpoint:
            endpoint.drain()
            same(receiver.sequences(d), list(range(first, 7)))


@side_by_side
def test_types_choose_and_seek_replays(d):
    receiver = Receiver()
    with Endpoint(receiver.url, d, types=["user.deleted"]) as endpoint:
        for user in d.users(2):
            d.delete(user)
        receiver.got(2)
        endpoint.seek(d, 1)
        posts = receiver.got(4)
        same(receiver.sequences(d), [3, 4, 3, 4])
        same(posts[2].headers["webhook-id"], posts[0].headers["webhook-id"])


@side_by_side
def test_a_pause_and_a_rotation_hold_for_the_very_next_event(d):
    receiver = Receiver()
    with Endpoint(receiver.url, d, sync=False) as endpoint:
        d.user("first")
        receiver.got(1)
        same(endpoint.patch(paused=True)["paused_by"], "request")
        d.user("second")
        same(endpoint.test()["status"], 200)
        same([post.json["type"] for post in receiver.posts], ["user.created", "webhook.test"])
        endpoint.patch(paused=False)
        receiver.got(3)
        request("POST", endpoint.path + "/rotate")
        d.user("third")
        same([len(post.headers["webhook-signature"].split()) for post in receiver.got(4)],
             [1, 1, 1, 2])


@side_by_side
def test_a_name_passes_only_to_the_same_customer(d):
    receiver, name = Receiver(), request("PATCH", d.root, {"customer_id": "first"})["name"]
    with Endpoint(receiver.url, d, sync=False) as endpoint:
        for customer, cause, posts in (("first", None, 2), ("second", "name_reused", 3)):
            endpoint.patch(paused=True)
            request("DELETE", f"{d.root}?confirm={name}", status=204)
            request("POST", "/directories", {"name": name, "customer_id": customer}, 201)
            request("POST", d.root + "/users", {"name": customer}, 201)
            same(endpoint.patch(paused=False)["paused_by"], cause)
            receiver.got(posts)
        endpoint.test()
        same(receiver.sequences(d), [1, 2, 3])
        endpoint.patch(paused=False)
        endpoint.drain()
        same(receiver.sequences(d), [1, 2, 3, 4])


@side_by_side
def test_a_410_pauses_until_a_patch(d):
    receiver = Receiver(lambda _: head(410))
    with Endpoint(receiver.url, d, paused=True, sync=False) as endpoint:
        d.users(2)
        endpoint.patch(paused=False)
        wait_until(lambda: endpoint.get()["paused_by"] == "410")
        record, = request("GET", f"/audit?order=desc&limit=1&directory={name_of(d)}")["records"]
        same([record["action"], record["after"]["paused_by"]], ["webhook.paused", "410"])
        receiver.answer = lambda _: head(200)
        wait_until(lambda: endpoint.get()["waiting"] == len(events(d.root)[0]))
        endpoint.patch(paused=False)
        endpoint.drain()
        same(receiver.sequences(d), [1, 1, 2])


@side_by_side
def test_headers_pass_a_gateway_and_are_never_shown(d):
    receiver, reserved, folder = Receiver(), reserve_port(), STACK / "gateway"
    port = reserved.getsockname()[1]
    folder.mkdir()
    (folder / "passwords").write_text("rollcall:{PLAIN}sesame\n")
    paths = "".join(f"{kind}_temp_path {kind};"
                    for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (folder / "nginx.conf").write_text(f"""
        daemon off; master_process off; pid pid; events {{}}
        http {{ {paths} access_log off; server {{ listen 127.0.0.1:{port}; location /hook {{
            auth_basic gateway; auth_basic_user_file passwords; proxy_pass {receiver.url};
        }} }} }}""")
    gateway = subprocess.Popen(["nginx", "-p", folder, "-c", "nginx.conf", "-e", "errors"],
                               env={"PATH": os.environ["PATH"] + ":/usr/sbin"})
    secret = base64.b64encode(b"rollcall:sesame").decode()
    headers = {"Authorization": f"Basic {secret}", "X-Long": "x" * 4051}
    try:
        wait_until((folder / "pid").exists)
        cursor = request("GET", d.root + "/events")["next"]
        d.user("ann")
        with Endpoint(f"http://127.0.0.1:{port}/hook", d, headers=headers, since=cursor) as hook:
            same({name: receiver.got(1)[0].headers[name] for name in headers}, headers)
            same(hook.patch(batch=1)["headers"], list(headers))
            assert secret not in str(request("GET", "/webhooks"))
            same(hook.patch(headers=None)["headers"], [])
            bob = d.user("bob")
            failure = hook.failure()
            same([failure.get(name) for name in ("status", "type", "subject", "through")],
                 [401, "user.created", bob, None])
            hook.patch(headers=headers)
            hook.drain()
            same(receiver.sequences(d), [1, 2])
    finally:
        gateway.kill()
        gateway.wait()


@side_by_side
def test_what_cannot_work_is_refused_with_the_reason(d):
    url = Receiver().url
    for member, value in (("url", "ftp://127.0.0.1/"), ("url", None), ("types", []),
                          ("types", ["user.born"]), ("batch", 0), ("batch", 1001), ("since", "x"),
                          ("directory", "none"), ("directory", ""), ("paused", 1),
                          ("headers", {"Host": "a"}), ("headers", {"A": "b\r\nC: d"})):
        problem = request("POST", "/webhooks", {"url": url, member: value}, 422)
        assert problem["detail"].startswith(member), problem
    request("POST", "/webhooks", {"url": url, "directroy": name_of(d)}, 422)


@side_by_side
def test_the_example_acts_once_and_notices_gaps(d):
    def rows(table):
        return sqlite3.connect(STACK / "example.db").execute(f"SELECT * FROM {table}").fetchall()

    def forges():
        connection = http.client.HTTPConnection("127.0.0.1", port)
        try:
            connection.request("POST", "/", b"{}", {"webhook-signature": "v1,AAAA"})
            return connection.getresponse().status
        except ConnectionError:
            return None

    reserved, name = reserve_port(), name_of(d)
    port = reserved.getsockname()[1]
    endpoint = Endpoint(f"http://127.0.0.1:{port}/", d, paused=True, sync=False)
    example = subprocess.Popen(
        [ROOT + "/deploy/examples/receiver.py", STACK / "example.db", str(port)],
        env=os.environ | {"WEBHOOK_SECRET": endpoint.secret}, stderr=subprocess.DEVNULL)
    try:
        same(wait_until(forges), 401)
        ann, bob = d.user("ann@acme.example"), d.user("bob")
        d.patch(ann, ("replace", "active", False))
        d.delete(bob)
        endpoint.patch(paused=False)
        same(endpoint.test()["status"], 204)
        endpoint.drain()
        same(rows("users"), [[name, ann, "ann@acme.example", 0]])
        endpoint.patch(paused=True, batch=10, types=["user.created"])
        request("POST", endpoint.path + "/rotate")
        endpoint.seek(d, 1)
        d.group(ann)
        cy = d.user("cy")
        endpoint.patch(paused=False)
        endpoint.drain()
        same(rows("users"), [[name, ann, "ann@acme.example", 0], [name, cy, None, 1]])
        same(rows("gaps"), [[name, 5, 6]])

        # A quota of 1 MiB keeps 2 MiB of undelivered events, and each update stores a document.
        endpoint.patch(paused=True, types=None)
        request("PATCH", d.root, {"quota_bytes": 1 << 20})
        for number in range(80):
            d.patch(cy, ("replace", "title", f"{number:30000}"))
        endpoint.patch(paused=False)
        endpoint.drain()
        same(rows("gaps")[1:], [[name, 8, events(d.root)[0][0]["sequence"] - 1]])
        ctl = [os.environ["ROLLCALL_BIN"] + "/rollcallctl", f"--socket={STACK}/node-1/raft.sock"]
        backup = subprocess.check_output([*ctl, "backup", "-", "--directory", name])
        request("DELETE", f"{d.root}?confirm={name}", status=204)
        wait_until(lambda: not rows("users"))
        endpoint.drain()

        # A load has no events for its users, so its own number is part of the gap.
        deleted = rows("seen")[0][1]
        subprocess.run([*ctl, "directory", "load", name, "-"], input=backup, check=True)
        endpoint.drain()
        loaded = events(d.root)[0][0]["sequence"]
        same(rows("gaps")[2:], [[name, deleted + 1, loaded]])
    finally:
        example.kill()
        example.wait()
