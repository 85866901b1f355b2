"""What files do as days pass. The cluster's clock moves at each `yield`."""
from datetime import timedelta

import pytest

from file_customer import FileCustomer, keys, listed
from file_rows import UTC_OFFSET, day, person, staff
from timeline import on_timeline

pytestmark = pytest.mark.cluster(ROLLCALL_WORKERS=1, ROLLCALL_FILE_READERS=4)

TOMORROW, IN_THREE_DAYS = timedelta(1), timedelta(3)


def with_a_leaver(**settings):
    """Person 2 leaves today."""
    fir = FileCustomer()
    fir.confirm(rows := staff(3, groups="Shop"), **settings)
    fir.send(rows.edit(2, status="Terminated"))
    return fir, rows


@on_timeline
def test_a_rehire_returns_unattended_with_the_same_user(_):
    fir, rows = with_a_leaver()
    before = fir.user(2)
    yield TOMORROW
    answer = fir.send(rows.edit(2, start=day(1), groups="Office"))
    assert (answer["state"], answer["doubts"], listed(answer)["return"]) == ("done", [], ["2"])
    assert fir.user(2) == before._replace(active=True, groups={"Office"})


@on_timeline
def test_a_start_before_the_last_change_stays_held(_):
    fir, rows = with_a_leaver()
    yield IN_THREE_DAYS
    for start in day(-1), day(0):
        assert listed(fir.send(rows.edit(2, start=start))) == {"held": ["2"]}


@on_timeline
def test_the_file_of_a_rehire_does_not_undo_a_second_leaving(_):
    fir, rows = with_a_leaver()
    yield TOMORROW
    fir.send(rehired := rows.edit(2, start=day(1)))
    yield IN_THREE_DAYS
    assert listed(fir.send(rehired.edit(2, end=day(2))))["leave"] == ["2"]
    assert listed(fir.send(rehired)) == {"held": ["2"]}


@on_timeline
def test_a_new_person_with_a_leavers_number_is_a_question(_):
    fir, rows = with_a_leaver()
    yield TOMORROW
    with fir.unchanged():
        for other in {"name": "Nia Quist"}, {"email": "namesake@fir.example"}:
            assert listed(fir.send(rows.edit(2, start=day(1), **other))) == {"questions": ["2"]}


@on_timeline
def test_the_day_of_the_last_change_is_the_customers(_):
    """Far from UTC, the person leaves on a day that is not the day in UTC."""
    offset = 840 if UTC_OFFSET < 0 else -720
    local = (12 * 60 - UTC_OFFSET + offset) // (24 * 60)
    fir, rows = with_a_leaver(utc_offset=offset)
    yield IN_THREE_DAYS
    assert listed(fir.send(rows.edit(2, start=day(local)))) == {"held": ["2"]}
    assert listed(fir.send(rows.edit(2, start=day(local + 1))))["return"] == ["2"]


@on_timeline
def test_a_start_takes_effect_when_a_file_arrives(_):
    fir = FileCustomer()
    fir.confirm(rows := staff(3).plus(person(4, start=day(1))))
    yield TOMORROW
    assert fir.active() == keys(1, 2, 3)
    assert listed(fir.send(rows)) == {"join": ["4"]}


@on_timeline
def test_a_held_transfer_ends_when_the_new_job_begins(_):
    fir = FileCustomer()
    rows = fir.begin(3).edit(2, end=day(-1)).plus(person(2, start=day(1), title="Buyer"))
    assert listed(fir.send(rows)) == {"held": ["2"]}
    yield TOMORROW
    assert listed(fir.send(rows)) == {"change": ["2"]} and fir.warnings() == {}
