"""An application outside the checkout, which installs a mirror with its language's tools."""
import os
import re
import shutil
import subprocess
from pathlib import Path

from customer import Customer
from job import GO_VARIABLES, JOBS, ROOT, go
from scim import FRONT
from server import new_token, url_of

PACK = '"$ROOT"/app/clients/pack none rollcall/build/clients'
#: The command that runs each program of the folder `installed`.
STARTS = {"go": "go run .", "php": "php main.php", "ruby": "bundle exec ruby main.rb"}
#: Go takes no URL of a file, so git's configuration maps this one to the test's repository.
GO_REPOSITORY = "git.shop.example/rollcall.git"


def run(script: str, folder: Path, **variables: str) -> str:
    done = subprocess.run(["bash", "-ec", script], cwd=folder, capture_output=True, text=True,
                          env=os.environ | {"ROOT": str(ROOT)} | variables)
    assert done.returncode == 0, script + done.stdout + done.stderr
    return done.stdout


def copy_the_clients(clone: Path) -> None:
    """Copies the tree's layout, because a real clone would lack uncommitted changes."""
    for folder in "app/clients/go", "app/clients/php", "app/clients/ruby":
        shutil.copytree(ROOT / folder, clone / folder)


def commit_the_clients(repository: Path) -> str:
    """Returns the hash of the commit."""
    copy_the_clients(repository)
    return run("""git init -q -b main; git add .
        git -c user.name=Test -c user.email=test@shop.example commit -qm clients
        git rev-parse HEAD""", repository).strip()


class Application:
    """The tools keep all their state beside the application, and reach no network."""

    def __init__(self, c: Customer, language: str, source: Path, parent: Path) -> None:
        self.folder = shutil.copytree(source / language, parent / "app")
        self.clone = parent / "rollcall"
        self.origin = parent / "rollcall.git"
        self.variables = {
            "ORG": c.org, "ROLLCALL_URL": url_of(FRONT), "ROLLCALL_TOKEN": new_token("support"),
            "ROLLCALL_GIT": self.origin.as_uri(), "GIT_ALLOW_PROTOCOL": "file",
            "GEM_HOME": str(parent / "gems"), "BUNDLE_USER_HOME": str(parent / "bundler"),
            "COMPOSER_HOME": str(parent / "composer"), "COMPOSER_NO_INTERACTION": "1",
            "COMPOSER_CACHE_DIR": os.devnull,
        }
        if language == "go":
            self._prepare_go(parent / "modules")

    def _prepare_go(self, modules: Path) -> None:
        driver = go(ROOT, "list", "-m", "-f", "{{.Path}}@{{.Version}}", "github.com/lib/pq").strip()
        go(ROOT, "mod", "edit", "-require", driver, self.folder / "go.mod")
        shutil.copy(ROOT / JOBS / "go.sum", self.folder)
        downloads = Path(go(ROOT, "env", "GOMODCACHE").strip(), "cache/download")
        host = GO_REPOSITORY.partition("/")[0]
        # Git may use only files. Without GOINSECURE, Go would then try no scheme at all.
        self.variables |= GO_VARIABLES | {
            "GOMODCACHE": str(modules), "GOFLAGS": "-modcacherw", "GOSUMDB": "off",
            "GOPROXY": downloads.as_uri(), "GOPRIVATE": host, "GOINSECURE": host,
            "GIT_CONFIG_COUNT": "1", "GIT_CONFIG_VALUE_0": f"https://{host}/",
            "GIT_CONFIG_KEY_0": f"url.{self.origin.parent.as_uri()}/.insteadOf",
        }

    def run(self, script: str) -> str:
        return run(script, self.folder, **self.variables)

    def add(self, name: str, text: str) -> None:
        """Appends the text to the file, which may be new."""
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        with (self.folder / name).open("a") as file:
            file.write(text)

    def replace(self, name: str, old: str, new: str) -> None:
        file = self.folder / name
        file.write_text(file.read_text().replace(old, new))

    def move_to_an_image(self, dockerfile: str) -> None:
        """Carries out each COPY and RUN in an empty folder, which then is the application's."""
        image = self.folder.with_name("image")
        image.mkdir()
        self.variables["BUNDLE_FROZEN"] = "true"
        for instruction, rest in re.findall(r"^(COPY|RUN) (.*)", dockerfile, re.M):
            if instruction == "RUN":
                run(rest, image, **self.variables)
                continue
            *sources, target = rest.split()
            for source in (self.folder / name for name in sources):
                if source.is_dir():
                    shutil.copytree(source, image / target, dirs_exist_ok=True)
                else:
                    shutil.copy(source, image / target)
        shutil.rmtree(self.folder)
        self.folder = image
