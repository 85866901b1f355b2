"""Matching by the provider's key, and what a leaver loses. `d` sends as the provider."""
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

from scim import events, patch_body, refs, request, same
from vendor import (access, account, as_vendor, ask, bearer, configure, entry, map_group, now,
                    record, shown, told, unclaimed)

ANN, BOB, CY = "ann@x.example", "bob@x.example", "cy@x.example"
LEAVE, RETURN = ("replace", "active", False), ("replace", "active", True)


def _by_key(d, **settings):
    configure(d, match="externalId", **settings)


def _emails(main, *others):
    return [*({"value": one, "type": "other"} for one in others),
            {"value": main, "type": "work", "primary": True}]


def _leaver(d, name, key, **attributes):
    user = d.user(name, externalId=key, **attributes)
    d.patch(user, LEAVE)
    return user


def test_a_directory_can_match_by_name(d):
    same(shown(d, "match", "leavers_lose_groups", "live"), ["externalId", False, True])
    configure(d, match="userName")
    ann, bob = account(d, ANN), _leaver(d, BOB, "b")
    for name, user in (ANN, ann), (BOB, bob):
        d.finds(f'userName eq "{name}"', user)
        d.refuses(409, "uniqueness", "POST", "/Users", {"userName": name, "externalId": "new"})
    twin = d.user(CY, externalId="b")
    d.patch(twin, ("remove", "externalId"))
    same(unclaimed(d), [ann, twin])
    d.group(name="staff")
    d.send(409, "POST", "/Groups", {"displayName": "staff", "externalId": "s"})


def test_bad_settings_are_explained(d):
    for member, value in (("match", "email"), ("match", ""), ("match", 1), ("match", True),
                          ("match", None), ("live", None), ("live", "false"), ("live", 0),
                          ("leavers_lose_groups", "yes")):
        assert member in ask(422, "PATCH", d.root, {member: value})["detail"]
        assert member in ask(422, "POST", "/directories", {"name": "bad", member: value})["detail"]
    _by_key(d, leavers_lose_groups=True, live=False)
    configure(d, display_name="Acme")
    same(shown(d, "match", "leavers_lose_groups", "live"), ["externalId", True, False])
    configure(d, match="userName", leavers_lose_groups=None)
    same(shown(d, "match", "leavers_lose_groups", "live"), ["userName", False, False])
    for query in "claimed=no", "claimed=true&claimed=false":
        assert "claimed" in ask(400, "GET", f"{d.root}/users?{query}")["detail"]


def test_an_invalid_provider_is_ignored_as_in_0_7_0(d):
    configure(d, provider="okta")
    for number, value in enumerate(("", {"name": "okta"}, ["okta"], 7, True, "a\n", "x" * 64,
                                    "x" * 30000)):
        changed = configure(d, provider=value, display_name=f"Acme {number}", match="externalId")
        same([changed["provider"], changed["display_name"]], ["okta", f"Acme {number}"])
        body = {"name": f"invalid-provider-{number}", "provider": value}
        assert "provider" not in ask(201, "POST", "/directories", body)
    assert "provider" not in configure(d, provider=None)


def test_the_unclaimed_are_counted_and_listed_in_pages(d):
    _by_key(d)
    wanted = []
    for number in range(3):
        wanted += [account(d, f"{number}{ANN}"), record(d, f"record{number}")]
        d.user(f"claimed{number}", externalId=str(number))
        record(d, f"inactive{number}", active=False)
    found, path = [], d.root + "/users?claimed=false&limit=2&count=true"
    same(request("GET", path).headers["Rollcall-Total"], "6")
    while path:
        page = request("GET", path)
        found += [str(user["id"]) for user in page.json]
        path = page.headers.get("Link", "")[1:].partition(">")[0]
    same(found, wanted)
    same(len(ask(200, "GET", d.root + "/users?claimed=true")), 3)
    d.delete(wanted[0])
    d.patch(wanted[1], LEAVE)
    d.patch(wanted[2], ("add", "externalId", "late"))
    ask(204, "DELETE", f"{d.root}/users/{wanted[3]}?erase=true")
    same(unclaimed(d), wanted[4:])


