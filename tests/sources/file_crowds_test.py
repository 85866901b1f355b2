"""A cut or filtered file removes no crowd, and a preview shows what its steps do not."""
import pytest

from file_customer import keys, listed
from file_rows import ALL_HEADERS, UTC_OFFSET, Staff, csv_of, day, person, staff
from file_unattended_test import holds
from vendor import ask, fitting

WEEK = 7 * 86400


def with_departments(rows):
    return csv_of(rows, list(ALL_HEADERS))


def last_rows(fir):
    """Returns the external IDs of the two users that the source has stored."""
    stored = ask(200, "GET", fir.root + "/source/last-days")["last_rows"]
    return sorted(key for key, user in fir.users().items() if int(user.id) in stored)


class TestLastRows:
    @pytest.fixture
    def rows(self, fir):
        """The newest person stands first, so that a cut loses only older ones."""
        fir.confirm(rows := staff(40))
        assert fir.send(rows := Staff((person(99), *rows)))["state"] == "done"
        return rows

    def test_a_file_that_is_cut_at_a_line_end_removes_nobody(self, fir, rows):
        holds(fir, Staff(rows[:-3]).without(5), 5, 38, 39, 40, doubts=["cut"])
        assert last_rows(fir) == keys(39, 40)
        assert fir.send(rows)["state"] == "done" and fir.warnings() == {}

    @pytest.mark.parametrize("gone", [(38, 39), (38, 40)])
    def test_one_of_the_last_two_may_leave(self, fir, rows, gone):
        assert listed(fir.send(rows.without(*gone))) == {"leave": keys(*gone)}

    def test_one_of_the_two_must_still_have_access(self, fir, rows):
        fir.d.patch(fir.user(40).id, ("replace", "active", False))
        holds(fir, rows[:-2], 39, doubts=["cut"])
        fir.d.patch(fir.user(39).id, ("replace", "active", False))
        assert listed(fir.send(rows[:-3])) == {"leave": ["38"]}

    def test_leavers_at_the_end_do_not_hide_a_cut(self, fir, rows):
        fir.send(rows := rows.edit(39, 40, status="Terminated").plus(person(1, title="Clerk")))
        holds(fir, rows[:-5], 37, 38, doubts=["cut"])

    def test_a_confirmation_says_where_the_file_ends_now(self, fir, rows):
        answer = fir.confirm(rows[:-2])
        assert (answer["doubts"], listed(answer)) == (["cut"], {"leave": keys(39, 40)})
        assert last_rows(fir) == keys(37, 38)


class TestTeams:
    def test_a_missing_department_is_held_and_another_leaver_goes(self, fir):
        rows = staff(50, department="Shop").edit(1, 2, 3, department="Warehouse")
        fir.confirm(with_departments(rows))
        answer = fir.send(with_departments(rows.without(1, 2, 3, 9)))
        assert listed(answer) == {"held": keys(1, 2, 3), "leave": ["9"]}
        assert answer["doubts"] == ["team"] and fir.warnings() == {"source": "held"}
        assert fir.send(with_departments(rows.without(9)))["state"] == "done"

    def test_a_missing_group_keeps_its_members_and_their_other_groups(self, fir):
        rows = staff(50, groups="Shop").edit(2, 3, groups="Shop|Night").edit(1, groups="Night|Keys")
        fir.confirm(rows)
        holds(fir, rows.without(1, 2, 3), 1, 2, 3, doubts=["team"])

    @pytest.mark.parametrize("field", ["department", "groups"])
    def test_a_team_has_three_members_and_all_are_missing(self, fir, field):
        rows = staff(60, **{field: "Shop"}).edit(1, 2, **{field: "Pair"})
        fir.confirm(with_departments(rows := rows.edit(3, 4, 5, 6, **{field: "Four"})))
        answer = fir.send(with_departments(rows.without(1, 2, 3, 4, 5)))
        assert (answer["state"], listed(answer)["leave"]) == ("done", keys(1, 2, 3, 4, 5))

    def test_a_leaver_is_no_member(self, fir):
        rows = staff(50, department="Shop").edit(1, 2, 3, 4, department="Warehouse")
        fir.confirm(with_departments(rows))
        fir.send(with_departments(rows := rows.edit(4, status="Terminated")))
        holds(fir, with_departments(rows.without(1, 2, 3)), 1, 2, 3, doubts=["team"])


class TestLimit:
    @pytest.mark.parametrize("settings, limit", [({}, 7), ({"every": WEEK}, 8)])
    def test_it_grows_with_the_people_and_the_interval(self, fir, settings, limit):
        fir.confirm(rows := staff(100), **settings)
        gone = range(1, limit + 2)
        holds(fir, rows.without(*gone), *gone, doubts=["many_missing"])
        fir.send(rows)
        assert listed(fir.send(rows.without(*gone[1:]))) == {"leave": keys(*gone[1:])}


