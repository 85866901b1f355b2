"""Installs today's packages by the last release's guides, and in place of its own packages."""
import os
from pathlib import Path
from unittest.mock import patch

import pytest

from customer import Customer
from installing import PACK, Application, copy_the_clients, run
from job import guide_section
from last_release import with_the_last_guides
from needs import LAST_TREE
from packages_test import GUIDES, INSTALLERS, install_and_run, removes_a_leaver
from packages_test import database, install  # noqa: F401

pytestmark = [pytest.mark.needs("installers", "rails"), *with_the_last_guides()]

#: The heading of each archive's commands in docs/guides/mirror.md.
HEADINGS = {"go": "Go", "php": "Laravel", "ruby": "Rails"}
#: Each command prints the file in which the application finds the class Mirror.
FIND_THE_MIRROR = {
    "php": """php -r 'require "vendor/autoload.php";
        echo (new ReflectionClass("Rollcall\\LoginsMirror"))->getFileName();'""",
    "ruby": """bundle exec ruby -e 'Bundler.require
        print Rollcall.const_source_location(:Mirror)[0]'""",
}


def test_the_released_commands_install_the_module_for_go(c: Customer, tmp_path: Path) -> None:
    """The next test runs the released commands for PHP and Ruby."""
    install_and_run(c, "go", "a_clone", tmp_path)


def _with_the_released_archive(c: Customer, language: str, parent: Path) -> Application:
    app = Application(c, language, LAST_TREE / "tests/mirror/installed", parent)
    run(f"{PACK} {language}", parent, ROOT=str(LAST_TREE))
    INSTALLERS[language](app, "the_package")
    run(f"{PACK} {language}", parent)
    return app


@pytest.mark.parametrize("source", ["a_clone", "the_package"])
@pytest.mark.parametrize("language", FIND_THE_MIRROR)
def test_the_released_commands_replace_the_released_archive(c: Customer, language: str, source: str,
                                                            tmp_path: Path) -> None:
    """Both packages have the same name and folder, so the tools could keep the old one."""
    app = _with_the_released_archive(c, language, tmp_path)
    if language == "php":
        app.run("composer install -q")
    if source == "the_package":
        app.run(guide_section("mirror", HEADINGS[language])[0])
    else:
        copy_the_clients(app.clone)
        commands = guide_section(GUIDES[language], "Install")[0]
        app.run(f"rm -r third_party/rollcall\n{commands}" if language == "php"
                else f"{commands}bundle install")
    file = app.run(FIND_THE_MIRROR[language])
    assert file.endswith(("/src/LoginsMirror.php", "/lib/rollcall/logins_mirror.rb"))
    removes_a_leaver(c, app, language)


def test_todays_commands_replace_the_released_archive_for_go(c: Customer, tmp_path: Path) -> None:
    app = _with_the_released_archive(c, "go", tmp_path)
    with patch.dict(os.environ):
        del os.environ["RELEASE"]
        [commands] = guide_section("mirror", HEADINGS["go"])
    app.run(f"{commands}go build -o server .")
    removes_a_leaver(c, app, "go")
