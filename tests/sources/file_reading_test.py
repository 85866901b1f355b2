"""What the rows of a file say: columns, ids, dates, statuses, groups and managers."""
from datetime import date

import pytest

from file_customer import keys, listed
from file_rows import HEADERS, TODAY, UTC_OFFSET, csv_of, day, person, staff
from scim import ENTERPRISE
from vendor import account, ask, configure

pytestmark = pytest.mark.cluster(ROLLCALL_ATTRIBUTES="manager,employeeNumber")


def verdict(customer, *rows, **query):
    """Returns the list in which a preview puts the active user 1, if these are its rows."""
    lists = listed(customer.preview([*rows, person(2)], **query))
    return [kind for kind, ids in lists.items() if "1" in ids]


def unreadable(customer, file, **query):
    """Returns the setting that the refusal suggests."""
    answer = customer.preview(file, 422, **query)
    assert answer["reason"] == "unreadable" and "--" not in answer["detail"]
    return answer["setting"]


# --- Columns ---

def test_the_usual_names_of_hr_columns_are_recognised(fir):
    fields = {"Associate ID": "externalId", "Payroll First Name": "given",
              "Payroll Last Name": "family", "Work E-mail": "email", "Position Status": "active",
              "Hire Date": "start", "Rehire Date": "start", "Termination Date": "end",
              "Home Department Description": "department", "Reports To Associate ID": "manager"}
    answer = fir.confirm(",".join(fields) + ",Annual Salary\n"
                         'G3A1,Quinn,Ibe,quinn@fir.example,A,03/15/2018,,,"Sales, North",,"81,0"\n')
    assert {one["name"]: one["fields"] for one in answer["columns"]} == {
        name: [field] for name, field in fields.items()} | {"Annual Salary": []}
    user = fir.resource("G3A1")
    assert (user["displayName"], user[ENTERPRISE]["department"]) == ("Quinn Ibe", "Sales, North")


@pytest.mark.parametrize("fields", [
    {"Employee ID": "externalId", "Legal Name - First Name": "given",
     "Legal Name - Last Name": "family", "Email - Primary Work": "email", "Hire Date": "start",
     "Contract ends": "end", "Date of Leaving": "end"},
    {"Personalnummer": "externalId", "Vorname": "given", "Nachname": "family", "E-Mail": "email",
     "Anstellungsdatum": "start", "Vertragsende": "end", "Letzter Arbeitstag": "end"}])
def test_other_names_of_hr_columns_are_recognised(fir, fields):
    answer = fir.preview(",".join(fields) + "\n1,Quinn,Ibe,q@fir.example,2018-03-15,2020-01-31,\n")
    assert {one["name"]: one["fields"] for one in answer["columns"]} == {
        name: [field] for name, field in fields.items()}
    assert listed(answer) == {}


def test_two_columns_for_one_field_ask_for_a_choice(fir):
    file = "ID,Name,Email,Mail\n1,Quinn Ibe,quinn@fir.example,quinn@home.example\n"
    assert unreadable(fir, file) == "columns"
    assert listed(fir.preview(file, columns="email=Email,active=,end=")) == {"join": ["1"]}


@pytest.mark.parametrize("name", ["Title", "ID"])
def test_a_new_column_cannot_take_the_place_of_its_namesake(fir, name):
    header, row = "ID,Name,Email,Title\n", "1,Quinn Ibe,quinn@fir.example,Cook\n"
    fir.confirm(header + row)
    with fir.unchanged():
        assert f"called `{name}`" in fir.send(f"{name},{header}81000,{row}", 422)["detail"]
        same = "Cook" if name == "Title" else "1"
        assert fir.send(f"{name},{header}{same},{row}")["state"] == "done"


@pytest.mark.parametrize("field", ["title", "groups", "salary"])
def test_rows_between_two_stray_quotes_are_neither_stored_nor_missing(fir, field):
    rows = fir.begin(30).edit(3, **{field: "<a"}).edit(5, **{field: "b>"})
    with fir.unchanged():
        answer = fir.send(csv_of(rows).replace(b"<", b'"').replace(b">", b'"'))
    assert (answer["state"], answer["rows_without_id"], listed(answer)) == ("partial", 1, {})
    assert "check the quotes" in answer["notes"][0]