def test_a_provider_finds_only_active_claimed_users(d):
    _by_key(d)
    users = {ANN: record(d, ANN, emails=_emails(ANN)),
             BOB: _leaver(d, BOB, "b", emails=_emails(BOB)),
             CY: d.user(CY, externalId="c", emails=_emails(CY))}
    others = bearer(d, "read"), as_vendor()
    for form in ('userName eq "%s"', '(USERNAME Eq "%s")', 'emails.value eq "%s"', 'emails eq "%s"',
                 'emails[type eq "work"].value eq "%s"', 'emails[type eq "work" and value eq "%s"]',
                 'userName eq "%s" and userName pr', 'userName eq "%s" or userName eq "nobody"',
                 'urn:ietf:params:scim:schemas:core:2.0:User:userName eq "%s"'):
        for name, user in users.items():
            searched = d.send(200, "POST", "/Users/.search", {"filter": form % name}).json
            same([form % name, searched["totalResults"]], [form % name, int(name == CY)])
            d.finds(form % name.upper(), *[user] * (name == CY))
            for other in others:
                page = d.send(200, "GET", "/Users?filter=" + quote(form % name), headers=other)
                same(page.json["totalResults"], 1)
    account(d, "plain@x.example")
    d.finds('userName eq "plain@x.example"')
    d.finds('externalId eq "b"', users[BOB])
    d.shows(users[BOB], active=False)


def test_a_provider_must_send_a_key(d):
    _by_key(d)
    ann = account(d, ANN)
    for name in ANN, BOB:
        for key in {}, {"externalId": ""}, {"externalId": None}:
            detail = d.send(400, "POST", "/Users", {"userName": name} | key).json["detail"]
            assert "externalId" in detail and "map" in detail.lower(), detail
    same(unclaimed(d), [ann])


def test_a_leaver_returns_by_its_key(d):
    _by_key(d)
    ann = _leaver(d, ANN, "a", title="Baker")
    map_group(d, d.group(ann), "admin")
    since = now(d)
    answer = d.send(201, "POST", "/Users", {"userName": "ann.lee", "externalId": "a"})
    assert answer.headers["Location"].endswith("/Users/" + ann)
    d.shows(ann, userName="ann.lee", title=None)
    same(entry(d, externalId="a"), [ann, True, ["admin"]])
    same(told(d, since), [("user.reactivated", ann), ("user.roles_changed", ann)])


def test_a_post_claims_by_name_or_else_by_main_email(d):
    _by_key(d)
    ann, bob, cy = account(d, ANN), account(d, BOB), record(d, "cy", emails=_emails(CY))
    map_group(d, d.group(ann, cy), "admin")
    since = now(d)
    same(d.user(ANN.upper(), externalId="a", emails=_emails(BOB)), ann)
    same(d.user("e1041", externalId="c", emails=_emails(CY.upper())), cy)
    same(told(d, since), [("user.updated", ann), ("user.updated", cy)])
    same([unclaimed(d), shown(d, "active_users")], [[bob], [3]])
    same(entry(d, externalId="a"), [ann, True, ["admin"]])
    same(entry(d, email=CY), [cy, True, ["admin"]])
    d.patch(cy, LEAVE)
    same(entry(d, email=CY), [cy, False, []])
    d.delete(cy)
    access(d, 404, email=CY)
    access(d, 404, userName="cy")


def test_a_doubtful_match_claims_nobody(d):
    _by_key(d)
    old = [record(d, "one", emails=_emails(ANN)), record(d, "two", emails=_emails(ANN)),
           record(d, "three", emails=_emails(BOB, CY)), account(d, "kim@strasse.example")]
    gone = record(d, "gone", active=False, emails=_emails("gone@x.example"))
    for number, emails in enumerate((_emails(ANN), _emails(CY), _emails("new@x.example", BOB),
                                     _emails("kim@straße.example"), _emails("gone@x.example"),
                                     _emails("new@x.example"))):
        same(d.user(f"new{number}", externalId=str(number), emails=emails),
             str(int(gone) + 1 + number))
    d.send(409, "POST", "/Users", {"userName": "kim@straße.example", "externalId": "k"})
    same(unclaimed(d), old)


