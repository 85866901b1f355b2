"""Import reads attributes that come as a list of names and values, as Amazon Cognito's do."""
import json

import pytest

from importing import users_of

ANN = {"email": "ann@x.org", "email_verified": "false", "given_name": "Ann", "family_name": "Lee",
       "custom:job": "Baker", "phone_number_verified": "false"}
BOB = {"name": "Bob Ray", "sub": "7", "email": "bob@x.org"}

pytestmark = pytest.mark.usefixtures("cluster")


def _pairs(values: dict[str, str]) -> list[dict[str, str]]:
    return [{"Name": name, "Value": value} for name, value in values.items()]


def _read(file: object, *options: str) -> list[tuple[object, ...]]:
    return [(user.get("displayName") or "{givenName} {familyName}".format(**user["name"]),
             user["emails"][0]["value"], user["active"], user.get("title"))
            for user in users_of(json.dumps(file), *options)]


def test_entries_are_found_by_name() -> None:
    file = {"Users": [
        {"Username": "a", "Attributes": _pairs(ANN), "Enabled": True,
         "UserStatus": "EXTERNAL_PROVIDER"},
        {"Username": "b", "Attributes": _pairs(BOB), "Enabled": False,
         "UserStatus": "FORCE_CHANGE_PASSWORD"}]}
    bob = ("Bob Ray", "bob@x.org", False, None)
    assert _read(file) == [("Ann Lee", "ann@x.org", True, None), bob]
    for columns in "title=custom:job", "title=Attributes.custom:job,email=Attributes.email":
        assert _read(file, "--columns", columns) == [("Ann Lee", "ann@x.org", True, "Baker"), bob]


def test_a_status_in_the_list_disables() -> None:
    pairs = [{"key": key, "values": [value]} for key, value in (BOB | {"active": "no"}).items()]
    assert _read({"properties": [{"key": "x"}, *pairs]}) == [("Bob Ray", "bob@x.org", False, None)]


def test_an_email_column_and_a_position_take_precedence() -> None:
    row = {"name": "Cy", "Attributes": _pairs(BOB)}
    assert _read([row | {"email": "cy@x.org"}]) == [("Cy", "cy@x.org", True, None)]
    chosen = _read([row], "--columns", "email=Attributes.2.Value")
    assert chosen == [("Cy", "bob@x.org", True, None)]
