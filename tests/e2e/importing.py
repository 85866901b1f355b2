"""Imports a text with rollcallctl into a new directory, and reads back its users."""
import itertools
import json
import os
import subprocess
from pathlib import Path
from typing import Any
from urllib.request import Request, urlopen

FOLDER = Path(os.environ["D"])
CTL = Path(os.environ["ROLLCALL_BIN"]) / "rollcallctl"
numbers = itertools.count()


def ctl(code: int, *words: object) -> subprocess.CompletedProcess[str]:
    done = subprocess.run([CTL, *map(str, words), "--socket", os.environ["N"] + "/raft.sock"],
                          capture_output=True, text=True)
    assert done.returncode == code, done
    return done


def file_of(text: str) -> Path:
    file = FOLDER / f"file-{next(numbers)}"
    file.write_bytes(text.encode())
    return file


def users_of(text: str, *options: str) -> list[dict[str, Any]]:
    file = file_of(text)
    urlopen(Request(f"http://127.0.0.1:{os.environ['P']}/directories",
                    json.dumps({"name": file.name}).encode(),
                    {"Content-Type": "application/json"})).close()
    ctl(0, "import", file, "--directory", file.name, *options)
    exported = ctl(0, "export", "-", "--scim", "--directory", file.name).stdout
    return [json.loads(line) for line in exported.splitlines()]
