"""The project around the code of docs/guides/django.md. As a script, it is manage.py."""
import json

from django.conf import settings
from django.core.management import execute_from_command_line
from django.core.wsgi import get_wsgi_application
from django.db import connection
from django.http import HttpRequest, HttpResponse
from django.urls import path

DATABASE = {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "CONN_MAX_AGE": None}
settings.configure(
    ALLOWED_HOSTS=["127.0.0.1"],
    DATABASES={"default": DATABASE},
    DEBUG_PROPAGATE_EXCEPTIONS=True,
    DEFAULT_AUTO_FIELD="django.db.models.AutoField",
    INSTALLED_APPS=["shop"],
    ROOT_URLCONF=__name__,
    SECRET_KEY="benchmark",
)
application = get_wsgi_application()
from shop.members import members  # noqa: E402


def connect(request: HttpRequest) -> HttpResponse:
    for org in json.loads(request.body):
        members.connect(connection, org, provider="okta", settings={"default_role": "member"})
    return HttpResponse()


def catch_up(request: HttpRequest) -> HttpResponse:
    members.catch_up(connection, *json.loads(request.body))
    return HttpResponse()


urlpatterns = [path("webhook", members.django_webhook), path("connect", connect),
               path("catchUp", catch_up)]
if __name__ == "__main__":
    execute_from_command_line()
