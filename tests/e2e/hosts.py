"""Types the manual's commands for installed hosts. A host is two folders, `etc-N` and `node-N`, and
deploy/node stands in for systemd."""
import os
import re
from pathlib import Path

from harness import shell
from scim import FRONT

HOSTS = 1, 2, 3, 4
HTTP = {host: FRONT + 60 + host for host in HOSTS}
RAFT = {host: FRONT + 70 + host for host in HOSTS}
STOP = "systemctl stop rollcall.target 'rollcall*'"
TOOLS = r"""
set -e
unset DEPLOY_TRIAL
rollcallctl() {
    [ $1 != setup ] || set -- "$@" --config /etc/rollcall/rollcall.conf
    ROLLCALL_DIR=/var/lib/rollcall/wal ROLLCALL_SOCKET=/run/rollcall/raft.sock \
        "$ROLLCALL_BIN"/rollcallctl "$@"
}
runuser() { "${@:4}"; }
scp() { test -s $1; }
end_part() {
    pid=$(cat /run/rollcall/$1.pid) && kill $pid
    while grep -qs rollcall /proc/$pid/cmdline; do sleep 0.05; done
}
deploy() {
    set -a && . /etc/rollcall/rollcall.conf
    "$ROOT"/deploy/node "$@" --dir /var/lib/rollcall
}
start_parts() {
    . /etc/rollcall/rollcall.conf
    deploy up --id ${ROLLCALL_ID:-1} --http $http ${ROLLCALL_RAFT:+--raft $ROLLCALL_RAFT} \
        ${ROLLCALL_JOIN:+--join $ROLLCALL_JOIN} ${ROLLCALL_MEMBERS:+--cluster $ROLLCALL_MEMBERS}
}
systemctl() (
    case $* in
    'stop rollcall-node') end_part raft ;;
    'stop rollcall.target rollcall*') "$ROOT"/deploy/node down --dir /var/lib/rollcall ;;
    'enable --now rollcall.target') start_parts ;;
    'restart rollcall-node') end_part raft && start_parts ;;
    'restart rollcall-app') end_part app && start_parts ;;
    'reload rollcall-'*) deploy reload ;;
    *) false ;;
    esac
)
"""


def typed(host, commands, code=0):
    text = re.sub(r"/(var/lib|run)/rollcall", f"$D/node-{host}", TOOLS + commands)
    text = re.sub(r"10\.\d\.0\.(\d)(:7000)?", lambda at: f"127.0.0.1:{RAFT[int(at[1])]}", text)
    text = text.replace("/etc/rollcall", f"$D/etc-{host}")
    return shell(f"http=127.0.0.1:{HTTP[host]}" + text, code)


def block(page, text):
    """Returns the first block of commands in an operator's guide that contains the text."""
    content = Path(os.environ["ROOT"], f"docs/operate/{page}.md").read_text()
    return next(one for one in re.findall(r"(?:^ {4}.*\n)+", content, re.M) if text in one)
