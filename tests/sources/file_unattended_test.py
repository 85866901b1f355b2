"""What a file may do when nobody has looked at it, and what waits for a confirmation."""
import os
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest

from file_customer import FileCustomer, keys, listed
from file_judge import children
from file_rows import HEADERS, csv_of, day, person, staff
from harness import STACK
from scim import events
from vendor import ask, bearer
from waiting import wait_until


def holds(customer, file, *ids, doubts=()):
    """The file must change nothing, and hold the removal or return of exactly these users."""
    with customer.unchanged():
        answer = customer.send(file)
    assert (answer["state"], listed(answer)) == ("held", {"held": keys(*ids)})
    assert answer["doubts"] == list(doubts) and answer["detail"]
    assert customer.warnings()["source"] == "held"


class TestInactiveRows:
    def test_a_leaver_loses_the_groups_and_keeps_all_else(self, fir):
        rows = fir.begin(3, groups="Shop", title="Baker")
        before = fir.user(2)
        answer = fir.send(rows.edit(2, status="Terminated", name="Nia Quist", title="Gone",
                                    email="nia@fir.example", groups="Shop|Former"))
        assert listed(answer) == {"leave": ["2"], "members_remove": ["2"]}
        assert fir.user(2) == before._replace(active=False, groups=set())
        assert fir.resource(2)["title"] == "Baker" and answer["state"] == "done"

    def test_any_number_of_people_leave_by_their_status(self, fir):
        rows = fir.begin(30, groups="Shop")
        fir.send(rows.edit(*range(2, 31), status="Terminated"))
        assert fir.active() == ["1"]

    def test_a_leaver_goes_while_removals_are_held(self, fir):
        rows = fir.begin(30).edit(1, end=day(-1))
        answer = fir.send(csv_of([*rows[:3], *map(person, range(100, 200))])[:-30])
        assert answer["doubts"] == ["cut", "many_missing"]
        assert listed(answer)["leave"] == ["1"] and not fir.user(1).active

    def test_a_possible_transfer_waits(self, fir):
        rows = fir.begin(3, groups="Shop")
        file = rows.edit(2, end=day(-1)).plus(person(2, start=day(1), groups="Office"))
        holds(fir, file, 2)
        assert listed(fir.confirm(file)) == {"leave": ["2"], "members_remove": ["2"]}
        assert fir.send(file)["state"] == "done"

    def test_a_transfer_that_has_begun_deactivates_nobody(self, fir):
        rows = fir.begin(3, groups="Shop")
        fir.send(rows.edit(2, end=day(-1)).plus(person(2, start=day(0), groups="Office")))
        assert fir.user(2).active and fir.user(2).groups == {"Office"}

    def test_a_withdrawn_transfer_holds_nothing(self, fir):
        rows = fir.begin(3).edit(2, end=day(-1))
        answer = fir.send(rows.plus(person(2, start=day(1), status="Terminated")))
        assert listed(answer) == {"leave": ["2"]}