def test_a_cell_may_have_several_lines(fir):
    answer = fir.preview('ID,Name,Email,Groups,Address\n'
                         '1,Quinn Ibe,q@fir.example,"Shop\nOffice",\n'
                         '2,Rae Ibe,r@fir.example,,"1 Mill Lane\nFlat 2, Ely, Cambs, CB7, UK"\n',
                         columns="active=,end=")
    assert listed(answer)["join"] == ["1", "2"]


def test_a_file_that_a_spreadsheet_has_saved_again_changes_nothing(fir):
    rows = staff(3, groups="Büro|Shop", manager="1").edit(2, name="Jörg Brandt", end=day(40))
    fir.confirm([row.but(id="00" + row.id, manager="001") for row in rows])
    with fir.unchanged():
        for file in ("\ufeff".encode() + csv_of(rows, separator=";", dates="%d.%m.%Y"),
                     csv_of(rows, separator="\t", line_end="\r\n").decode().encode("utf-16"),
                     b"sep=;\r\n" + csv_of(rows, separator=";", line_end="\r\n"),
                     b"Staff list\n\n" + csv_of(rows),
                     csv_of(rows[::-1], list(HEADERS)[::-1])):
            assert fir.send(file)["state"] == "done"


def test_an_old_encoding_must_be_named_once(fir):
    file = ("Personalnummer;Vorname;Nachname;E-Mail;Eintrittsdatum;Austrittsdatum\r\n"
            "00031;Yvonne;Quäst;yvonne@fir.example;21.04.2016;\r\n").encode("cp1252")
    assert unreadable(fir, file) == "encoding"
    fir.confirm(file, encoding="windows-1252")
    assert fir.user(31).name == "Yvonne Quäst" and fir.send(file)["state"] == "done"


@pytest.mark.parametrize("lost", ["status", "end", "email", "groups", "id"])
def test_a_confirmed_column_must_stay(fir, lost):
    rows = fir.begin(3)
    with fir.unchanged():
        answer = fir.send(csv_of(rows, [field for field in HEADERS if field != lost]), 422)
    assert answer["reason"] == "unreadable" and HEADERS[lost] in answer["detail"]


def test_a_new_column_is_not_used(fir):
    fir.confirm("Employee ID,Name\n1,Ann Ames\n")
    with fir.unchanged():
        answer = fir.send("Groups,Employee ID,Email,Name\nAdmins,1,ann@fir.example,Ann Ames\n")
    assert answer["state"] == "done"


@pytest.mark.parametrize("column, cell", [("Status", "Terminated"), ("Blocked", "yes"),
                                          ("Termination Date", "2020-01-31")])
def test_a_new_column_that_seems_to_disable_people_refuses_the_file(fir, column, cell):
    fir.confirm("Employee ID,Name\n1,Ann Ames\n2,Bo Berg\n")
    with fir.unchanged():
        answer = fir.send(f"Employee ID,Name,{column}\n1,Ann Ames,\n2,Bo Berg,{cell}\n", 422)
    assert column in answer["detail"] and fir.warnings() == {"source": "failing"}


# --- Ids and user names ---

def test_the_email_is_the_id_only_by_choice(fir):
    file = "Name,Email\nAnn Ames,Ann@fir.example\n"
    assert unreadable(fir, file) == "columns"
    fir.confirm(file, columns="externalId=Email")
    assert fir.user("ann@fir.example").name == "Ann Ames"


def test_only_ids_of_digits_lose_their_zeros(fir):
    fir.confirm([person("007"), person("0A7"), person("000")])
    assert fir.active() == keys(7, "0A7", 0)


def test_the_user_name_is_the_login_or_the_email_or_the_id(fir):
    fir.confirm("Employee ID,Name,Login,Email\n"
                "1,Ann Ames,ann,ann@fir.example\n2,Bo Berg,,bo@fir.example\n3,Cy Cole,,\n")
    assert [fir.resource(key)["userName"] for key in "123"] == ["ann", "bo@fir.example", "3"]


# --- Dates ---

def serial(when):
    return str((when - date(1899, 12, 30)).days)


