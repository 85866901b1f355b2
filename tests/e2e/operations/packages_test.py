"""What deploy/packages says on other systems. Stand-ins on the PATH describe each system.

tests/portable/run lets the script install on a real Debian.
"""
import os
import shlex
import shutil
import subprocess

import pytest

from local_stack import ROOT

CONTAINER = "docker compose -f deploy/container/try/compose.yml up --build --no-log-prefix"


class System:
    def __init__(self, folder):
        self.folder = folder
        self.variables = {name: value for name, value in os.environ.items()
                          if name not in ("CC", "COMPILER", "ROLLCALL_REDIS")}
        self.variables["PATH"] = f"{folder}:{os.environ['PATH']}"

    def has(self, program, script):
        (self.folder / program).write_text(f"#!/bin/sh\n{script}\n")
        (self.folder / program).chmod(0o755)

    def has_compiler(self, name, gnu, clang=None):
        """It only tells its version. clang calls itself GCC 4."""
        self.has(name, f"echo '#define __GNUC__ {gnu}'"
                 + (f"; echo '#define __clang_major__ {clang}'" if clang else ""))

    def compiler(self):
        return subprocess.check_output(["deploy/packages", "--compiler"], env=self.variables,
                                       cwd=ROOT, text=True).strip()

    def has_header(self, name, text):
        (self.folder / name).write_text(text)
        self.variables["CPPFLAGS"] = f"-I{self.folder}"

    def has_utf8proc(self, major, minor):
        self.has_header("utf8proc.h", f"#define UTF8PROC_VERSION_MAJOR {major}\n"
                                      f"#define UTF8PROC_VERSION_MINOR {minor}\n")

    def run(self, *command):
        done = subprocess.run(command, env=self.variables, cwd=ROOT, text=True, capture_output=True)
        assert (done.returncode != 0) == bool(done.stderr), done
        return done.stderr

    def check(self, groups, shell="sh"):
        return self.run(shell, "deploy/packages", "--check", *groups.split())

    def refuses(self, reason, shell="sh"):
        [sentence] = self.check("build run", shell).splitlines()
        assert reason in sentence and sentence.endswith(CONTAINER)


@pytest.fixture
def system(tmp_path):
    return System(tmp_path)


@pytest.mark.parametrize("shell", ["sh", "bash"])
@pytest.mark.parametrize("name", ["Darwin", "MINGW64_NT-10.0", "FreeBSD"])
def test_only_linux_builds_the_server_and_every_system_the_clients(system, name, shell):
    system.has("uname", f"echo {name}")
    system.refuses(f"needs Linux, but this system is {name}", shell)
    assert system.check("examples", shell) == ""


@pytest.mark.parametrize("target", ["run", "demo", "test"])
def test_make_refuses_before_it_builds(system, target):
    system.has("uname", "echo Darwin")
    for name in [name for name in system.variables if name.startswith(("MAKE", "MFLAGS"))]:
        del system.variables[name]
    # `make test` prints its errors to standard output.
    said = system.run("sh", "-c", f"make {target} B={system.folder}/build >&2")
    assert said.count(CONTAINER) == 1
    assert not (system.folder / "build").exists()


def test_a_system_with_musl_is_refused(system):
    system.has("ldd", "echo 'musl libc (x86_64)' >&2; exit 1")
    system.refuses("needs glibc, but this system has musl")


def test_a_compiler_for_musl_is_refused(system):
    system.has_header("features.h", "#define _FEATURES_H\n")
    system.variables["CC"] = "gcc -nostdinc"
    system.refuses("has musl")


@pytest.mark.parametrize("version, is_fit", [
    ("nginx/1.18.0 (Ubuntu)", False), ("nginx/1.19.4", False), ("openresty/1.19.3.2", False),
    ("nginx/1.9.15", False), ("nginx/1.19.5", True), ("nginx/1.19.10", True),
    ("freenginx/1.27.2", True), ("nginx/2.0.0", True), ("unknown", True)])
def test_nginx_needs_the_option_for_its_error_log(system, version, is_fit):
    system.has("nginx", f"echo 'nginx version: {version}' >&2")
    if is_fit:
        assert system.check("build run") == ""
    else:
        system.refuses("needs nginx 1.19.5 or later")
        assert system.check("build") == ""


