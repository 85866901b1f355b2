"""Guarantee 19 of docs/reference/limits.md. Each case has a directory with two users."""
import pytest

import server
from scim import Directory, same
from server import api

pytestmark = pytest.mark.usefixtures("cluster")


def _directory(name):
    d = Directory(name, match="externalId")
    d.name = name
    return d, _assign(d, "ann"), _assign(d, "bob")


def _assign(d, name):
    return d.user(name, externalId=f"key-{name}")


def _listed(d):
    return {str(one["user"]["id"]): one for one in api("GET", f"{d.root}/access-list")["users"]}


def _load(d):
    server.delete(d.name)
    server.load(d.name)


def test_ids_are_never_reused():
    d, ann, bob = _directory("ids")
    d.delete(bob)
    server.back_up()
    ids = [ann, bob, _assign(d, "bob")]
    for go_back in server.restore, server.restore, lambda: _load(d), lambda: _load(d):
        go_back()
        same(list(_listed(d)), [ann])
        ids.append(_assign(d, "bob"))
    server.delete(d.name)
    ids += _directory(d.name)[1:]
    assert len(set(ids)) == 9, ids


def test_created_identifies_a_directory():
    d, _, _ = _directory("created")
    created = api("GET", d.root)["created"]
    server.back_up()
    server.restore()
    same(api("GET", d.root)["created"], created)
    server.delete(d.name)
    assert api("GET", Directory(d.name).root)["created"] > created
    _load(d)
    same(api("GET", d.root)["created"], created)


def test_a_restored_user_is_not_confirmed_until_it_is_written():
    d, ann, bob = _directory("restored")

    def confirmed():
        return {user: one["confirmed"] for user, one in _listed(d).items()}

    same(confirmed(), {ann: True, bob: True})
    server.back_up()
    for go_back in server.restore, lambda: _load(d):
        go_back()
        same(confirmed(), {ann: False, bob: False})
        d.patch(ann, ("replace", "title", "Baker"))
        same(confirmed(), {ann: True, bob: False})


def test_releasing_the_keys_keeps_the_ids():
    d, ann, bob = _directory("released")

    def keys():
        return {user: one["user"].get("externalId") for user, one in _listed(d).items()}

    api("POST", f"{d.root}/release-keys")
    same(keys(), {ann: None, bob: None})
    d.bearer = {"Authorization": "Bearer " + server.new_token("write", directory=d.name)}
    same(d.user("ann", externalId="new"), ann)
    same(keys(), {ann: "new", bob: None})