@pytest.mark.parametrize("form, order", [
    ("%Y-%m-%d", ""), ("%Y-%m-%dT00:00:00", ""), ("%Y/%m/%d", ""), ("%d.%m.%Y", ""),
    ("%d/%m/%Y", "dmy"), ("%-m/%-d/%Y", "mdy"), ("%d-%b-%Y", ""), ("%B %-d, %Y", ""), (serial, "")])
def test_a_person_leaves_after_the_last_day(fir, form, order):
    def end(when):
        return person(1, end=form(when) if callable(form) else when.strftime(form))

    fir.begin(2)
    query = {"dates": order} if order else {}
    assert verdict(fir, end(day(0)), **query) == []
    assert verdict(fir, end(day(-1)), **query) == ["leave"]


def test_today_is_the_customers(fir):
    """Of the two extreme offsets, one has another date than the usual offset of these tests."""
    fir.begin(2)
    if UTC_OFFSET < 0:
        assert verdict(fir, person(1, end=TODAY), utc_offset=840) == ["leave"]
    else:
        assert verdict(fir, person(1, end=day(-1)), utc_offset=-720) == []


@pytest.mark.parametrize("none", ["0000-00-00", "1900-01-01"])
def test_a_zero_date_is_no_date(fir, none):
    fir.begin(2)
    assert verdict(fir, person(1, start="", end=none)) == []


def test_the_order_of_day_and_month_must_be_known(fir):
    unclear, day_first, month_first = (person(n, start=text) for n, text in
                                       enumerate(["3/4/2021", "25/3/2021", "3/25/2021"], 1))
    assert unreadable(fir, [unclear]) == "dates"
    assert unreadable(fir, [day_first, month_first]) == "dates"
    assert unreadable(fir, [month_first], dates="dmy") == "dates"
    assert fir.confirm([unclear, day_first])["settings"]["dates"] == "dmy"
    assert fir.send([unclear, person(2)])["state"] == "done"
    with fir.unchanged():
        fir.send([unclear, month_first], 422)


# --- Statuses ---

@pytest.mark.parametrize("fields, expected", [
    *(({"status": word}, ["leave"]) for word in
      ["Terminated", "dismissed", "LAID OFF", "Inactive", "Terminated - Voluntary"]),
    *(({"status": word}, []) for word in ["On Leave", "Leave of Absence", "Full-Time", "A"]),
    *(({"status": word}, ["refused"]) for word in ["Furloughed", "Not terminated", "F", "L"]),
    ({"status": "Terminated", "start": "soon", "email": "no email"}, ["leave"]),
    ({"status": "Furloughed", "end": day(-1)}, ["leave"]),
    ({"end": day(-9), "start": day(0)}, []),
    ({"end": day(-9), "start": day(1)}, ["leave"]),
    ({"end": day(-9), "start": "soon"}, ["refused"]),
    ({"end": "2020-02-30"}, ["refused"]),
    ({"email": "no email"}, ["refused"])], ids=str)
def test_a_row_is_active_or_inactive_or_refused(fir, fields, expected):
    fir.begin(2)
    assert verdict(fir, person(1, **fields)) == expected


def test_t_is_terminated_only_beside_a_or_l(fir):
    rows = fir.begin(2)
    assert listed(fir.preview(rows.edit(1, status="T").edit(2, status="A"))) == {"leave": ["1"]}
    assert listed(fir.preview(rows.edit(1, status="T").edit(2, status="L"))) == {
        "leave": ["1"], "refused": ["2"]}
    assert listed(fir.preview(rows.edit(1, status="T"))) == {"refused": ["1"]}


def test_t_in_an_unused_column_of_other_codes_delays_no_leaver(fir):
    fir.begin(2)
    lines = csv_of([person(1, status="Terminated"), person(2)]).splitlines()
    file = b"%s,Contract Status\n%s,P\n%s,T\n" % tuple(lines)
    assert listed(fir.preview(file)) == {"leave": ["1"]}


def test_a_refused_row_changes_nothing(fir):
    rows = fir.begin(3, groups="Shop").plus(person(4))
    with fir.unchanged():
        answer = fir.send(rows.edit(2, 4, status="Furloughed", title="Buyer", groups="Admins"))
    assert (answer["state"], answer["unknown_statuses"]) == ("partial", ["Furloughed"])
    assert listed(answer) == {"refused": keys(2, 4)}