def test_a_corrected_address_frees_the_old_one(d):
    _by_key(d)
    ann = record(d, ANN, emails=_emails(ANN))
    ask(200, "PATCH", f"{d.root}/users/{ann}", {"email": BOB})
    assert d.user(ANN, externalId="newcomer") != ann
    same(d.user(BOB, externalId="a"), ann)


def test_one_of_many_posts_claims_a_user(d):
    _by_key(d)
    ann = account(d, ANN)
    with ThreadPoolExecutor(8) as pool:
        ids = list(pool.map(lambda key: d.user(key, externalId=key, emails=refs(ANN)), "abcdefgh"))
    same([ids.count(ann), len(set(ids))], [1, 8])


def test_a_post_claims_a_group_without_a_key(d):
    _by_key(d)
    ann, bob, cy = account(d, ANN), d.user(BOB, externalId="b"), d.user(CY, externalId="c")
    admins = map_group(d, d.group(ann, bob, name="Admins"), "admin")
    same(d.group(bob, cy, name="admins", externalId="g"), admins)
    d.holds(admins, bob, cy)
    same([access(d, id=user)["roles"] for user in (ann, bob, cy)], [[], ["admin"], ["admin"]])
    assert d.group(ann, name="Admins", externalId="other") != admins
    staff = d.group(ann, name="Staff")
    d.send(409, "POST", "/Groups", {"displayName": "Staff"})
    d.send(409, "POST", "/Groups", {"displayName": "Staff", "externalId": "g"})
    claim = d.send(201, "POST", "/Groups", {"displayName": "Staff", "externalId": "s"})
    same(claim.json["id"], staff)
    d.holds(staff)
    same(d.put(staff, {"displayName": "Staff"})["externalId"], "s")


def test_a_newcomer_gets_the_name_but_not_the_account_of_a_leaver(d):
    _by_key(d)
    old = _leaver(d, ANN, "old", emails=_emails(ANN))
    map_group(d, d.group(old), "admin")
    d.send(409, "POST", "/Users", {"userName": ANN}, as_vendor())
    since = now(d)
    new = d.user(ANN, externalId="new", emails=_emails(ANN))
    same(told(d, since),
         [("user.updated", old), ("user.created", new), ("user.roles_changed", new)])
    d.shows(old, userName="user-" + old, externalId="old", active=False)
    for query in {"userName": ANN}, {"email": ANN}, {"externalId": "new"}:
        same(entry(d, **query), [new, True, []])
    d.refuses(409, "uniqueness", "POST", "/Users", {"userName": ANN, "externalId": "old"})
    same(entry(d, externalId="old"), [old, False, []])


def test_every_write_with_a_key_can_rename_a_leaver(d):
    _by_key(d)
    ann, bob, cy = d.user(ANN, externalId="a"), _leaver(d, BOB, "b"), account(d, CY)
    leavers = [_leaver(d, name, name) for name in ("patch", "put", "return", "claim")]
    d.send(409, "POST", "/Users", {"userName": "patch", "externalId": "a"})
    d.send(412, "PUT", f"/Users/{ann}", {"userName": "patch"}, {"If-Match": '"1"'})
    configure(d, quota_bytes=1)
    d.send(507, "POST", "/Users", {"userName": "patch", "externalId": "new"})
    configure(d, quota_bytes=None)
    d.shows(leavers[0], userName="patch")
    d.patch(ann, ("replace", "userName", "PATCH"))
    d.put(ann, {"userName": "put", "externalId": "a"})
    same([d.user("return", externalId="b"), d.user("claim", externalId="c", emails=refs(CY))],
         [bob, cy])
    for leaver in leavers:
        d.shows(leaver, userName="user-" + leaver, active=False)


