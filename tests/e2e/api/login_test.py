"""/access and /groups. Only queries have the word juniper, and no file may have it afterwards."""
from urllib.parse import urlencode

import pytest

from harness import down, shell
from scim import FRONT, NODES, Directory, events, person, refs, request, same

pytestmark = pytest.mark.cluster(nodes=3)


@pytest.fixture(scope="module", autouse=True)
def no_file_has_a_query_afterwards(cluster):
    yield
    same(request("GET", "/directories/default/access?userName=juniper").status, 404)
    down()
    shell("""grep -rqa '"path":"/directories/[a-z-]*/access"' $D""")
    shell("grep -rla juniper $D", code=1)


def _access(d, status=200, port=FRONT, **query):
    answer = request("GET", f"{d.root}/access?{urlencode(query)}", port=port)
    same([query, answer.status], [query, status])
    return answer.json


def _finds(d, user, **query):
    same(_access(d, **query)["user"]["id"], user)


def _map(d, group, *roles):
    for name in roles:
        request("POST", "/roles", {"name": name})
    same(request("PUT", f"{d.root}/mappings/{group}", {"roles": roles}).status, 200)


def test_roles_come_through_nested_groups_and_cycles(d):
    ann = d.user("ann@acme.example", externalId="x1")
    inner = d.group(ann, name='"inner"\n', externalId="g1")
    outer = d.group(inner, name="outer")
    both = d.group(outer, ann, name="both", externalId="g2")
    d.patch(inner, ("add", "members", refs(outer)))
    d.delete(d.group(ann, name="gone"))
    same(_access(d, id=ann)["roles"], None)
    _map(d, outer, "member", "admin")
    same(_access(d, id=ann), {
        "user": events(d.root)[0][0]["data"]["user"], "allowed": True, "roles": ["admin", "member"],
        "sequence": events(d.root)[0][-1]["sequence"], "live": True, "confirmed": True,
        "groups": [{"id": inner, "displayName": '"inner"\n', "direct": True, "roles": []},
                   {"id": both, "displayName": "both", "direct": True, "roles": []},
                   {"id": outer, "displayName": "outer", "direct": False,
                    "roles": ["admin", "member"], "through": inner}]})
    for active in (False, True) * 5:
        d.patch(ann, ("replace", "active", active))
        for node in NODES:
            found = _access(d, port=FRONT + node, id=ann)
            same([found["allowed"], found["roles"]], [active, ["admin", "member"] * active])


def test_names_are_compared_as_for_uniqueness(d):
    user, long = d.user("Jörg Straße+1", externalId="Ab"), d.user("é" * 2048)
    for name in "JO\u0308RG STRASSE+1", "\uff4aörg straße+1":
        d.refuses(409, "uniqueness", "POST", "/Users", person(name))
        _finds(d, user, userName=name)
    _finds(d, user, externalId="Ab")
    _finds(d, long, userName="É" * 2048)
    for key, value in (("userName", "jörg"), ("userName", "user-" + user), ("externalId", "ab"),
                       ("id", d.group()), ("id", "0" + user), ("id", "9" * 30), ("id", "0"),
                       ("userName", "Jörg Straße+1\0"), ("email", "juniper@acme.example")):
        _access(d, 404, **{key: value})


def test_shared_values_are_a_conflict(cluster):
    d = Directory("shared", match="userName")
    ann = d.user("ann@idp.example", externalId="x", emails=refs("a+1@b.example", "all@b.example"))
    _finds(d, ann, email="A+1@B.example")
    same(request("GET", d.root + "/access?email=a+1@b.example").json["user"]["id"], ann)
    _access(d, 404, email="ann@idp.example")
    _finds(d, d.user("bob@b.example"), email="Bob@b.example")
    d.user("cy", externalId="x", active=False, emails=refs("bob@b.example"))
    d.user("di", emails=refs("a+1@b.example"))
    for query in {"externalId": "x"}, {"email": "a+1@b.example"}, {"email": "bob@b.example"}:
        same(_access(d, 409, **query)["type"], "/problems/conflict")


@pytest.mark.parametrize("match", ["userName", "externalId"])
def test_a_secondary_email_identifies_nobody(cluster, match):
    d = Directory("mailbox-" + match.lower(), match=match)
    ann = d.user("ann", emails=refs("ann@b.example"))
    for number in range(20):
        d.user(f"colleague {number}", emails=refs(f"{number}@b.example", "ann@b.example"))
        _finds(d, ann, email="ann@b.example")
    d.patch(ann, ("replace", "active", False))
    same(_access(d, email="ann@b.example")["allowed"], False)
    d.delete(ann)
    _access(d, 404, email="ann@b.example")