@pytest.mark.parametrize("version, is_fit", [
    ("Redis server v=6.0.16", False), ("Redis server v=5.0.14", False),
    ("Redis server v=6.2.0", True), ("Redis server v=10.0.1", True), ("Server v=7.2.5", True)])
def test_redis_needs_the_directives_of_its_configuration(system, version, is_fit):
    system.has("redis-server", f"echo '{version} sha=00000000:0 malloc=jemalloc-5.2.1 bits=64'")
    if not is_fit:
        system.refuses(f"needs Redis 6.2 or later, but this system has {version.split('=')[1]}")
        system.variables["ROLLCALL_REDIS"] = "127.0.0.1:6379"
    assert system.check("build run") == ""


@pytest.mark.parametrize("major, minor, is_fit", [(2, 7, False), (2, 8, True), (2, 10, True),
                                                  (3, 0, True)])
def test_utf8proc_is_judged_by_its_header(system, major, minor, is_fit):
    system.has_utf8proc(major, minor)
    if is_fit:
        assert system.check("build run") == ""
    else:
        system.refuses("needs utf8proc 2.8 or later, but this system has 2.7")
        assert system.check("build") == ""


@pytest.mark.parametrize("group, program, output, minimum, found", [
    ("demo", "node", "v18.20.4", "Node.js 26", "18.20.4"),
    ("browser", "node", "", "Node.js 26", "none"),
    ("mirror", "go", "go version go1.19.8 linux/amd64", "Go 1.27", "1.19.8"),
    ("lint", "go", "", "Go 1.27", "none"),
    ("java", "javac", "javac 17.0.15", "JDK 25", "17.0.15"),
    ("lint", "mvn", "Apache Maven 3.8.7", "Maven 3.10", "3.8.7")])
def test_an_old_toolchain_is_named(system, group, program, output, minimum, found):
    system.has("go", "echo go version go1.27.0 linux/amd64")
    system.has("javac", "echo javac 25")
    system.has(program, f"echo '{output}'")
    [sentence] = system.check(group).splitlines()
    assert f"install {minimum} or later" in sentence and sentence.endswith(f"has {found}")
    assert system.check("build run") == ""


def test_the_printed_command_ignores_the_toolchains_of_root(system):
    system.has("node", "echo v18.20.4")
    system.variables["SUDO_COMMAND"] = f"{ROOT}/deploy/packages demo"
    assert system.check("demo") == ""


@pytest.mark.parametrize("gcc, chosen", [(14, "gcc"), (13, "clang-22")])
def test_clang_22_takes_the_place_of_an_old_gcc(system, gcc, chosen):
    system.has_compiler("gcc", gcc)
    system.has("gcc-14", "exit 127")
    system.has_compiler("clang-22", 4, 22)
    assert system.compiler() == chosen


@pytest.mark.parametrize("version, package", [("12.11", "clang-22"), ("13.1", "gcc")])
@pytest.mark.needs("mounts")
def test_a_debian_without_a_compiler_gets_one_that_knows_c23(system, version, package):
    for name in "gcc", "gcc-14", "clang-22", "clang":
        system.has(name, "exit 127")
    script = f"""mount -t tmpfs empty /etc && echo {version} >/etc/debian_version &&
        deploy/packages --list build"""
    system.has("awk", f'exec {os.path.realpath(shutil.which("awk"))} "$@"')  # Its link is in /etc.
    listed = subprocess.check_output(["unshare", "-rm", "sh", "-c", script], env=system.variables,
                                     cwd=ROOT, text=True)
    assert {"gcc", "clang-22"}.intersection(listed.split()) == {package}


@pytest.mark.parametrize("gnu, clang, is_fit", [(13, None, False), (14, None, True),
                                                (4, 18, False), (4, 19, True)])
def test_a_named_compiler_must_know_c23(system, gnu, clang, is_fit):
    system.has_compiler("own-cc", gnu, clang)
    system.variables["CC"] = "own-cc"
    said = system.check("build")
    assert said == "" if is_fit else "needs GCC 14 or clang 19 or later, but 'own-cc'" in said