def test_a_key_is_unique_and_only_the_vendor_changes_it(d):
    _by_key(d)
    ann, bob, cy = d.user(ANN, externalId="a"), _leaver(d, BOB, "b"), account(d, CY)
    since = now(d)
    for token in d.bearer, as_vendor():
        d.send(409, "POST", "/Users", {"userName": CY, "externalId": "a"}, token)
        for key in "ab":
            d.send(409, "PATCH", f"/Users/{cy}", patch_body(("add", "externalId", key)), token)
    for user in ann, bob:
        d.send(409, "PUT", f"/Users/{user}", {"userName": "x", "externalId": "x", "active": True})
        for change in (("replace", "externalId", "A"), ("remove", "externalId"),
                       ("replace", "externalId", ""), ("add", None, {"EXTERNALID": "x"})):
            answer = d.send(409, "PATCH", f"/Users/{user}", patch_body(change, RETURN))
            assert "externalId" in answer.json["detail"]
    same(told(d, since), [])
    same(d.put(ann, {"userName": "ann.lee"})["externalId"], "a")
    ask(200, "PUT", f"{d.root}/users/{ann}", {"name": "Ann"}, d.bearer)
    d.shows(ann, externalId="a")
    d.send(200, "PATCH", f"/Users/{ann}", patch_body(("replace", "externalId", "x")), as_vendor())
    d.send(200, "PATCH", f"/Users/{ann}", patch_body(("remove", "externalId")), as_vendor())
    same(unclaimed(d), [ann, cy])


def test_no_rule_refuses_a_deactivation(d):
    _by_key(d)
    ann, bob = d.user(ANN, externalId="a"), d.user(BOB, externalId="b")
    for change in ({"externalId": "b"}, {"externalId": "new"}, {"externalId": None},
                   {"userName": BOB}, {"userName": BOB, "externalId": "b"}):
        for method, body in (("PUT", {"userName": ANN, "active": False} | change),
                             ("PATCH", patch_body(("replace", None, change), LEAVE))):
            d.send(200, method, f"/Users/{ann}", body)
            d.shows(ann, active=False, externalId="a", userName=ANN)
            d.patch(ann, RETURN)
    d.patch(ann, ("replace", "userName", "4711" + ANN), ("remove", "externalId"), LEAVE)
    d.shows(ann, active=False, externalId="a", userName="4711" + ANN)
    cy = account(d, CY)
    d.patch(cy, ("add", "externalId", "b"), LEAVE)
    d.shows(cy, active=False, externalId=None)
    same(entry(d, externalId="b"), [bob, True, None])


def test_keys_that_were_shared_before_admit_nobody(d):
    configure(d, match="userName")
    twins = [d.user(name, externalId="same") for name in (ANN, BOB)]
    _by_key(d)
    access(d, 409, externalId="same")
    for twin in twins:
        d.patch(twin, LEAVE)
        d.send(409, "POST", "/Users", {"userName": CY, "externalId": "same"})
    same(shown(d, "active_users"), [0])


def test_a_shared_email_gives_only_its_active_claimed_owner(d):
    _by_key(d)
    for number, email in enumerate([ANN, BOB, CY] * 20):
        _leaver(d, f"old{number}", f"old{number}", emails=_emails(email))
    access(d, 409, email=ANN)
    ann = d.user("ann", externalId="a", emails=_emails(ANN, BOB))
    record(d, "twin", emails=_emails(CY))
    same(entry(d, email=ANN.upper()), [ann, True, None])
    access(d, 409, email=BOB)
    access(d, 409, email=CY)
    configure(d, match="userName")
    access(d, 409, email=ANN)
    _by_key(d)
    d.user("deputy", externalId="d", emails=_emails("deputy@x.example", ANN))
    same(entry(d, email=ANN), [ann, True, None])
    d.user("second", externalId="s", emails=_emails(ANN))
    access(d, 409, email=ANN)


def test_a_leaver_can_lose_its_groups(d):
    configure(d, match="userName")
    ann, bob = d.user(ANN, externalId="a"), d.user(BOB, externalId="b")
    inner, viewers = d.group(ann, bob), map_group(d, d.group(name="viewers"), "viewer")
    admins = map_group(d, d.group(ann, inner, name="admins"), "admin")
    d.patch(ann, LEAVE)
    d.patch(ann, RETURN)
    configure(d, leavers_lose_groups=True)
    d.patch(ann, ("add", "title", "Baker"))
    same(entry(d, id=ann), [ann, True, ["admin"]])
    since = now(d)
    d.patch(ann, LEAVE)
    same(sorted(told(d, since)), [("group.member_removed", ann)] * 2
         + [("user.deactivated", ann), ("user.roles_changed", ann)])
    d.holds(admins, inner)
    same(d.put(bob, {"userName": BOB, "active": False}).get("groups", []), [])
    d.holds(inner)
    d.put(ann, {"userName": ANN, "active": True, "groups": []})
    d.patch(viewers, ("add", "members", refs(ann)))
    same(entry(d, id=ann), [ann, True, ["viewer"]])


