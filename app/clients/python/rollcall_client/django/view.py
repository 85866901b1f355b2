"""The view that receives webhooks. It also works in a project that has not installed the app."""
# mypy: disable-error-code="import, misc"
from typing import Any

from django.db import connection, connections, transaction
from django.http import HttpResponse

from ..errors import BadSignature
from ..http.webhook import verify
from ..members.members import Members, Subject
from .databases import choose_database


def webhook_view(members: Members) -> Any:
    def view(request: Any) -> Any:
        body = request.body
        try:
            # The choice reads the databases, which an unsigned request must not cause.
            verify(members._secret, body, request.headers)
            db = connections[choose_database()]
        except BadSignature:
            db = connection  # `webhook` refuses the request without using this.
        except Exception as error:
            members._report(error, Subject(""))
            return HttpResponse(status=503)
        return HttpResponse(status=members.webhook(db, body, request.headers))

    # The signature replaces the login and the CSRF token.
    vars(view).update(csrf_exempt=True, login_required=False)
    # The library commits by itself, and its database is not known before the request.
    for alias in connections:
        view = transaction.non_atomic_requests(alias)(view)
    return view
