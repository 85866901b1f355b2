"""Follows provisioning.md and spring.md from an empty folder, with Maven and two instances."""
import json
import os
import re
import shlex
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import pytest

from customer import Customer
from harness import STACK
from job import ROOT
from needs import LAST_TREE
from scim import FRONT, same
from server import api, delete, url_of
from shop import Shop, on_postgresql
from spring_app import (JAVA, PAGE, QUICK, Instance, commands, compile_quickly, guide_files, save,
                        started)
from waiting import wait_until

FOLDER = STACK / "shop"
#: Maven does not lock its local repository, which other tests share. It would also prefer its copy
#: of an earlier build of the library to the one in the application's folder.
MAVEN = shlex.join(["flock", f"{JAVA}/repository.lock", "bash", "-ec", 'rm -rf "$0"; "$@"',
                    f"{JAVA}/repository/rollcall", f"{ROOT}/app/clients/maven",
                    f"-DargLine={' '.join(QUICK)}"])


class Terminal:
    """Runs the pages' commands on the test's servers, and keeps their variables and functions."""

    def __init__(self, shop: Shop) -> None:
        self.env = os.environ | {"JAVA_TARGET": str(STACK / "target")}
        self.replacements = {"http://localhost:8080": url_of(FRONT),
                             "localhost:5432": shop.jdbc_url().split("/")[2],
                             "PGHOST=localhost": "", "mvn ": f"{MAVEN} "}

    def run(self, lines: str) -> str:
        for old, new in self.replacements.items():
            lines = lines.replace(old, new)
        done = subprocess.run(["bash", "-aec", f"{lines}\nenv -0 >../variables"], cwd=FOLDER,
                              env=self.env, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
        variables = (STACK / "variables").read_text().split("\0")[:-1]
        self.env = dict(one.split("=", 1) for one in variables)
        return done.stdout


@pytest.fixture
def cleanup(own_cluster: object) -> Iterator[ExitStack]:
    with ExitStack() as stack:
        yield stack


def common_steps() -> list[str]:
    page = (ROOT / "docs/guides/provisioning.md").read_text()
    return re.findall(r"(?:^    .*\n)+", re.sub(r"```.*?```", "", page, flags=re.S), re.M)


def with_current_library(pom: str) -> str:
    """The guide says to change the library's version for an upgrade."""
    dependency = re.compile(r"rollcall-mirror</artifactId>\s*<version>[^<]*")
    return dependency.sub(dependency.search(PAGE.read_text())[0], pom)


def accept_at_both(c: Customer, instances: list[Instance]) -> None:
    """The person repeats a request that a run of the job has overtaken."""
    def accept(instance: Instance) -> str | None:
        result = instance.call("accept", c.org, email=c.email("outsider"))
        return None if result["refusal"] == "UNAVAILABLE" else result["login"] or "refused"

    c.join("outsider")
    with ThreadPoolExecutor() as pool:
        results = list(pool.map(lambda one: wait_until(lambda: accept(one)), instances))
    same(sorted(results), [c.login("outsider"), "refused"])


@pytest.mark.slow
@pytest.mark.needs("mirror", "java")
@pytest.mark.parametrize("tree", [
    pytest.param(ROOT, id="today"),
    pytest.param(LAST_TREE, id="last_release", marks=pytest.mark.needs("last_release")),
])
def test_two_pages_lead_to_a_confirmed_removal(tree: Path, cleanup: ExitStack) -> None:
    """The application comes from `tree`, and the library from a clone of the last commit."""
    import psycopg2
    subprocess.run(["git", "clone", "-q", "--depth=1", ROOT.as_uri(), STACK / "rollcall"],
                   check=True)
    install, build, start, add_owner, give_password = commands(tree)
    prepare, assign, go_live, leave = common_steps()
    shop = cleanup.enter_context(on_postgresql())
    terminal = Terminal(shop)
    files = guide_files(4, "Invitations", tree=tree)
    files["pom.xml"] = with_current_library(files["pom.xml"])
    save(files, FOLDER)
    output = terminal.run(prepare + install + build)
    assert "Tests run: 1, Failures: 0, Errors: 0, Skipped: 0" in output

    # Both instances begin their runs in the same second, as they do with the guide's schedule.
    arguments = [*shlex.split(start, comments=True)[1:-1], "--rollcall.cron=*/2 * * * * *"]
    instances = [cleanup.enter_context(started(arguments, FOLDER / name, terminal.env))
                 for name in ("first.log", "second.log")]
    owner, _ = (instance.browser() for instance in instances)
    shop.connection = psycopg2.connect(dbname="shop")
    shop.connection.autocommit = True
    c = Customer(shop, instances, "maple")

    terminal.run(add_owner)
    assert owner.signs_in(c.email("owner"))
    form = {} if tree == ROOT else {"provider": "okta"}
    assert "/setup" in owner.submit("/orgs/maple/provisioning", **form).location
    same(json.loads(owner.visit("/orgs/maple/provisioning/status").text)["state"], "REHEARSAL")

    terminal.run(assign + go_live)
    same(wait_until(lambda: c.members().get("ann")).role, "admin")
    terminal.run(give_password)
    sessions = [instance.session(c.email("ann")) for instance in instances]
    same([session.visit("/orgs/maple").status for session in sessions], [200, 200])
    terminal.run(leave)
    wait_until(c.is_confirmed)
    same([session.visit("/orgs/maple").status for session in sessions], [403, 403])

    c.use("okta")
    crowd = [f"person{number}" for number in range(12)]
    c.join(*crowd)
    wait_until(lambda: set(c.members()) == {"owner", *crowd})
    accept_at_both(c, instances)
    wait_until(lambda: (c.login("outsider"),) in shop.sql("SELECT login FROM rollcall_links"))
    c.leave("outsider", *crowd)
    wait_until(c.is_confirmed)
    same(list(c.members()), ["owner"])
    same([instance.errors() for instance in instances], [[], []])

    delete("maple")
    api("POST", "/directories", {"name": "maple", "match": "externalId", "live": True})
    page = owner.submit("/orgs/maple/provisioning", **form)
    assert page.status == 409 and "Rollcall: " in page.text, page

    shop.sql("DROP TABLE rollcall_directories")
    page = owner.visit("/orgs/maple/provisioning/status")
    assert page.status == 500 and "rollcall_directories" not in page.text, page


@pytest.mark.slow
@pytest.mark.needs("mirror", "java")
def test_the_guide_is_formatted_and_the_routes_pass_the_analysis(tmp_path) -> None:
    linter = ROOT / "tests/lint/java"
    save(guide_files(4), tmp_path)
    subprocess.run([linter, "check-format", *tmp_path.rglob("*.java")], check=True)
    save(guide_files(4, "Invitations", "Traps"), tmp_path)
    env = os.environ | {"CLASSPATH": compile_quickly(tmp_path, "boot4-postgresql")}
    routes = [*tmp_path.rglob("Invitations.java"), *tmp_path.rglob("Traps.java")]
    subprocess.run([linter, "analyse", *routes], env=env, check=True)
