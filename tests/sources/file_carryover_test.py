"""Which last days a run stores, who may return after one, and what an approval leaves waiting."""
from datetime import UTC, datetime, time, timedelta

import pytest

from file_customer import FileCustomer, keys, listed
from file_rows import UTC_OFFSET, Staff, csv_of, day, person, staff
from scim import events
from timeline import on_timeline
from vendor import ask
from waiting import wait_until

pytestmark = pytest.mark.cluster(ROLLCALL_WORKERS=1, ROLLCALL_FILE_READERS=4)

TOMORROW = timedelta(1)
STRANGER = {"name": "Nia Quist", "email": "nia@fir.example"}


def end_of(after_today):
    """Returns the Unix time at which this day ends for the customer."""
    return int(datetime.combine(day(after_today + 1), time(), UTC).timestamp()) - 60 * UTC_OFFSET


def stored(fir):
    return ask(200, "GET", fir.root + "/source/last-days")


def last_days(fir):
    key_of = {int(user.id): key for key, user in fir.users().items()}
    return {key_of[user]: end for user, end in stored(fir)["last_days"]}


def waiting(fir):
    """Returns the external IDs in each list of the stored hold that is not empty."""
    key_of = {user.id: key for key, user in fir.users().items()}
    held = ask(200, "GET", fir.root + "/source/held")
    return {kind: sorted(key_of[one["id"]] for one in held[kind])
            for kind in ("users", "returns", "questions", "transfers") if held.get(kind)}


class TestStoredDays:
    @pytest.fixture
    def rows(self, fir):
        fir.confirm(rows := staff(9).edit(2, end=day(5)))
        assert last_days(fir) == {"2": end_of(5)}
        return rows

    def test_a_held_return_gets_its_day(self, fir, rows):
        fir.send(rows.edit(3, status="Terminated"))
        fir.send(rows.edit(3, status="Resigned", end=day(7)))
        assert waiting(fir) == {"returns": ["3"]}
        ask(200, "PATCH", f"{fir.root}/users/{fir.user(3).id}", {"active": True})
        assert last_days(fir) == {"2": end_of(5), "3": end_of(7)}

    def test_each_file_replaces_them(self, fir, rows):
        fir.send(rows.edit(2, end="").edit(3, end=day(0)).plus(person(10, end=day(7))))
        assert last_days(fir) == {"3": end_of(0), "10": end_of(7)}

    def test_a_held_removal_keeps_its_day_and_a_removal_drops_it(self, fir, rows):
        assert fir.send(rows.without(1, 2, 3))["state"] == "held"
        assert last_days(fir) == {"2": end_of(5)}
        fir.confirm(rows.without(1, 2, 3))
        assert last_days(fir) == {}

    @pytest.mark.parametrize("change, expected", [
        ({"end": "soon"}, {}),
        ({"id": "", "end": day(8)}, {"2": end_of(5)}),
        ({"status": "Furloughed", "end": day(8)}, {"2": end_of(8)}),
        ({"name": "Nia Quist", "end": day(8)}, {"2": end_of(8)}),
        ({"name": "Nia Quist", "end": ""}, {}),
        (STRANGER | {"end": day(8)}, {"2": end_of(5)}),
    ])
    def test_a_row_that_is_not_applied(self, fir, rows, change, expected):
        assert fir.send(rows.edit(2, **change))["state"] in ("partial", "held")
        assert last_days(fir) == expected

    @pytest.mark.parametrize("second, expected", [
        ({"start": day(6)}, {}), ({"end": ""}, {}), ({"end": day(8)}, {"2": end_of(8)})])
    def test_a_second_row_of_the_person(self, fir, rows, second, expected):
        fir.send(rows.plus(person(2, **second)))
        assert last_days(fir) == expected

    def test_a_run_whose_additions_wait_still_stores_them(self, fir):
        """The new group would hide that the only group is missing, so nothing is written."""
        rows = fir.begin(3, groups="Shop").edit(1, 2, 3, groups="Office").edit(2, end=day(5))
        before = stored(fir)["last_rows"]
        with fir.unchanged():
            assert fir.send(rows.plus(person(4, end=day(6))))["state"] == "held"
        assert last_days(fir) == {"2": end_of(5)} and stored(fir)["last_rows"] == before != []

    def test_the_earliest_2000_are_stored(self, fir):
        rows = Staff(person(number, end=day(3000 - number)) for number in range(1, 2003))
        query = {"confirm": fir.preview(rows)["plan"], "utc_offset": UTC_OFFSET}
        wait_until(lambda: fir.upload("file", rows, **query).status != 429)
        wait_until(lambda: stored(fir)["until"], "the end of the first run")
        for file in rows, rows[500:]:
            wait_until(lambda: fir.upload("file", file).status == 200)
            now = stored(fir)
            assert [end for _, end in now["last_days"]] == list(map(end_of, range(998, 2998)))
            assert now["until"] == end_of(2998)


