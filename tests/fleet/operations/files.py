"""What happens to customers who send files. uploader.py compares each file with a model."""
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from file_judge import children
from file_model import held_users
from fleet import Actor, Skip, operation
from journal import note
from uploader import Uploader


def send(u: Uploader, is_attended: bool, is_damaged: bool) -> None:
    with u.explaining():
        u.prepare(is_attended, is_damaged)
        u.send()
    u.follow_events()


@operation("file", 2)
def send_file(a: Actor, u: Uploader) -> None:
    send(u, is_attended=False, is_damaged=False)


@operation("file", 3)
def send_damaged_file(a: Actor, u: Uploader) -> None:
    send(u, is_attended=False, is_damaged=True)


@operation("file", 2)
def preview_and_confirm(a: Actor, u: Uploader) -> None:
    send(u, is_attended=True, is_damaged=a.randrange(5) == 0)


@operation("file", 2)
def decide_what_waits(a: Actor, u: Uploader) -> None:
    for _ in range(3):
        if not held_users(u.state):
            send(u, is_attended=False, is_damaged=True)
    has_removals = held_users(u.state)
    with u.explaining():
        u.decide()
    u.follow_events()
    if not has_removals:
        raise Skip


@operation("file", 2)
def send_beside_faults(a: Actor, u: Uploader) -> None:
    """The other operations keep faults away while their file is written."""
    with u.explaining():
        u.prepare_any()
        u.send_under_faults()
        u.send_again()
    u.follow_events()


@operation("file")
def kill_during_upload(a: Actor, u: Uploader) -> None:
    stack = a.fleet.stack
    with u.explaining():
        u.prepare_any()
        with stack.faulting, ThreadPoolExecutor(1, "upload") as pool:
            upload = pool.submit(u.send_under_faults)
            while not (running := children(stack.folder, u.name)) and not upload.done():
                time.sleep(0.002)
            if running and a.randrange(3):
                note(f"signal SIGKILL to the child of {u.name}")
                with suppress(ProcessLookupError):
                    os.kill(running[0], signal.SIGKILL)
            elif running:
                stack.kill(f"{a.node()}/{a.choice(['raft', 'app-master', 'nginx'])}")
        upload.result()
        u.send_again()
    u.follow_events()
    if not running:
        raise Skip


@operation("file")
def preview_costly_file(a: Actor, u: Uploader) -> None:
    """These files occupy a child, for which the other customers then wait."""
    header = b"Employee ID,Name,Groups\n"
    u.file = a.choice([header + b'"' * (1 << 20), header + b"," * (3 << 20),
                       a.randbytes(1 << 20), header + b"no id\0\xff\n" * 50_000])
    assert (refusal := u.refusal("preview")).status == 422, f"{u.name}: {refusal.body[:500]}"
    u.await_children()


@operation("file")
def send_with_foreign_token(a: Actor, u: Uploader) -> None:
    other = a.choice([one for one in a.fleet.uploaders if one is not u])
    for token, status in (other.token, 404), (a.fleet.read_token, 403):
        refusal = u.refusal(a.choice(["preview", "file"]), token)
        assert refusal.status == status, f"{u.name}: {refusal}"


@operation("file")
def send_while_frozen(a: Actor, u: Uploader) -> None:
    u.client.ask("PATCH", u.root, {"frozen": True})
    assert (refusal := u.refusal("file")).status == 429, f"{u.name}: {refusal}"
    u.await_children()
    u.client.ask("PATCH", u.root, {"frozen": False})
