"""nginx repeats a write with the same request id. Each try must give the node the same command."""
import os
import uuid

from scim import Directory, request, same


def twice(status, method, path, body=None):
    headers = {"Rollcall-Request-Id": uuid.uuid4().hex}
    first, second = (request(method, path, body, headers) for _ in range(2))
    assert (first.status, second.status) == (status, status), (method, path, second.json)
    return first.json, second.json


def once(status, method, path, body=None):
    first, second = twice(status, method, path, body)
    same(second, first)
    return first


def test_a_repeated_claim_to_a_domain_gets_the_first_record(d):
    claim = once(201, "POST", d.root + "/domains", {"name": "twice.test"})
    same(request("GET", d.root + "/domains").json, [claim])
    once(200, "PATCH", d.root + "/domains/twice.test", {"verified": True})
    once(204, "DELETE", d.root + "/domains/twice.test")


def test_one_request_id_gives_two_directories_different_records(d):
    headers = {"Rollcall-Request-Id": uuid.uuid4().hex}
    first, second = (request("POST", one.root + "/domains", {"name": "both.test"}, headers)
                     for one in (d, Directory("rival")))
    assert first.status == 201
    assert second.json.get("record_value") != first.json["record_value"]


def test_a_repeated_write_that_draws_a_secret_succeeds(d):
    first, second = twice(201, "POST", "/tokens", {"name": "t", "role": "read"})
    assert first["id"] == second["id"]
    url = f"http://127.0.0.1:{os.environ['P']}/"
    hook = once(201, "POST", "/webhooks", {"url": url, "paused": True})
    once(200, "POST", f"/webhooks/{hook['id']}/rotate", {})
    once(204, "DELETE", f"/webhooks/{hook['id']}")


def test_other_repeated_writes_get_their_first_answer(d):
    user = once(201, "POST", d.root + "/users", {"name": "Ann"})
    once(200, "PATCH", f"{d.root}/users/{user['id']}", {"name": "Anne"})
    once(204, "DELETE", f"{d.root}/users/{user['id']}")
    once(201, "POST", "/roles", {"name": "repeated"})
    once(201, "POST", "/directories", {"name": "repeated"})
    once(200, "PATCH", "/directories/repeated", {"match": "externalId"})
    once(204, "DELETE", "/directories/repeated?confirm=repeated")