def test_explained_statuses_override_the_words_and_are_stored(fir):
    rows = fir.begin(4)
    fir.confirm(rows, statuses="L=active,X=inactive,Retired=active,On Leave=inactive")
    fir.send(rows.edit(1, status="L").edit(2, status="x").edit(3, status="Retired")
             .edit(4, status="On Leave"))
    assert fir.active() == keys(1, 3)


def test_either_of_two_status_columns_disables(fir):
    answer = fir.preview("Employee #,Name,Status,Employment Status\n1,Ann Ames,Active,Full-Time\n"
                         "2,Bo Berg,Active,Furloughed\n3,Cy Cole,Active,Terminated\n")
    assert listed(answer) == {"join": ["1"], "refused": ["2"]}


# --- Placeholders and later starts ---

def placeholder(customer, user):
    resource = customer.d.get(user)
    return resource.get("externalId"), resource["active"]


def test_an_inactive_row_creates_nobody_and_closes_its_placeholder(fir):
    old = account(fir.d, "p2@fir.example")
    answer = fir.confirm(staff(3).edit(2, 3, status="Terminated"))
    assert listed(answer) == {"join": ["1"], "leave": ["2"]}
    assert not fir.d.get(old)["active"] and len(fir.resources("Users")) == 2


@pytest.mark.parametrize("heir, key", [({}, "2"), ({"start": day(9)}, "2"),
                                       ({"status": "Furloughed"}, None)], ids=str)
def test_a_placeholder_stays_open_if_another_row_has_its_email(fir, heir, key):
    old = account(fir.d, "p2@fir.example")
    fir.confirm([person(1, email="p2@fir.example", status="Terminated"), person(2, **heir)])
    assert placeholder(fir, old) == (key, True)


def test_a_later_start_delays_a_creation_but_not_a_match(fir):
    old = account(fir.d, "p2@fir.example")
    answer = fir.confirm(staff(3).edit(2, 3, start=day(1), groups="Admins"))
    assert (listed(answer)["join"], listed(answer)["match"]) == (["1"], ["2"])
    assert placeholder(fir, old) == ("2", True) and fir.user(2).groups == set()


def test_a_later_start_leaves_a_user_active_and_in_its_groups(fir):
    rows = fir.begin(2, groups="Shop")
    with fir.unchanged():
        assert fir.send(rows.edit(1, start=day(1), groups="Admins"))["state"] == "done"


# --- Several rows with one id ---

@pytest.mark.parametrize("rows, expected", [
    ([{"status": "Terminated"}, {"start": day(-9)}], []),
    ([{}, {"status": "Terminated", "start": day(-9)}], ["leave"]),
    ([{}, {"status": "Terminated", "start": day(9)}], []),
    ([{}, {"start": day(9), "name": "Nia Quist", "title": "Buyer"}], []),
    ([{"status": "Terminated", "name": "Nia Quist"}, {"start": day(-9)}], []),
    ([{}, {"status": "Terminated"}], ["refused"]),
    ([{"name": "Nia Quist"}, {"start": day(-9)}], ["refused"]),
    ([{"status": "Furloughed"}, {"start": day(-9)}], ["refused"])], ids=str)
def test_the_row_with_the_latest_start_counts(fir, rows, expected):
    fir.begin(2)
    for ordered in rows, rows[::-1]:
        assert verdict(fir, *(person(1, **fields) for fields in ordered)) == expected


def test_active_rows_that_tie_join_their_groups(fir):
    fir.confirm([person(1, groups="Former"), person(1, groups="Shop", start=day(-9)),
                 person(1, groups="Office", start=day(-9)),
                 person(1, groups="Admins", start=day(9))])
    assert fir.user(1).groups == {"Shop", "Office"}


# --- Groups and managers ---

