"""A customer provisions its people with the real Canaille.

Canaille builds its requests from /Schemas, and sends a person or group whenever it saves one.
It retries nothing. Rollcall cannot mend that, so these tests have no outage.
"""

import json
import sqlite3
from contextlib import closing
from datetime import UTC, datetime

import pytest

import vendor
from installed import conversation, python_command
from scim import FRONT

CLIENT_ID = "application"
CLIENT_SECRET = "a-secret-of-the-test"
REDIRECT_URI = "https://application.example/callback"
PASSWORD = "seven geese cross the yard"
PAST = "2020-01-01T00:00:00+00:00"


class Canaille:
    """What an administrator does with Canaille's command line."""

    def __init__(self, exchange):
        self.exchange = exchange

    def command(self, *words, **options):
        """An option with a list is repeated for each value."""
        arguments = list(words)
        for name, given in options.items():
            for value in given if isinstance(given, list) else [given]:
                arguments += ["--" + name.replace("_", "-"), value]
        answer = json.loads(self.exchange(json.dumps(arguments)))
        if "error" in answer:
            pytest.fail(f"canaille {' '.join(arguments)}:\n{answer['error']}", pytrace=False)
        return answer["output"]

    def create(self, model, **attributes):
        """Returns the new id, which Canaille sends as the external ID."""
        return json.loads(self.command("create", model, **attributes))["id"]

    def save(self, model, key, **changes):
        self.command("set", model, key, **changes)

    def delete(self, model, key):
        self.command("delete", model, "--noconfirm", id=key)

    def hire(self, name, **attributes):
        usual = {"given_name": name.title(), "family_name": "Oak", "emails": f"{name}@oak.example"}
        return self.create("user", user_name=name, **(usual | attributes))

    def connect(self, customer):
        client = self.create(
            "client",
            client_name="The vendor's application",
            client_uri=customer.scim_url,
            client_id=CLIENT_ID,
            client_secret=CLIENT_SECRET,
            redirect_uris=REDIRECT_URI,
            token_endpoint_auth_method="client_secret_basic",
            grant_types="authorization_code",
            response_types="code",
            scope="openid",
        )
        self.create(
            "token",
            token_id="scim",
            client=client,
            access_token=customer.token,
            issue_date=datetime.now(UTC).isoformat(),
            lifetime="86400",
        )

    def sign_in(self, name, password):
        """Returns the claims of the ID token."""
        claims = self.command("sign-in", name, password, CLIENT_ID, CLIENT_SECRET, REDIRECT_URI)
        return json.loads(claims)


@pytest.fixture
def canaille(tmp_path):
    with conversation([*python_command("canaille"), str(FRONT)], tmp_path) as exchange:
        yield Canaille(exchange)


def test_the_first_sync_matches_existing_members(canaille, customer):
    member = vendor.account(customer.directory, "ines@oak.example")
    former_member = vendor.account(customer.directory, "left@oak.example")
    ines = canaille.hire("ines", given_name="Inês", family_name="Åberg")
    without_surname = canaille.hire("omar", family_name=[])
    without_email = canaille.hire("pia", emails=[])

    # Canaille has no full sync, so the administrator saves everybody once.
    canaille.connect(customer)
    for person in (ines, without_surname, without_email):
        canaille.save("user", person)
    assert customer.user(ines)["id"] == member
    assert customer.user(ines)["name"] == "Inês Åberg"
    assert customer.user(without_surname)["name"] == "Omar"
    assert customer.user(without_email)["userName"] == "pia"
    assert vendor.unclaimed(customer.directory) == [former_member]

    customer.go_live()
    assert customer.active_users() == 3
    assert customer.refusals() == []


def test_people_join_change_and_leave(canaille, customer):
    canaille.connect(customer)
    people = ines, omar, pia = [canaille.hire(name) for name in ("ines", "omar", "pia")]
    group = canaille.create("group", display_name="Admins", members=[ines, omar])
    vendor.map_group(customer.directory, customer.group_ids()["Admins"], "admin")
    customer.go_live()
    assert [customer.roles(person) for person in people] == [["admin"], ["admin"], []]

    # Saving without a change writes no event.
    cursor = vendor.now(customer.directory)
    for person in people:
        canaille.save("user", person)
    canaille.save("group", group)
    assert vendor.told(customer.directory, cursor) == []

    # Two people swap their emails, and each keeps the same user.
    ids = [customer.user(person)["id"] for person in (ines, omar)]
    canaille.save("user", ines, emails="omar@oak.example", user_name="ines.elm", family_name="Elm")
    canaille.save("user", omar, emails="ines@oak.example")
    users = [customer.user(person) for person in (ines, omar)]
    assert [user["id"] for user in users] == ids
    assert [user["email"] for user in users] == ["omar@oak.example", "ines@oak.example"]
    assert (users[0]["userName"], users[0]["name"]) == ("ines.elm", "Ines Elm")

    # A renamed group keeps its role, which follows the members.
    canaille.save("group", group, display_name="Owners", members=[ines, pia])
    assert list(customer.group_ids()) == ["Owners"]
    assert [customer.roles(person) for person in people] == [["admin"], [], ["admin"]]

    canaille.save("user", pia, lock_date=PAST)
    assert customer.roles(pia) is None

    # A newcomer with a leaver's user name and email is another user.
    canaille.delete("user", omar)
    assert customer.roles(omar) is None
    newcomer = canaille.hire("omar", emails="ines@oak.example")
    assert customer.roles(newcomer) == []
    assert customer.user(newcomer)["id"] not in ids

    # A group that has become empty is sent too.
    canaille.delete("user", pia)
    canaille.save("user", ines, groups="")
    assert customer.roles(ines) == []
    canaille.save("group", group, members=[ines])
    assert customer.roles(ines) == ["admin"]

    canaille.delete("group", group)
    assert customer.roles(ines) == []
    assert customer.refusals() == []


def test_the_subject_of_a_sign_in_is_the_external_id(canaille, customer):
    canaille.connect(customer)
    canaille.hire("ines", password=PASSWORD)

    claims = canaille.sign_in("ines", PASSWORD)
    assert customer.user(claims["sub"])["userName"] == "ines"


def test_the_hash_of_a_password_is_neither_stored_nor_logged(canaille, customer, cluster, tmp_path):
    """Canaille sends each person's hash as `password`, without being asked to."""
    canaille.connect(customer)
    person = canaille.hire("ines", password=PASSWORD)
    canaille.save("user", person, title="Keeper of the geese")
    with closing(sqlite3.connect(tmp_path / "canaille.sqlite")) as database:
        [(password_hash,)] = database.execute("SELECT CAST(password AS BLOB) FROM user")

    assert "password" not in customer.directory.get(customer.user(person)["id"])
    written = b"".join(file.read_bytes() for file in cluster.rglob("*") if file.is_file())
    assert b"Keeper of the geese" in written, "the search must be able to find what was stored"
    assert password_hash not in written
