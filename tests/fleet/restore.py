"""A restore of the whole cluster, which takes back what receivers have got. No actor runs then."""
import reports
from customer import Customer
from directory import Directory
from fleet import Actor, at_once
from operations.administration import delete_and_create, delete_and_load
from operations.connecting import start_again, unassign_group
from operations.domains import change_domains
from operations.files import send_file
from operations.identities import add_unclaimed_user, change_settings, go_live_at_quota
from operations.moves import directory_in, give_up_move, move
from operations.own_roles import delete_and_declare_role
from operations.roles import map_group, set_default_role
from operations.rules import replace_rules
from operations.sources import change_people
from operations.withdrawals import rehearse
from operations.writes import create_group, create_user, delete_user, toggle_user

LOST_CHANGES = [create_user, delete_user, toggle_user, create_group, delete_and_create,
                delete_and_load, map_group, set_default_role, change_settings, go_live_at_quota,
                start_again, unassign_group, delete_and_declare_role, replace_rules,
                lambda _, d: d.remove()]


def add_directory(a: Actor) -> Directory:
    """Only receivers with sync follow it, because no other is told that a restore has ended it."""
    d = Directory(a.fleet.client, next(a.fleet.numbers), 1 << 20)
    for r in a.fleet.syncing:
        r.follow(d)
    a.fleet.fill(d)
    return d


def restore(a: Actor) -> None:
    fleet, clusters = a.fleet, a.fleet.clusters
    give_up_move(a, clusters)
    moved = directory_in(a, clusters, clusters.first)
    moved.configure(match="externalId", live=True)
    delete_and_declare_role(a, moved)
    add_unclaimed_user(a, moved)
    moved.await_announcements()  # The other cluster must not announce this warning again.
    application = rehearse(a, fleet.careless[0])
    announced = application.announce()
    at_once(reports.confirm, fleet.large)
    with a.choice(fleet.receivers).paused():  # So the backup has events that wait.
        toggle_user(a, a.choice(fleet.large))
        backup = clusters.back_up(clusters.first)
    saved = {d: d.state() for d in fleet.directories}
    copied = {c: (dict(c.rows), c.announced.at_backup()) for c in fleet.customers}
    uploaded = {u: (dict(u.rows), u.announced.at_backup()) for u in fleet.uploaders}

    at_once(lambda u: send_file(a, u), fleet.uploaders)
    for c in fleet.customers:
        change_people(a, c)
    at_once(Customer.settle, fleet.customers)
    last_runs = {c: c.ask("GET")["run"] for c in fleet.customers}
    move(a, clusters, moved)  # The restore brings back a stale copy of it.
    for change, d in zip(LOST_CHANGES, a.sample(fleet.small, len(LOST_CHANGES))):
        change(a, d)
    for d in fleet.claimants:
        change_domains(a, d)
    application.withdraw_all(announced)
    gone, reused = add_directory(a), add_directory(a)
    fleet.drain()
    for cluster in clusters.both:
        cluster.drain()

    clusters.restore(clusters.first, backup)
    at_once(lambda d: d.await_restore(*saved[d]), saved)
    at_once(lambda c: c.await_restore(*copied[c], last_runs[c]), copied)
    at_once(lambda u: u.await_restore(*uploaded[u]), uploaded)
    gone.set_back({})
    reused.set_back({})
    reused.create()
    fleet.directories.append(reused)
    if a.randrange(2):
        reused.add_user()
    for r in fleet.receivers:
        assert r.ask("GET")["paused_by"] == "restore", r.ask("GET")
        r.ask("PATCH", "", {"paused": False})
    clusters.first.connect()
    toggle_user(a, moved)
    with application:
        application.withdraw_all(announced)
    fleet.check()