def lapse(count, *ids):
    """These people's last day is today. The caller yields TOMORROW, and calls the result."""
    fir = FileCustomer()
    fir.confirm((rows := staff(count, groups="Shop")).edit(*ids, end=day(0)))

    def await_lapse():
        wait_until(lambda: len(stored(fir)["lapsed"]) == len(ids), "the last days")
        return fir, rows

    return await_lapse


@on_timeline
def test_the_next_file_brings_back_a_person_whose_contract_was_extended(_):
    later = lapse(5, 2)
    yield TOMORROW
    fir, rows = later()
    answer = fir.send(rows)
    assert (answer["state"], answer["doubts"], listed(answer)["return"]) == ("done", [], ["2"])
    assert fir.user(2).active and fir.user(2).groups == {"Shop"} and stored(fir)["lapsed"] == []


@on_timeline
def test_one_customers_last_days_do_not_keep_anothers_waiting(_):
    """Each has more due users than one pass of the leader deactivates."""
    customers = [lapse(100, *range(1, 91)) for _ in range(2)]
    yield TOMORROW
    times = [[one["timestamp"] for one in events(later()[0].root, type="user.deactivated")[0]]
             for later in customers]
    assert max(map(min, times)) < min(map(max, times))


@on_timeline
def test_only_the_next_file_may_do_that(_):
    later = lapse(9, 2, 3)
    yield TOMORROW
    fir, rows = later()
    assert fir.send(rows.edit(2, end=day(0)).without(3))["state"] == "done"
    assert listed(fir.send(rows)) == {"held": keys(2, 3)}


@on_timeline
def test_a_file_that_says_nothing_certain_leaves_that_chance(_):
    later = lapse(9, 2)
    yield TOMORROW
    fir, rows = later()
    fir.send("", 422)
    for file in (csv_of(rows.without(2))[:-1], rows.without(2, 8, 9), rows.edit(2, id=""),
                 rows.edit(2, status="Furloughed"), rows.edit(2, **STRANGER),
                 csv_of(rows).replace(b"\n2,", b"\nA,B,2,")):
        assert fir.send(file)["state"] in ("held", "partial") and not fir.user(2).active
    assert listed(fir.send(rows))["return"] == ["2"]


@on_timeline
def test_an_id_that_passes_to_another_person_ends_that_chance(_):
    later = lapse(5, 2)
    yield TOMORROW
    fir, rows = later()
    assert listed(fir.confirm(rows.edit(2, **STRANGER), other="2"))["join"] == ["2~2"]
    assert stored(fir)["lapsed"] == []


@on_timeline
def test_many_returns_need_later_last_days(_):
    later = lapse(12, 1, 2, 3, 4)
    yield TOMORROW
    fir, rows = later()
    answer = fir.send(rows.edit(4, end=day(30)))
    assert (listed(answer)["held"], listed(answer)["return"]) == (keys(1, 2, 3), ["4"])
    assert answer["doubts"] == ["old"] and last_days(fir) == {"4": end_of(30)}


@on_timeline
def test_another_person_who_starts_later_is_asked_about_once(_):
    fir = FileCustomer()
    rows = fir.begin(3).edit(2, start=day(1), **STRANGER)
    assert listed(fir.confirm(rows, other="2")) == {"leave": ["2"]}
    fir.confirm(rows)
    yield TOMORROW
    assert listed(fir.send(rows.edit(2, name="Ola Third"))) == {"questions": ["2"]}
    assert listed(fir.send(rows)) == {"join": ["2~2"]} and fir.warnings() == {}


class TestApproval:
    @staticmethod
    def approve(fir):
        ask(202, "POST", fir.root + "/source/run", {"approve": fir.source()["held"]["id"]})
        wait_until(lambda: "users" not in waiting(fir), "the approved removals")

    def test_the_hold_names_everybody_who_waits(self, fir):
        fir.send(rows := fir.begin(12).edit(6, 7, status="Terminated"))
        fir.send(rows.without(1, 2, 3).edit(4, **STRANGER).edit(6, 7, status="Active")
                 .edit(7, id="A7").edit(5, end=day(-1)).plus(person(5, start=day(9))))
        others = {"returns": ["6"], "questions": keys(4, 7), "transfers": ["5"]}
        assert waiting(fir) == {"users": keys(1, 2, 3)} | others
        self.approve(fir)
        assert waiting(fir) == others and fir.warnings() == {"source": "held"}
        assert fir.active() == keys(4, 5, *range(8, 13))

    def test_the_next_file_deletes_the_emptied_groups(self, fir):
        rows = Staff(person(number, groups=f"Team {number}") for number in range(1, 21))
        fir.confirm(rows)
        fir.send(file := rows[12:])
        self.approve(fir)
        assert fir.warnings() == {}
        answer = fir.send(file)
        assert (answer["state"], answer["counts"]["groups_delete"]) == ("done", 12)

    def test_the_membership_of_somebody_who_stays_keeps_the_hold(self, fir):
        rows = fir.begin(8, groups="Shop|Admins")
        fir.send(rows.without(1, 2, 3).edit(4, 5, 6, 7, 8, groups="Shop"))
        self.approve(fir)
        assert fir.warnings() == {"source": "held"} and "Admins" in fir.user(4).groups
