"""The scripted life, Laravel's transactions and the guide's code, in the application `laravel`."""
import json
import os
import re
import shutil
import subprocess
from functools import partial
from pathlib import Path

import pytest

from customer import Customer, Install
from harness import STACK
from job import JOBS, ROOT, Refused, guide_block, guide_section, raises
from life import *  # noqa: F401, F403
from scim import FRONT, request, same
from server import new_token, url_of
from shop import Shop, pairs

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", pairs(["laravel"], ["mysql"]), scope="module"),
]


def in_laravel(command: str) -> str:
    settings = {"ROLLCALL_URL": url_of(FRONT), "ROLLCALL_TOKEN": new_token("support")}
    done = subprocess.run(["bash", "-ec", command], cwd=STACK / "laravel", text=True,
                          env=os.environ | settings, capture_output=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def times_logged(text: str) -> int:
    return (STACK / "job.log").read_text().count(text)


def install_laravel(_shop: Shop, folder: Path) -> list:
    app = shutil.copytree(ROOT / "tests/mirror/laravel", folder / "laravel")
    for file in app.rglob("*.php"):
        file.write_text(re.sub(r"// From the guide: (.*)",
                               lambda found: guide_block(f"// {found[1]}"), file.read_text()))
    for name in "bootstrap/cache", "database/migrations":
        (app / name).mkdir(parents=True)
    shutil.copytree(ROOT / "app/clients/php", app / "vendor/rollcall/mirror")
    (app / "app/Shop.php").write_text("<?php\n" + guide_block("<?php // app/Shop.php"))
    shutil.copy(ROOT / JOBS / "protocol.php", app)
    in_laravel(guide_section("laravel", "Add two tables")[0])
    return ["php", app / "job.php"]


@pytest.fixture(scope="module")
def install(language: str) -> Install:
    return install_laravel


@pytest.mark.parametrize("variant", ["nested", "replica", "plain PDO"])
def test_callbacks_commit_or_roll_back_with_their_step(c: Customer, variant: str) -> None:
    c.begin("ann")
    c.leave("ann")
    c.join("bob", "cem")
    c.ends_with("owner", "cem", variant=variant,
                watch=lambda key, **_: "fail" if key == c.people["bob"].key else None)
    c.reports(pending=["bob"])
    same(c.login("bob"), None)


def test_a_hook_runs_only_after_the_commit(c: Customer) -> None:
    c.begin()
    c.join("ann")
    c.ends_with("owner", variant="mail",
                watch=lambda callback, **_: "fail" if callback == "changed" else None)
    same(times_logged(f"mail to {c.email('ann')}"), 0)
    c.ends_with("owner", "ann", variant="mail")
    same(times_logged(f"mail to {c.email('ann')}"), 1)


def test_a_failing_hook_is_told_from_a_failing_commit(c: Customer) -> None:
    c.begin("ann", "bob")
    c.join("cem", "dan")
    c.ends_with("owner", "ann", "bob", variant="failing commits")
    c.reports(pending=["cem", "dan"])
    c.leave("ann", "bob")
    c.ends_with("owner", "cem", "dan", variant="failing hook")
    c.reports()
    same(times_logged(f"ERROR: Rollcall: {c.org}:"), 4)


def test_a_failing_hook_does_not_hide_an_acceptance(c: Customer) -> None:
    c.begin()
    invitation = {"email": c.email("gil"), "expires": "2999-01-01T00:00:00Z", "guest": True}
    accept = partial(c.jobs[0].call, "accept", c.org, invitation=invitation)
    with raises(Refused, "the commit fails"):
        accept(variant="failing commits")
    same(c.login("gil"), None)
    result = accept(variant="failing hook of a member")
    same(result, {"login": c.members()["gil"].login, "refusal": None})
    same(times_logged("ERROR: no welcome"), 1)


def end_other_connections(shop: Shop) -> None:
    for [number] in shop.sql("""SELECT id FROM information_schema.processlist
                                WHERE db = 'shop' AND id <> connection_id()"""):
        shop.sql("KILL %s", number)


def test_a_worker_keeps_its_mirror_when_laravel_reconnects(c: Customer) -> None:
    c.begin("ann", "bob")
    c.run(variant="kept mirror", disconnect=False)
    end_other_connections(c.shop)
    c.leave("ann")
    c.ends_with("owner", "bob", variant="kept mirror", disconnect=True)
    c.leave("bob")
    c.ends_with("owner", variant="kept mirror", disconnect=False)
    with raises(Refused, "current PDO"):
        c.run(variant="outdated PDO")


def test_a_connection_lost_in_a_step_is_reported_as_such(c: Customer) -> None:
    c.begin("ann")
    c.leave("ann")
    names_the_loss = partial(raises, Refused, "server has gone away")

    def cut_off(callback: str, **_: object) -> None:
        if callback == "changed":
            end_other_connections(c.shop)

    c.run(watch=cut_off, without="report")
    c.reports(failing=["ann"])
    with names_the_loss():
        c.run()
    c.jobs[0].close()
    # A run with `report` reads its tables once more, so it fails at once and confirms nothing.
    with names_the_loss():
        c.run(watch=cut_off)
    assert request("GET", f"{c.root}/report").json["unconfirmed_since"]
    c.jobs[0].close()
    c.ends_with("owner")


def test_the_migration_keeps_existing_links(c: Customer) -> None:
    c.begin("ann")
    in_laravel("php artisan migrate:rollback; php artisan migrate")
    c.leave("ann")
    c.ends_with("owner")


def test_phpunit_passes_in_a_transaction(c: Customer) -> None:
    assert "OK (8 tests" in in_laravel(
        "APP_ENV=testing phpunit --bootstrap bootstrap/autoload.php tests/Feature")
    same(c.shop.sql("SELECT * FROM rollcall_directories WHERE customer = 'tested'"), [])


def test_the_store_ends_laravels_sessions_and_tokens(c: Customer) -> None:
    assert "OK (6 tests" in in_laravel(
        "APP_ENV=testing phpunit --bootstrap bootstrap/autoload.php "
        "--exclude-group cache tests/Unit")


def test_the_store_ends_a_reset_token_in_the_cache(c: Customer) -> None:
    assert "OK (1 test" in in_laravel(
        "APP_ENV=testing phpunit --bootstrap bootstrap/autoload.php --group cache tests/Unit")


def test_the_scheduler_serves_a_customer_although_another_fails(c: Customer) -> None:
    c.shop.sql("DELETE FROM rollcall_directories")
    c.shop.sql("INSERT INTO rollcall_directories (customer, directory) VALUES ('deleted', 'x')")
    c.org, c.root = "maple", "/directories/maple"
    assert "setup" in in_laravel("php artisan connect")
    c.use("okta")
    c.invite("ann")
    c.join("ann")
    in_laravel("php artisan schedule:run")
    same(list(c.members()), ["ann"])
    c.leave("ann")
    in_laravel("php artisan schedule:run")
    same(c.members(), {})
    same(json.loads(in_laravel("php artisan status"))["state"], "rehearsal")
    same(times_logged("ERROR: Rollcall: GET /directories/deleted"), 2)


def test_four_jobs_serve_each_customer_once(c: Customer) -> None:
    """These customers have no directory, so each run logs its customer."""
    routes = STACK / "laravel/routes/console.php"
    whole = routes.read_text()
    divided = whole.replace("catch-up', f", "catch-up {part}', f")
    loop = "as $org) {\n"
    divided = divided.replace(loop, loop + guide_block("// In the loop of rollcall"))
    divided = re.sub(".*everyMinute.*", lambda _: guide_block("// Instead of the sch"), divided)
    customers = [f"part{number}" for number in range(8)]
    c.shop.sql("DELETE FROM rollcall_directories")
    for org in customers:
        c.shop.sql("INSERT INTO rollcall_directories (customer, directory) VALUES (%s, 'x')", org)
    routes.write_text(divided)
    try:
        # The jobs in the background inherit the descriptor 3, so `cat` ends after the last one.
        in_laravel("php artisan schedule:run 3>&1 | cat")
    finally:
        routes.write_text(whole)
    same([times_logged(f"ERROR: Rollcall: GET /directories/{org}") for org in customers], [1] * 8)