def test_a_late_answer_is_older_than_a_demotion(d):
    same(access(d, 404, id=1)["sequence"], 0)
    ann = d.user(ANN)
    admins = map_group(d, d.group(ann, d.user(BOB)), "admin")  # With Bob, no warning adds events.
    late, (before, since) = access(d, id=ann), events(d.root)
    same([late["sequence"], late["live"]], [before[-1]["sequence"], True])
    d.patch(admins, ("remove", "members", refs(ann)))
    demotion = events(d.root, since)[0][-1]
    assert demotion["data"]["roles"] == [] and demotion["sequence"] > late["sequence"]
    same(access(d, id=ann)["sequence"], demotion["sequence"])
    for key in "id", "userName", "email", "externalId":
        missing = access(d, 404, **{key: "nobody"})
        same([missing["reason"], missing["sequence"], missing["live"]],
             ["no_user", demotion["sequence"], True])


def test_a_bound_token_cannot_tell_which_directories_exist(d):
    missing = ask(404, "GET", "/directories/none/access?id=1")
    same([missing["reason"], "sequence" in missing, "live" in missing],
         ["no_directory", False, False])
    for token in d.bearer, bearer(d, "read"), bearer(d, "setup", may_map=True):
        answers = [ask(404, "GET", root + "/access?id=1", None, token)
                   for root in ("/directories/none", "/directories/default", "")]
        same(answers, [missing] * 3)


def test_a_newcomer_without_roles_is_announced(d):
    ann = d.user(ANN)
    same(told(d), [("user.created", ann)])
    map_group(d, d.group(ann), "admin")
    since = now(d)
    users = d.user(BOB), account(d, CY), d.user("inactive", active=False)
    same(told(d, since),
         [(kind, user) for user in users for kind in ("user.created", "user.roles_changed")])
    found = events(d.root, since, type="user.roles_changed")[0]
    same([event["data"]["roles"] for event in found], [[]] * 3)


def test_a_misspelt_setting_is_refused(d):
    for wrong, right in (("mach", "match"), ("MATCH", "match"), ("mätch", "match"),
                         ("lvie", "live"), ("customerId", "customer_id")):
        for method, path in ("POST", "/directories"), ("PATCH", d.root):
            same(ask(422, method, path, {"name": "misspelt", wrong: "externalId"})["detail"],
                 f"{wrong}: this field is unknown; use `{right}` instead")
    ask(404, "GET", "/directories/misspelt")
    ask(422, "POST", "/roles", {"name": "misspelt", "descripton": "Reads"})
    others = {"comment": 1, "offset": 1, "liv": 1, "": 1, "match" * 99: 1}
    ask(200, "PATCH", d.root, ask(200, "GET", d.root) | others)


def test_a_field_that_only_resembles_a_setting_is_ignored(d):
    others = dict.fromkeys(("note", "notes", "date", "size", "link", "path"), "x")
    ask(201, "POST", "/directories", {"name": "resembles", "game": "x"} | others)
    mapping = f"{d.root}/mappings/{map_group(d, d.group(), 'resembles')}"
    same(ask(200, "PUT", mapping, {"roles": ["resembles"], "rules": 1} | others)["roles"],
         ["resembles"])
    ask(200, "PATCH", d.root, others)
    same(ask(200, "PATCH", d.root, {"batch": 7, "match": "externalId"})["match"], "externalId")
    for wrong in "batch", "displayName", "leaversLoseGroups", "leavers-lose-groups":
        assert ask(422, "PATCH", d.root, {wrong: True})["detail"].startswith(f"{wrong}: this field")