class TestManyMissing:
    @pytest.mark.parametrize("missing, of", [(1, 2), (2, 4), (2, 5), (3, 30), (4, 40)])
    def test_a_few_missing_people_are_deactivated(self, fir, missing, of):
        rows, gone = fir.begin(of), range(1, missing + 1)
        answer = fir.send(rows.without(*gone))
        assert (answer["state"], answer["doubts"]) == ("done", [])
        assert listed(answer) == {"leave": keys(*gone)}
        assert fir.active() == keys(*range(missing + 1, of + 1))

    @pytest.mark.parametrize("missing, of", [(2, 3), (3, 29), (4, 39), (9, 12)])
    def test_many_are_held_until_a_confirmation(self, fir, missing, of):
        rows, gone = fir.begin(of), range(1, missing + 1)
        holds(fir, rows.without(*gone), *gone, doubts=["many_missing"])
        answer = fir.confirm(rows.without(*gone))
        assert (answer["state"], answer["doubts"]) == ("done", ["many_missing"])
        assert listed(answer) == {"leave": keys(*gone)} and fir.warnings() == {}

    def test_the_only_active_user_is_held(self, fir):
        rows = fir.begin(2).edit(2, status="Terminated")
        fir.send(rows)
        holds(fir, rows.without(1), 1, doubts=["many_missing"])

    def test_inactive_users_do_not_make_the_share_smaller(self, fir):
        rows = fir.begin(40).edit(*range(21, 41), status="Terminated")
        fir.send(rows)
        holds(fir, rows.without(1, 2, 3), 1, 2, 3, doubts=["many_missing"])

    def test_the_groups_of_a_filtered_file_are_held_too(self, fir):
        fir.confirm(rows := staff(9, groups="Shop").edit(1, 2, groups="Office"))
        holds(fir, rows.without(1, 2, 3), 1, 2, 3, doubts=["many_missing"])

    def test_a_hold_is_not_diluted_by_newcomers(self, fir):
        file = fir.begin(12).without(1, 2, 3).plus(*map(person, range(100, 140)))
        assert listed(fir.send(file))["held"] == keys(1, 2, 3)
        holds(fir, file, 1, 2, 3)

    def test_a_hold_is_not_diluted_by_an_interrupted_run(self, fir):
        file = fir.begin(12).without(1, 2, 3).plus(*map(person, range(100, 3000)))
        with ThreadPoolExecutor(1) as pool:
            upload = pool.submit(fir.upload, "file", file)
            wait_until(lambda: upload.done() or fir.d.read("/Users?count=0")["totalResults"] > 50)
            for child in children(STACK, fir.name):
                os.kill(child, signal.SIGKILL)
        fir.send(file[:9 + fir.d.read("/Users?count=0")["totalResults"]])
        assert set(fir.active()) >= {"1", "2", "3"}

    def test_a_mass_removal_of_memberships_is_held(self, fir):
        rows = fir.begin(12, groups="Shop|Admins")
        file = rows.edit(*range(2, 13), groups="Shop")
        with fir.unchanged():
            assert fir.send(file)["state"] == "held"
        assert fir.source()["held"]["memberships"] == 11
        assert listed(fir.confirm(file)) == {"members_remove": keys(*range(2, 13))}

    def test_the_removal_of_all_groups_is_held(self, fir):
        file = fir.begin(3, groups="Shop").edit(1, 2, 3, groups="")
        with fir.unchanged():
            assert fir.send(file)["state"] == "held"
        assert listed(fir.confirm(file))["groups_delete"] == ["file:shop"]


