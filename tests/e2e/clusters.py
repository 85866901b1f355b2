"""deploy/examples/clusters.conf in a real nginx, before the stack and a second cluster."""
import os
import re
import subprocess
from contextlib import contextmanager
from pathlib import Path
from typing import Iterator

from scim import FRONT
from waiting import wait_until

PROXY = FRONT + 50
FOLDER = Path(os.environ["D"], "proxy")
NGINX = ["nginx", "-p", str(FOLDER), "-c", "nginx.conf", "-e", "error.log"]
PATH = os.environ["PATH"] + ":/usr/sbin"


@contextmanager
def proxy(second_port: int, locations: str = "") -> Iterator[int]:
    """Runs nginx at PROXY, and gives its process id. The stack must have three nodes."""
    text = Path(os.environ["ROOT"], "deploy/examples/clusters.conf").read_text()
    text = re.sub(r"10\.0\.1\.(\d):8080", lambda host: f"127.0.0.1:{FRONT + int(host[1])}", text)
    text = re.sub(r"10\.0\.2\.\d:8080", f"127.0.0.1:{second_port}", text)
    text = text.replace("location / {", locations + " location / {")
    temporary = " ".join(f"{kind}_temp_path {kind};"
                         for kind in ("client_body", "fastcgi", "proxy", "scgi", "uwsgi"))
    user = "user root;" if os.geteuid() == 0 else ""  # Nobody else can enter the folder.
    FOLDER.mkdir()
    (FOLDER / "clusters.conf").write_text(text.replace("listen 8080", f"listen 127.0.0.1:{PROXY}"))
    (FOLDER / "nginx.conf").write_text(
        f"daemon off; {user} pid nginx.pid; events {{}} "
        f"http {{ access_log off; {temporary} include clusters.conf; }}")
    nginx = subprocess.Popen(NGINX, env={"PATH": PATH})
    try:
        wait_until((FOLDER / "nginx.pid").exists)
        yield nginx.pid
    finally:
        nginx.terminate()
        nginx.wait()
