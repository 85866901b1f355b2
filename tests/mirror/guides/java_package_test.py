"""Checks the package for Java, and installs it outside the checkout as the guide says."""
import fcntl
import io
import os
import re
import shutil
import subprocess
import tarfile
import threading
from collections.abc import Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from xml.etree import ElementTree
from zipfile import ZipFile

import pytest

from needs import NAMESPACES, ROOT
from spring_app import EXAMPLE, commands

LIBRARY = ROOT / "app/clients/java"
GUIDE = ROOT / "docs/guides/spring.md"
#: This local repository keeps Maven's downloads between runs, but never the library.
DOWNLOADS = ROOT / "build/java/applications-repository"
SETTINGS = """<settings><mirrors><mirror>
  <id>company</id><url>{url}</url><mirrorOf>{mirror_of}</mirrorOf>
</mirror></mirrors></settings>"""
#: Gradle listens on every interface, so it runs without a network, and reads Maven's downloads.
GRADLE_OFFLINE = """allprojects {
    repositories.maven {
        url = uri(System.getenv("DOWNLOADED"))
        content { excludeGroup("rollcall") }
    }
}"""


def _version() -> str:
    return re.search(r"^VERSION *:= (.*)", (ROOT / "Makefile").read_text(), re.M)[1]


def _archive(tree: Path) -> Path:
    return tree / f"build/clients/rollcall-mirror-java-{_version()}.tar.gz"


def _block(first_line: str) -> str:
    return re.search(rf"^{re.escape(first_line)}.*?\n(.*?)^```", GUIDE.read_text(), re.M | re.S)[1]


def _run(script: str, folder: Path, succeeds: bool = True, **variables: str) -> str:
    done = subprocess.run(["bash", "-ec", script], cwd=folder, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, env=os.environ | variables)
    assert (done.returncode == 0) == succeeds, done.stdout[-8000:]
    return done.stdout


def _files_in(archive: Path) -> dict[str, bytes]:
    with tarfile.open(archive) as tar:
        return {Path(file.name).name: tar.extractfile(file).read() for file in tar if file.isfile()}


def _copy_tree(parent: Path) -> Path:
    """Copies what `make java` reads, and two other packages."""
    copy = parent / "source tree"
    copy.mkdir()
    _run('tar -c --exclude=target Makefile deploy/{install.mk,packages} '
         'app/clients/{go,java,maven,mirror,pack,php} | tar -x -C "$COPY"', ROOT, COPY=str(copy))
    return copy


@pytest.fixture
def tree(tmp_path: Path) -> Path:
    return _copy_tree(tmp_path)


class TestWithoutJava:
    def test_the_library_and_the_guide_have_the_trees_version(self) -> None:
        assert ElementTree.parse(LIBRARY / "pom.xml").findtext("{*}version") == _version()
        http = (LIBRARY / "src/main/java/rollcall/mirror/Http.java").read_text()
        assert f'VERSION = "{_version()}"' in http
        named = re.findall(r"rollcall-mirror(?::|</artifactId>\s*<version>)([\d.]+)",
                           GUIDE.read_text() + (EXAMPLE / "pom.xml").read_text())
        assert set(named) == {_version()}

    def test_a_missing_maven_is_named_and_the_rest_is_packed(self, tree: Path) -> None:
        tools = tree / "bin"
        tools.mkdir()
        for tool in "bash dirname find gzip mkdir mktemp mv realpath rm sed sort tar".split():
            (tools / tool).symlink_to(shutil.which(tool))
        stale = _archive(tree)
        stale.parent.mkdir(parents=True)
        stale.touch()

        output = _run("app/clients/pack none build/clients java go php", tree, PATH=str(tools))
        assert "needs Maven" in output
        assert not stale.exists()
        for language in ("go", "php"):
            assert "java" not in _run(f"tar -tf build/clients/*-{language}-*", tree)


@pytest.mark.slow
@pytest.mark.needs("java")
class TestBuild:
    def test_it_has_the_pom_the_sources_and_classes_for_java_25(self) -> None:
        files, name = _files_in(_archive(ROOT)), f"rollcall-mirror-{_version()}"
        assert files[f"{name}.pom"] == (LIBRARY / "pom.xml").read_bytes()
        sources = ZipFile(io.BytesIO(files[f"{name}-sources.jar"]))
        assert "rollcall/mirror/Mirror.java" in sources.namelist()
        jar = ZipFile(io.BytesIO(files[f"{name}.jar"]))
        assert jar.read("META-INF/LICENSE") == (ROOT / "LICENSE").read_bytes()
        major_version = int.from_bytes(jar.read("rollcall/mirror/Mirror.class")[6:8], "big")
        assert major_version == 69

    def test_a_first_build_follows_the_users_settings_and_writes_only_under_build(
            self, tree: Path) -> None:
        home = tree / "home"
        (home / ".m2").mkdir(parents=True)
        mirror = (ROOT / "build/java/repository").as_uri()
        (home / ".m2/settings.xml").write_text(SETTINGS.format(url=mirror, mirror_of="*"))
        listing = "find . -mindepth 1 -path ./build -prune -o -printf '%p %T@\\n' | sort"
        before = _run(listing, tree)

        # The Makefile probes the C compiler, which may be a cache that writes into the home folder.
        _run("make java", tree, HOME=str(home), MAVEN_OPTS="-Duser.home=../../home",
             CCACHE_DISABLE="1")
        assert _run(listing, tree) == before
        [origin] = tree.glob("build/java/repository/**/spring-jdbc/*/_remote.repositories")
        assert ">company-" in origin.read_text()
        assert _files_in(_archive(tree)) == _files_in(_archive(ROOT))


