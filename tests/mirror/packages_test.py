"""Checks the mirror's packages, and installs each outside the checkout by the guide's commands."""
import os
import re
import shutil
import subprocess
from itertools import product
from pathlib import Path

import pytest

from customer import Customer, Install, by_the_guide
from job import GO_VARIABLES, JOBS, MIRROR, ROOT, go, guide_block
from scim import FRONT
from server import new_token, url_of

PACK = '"$ROOT"/app/clients/pack none rollcall/build/clients'
VERSIONS = {
    "go/rollcall.go": r'Version += "(.*)"',
    "php/src/constants.php": r"VERSION = '(.*)'",
    "ruby/lib/rollcall/records.rb": r"VERSION = '(.*)'",
    "ruby/rollcall-mirror.gemspec": r"spec.version = '(.*)'",
    "php/composer.json": r'"version": "(.*)"',
    "python/pyproject.toml": r'\nversion = "(.*)"',
    "typescript/package.json": r'"version": "(.*)"',
}
#: The guide's name of the language and of its package, and the command that runs the application.
LANGUAGES = {
    "go": ("Go", "the archive", "go run ./..."),
    "php": ("PHP", "the archive", "php main.php"),
    "ruby": ("Ruby", "the gem", "bundle exec ruby main.rb"),
}


def _version() -> str:
    return re.search(r"^VERSION *:= (.*)", (ROOT / "Makefile").read_text(), re.M)[1]


def _run(script: str, folder: Path, **variables: str) -> str:
    done = subprocess.run(["bash", "-ec", script], cwd=folder, capture_output=True, text=True,
                          env=os.environ | {"ROOT": str(ROOT)} | variables)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.group("mirror/packages_have_version_and_licence")
class TestContents:
    @pytest.mark.parametrize("file", VERSIONS)
    def test_the_version_is_the_trees(self, file: str) -> None:
        text = (ROOT / "app/clients" / file).read_text()
        assert re.findall(VERSIONS[file], text) == [_version()]

    @pytest.mark.parametrize("folder", ["go", "java", "mirror", "php", "python", "ruby"])
    def test_the_licence_is_the_trees(self, folder: str) -> None:
        licence = ROOT / "app/clients" / folder / "LICENSE"
        assert licence.read_text() == (ROOT / "LICENSE").read_text()

    def test_missing_tools_are_named_and_the_rest_is_packed(self, tmp_path: Path) -> None:
        tools, built = tmp_path / "bin", tmp_path / "rollcall/build/clients"
        tools.mkdir()
        for tool in "bash dirname find gzip mkdir mktemp mv realpath rm sed sort tar".split():
            (tools / tool).symlink_to(shutil.which(tool))
        built.mkdir(parents=True)
        (built / "rollcall-mirror-go-0.1.0.tar.gz").touch()

        output = _run(f"{PACK} typescript ruby php go", tmp_path, PATH=str(tools))
        assert "needs Node.js" in output and "needs Ruby" in output
        assert sorted(os.listdir(built)) == [
            f"rollcall-mirror-{language}-{_version()}.tar.gz" for language in ("go", "php")]


@pytest.fixture(scope="module")
def database() -> str:
    return "postgresql"


@pytest.fixture(scope="module")
def install() -> Install:
    """PHP prepares the customer for every language, because it starts fastest."""
    return by_the_guide("php")


def _commit_the_mirror(repository: Path) -> None:
    """Makes a repository with the tree's layout, because a clone would lack uncommitted changes."""
    shutil.copytree(ROOT / MIRROR, repository / MIRROR)
    shutil.copytree(ROOT / "tests/mirror", repository / "tests/mirror")
    _run("git init -q -b main; git add .; "
         "git -c user.name=Test -c user.email=test@shop.example commit -qm mirror", repository)


def _require_the_pinned_driver(app: Path) -> None:
    driver = go(ROOT, "list", "-m", "-f", "{{.Path}}@{{.Version}}", "github.com/lib/pq").strip()
    go(ROOT, "mod", "edit", "-require", driver, app / "go.mod")
    shutil.copy(ROOT / JOBS / "go.sum", app)


