"""The view that receives webhooks. It also works in a project that has not installed the app."""
# mypy: disable-error-code="import, misc"
from typing import Any

from django.db import connections, transaction
from django.http import HttpResponse

from ..members.members import Members, Subject
from .databases import choose_database


def webhook_view(members: Members) -> Any:
    def view(request: Any) -> Any:
        try:
            db = connections[choose_database()]
        except Exception as error:
            members._report(error, Subject(""))
            return HttpResponse(status=503)
        return HttpResponse(status=members.webhook(db, request.body, request.headers))

    # The signature replaces the login and the CSRF token.
    vars(view).update(csrf_exempt=True, login_required=False)
    # The library commits by itself, and its database is not known before the request.
    for alias in connections:
        view = transaction.non_atomic_requests(alias)(view)
    return view
