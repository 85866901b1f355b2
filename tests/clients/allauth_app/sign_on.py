"""Single sign-on by providers whose claims a request's query gives."""
from allauth.socialaccount.helpers import complete_social_login
from allauth.socialaccount.providers import registry
from allauth.socialaccount.providers.dummy.provider import DummyProvider
from django.http import HttpRequest, HttpResponse


class Google(DummyProvider):
    id = "google"

    def get_login_url(self, request: HttpRequest, **query: str) -> str:
        return f"/sign-on/{self.id}"


class CustomersOwn(Google):
    id = "own"


registry.register(Google)
registry.register(CustomersOwn)


def callback(request: HttpRequest, provider: str) -> HttpResponse:
    claims = request.GET.dict() | {"email_verified": "unverified" not in request.GET}
    login = registry.get_class(provider)(request).sociallogin_from_response(request, claims)
    return complete_social_login(request, login)