class TestMissingUsers:
    def test_the_newest_user_is_held(self, fir):
        old = fir.begin(20)
        fir.send(old.plus(person(21)))
        holds(fir, old, 21)

    def test_the_newest_user_is_not_the_one_with_the_highest_id(self, fir):
        old = fir.begin(20)
        fir.send(old.plus(person("00")))
        holds(fir, old, 0)

    def test_a_user_is_deactivated_if_the_file_has_a_newer_one(self, fir):
        rows = fir.begin(20).plus(person(21))
        fir.send(rows)
        assert listed(fir.send(rows.without(20))) == {"leave": ["20"]}

    def test_a_stranger_under_the_newest_id_does_not_prove_that_a_file_is_new(self, fir):
        rows = fir.begin(20).without(19).edit(20, name="Nia Quist", email="nia@fir.example")
        assert listed(fir.send(rows)) == {"held": ["19"], "questions": ["20"]}

    @pytest.mark.parametrize("status", ["Active", "Terminated"])
    def test_a_user_whose_email_is_under_another_id_is_held(self, fir, status):
        holds(fir, fir.begin(20).edit(2, id="A2", name="Nia Quist", status=status), 2)

    def test_a_user_with_a_login_is_found_by_the_email(self, fir):
        header = "Employee ID,Name,Login,Email\n"
        rest = "2,Bo Berg,bo,bo@fir.example\n3,Cy Cole,cy,cy@fir.example\n"
        fir.confirm(header + "1,Ann Ames,ann,ann@fir.example\n" + rest)
        answer = fir.send(header + "9,Ann Ames,ames,ann@fir.example\n" + rest)
        assert listed(answer)["held"] == ["1"] and fir.user(1).active

    def test_a_user_whose_email_is_in_an_earlier_row_of_another_id_is_held(self, fir):
        rows = fir.begin(20).without(2)
        holds(fir, rows.plus(person(2, id="3", status="Terminated", start="")), 2)

    def test_a_user_whose_user_name_is_under_another_id_is_held(self, fir):
        header = "Employee ID,Name,Login,Email\n"
        rest = "2,Bo Berg,bo,bo@fir.example\n3,Cy Cole,cy,cy@fir.example\n"
        fir.confirm(header + "1,Ann Ames,ann,ann@fir.example\n" + rest)
        holds(fir, header + "9,Ann Ito,ann,ito@fir.example\n" + rest, 1)

    def test_a_user_without_an_email_is_found_by_name(self, fir):
        rows = fir.begin(20, email="")
        answer = fir.send(rows.edit(2, id="A2", name="PERSON  NÖ2"))
        assert listed(answer)["held"] == ["2"] and fir.user(2).active

    def test_a_user_with_an_email_is_not_found_by_name(self, fir):
        rows = fir.begin(20).edit(2, id="A2", email="namesake@fir.example")
        assert listed(fir.send(rows)) == {"join": ["A2"], "leave": ["2"]}

    def test_users_in_rows_without_ids_are_not_missing(self, fir):
        rows = fir.begin(8, groups="Shop").edit(1, 2, 3, 4, id="", groups="Office")
        answer = fir.send(rows.without(5))
        assert listed(answer) == {"leave": ["5"]} and answer["doubts"] == []
        with fir.unchanged():
            answer = fir.confirm(rows.without(5))
        assert (answer["state"], answer["rows_without_id"]) == ("partial", 4)

    def test_a_user_in_a_row_with_slipped_cells_is_not_deactivated(self, fir):
        file = csv_of(fir.begin(20)).replace(b"\n2,", b"\n9,9,2,")
        with fir.unchanged():
            assert fir.send(file)["state"] == "partial"

    def test_a_user_whose_id_is_in_a_row_with_slipped_cells_is_held(self, fir):
        file = csv_of(fir.begin(20).edit(2, name="Nia Quist", email="nia@fir.example"))
        holds(fir, file.replace(b"\n2,", b"\nA,B,2,"), 2)


def newest_first(customer, count):
    """A cut of such a file loses the oldest users, so that no other guard holds them."""
    return customer.begin(count)[::-1]


