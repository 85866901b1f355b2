"""`forget` can close a directory, and `connect` refuses one that it cannot trust."""
import re

import pytest

from company import Company, Gateway, ctl
from harness import STACK
from rig import OKTA, Application
from scim import Directory, request, same

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def _close(company: Company) -> None:
    assert request("POST", f"{company.root}/close").status < 300


def _follow_advice(company: Company, message: str) -> None:
    ctl(*re.search("`rollcallctl (.*?)`", message)[1].split(), input=b"")
    company.bearer, company.cursor = None, ""
    company.connect()
    company.run_timer()
    company.reports(state="rehearsal", failing=[])


@pytest.mark.parametrize("call", ["forget", "rollcall.forget"])
def test_only_with_close_does_forget_stop_the_provider(company, call):
    company.begin("ann")
    same(company.call(call), False)
    company.send(200, "GET", "/Users")
    for _ in range(2):
        same(company.call(call, close=True), False)
    company.send(401, "GET", "/Users")
    same([request("GET", company.root).json["closed"], list(company.members())], [True, ["ann"]])


@pytest.mark.parametrize(("status", "kind"), [(500, "Unavailable"), (404, "ApiError")])
def test_forget_fails_if_the_directory_stays_open_and_can_be_repeated(company, status, kind):
    company.begin("ann")
    app = Gateway(lambda path: path.endswith("/close") and status).app
    same(app.fails("forget", company.name, close=True).kind, kind)
    company.call("forget", close=True)
    company.send(401, "GET", "/Users")


def test_forget_has_nothing_to_close_if_the_directory_is_gone(company):
    company.begin("ann")
    company.delete_directory()
    company.call("forget", close=True)
    same(company.library_rows(), [])


def test_a_closed_rehearsal_loses_its_leavers_and_is_not_resumed(company):
    ann, *_ = company.match("ann", "bob", "kim")
    company.call("disconnect")
    company.deactivate(ann)
    _close(company)
    message = company.refusal()
    assert "is closed" in message and "`disconnect`" not in message, message
    company.reports(state="off")
    _follow_advice(company, message)
    same(list(company.members()), ["bob", "kim"])


def test_a_connected_customer_gets_no_link_until_its_directory_is_reopened(app, company):
    company.begin("ann")
    _close(company)
    before = company.snapshot()
    message = company.refusal()
    assert "`write` token" in message and "call `disconnect` first" in message, message
    assert "is closed" in app.fails("rollcall.connect", company.name, **OKTA).message
    same(company.snapshot(), before)
    body = {"name": "idp", "role": "write", "directory": company.name}
    same(request("POST", "/tokens", body).status, 201)
    assert company.connect()


@pytest.mark.parametrize("options", [{}, {"release": True}], ids=str)
def test_a_directory_that_was_created_again_as_live_is_refused(company, options):
    company.begin("ann", "bob")
    company.delete_directory()
    Directory.__init__(company, company.name, match="externalId", live=True)
    company.assign("eve")
    before = company.snapshot()
    error = Application(members=True).fails("connect", company.name, provider="okta", **options)
    same([error.kind, company.snapshot()], ["ConnectRefused", before])
    same(company.run_timer(), ["ann", "bob"])
    assert "call `disconnect` first" in error.message, error.message
    company.call("disconnect")
    _follow_advice(company, company.refusal())
    same(company.listed(), ["ann", "bob"])


def test_a_backup_may_bring_back_the_earlier_directory(company):
    company.begin("ann")
    ctl("backup", STACK / company.name)
    company.delete_directory()
    company.connect()
    company.delete_directory()
    ctl("directory", "load", company.name, STACK / company.name)
    assert company.connect()
    same(company.run_timer(), ["ann"])


@pytest.mark.parametrize("prefix", ["/api", "/directories/default"])
def test_a_wrong_path_is_named_instead_of_missing_roles(company, prefix):
    error = Gateway(route=lambda path: prefix + path).app.fails("connect", company.name)
    same([error.kind, "`url`" in error.message, company.library_rows()], ["Unavailable", True, []])