class TestWithoutAccess:
    ROWS = staff(6).edit(2, status="Terminated").edit(3, start=day(5)).edit(4, end=day(-2)) \
        .edit(5, status="Terminated", end=day(9))

    def test_each_row_has_its_reason_and_disputed_ones_come_first(self, fir):
        for answer in fir.preview(self.ROWS), fir.confirm(self.ROWS), fir.send(self.ROWS):
            items = fitting("FileResult", answer)["without_access"]
            assert [(one["externalId"], one["reason"], one["disagrees"]) for one in items] == [
                ("4", "last_day", True), ("5", "status", True), ("2", "status", False),
                ("3", "start", False)]
            assert answer["without_access_count"] == 4 and "without_access" not in answer["counts"]
            assert (items[0]["name"], items[0]["email"]) == ("Person No4", "p4@fir.example")
            assert day(-2).isoformat() in items[0]["detail"]
            assert day(5).isoformat() in items[3]["detail"]

    def test_a_row_is_in_only_one_list(self, fir):
        fir.begin(6)
        rows = self.ROWS.plus(person(7, start=day(1), status="Furloughed"))
        answer = fir.send(rows)
        assert listed(answer) == {"leave": keys(2, 4, 5), "refused": ["7"]}
        assert answer["without_access"] == []
        assert [one["externalId"] for one in fir.send(rows)["without_access"]] == ["4", "5", "2"]

    def test_a_disputed_row_is_not_lost_among_many_leavers(self, fir):
        answer = fir.preview(staff(1200, status="Terminated").plus(person(0, end=day(-1))))
        assert (answer["without_access_count"], len(answer["without_access"])) == (1201, 1000)
        assert answer["without_access"][0]["externalId"] == "0"

    def test_only_a_preview_names_the_coming_last_days(self, fir):
        rows = staff(3).edit(1, end=day(9)).edit(3, end=day(0))
        coming = fitting("FileResult", fir.preview(rows))["last_days"]
        assert [(one["externalId"], one["detail"]) for one in coming] == [
            ("3", day(0).isoformat()), ("1", day(9).isoformat())]
        assert "last_days" not in fir.confirm(rows) | fir.send(rows)

    def test_a_last_day_is_a_part_of_the_plan(self, fir):
        plan = fir.preview(rows := staff(3))["plan"]
        file = rows.edit(2, end=day(0))
        refusal = fir.ask(409, "file", file, confirm=plan, utc_offset=UTC_OFFSET)
        assert refusal["reason"] == "other_plan"


class TestLostGroups:
    @staticmethod
    def losses(fir, answer):
        names = {one["id"]: one["displayName"] for one in fir.resources("Groups")}
        return {"|".join(sorted(names[group] for group in one["groups"])): one["people"]
                for one in fitting("FileResult", answer)["group_losses"]}

    def test_emptied_cells_are_doubted_and_each_person_counts_once(self, fir):
        fir.confirm(rows := staff(9, groups="Shop").edit(1, 4, 9, groups="Shop|Admins"))
        file = rows.edit(*range(1, 10), groups="").edit(9, status="Terminated")
        answer = fir.preview(file)
        assert answer["doubts"] == ["groups"] == fir.send(file)["doubts"]
        assert self.losses(fir, answer) == {"Admins|Shop": 2, "Shop": 6}

    def test_many_memberships_are_doubted_beside_many_missing_people(self, fir):
        rows = fir.begin(20, groups="Shop|Admins")
        answer = fir.preview(rows.edit(*range(4, 20), groups="Shop").without(1, 2, 3))
        assert answer["doubts"] == ["many_missing", "groups"]
        assert self.losses(fir, answer) == {"Admins": 16}

    def test_a_few_losses_are_counted_without_a_doubt(self, fir):
        answer = fir.preview(fir.begin(5, groups="Shop|Admins").edit(2, groups="Shop"))
        assert (answer["doubts"], self.losses(fir, answer)) == ([], {"Admins": 1})

    def test_losses_beyond_the_list_are_still_counted(self, fir):
        rows = [person(number, groups="|".join(f"G{bit}" for bit in range(11) if number >> bit & 1))
                for number in range(1, 1051)]
        fir.ask(200, "file", rows, confirm=fir.preview(rows)["plan"], utc_offset=UTC_OFFSET)
        losses = fir.preview(staff(1050))["group_losses"]
        assert (len(losses), losses[-1]["groups"]) == (1000, [])
        assert sum(one["people"] for one in losses) == 1050


class TestReasons:
    def test_a_held_return_names_the_two_dates_that_were_compared(self, fir):
        rows = fir.begin(3)
        fir.send(rows.edit(2, end=day(-9)))
        held, = fir.send(rows.edit(2, start=day(-1)))["lists"]["held"]
        assert f"{day(-1)}, is not after {day(0)}" in held["detail"]
        held, = fir.send(rows.edit(2, start=""))["lists"]["held"]
        assert "no start date" in held["detail"]

    def test_a_question_says_that_the_file_ends_the_earlier_holder(self, fir):
        rows = fir.begin(3)
        heir = person(2, name="Nia Quist", email="nia@fir.example", start=day(-1))
        for file, ends, starts_later in [
                (rows.edit(2, status="Terminated").plus(heir), True, False),
                (rows.without(2).plus(heir.but(start=day(1))), False, True)]:
            question, = fitting("FileResult", fir.preview(file))["lists"]["questions"]
            assert (question["user"]["ends"], question["starts_later"]) == (ends, starts_later)

    def test_a_change_names_its_fields(self, fir):
        change, = fir.preview(fir.begin(2).edit(2, title="Buyer"))["lists"]["change"]
        assert change["fields"] == ["title"]
