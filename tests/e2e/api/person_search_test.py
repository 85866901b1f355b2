"""The parameter `person` of /directories and /users."""
from urllib.parse import urlencode
from uuid import uuid4

import pytest

from scim import Directory, Object, events, request, same
from vendor import account, ask, bearer, fitting
from webhooks import name_of

pytestmark = pytest.mark.usefixtures("cluster")


@pytest.fixture
def email() -> str:
    """An email that no other test uses."""
    return f"{uuid4().hex}@acme.example"


def _directory() -> Directory:
    return Directory("d" + uuid4().hex)


def _emails(*values: str) -> list[Object]:
    return [{"value": value} for value in values]


def _brief(people: list[Object]) -> list[tuple[str, str]]:
    return [(str(fitting("User", one)["id"]), one["match"]) for one in people]


def _listed(text: str) -> list[Object]:
    found = ask(200, "GET", "/directories?" + urlencode({"person": text}))
    return [fitting("Directory", one) for one in found]


def _everywhere(text: str) -> dict[str, list[tuple[str, str]]]:
    return {one["name"]: _brief(one["people"]) for one in _listed(text)}


def _people(d: Directory, text: str) -> list[Object]:
    return ask(200, "GET", f"{d.root}/users?" + urlencode({"person": text}))


def _within(d: Directory, text: str) -> list[tuple[str, str]]:
    return _brief(_people(d, text))


def test_an_email_a_user_name_or_an_external_id_finds_the_person(email):
    named, mailed, keyed, plain, other = (_directory() for _ in range(5))
    users = {named: named.user(email), keyed: keyed.user(externalId=email),
             mailed: mailed.user(emails=_emails("main@acme.example", email.upper())),
             plain: account(plain, email)}
    other.user("x" + email, externalId=email.upper(), displayName=email)
    expected = {name_of(d): [(user, "current")] for d, user in users.items()}
    same(_everywhere(f" {email} "), expected)
    for d, user in users.items():
        same(_within(d, email), [(user, "current")])
    del expected[name_of(keyed)]  # An external ID keeps its case.
    same(_everywhere(email.title()), expected)
    same(_everywhere(email[:-1]), {})


def test_a_plus_in_an_email_need_not_be_encoded(d, email):
    user = d.user("ann+" + email)
    same(_brief(ask(200, "GET", f"{d.root}/users?person=ann+{email}")), [(user, "current")])


def test_a_deleted_person_is_shown_with_time_and_actor_until_erased(d, email):
    key = "HR-" + uuid4().hex
    user = d.user("dele", displayName="Dele Ted", emails=_emails(email), externalId=key)
    d.delete(user)
    [deletion] = events(d.root, type="user.deleted")[0]
    expected = [{"id": int(user), "name": "Dele Ted", "email": email, "active": False,
                 "match": "deleted", "time": deletion["timestamp"], "actor": "idp"}]
    for text in email.upper(), key:
        same([one["people"] for one in _listed(text)], [expected])
    texts = [email, key, "dele", "ted DELE", user]
    for text in texts:
        same(_people(d, text), expected)
    successor = d.user(email)
    same(_everywhere(email), {name_of(d): [(successor, "current"), (user, "deleted")]})
    for one in user, successor:
        ask(204, "DELETE", f"{d.root}/users/{one}?erase=true")
    for text in texts:
        same(_people(d, text), [])
    same([_everywhere(email), _everywhere(key)], [{}, {}])


def test_a_deleted_person_is_found_by_words_with_any_apostrophe(d):
    straight = d.user("a", name={"givenName": "Ann", "familyName": "O'Brien"})
    curly = d.user("b", displayName="Éamon O’Brien")
    d.user("c", displayName="Cy O'Brien")
    for user in straight, curly:
        d.delete(user)
    for text in "O'Brien", "o’brien":
        same(_within(d, text), [(curly, "deleted"), (straight, "deleted")])
    same(_within(d, "O’Brien, Ann"), [(straight, "deleted")])
    same(_within(d, "ÉAMON"), [(curly, "deleted")])
    same([_within(d, "Brien Cy"), _within(d, ",")], [[], []])


