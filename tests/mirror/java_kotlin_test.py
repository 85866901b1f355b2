"""Kotlin's compiler reads from the jar which values may be null."""
import re
import subprocess
from pathlib import Path

import pytest

from needs import ROOT

pytestmark = pytest.mark.needs("java")

JAVA = ROOT / "build/java"
STORE = ROOT / "tests/mirror/kotlin/Store.kt"
#: The store's text, a mistake in its place, and the compiler's message.
MISTAKES = {
    "a_leaver": ("person: Person?", "person: Person", "'synced' overrides nothing"),
    "roles_before_going_live": ("person.roles?.", "person.roles.", "unsafe call"),
    "a_login_without_email": ("login.email?.", "login.email.", "unsafe call"),
    "a_missing_id": ("name: String): String", "name: String): String?", "is not a subtype"),
}


def _compile(source: str, folder: Path) -> subprocess.CompletedProcess:
    subprocess.run([ROOT / "tests/setup-jars", "kotlin", STORE.parent / "compiler.pom"], check=True)
    (folder / STORE.name).write_text(source)
    jars = [JAVA / "rollcall-mirror.jar", *JAVA.glob("runtime/*.jar"),
            *JAVA.glob("kotlin/kotlin-stdlib-*.jar")]
    return subprocess.run(
        ["java", "-XX:TieredStopAtLevel=1", "-cp", JAVA / "kotlin/*",
         "org.jetbrains.kotlin.cli.jvm.K2JVMCompiler", "-no-stdlib", "-no-reflect",
         "-jvm-target", "25", "-cp", ":".join(map(str, jars)), STORE.name],
        cwd=folder, capture_output=True, text=True)


def test_a_store_compiles_without_a_warning(tmp_path: Path) -> None:
    done = _compile(STORE.read_text(), tmp_path)
    assert done.returncode == 0 and STORE.name not in done.stderr, done.stderr
    assert (tmp_path / "shop/Store.class").exists()


@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_store_that_ignores_null_does_not_compile(mistake: str, tmp_path: Path) -> None:
    right, wrong, message = MISTAKES[mistake]
    before, after = STORE.read_text().split(right)
    line = before.count("\n") + 1
    done = _compile(before + wrong + after, tmp_path)
    assert done.returncode != 0
    assert re.search(rf"Store.kt:{line}:\d+: error: .*{message}", done.stderr), done.stderr
