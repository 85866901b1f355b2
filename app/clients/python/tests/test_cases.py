"""Runs the cases that both libraries share. The README beside cases.json has their format."""

import json
import sqlite3
from contextlib import closing
from copy import deepcopy
from hashlib import sha256
from pathlib import Path

import pytest

from rollcall_client import SCHEMA
from rollcall_client.rules import Account, Customer, decide, messages, steps
from rollcall_client.rules.messages import Json
from rollcall_client.rules.records import stored_form
from rollcall_client.rules.ties import People, Tie, Unmatched, has_left, with_leavers
from rollcall_client.storage.scope import load_scope
from rollcall_client.storage.drivers import open_sql
from rollcall_client.storage.store import Store

FILE = json.loads((Path(__file__).resolve().parents[2] / "cases.json").read_bytes())


def parse_step(step: Json) -> steps.Step:
    general = ("do", "answers", "tickets", "provision", "members")
    members = {name: value for name, value in step.items() if name not in general}
    match step["do"]:
        case "message":
            return messages.parse_message(members)
        case "provide" | "decline" | "leave":
            members["person"] = messages.parse_answer(step["person"])
        case "settle":
            return steps.Settle(messages.parse_status(members))
        case "restore" | "match" | "spare" | "note" | "reserve" | "expel" | "mark":
            members["people"] = [*map(messages.parse_answer, step["people"])]
    return getattr(steps, step["do"].capitalize())(**members)


def parse_answers(step: Json) -> steps.Answers:
    return {
        tuple(query.split("=", 1)): messages.parse_answer(answer)
        for query, answer in step.get("answers", {}).items()
    }


def scope_of(
    customer: Customer, accounts: list[Account], step: steps.Step, answers: steps.Answers
) -> list[Account]:
    with closing(sqlite3.connect(":memory:")) as db:
        db.executescript(";".join(SCHEMA))
        store = Store(open_sql(db, lock_timeout=1), customer.name)
        for account in accounts:
            store.save(account)
        return load_scope(store, customer, step, answers)


def verdict_of(outcome: steps.Outcome) -> Json:
    """Converts an outcome to the format of `expect` in cases.json."""
    verdict = {"ended": sorted(outcome.ended)}
    if outcome.report:
        verdict["report"] = outcome.report
    match outcome.verdict:
        case steps.Accepted(account):
            verdict["account"] = account.id
        case steps.Refusal(reason, detail):
            verdict["refusal"] = reason
            if detail:
                verdict["detail"] = detail
        case steps.Question() as question:
            verdict["ask"] = question.query
    return verdict


def records_of(customer: Customer, accounts: list[Account]) -> Json:
    return deepcopy({"customer": stored_form(customer), "accounts": [*map(stored_form, accounts)]})


def has_members(record: Customer | Account, members: Json) -> bool:
    """Returns True if the record has these field values. A missing field counts as null."""
    return all(stored_form(record).get(name) == value for name, value in members.items())


def take(
    customer: Customer, accounts: list[Account], given: Json, expected: Json
) -> tuple[steps.Outcome, Json]:
    """Checks one step, and returns its outcome and the result that TypeScript must reproduce."""
    step = parse_step(given)
    answers = parse_answers(given)
    features = steps.Features(
        given.get("tickets", False), given.get("provision", False), given.get("members", False)
    )
    before = records_of(customer, accounts)
    outcome = decide(customer, accounts, step, answers, features)
    assert records_of(customer, accounts) == before, "The rules have changed an argument."

    assert has_members(outcome.customer, expected.pop("customer", {})), outcome.customer
    for name, members in expected.pop("accounts", {}).items():
        found = [one for one in outcome.accounts if one.id == name]
        # Null in place of the expected fields means that no account has this id.
        assert len(found) == (0 if members is None else 1), found
        assert all(has_members(one, members) for one in found), found
    assert verdict_of(outcome) == {"ended": [], **expected}, verdict_of(outcome)

    # Decide again with only the accounts that the store would load. The verdict must not change.
    scope = scope_of(customer, accounts, step, answers)
    few = decide(customer, scope, step, answers, features)
    assert verdict_of(few) == verdict_of(outcome), "The store's scope is too small."
    assert all(one in accounts + few.accounts for one in outcome.accounts), few

    after = verdict_of(outcome) | records_of(outcome.customer, outcome.accounts)
    return outcome, before | {"step": given, "outcome": after, "scope": [one.id for one in scope]}


def run_case(case: Json) -> list[Json]:
    """Checks all steps, and returns their decisions for the comparison with TypeScript."""
    customer = Customer(**FILE["customer"] | case.get("customer", {}))
    accounts = [Account(**FILE["account"] | one) for one in case["accounts"]]
    decisions = []
    for number, step in enumerate(deepcopy(case["steps"]), 1):
        try:
            outcome, decision = take(customer, accounts, step, step.pop("expect"))
        except Exception as error:
            error.add_note(f"Step {number} of the case: {case['name']}")
            raise
        decisions.append(decision | {"name": case["name"]})
        customer = outcome.customer
        accounts = outcome.accounts
    return decisions


@pytest.mark.parametrize("case", FILE["cases"], ids=lambda case: case["name"])
def test_case(case: Json) -> None:
    assert run_case(case), "The case has no steps."


@pytest.mark.parametrize("case", FILE["ties"], ids=lambda case: case["name"])
def test_tie(case: Json) -> None:
    customer = Customer(**FILE["customer"] | case.get("customer", {}))
    member = Unmatched(**FILE["member"] | case.get("member", {}))
    expected = case["expect"]

    def hash_of(text: str | None) -> str | None:
        return sha256(f"{customer.name} {text}".encode()).hexdigest() if text else None

    def tie_of(tie: Json) -> Tie:
        hashes = hash_of(tie.get("key")), hash_of(tie.get("email"))
        return Tie(member.login, tie.get("user_id"), *hashes)

    people = [*map(messages.parse_answer, case["people"])]
    leavers = [*map(messages.parse_answer, case.get("leavers", []))]
    listed = case.get("active", [one for one in case["people"] if one["user"]["active"]])
    stored = tie_of(case.get("tie", {}))
    known = People(customer, with_leavers(people, leavers))
    active = People(customer, map(messages.parse_answer, listed))
    found = known.follow_or_find_leaver(member, stored)
    assert known.follow(member, stored) == tie_of(expected["tie"])
    assert found == tie_of(expected.get("with_leaver", expected["tie"]))
    assert known.is_deactivated(member, found) == expected.get("deactivated", False)
    assert has_left(member, stored, known, active) == expected.get("left", False)
    if "nobody" in expected:
        assert known.tie_to_nobody(member) == tie_of(expected["nobody"])
