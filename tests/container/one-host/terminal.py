#!/usr/bin/env -S python3 -B
"""Runs a command at a terminal, and types the secret key at its prompt. Fails if the key is shown.

    terminal.py KEY_FILE COMMAND…
"""
import os
import pty
import signal
import sys
from pathlib import Path


def read(terminal: int) -> bytes:
    try:
        return os.read(terminal, 4096)
    except OSError:  # Linux reports a closed terminal as an error.
        return b""


def main(key_file: str, *command: str) -> int | str:
    key = Path(key_file).read_bytes().split()[-1]
    child, terminal = pty.fork()
    if child == 0:
        os.execvp(command[0], command)
    signal.alarm(60 * int(os.environ.get("PATIENCE", "1")))
    shown, has_typed = b"", False
    while text := read(terminal):
        os.write(1, text)
        shown += text
        if not has_typed and b"not shown): " in shown:
            os.write(terminal, key + b"\r")
            has_typed = True
    if not has_typed:
        return "the command did not ask for the key"
    if key in shown:
        return "the terminal showed the key"
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


sys.exit(main(*sys.argv[1:]))