def _bundle_as_the_dockerfile_does(app: Path, image: Path, variables: dict[str, str]) -> None:
    """Carries out each COPY that precedes `bundle install`, and then that command."""
    image.mkdir()
    earlier = (app / "Dockerfile").read_text().partition("RUN bundle install")[0]
    assert earlier.count("COPY") == 2
    for line in re.findall(r"^COPY (.*)", earlier, re.M):
        *sources, target = line.split()
        for source in sources:
            copy = shutil.copytree if (app / source).is_dir() else shutil.copy
            copy(app / source, image / target)
    _run("bundle install --local", image, BUNDLE_FROZEN="true", **variables)


@pytest.mark.group("mirror/go_archive_is_a_module")
@pytest.mark.needs("mirror")
def test_the_archive_for_go_is_still_a_module(tmp_path: Path) -> None:
    """The guide of 0.11.0 installs it this way."""
    _run(f"""{PACK} go
        mkdir third_party && tar -xf rollcall/build/clients/*.tar.gz -C third_party
        go mod init shop
        go mod edit -require rollcall@v0.0.0 -replace rollcall=./third_party/rollcall
        go build rollcall/example""", tmp_path, **GO_VARIABLES)


@pytest.mark.group("mirror/{language}_installs_from_{source}")
@pytest.mark.needs("mirror", "installers")
@pytest.mark.parametrize("language, source", [*product(LANGUAGES, ["the_package"]),
                                              ("php", "git"), ("ruby", "git")])
def test_the_installed_package_removes_a_leaver(c: Customer, language: str, source: str,
                                                tmp_path: Path) -> None:
    name, package, start = LANGUAGES[language]
    app = shutil.copytree(ROOT / "tests/mirror/installed" / language, tmp_path / "app")
    variables = {
        "ROLLCALL_GIT": (tmp_path / "rollcall").as_uri(), "ORG": c.org,
        "ROLLCALL_URL": url_of(FRONT), "ROLLCALL_TOKEN": new_token("support"),
        "GEM_HOME": str(app / "gems"), "BUNDLE_USER_HOME": str(tmp_path / "bundler"),
        "COMPOSER_HOME": str(tmp_path / "composer"), "COMPOSER_NO_INTERACTION": "1",
        **GO_VARIABLES,
    }
    if language == "go":
        _require_the_pinned_driver(app)
    if source == "git":
        _commit_the_mirror(tmp_path / "rollcall")
        _run(guide_block(f"# {name}, from git"), app, **variables)
    else:
        _run(f"{PACK} {language}", tmp_path)
        # The commands run twice, because the guide repeats them for an upgrade.
        _run(guide_block(f"# {name}, from {package}") * 2, app, **variables)
    shutil.rmtree(tmp_path / "rollcall")
    assert any(app.rglob("LICENSE"))
    if language == "go":
        (app / "shop").mkdir()
        example = (ROOT / MIRROR / "example/shop.go").read_text()
        (app / "shop/shop.go").write_text(example.replace('"rollcall"', '"shop/internal/rollcall"'))
        _run("go mod verify; mkdir ../image; cp go.mod go.sum ../image; cd ../image; "
             "go mod download", app, **variables)
    if language == "ruby" and source == "the_package":
        _bundle_as_the_dockerfile_does(app, tmp_path / "image", variables)
    if language == "php":
        (app / "database/migrations").mkdir(parents=True)
        _run(guide_block("# Laravel").replace("php artisan migrate", "php -l database/*/*"), app)
    if language == "ruby":
        assert any(app.rglob("create_rollcall_tables.rb*"))
        (app / "shop.rb").write_text(guide_block("# shop.rb"))

    c.begin("ann", "bob")
    c.leave("ann")
    _run(start, app, **variables)
    assert sorted(c.members()) == ["bob", "owner"]