@pytest.fixture(scope="module")
def origin(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The repository of an application that has committed the library."""
    parent = tmp_path_factory.mktemp("origin")
    first = shutil.copytree(ROOT / "tests/mirror/installed/java", parent / "first")
    (first / ".gitignore").write_text("*.jar\n")
    (parent / "rollcall").symlink_to(_copy_tree(parent))
    # The command runs twice, because the guide repeats it for an upgrade.
    for _ in range(2):
        _maven(commands()[0].strip(), first)
    (parent / "rollcall").unlink()
    _run("git init -q; git add .; git -c user.name=Test -c user.email=test@shop.example "
         "commit -qm shop", first)
    return first


@pytest.fixture
def app(origin: Path, tmp_path: Path) -> Path:
    """A colleague's clone."""
    _run(f"git clone -q -c core.autocrlf=true '{origin}' 'my shop'", tmp_path)
    return tmp_path / "my shop"


def _maven(command: str, folder: Path, repository: Path = DOWNLOADS, succeeds: bool = True) -> str:
    script = f'mvn() {{ command mvn -Dmaven.repo.local="$LOCAL" "$@"; }}; {command}'
    with open(f"{repository}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Maven does not lock its local repository.
        try:
            return _run(script, folder, succeeds, LOCAL=str(repository),
                        MAVEN_OPTS="-XX:TieredStopAtLevel=1")
        finally:
            shutil.rmtree(repository / "rollcall", ignore_errors=True)


@pytest.mark.slow
@pytest.mark.needs("java")
class TestMaven:
    @pytest.fixture(autouse=True)
    def pom(self, app: Path) -> None:
        shutil.copy(EXAMPLE / "pom.xml", app)

    @pytest.fixture
    def company_mirror(self, app: Path) -> Iterator[str]:
        """The URL of a server that has all that the application needs, except the library."""
        _maven("mvn -B --strict-checksums compile", app)
        handler = partial(SimpleHTTPRequestHandler, directory=DOWNLOADS)
        with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
            threading.Thread(target=server.serve_forever).start()
            yield f"http://127.0.0.1:{server.server_port}"
            server.shutdown()

    def test_the_dockerfiles_steps_build_a_jar_that_runs(self, app: Path, tmp_path: Path) -> None:
        image = tmp_path / "image"
        image.mkdir()
        for line in _block("# In the Dockerfile").splitlines():
            match line.split():
                case ["COPY", source, target]:
                    subprocess.run(["cp", "-r", app / source, image / target], check=True)
                case ["RUN", *command]:
                    _maven(" ".join(command), image)
                case _:
                    pytest.fail(f"the test cannot carry out: {line}")
        assert f"Rollcall {_version()}" in _run("java -jar target/*.jar", image)

    def test_a_companys_mirror_must_leave_the_folder_alone(self, app: Path, tmp_path: Path,
                                                           company_mirror: str) -> None:
        def compile_with(mirror_of: str, succeeds: bool) -> str:
            settings = SETTINGS.format(url=company_mirror, mirror_of=mirror_of)
            (app / "settings.xml").write_text(settings)
            return _maven("mvn -B -s settings.xml compile", app, tmp_path / "local", succeeds)

        advice = GUIDE.with_name("mirror.md").read_text()
        everything, *remedies = re.findall("<mirrorOf>(.*?)</mirrorOf>", advice)
        assert "Could not find artifact rollcall:" in compile_with(everything, succeeds=False)
        assert remedies
        for remedy in remedies:
            assert "Downloaded from rollcall: file:" in compile_with(remedy, succeeds=True)


@pytest.mark.slow
@pytest.mark.needs("java", "gradle", "unshare")
@pytest.mark.parametrize("script", ["build.gradle.kts", "build.gradle"])
def test_gradle_builds_an_application_that_runs_without_spring(app: Path, script: str) -> None:
    (app / "settings.gradle").write_text('rootProject.name = "shop"\n')
    (app / script).write_text('plugins { id("application") }\n'
                              'application { mainClass = "shop.Installed" }\n'
                              + _block("// In build.gradle.kts"))
    (app / "offline.gradle").write_text(GRADLE_OFFLINE)
    command = 'ip link set lo up; "$GRADLE" --no-daemon --offline -I offline.gradle installDist'
    _run(f"{NAMESPACES} bash -ec '{command}'", app, GRADLE=str(ROOT / "build/gradle/bin/gradle"),
         GRADLE_USER_HOME=str(ROOT / "build/gradle/home"),
         DOWNLOADED=str(ROOT / "build/java/repository"))
    installed = app / "build/install/shop"
    assert f"Rollcall {_version()}" in _run("bin/shop", installed)
    assert not any(installed.glob("lib/spring*"))
