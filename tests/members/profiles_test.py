"""`profiles` names only matched members, and never a wrong manager."""
import json

import pytest

from company import Gateway, ctl, sql
from harness import STACK
from rig import claims, failing, signed
from scim import ENTERPRISE, events, same
from vendor import ask

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def _under(manager):
    return {ENTERPRISE: {"manager": {"value": manager}}}


def _managers(company, app=None):
    names = dict(sql("SELECT id::text, split_part(email, '@', 1) FROM logins")) | {None: None}
    profiles = (app or company.app).call("profiles", company.name)
    return {names[login]: names[one["manager"]] for login, one in profiles.items()}


def _assert_unavailable(company, words, app=None):
    error = (app or company.app).fails("profiles", company.name)
    assert error.kind == "Unavailable" and words in error.message, error


@pytest.fixture
def boss(company):
    """The user of Ann's manager, whom she names by id."""
    [user] = company.begin("boss", settings={"manager_by": "id"})
    company.assign("ann", **_under(user))
    company.deliver()
    same(_managers(company), {"ann": "boss", "boss": None})
    return user


def test_it_reads_all_pages_omits_guests_and_outsiders_and_writes_nothing(company, boss):
    company.assign("cy", **_under(company.assign("outsider")))
    company.deliver()
    company.invite("guest", "owner")
    before = company.snapshot()
    gateway = Gateway(route=lambda path: path.replace("/profiles?", "/profiles?limit=1&"))
    same(_managers(company, gateway.app), {"ann": "boss", "boss": None, "cy": None})
    same(company.snapshot(), before)


def test_a_leaver_is_omitted_before_the_webhook_and_until_the_return_arrives(company, boss):
    company.deactivate(boss)
    same(_managers(company), {"ann": None})
    with failing("synced", open=False):
        company.app.receive(company)
    company.reactivate(boss)
    same([list(company.members()), _managers(company)], [["ann", "boss"], {"ann": None}])


def test_a_removed_member_is_omitted_until_it_is_matched_again(company, boss):
    company.expel("boss")
    same(_managers(company), {"ann": None})
    company.catch_up()
    company.invite("boss")
    same(_managers(company), {"ann": None})
    company.catch_up()
    same(_managers(company), {"ann": "boss", "boss": None})


def test_a_rehearsal_omits_placeholders_and_matches_by_a_former_email(company):
    email = claims("boss")["email"]
    company.rehearse("ann", "boss")
    ask(200, "PATCH", company.root, {"manager_by": "email"})
    company.assign("ann", **_under(email))
    company.deliver()
    same(_managers(company), {"ann": None})
    company.assign("boss", externalId=email)
    company.deliver()
    same(_managers(company), {"ann": "boss", "boss": None})
    company.set_email(company.login("boss"), "other")
    same(_managers(company), {"ann": None})


def test_a_user_with_another_external_id_or_none_is_not_the_member(company, boss):
    ctl("directory", "release-keys", company.name)
    same(_managers(company), {})
    ask(200, "PATCH", company.root, {"manager_by": "id"})
    same(company.assign("boss", externalId="key-successor"), boss)
    company.assign("ann", **_under(boss))
    same(_managers(company), {"ann": None})


def test_it_fails_without_the_connected_directory(company, boss):
    gateway = Gateway(after=lambda path: "/profiles" in path and company.replace_directory())
    _assert_unavailable(company, "not the connected one", gateway.app)
    company.delete_directory()
    same(company.app.fails("profiles", company.name).kind, "ApiError")
    company.call("disconnect")
    _assert_unavailable(company, "is not connected")


def test_a_backup_brings_no_leaver_back_as_a_manager(company, boss):
    backup = STACK / company.name
    ctl("backup", backup)
    company.deactivate(boss)
    company.deliver()
    company.delete_directory()
    ctl("directory", "load", company.name, backup)
    same(_managers(company), {"ann": None})


def test_a_malformed_page_is_no_empty_result(company, boss):
    user = ask(200, "GET", f"{company.root}/profiles")["users"][0]
    items = [{name: user[name] for name in user.keys() - {missing}} for missing in user]
    items += [user | {"manager": {}}, user | {"attributes": {"badge": []}}]
    gateway = Gateway(forge=lambda path: "/profiles" in path and json.dumps(body).encode())
    for body in [{}, {"users": [], "more": True, "next": "0"},
                 *({"users": [one], "more": False} for one in items)]:
        _assert_unavailable(company, "/profiles is malformed", gateway.app)


def test_after_the_webhook_of_a_deletion_only_the_backup_is_the_connected_directory(company, boss):
    backup = STACK / company.name
    ctl("backup", backup)
    company.delete_directory()
    found, _ = events("/directories/-", 0)
    deletion = [one for one in found if one["directory"] == company.name][-1]
    for _ in range(2):
        company.app.call("receive", *signed([deletion]))
    ctl("directory", "load", company.name, backup)
    same(_managers(company), {})
    company.replace_directory()
    _assert_unavailable(company, "not the connected one")
    company.connect()
    same(_managers(company), {})
