"""Import reads what spreadsheets write, and FILE.refused is safe to open in one."""
import csv
import itertools
import json

import pytest

from importing import ctl, file_of, users_of

SEPARATORS = ",;\t"
ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
FORMULAS = ["=1+1", "+1", "a;=1+1;b", "a,=1+1,b", "a\t=1+1\tb", "a\n=1+1", "a\r@A1", "a; -1",
            'a";"=1+1";b', 'a","=1+1",b', "a;'=1", "a;'=1,=2", "=1;=2", ";=1", "a;＝1", '"=1']

pytestmark = pytest.mark.usefixtures("cluster")


def refuse(text: str, *options: str) -> str:
    """Returns FILE.refused, which must have no formula at any separator."""
    file = file_of(text)
    ctl(3, "import", file, *options)
    refused = file.with_suffix(".refused").read_bytes().decode()
    for separator, quoting in itertools.product(SEPARATORS, (csv.QUOTE_MINIMAL, csv.QUOTE_NONE)):
        for row in csv.reader(refused.splitlines(True), delimiter=separator, quoting=quoting):
            assert not any(cell.lstrip().startswith(tuple("=+-@＝")) for cell in row), row
    return refused


def check_round_trip(text: str, names: list[str], *options: str) -> None:
    corrected = refuse(refuse(text, *options), *options).replace("_at_", "@")
    found = [user["displayName"] for user in users_of(corrected, *options)]
    assert found == names, (found, corrected)


def test_refused_rows_come_back() -> None:
    for separator, options in itertools.product(SEPARATORS, ([], ["--exact"])):
        names = FORMULAS + (["'=1", " =1", '="1"', "'007"] if options else [])
        text = f'name{separator}@post{separator}"a,=1;=2"\n'
        for i, name in enumerate(names):
            text += '"' + name.replace('"', '""') + f'"{separator}u{i}_at_x.org\n'
        check_round_trip(text, names, "--columns", "email=@post", *options)
    objects = [{"name": name, "@post": f"u{i}_at_x.org"} for i, name in enumerate(FORMULAS)]
    check_round_trip(json.dumps(objects, ensure_ascii=False), FORMULAS, "--columns", "email=@post")
    check_round_trip("id,name,email\r\n1,'007,a_at_x.org\r\n", ["'007"])
    check_round_trip('name,email\n="007",a_at_x.org\n', ["007"])
    torn = refuse('name,email\n"a, =1;=2,a@x.org\n')
    assert users_of(torn.replace("=2", '=2"'))[0]["displayName"] == "a, =1;=2"
    refuse('name,active\nAnn,"x;=1+1;y"\n')  # The reason quotes this status.
    released = "line,reason,name\r\n2,\"x\",'=1;'=2\r\n"
    assert users_of(released, "--exact")[0]["displayName"] == "'=1;'=2"


def test_text_marks_are_removed() -> None:
    for form in "'{}", '="{}"', '"=""{}"""', '"\'{}"', "’{}":
        cells = ",".join(map(form.format, ["00u417", "0042", "007", "010", "FALSE"]))
        user, = users_of(f'="Name",External ID,Employee ID,Login,Department,Active\n\'t H,{cells}')
        assert (user["displayName"], user["externalId"]) == ("'t H", "00u417"), user
        assert (user["userName"], user["active"]) == ("007", False), user
        assert user[ENTERPRISE] == {"employeeNumber": "0042", "department": "010"}, user
    auth0 = users_of("name,email\n'007,'a@x.org\n'Bob,'b@x.org\n")
    assert [user["displayName"] for user in auth0] == ["007", "Bob"], auth0
    for key in "'00417'", "'1.16E+20":
        assert "damaged" in refuse(f"name,externalId\nAnn,{key}\n")


def test_quoted_lines_are_named() -> None:
    for separator, name, end in itertools.product(SEPARATORS, ("Name", "Name [a]"), ("", ";;")):
        text = f'"{name}{separator}""Email"""{end}\n"Orla{separator}""o@x.org"""{end}\n'
        assert "each line is in quotes" in ctl(1, "import", file_of(text)).stderr
    refused = refuse('name,email\n"Name,""Email"""\n"Orla,""o@x.org"""\n')
    assert refused.count("whole line is in quotes") == 2, refused
    assert len(users_of('"Name, Email"\nname,email\n"Lee, Ann"\n')) == 1
