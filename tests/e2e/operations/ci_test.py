"""The scripts of .ci, in a repository whose `make`, test programs and installers only print."""
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from needs import ROOT

pytestmark = pytest.mark.group("ci/fails_a_silent_check_and_an_unexpected_skip")

PROGRAMS = ["bin/make", "deploy/packages", "deploy/docs/setup", "tests/run", "tests/lint/setup",
            "tests/console/setup", "tests/clients/setup", "tests/mutants/run", "tests/certbot/run",
            "tests/frameworks/setup", "tests/frameworks/run", "tests/senders/setup",
            "tests/senders/run", "tests/mirror/setup-go", "tests/fleet/main.py",
            "tests/portable/run", "build/release/sim", "build/release/crash", "build/release/rot"]
#: A call that matches the pattern WHEN first runs the commands THEN.
STUB = """#!/bin/sh
call="${TESTS_SHARE:-${0##*/bin/} $*}"
echo "$call" >>build/calls
case $call in $WHEN) eval "$THEN" ;; esac
printf '  OK    stub\\n1 passed, 0 failed\\n'
"""
TESTS = {
    "test-unit": {"map/splits": "tests/unit/raft/map/map_test.c"},
    "test-e2e": {"scim/patches": "tests/e2e/scim_test.c", "feed/storms": "tests/e2e/feed_test.c",
                 "failover/nothing_at_all": "tests/e2e/failover_test.c",
                 "upgrade/from_long_ago": "tests/e2e/feed_test.c",
                 "example/runs": "tests/e2e/example_test.c",
                 "mirror/lives": "tests/mirror/life_test.c"},
}
SCHEDULE = """quick unit:*
changed feed/*
changed sim/long raft/
release upgrade/*
release step:schema
"""
COVERS = """# A comment
tests/e2e/    app/worker/
              deploy/*
tests/sim/    raft/
tests/schema/ schema.txt
"""
#: This stands for pytest, which finds no group.
PYTEST = "import sys\nopen(sys.argv[-2].partition('=')[2], 'w').write('{}')\n"
READ_EVERYTHING = {"step:linters", "step:check", "step:check-gates", "step:check-docs",
                   "step:mutant", "step:mutants"}
EXPECTED_SKIP = "  SKIP  failover/nothing_at_all: only beside the figures of make failover"


