"""The application around the code of docs/guides/admit.md. It takes all claims as verified."""
import json
import sys
import uuid

import django
from django.conf import settings
from django.contrib import auth
from django.contrib.auth.decorators import login_required
from django.core.management import call_command
from django.core.servers.basehttp import ThreadedWSGIServer, WSGIRequestHandler
from django.core.wsgi import get_wsgi_application
from django.db import connection, transaction
from django.http import JsonResponse
from django.urls import path
from django.views.decorators.csrf import csrf_exempt

settings.configure(
    SECRET_KEY="test", ALLOWED_HOSTS=["*"], ROOT_URLCONF=__name__, DEBUG_PROPAGATE_EXCEPTIONS=True,
    DEFAULT_AUTO_FIELD="django.db.models.BigAutoField",
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}},
    INSTALLED_APPS=["shop", *(f"django.contrib.{n}" for n in ("auth", "contenttypes", "sessions"))],
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware",
                "django.contrib.auth.middleware.AuthenticationMiddleware",
                "shop.access.check_ticket"])
django.setup()
from django.contrib.auth.models import User  # noqa: E402
from shop.access import Member, enter, rollcall, webhook  # noqa: E402


def sign_in(request):
    customer, claims = json.loads(request.body)
    return enter(request, rollcall.admit, customer, claims)


def password(request):
    member = Member.objects.get(pk=json.loads(request.body)[0])
    return enter(request, rollcall.check, member.customer, member.pk)


def me(request):
    member = request.member
    return JsonResponse(member and [member.pk, member.roles], safe=False)


@login_required
def private(request):
    return JsonResponse({})


def plain_login(request):
    """Signs in without a ticket, as Django's LoginView and its admin site do."""
    username, is_staff = json.loads(request.body)
    user, _ = User.objects.update_or_create(username=username, defaults={"is_staff": is_staff})
    auth.login(request, user)
    return JsonResponse({})


@transaction.atomic
def invite(request):
    customer, email = json.loads(request.body)
    user = User.objects.create_user(uuid.uuid4().hex)
    member = Member.objects.create(customer=customer, email=email, user=user)
    rollcall.add(connection, member.customer, member.pk, email=member.email)
    return JsonResponse(member.pk, safe=False)


@transaction.atomic
def remove(request):
    customer, pk = json.loads(request.body)
    member = Member.objects.get(customer=customer, pk=pk)
    rollcall.remove(connection, member.customer, member.pk)
    member.user.delete()
    return JsonResponse({})


def catch_up(request):
    rollcall.catch_up(connection, transaction=transaction.atomic)
    return JsonResponse({})


@transaction.atomic
def call(request):
    name, *arguments = json.loads(request.body)
    getattr(rollcall, name)(connection, *arguments)
    return JsonResponse({})


VIEWS = sign_in, password, me, private, plain_login, invite, remove, catch_up, call
urlpatterns = [path("webhook", csrf_exempt(webhook)), *(path(one.__name__, one) for one in VIEWS)]
if sys.argv[1] == "prepare":
    call_command("makemigrations", "shop")
    call_command("migrate")
    for email in sys.argv[2:]:
        Member.objects.create(customer="birch", email=email, user=User.objects.create_user(email))
elif sys.argv[1] == "connect":
    __import__("connect")
else:
    WSGIRequestHandler.log_message = lambda *_: None
    port = int(sys.argv[2]) if sys.argv[2:] else 0
    ThreadedWSGIServer.request_queue_size = 64
    server = ThreadedWSGIServer(("127.0.0.1", port), WSGIRequestHandler)
    server.set_app(get_wsgi_application())
    print(server.server_port, flush=True)
    server.serve_forever()
