"""The life of an installed host that began alone, on loopback and without a token file."""
import re
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import STACK, shell
from hosts import HTTP, STOP, block, typed
from scim import same
from waiting import wait_until
from web import bearer, connections, send

pytestmark = pytest.mark.slow

START = "systemctl enable --now rollcall.target"
REMEDY = "rollcallctl setup --token && systemctl restart rollcall-app"


def status(token="", path="/users"):
    vars(connections).clear()
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    return send(HTTP[1], "GET", path, None, headers).status


def only_a_first_interactive_setup_makes_a_token():
    answers = r"printf '\n\n127.0.0.1:8080\n'"
    command = "$ROLLCALL_BIN/rollcallctl setup --config $D/asked/rollcall.conf"
    said = [shell(f'{answers} | script -qec "{command}" /dev/null') for _ in range(2)]
    same(["rc_" in text for text in said], [True, False])


def a_scripted_setup_makes_a_token():
    for number, options in enumerate(["", "--http 127.0.0.1:8080", "--cluster shop"]):
        folder = STACK / f"scripted-{number}"
        folder.mkdir()
        said = shell(f"$ROLLCALL_BIN/rollcallctl setup {options} --config {folder}/rollcall.conf "
                     "</dev/null")
        assert "rc_" in said, said
        assert f"\nROLLCALL_TOKENS={folder}/tokens\n" in (folder / "rollcall.conf").read_text()


def starts_without_a_token_file_and_names_the_remedy():
    (STACK / "etc-1/rollcall.conf").write_text("ROLLCALL_HTTP=127.0.0.1:8080\n")
    for option in "--check", "--check-start":
        said = typed(1, f"rollcallctl setup {option} 2>&1")
        assert "are refused" in said and REMEDY in said, said
    typed(1, START)
    wait_until(lambda: status() == 401)


def stops_reading_its_log(admin):
    def scrubbed():
        page = send(HTTP[1], "GET", "/metrics", None, bearer(admin)).body.decode()
        return int(re.search(r"^rollcall_wal_scrubbed_bytes_total (\d+)", page, re.M)[1])

    def rests():
        before = scrubbed()
        time.sleep(1.2)  # A pass reads twice a second.
        return 0 < before == scrubbed()

    wait_until(rests)


def the_remedy_gives_it_tokens():
    alice, line = typed(1, block("secure", "rollcallctl token")).splitlines()
    (STACK / "etc-1/tokens").write_text(line)
    assert "tokens is unused" in typed(1, "rollcallctl setup --check 2>&1")
    admin = re.search(r"rc_\S+", typed(1, REMEDY))[0]
    same([status(token) for token in ("", admin, alice)], [401, 200, 200])
    assert "warning" not in typed(1, "rollcallctl setup --check 2>&1")
    return admin


def gets_a_standby_that_lacks_the_copy_script():
    typed(1, block("repair", "member address"))
    with (STACK / "etc-1/rollcall.conf").open("a") as conf:
        conf.write(f"ROLLCALL_BACKUP_DIR={STACK}\nROLLCALL_BACKUP_COPY={STACK}/copy\n")
    typed(1, block("backup", "setup host"))
    with ThreadPoolExecutor() as pool:
        join = block("backup", "setup --join") + block("backup", "enable --now")
        joining = pool.submit(typed, 4, "exec 2>&1;" + join)
        typed(1, block("backup", "member add 4"))
    assert "backup-copy.env" in joining.result()
    assert f"needs {STACK}/copy" in typed(4, "rollcallctl setup --check 2>&1")


def renews_its_own_certificate():
    conf, certificate = STACK / "etc-1/rollcall.conf", STACK / "etc-1/tls/node.pem"
    settings, old = conf.read_text(), certificate.read_text()
    for command in "setup host", "setup --join":
        typed(1, block("secure", command).replace("2", "1"))
    assert certificate.read_text() != old
    same(conf.read_text(), settings)
    typed(1, "systemctl restart rollcall-node")
    wait_until(lambda: status(path="/readyz") == 200)


def gets_no_file_that_founds_a_cluster_on_its_empty_disk():
    typed(1, f"{STOP}; rm -r /var/lib/rollcall/wal")
    assert "ROLLCALL_JOIN" in typed(1, "rollcallctl setup host 1 10.0.0.1 2>&1", 1)
    typed(1, """sed -i s/^ROLLCALL_MEMBERS.*/ROLLCALL_JOIN=10.1.0.4/ /etc/rollcall/rollcall.conf
                rollcallctl setup host 1 10.0.0.1 && rollcallctl setup --join rollcall-host-1""")


@pytest.mark.cluster(nodes=0, ROLLCALL_WORKERS=1)
@pytest.mark.usefixtures("own_cluster")
def test_gets_tokens_grows_and_renews_by_the_guides() -> None:
    shell("mkdir asked {etc,node}-{1,4}")
    try:
        only_a_first_interactive_setup_makes_a_token()
        a_scripted_setup_makes_a_token()
        starts_without_a_token_file_and_names_the_remedy()
        stops_reading_its_log(the_remedy_gives_it_tokens())
        gets_a_standby_that_lacks_the_copy_script()
        renews_its_own_certificate()
        gets_no_file_that_founds_a_cluster_on_its_empty_disk()
    finally:
        for host in 1, 4:
            typed(host, f"{STOP} || true")
