"""Who is who in a file. HR systems reuse numbers, and nobody may get another person's user."""
import pytest

from file_customer import keys, listed
from file_rows import Staff, day, person, staff
from vendor import account, ask, bearer

NEW_EMAIL = "new@fir.example"


def newcomer(number):
    """Returns the row of another person, who has been given a used number."""
    return person(number, name="Nia Quist", email="nia@fir.example")


class TestSamePerson:
    @pytest.mark.parametrize("name", ["JÖRG BRANDT", "Jorg Brandt", " Jörg   Brandt "])
    def test_case_accents_and_blanks_make_no_other_name(self, fir, name):
        fir.confirm(rows := staff(3).edit(2, name="Jörg Brandt"))
        answer = fir.send(rows.edit(2, name=name, title="Baker"))
        assert (answer["state"], listed(answer)) == ("done", {"change": ["2"]})

    def test_the_case_of_an_email_makes_no_other_email(self, fir):
        rows = fir.begin(3)
        fir.send(rows.edit(2, status="Terminated"))
        assert listed(fir.preview(rows.edit(2, email="P2@Fir.example")))["return"] == ["2"]

    def test_an_active_user_gets_a_new_email(self, fir):
        rows = fir.begin(3)
        before = fir.user(2)
        assert listed(fir.send(rows.edit(2, email=NEW_EMAIL))) == {"change": ["2"]}
        assert fir.user(2) == before._replace(email=NEW_EMAIL)
        assert fir.resource(2)["userName"] == NEW_EMAIL

    def test_an_active_user_gets_the_email_of_an_inactive_one(self, fir):
        rows = fir.begin(3).edit(3, status="Terminated")
        fir.send(rows)
        assert listed(fir.send(rows.edit(2, email="p3@fir.example"))) == {"change": ["2"]}
        assert fir.active() == keys(1, 2)

    def test_a_new_name_is_a_question_even_with_the_same_email(self, fir):
        rows = fir.begin(3)
        with fir.unchanged():
            assert listed(fir.send(rows.edit(2, name="Person No2-Ito"))) == {"questions": ["2"]}

    def test_the_email_of_another_active_user_is_a_question(self, fir):
        """Two people have one name, and the file mixes up their numbers."""
        fir.confirm(rows := staff(5).edit(1, 2, name="Kim Lee"))
        swapped = rows.edit(1, email="p2@fir.example").edit(2, email="p1@fir.example")
        with fir.unchanged():
            assert listed(fir.send(swapped)) == {"questions": keys(1, 2)}

    def test_the_email_of_a_missing_user_is_a_question(self, fir):
        file = fir.begin(5).without(1).edit(2, email="p1@fir.example")
        assert listed(fir.send(file)) == {"questions": ["2"], "held": ["1"]}

    def test_a_users_own_login_may_become_the_email(self, fir):
        header = "Employee ID,Name,Login,Email\n"
        fir.confirm(header + "1,Ann Ames,ann@fir.example,a@fir.example\n")
        answer = fir.send(header + "1,Ann Ames,ann@fir.example,ann@fir.example\n")
        assert listed(answer) == {"change": ["1"]}

    def test_a_new_email_that_another_row_has_too_is_a_question(self, fir):
        rows = fir.begin(5)
        with fir.unchanged():
            assert listed(fir.send(rows.edit(1, 2, email=NEW_EMAIL))) == {"questions": keys(1, 2)}

    def test_a_lost_email_is_a_question(self, fir):
        rows = fir.begin(3)
        with fir.unchanged():
            assert listed(fir.send(rows.edit(2, email=""))) == {"questions": ["2"]}

    def test_the_email_of_an_active_placeholder_is_a_question(self, fir):
        rows = fir.begin(3)
        account(fir.d, NEW_EMAIL)
        with fir.unchanged():
            assert listed(fir.send(rows.edit(2, email=NEW_EMAIL))) == {"questions": ["2"]}

    def test_an_inactive_user_with_a_new_email_is_a_question(self, fir):
        rows = fir.begin(3)
        fir.send(rows.edit(2, status="Terminated"))
        with fir.unchanged():
            assert listed(fir.confirm(rows.edit(2, email=NEW_EMAIL))) == {"questions": ["2"]}

    def test_without_names_a_new_email_is_a_question(self, fir):
        fir.confirm("Employee ID,Email\n1,a@fir.example\n2,b@fir.example\n")
        with fir.unchanged():
            answer = fir.send("Employee ID,Email\n1,a@fir.example\n2,c@fir.example\n")
        assert listed(answer) == {"questions": ["2"]}


