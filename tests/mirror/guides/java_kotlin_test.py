"""Kotlin's compiler reads from the jar which values may be null."""
import re
import subprocess
from pathlib import Path

import pytest

from needs import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.needs("java")]

JAVA = ROOT / "build/java"
STORE = ROOT / "tests/mirror/kotlin/Store.kt"
#: The store's text, a mistake in its place, and the compiler's message.
MISTAKES = {
    "a_leaver": ("person: Person?", "person: Person", "'synced' overrides nothing"),
    "roles_before_going_live": ("person.roles?.", "person.roles.", "unsafe call"),
    "a_login_without_email": ("login.email?.", "login.email.", "unsafe call"),
    "a_missing_id": ("name: String): String", "name: String): String?", "is not a subtype"),
}


def _compile(sources: dict[str, str], folder: Path) -> subprocess.CompletedProcess:
    subprocess.run([ROOT / "tests/setup-jars", "kotlin", STORE.parent / "compiler.pom"], check=True)
    for name, source in sources.items():
        (folder / name).write_text(source)
    jars = [JAVA / "rollcall-mirror.jar", *JAVA.glob("runtime/*.jar"),
            *JAVA.glob("kotlin/kotlin-stdlib-*.jar")]
    return subprocess.run(
        ["java", "-XX:TieredStopAtLevel=1", "-cp", JAVA / "kotlin/*",
         "org.jetbrains.kotlin.cli.jvm.K2JVMCompiler", "-no-stdlib", "-no-reflect",
         "-jvm-target", "25", "-cp", ":".join(map(str, jars)), *sources],
        cwd=folder, capture_output=True, text=True)


def test_a_store_compiles_without_a_warning(tmp_path: Path) -> None:
    done = _compile({STORE.name: STORE.read_text()}, tmp_path)
    assert done.returncode == 0 and STORE.name not in done.stderr, done.stderr
    assert (tmp_path / "shop/Store.class").exists()


def test_a_store_that_ignores_null_does_not_compile(tmp_path: Path) -> None:
    """The compiler is slow to start, so one run gets a package for each mistake."""
    sources, errors = {}, []
    for name, (right, wrong, message) in MISTAKES.items():
        before, after = STORE.read_text().replace("package shop", f"package {name}").split(right)
        sources[f"{name}.kt"] = before + wrong + after
        line = before.count("\n") + 1
        errors.append(rf"{name}.kt:{line}:\d+: error: .*{message}")
    done = _compile(sources, tmp_path)
    assert done.returncode != 0
    for error in errors:
        assert re.search(error, done.stderr), done.stderr
