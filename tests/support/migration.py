"""Follows docs/guides/migrate.md, up to the call of `connect`."""
import json
import os
import re
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from scim import request, same

GUIDE = (Path(__file__).resolve().parents[2] / "docs/guides/migrate.md").read_text()
#: Each form turns a person's email into the attributes by which a file names that person.
FORMS: dict[str, Callable[[str], dict]] = {
    "without_emails": lambda email: {"userName": email},
    "with_emails": lambda email: {"userName": email, "emails": [{"value": email}]},
    "with_other_user_names": lambda email: {"userName": email.partition("@")[0],
                                            "emails": [{"value": email}]},
}


def users_of_the_guide(form: str, email_of: Callable[[str], str]) -> list[dict]:
    """Returns Ann, who is active, and Bob, who is not."""
    text = re.search(r"users.json <<'END'\n(.*?)END", GUIDE, re.S)[1]
    return [user | FORMS[form](email_of(user["userName"].partition("@")[0]))
            for user in json.loads(text)["Resources"]]


def old_user(form: str, email: str, active: bool = True) -> dict:
    return {"externalId": f"old-{email}", "active": active} | FORMS[form](email)


def migrate(directory: str, users: list[dict]) -> None:
    def ctl(*words: str) -> None:
        subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", *words,
                        "--socket", os.environ["N"] + "/raft.sock"], check=True)

    body = {"name": directory, "match": "externalId", "live": False}
    same(request("POST", "/directories", body).status, 201)
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "users.json")
        file.write_text(json.dumps({"Resources": users}))
        ctl("import", str(file), "--directory", directory)
    ctl("directory", "release-keys", directory, "--revoke-tokens")
