"""`setup --check` finds likely mistakes in ROLLCALL_ATTRIBUTES, which stop no start."""
import os
import subprocess

import pytest

from entry import LOG, make_root, refused, serving

pytestmark = [pytest.mark.cluster(nodes=0), pytest.mark.usefixtures("own_cluster")]


def _check(setting, option="--check"):
    done = subprocess.run(
        [os.environ["ROLLCALL_BIN"] + "/rollcallctl", "setup", option, "--config", "/dev/stdin"],
        input=f"ROLLCALL_ATTRIBUTES={setting}\n", text=True, capture_output=True)
    return done.returncode, done.stderr


def test_a_label_that_contains_an_entry_fails_only_the_check():
    for separator in " ", ";", "; ", "  ", " | ", "\N{NO-BREAK SPACE}":
        setting = f"title,costCenter=Cost center{separator}floor2=Floor"
        code, said = _check(setting)
        assert code == 3 and "entry 2" in said and "'floor2'" in said and "commas" in said, said
        code, said = _check(setting, "--check-start")
        assert code == 0 and "warning: ROLLCALL_ATTRIBUTES: entry 2" in said, said


def test_a_legend_in_brackets_passes_in_silence():
    for label in ("Grade (A=junior; B=senior)", "Grade [low=Low; high=High]",
                  "Kind (of title=Title)", "Stufe (a=1) (b=2; c=3)"):
        code, said = _check(f"grade={label}")
        assert code == 0 and "ROLLCALL_ATTRIBUTES" not in said, said


def test_a_doubtful_label_only_gets_a_warning():
    for label in ("Grade A=junior; B=senior", "Badge id=Id", "Cost center;Floor=Floor",
                  "Level low=1; high=2", "Time: full=Full time", "Type int=Internal",
                  "Cost (EUR) floor=Etage"):
        code, said = _check(f"grade={label}")
        assert code == 0 and "warning: ROLLCALL_ATTRIBUTES: entry 1" in said, said


def test_an_entry_behind_a_legend_fails_the_check():
    for label in "Grade (A=1; B=2) floor=Floor", "Grade A=1 manager=Boss":
        assert _check(f"grade={label}")[0] == 3


def test_other_labels_and_names_pass_in_silence():
    for setting in "a=A b, c=D", "a=x=y", "a=Level 1=low; 2=high", "a=B;", "Title,manager,division":
        code, said = _check(setting)
        assert code == 0 and "ROLLCALL_ATTRIBUTES" not in said, said


def test_a_name_that_scim_has_elsewhere_gets_a_warning():
    for name, path in [("locale", "locale"), ("USERTYPE", "userType"),
                       ("givenName", "name.givenName"), ("country", "addresses.country")]:
        code, said = _check(f"badge,{name}=Label")
        assert code == 0 and f"'{name}' is not read from SCIM's own '{path}'" in said, said


@pytest.mark.needs("namespaces")
def test_the_first_start_of_a_container_only_warns():
    settings = {"ROLLCALL_ATTRIBUTES": "department=Department manager=Manager",
                "ROLLCALL_BACKUP_DIR": "/data/backups"}
    make_root()
    refused(settings | {"ROLLCALL_ATTRIBUTES": "badge floor"}, "ROLLCALL_ATTRIBUTES")
    refused(settings | {"ROLLCALL_BACKUP_RECIPIENTS": "typo"}, "ROLLCALL_BACKUP_RECIPIENTS")
    with serving(settings, until="backup: saved"):
        assert LOG.read_text().count("warning: ROLLCALL_ATTRIBUTES: entry 1") == 1
