"""A customer without an identity provider sends files, and the mirror follows them."""
from customer import Customer
from file_rows import Staff, csv_of, person
from scim import request, same
from server import api, new_token
from waiting import wait_until
from web import bearer


def upload(c: Customer, method: str, route: str, rows: Staff) -> dict:
    headers = bearer(new_token("write", directory=c.org))

    def attempt() -> dict | None:
        answer = request(method, f"{c.root}/source/{route}", csv_of(rows), headers)
        assert answer.status in (200, 429), answer
        return answer.json if answer.status == 200 else None

    return wait_until(attempt, "a turn for the file", pause_s=0.5)


def test_the_leaver_of_a_file_is_removed_and_confirmed(c: Customer) -> None:
    c.invite("owner", "owner")
    assert "/setup/" in c.jobs[0].call("connect", c.org, provider="file")
    same(api("GET", c.root)["provider"], "file")
    c.verify(f"{c.org}.example")
    rows = Staff(person(number, email=c.email(name))
                 for number, name in enumerate(["owner", "ann", "bob"], 1))
    upload(c, "PUT", "file?confirm=" + upload(c, "POST", "preview", rows)["plan"], rows)
    api("PATCH", c.root, {"live": True})
    c.ends_with("owner", "ann", "bob")

    upload(c, "PUT", "file", rows.edit(3, status="Terminated"))
    c.ends_with("owner", "ann")
    wait_until(lambda: c.run() and c.is_confirmed())