class TestQuestions:
    def test_a_user_stays_as_it_is_while_others_change(self, fir):
        rows = fir.begin(4, groups="Shop")
        before = fir.user(2)
        file = rows.without(2).edit(3, status="Terminated").plus(newcomer(2).but(groups="Office"))
        for answer in fir.send(file), fir.confirm(file):
            assert (answer["state"], listed(answer)["questions"]) == ("held", ["2"])
            assert fir.user(2) == before and fir.active() == keys(1, 2, 4)

    def test_the_preview_shows_both_people(self, fir):
        rows = fir.begin(3)
        fir.send(rows.edit(2, status="Terminated"))
        question, = fir.preview(rows.without(2).plus(newcomer(2)))["lists"]["questions"]
        assert (question["name"], question["email"]) == ("Nia Quist", "nia@fir.example")
        assert question["user"] == {"name": "Person No2", "email": "p2@fir.example",
                                    "active": False, "ends": False}

    def test_same_renames_and_reactivates(self, fir):
        rows = fir.begin(3)
        before = fir.user(2)
        fir.send(rows.edit(2, status="Terminated"))
        answer = fir.confirm(rows.without(2).plus(newcomer(2)), same="2")
        assert listed(answer) == {"change": ["2"], "return": ["2"]}
        assert fir.user(2) == before._replace(name="Nia Quist", email="nia@fir.example")

    def test_other_gives_each_new_person_a_new_user(self, fir):
        rows = fir.begin(3, groups="Shop").without(2)
        first = fir.user(2)
        answer = fir.confirm(rows.plus(newcomer(2)), other="2")
        assert listed(answer) == {"join": ["2~2"], "leave": ["2"], "members_remove": ["2"]}
        assert fir.user(2) == first._replace(active=False, groups=set())

        third = rows.plus(person(2, name="Omar Reyes", email="omar@fir.example"))
        question, = fir.send(third)["lists"]["questions"]
        assert question["user"]["name"] == "Nia Quist"
        fir.confirm(third, other=question["externalId"])
        assert fir.active() == keys(1, "2~3", 3)
        assert len({user.id for user in fir.users().values()}) == 5

    def test_an_id_stands_for_its_last_user(self, fir):
        old = fir.begin(3)
        fir.confirm(rows := old.without(2).plus(newcomer(2)), other="2")
        with fir.unchanged():
            assert fir.send(rows)["state"] == "done"
            assert listed(fir.send(old)) == {"questions": ["2~2"]}
        assert listed(fir.send(rows.edit(2, status="Terminated"))) == {"leave": ["2~2"]}

    def test_a_file_cannot_name_a_later_user_of_an_id(self, fir):
        rows = fir.begin(3).without(2).plus(newcomer(2))
        fir.confirm(rows, other="2")
        with fir.unchanged():
            answer = fir.send(rows.plus(person("2~2", status="Terminated"), person("3~2")))
        assert (answer["state"], answer["rows_without_id"]) == ("partial", 2)

    def test_an_answer_is_not_stored(self, fir):
        rows = fir.begin(3)
        fir.confirm(rows.edit(2, name="Nia Quist"), same="2")
        with fir.unchanged():
            assert listed(fir.send(rows.edit(2, name="Omar Reyes"))) == {"questions": ["2"]}

    def test_an_answer_without_a_question_does_nothing(self, fir):
        rows = fir.begin(3)
        with fir.unchanged():
            assert listed(fir.confirm(rows, other="2,9")) == {}

    def test_an_id_cannot_have_both_answers(self, fir):
        fir.preview(fir.begin(3).edit(2, name="Nia Quist"), 400, same="2", other="2")


def renumbered(rows, count):
    """Gives the first `count` rows unused ids."""
    return Staff(row.but(id=f"A{row.id}") if n < count else row for n, row in enumerate(rows))


