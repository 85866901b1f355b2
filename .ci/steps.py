"""What CI runs besides the groups of `make test-all`. tests/schedule says when."""
from collections.abc import Sequence
from dataclasses import replace
from glob import glob

from groups import Group, matches

GATE_JOBS = ["static", "quick", "simulations", "clients", "browser", "server"]
RELEASE_JOBS = ["installed", "interop", "frameworks", "senders", "containers", "machines",
                "schema", "sanitizers", "mutants"]

ASAN = "VARIANT=asan CFLAGS=-g1"


def step(job: str, name: str, command: str, needs: Sequence[str] = (), slots: str = "hosts",
         files: Sequence[str] = ()) -> Group:
    return Group(name, ["bash", "-c", command], job, [*files], [*needs], {}, "step:", slots)


def static(name: str, script: str) -> Group:
    return step("static", name, f"nice -n19 make {name}", ["linters"], "processor", [script])


def each_file(job: str, runner: str, needs: list[str], *patterns: str) -> list[Group]:
    files = sorted(file for pattern in patterns for file in glob(pattern))
    return [step(job, f"{job}/{file.split('/', 2)[2]}", f"{runner} {file}", needs, files=[file])
            for file in files]


def steps() -> list[Group]:
    return [
        static("analysers", "tests/lint/tidy"),
        static("linters", "tests/lint/run"),
        static("check", "tests/check"),
        static("check-gates", "tests/lint/gates"),
        static("check-workflows", "tests/lint/workflows"),
        step("browser", "check-docs", "make check-docs", ["linters", "browser"], "clock",
             ["tests/lint/manual.py"]),
        # This only shows that the runner of mutants works.
        step("server", "mutant", "tests/mutants/run map-run-passes-next-key", slots="processor",
             files=["tests/mutants/run", "tests/unit/raft/map/"]),
        step("installed", "installed", "PATIENCE=5 make test-installed", ["root"],
             files=["tests/installed/"]),
        # This replaces build/deb, build/clients and build/docs, which other groups read.
        step("installed", "dist", "deploy/packages java && make check-dist", slots="last",
             files=["tests/installed/"]),
        step("machines", "newcomer", "tests/portable/run readme", ["root"],
             files=["tests/portable/"]),
        step("machines", "arm64", "make test-arm64", ["root"], files=["tests/arm64/"]),
        *(step("containers", name, f"PATIENCE=5 make test-{name}", files=["tests/container/"])
          for name in ("container", "one-host", "chart", "try")),
        step("interop", "certbot", "deploy/packages acme && PATIENCE=5 tests/certbot/run",
             ["root"], files=["tests/certbot/"]),
        *each_file("frameworks", "tests/frameworks/run", ["frameworks"],
                   "tests/frameworks/*_test.js", "tests/frameworks/*/*_test.js",
                   "tests/frameworks/*_test.py", "tests/frameworks/*/*_test.py"),
        *each_file("senders", "tests/senders/run", ["senders"], "tests/senders/*_test.py"),
        step("schema", "schema", "make schema", slots="last", files=["tests/schema/"]),
        step("sanitizers", "threads", "make test-threads", slots="last",
             files=["tests/e2e/storage/stop_test.py"]),
        step("sanitizers", "fleet-asan", f"make fleet {ASAN} SECONDS=120", files=["tests/fleet/"]),
        step("sanitizers", "unit-asan", f"make {ASAN} all build/asan/{{reap,test-unit}} && "
             "tests/run --quick build/asan/test-unit", files=["tests/unit/"]),
        step("mutants", "mutants", 'tests/mutants/run --draw 100 "$SEED"',
             ["browser", "clients", "mirror"], "last", ["tests/mutants/"]),
        step("mutants", "mutants-clients", "make mutants-clients", ["npm"], "processor",
             ["tests/clients/mutation/"]),
    ]


def repetitions(tests: list[Group]) -> list[Group]:
    """Returns the groups that run once more, with LibreOffice as the reader of their files."""
    return [replace(test, job="interop", kind="calc:", needs=[*test.needs, "calc"],
                    variables=test.variables | {"SPREADSHEET_CALC": "yes"})
            for test in tests if matches(test.label, "review/its_file_*")]
