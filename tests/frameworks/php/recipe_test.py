"""Runs the code of docs/guides/other-languages.md. The last two cases stop the cluster."""

import re
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from harness import down, passes, report, shell, up
from life import CUSTOMER, Browser, Customer, Person, Stage, person
from postgres import query
from scim import same
from vendor import ask
from webhooks import ROOT

HOST = Path(__file__).with_name("host.php")
stage: Stage
birch: Customer


def _add_customer(name: str) -> Customer:
    ask(201, "POST", "/directories", {"name": name, "match": "externalId"})
    customer = Customer(name)
    customer.configure(default_role="editor")
    return customer


def _sign_in(who: Person, status: int = 200, customer: str = CUSTOMER) -> Browser:
    browser = Browser(stage.url)
    page = browser.submit("/sign_in", {"customer": customer, "key": who.key})
    assert page.status == status, page
    return browser


def _account(session: Browser) -> int:
    return session.get("/me").json["account"]


def only_an_assigned_person_enters() -> None:
    who = person("joiner")._replace(key="auth0|a+b&c=é")
    _sign_in(who, 403)
    birch.assign(who)
    same(_sign_in(who).get("/me").json["roles"], ["editor"])
    _sign_in(who, 403, "unknown")


def one_key_has_an_account_at_each_customer() -> None:
    who = person("twin")
    birch.assign(who)
    _add_customer("cedar").assign(who)
    assert _account(_sign_in(who)) != _account(_sign_in(who, customer="cedar"))


def keys_that_a_collation_would_equate_have_their_own_accounts() -> None:
    keys = ["00uAb", "00uaB", "00uÁb", "00uAb ", "k😀", "k😁", "k" * 1000 + "a", "k" * 1000 + "A"]
    people = [person(f"similar{number}")._replace(key=key) for number, key in enumerate(keys)]
    for who in people:
        birch.assign(who)
    accounts = [_account(_sign_in(who)) for who in people]
    same(len(set(accounts)), len(keys))
    same([_account(_sign_in(who)) for who in people], accounts)


def a_leaver_is_out_although_access_answers_200_and_returns_to_the_account() -> None:
    who = person("leaver")
    user = birch.assign(who)
    session = _sign_in(who)
    account = _account(session)

    birch.set_active(user, False)
    same(ask(200, "GET", f"{birch.root}/access?externalId={who.key}")["allowed"], False)
    same(session.get("/me").status, 403)
    _sign_in(who, 403)

    birch.set_active(user, True)
    same([_account(_sign_in(who)), session.get("/me").status], [account, 403])


def a_new_person_with_a_leavers_email_gets_another_account() -> None:
    first = person("namesake")
    second = first._replace(key="k-second")
    user = birch.assign(first)
    session = _sign_in(first)
    account = _account(session)

    birch.delete(user)
    birch.assign(second)
    assert _account(_sign_in(second)) != account
    same(session.get("/me").status, 403)

    birch.assign(first._replace(email="returned@birch.example"))
    same(_account(_sign_in(first)), account)


def a_restore_readmits_only_those_whom_the_provider_sends_again() -> None:
    stayer = birch.assign(person("stayer"))
    leaver = birch.assign(person("late"))
    shell('"$ROLLCALL_BIN"/rollcallctl backup $D/backup --socket $D/node-1/raft.sock')
    birch.set_active(leaver, False)

    down()
    shell("mv $D/node-1 $D/lost && mkdir $D/node-1")
    shell('"$ROLLCALL_BIN"/rollcallctl restore $D/backup --dir $D/node-1/wal --cluster restored')
    up("NODES=1;")
    _sign_in(person("stayer"), 403)
    birch.set_active(stayer, True)
    _sign_in(person("stayer"))
    _sign_in(person("late"), 403)


def an_outage_admits_nobody() -> None:
    who = person("patient")
    birch.assign(who)
    session = _sign_in(who)
    down()
    _sign_in(who, 503)
    same(session.get("/me").status, 503)


# mariadb_test.py imports this module, in which the harness would then find no cases.
CASES = [
    case
    for name, case in globals().items()
    if getattr(case, "__module__", None) == __name__ and not name.startswith("_")
]


def code_of(language: str) -> list[str]:
    guide = Path(ROOT, "docs/guides/other-languages.md").read_text()
    return re.findall(rf"```{language}\n(.*?)```", guide, re.S)


def use_postgres(_: Stage) -> str:
    query(code_of("sql")[0])
    Path("access.php").write_text(code_of("php")[0])
    return "pgsql:"


def run_cases(use_database: Callable[[Stage], str]) -> None:
    """`use_database` creates the table and access.php, and returns the database's DSN."""
    global stage, birch
    with ExitStack() as cleanup:
        stage = Stage(cleanup)
        stage.variables["DSN"] = use_database(stage)
        stage.serve("php", "-q", "-S", f"127.0.0.1:{stage.port}", HOST)
        ask(201, "POST", "/roles", {"name": "editor"})
        birch = _add_customer(CUSTOMER)
        report([passes(case, list) for case in CASES])


if __name__ == "__main__":
    run_cases(use_postgres)
