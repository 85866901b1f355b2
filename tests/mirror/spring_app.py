"""Builds and starts the example of docs/guides/spring.md, and visits it as a browser does."""
import json
import re
import subprocess
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import urlencode

from job import ROOT
from server import url_of
from waiting import PATIENCE_S, wait_until

PAGE = ROOT / "docs/guides/spring.md"
EXAMPLE = ROOT / "app/clients/java/example"
JAVA = ROOT / "build/java"
#: These JVMs end before the optimising compiler or a parallel collector would pay for itself.
QUICK = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xms256m"]
PASSWORD = "{noop}secret"
MIGRATIONS = "src/main/resources/db/migration"


def _page(tree: Path) -> str:
    return (tree / PAGE.relative_to(ROOT)).read_text()


def block(first_line: str, tree: Path = ROOT) -> str:
    pages = _page(tree) + (tree / "docs/guides/mirror.md").read_text()
    return re.search(rf"^{re.escape(first_line)}\n(.*?)^```", pages, re.M | re.S)[1]


def without_dependency(pom: str, name: str) -> str:
    pattern = rf"<dependency>\s*<groupId>[^<]*</groupId>\s*<artifactId>{name}<.*?</dependency>"
    return re.sub(pattern, "", pom, flags=re.S)


def commands(tree: Path = ROOT) -> list[str]:
    return re.findall(r"^```sh\n(.*?)^```", _page(tree), re.M | re.S)


def _application(tree: Path) -> dict[str, str]:
    example = tree / EXAMPLE.relative_to(ROOT)
    paths = [example / "pom.xml", *sorted(example.glob("src/**/*.*"))]
    return {str(path.relative_to(example)): path.read_text() for path in paths}


def guide_files(boot: int, *own_classes: str, tree: Path = ROOT) -> dict[str, str]:
    """Returns the text of each file by its path, with these classes of the folder `spring`."""
    files = _application(tree)
    if boot == 3:
        advice = re.search(r"For Spring Boot 3, .*?`(.*?)`.*?`(.*?)`", _page(tree))
        version, unwanted = advice.groups()
        pom = re.sub(r"(?<=<version>)[^<]*", version, files["pom.xml"], count=1)
        files["pom.xml"] = without_dependency(pom, unwanted)
    for name in own_classes:
        code = (ROOT / f"tests/mirror/spring/{name}.java").read_text()
        files[f"src/main/java/shop/{name}.java"] = re.sub(
            r"// From the guide: (.*)", lambda found: block(f"// {found[1]}", tree), code)
    return files


def save(files: dict[str, str], folder: Path) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def compile_quickly(folder: Path, jars: str) -> str:
    """Returns the class path. Maven runs only when the POM has changed, to fill build/java/JARS."""
    pom = folder / "jars.pom"
    pom.write_text(without_dependency((folder / "pom.xml").read_text(), "rollcall-mirror"))
    subprocess.run([ROOT / "tests/setup-jars", jars, pom], check=True)
    path = ":".join(map(str, [folder / "classes", folder / "src/main/resources",
                              JAVA / "rollcall-mirror.jar", JAVA / jars / "*", JAVA / "runtime/*"]))
    subprocess.run(["javac", *(f"-J{option}" for option in QUICK), "-parameters", "-proc:none",
                    "-d", folder / "classes", "-cp", path, *folder.rglob("*.java")], check=True)
    return path


class Page(NamedTuple):
    status: int
    text: str
    location: str


class _KeepEveryAnswer(urllib.request.HTTPErrorProcessor):
    def http_response(self, request: Any, response: Any) -> Any:
        return response


class Browser:
    """Keeps cookies, and follows no redirect."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor, _KeepEveryAnswer)

    def visit(self, path: str, form: dict | None = None) -> Page:
        body = None if form is None else urlencode(form).encode()
        with self.opener.open(self.url + path, body, PATIENCE_S) as answer:
            return Page(answer.status, answer.read().decode(), answer.headers.get("Location", ""))

    def submit(self, path: str, **fields: str) -> Page:
        token = re.search(r'name="_csrf"[^>]*value="([^"]+)', self.visit(path).text)[1]
        return self.visit(path, fields | {"_csrf": token})

    def signs_in(self, email: str) -> bool:
        page = self.submit("/login", username=email, password="secret")
        assert page.status == 302, page
        return "/login" not in page.location


class Instance(NamedTuple):
    process: subprocess.Popen
    log: Path

    def browser(self) -> Browser:
        """Waits until the application has started."""
        wait_until(lambda: "Started Application" in self.log.read_text() or self.process.poll(),
                   self.log.read_text, pause_s=0.2)
        assert self.process.poll() is None, self.log.read_text()
        return Browser(url_of(re.search(r"started on port (\d+)", self.log.read_text())[1]))

    def session(self, email: str) -> Browser:
        browser = self.browser()
        assert browser.signs_in(email)
        return browser

    def call(self, route: str, org: str = "", **fields: object) -> Any:
        """Calls a route of the folder `spring`."""
        page = self.browser().visit(f"/test/{route}", fields | {"org": org})
        if page.status != 200:
            raise RuntimeError(page.text)
        return json.loads(page.text or "null")

    def errors(self, text: str = "") -> list[str]:
        lines = self.log.read_text().splitlines()
        return [line for line in lines if " ERROR " in line and text in line]


@contextmanager
def started(arguments: list[str], log: Path, env: dict[str, str]) -> Iterator[Instance]:
    """Runs `java` in the log's folder, with a free port."""
    command = ["java", *QUICK, f"-Djava.io.tmpdir={log.parent}", *arguments, "--server.port=0"]
    with log.open("w") as output:
        process = subprocess.Popen(command, cwd=log.parent, env=env, stdout=output, stderr=output)
    try:
        yield Instance(process, log)
    finally:
        process.kill()
        process.wait()
