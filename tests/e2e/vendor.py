"""What a vendor does with a customer's directory. Answers are checked against /openapi.json."""
from functools import cache
from urllib.parse import urlencode

from jsonschema import Draft202012Validator as Validator

from scim import FRONT, events, request


@cache
def _components():
    return request("GET", "/openapi.json").json["components"]


def fitting(schema, value):
    reference = "#/components/schemas/" + schema
    Validator({"components": _components(), "$ref": reference}).validate(value)
    return value


def ask(status, method, path, body=None, headers=None, port=FRONT):
    answer = request(method, path, body, headers, port)
    assert answer.status == status, f"{method} {path} {body}: {answer.status} {answer.json}"
    return answer.json


def configure(d, **settings):
    return fitting("Directory", ask(200, "PATCH", d.root, settings))


def shown(d, *members):
    directory = fitting("Directory", ask(200, "GET", d.root))
    return [directory[member] for member in members]


def bearer(d, role, **members):
    body = {"name": role, "role": role, "directory": d and d.root.split("/")[-1]} | members
    return {"Authorization": "Bearer " + ask(201, "POST", "/tokens", body)["token"]}


def as_vendor():
    """Returns the header of a new token that writes to all directories."""
    return bearer(None, "write")


def account(d, email):
    """Writes an existing account as a plain user, and returns its id."""
    return str(ask(201, "POST", d.root + "/users", {"name": "Old", "email": email})["id"])


def record(d, name, **attributes):
    """Does the same by SCIM."""
    return d.send(201, "POST", "/Users", {"userName": name} | attributes, as_vendor()).json["id"]


def map_group(d, group, role):
    request("POST", "/roles", {"name": role})
    ask(200, "PUT", f"{d.root}/mappings/{group}", {"roles": [role]})
    return group


def access(d, status=200, port=FRONT, **query):
    return fitting({200: "Access", 404: "NoAccess"}.get(status, "Problem"),
                   ask(status, "GET", f"{d.root}/access?{urlencode(query)}", port=port))


def entry(d, **query):
    """Returns who would sign in, whether that is allowed, and with which roles."""
    found = access(d, **query)
    return [found["user"]["id"], found["allowed"], found["roles"]]


def unclaimed(d):
    """Returns their ids. The directory's count must agree."""
    ids = [str(user["id"]) for user in ask(200, "GET", d.root + "/users?claimed=false")]
    assert shown(d, "unclaimed_users") == [len(ids)], ids
    return ids


def now(d):
    return events(d.root, "now")[1]


def told(d, since=""):
    """Returns the type of each event, with the id of its user or the new value of `live`.
    Events of warnings come at any time, and are left out."""
    found = [fitting("Event", event) for event in events(d.root, since)[0]]
    return [(event["type"], event["data"].get("user", {}).get("id", event["data"].get("live")))
            for event in found if "warning" not in event["data"]]
