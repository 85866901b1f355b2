"""The people of a report on a host with a token file, whose roles only the worker knows."""
import pytest

from harness import down, shell
from reporting import confirm
from scim import Directory, same
from vendor import ask


@pytest.mark.usefixtures("own_cluster")
def test_the_people_outlast_a_restart_and_only_staff_of_the_token_file_see_them() -> None:
    d = Directory("acme")
    confirm(d, people=[{"user": d.user("ann"), "reason": "seat"}])
    secrets = {}
    for role in "admin", "support", "write", "read":
        secrets[role], line = shell(f'"$ROLLCALL_BIN"/rollcallctl token {role}-file --role {role} '
                                    "2>/dev/null").split("\n")[:2]
        shell(f"echo '{line}' >>$N/tokens")
    down()
    shell('"$ROOT"/deploy/node up --id 1 --dir $N --http 127.0.0.1:$P')
    shown = {role: ask(200, "GET", d.root + "/report", None, {"Authorization": f"Bearer {secret}"})
             for role, secret in secrets.items()}
    same({role: [one["name"] for one in report["people"]]
          for role, report in shown.items() if "people" in report},
         {"admin": ["ann"], "support": ["ann"]})