class TestCutFiles:
    def test_a_short_last_row_holds_removals(self, fir):
        rows = newest_first(fir, 20)
        holds(fir, csv_of(rows[:-2]) + b"2,Person N\n", 1, 2, doubts=["cut"])

    def test_an_open_quote_holds_removals(self, fir):
        rows = newest_first(fir, 20)
        holds(fir, csv_of(rows[:-1])[:-1] + b'"2020\n', 1, 2, doubts=["cut"])

    def test_a_cut_within_a_character_still_removes_a_leaver(self, fir):
        rows = fir.begin(20).edit(9, status="Terminated").edit(1, name="Zoë")
        file = csv_of(rows[::-1])
        answer = fir.send(file[:file.index("ë".encode()) + 1])
        assert (answer["doubts"], listed(answer)) == (["cut"], {"leave": ["9"], "held": ["1"]})

    def test_a_lost_line_end_holds_removals(self, fir):
        holds(fir, csv_of(newest_first(fir, 20)[:-1])[:-1], 1, 2, doubts=["cut"])

    def test_a_line_end_is_not_needed_if_the_confirmed_file_had_none(self, fir):
        fir.confirm(csv_of(rows := staff(20))[:-1])
        fir.send(rows)
        answer = fir.send(csv_of(rows.without(1))[:-1])
        assert (answer["doubts"], listed(answer)) == ([], {"leave": ["1"]})

    def test_a_confirmed_cut_file_does_not_end_the_need_for_a_line_end(self, fir):
        file = csv_of(rows := newest_first(fir, 20))
        fir.confirm(file + b"21,Pers")
        holds(fir, csv_of(rows[:-1])[:-1], 1, 2, doubts=["cut"])

    def test_a_cut_before_an_end_date_creates_no_leaver(self, fir):
        file = csv_of(fir.begin(3).plus(person(4, end=day(-9))))
        with fir.unchanged():
            assert fir.send(file[:-len("2020-01-01\n")])["doubts"] == ["cut"]

    def test_a_cut_row_with_an_inactive_status_counts(self, fir):
        file = csv_of(fir.begin(3).edit(3, status="Terminated"))
        answer = fir.send(file[:file.index(b"Terminated,") + len(b"Terminated,20")])
        assert (answer["doubts"], listed(answer)) == (["cut"], {"leave": ["3"]})

    def test_a_status_in_the_cut_cell_does_not_count(self, fir):
        """The whole cell may be `Terminated in error`."""
        file = csv_of(fir.begin(3).edit(3, status="Terminated"))
        holds(fir, file[:file.index(b"Terminated,") + len(b"Terminated")], 3, doubts=["cut"])

    def test_an_id_in_the_cut_cell_does_not_count(self, fir):
        """The leaver's 12 is cut to 1."""
        fields = ["status", "name", "email", "id"]
        fir.confirm(csv_of(rows := staff(12), fields))
        file = csv_of(rows.edit(12, status="Terminated").edit(1, id="13"), fields)
        fir.send(file[:-2])
        assert fir.user(1).active and fir.user(12).active

    def test_no_cut_of_a_file_changes_anybody(self, cluster):
        """Each customer sends only as many files as the rate limit admits at once."""
        rows = staff(2, groups="Shop", end=day(400))
        file = csv_of(rows, list(HEADERS))
        lengths = range(file.index(b"\n") - 5, len(file), 3)
        for first in range(0, len(lengths), 15):
            customer = FileCustomer()
            customer.confirm(file)
            with customer.unchanged():
                for length in lengths[first:first + 15]:
                    assert customer.upload("file", file[:length]).status in (200, 422)


class TestReturns:
    """file_dates_test.py has the returns that need days to pass."""

    def test_an_old_file_readmits_no_leaver(self, fir):
        old = fir.begin(3, groups="Shop")
        fir.send(old.edit(2, status="Terminated"))
        holds(fir, old, 2, doubts=["old"])
        answer = fir.confirm(old)
        assert listed(answer) == {"return": ["2"], "members_add": ["2"]}
        assert answer["doubts"] == ["old"] and fir.warnings() == {}

    def test_an_old_file_readmits_no_leaver_under_another_id(self, fir):
        old = fir.begin(6)
        fir.send(old.edit(2, status="Terminated"))
        holds(fir, old.edit(2, id="A2"), "A2", doubts=["old"])
        answer = fir.confirm(old.edit(2, id="A2"))
        assert (listed(answer), answer["doubts"]) == ({"join": ["A2"]}, ["old"])

    def test_a_successor_with_a_leavers_email_joins_at_once(self, fir):
        rows = fir.begin(6)
        fir.send(rows.edit(2, status="Terminated"))
        answer = fir.send(rows.edit(2, id="7", name="Another Person"))
        assert (answer["state"], listed(answer)) == ("done", {"join": ["7"]})

    def test_a_start_on_the_day_of_the_last_change_is_held(self, fir):
        rows = fir.begin(3, start=day(0))
        fir.send(rows.edit(2, status="Terminated"))
        holds(fir, rows, 2, doubts=["old"])

    def test_a_return_without_a_start_date_is_held(self, fir):
        rows = fir.begin(3, start="")
        fir.send(rows.without(2))
        holds(fir, rows, 2, doubts=["old"])

    def test_a_user_whom_the_vendor_deactivated_stays_out(self, fir):
        rows = fir.begin(3)
        fir.d.patch(fir.user(2).id, ("replace", "active", False))
        holds(fir, rows, 2, doubts=["old"])

    def test_a_return_in_the_future_waits_without_a_warning(self, fir):
        rows = fir.begin(3)
        fir.send(rows.edit(2, status="Terminated"))
        with fir.unchanged():
            for answer in fir.send(file := rows.edit(2, start=day(1))), fir.confirm(file):
                assert (answer["state"], listed(answer)) == ("done", {})


