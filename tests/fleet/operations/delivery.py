"""What applications do to their endpoints, and how their receivers fail."""
from directory import Directory
from fleet import SMALL_QUOTA_BYTES, Actor, Skip, operation
from journal import wait_until
from operations.writes import toggle_user
from receiver import HANG_UP, Receiver


def churn(d: Directory, count: int) -> None:
    """Adds this many times 28 KB to the history, in events that no typed endpoint wants."""
    with d.lock:
        user = d.add_user({"userName": d.text(), "externalId": d.text(), "active": True})
        for _ in range(count):
            d.change(user, title=d.text().ljust(28_000, "."))
        d.delete(user)


def expire_events(d: Directory) -> None:
    """Writes until all events up to now have expired. They get little unused quota to wait in."""
    def have_expired() -> bool:
        churn(d, 13)
        oldest = d.ask("GET", "/events?limit=2").json["events"]
        return all(one["sequence"] > last for one in oldest if one["type"] != "events.lost")

    with d.lock:
        last = d.last
        d.ask("PATCH", "", {"quota_bytes": d.ask("GET", "").json["bytes"] + 100_000})
        wait_until(have_expired, f"the expiry of event {last} of {d.name}")
        d.ask("PATCH", "", {"quota_bytes": d.quota_bytes})


def seek(r: Receiver, d: Directory, sequence: int) -> None:
    r.lanes[d.name].seek(sequence)
    r.ask("POST", "/seek", {"directory": d.name, "sequence": sequence}, (204,))


@operation("application", 6)
def deliver(a: Actor, r: Receiver, d: Directory) -> None:
    toggle_user(a, d)
    r.await_events(d)


@operation("application", 2)
def replay(a: Actor, r: Receiver, d: Directory) -> None:
    with d.lock:
        seek(r, d, max(d.first, d.last - a.randrange(30)))
    r.await_events(d)


@operation("application")
def skip(a: Actor, r: Receiver, d: Directory) -> None:
    """The receiver never takes the skipped event, so the next one comes only after a real skip."""
    with d.lock:
        r.await_events(d)
        refused = f'"directory":"{d.name}"'.encode(), f'"sequence":{d.last + 1},'.encode()
        with r.answering(lambda post: 422 if all(one in post.body for one in refused) else 200):
            toggle_user(a, d)
            seek(r, d, d.last + 1)
            deliver(a, r, d)


@operation("application")
def rotate_secret(a: Actor, r: Receiver, d: Directory) -> None:
    r.secrets.append(r.ask("POST", "/rotate")["secret"])
    with r.answering(lambda post: 200 if post.is_signed(r.secrets[-1]) else 401):
        deliver(a, r, d)


@operation("application")
def require_header(a: Actor, r: Receiver, d: Directory) -> None:
    value = f"Bearer {a.getrandbits(64)}"
    shown = r.ask("PATCH", "", {"headers": {"Authorization": value}})
    assert value not in str(shown), shown
    with r.answering(lambda post: 200 if post.headers["Authorization"] == value else 401):
        deliver(a, r, d)


@operation("application", 2)
def fail_briefly(a: Actor, r: Receiver, d: Directory) -> None:
    status = a.choice([HANG_UP, 302, 422, 500])
    with r.answering(lambda _: status):
        toggle_user(a, d)
        wait_until(lambda: r.refused, f"a webhook of {d.name} to receiver {r.name}")
    r.await_events(d)


@operation("application")
def refuse_during_deploy(a: Actor, r: Receiver, d: Directory) -> None:
    """A saved failure raises no warning yet. later.py has one that lasts."""
    def is_saved() -> bool:
        return any(one["directory"] == d.name and one.get("status") == 502
                   for one in r.ask("GET")["failing"])

    with d.lock, r.answering(lambda post: 502 if post.directory == d.name else 200):
        toggle_user(a, d)
        wait_until(is_saved, f"a failure of {d.name} at receiver {r.name}")
        assert "delivery" not in (shown := d.warnings()), f"{d.name}: {shown}"
        wait_until(lambda: d.ask("GET", "/delivery", token=d.token["token"]).json["failing"],
                   f"that failure in /delivery of {d.name}")
    r.ask("PATCH", "", {})
    r.await_events(d)


@operation("application")
def go_away(a: Actor, r: Receiver, d: Directory) -> None:
    with r.away():
        toggle_user(a, d)
        wait_until(lambda: r.ask("GET")["failing"], f"a failure of {d.name} at receiver {r.name}")
    r.await_events(d)


@operation("application")
def refuse_all_others(a: Actor, r: Receiver, d: Directory) -> None:
    """Each 429 asks for a pause of an hour, which must not hold up the healthy directory."""
    if r.owner:
        raise Skip
    with r.answering(lambda post: 200 if post.directory == d.name else 429):
        for other in a.sample(a.fleet.honest, 11):
            toggle_user(a, other)
        wait_until(lambda: len(r.refused) >= 10, f"webhooks of ten directories to {r.name}")
        deliver(a, r, d)
    r.ask("PATCH", "", {})


@operation("application", 2)
def limit_bodies(a: Actor, r: Receiver, d: Directory) -> None:
    if r.batch == 1 or r.lanes[d.name].types:
        raise Skip
    with r.answering(lambda post: 413 if len(post.body) > 100_000 else 200):
        with r.paused():
            churn(d, 4)
        r.await_events(d)
    if not r.refused:
        raise Skip


@operation("application", 2)
def pause_until_events_expire(a: Actor, r: Receiver, d: Directory) -> None:
    if d.quota_bytes != SMALL_QUOTA_BYTES:
        raise Skip
    losses = r.lanes[d.name].losses
    with r.paused():
        toggle_user(a, d)
        expire_events(d)
    r.await_events(d)
    if r.lanes[d.name].losses == losses:
        raise Skip


@operation("application")
def pause_until_other_types_expire(a: Actor, r: Receiver, d: Directory) -> None:
    if d.quota_bytes != SMALL_QUOTA_BYTES or not r.lanes[d.name].types:
        raise Skip
    r.await_events(d)
    with r.paused():
        expire_events(d)
    deliver(a, r, d)
