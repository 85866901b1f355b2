"""The people in an application's report: what is stored, and who may read their names."""
import json
from pathlib import Path

from harness import shell
from reporting import confirm, connected, has_no_report, stored
from scim import Directory, Object, same
from vendor import account, ask, bearer


def _sent(user: object, reason: object = "seat") -> Object:
    return {"user": user, "reason": reason}


def _names(d: Directory) -> list[str | None]:
    return [person["name"] for person in stored(d)["people"]]


def test_each_report_replaces_the_people_and_totals(d: Directory) -> None:
    ann, bob = d.user("ann"), d.user("bob")
    totals = {"seat": 250, "still_member": 1}
    confirm(d, people=[_sent(bob, "still_member"), _sent(int(ann)), _sent(bob)],
            totals=totals | {"domain": 0})
    same(stored(d)["people"], [_sent(bob, "still_member") | {"name": "bob"},
                               _sent(ann) | {"name": "ann"}])
    same(stored(d)["totals"], totals)
    for without in {}, {"people": None, "totals": None}, {"connected": False, "people": 7}:
        confirm(d, people=[_sent(ann)], totals=totals)
        confirm(d, **without)
        same([stored(d)["people"], stored(d)["totals"]], [[], {}])


def test_a_newer_client_may_send_reasons_and_fields_that_are_unknown(d: Directory) -> None:
    ann = d.user("ann")
    confirm(d, people=[_sent(ann, "on_leave") | {"since": 3}],
            totals={"on_leave": 2, "abroad": 3, "seat": 1})
    same([stored(d)["people"], stored(d)["totals"]],
         [[_sent(ann, "other") | {"name": "ann"}], {"other": 5, "seat": 1}])


def test_names_are_read_from_the_users_and_never_stored(d: Directory, tmp_path: Path) -> None:
    ann, bob, cy = d.user("ann"), d.user("bob"), d.user("erasable-cy")
    old = account(d, "old@x.example")
    confirm(d, people=[_sent(user) | {"name": "sent-name"} for user in (ann, bob, cy, old, "99")],
            totals={"seat": 5})
    same(_names(d), ["ann", "bob", "erasable-cy", "old@x.example", None])
    d.patch(ann, ("replace", "userName", "anne"))
    d.delete(bob)
    ask(204, "DELETE", f"{d.root}/users/{cy}?erase=true")
    same([_names(d), stored(d)["totals"]], [["anne", None, None, "old@x.example", None],
                                            {"seat": 5}])
    shell(f'"$ROLLCALL_BIN"/rollcallctl backup {tmp_path}/saved --socket $N/raft.sock')
    saved = (tmp_path / "saved").read_bytes()
    assert b"anne" in saved and b"sent-name" not in saved and b"erasable-cy" not in saved


def test_an_id_names_only_a_user_of_the_same_directory(d: Directory) -> None:
    other = Directory("neighbour")
    confirm(other, people=[_sent(d.user("ann"))])
    same(_names(other), [None])


def test_only_staff_and_links_that_may_map_see_the_people(d: Directory) -> None:
    confirm(d, people=[_sent(d.user("ann"))], totals={"seat": 1})
    for reader in bearer(None, "admin"), bearer(None, "support"), bearer(d, "setup", may_map=True):
        same(ask(200, "GET", d.root + "/report", None, reader)["people"][0]["name"], "ann")
    for reader in (d.bearer, bearer(d, "setup"), bearer(d, "read"), bearer(None, "read"),
                   bearer(None, "write")):
        report = ask(200, "GET", d.root + "/report", None, reader)
        assert "people" not in report and report["totals"] == {"seat": 1}, report


def test_the_longest_list_is_answered_whole(d: Directory) -> None:
    names = [f"{number:03}" + '"' * 250 for number in range(100)]
    confirm(d, people=[_sent(d.user(name), "still_member") for name in names])
    same(_names(d), names)
    assert len(json.dumps(stored(d))) > 50_000


def test_a_wrong_list_is_told_its_cause_and_stores_nothing(d: Directory) -> None:
    def refused(start: str, **fields: object) -> None:
        detail = ask(422, "PUT", d.root + "/report", connected(0, **fields))["detail"]
        assert detail.startswith(start), (fields, detail)

    for people in {}, "7", 7, True:
        refused("people: it must be an array", people=people)
    refused("people: it may have at most 100", people=[_sent(n) for n in range(1, 102)])
    for person in "7", 7, None, []:
        refused("people[1]: ", people=[_sent(1), person])
    for user in "", "0", 0, -1, 1.5, "07", "g1", "ann@x.example", 2**53, "9" * 99, None, ["7"]:
        refused("people[0].user: ", people=[_sent(user)])
    for reason in "", None, 7, ["seat"], "r" * 65:
        refused("people[0].reason: ", people=[_sent("1", reason)])
    refused("people[0].user: ", people=[{"reason": "seat"}])
    refused("people[0].reason: ", people=[{"user": "1"}])
    for totals in ([], 7, {"": 1}, {"a": 2**53 - 1, "b": 1},
                   *({"seat": count} for count in (-1, 0.5, "1", None, 2**53))):
        refused("totals: ", totals=totals)
    assert has_no_report(d)
