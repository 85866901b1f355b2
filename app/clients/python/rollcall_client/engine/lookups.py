"""Looks up users in Rollcall when the functions in `rules/` need them for a decision."""

from ..errors import Unavailable
from ..http.api import Api, path_of
from ..rules import Customer
from ..rules.identity import same_address
from ..rules.messages import Answer, NotFound, User, parse_answer, parse_user
from ..rules.steps import Admit, Check, Question, Step

PAGES_MAX = 10
_LEAVING = ("user.deactivated", "user.deleted")


def is_local(step: Step) -> bool:
    return isinstance(step, (Admit, Check)) and step.local


def look_up(api: Api, customer: Customer, step: Step, question: Question) -> Answer:
    if is_local(step):
        raise Unavailable("The stored accounts cannot decide this without Rollcall.")
    if isinstance(step, Admit):
        return parse_answer(api.access(customer.name, question.query))

    answer = parse_answer(api.search(customer.name, question.by, question.value))
    binds_invitation = isinstance(step, Check) and question.by in ("email", "userName")
    if not binds_invitation or isinstance(answer, NotFound):
        return answer
    is_ahead = answer.sequence > customer.sequence
    if is_ahead and _has_just_passed_on(api, customer, question.value, answer.user):
        return NotFound("no_user")
    return answer


def _has_just_passed_on(api: Api, customer: Customer, email: str, holder: User) -> bool:
    """Returns True if the email belonged to a leaver whose webhook has not been applied yet.

    Another person, `holder`, has the address now, but an account that was invited under this
    address may belong to the leaver. Linking that account to `holder` would keep the leaver's
    password working.
    """
    for user in _leavers_ahead(api, customer):
        had_email = same_address(email, user.email) or same_address(email, user.user_name)
        if had_email and user.external_id != holder.external_id:
            return True
    return False


def _leavers_ahead(api: Api, customer: Customer) -> list[User]:
    """Returns all leavers whose events the application has not applied yet.

    Raises `Unavailable` if there are too many pending events to read.
    """
    first = f"{path_of(customer.name)}/events?order=desc&limit=100"
    leavers = []
    path = first
    for _ in range(PAGES_MAX):
        page = api.request("GET", path)
        ahead = [event for event in page["events"] if event["sequence"] > customer.sequence]
        leavers += [parse_user(one["data"]["user"]) for one in ahead if one["type"] in _LEAVING]
        if not page.get("more") or len(ahead) < len(page["events"]):
            return leavers
        path = f"{first}&since={page['next']}"
    raise Unavailable(f"The webhooks of {customer.name} are too late to bind an invitation.")
