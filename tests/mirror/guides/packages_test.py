"""Checks the mirror's packages, and installs each outside the checkout by the guide's commands."""
import os
import re
import shutil
from itertools import product
from pathlib import Path

import pytest

from customer import Customer, Install, by_the_guide
from installing import (GO_REPOSITORY, PACK, STARTS, Application, commit_the_clients,
                        copy_the_clients, run)
from job import GO_VARIABLES, ROOT, guide_block, guide_section, tree

VERSIONS = {
    "go/rollcall.go": r'Version += "(.*)"',
    "php/src/constants.php": r"VERSION = '(.*)'",
    "ruby/lib/rollcall/records.rb": r"VERSION = '(.*)'",
    "ruby/rollcall-mirror.gemspec": r"spec.version = '(.*)'",
    "php/composer.json": r'"version": "(.*)"',
    "python/pyproject.toml": r'\nversion = "(.*)"',
    "typescript/package.json": r'"version": "(.*)"',
}
#: Each language's guide, and the programs with which a command of its installation may begin.
GUIDES = {"go": "go", "php": "laravel", "ruby": "rails"}
TOOLS = {"go": {"go"}, "php": {"composer", "php"}, "ruby": {"ruby"}}
#: The first line of each store in the guides, and its example.
STORES = {"// shop.go": "go/example/shop.go", "# shop.rb": "ruby/example/shop.rb",
          "<?php // app/Shop.php": "php/example/laravel/Shop.php"}
GENERATE = """bundle exec ruby -e 'require "active_record"; require "rails/generators"
    Rails::Generators.invoke("rollcall:install")'"""


def _version() -> str:
    return re.search(r"^VERSION *:= (.*)", (ROOT / "Makefile").read_text(), re.M)[1]


class TestContents:
    @pytest.mark.parametrize("file", VERSIONS)
    def test_the_version_is_the_trees(self, file: str) -> None:
        text = (ROOT / "app/clients" / file).read_text()
        assert re.findall(VERSIONS[file], text) == [_version()]

    @pytest.mark.parametrize("folder", ["go", "java", "php", "python", "ruby", "typescript"])
    def test_the_licence_is_the_trees(self, folder: str) -> None:
        licence = ROOT / "app/clients" / folder / "LICENSE"
        assert licence.read_text() == (ROOT / "LICENSE").read_text()

    @pytest.mark.parametrize("first_line", STORES)
    def test_the_guides_store_is_the_example(self, first_line: str) -> None:
        example = (ROOT / "app/clients" / STORES[first_line]).read_text()
        assert guide_block(first_line).lstrip() == example.removeprefix("<?php").lstrip()

    @pytest.mark.parametrize("language", GUIDES)
    def test_the_guide_installs_with_the_languages_own_tools(self, language: str) -> None:
        for line in guide_section(GUIDES[language], "Install")[0].splitlines():
            unquoted = re.sub('"[^"]*"', "", line)
            assert line.split()[0] in TOOLS[language] and not re.search("[#&|;`]", unquoted), line

    def test_missing_tools_are_named_and_the_rest_is_packed(self, tmp_path: Path) -> None:
        tools, built = tmp_path / "bin", tmp_path / "rollcall/build/clients"
        tools.mkdir()
        for tool in "bash dirname find gzip mkdir mktemp mv realpath rm sed sort tar".split():
            (tools / tool).symlink_to(shutil.which(tool))
        built.mkdir(parents=True)
        (built / "rollcall-mirror-go-0.1.0.tar.gz").touch()

        output = run(f"{PACK} typescript ruby php go", tmp_path, PATH=str(tools))
        assert "deploy/packages demo" in output and "needs Ruby" in output
        assert sorted(os.listdir(built)) == [
            f"rollcall-mirror-{language}-{_version()}.tar.gz" for language in ("go", "php")]


@pytest.fixture(scope="module")
def database() -> str:
    return "postgresql"


@pytest.fixture(scope="module")
def install() -> Install:
    """PHP prepares the customer for every language, because it starts fastest."""
    return by_the_guide("php")


@pytest.mark.slow
@pytest.mark.needs("mirror")
def test_the_archive_for_go_is_the_module(tmp_path: Path) -> None:
    run(f"""{PACK} go
        mkdir third_party && tar -xf rollcall/build/clients/*.tar.gz -C third_party
        go mod init shop
        go mod edit -require rollcall@v0.0.0 -replace rollcall=./third_party/rollcall
        go build rollcall/example""", tmp_path, **GO_VARIABLES)