def test_the_compiler_is_the_one_that_cc_names(system):
    system.has("gcc", "exit 1")
    # A compiler cache looks for gcc on the PATH again, where it would find the stand-in.
    real_path = shlex.quote(os.environ["PATH"])
    system.has("cross-cc", f'PATH={real_path} exec gcc "$@"')
    system.variables["CC"] = "cross-cc -O1"
    assert system.check("build run") == ""
    system.variables["CC"] = "absent-cc"
    assert "the compiler 'absent-cc' does not run" in system.check("build")


@pytest.mark.skipif(not shutil.which("apt-get"), reason="only systems with apt get a command")
def test_the_printed_command_is_this_script_with_its_path_and_compiler(system):
    script = system.folder / "O'Brien's José" / "packages"
    script.parent.mkdir()
    shutil.copy(ROOT / "deploy/packages", script)
    system.variables["COMPILER"] = "gcc-99"
    command = system.run(script, "--check", "build", "examples").splitlines()[-1]
    assert shlex.split(command) == ["sudo", "env", "CC=gcc-99", str(script), "build", "examples"]


def install(system, apt, then):
    """Runs the script on empty folders in place of the system's. apt installs the package `a`."""
    system.has("dpkg-deb", "echo a")
    system.has("dpkg-query", f"""[ $1 = -L ] || exec cat {system.folder}/state
        [ $2 != a ] || printf '/usr/lib/systemd/%s\\n' system/a.service user/a.socket""")
    (system.folder / "state").write_text("")
    system.has("apt-get", f"""for word; do
            case $word in DPkg::Pre-Install-Pkgs::=*) echo a.deb | sh -c "${{word#*=}}" ;; esac
        done
        {apt}""")
    script = f"""for folder in /etc /run /usr/sbin /var/lib; do
            mount -t tmpfs empty $folder || exit
        done
        mkdir /var/lib/dpkg && deploy/packages calc 2>&1
        {then}"""
    return subprocess.check_output(["unshare", "-rm", "sh", "-c", script], env=system.variables,
                                   cwd=ROOT, text=True)


def enable(unit):
    """Returns the command that enables a unit such as system/a.service."""
    folder = f"/etc/systemd/{os.path.dirname(unit)}/default.target.wants"
    return f"mkdir -p {folder} && ln -s /lib/systemd/{unit} {folder}"


LEFT = "find /etc /usr/sbin ! -type d | sort | sed 's/^/left /'"


@pytest.mark.needs("mounts")
@pytest.mark.parametrize("can_finish", [True, False])
def test_an_interrupted_installation_is_finished_without_its_services(system, can_finish):
    """apt ends after unpacking."""
    state = system.folder / "state"
    system.has("dpkg", f"""{str(can_finish).lower()} || exit
        ! /usr/sbin/policy-rc.d a start || touch /etc/started
        {enable("system/a.service")} && echo installed a >{state}""")
    said = install(system, f"[ -s {state} ] || {{ echo unpacked a >{state}; kill $PPID; }}",
                   f"{LEFT}; cat {state}")
    assert "left " not in said
    if can_finish:
        assert said.endswith("sudo systemctl enable --now a\ninstalled a\n")
    else:
        assert "may start and enable their services: a\n" in said


@pytest.mark.needs("mounts")
def test_only_the_units_of_its_own_packages_are_disabled(system):
    """Somebody else enables the units named `b` meanwhile."""
    units = "system/a.service", "system/b.service", "user/a.socket", "user/b.socket"
    said = install(system, " && ".join(map(enable, units)), LEFT)
    assert said.splitlines()[-4:] == ["    sudo systemctl enable --now a",
                                      "    sudo systemctl --global enable a.socket",
                                      "left /etc/systemd/system/default.target.wants/b.service",
                                      "left /etc/systemd/user/default.target.wants/b.socket"]


@pytest.mark.needs("mounts")
def test_its_policy_lets_no_other_installation_start_a_disabled_service(system):
    """invoke-rc.d puts the action in brackets if the service is disabled."""
    said = install(system, "cp /usr/sbin/policy-rc.d /run", """
        for action in start '(start)' '(restart)' stop; do
            /run/policy-rc.d --quiet nginx "$action" 5; echo $?
        done""")
    assert said.split()[-4:] == ["0", "101", "101", "0"]
