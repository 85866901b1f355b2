"""The view that receives webhooks. It also works if the app is not in INSTALLED_APPS."""

# mypy: disable-error-code="import, misc"
from typing import Any

from django.db import connection, connections, transaction
from django.http import HttpResponse, RawPostDataException

from ..errors import BadSignature
from ..http.webhook import PARSED_BODY, verify
from ..members.members import Members, WebhookStatus
from .databases import choose_database


def webhook_view(members: Members) -> Any:
    def view(request: Any) -> Any:
        status = _receive(members, request)
        return HttpResponse(status.text, status=status, content_type="text/plain; charset=utf-8")

    # Exempt the view from login and CSRF checks, because a signature authenticates each webhook.
    vars(view).update(csrf_exempt=True, login_required=False)
    # Turn off ATOMIC_REQUESTS, because the library commits by itself. Do so for every database,
    # since the library chooses its database at each request.
    for alias in connections:
        view = transaction.non_atomic_requests(alias)(view)
    return view


def _receive(members: Members, request: Any) -> WebhookStatus:
    try:
        body = request.body
    except RawPostDataException:  # A middleware has read the stream.
        return members._refuse(TypeError(PARSED_BODY))
    try:
        # Verify the signature first, so that an unsigned request causes no query.
        verify(members._secret, body, request.headers)
        db = connections[choose_database()]
    except BadSignature:
        db = connection  # `webhook` refuses the request before it uses `db`.
    except Exception as error:
        return members._refuse(error)
    return members.webhook(db, body, request.headers)