def test_a_secondary_email_does_not_hide_a_leavers_successor(d):
    d.user("leaver", active=False, emails=refs("ann@b.example"))
    d.user("boss", emails=refs("boss@b.example", "ann@b.example"))
    _finds(d, d.user("ann", emails=refs("ann@b.example")), email="ann@b.example")


def test_a_similar_email_is_another_person(cluster):
    d = Directory("similar", match="userName")
    ann = d.user("ann", emails=refs("kim@strasse.example"))
    d.user("ken@strasse.example")
    for name in "im", "en":
        for email in "k%s@straße.example", "\u212a%s@strasse.example", "\uff4b%s@strasse.example":
            _access(d, 404, email=email % name)
    _finds(d, d.user("bob", emails=refs("kim@straße.example")), email="Kim@straße.example")
    for number in range(15):
        _finds(d, ann, email="KIM@strasse.example")
        d.user(f"similar {number}", emails=refs("kim@straße.example"))
    _access(d, 409, email="kim@strasse.example")


def test_plain_users_are_found(d):
    for body in {"name": "Ann", "email": "Ann@b.example"}, {"name": "Bob"}:
        request("POST", d.root + "/users", body)
    request("POST", "/roles", {"name": "member"})
    request("PATCH", d.root, {"default_role": "member"})
    for key in "userName", "email":
        same(_access(d, **{key: "ann@B.example"}), {
            "user": events(d.root)[0][0]["data"]["user"], "allowed": True, "roles": ["member"],
            "sequence": 4, "live": True, "confirmed": True, "groups": []})
    _finds(d, "2", userName="USER-2")
    _access(d, 404, userName="user-1")


def test_bad_queries_are_explained(d):
    for path, word in (
            ("access", "exactly one"), ("access?id=1&email=juniper", "exactly one"),
            ("access?id=1&id=1", "once"), ("access?email=", "1 to"), ("access?id=%ff", "UTF-8"),
            ("access?id=%", "percent"), ("access?userName=" + "juniper" * 586, "4096"),
            ("access?id=1&USERNAME=juniper", "use `userName`"), ("groups?after=1", "`after`"),
            ("groups?search=%ff", "UTF-8"), ("groups?search=" + "juniper" * 37, "256")):
        answer = request("GET", f"{d.root}/{path}")
        assert answer.status == 400 and word in answer.json["detail"], (path, answer.json)


def test_a_cut_list_leaves_the_roles_exact(d):
    chain = [d.user("\1" * 5000)]
    for number in range(36):
        chain.append(d.group(chain[-1], name=f"{number:30000}"))
    _map(d, chain[-1], "admin")
    found = _access(d, id=chain[0])
    same([found["roles"], found["more_groups"]], [["admin"], True])
    same([int(group["displayName"]) for group in found["groups"]], list(range(34)))
    same(request("HEAD", d.root + "/access?id=1").status, 200)


def test_groups_are_searched_in_pages(d):
    first = d.group(*d.users(2), d.group(name="other"), name="R&D Straße")
    rest = [d.group(name=f"{number} r&d STRASSE " + "\1" * 5000) for number in range(4)]
    roles = [f"{number:063}" for number in range(40)]
    for group in first, *rest:
        _map(d, group, *roles)
    found, path = [], d.root + "/groups?limit=2&search=%26d+strass"
    while path:
        answer = request("GET", path)
        found.append(answer.json)
        path = answer.headers.get("Link", "")[1:].partition(">")[0]
        d.group(name=f"unwanted {len(found)}")
    same([[group["id"] for group in page] for page in found],
         [[first, rest[0]], rest[1:3], rest[3:]])
    same(found[0][0], {"id": first, "displayName": "R&D Straße", "members": 3, "users": 2,
                       "groups": 1, "roles": roles})
    same(len(found[0][1]["displayName"]), 512)
    same(len(request("GET", d.root + "/groups").json), 9)
    same(request("GET", d.root + "/groups?search=juniper").json, [])


def test_a_link_sees_people_only_if_it_may_map(d):
    d.user()
    for members, statuses in (({"role": "setup"}, [403, 403]), ({"role": "read"}, [200, 200]),
                              ({"role": "setup", "may_map": True}, [200, 200]),
                              ({"role": "write"}, [200, 404])):
        body = {"name": "t", "directory": d.root.split("/")[-1]} | members
        bearer = {"Authorization": "Bearer " + request("POST", "/tokens", body).json["token"]}
        for path, status in zip(("/access?id=1", "/groups"), statuses):
            same(request("GET", d.root + path, None, bearer).status, status)
            same(request("GET", path, None, bearer).status, 403 if status == 403 else 404)


def test_an_erased_user_is_nobody(d):
    user = d.user("ann")
    request("DELETE", f"{d.root}/users/{user}?erase=true")
    _access(d, 404, userName="ann")
    _access(d, 404, id=user)
