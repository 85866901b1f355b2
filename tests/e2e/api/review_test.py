"""/access-list and /attribute-values."""
import json
import os
from collections import Counter
from pathlib import Path

from harness import shell
from scim import request, same


def _pages(d, path, member="users"):
    pages, page = [], {"more": True, "next": "0"}
    while page["more"]:
        page = request("GET", f"{d.root}/{path}&since={page['next']}").json
        pages.append(page[member])
    return pages


def _ids(d, query):
    return [one["user"]["id"] for page in _pages(d, "access-list?" + query) for one in page]


def _answers(d, users):
    return [request("GET", f"{d.root}/access?id={user}").json for user in users]


def test_the_list_has_the_answers_of_access(d):
    same(request("GET", d.root + "/access-list").json, {"users": [], "next": "0", "more": False})
    ann, left, bob = d.user("ann", title="Nurse"), d.user("left", active=False), d.user("bob")
    plain = str(request("POST", d.root + "/users", {"name": "Cy", "email": "c@x.org"}).json["id"])
    for root, name in ("", "member"), ("", "unused"), (d.root, "_lead"), ("", "other"):
        same(request("POST", root + "/roles", {"name": name}).status, 201)
    outer = d.group(d.group(ann, left), name="outer")
    request("PUT", f"{d.root}/mappings/{outer}", {"roles": ["_lead"]})
    rule = {"attribute": "title", "value": "Nurse", "roles": ["other"]}
    request("PUT", d.root + "/rules", {"rules": [rule]})
    request("PATCH", d.root, {"default_role": "member"})
    same(_pages(d, "access-list?limit=2"), [_answers(d, [ann, bob]), _answers(d, [plain])])
    same([_ids(d, "role=" + role) for role in ("_lead", "other", "member", "unused")],
         [[ann], [ann], [bob, plain], []])
    same(request("GET", "/access-list?role=_lead").status, 400)
    for query in ("role=nobody", "role=", "role=member+other", "role=member&role=other",
                  "roles=member", "limit=0", "limit=1001", "since=x"):
        same([query, request("GET", f"{d.root}/access-list?{query}").status], [query, 400])


def test_large_answers_shorten_a_page(d):
    users = d.users(5)
    for number in range(5):
        d.group(*users, name=str(number) * 20000)
    pages = _pages(d, "access-list?limit=1000")
    same([len(page) for page in pages], [3, 2])
    same(sum(pages, []), _answers(d, users))


def test_attributes_that_no_answer_shows_do_not_shorten_a_page(d):
    users = [d.user(f"u{number}", title="x" * 20000, externalId=f'"key\\{number}')
             for number in range(20)]
    [page] = _pages(d, "access-list?limit=1000")
    same(page, _answers(d, users))
    same([one["user"]["externalId"] for one in page], [f'"key\\{number}' for number in range(20)])
    same(request("GET", f"{d.root}/scim/v2/Users/{users[0]}", None, d.bearer).json["title"],
         "x" * 20000)


def test_costly_users_shorten_a_page(d):
    Path(os.environ["D"], "many.ndjson").write_text("".join(
        json.dumps({"schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": f"u{n}",
                    "roles": [{"value": "r", "type": str(i)} for i in range(500)]}) + "\n"
        for n in range(200)))
    shell("$ROLLCALL_BIN/rollcallctl --socket $D/node-1/raft.sock import $D/many.ndjson "
          "--directory " + d.root.split("/")[-1])
    pages = _pages(d, "attribute-values?attribute=roles.value", "values")
    assert len(pages) > 1
    same(sum(page[0]["users"] for page in pages), 200)


def test_values_count_each_active_user_once(d):
    d.user("ann", title="Nurse", roles=[{"value": "a"}, {"value": "A"}, {"value": 'b"'}])
    d.user("bob", title="NURSE")
    d.user("left", title="Cook", active=False)
    d.user("long", title="x" * 256)
    request("POST", d.root + "/users", {"name": "Cy"})
    same(_pages(d, "attribute-values?attribute=title", "values"),
         [[{"value": "Nurse", "users": 2}]])
    same(_pages(d, "attribute-values?attribute=roles.value", "values"),
         [[{"value": "a", "users": 1}, {"value": 'b"', "users": 1}]])
    for query in "", "attribute=", "attribute=userName":
        same(request("GET", f"{d.root}/attribute-values?{query}").status, 400)


def test_many_values_take_several_pages(d):
    values = [f"{number:0200}" for number in range(1200)]
    for at in range(0, len(values), 100):
        d.user(f"u{at}", entitlements=[{"value": value} for value in values[at:at + 100]])
    pages = _pages(d, "attribute-values?attribute=entitlements.value", "values")
    same([len(page) for page in pages], [1000, 200])
    same({one["value"]: one["users"] for one in sum(pages, [])}, dict(Counter(values)))
