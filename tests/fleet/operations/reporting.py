"""The application's reports. Other operations add the leavers, and later.py has the warning."""
import reports
from directory import Directory
from fleet import Actor, operation
from operations.mistakes import dismiss
from operations.own_roles import manager
from operations.roles import link_of

WRONG_FIELDS = [{"sequence": -1}, {"sequence": 1 << 53}, {"remaining": 0.5}, {"unmanaged": "1"},
                {"remaining": None}, {"connected": 1}, {"people": [{"user": "1"}]},
                {"totals": {"seat": -1}}]
REASONS = ["still_member", "pending", "seat", "domain"]


@operation("provider", 6)
def send_report(a: Actor, d: Directory) -> None:
    if not d.report.connected:
        reports.confirm(d, manager(a, d))
    stored, needed = d.report.sequence, d.report.needed
    sequence = max(stored, a.choice([stored, needed - 1, needed, reports.check(d)]))
    body = reports.body_of(sequence, a.choice([0, 0, 2]), a.randrange(3))
    if a.randrange(2):
        users = a.sample(d.ids("user"), min(len(d.ids("user")), 3))
        body["people"] = [{"user": user, "reason": a.choice(REASONS)} for user in users]
        body["totals"] = {reason: 1 + a.randrange(200) for reason in a.sample(REASONS, 2)}
    reports.send(d, body)


@operation("provider")
def stop_reporting(a: Actor, d: Directory) -> None:
    reports.confirm(d, manager(a, d))
    d.delete(a.user(d))
    if a.randrange(2):
        reports.disconnect(d)
    else:
        dismiss(d, "application", manager(a, d))
        d.report = reports.Report()
    d.delete(d.add_user())
    reports.check(d)


@operation("provider")
def misreport(a: Actor, d: Directory) -> None:
    """No refused report confirms the leaver. A right one does, also in a frozen directory."""
    user, support = d.add_user(), a.fleet.support_token
    if d.report.connected:
        reports.disconnect(d)
    reports.confirm(d, support)
    d.delete(user)
    right = reports.body_of(d.last)
    for sequence in d.report.sequence - 1, d.last + 1000:
        d.ask("PUT", "/report", reports.body_of(sequence), (409,), token=support)
    for body in right, {"connected": False}:
        refusal = d.ask("PUT", "/report", body, (409,))
        assert refusal.json["type"] == "/problems/other-application", d.name
    d.ask("PUT", "/report", right | a.choice(WRONG_FIELDS), (422,), token=support)
    with link_of(d) as link:
        for token in link, d.token["token"], a.fleet.read_token, a.fleet.vendor_token:
            d.ask("PUT", "/report", a.choice([right, {"connected": False}]), (403,), token=token)
        d.ask("DELETE", "/warnings/application", None, (403,), token=link)
        assert d.ask("GET", "/report", token=link).json["unconfirmed_since"], d.name
    reports.check(d)
    d.ask("PATCH", "", {"frozen": True})
    reports.send(d, right)
    d.ask("PATCH", "", {"frozen": False})
