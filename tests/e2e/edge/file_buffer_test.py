"""nginx buffers a customer's file in memory under deploy/local and deploy/node."""
import socket
from pathlib import Path

import pytest

from harness import down, shell
from scim import FRONT, Directory
from waiting import wait_until

pytestmark = pytest.mark.cluster(ROLLCALL_WORKERS=1)


def file_system_of_buffer(directory: Directory, port: int, folder: str) -> str:
    """Sends the beginning of a file, and looks at what the nginx of this folder holds open."""
    search = (f"for worker in $(pgrep -P $(cat {folder}/nginx.pid)); do "
              "find /proc/$worker/fd -lname '*/0* (deleted)' -exec stat -f -c %T {} +; done")
    with socket.create_connection(("127.0.0.1", port)) as connection:
        connection.sendall(f"PUT {directory.root}/source/file HTTP/1.0\r\n"
                           f"Authorization: {directory.bearer['Authorization']}\r\n"
                           "Content-Length: 900000\r\n\r\n".encode() + b"a" * 200000)
        return wait_until(lambda: shell(f"{search}; true").strip())


def test_no_edge_writes_a_file_to_its_disk(cluster: Path, d: Directory) -> None:
    assert file_system_of_buffer(d, FRONT, "$D") == "tmpfs"
    assert file_system_of_buffer(d, FRONT + 1, "$N") == "tmpfs"
    down()
    shell('"$ROOT"/deploy/node up --id 1 --dir $N --http 127.0.0.1:$P')
    assert file_system_of_buffer(d, FRONT, "$N") == "tmpfs"
    # The folder of this test may itself be in memory.
    assert f"client_body_temp_path {cluster}" not in (cluster / "node-1/large.conf").read_text()
