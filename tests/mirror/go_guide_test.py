"""Compiles and runs the Go code of docs/guides/go.md."""
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from harness import STACK
from job import CLIENTS, ROOT, copy_go_module, go, guide_block
from scim import FRONT
from server import api, new_token, url_of
from shop import on_postgresql
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.needs("mirror")]

#: The guide's block for invitations is a statement, so it needs a function around it.
ACCEPT = """package shop
import ("context"; "rollcall")
func accept(ctx context.Context, mirror rollcall.LoginsMirror, invitation storedInvitation,
) (rollcall.Acceptance, error) {
%s
return result, err
}
"""


def _divided(code: str) -> str:
    """Changes the job as "Divide many customers among jobs" in docs/guides/mirror.md says."""
    loop = "range customers {\n"
    body = code.partition("func Reconcile(")[2].replace(") {", ", part uint32) {", 1)
    return ('package shop\nimport ("context"; "hash/crc32"; "log"; "time"; "rollcall")\n'
            "func reconcilePart(" + body.replace(loop, loop + guide_block("// In the loop of Rec")))


def _compile() -> Path:
    package = shutil.copytree(ROOT / CLIENTS / "go", STACK / CLIENTS / "go") / "example"
    shutil.copy(ROOT / "tests/mirror/go_guide/guide_test.go", package)
    for name in "shop.go", "provisioning.go", "provisioning_test.go":
        (package / name).write_text(guide_block(f"// {name}"))
    (package / "accept_test.go").write_text(ACCEPT % guide_block("// accept.go"))
    (package / "parts_test.go").write_text(_divided(guide_block("// provisioning.go")))
    copy_go_module(STACK)
    go(STACK, "test", "-c", "-o", STACK / "shop.test", "rollcall/example")
    return STACK / "shop.test"


@pytest.mark.usefixtures("cluster")
def test_the_guide_works_in_go() -> None:
    program = _compile()
    for role in "admin", "member":
        api("POST", "/roles", {"name": role})
    api("POST", "/directories", {"name": "used", "live": True})
    with on_postgresql() as shop:
        env = os.environ | {"ROLLCALL_URL": url_of(FRONT), "ROLLCALL_TOKEN": new_token("support")}
        shop.follow_guide()
        output = subprocess.run([program, "-test.v", "-test.skip=Reconcile"], env=env,
                                capture_output=True, text=True)
        assert output.stdout.count("--- PASS") == 5, output
        shop.sql("DELETE FROM memberships")

        # The job must report the customer whose directory is missing, and go on to the next.
        shop.sql("INSERT INTO rollcall_directories VALUES ('deleted', '2020', 0)")
        for count, test in enumerate(["Reconcile", "ReconcileInParts"], 1):
            shop.invite("maple", shop.sign_up(f"ann{count}@maple.example"), "member")
            job = subprocess.Popen([program, f"-test.run={test}$"], env=env, text=True,
                                   stderr=subprocess.PIPE)
            try:
                wait_until(lambda: len(api("GET", "/directories/maple/users")) == count)
                assert "ALERT: deleted" in job.stderr.readline()
            finally:
                job.kill()
                _, log = job.communicate()
            assert "ALERT: deleted" not in log
