"""A new directory matches people by their external IDs, however it is created."""
import pytest

from harness import STACK
from importing import ctl
from scim import Directory, person, request, same
from vendor import ask, bearer, entry, map_group, shown

ANN = "ann@x.example"


def _match_of(name: str) -> str:
    return ask(200, "GET", f"/directories/{name}")["match"]


@pytest.mark.parametrize("leaving", [("replace", None, {"active": False}),
                                     ("Replace", "active", "False")], ids=["okta", "entra"])
def test_a_newcomer_does_not_inherit_a_leavers_account(d, leaving):
    leaver = d.user(ANN, externalId="first")
    map_group(d, d.group(leaver, externalId="admins"), "admin")
    d.patch(leaver, leaving)
    # A provider that finds the name would reactivate that user.
    d.finds(f'userName eq "{ANN}"')
    newcomer = d.user(ANN, externalId="second")
    same(entry(d, userName=ANN), [newcomer, True, []])
    d.shows(leaver, active=False, externalId="first")


@pytest.mark.parametrize("role", ["admin", "support"])
def test_the_api_takes_the_default_only_if_the_setting_is_absent(cluster, role):
    token = bearer(None, role)
    for name, settings, match in (("plain", {}, "externalId"),
                                  ("rehearsal", {"live": False}, "externalId"),
                                  ("named", {"match": "userName"}, "userName")):
        body = {"name": f"{role}-{name}"} | settings
        same(ask(201, "POST", "/directories", body, token)["match"], match)


def test_the_command_takes_the_default_only_if_the_option_is_absent(cluster):
    ctl(0, "directory", "add", "plain")
    ctl(0, "directory", "add", "gallery", "--match", "userName")
    same([_match_of("plain"), _match_of("gallery")], ["externalId", "userName"])


def test_the_directory_default_matches_by_user_name(cluster):
    same(_match_of("default"), "userName")


def test_other_changes_and_a_move_keep_the_setting(cluster):
    d, file = Directory("kept", match="userName"), STACK / "kept.backup"
    user = d.user(externalId=None)
    same(request("POST", "/directories", {"name": "kept"}).status, 409)
    ask(200, "PATCH", d.root, {"display_name": "Kept"})
    ctl(0, "directory", "set", "kept", "--customer-id", "7")
    ctl(0, "backup", file, "--directory", "kept")
    ctl(0, "directory", "remove", "kept")
    ctl(0, "directory", "load", "kept", file)
    same(shown(d, "match"), ["userName"])
    d.send(200, "GET", f"/Users/{user}", headers=bearer(d, "read"))


def test_a_missing_external_id_names_both_remedies(d):
    detail = d.send(400, "POST", "/Users", person(externalId=None)).json["detail"]
    assert "map the provider's" in detail and detail.endswith('"match":"userName"'), detail
