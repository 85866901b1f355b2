"""The events of warnings, and the kinds whose causes are tokens and sources."""
from datetime import datetime, timedelta, timezone

from scim import events, same
from together import side_by_side
from vendor import ask, bearer, configure, fitting, shown
from waiting import wait_until
from webhooks import Endpoint, Receiver, name_of


def _kinds(d):
    return [warning["kind"] for warning in shown(d, "warnings")[0]]


def _told(d, count):
    """Waits for so many events of warnings, and returns their warnings, with `ended` added."""
    def read():
        return events(d.root, type="directory.warning,directory.warning_ended")[0]
    wait_until(lambda: len(read()) >= count)
    return [fitting("Event", event)["data"]["warning"] | {"ended": event["type"].endswith("ended")}
            for event in read()]


def _report(d, **report):
    number = ask(201, "POST", d.root + "/source/runs", {"type": "ldap"}, d.bearer)["run"]
    ask(204, "PUT", f"{d.root}/source/runs/{number}", report, d.bearer)


@side_by_side
def test_a_token_warns_until_its_successor_is_used(d):
    end = datetime.now(timezone.utc) + timedelta(days=14, seconds=8)
    successor, d.bearer = d.bearer, bearer(d, "write", expires=end.isoformat())
    d.user()
    [warning] = _told(d, 1)
    assert warning["kind"] == "token" and f"until {end:%F %R} UTC" in warning["message"], warning
    same(warning, shown(d, "warnings")[0][0] | {"ended": False})
    for query in "", "&search=":
        assert name_of(d) in [one["name"] for one in ask(
            200, "GET", "/directories?warnings=true" + query)]
    ask(409, "DELETE", d.root + "/warnings/token")
    d.bearer = successor
    d.user("ann")
    same([_told(d, 2)[1][key] for key in ("kind", "since", "ended")],
         ["token", warning["since"], True])


@side_by_side
def test_a_sync_has_the_loss_of_a_small_customer(d):
    for user in d.users(3):
        same(_kinds(d), [])
        d.delete(user)
    receiver = Receiver()
    with Endpoint(receiver.url, d, sync=True):
        end = wait_until(lambda: [post.json for post in receiver.posts
                                  if post.json["type"] == "sync.finished"])[0]
    same([end["data"]["warnings"]], shown(d, "warnings"))
    assert end["data"]["warnings"][0]["message"].startswith("At least 3 people lost access")


@side_by_side
def test_a_skipped_person_hides_no_outage(d):
    configure(d, match="externalId")
    _report(d, error="Refused ann.", users=5, refused=1)
    source = ask(200, "GET", d.root + "/source")
    same([source["state"], source["last_success"]], ["ok", source["last_run"]])
    same([_told(d, 1)[0][key] for key in ("kind", "users")], ["skipped", 1])
    _report(d, error="Connection refused.")
    same([_told(d, 2)[1]["state"], _kinds(d)], ["failing", ["source", "skipped"]])
    _report(d, users=5)
    same(_kinds(d), [])
