from django.http import HttpResponse
from django.urls import include, path
from sign_on import callback

urlpatterns = [
    path("accounts/", include("allauth.account.urls")),
    path("social/", include("allauth.socialaccount.urls")),
    path("sign-on/<provider>", callback),
    path("me", lambda request: HttpResponse(getattr(request.user, "email", ""))),
]
