"""What only the PHP file must do, because of libcurl."""
import shutil
from pathlib import Path

import pytest

from customer import Customer
from harness import STACK, issue
from job import Job, Refused, raises
from relays import relay, removes_ann

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror", "unshare"),
    pytest.mark.parametrize("language, database", [("php", "sqlite")], scope="module"),
]


def _with_system_authorities(job: Job, folder: Path) -> Job:
    """Returns a job that sees the folder as the system's, in a mount namespace of its own."""
    script = 'mount --bind "$0" /etc/ssl/certs && exec "$@"'
    command = ["unshare", "-rm", "sh", "-c", script, folder, *job.command]
    return Job(command, job.log, job.defaults["url"], job.defaults["token"])


def test_the_systems_authorities_count_beside_ssl_cert_file(c: Customer, tmp_path: Path) -> None:
    c.begin("ann")
    c.leave("ann")
    issue("unrelated")
    (tmp_path / "empty.pem").touch()
    with relay("https") as front:
        with raises(Refused, "certificate"):
            removes_ann(c, front, SSL_CERT_FILE=str(STACK / "unrelated.pem"))
        shutil.copy(STACK / "authority.pem", tmp_path / "ca-certificates.crt")
        c.jobs = [_with_system_authorities(c.jobs[0], tmp_path)]
        for file in STACK / "unrelated.pem", tmp_path / "empty.pem":
            removes_ann(c, front, SSL_CERT_FILE=str(file))