def refuses_ids(customer, file):
    with customer.unchanged():
        assert customer.send(file, 409)["reason"] == "other_ids"
        assert customer.preview(file, 409)["reason"] == "other_ids"
        assert customer.ask(409, "file", file, confirm="0" * 32)["reason"] == "other_ids"


class TestOtherIds:
    def test_three_of_five_under_other_ids_refuse_the_file(self, fir):
        rows = fir.begin(5)
        refuses_ids(fir, renumbered(rows, 3).edit(5, status="Terminated"))
        assert fir.warnings() == {"source": "failing"}

    def test_shifted_ids_deactivate_nobody_by_the_status_of_another(self, fir):
        rows = fir.begin(6).edit(2, status="Terminated")
        refuses_ids(fir, [row.but(id=str(int(row.id) + 1)) for row in rows])

    def test_users_without_an_email_are_found_by_name(self, fir):
        refuses_ids(fir, renumbered(fir.begin(5, email=""), 3))

    def test_two_of_three_are_too_few(self, fir):
        assert listed(fir.send(renumbered(fir.begin(3), 2))) == {"held": keys(1, 2)}

    def test_half_is_too_few(self, fir):
        assert listed(fir.send(renumbered(fir.begin(6), 3))) == {"held": keys(1, 2, 3)}

    def test_inactive_users_do_not_make_the_half_larger(self, fir):
        rows = fir.begin(9).edit(6, 7, 8, 9, status="Terminated")
        fir.send(rows)
        refuses_ids(fir, renumbered(rows, 3))

    def test_inactive_rows_under_earlier_ids_do_not_count(self, fir):
        rows = fir.begin(4)
        earlier = [row.but(id=f"A{row.id}", status="Terminated") for row in rows]
        assert listed(fir.send(rows.without(1, 2, 3).plus(*earlier))) == {"held": keys(1, 2, 3)}

    def test_users_who_also_have_their_own_rows_do_not_count(self, fir):
        rows = fir.begin(4)
        answer = fir.send(rows.plus(*renumbered(rows, 4)))
        assert listed(answer) == {"refused": keys("A1", "A2", "A3", "A4")}

    def test_questions_count_only_in_an_unattended_file(self, fir):
        rows = fir.begin(5)
        others = [row.but(name=f"Other {row.name}", email="o" + row.email) for row in rows[:3]]
        file = rows.without(1, 2, 3).edit(5, status="Terminated").plus(*others)
        with fir.unchanged():
            assert fir.send(file, 409)["reason"] == "other_ids"
        assert listed(fir.preview(file)) == {"questions": keys(1, 2, 3), "leave": ["5"]}

    def test_external_ids_from_before_the_first_file_refuse_it(self, fir):
        fir.d.user("ann@fir.example", externalId="2", displayName="Ann Ames")
        with fir.unchanged():
            assert fir.preview(staff(3), 409)["reason"] == "other_ids"
            assert fir.ask(409, "file", staff(3), confirm="0" * 32)["reason"] == "other_ids"
        ask(200, "POST", fir.root + "/release-keys")
        fir.d.bearer = bearer(fir.d, "write")
        assert listed(fir.confirm(staff(3))) == {"join": keys(1, 2, 3)}

    @pytest.mark.parametrize("source", ["keep", "disconnect"])
    def test_a_release_keeps_the_users_and_forgets_the_settings(self, fir, source):
        rows = fir.begin(4, groups="Shop")
        before = fir.users()
        refuses_ids(fir, file := renumbered(rows, 4))
        ask(200, "POST", fir.root + "/release-keys", {"source": source})
        fir.d.bearer = bearer(fir.d, "write")
        with fir.unchanged():
            assert fir.send(file, 409)["reason"] == "first_file"
        fir.confirm(file)
        assert fir.users() == {f"A{key}": user for key, user in before.items()}
        assert fir.send(file)["state"] == "done" and fir.warnings() == {}

    def test_a_new_id_for_a_known_email_inherits_nothing(self, fir):
        rows = fir.begin(3)
        before = fir.user(1)
        file = renumbered(rows, 1).edit("A1", start=day(0))
        leaver, = fir.preview(file)["lists"]["leave"]
        assert "membership" in leaver["detail"]
        fir.confirm(file)
        assert fir.active() == keys("A1", 2, 3) and fir.user("A1").id != before.id
