"""Makes a Rails application with the gem, the guide's code, and the files of the folder `rails`."""
import os
import shutil
import subprocess
from pathlib import Path

from job import ROOT, build, guide_block, guide_section
from shop import Shop

UNUSED = ["bundle", "git", "spring", "listen", "bootsnap", "javascript", "action-cable",
          "action-mailbox", "action-text", "active-storage"]
JOB = "app/jobs/rollcall_job.rb"
CONTROLLER = "app/controllers/provisioning_controller.rb"
TEST = "test/models/shop_test.rb"


def rails(folder: Path, *arguments: str, **variables: str) -> str:
    done = subprocess.run(["rails", *arguments], cwd=folder, env=os.environ | variables, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == 0, done.stdout
    return done.stdout


def install_rails(shop: Shop, folder: Path) -> list:
    build("ruby", folder)
    rails(folder, "new", "storefront", "--api", *(f"--skip-{part}" for part in UNUSED))
    app = shutil.copytree(ROOT / "tests/mirror/rails", folder / "storefront", dirs_exist_ok=True)
    shutil.copy(folder / "shop.rb", app / "app/models")
    for path in JOB, CONTROLLER, TEST:
        (app / path).write_text(guide_block(f"# {path}"))
    shutil.copytree(ROOT / "app/clients/ruby", app / "vendor/rollcall")
    with (app / "Gemfile").open("a") as gemfile:
        gemfile.write(guide_section("rails", "Install")[1])
    rails(app, "db:create")
    for command in guide_section("rails", "Add the tables")[0].splitlines():
        rails(app, *command.removeprefix("bin/rails ").split())
    return ["ruby", app / "job.rb"]