def test_commas_separate_groups_only_in_a_column_named_like_groups(fir):
    fir.confirm('Employee ID,Name,Groups,Site\n1,Ann Ames,"Shop, Admins","Bonn, North"\n',
                columns="groups=Groups,groups=Site")
    assert {one["externalId"]: one["displayName"] for one in fir.resources("Groups")} == {
        "file:shop": "Shop", "file:admins": "Admins", "file:bonn, north": "Bonn, North"}


def test_the_case_of_a_name_makes_no_other_group(fir):
    fir.confirm([person(1, groups="Büro"), person(2, groups="BÜRO")])
    group, = fir.resources("Groups")
    assert (group["externalId"], len(group["members"])) == ("file:büro", 2)


def managers(customer):
    key_of = {user.id: key for key, user in customer.users().items()}
    return {key_of[user["id"]]: key_of.get(user["manager"]["id"])
            for user in ask(200, "GET", customer.root + "/profiles")["users"] if user["manager"]}


def test_a_manager_is_found_by_id_or_email_and_never_by_name(fir):
    answer = fir.confirm([person(1, manager="005"), person(2, manager="P5@fir.example"),
                          person(3, manager="Person No5"), person(4, manager="9"), person(5)])
    assert managers(fir) == {"1": "5", "2": "5"} and answer["managers_not_found"] == 2


def test_a_managers_id_stands_for_its_last_user(fir):
    fir.confirm(rows := staff(3).edit(1, manager="3"))
    fir.confirm(rows.edit(3, name="Nia Quist", email="nia@fir.example"), other="3")
    assert managers(fir) == {"1": "3~2"}


def test_no_manager_is_written_unless_managers_are_named_by_external_id(fir):
    """By `id`, the employee number 1 would name the first user, who is another person."""
    configure(fir.d, manager_by="id")
    rows = [person(3), person(2, manager="1"), person(1)]
    assert any("manager" in note for note in fir.preview(rows)["notes"])
    fir.confirm(rows)
    assert "manager" not in fir.resource(2)[ENTERPRISE] and fir.source()["manager_by"] == "id"
    configure(fir.d, manager_by="externalId")
    assert listed(fir.send(rows)) == {"change": ["2"]} and managers(fir) == {"2": "1"}


def test_statuses_are_compared_in_any_width_and_normalisation_form(fir):
    rows = staff(3).edit(1, status="Ａｃｔｉｖｅ").edit(2, status="Congé").edit(3, status="CONGE\u0301")
    assert fir.preview(rows)["unknown_statuses"] == ["Congé"]
    assert listed(fir.preview(rows, statuses="congé=active")) == {"join": ["1", "2", "3"]}


def test_columns_with_unknown_names_and_commas_can_be_chosen(fir):
    file = '番号,"氏名 (姓, 名)",メール\n1,"山田, 花子",hanako@fir.example\nTotal,1,\n'
    refusal = fir.preview(file, 422)
    assert refusal["setting"] == "columns"
    number, name, email = (column["name"] for column in refusal["columns"])
    answer = fir.confirm(file, columns=f"externalId={number},name={name},email={email}")
    assert (answer["state"], answer["rows"], fir.user(1).name) == ("done", 1, "山田, 花子")


def test_an_empty_status_beside_active_ones_must_be_explained(fir):
    rows = staff(3).edit(2, status="")
    answer = fir.preview(rows)
    assert listed(answer) == {"join": ["1", "3"], "refused": ["2"]}
    assert answer["unknown_statuses"] == ["(empty)"]
    assert listed(fir.preview(rows, statuses="(empty)=inactive")) == {"join": ["1", "3"]}
    assert listed(fir.preview(rows, statuses="(empty)=active")) == {"join": ["1", "2", "3"]}


def test_an_empty_status_is_active_if_the_column_names_only_leavers(fir):
    rows = staff(3, status="").edit(2, status="Terminated")
    assert listed(fir.preview(rows)) == {"join": ["1", "3"]}


def test_a_row_that_has_lost_a_cell_does_not_take_a_salary_for_a_title(fir):
    answer = fir.confirm("ID,Name,Title,Salary\n1,Ann Lee,81000\n2,Bo Roy,Clerk,40000\n"
                         "Report Totals:,2\n", columns="active=,end=")
    assert (listed(answer), answer["doubts"]) == ({"join": ["2"], "refused": ["1"]}, [])
