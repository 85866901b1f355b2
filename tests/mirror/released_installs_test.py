"""Installs this tree's mirror by each released guide's commands, and runs that release's store."""
import re
import shutil
import tarfile
from itertools import product
from pathlib import Path

import pytest

from customer import Customer
from installing import PACK, STARTS, Application, commit_the_clients, copy_the_clients, run
from job import MIRROR, guide_block
from needs import RELEASES
from packages_test import database, install  # noqa: F401

NAMES = {"go": "Go", "php": "PHP", "ruby": "Ruby"}
SUFFIXES = {"go": "go", "php": "php", "ruby": "rb"}
#: The release, the language, and the source that the first line of the guide's commands names.
WAYS = [
    *product(["0_10_0"], NAMES, ["one file"]),
    *product(["0_11_0", "0_12_0", "0_13_0"], ["go", "php"], ["the archive"]),
    *product(["0_11_0", "0_12_0", "0_13_0"], ["ruby"], ["the gem"]),
    *product(["0_11_0", "0_12_0", "0_13_0"], ["php", "ruby"], ["git"]),
    ("0_11_0", "go", "git"),
    ("0_13_0", "ruby", "a path"),
]


def _unpack(release: str, parent: Path, paths: str) -> Path:
    """Reads git's history, because these tests need no build of the release."""
    commit = RELEASES[release.replace("_", ".")]
    if not run(f'git -C "$ROOT" rev-parse -q --verify {commit}^{{commit}} || true', parent):
        pytest.skip(f"the history lacks release {release}")
    run(f'mkdir -p {release}; git -C "$ROOT" archive {commit} {paths} | tar -x -C {release}',
        parent)
    return parent / release


def _add_the_store(app: Application, language: str, released: Path) -> None:
    """The guides say to copy the example, so the program must not take the package's own."""
    if language == "ruby":
        app.add("shop.rb", guide_block("# shop.rb", released))
    elif language == "php":
        shutil.copy(released / MIRROR / "example/shop.php", app.folder)
        app.replace("main.php", "vendor/rollcall/mirror/example/", "")
    else:
        app.add("shop/shop.go", (released / MIRROR / "example/shop.go").read_text())
        app.replace("main.go", "rollcall/example", "shop/shop")
        if "shop/internal/rollcall" in (app.folder / "main.go").read_text():
            app.replace("shop/shop.go", '"rollcall"', '"shop/internal/rollcall"')


def _copy_one_file(app: Application, language: str) -> None:
    name = f"rollcall.{SUFFIXES[language]}"
    app.add(f"internal/rollcall/{name}" if language == "go" else name,
            (app.clone / MIRROR / name).read_text())
    if language == "php":
        app.replace("main.php", "vendor/autoload.php", name)
    if language == "ruby":
        app.add("Gemfile", "gem 'activerecord'\n")
        app.replace("main.rb", "Bundler.require", "require_relative 'rollcall'")
        app.replace("main.rb", ", domains: true", "")
        app.add("shop.rb", "class Domain < ActiveRecord::Base; end\n")


@pytest.mark.group("mirror/{language}_installs_as_in_{release}")
@pytest.mark.needs("mirror", "installers")
@pytest.mark.parametrize("release, language, source", WAYS)
def test_the_released_application_runs(c: Customer, release: str, language: str, source: str,
                                       tmp_path: Path) -> None:
    released = _unpack(release, tmp_path, f"docs/guides/mirror.md {MIRROR}/example")
    # 0.10.0 has no programs of this kind. Those of 0.12.0 can start its callbacks.
    programs = _unpack(release.replace("0_10", "0_12"), tmp_path, "tests/mirror/installed")
    app = Application(c, language, programs / "tests/mirror/installed", tmp_path)
    if language == "go":
        app.run("go mod edit -dropreplace github.com/lib/pq -go 1.25.0")
    _add_the_store(app, language, released)

    copy_the_clients(app.clone)
    if source == "one file":
        _copy_one_file(app, language)
    elif source == "a path":
        app.add("Gemfile", f"gem 'rollcall-mirror', path: '../rollcall/{MIRROR}', "
                           "require: 'rollcall'\n")
        app.run("bundle install")
    else:
        if source == "git":
            commit_the_clients(app.origin)
        else:
            run(f"{PACK} {language}", tmp_path)
        app.run(guide_block(f"# {NAMES[language]}, from {source}", released))
        if language == "php":
            commands = guide_block("# Laravel", released).replace("artisan migrate", "-l */*/*.php")
            app.run(f"mkdir -p database/migrations; {commands}")

    c.begin("ann", "bob")
    if release == "0_10_0":
        c.shop.add_domain(c.org, f"{c.org}.example")
    c.leave("ann")
    c.join("cem")
    app.run(STARTS[language])
    assert sorted(c.members()) == ["bob", "cem", "owner"]


def _contents(folder: Path) -> set[tuple[str, str]]:
    """Returns the name of each package, without its version, with each of its files."""
    found = set()
    for package in (folder / "rollcall/build/clients").iterdir():
        with tarfile.open(package) as archive:
            is_gem = package.suffix == ".gem"
            files = tarfile.open(fileobj=archive.extractfile("data.tar.gz")) if is_gem else archive
            found |= {(re.sub(r"-[\d.]+", ".", package.name), name) for name in files.getnames()}
    return found


@pytest.mark.group("mirror/packages_keep_the_files_of_0_13_0")
@pytest.mark.needs("mirror")
def test_the_packages_keep_their_files(tmp_path: Path) -> None:
    released = _unpack("0_13_0", tmp_path, f"Makefile app/clients/pack {MIRROR}")
    run(f"{PACK} go php ruby", released, ROOT=str(released))
    run(f"{PACK} go php ruby", tmp_path)
    assert len(dict(_contents(released))) == 3
    assert _contents(released) - _contents(tmp_path) == set()
