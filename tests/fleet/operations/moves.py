"""What an operator does with two clusters. The receiver is compared after each operation."""
import claims
import reports
from attention import Attention
from clusters import Cluster, Clusters, Movable, clock
from fleet import Actor, operation
from operations.connecting import start_again, unassign_group
from operations.domains import change_domains, claim, shared_domain
from operations.own_roles import declare_role, delete_and_declare_role
from operations.roles import map_group
from operations.rules import change_attribute, replace_rules
from operations.warnings import warnings_of
from operations.writes import create_group, create_user, delete_user, toggle_user

KEPT_MAX = 6  # of the second cluster's backups, and of the copies of the receiver's database


def write(a: Actor, d: Movable) -> None:
    a.choice([create_user, delete_user, create_group, map_group, unassign_group, start_again])(a, d)
    a.choice([declare_role, delete_and_declare_role, replace_rules, change_attribute])(a, d)
    change_domains(a, d)
    toggle_user(a, d)


def directory_in(a: Actor, c: Clusters, home: Cluster) -> Movable:
    """Returns a directory that has just been changed."""
    if len(c.living_in(home)) < 2:
        c.movable.append(Movable(home, next(a.fleet.numbers)))
        a.fleet.fill(c.movable[-1])
    d = a.choice(c.living_in(home))
    write(a, d)
    return d


def keep_backups(a: Actor, c: Clusters) -> None:
    c.check()
    c.backups.append(c.back_up(c.second))
    c.copies.append((next(clock), c.application.copy()))
    if len(c.backups) > KEPT_MAX:
        c.backups.pop(a.randrange(1, KEPT_MAX)).path.unlink()
        c.copies.pop(a.randrange(KEPT_MAX))[1].close()


def begin_move(a: Actor, c: Clusters, d: Movable) -> tuple[Cluster, Cluster]:
    keep_backups(a, c)
    d.home.ctl("directory", "freeze", d.name)
    d.save()
    return d.home, c.other(d.home)


def move(a: Actor, c: Clusters, d: Movable) -> None:
    """One verified domain is free in the new cluster, and a resident there holds another."""
    free, held = shared_domain(d), shared_domain(d)
    residents = c.living_in(c.other(d.home))[:1]
    for holder, domain in (d, free), (d, held), *((one, held) for one in residents):
        claim(a, holder, domain)
        claims.set_verified(holder, domain, True)
    reports.confirm(d)
    old, new = begin_move(a, c, d)
    frozen_at = d.last
    d.load_into(new)
    d.check_roles()
    claims.check(d)
    reports.check(d)
    write(a, d)
    c.check()
    newest, = old.client.ask("GET", f"{d.root}/events?order=desc&limit=1").json["events"]
    assert newest["sequence"] == frozen_at, f"{d.name} is frozen, and has got {newest}"
    old.remove_copy(d)


@operation("operator", 3)
def finish_move(a: Actor, c: Clusters) -> None:
    move(a, c, directory_in(a, c, a.choice(c.both)))


@operation("operator")
def reverse_move(a: Actor, c: Clusters) -> None:
    d = directory_in(a, c, a.choice(c.both))
    move(a, c, d)
    move(a, c, d)


@operation("operator", 2)
def give_up_move(a: Actor, c: Clusters) -> None:
    """If the new copy is removed too early, the receiver must get the people back."""
    d = directory_in(a, c, a.choice(c.both))
    _, new = begin_move(a, c, d)
    new.load(d, d.file)
    d.visited.add(new)
    c.check()
    if a.randrange(2):
        d.reclaim()
        c.check()
        new.remove_copy(d)
    else:
        new.remove_copy(d)
        new.drain()
        d.reclaim()
    write(a, d)


@operation("operator", 2)
def bring_back(a: Actor, c: Clusters) -> None:
    """Either cluster gets a name that was deleted, or lost by a restore."""
    if not c.living_in(None):
        directory_in(a, c, a.choice(c.both)).remove()
        c.check()
    d = a.choice(c.living_in(None))
    (d.load_into if d.file and a.randrange(3) else d.create_in)(a.choice(c.both))
    write(a, d)


@operation("operator", 3)
def restore_any_backup(a: Actor, c: Clusters) -> None:
    """The backup may be older or newer than the last one that was restored, or the same."""
    keep_backups(a, c)
    directory_in(a, c, c.second)
    c.check()
    c.restore(c.second, a.choice(c.backups))
    if a.randrange(3) == 0:
        c.second.delete_endpoint()
    c.second.connect()
    for d in c.living_in(c.first) + c.living_in(c.second):
        toggle_user(a, d)


@operation("operator")
def dismiss_all_after_restore(a: Actor, c: Clusters) -> None:
    restore_any_backup(a, c)
    warned = [d for d in c.living_in(c.second) if "restored" in d.warnings()]
    c.second.ctl("dismiss-restored")
    for d in warned:
        d.announced.await_end("restored")  # Only then does /access confirm everybody.
    for d in c.living_in(c.second):
        d.settings = d.settings._replace(attention=Attention())
        assert "restored" not in warnings_of(d), f"{d.name} has kept its warning"


@operation("operator", 2)
def create_endpoint_again(a: Actor, c: Clusters) -> None:
    """A directory is deleted while there is no endpoint, and another customer may get its name."""
    cluster = a.choice(c.both)
    d = directory_in(a, c, cluster)
    c.check()
    cluster.delete_endpoint()
    d.remove()
    directory_in(a, c, cluster)
    steps = [cluster.connect, lambda: d.create_in(cluster)][:a.randint(1, 2)]
    for step in a.sample(steps, len(steps)):
        step()


@operation("operator", 2)
def set_receiver_back(a: Actor, c: Clusters) -> None:
    """The clusters sync in turn, because the receiver reads a sequence outside its transaction."""
    deleted = directory_in(a, c, a.choice(c.both))
    keep_backups(a, c)
    deleted.remove()
    directory_in(a, c, a.choice(c.both))
    c.check()
    copied_at, copy = a.choice([c.copies[-1], a.choice(c.copies)])
    c.application.set_back(copy)
    for cluster in a.sample(c.both, 2):
        cluster.ask_endpoint("POST", "/sync")
        cluster.drain()
    for d in c.movable:
        if d.home and copied_at < d.arrived_at < c.other(d.home).restored_at:
            d.reclaim()


@operation("operator")
def change_provider(a: Actor, c: Clusters) -> None:
    """The new provider claims one user, and going live deactivates the others."""
    d = directory_in(a, c, a.choice(c.both))
    d.configure(match="externalId", live=True)
    user = d.add_user()
    options = a.choice([[], ["--revoke-tokens"]])
    d.home.ctl("directory", "release-keys", d.name, *options)
    if options:
        d.replace_revoked_token()
        d.file = None  # A load would omit the token with which the model reads the directory.
    d.commit_release()
    person = d.rows[user] | {"externalId": d.text()}
    d.scim("POST", "/Users", person, (201,))
    d.commit({user: person})
    d.configure(live=True)