def test_a_former_email_leads_to_its_user(d, email):
    user = d.user(displayName="Ann", emails=_emails(email))
    d.patch(user, ("replace", "title", "Baker"))
    same(_within(d, email), [(user, "current")])
    d.patch(user, ("replace", "emails", _emails("new@acme.example")))
    change = events(d.root, user=user)[0][-1]
    d.patch(user, ("replace", "title", "Cook"))
    same(_people(d, email), [{"id": int(user), "name": "Ann", "email": "new@acme.example",
                              "active": True, "match": "former", "time": change["timestamp"],
                              "actor": "idp"}])
    d.delete(user)
    [found], deletion = _people(d, email), events(d.root, user=user)[0][-1]
    same([found["match"], found["time"]], ["deleted", deletion["timestamp"]])


def test_a_withdrawn_announcement_is_no_deletion(email):
    d = Directory("d" + uuid4().hex, live=False)
    support = bearer(None, "support")
    user = ask(201, "POST", d.root + "/users", {"name": "Ann", "email": email}, support)["id"]
    ask(204, "DELETE", f"{d.root}/announcements/{user}", None, support)
    same(_everywhere(email), {name_of(d): [(str(user), "withdrawn")]})


def test_leavers_who_share_an_email_do_not_hide_its_holder(d, email):
    long = {"displayName": "\x01" * 1000}  # This is the longest name in JSON.
    leavers = [d.user(f"left{n}", active=False, emails=_emails(email), **long) for n in range(60)]
    holder = d.user(emails=_emails(email))
    [listed] = _listed(email)
    same([[str(one["id"]) for one in listed["people"]], listed["more_people"]],
         [[holder, *leavers[:4]], True])
    same([user for user, _ in _within(d, email)], [holder, *leavers[:49]])
    for user in leavers:
        d.delete(user)
    same([user for user, _ in _within(d, email)], [holder, *leavers[:10:-1]])
    same(_everywhere(email)[name_of(d)][1], (leavers[-1], "deleted"))


def test_the_directories_are_paged_and_a_deleted_one_is_left_out(email):
    directories = sorted((_directory() for _ in range(5)), key=name_of)
    for d in directories:
        d.user(email)
    gone = directories.pop()
    ask(204, "DELETE", f"{gone.root}?confirm={name_of(gone)}")
    path, names = "/directories?limit=3&count=true&" + urlencode({"person": email}), []
    first = request("GET", path)
    same(first.headers["Rollcall-Total"], "4")
    second = request("GET", first.headers["Link"].split(">")[0][1:])
    for one in first.json + second.json:
        same(one["more_people"], False)
        names.append(one["name"])
    same([names, second.headers.get("Link")], [[name_of(d) for d in directories], None])


def test_a_token_finds_only_what_it_may_read(d, email):
    other = _directory()
    for one in d, other:
        one.user(email)
    query = "?" + urlencode({"person": email})
    for role in "read", "support":
        same(len(ask(200, "GET", "/directories" + query, None, bearer(None, role))), 2)
    bound = bearer(d, "read")
    same(len(ask(200, "GET", d.root + "/users" + query, None, bound)), 1)
    ask(404, "GET", other.root + "/users" + query, None, bound)
    link = bearer(d, "setup", may_map=True)
    for token in bound, link:
        ask(403, "GET", "/directories" + query, None, token)
    for selection in "", "&claimed=false":  # A link may list the unmatched users.
        ask(403, "GET", d.root + "/users" + query + selection, None, link)


@pytest.mark.parametrize("query", ["", "%20", "%ff", "x" * 257, "a&person=b"])
def test_a_bad_text_is_refused(d, query):
    for path in "/directories", d.root + "/users":
        assert "`person`" in ask(400, "GET", f"{path}?person={query}")["detail"]


def test_other_searches_cannot_be_added(d):
    for path in ("/directories?search=a", "/directories?filter=marked", "/directories?after=a",
                 d.root + "/users?prefix=a", d.root + "/users?limit=1"):
        assert "`person`" in ask(400, "GET", path + "&person=a")["detail"]
