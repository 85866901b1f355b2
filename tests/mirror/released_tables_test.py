"""Today's mirrors continue on the tables that each release has stored, in the folder `released`.

A file has the guide's SQL, and the rows of one customer. Rollcall gives the directory and its users
new ids in each test, so the file has names in braces instead. All languages store the same links.
Never edit these files. This command records the file of the tree's version, for its release:

    tests/python -m pytest -o python_functions=record_the_tables \\
        tests/mirror/released_tables_test.py -k go-
"""
import re
from pathlib import Path

import pytest

from customer import EACH_LANGUAGE, JAVA, Customer
from job import ROOT, guide_block
from needs import LAST_RELEASE
from scim import same
from server import api
from takeovers import Silent

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", EACH_LANGUAGE + JAVA, scope="module"),
]
RELEASED = Path(__file__).with_name("released")
#: The last release is named, so that the test fails if its file was not recorded.
RELEASES = sorted({LAST_RELEASE, *(file.stem for file in RELEASED.glob("*.sql"))})
NAMES = ["owner", "ann", "bob", "cem", "dan", "eve", "fay", "hal", "ivy"]
#: The databases give out the ids of memberships and links, which nothing refers to.
COLUMNS = {
    "logins": "id, email, name, verified",
    "memberships": "org, login_id, role",
    "rollcall_directories": "customer, directory, revision",
    "rollcall_links": "customer, login, user_id, user_key, state",
}


def _provide(c: Customer, release: str) -> tuple[Customer, dict[str, str]]:
    """Returns a live customer for this release's rows, and the ids that Rollcall has given it."""
    c = Customer(c.shop, c.jobs, "v" + release.replace(".", "-"))
    c.connect()
    for name in NAMES:
        c.join(name, key=f"key-of-{name}")
    c.go_live()
    ids = {name: person.id for name, person in c.people.items()}
    return c, ids | {"directory": api("GET", c.root)["created"]}


def _change_people(c: Customer) -> None:
    c.leave("bob", "cem", "hal")
    c.rename("ivy", "outivy")


def _literal(value: object) -> str:
    return "NULL" if value is None else repr(value)


def _insert(c: Customer, table: str, ids: dict[str, str]) -> str:
    names = {value: f"{{{name}}}" for name, value in ids.items()}
    columns = COLUMNS[table].split(", ")
    lines = []
    for row in c.shop.sql(f"SELECT {COLUMNS[table]} FROM {table} ORDER BY 1, 2"):
        values = [names.get(value, value) if column in ("directory", "user_id") else value
                  for column, value in zip(columns, row)]
        lines.append(f"    ({', '.join(map(_literal, values))})")
    return f"INSERT INTO {table} ({COLUMNS[table]}) VALUES\n" + ",\n".join(lines) + ";\n"


def record_the_tables(c: Customer) -> None:
    [release] = re.findall(r"^VERSION *:= (.*)", (ROOT / "Makefile").read_text(), re.M)
    c, ids = _provide(c, release)
    c.invite("owner", "owner")
    c.invite("gil", "guest")
    c.run()
    c.invite("eve", "admin")
    c.shop.expel(c.org, c.login("fay"))
    _change_people(c)
    c.run(watch=Silent(c.login("hal")))
    rows = "".join(_insert(c, table, ids) for table in COLUMNS)
    (RELEASED / f"{release}.sql").write_text(guide_block("-- schema.sql") + rows)


@pytest.mark.parametrize("release", RELEASES)
def test_the_mirror_continues_on_the_released_tables(c: Customer, release: str) -> None:
    c, ids = _provide(c, release)
    _change_people(c)
    c.shop.script("DELETE FROM memberships; DELETE FROM logins;"
                  "DROP TABLE rollcall_links; DROP TABLE rollcall_directories;")
    c.shop.script((RELEASED / f"{release}.sql").read_text().format(**ids))
    c.shop.sql(c.shop.set_next_login, 100)
    logins = {name: c.login(name) for name in NAMES}

    # Only the links tell who was renamed, that the new Cem and the new Hal are other people, that
    # Hal's removal is unfinished, and that the application itself has expelled Fay.
    c.rename("ann", "anna")
    c.come_back("bob")
    c.join("cem", "hal", "joy")
    c.delete("dan")
    members = c.ends_with("owner", "anna", "bob", "eve", "gil", "ivy", "joy")
    same([members["anna"].login, members["bob"].login], [logins["ann"], logins["bob"]])
    c.reports(unmanaged=["gil"], waiting=["cem", "fay", "hal"], differing=["ivy"])
    assert c.is_confirmed()

    # Eve's stored version is current, so her role stays as the application has set it.
    same(members["eve"].role, "admin")

    c.verify(f"other.{c.org}.example")
    same(c.run()["outivy"].login, logins["ivy"])