class TestWarnings:
    WAITING = {"question": lambda rows: rows.edit(2, name="Nia Quist"),
               "removal": lambda rows: rows.without(1, 2, 3),
               "transfer": lambda rows: rows.edit(2, end=day(-1)).plus(person(2, start=day(9))),
               "return": lambda rows: rows.edit(6, status="Active")}

    @pytest.fixture
    def rows(self, fir):
        fir.send(rows := fir.begin(6).edit(6, status="Terminated"))
        return rows

    @pytest.mark.parametrize("kind", WAITING)
    def test_what_waits_warns_until_a_file_no_longer_asks_for_it(self, fir, rows, kind):
        fir.preview(self.WAITING[kind](rows))
        assert fir.warnings() == {}
        assert fir.send(self.WAITING[kind](rows))["state"] == "held"
        assert fir.warnings() == {"source": "held"}
        assert fir.send(rows)["state"] == "done" and fir.warnings() == {}

    @pytest.mark.parametrize("kind", sorted(WAITING.keys() - {"removal"}))
    def test_an_approval_without_a_removal_is_refused(self, fir, rows, kind):
        fir.send(file := self.WAITING[kind](rows))
        with fir.unchanged():
            for token in None, bearer(fir.d, "setup"):
                ask(409, "POST", fir.root + "/source/run", {"approve": fir.source()["held"]["id"]},
                    token)
            assert fir.send(file)["state"] == "held"

    def test_a_question_ends_only_with_its_answer(self, fir, rows):
        fir.confirm(file := rows.edit(2, name="Nia Quist"))
        assert fir.warnings() == {"source": "held"}
        fir.confirm(file, same="2")
        assert fir.warnings() == {}

    def test_a_refused_file_does_not_end_a_hold(self, fir, rows):
        fir.send(rows.without(1, 2, 3))
        fir.send("", 422)
        assert fir.source()["held"]["users"] == 3 and "source" in fir.warnings()

    @pytest.mark.parametrize("fault", [{"status": "Furloughed"}, {"id": ""}, {"start": "soon"}])
    def test_a_skipped_row_warns_until_it_is_corrected(self, fir, rows, fault):
        for answer in fir.send(file := rows.edit(2, **fault)), fir.confirm(file):
            assert answer["state"] == "partial" and fir.warnings() == {"skipped": 1}
        assert fir.send(rows)["state"] == "done" and fir.warnings() == {}

    def test_a_row_is_corrected_while_a_question_waits(self, fir, rows):
        rows = rows.edit(2, name="Nia Quist")
        fir.send(rows.edit(3, id=""))
        assert fir.warnings() == {"source": "held", "skipped": 1}
        fir.send(rows)
        assert fir.warnings() == {"source": "held"}

    def test_both_warnings_are_announced_and_ended(self, fir, rows):
        def await_kinds(event_type):
            wait_until(lambda: {"source", "skipped"} <= {
                one["data"]["warning"]["kind"] for one in events(fir.root, type=event_type)[0]})

        fir.send(rows.edit(2, name="Nia Quist").edit(3, id=""))
        await_kinds("directory.warning")
        fir.send(rows)
        await_kinds("directory.warning_ended")
