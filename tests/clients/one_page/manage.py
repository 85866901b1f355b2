"""The application that a reader of docs/guides/django.md already has. Everybody is an owner."""
from types import SimpleNamespace

import django
from django.conf import settings
from django.core.management import call_command, execute_from_command_line
from django.db import transaction
from django.http import HttpRequest, JsonResponse
from django.urls import path
from settings import INSTALLED_APPS, ROLLCALL_MEMBERS

TEMPLATES = {"provisioning.html": '{"state": "{{ status.state }}"}'}
settings.configure(
    SECRET_KEY="test", ALLOWED_HOSTS=["*"], ROOT_URLCONF="urls", DEBUG_PROPAGATE_EXCEPTIONS=True,
    DEFAULT_AUTO_FIELD="django.db.models.AutoField",
    INSTALLED_APPS=INSTALLED_APPS, ROLLCALL_MEMBERS=ROLLCALL_MEMBERS,
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres",
                           "ATOMIC_REQUESTS": True}},
    TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates",
                "OPTIONS": {"loaders": [("django.template.loaders.locmem.Loader", TEMPLATES)]}}],
    LOGGING={"version": 1, "disable_existing_loggers": False,
             "loggers": {"django.server": {"level": "ERROR"}}})
django.setup()
from shop import members as guide  # noqa: E402


def owned_org(request: HttpRequest, org: str) -> SimpleNamespace:
    return SimpleNamespace(name="Maple Ltd")


@transaction.non_atomic_requests
def timer(request: HttpRequest) -> JsonResponse:
    call_command("rollcall_catch_up")
    return JsonResponse({})


def invite(request: HttpRequest) -> JsonResponse:
    sent = []
    guide.invite_waiting("maple", lambda org, email: sent.append(email))
    return JsonResponse({"sent": sent, "due": guide.due("maple")})


urlpatterns = [path("timer", timer), path("invite", invite)]
execute_from_command_line()
