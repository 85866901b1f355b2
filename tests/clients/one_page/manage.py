"""The application that a reader of docs/guides/django.md already has. Everybody is an owner."""
from datetime import datetime
from pathlib import Path
from types import SimpleNamespace

import django
from django.conf import settings
from django.core.management import call_command, execute_from_command_line
from django.db import connection, transaction
from django.http import HttpRequest, JsonResponse
from django.urls import path
from settings import INSTALLED_APPS, ROLLCALL_MEMBERS

FORM = "{% filter escapejs %}" + Path("form.html").read_text() + "{% endfilter %}"
TEMPLATES = {"provisioning.html": '{"state": "{{ status.state }}", "form": "' + FORM + '"}'}
settings.configure(
    SECRET_KEY="test", ALLOWED_HOSTS=["*"], ROOT_URLCONF="urls", DEBUG_PROPAGATE_EXCEPTIONS=True,
    DEFAULT_AUTO_FIELD="django.db.models.AutoField", USE_TZ=True,
    MIDDLEWARE=["django.middleware.csrf.CsrfViewMiddleware"],
    PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],
    INSTALLED_APPS=INSTALLED_APPS, ROLLCALL_MEMBERS=ROLLCALL_MEMBERS,
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres",
                           "ATOMIC_REQUESTS": True}},
    TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates",
                "OPTIONS": {"loaders": [("django.template.loaders.locmem.Loader", TEMPLATES)]}}],
    LOGGING={"version": 1, "disable_existing_loggers": False,
             "loggers": {"django.server": {"level": "ERROR"}}})
django.setup()
from shop import invitations  # noqa: E402
from shop import members as guide  # noqa: E402


def owned_org(request: HttpRequest, org: str) -> SimpleNamespace:
    return SimpleNamespace(name="Maple Ltd")


@transaction.non_atomic_requests
def timer(request: HttpRequest) -> JsonResponse:
    call_command("rollcall_catch_up")
    return JsonResponse({})


@transaction.non_atomic_requests
def disconnect(request: HttpRequest) -> JsonResponse:
    guide.members.disconnect(connection, request.POST["org"])
    return JsonResponse({})


@transaction.non_atomic_requests
def invite(request: HttpRequest) -> JsonResponse:
    sent = []
    invitations.invite_waiting("maple", lambda org, email: sent.append(email))
    return JsonResponse({"sent": sent, "due": guide.members.due(connection, "maple")})


@transaction.non_atomic_requests
def accept(request: HttpRequest) -> JsonResponse:
    form = request.POST
    invitation = SimpleNamespace(org=form["org"], email=form["email"],
                                 expires=datetime.fromisoformat(form["expires"]),
                                 guest="guest" in form, confirmed="confirmed" in form)
    acceptance = invitations.accept(invitation)
    return JsonResponse({"accepted": bool(acceptance.login), "refusal": acceptance.refusal})


def choose_password(request: HttpRequest) -> JsonResponse:
    """Django keeps this hash in each session, and compares it at each request."""
    login = guide.Login.objects.get(email=request.POST["email"])
    login.set_password(request.POST["password"])
    login.save()
    return JsonResponse({"session": login.get_session_auth_hash()})


def sign_in(request: HttpRequest) -> JsonResponse:
    login = guide.Login.objects.get(email=request.POST["email"])
    assert login.has_usable_password(), "Django's password reset would skip this login"
    return JsonResponse({"password": login.check_password(request.POST["password"]),
                         "session": login.get_session_auth_hash() == request.POST["session"]})


urlpatterns = [path("timer", timer), path("invite", invite), path("accept", accept),
               path("choose-password", choose_password), path("sign-in", sign_in),
               path("disconnect", disconnect)]
execute_from_command_line()