def _install_go(app: Application, source: str) -> str:
    from_a_clone, vendor, dockerfile = guide_section("go", "Install")
    app.add("shop/shop.go", guide_block("// shop.go"))
    if source == "the_package":
        app.run(guide_section("mirror", "Go")[0] * 2)
        for name in "main.go", "shop/shop.go":
            app.replace(name, '"rollcall"', '"shop/internal/rollcall"')
        return f"COPY go.mod go.sum ./\nRUN go mod download\n{dockerfile}"
    if source == "git":
        [from_git] = guide_section("go", "Install from git")
        commit = commit_the_clients(app.origin)
        app.run(from_git.replace("HOST/REPO.git", GO_REPOSITORY).replace("COMMIT", commit) + vendor)
        shutil.rmtree(app.origin)
    else:
        app.run((from_a_clone + vendor) * 2)
    app.variables["GOPROXY"] = "off"
    return dockerfile


def _install_php(app: Application, source: str) -> str:
    commands, dockerfile = guide_section("laravel", "Install")
    if source == "the_package":
        [commands] = guide_section("mirror", "Laravel")
    if source == "git":
        [clone] = guide_section("laravel", "Install from git")
        commit_the_clients(app.origin)
        app.run(clone.replace("ROLLCALL_GIT", app.origin.as_uri()))
        shutil.rmtree(app.origin)
    app.run(commands * 2)
    [migrate] = guide_section("laravel", "Add two tables")
    app.run("mkdir -p database/migrations\n" + migrate.replace("artisan migrate", "-l data*/*/*"))
    shutil.rmtree(app.folder / "vendor")
    return dockerfile


def _install_ruby(app: Application, source: str) -> str:
    commands, gem, dockerfile = guide_section("rails", "Install")
    app.add("shop.rb", guide_block("# shop.rb"))
    if source == "the_package":
        app.run(guide_section("mirror", "Rails")[0] * 2)
        dockerfile = (app.folder / "Dockerfile").read_text().partition(" &&")[0] + "\nCOPY . ."
        assert dockerfile.count("COPY vendor/rollcall") == 1
    elif source == "git":
        [gem] = guide_section("rails", "Install from git")
        commit_the_clients(app.origin)
        app.add("Gemfile", gem.replace("ROLLCALL_GIT", app.origin.as_uri()))
        app.run("bundle install; bundle update rollcall-mirror")
        dockerfile = dockerfile.partition("\n")[2]
    else:
        app.add("Gemfile", gem)
        app.run(commands * 2 + "bundle install")
    app.run(GENERATE)
    assert any(app.folder.glob("db/migrate/*_create_rollcall_tables.rb"))
    return dockerfile


#: Each returns the Dockerfile. Commands run twice where the guide repeats them for an upgrade.
INSTALLERS = {"go": _install_go, "php": _install_php, "ruby": _install_ruby}


def removes_a_leaver(c: Customer, app: Application, language: str) -> None:
    c.begin("ann", "bob")
    c.leave("ann")
    assert not c.is_confirmed()
    app.run("./server" if language == "go" else STARTS[language])
    assert sorted(c.members()) == ["bob", "owner"]
    assert c.is_confirmed()


def install_and_run(c: Customer, language: str, source: str, parent: Path) -> None:
    """The application then has only what its Dockerfile copies."""
    app = Application(c, language, tree() / "tests/mirror/installed", parent)
    if source == "a_clone":
        copy_the_clients(app.clone)
    if source == "the_package":
        run(f"{PACK} {language}", parent)
    dockerfile = INSTALLERS[language](app, source)
    shutil.rmtree(app.clone, ignore_errors=True)
    app.move_to_an_image(dockerfile)
    assert any(parent.rglob("*rollcall*/**/LICENSE"))
    removes_a_leaver(c, app, language)


@pytest.mark.slow
@pytest.mark.needs("mirror", "installers", "rails")
@pytest.mark.parametrize("language, source", [*product(GUIDES, ["a_clone", "git", "the_package"])])
def test_the_installed_package_removes_a_leaver(c: Customer, language: str, source: str,
                                                tmp_path: Path) -> None:
    install_and_run(c, language, source, tmp_path)
