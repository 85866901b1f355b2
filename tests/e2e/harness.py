"""Operates the cluster that a fixture of tests/conftest.py has prepared."""
import os
import subprocess
from pathlib import Path

from web import connections

STACK = Path(os.environ.get("D", ""))


def shell(command, code=0):
    done = subprocess.run(["bash", "-c", command], cwd=STACK, capture_output=True, text=True)
    assert done.returncode == code, done
    return done.stdout


def up(settings="", folder="$D", port="$P"):
    shell(f'{settings} "$ROOT"/deploy/local up --nodes $NODES --dir {folder} --port {port}')


def down():
    """nginx flushes its logs when it ends."""
    shell('"$ROOT"/deploy/local down --dir $D')
    vars(connections).clear()


def kill(part, signal="TERM"):
    """Ends a process of node 1, and waits until it is gone."""
    shell(f"pid=$(cat $N/{part}.pid) && kill -{signal} $pid && "
          "while grep -qs rollcall /proc/$pid/cmdline; do sleep 0.05; done")


def draw_token(role, name, folder=STACK):
    """Adds a token to the file of a cluster that has not started yet, and returns its secret."""
    secret, *_, line = shell(f'"$ROLLCALL_BIN"/rollcallctl token {name} --role {role}').splitlines()
    with Path(folder, "tokens").open("a") as file:
        print(line, file=file)
    return secret.strip()


def issue(name, host="", authority=""):
    """Writes NAME.pem and NAME.key into the cluster's folder."""
    shell("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
          f"-subj /CN={name} -keyout {name}.key -out {name}.pem"
          + (host and f" -addext subjectAltName={host}")
          + (authority and f" -CA {authority}.pem -CAkey {authority}.key"))