class Repository:
    def __init__(self, path: Path) -> None:
        self.path = path
        self.calls: list[str] = []
        for folder in ".ci", "tests/support":
            shutil.copytree(ROOT / folder, path / folder)
        for name in PROGRAMS:
            self.write(name, STUB)
        for program, tests in TESTS.items():
            words = " ".join(f"{name} {file}" for name, file in tests.items())
            listing = f'[ -z "$TESTS_LIST" ] || exec printf "%s %s\\n" {words}'
            self.write(f"build/release/{program}", STUB.replace("\n", f"\n{listing}\n", 1))
            for file in tests.values():
                self.write(file, "")
        self.write("build/release/reap", '#!/bin/sh\nexec "$@"\n')
        self.write("bin/id", "#!/bin/sh\necho ${USER_ID:-0}\n")
        self.write("tests/python", f'#!/bin/sh\nexec {shlex.quote(sys.executable)} -B "$@"\n')
        self.write("pytest.py", PYTEST)
        self.write("tests/valkey.sh", "")
        self.write("tests/schedule", SCHEDULE)
        self.write("tests/covers", COVERS)
        self.write(".gitignore", "build\n")
        self.write("tests/upgrade/releases", f"0.1.0 {self.commit()}\n")
        self.write("tests/gate-base", self.commit())
        self.commit()

    def write(self, name: str, text: str) -> None:
        file = self.path / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o755)

    def commit(self) -> str:
        return self.run("git init -q -b main && git add . && git -c user.name=ci "
                        "-c user.email=ci@example.org commit -qm change && "
                        "git rev-parse --short HEAD").split()[-1]

    def run(self, command: str, status: int = 0, **variables: str) -> str:
        self.write("build/calls", "")
        variables["PATH"] = f"{self.path}/bin:{os.environ['PATH']}"
        done = subprocess.run(command, shell=True, cwd=self.path, env=variables, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert done.returncode == status, done.stdout
        self.calls = (self.path / "build/calls").read_text().splitlines()
        return done.stdout


@pytest.fixture
def ci(tmp_path):
    return Repository(tmp_path)


def named(label, output):
    return set(re.findall(rf"^  {label:6}(?!stub)(\S+?):?(?: |$)", output, re.M))


def test_all_jobs_run_without_a_name(ci):
    output = ci.run(".ci/run")
    tests = [call for call in ci.calls if call == "make test" or re.fullmatch(r"\w+/\w+", call)]
    assert tests[0] == "make test" and len(set(tests)) == len(tests) > 1
    assert output.endswith(f"\n{len(named('OK', output))} passed, 0 failed\n")
    by_job = [named("OK", ci.run(f".ci/run {job}")) for job in ci.run(".ci/run --list").split()]
    assert all(by_job) and set.union(*by_job) == named("OK", output)


def test_background_jobs_run_beside_the_last_job_and_are_counted(ci):
    wait = "timeout 200 sh -c 'until grep -q scim/pat build/calls; do sleep 0.1; done' && exit 1"
    assert ci.run(".ci/run", 1, WHEN="make analysers", THEN=wait).endswith(" 1 failed\n")


def test_a_named_job_installs_and_runs_only_its_own(ci):
    ci.run(".ci/run quick quick")
    assert ci.calls == ["deploy/packages build run test", "make all tests", "make test"]


@pytest.mark.parametrize("command", ["run quick sever", "run ''", "run 'static quick'", "run '*'",
                                     "run mutants", "release setup"])
def test_an_unknown_name_starts_nothing(ci, command):
    assert re.search("there is no job .* The jobs are: static", ci.run(f".ci/{command}", 2))
    assert not ci.calls


def test_a_seed_must_be_a_number(ci):
    assert "CI_SEED must be a number" in ci.run(".ci/release", 2, CI_SEED="one")


@pytest.mark.parametrize("call", ["make all tests", "*packages build*", "*packages check*"])
def test_no_job_follows_a_failed_setup(ci, call):
    assert ci.run(".ci/run static", 1, WHEN=call, THEN="exit 1").endswith("\n0 passed, 1 failed\n")


@pytest.mark.parametrize("command, when, then, status, text", [
    ("release schema", "make schema", "exit", 1, "0 passed, 1 failed"),
    ("run quick", "make test", "exit", 1, "ended without a result"),
    ("run server", "scim/*", "echo '  OK    a'; exit", 1, "ended without a result"),
    ("run server", "scim/*", "echo 0 passed, 0 failed; exit", 1, "ended without a result"),
    ("run quick", "make test", "echo 3 passed, 0 failed; exit 1", 1, "3 passed, 1 failed"),
    ("run quick", "make test", "echo 3 passed, 2 failed; exit", 1, "3 passed, 2 failed"),
    ("run static", "make linters", "echo '  SKIP  a'; exit", 0, "0 failed, 1 skipped"),
    ("release static", "make linters", "echo '  SKIP  a'; exit", 1, "skip in step:linters"),
    ("release static", "make linters", "echo '  SKIP  a'", 1, "unexpected skip in step:linters"),
    ("release server", "failover/*", f"echo '{EXPECTED_SKIP}'", 0, "0 failed"),
    ("release server", "scim/*", "echo '  SKIP  a/b: c'", 1, "skip in scim/patches: a/b"),
])
def test_silence_and_unexpected_skips_fail(ci, command, when, then, status, text):
    assert text in ci.run(f".ci/{command}", status, WHEN=when, THEN=then)


def test_a_failed_installation_is_no_skip(ci):
    output = ci.run(".ci/run browser", 1, WHEN="tests/console/setup*", THEN="exit 1")
    assert named("FAIL", output) == {"need:browser"}


def test_the_mutants_wait_for_the_other_groups(ci):
    ci.run(".ci/release server mutants", WHEN="scim/*", THEN="sleep 1; echo ended >>build/calls")
    assert ci.calls[-1].startswith("tests/mutants/run --draw") and "ended" in ci.calls


def test_a_variable_cannot_replace_what_is_tested(ci):
    ci.run(".ci/run server", WHEN="scim/*",
           THEN='[ "$ROLLCALL_BIN" = "$PWD/build/release" ] || exit 1', ROLLCALL_BIN="/elsewhere")


def test_a_release_needs_root(ci):
    assert "Namespaces need root" in ci.run(".ci/release installed", 1, USER_ID="1000")


def test_a_job_that_ends_early_fails_and_is_not_kept(ci):
    for _ in range(2):
        output = ci.run(".ci/release schema", 1, WHEN="make schema",
                        THEN="echo '  OK    half'; kill -9 $$")
        assert named("FAIL", output) == {"step:schema"} and "make schema" in ci.calls


def test_the_gate_runs_a_costly_group_if_it_differs_from_its_base(ci):
    def costly():
        ran = named("OK", ci.run(".ci/run server simulations"))
        return ran & {"feed/storms", "sim/long", "upgrade/from_long_ago"}

    assert costly() == set()
    ci.write("tests/e2e/feed_test.c", "changed")
    ci.commit()
    ci.write("README.md", "a later commit")
    ci.commit()
    assert costly() == {"feed/storms"}
    ci.write("raft/not_committed.c", "")
    assert costly() == {"feed/storms", "sim/long"}


def test_everything_has_changed_without_the_base(ci):
    ci.write("tests/gate-base", "1" * 40)
    assert named("OK", ci.run(".ci/run server simulations")) >= {"feed/storms", "sim/long"}


END_TO_END = {"scim/patches", "feed/storms", "failover/nothing_at_all", "example/runs"}


@pytest.mark.parametrize("path, selected", [
    ("app/worker/http/request.c", END_TO_END),
    ("app", END_TO_END),
    ("deploy/node", END_TO_END),
    ("raft/map/deep/map.c", {"unit:map/*", "step:mutant", "sim/quick", "sim/long"}),
    ("raft/wal/wal.c", {"sim/quick", "sim/long"}),
    ("tests/e2e/shared.c", END_TO_END),
    ("tests/e2e/scim_test.c", {"scim/patches"}),
    ("tests/unit/raft/map/model.c", {"unit:map/*", "step:mutant"}),
])
def test_covering_runs_the_tests_of_a_path_though_it_has_not_changed(ci, path, selected):
    ci.write("app/worker/http/request.c" if path == "app" else path, "changed")
    ci.write("tests/gate-base", ci.commit())
    assert named("OK", ci.run(f".ci/run --covering {path}")) == selected
    assert set(ci.run(f".ci/run --list --covering {path} 2>/dev/null").split()) == selected
    assert ci.calls == ["deploy/packages build run test", "make all tests"]


@pytest.mark.parametrize("command", [
    ".ci/run --covering raft/wal/wal.c README.md",
    ".ci/run --covering $PWD/raft/wal/ --covering README.md",
    "cd raft && ../.ci/run --covering wal/wal.c ../README.md",
    "rm -r raft && .ci/run --covering raft/wal/wal.c README.md",
    "git rm -qr raft && git -c user.name=ci -c user.email=ci@example.org commit -qm gone && "
    ".ci/run --covering raft/wal README.md",
])
def test_covering_takes_any_form_of_a_path_and_names_what_nothing_covers(ci, command):
    ci.write("raft/wal/wal.c", "")
    ci.write("README.md", "")
    ci.commit()
    output = ci.run(command)
    assert named("OK", output) == {"sim/quick", "sim/long"}
    assert re.findall(r"No test covers (\S+)\. ", output) == ["README.md"]


@pytest.mark.parametrize("path, message", [
    ("raft/never.c", "raft/never.c does not exist, and no commit has had it"),
    ("'tests/*'", "does not exist"),
    ("..", "is outside"),
    ("", "expected at least one argument"),
    ("''", "a path must not be empty"),
    ("tests ''", "a path must not be empty"),
])
def test_covering_a_wrong_path_starts_nothing(ci, path, message):
    assert message in ci.run(f".ci/run --covering {path}", 2)
    assert not ci.calls


@pytest.mark.parametrize("path, message", [
    ("deploy/docs/setup", "No test covers deploy/docs/setup"),
    ("build", "No test covers build"),
    ("schema.txt", "`.ci/release --covering` runs 1 more"),
])
def test_covering_does_not_pass_without_a_test(ci, path, message):
    ci.write("schema.txt", "")
    output = ci.run(f".ci/run --covering {path}", 2)
    assert message in output and "nothing to run" in output


def test_covering_serves_a_release_and_single_jobs(ci):
    ci.write("deploy/node", "")
    output = ci.run(".ci/release server --covering deploy/node")
    assert named("OK", output) == END_TO_END - {"example/runs"} | {"upgrade/from_long_ago"}


def stored_times(ci, script):
    header, *lines = (ci.path / f"build/ci/{script}.times").read_text().splitlines()
    assert header.split() == ["seconds", "processor", "result", "group"]
    rows = [line.split("\t") for line in lines]
    return {group: (result, float(seconds)) for seconds, _, result, group in rows}


@pytest.mark.parametrize("script", ["run", "release"])
def test_each_groups_seconds_are_stored_with_its_result(ci, script):
    output = ci.run(f".ci/{script} server browser", 1, WHEN="scim/*", THEN="sleep 1; exit 1")
    stored = stored_times(ci, script)
    assert set(stored) == named("OK", output) | {"scim/patches", "the build", "need:linters",
                                                 "need:browser"}
    assert stored["scim/patches"][0] == "FAIL" and stored["scim/patches"][1] >= 1
    assert stored["example/runs"][0] == "OK"
    ci.run(f".ci/{script} server")
    assert "example/runs" not in stored_times(ci, script)


def test_a_result_that_is_carried_over_keeps_its_seconds(ci):
    ci.run(".ci/release server", WHEN="scim/*", THEN="sleep 1")
    seconds = stored_times(ci, "release")["scim/patches"][1]
    ci.run(".ci/release server")
    assert stored_times(ci, "release")["scim/patches"] == ("KEPT", seconds)


def test_the_gate_stores_the_seconds_of_the_groups_of_make_test(ci):
    shutil.copy(ROOT / "tests/run", ci.path / "tests/run")
    ci.run(".ci/run quick", WHEN="make test", THEN="tests/run --quick build/release/test-unit")
    assert set(stored_times(ci, "run")) == {"the build", "step:quick", "unit:map/*"}


def test_a_release_resumes_with_its_seed_and_its_failed_job(ci):
    first = ci.run(".ci/release", 1, WHEN="scim/*", THEN="exit 1")
    second = ci.run(".ci/release")
    assert named("SEED", second) == named("SEED", first)
    assert named("OK", second) == named("FLAKY", second) == {"scim/patches"}
    assert named("KEPT", second) == named("OK", first)
    total = f"\n{int(first.splitlines()[-1].split()[0]) + 1} passed, 0 failed\n"
    assert second.endswith(total)
    third = ci.run(".ci/release")
    assert third.endswith(total) and not named("OK", third) and named("FLAKY", third)


def test_a_repaired_test_is_repeated_with_what_reads_its_file(ci):
    ci.write("tests/mirror/life_test.c", '#include "tests/e2e/scim_test.c"\n')
    before = ci.commit()
    ci.run(".ci/release", 1, WHEN="scim/*", THEN="exit 1")
    ci.write("tests/e2e/scim_test.c", "repaired")
    ci.commit()
    output = ci.run(".ci/release")
    assert named("OK", output) == {"scim/patches", "mirror/lives", *READ_EVERYTHING}
    assert f"  KEPT  feed/storms: 1 passed at {before}\n" in output
    assert not named("FLAKY", output)


def test_a_repaired_mutant_repeats_only_the_steps_that_read_it(ci):
    ci.run(".ci/release")
    ci.write("tests/mutants/raft/lost.mutant", "repaired")
    assert named("OK", ci.run(".ci/release")) == READ_EVERYTHING


@pytest.mark.parametrize("file, kept", [("docs/picture.png", {"unit:map/*", "sim/quick"}),
                                        ("tests/installed/send.sh", {"unit:map/*", "sim/quick"}),
                                        ("raft/core.c", set()), ("of_unknown_use", set())])
def test_any_other_file_is_an_input(ci, file, kept):
    ci.run(".ci/release quick server simulations")
    ci.write(file, "")
    output = ci.run(".ci/release quick server simulations")
    assert named("KEPT", output) & {"unit:map/*", "sim/quick", "scim/patches"} == kept


def test_a_skip_that_is_listed_later_repeats_no_test(ci):
    ci.run(".ci/release server", 1, WHEN="scim/*", THEN="echo '  SKIP  a'")
    ci.write(".ci/skips", "scim/patches: a\n")
    output = ci.run(".ci/release server")
    assert "scim/patches" in named("KEPT", output) and named("OK", output) <= READ_EVERYTHING


def test_a_result_holds_only_for_its_script_seed_and_commit(ci):
    ci.run(".ci/run quick")
    for seed, kept in [("1", set()), ("2", set()), ("1", {"unit:map/*"})]:
        assert named("KEPT", ci.run(".ci/release quick", CI_SEED=seed)) == kept
    assert "step:quick" in named("OK", ci.run(".ci/run quick"))
    ci.write("new", "")
    ci.commit()
    assert "unit:map/*" in named("OK", ci.run(".ci/release quick", CI_SEED="1"))


@pytest.mark.parametrize("file", ["new", "tests/valkey.sh"])
def test_a_dirty_tree_neither_reuses_nor_keeps_results(ci, file):
    """The result of a run during which an input changed holds for neither state of the tree."""
    ci.run(".ci/release schema", WHEN="make schema", THEN=f"echo : >>{file}")
    assert named("OK", ci.run(".ci/release schema")) == {"step:schema"}
    assert " with changes\n" in ci.run(".ci/release schema")
    ci.run("git checkout -q . && git clean -qf")
    assert named("OK", ci.run(".ci/release schema")) == {"step:schema"}


def test_every_job_is_listed_and_those_of_a_change_stand_in_the_workflow(ci):
    defined = re.findall(r'(?:step|each_file|repeat)\("(\w+)"', (ROOT / ".ci/steps.py").read_text())
    assert set(ci.run(".ci/release --list").split()) >= set(defined)
    workflow = (ROOT / ".github/workflows/ci.yml").read_text()
    assert re.search(r"job: \[(.*)\]", workflow)[1].split(", ") == ci.run(".ci/run --list").split()
