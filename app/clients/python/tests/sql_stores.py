"""Runs the applications of ../../stores.json. ../../README.md describes the format.

The mirrors' tests use this module too, so it imports nothing of the library.
"""

import json
import re
from pathlib import Path

FILE = json.loads((Path(__file__).parents[2] / "stores.json").read_text())
PARAMETERS = {
    "members": ["org"],
    "login": ["org", "id"],
    "holders": ["org", "email"],
    "add_login": ["org", "email", "name"],
    "set_email": ["org", "id", "email"],
    "end_credentials": ["org", "id"],
    "add_member": ["org", "id", "roles"],
    "set_roles": ["org", "id", "old", "roles"],
    "remove_member": ["org", "id"],
    "sign_up": ["email"],
    "signs_in": ["id"],
    "has_access": ["org", "id"],
}


class Refusal(Exception):
    """A statement has returned the text `refused`."""


def cases(kind, client):
    return [case for case in FILE[kind] if case.get("only", client) == client]


def require_message(case, message):
    """A message first names what is wrong, which is the first word of the case's name."""
    in_any_spelling = case["name"].split()[0].replace("_", "_?")
    assert re.match(f"(?i)[^`]*`{in_any_spelling}`", message), message
    assert case.get("raises") or re.search(r"(?s): expected .+, found .+", message), message
    assert all(word in message for word in case.get("shows", [])), message


def _literal(value):
    if value is None:
        return "NULL"
    text = " ".join(value) if isinstance(value, list) else value
    return "'" + text.replace("'", "''") + "'"


def _logins(rows):
    found = {}
    for id, email, name, verified, org, roles in rows:
        fields = {"id": str(id), "email": email, "name": name, "verified": bool(int(verified))}
        login = found.setdefault(id, fields | {"staff": False, "roles": {}})
        if org:
            login["roles"].setdefault(org, []).extend(roles.split())
    return list(found.values())


class Application:
    """`run` executes one statement, and returns its rows. This class creates the tables with it."""

    def __init__(self, case, run):
        application = FILE["applications"][case["application"]]
        self.run = run
        self.methods = application["methods"] | case.get("methods", {})
        self.check = application.get("check", {}) | case.get("check", {})
        self.options = {"roles": ["admin", "member"]} | case.get("options", {})
        for name, columns in application["tables"].items():
            run(f"DROP TABLE IF EXISTS {name}")
            run(f"CREATE TABLE {name} ({columns})")
        self.do_sql(application.get("rows", []))

    def call(self, method, *arguments, run=None):
        values = dict(zip(PARAMETERS[method], map(_literal, arguments)))
        if "roles" in values:
            values["role"] = _literal((arguments[-1] or [])[:1])
        rows = []
        for statement in self.methods[method]:
            rows = (run or self.run)(re.sub(r":(\w+)", lambda name: values[name[1]], statement))
            if rows and rows[0][0] == "refused":
                raise Refusal(f"the application refuses {method}")
        if method == "members":
            return _logins(rows)
        if method == "login":
            return next(iter(_logins(rows)), None)
        if method in ("signs_in", "has_access"):
            return bool(rows)
        ids = [str(id) for id, in rows or []]
        return ids if method == "holders" else next(iter(ids), None)

    def do_sql(self, statements):
        for statement in statements:
            self.run(statement)

    def do_sign_up(self, email):
        self.call("sign_up", email)

    def do_expect(self, roles, access):
        members = self.call("members", "maple")
        found = {row["email"].split("@")[0]: " ".join(row["roles"]["maple"]) for row in members}
        assert found == roles, found
        self._require_names(access, "has_access", "maple")

    def do_signed_in(self, names):
        self._require_names(names, "signs_in")

    def _require_names(self, names, method, *arguments):
        users = self.run("SELECT id, email FROM users ORDER BY id")
        found = [email for id, email in users if self.call(method, *arguments, str(id))]
        assert [email.split("@")[0] for email in found] == names, found
