from django.http import HttpResponse
from django.urls import include, path

urlpatterns = [
    path("accounts/", include("allauth.account.urls")),
    path("me", lambda request: HttpResponse(getattr(request.user, "email", ""))),
]
