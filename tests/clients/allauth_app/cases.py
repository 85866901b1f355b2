"""People use allauth's own pages, while the guide's store follows the provider."""
import re
from datetime import timedelta

from allauth.account.models import EmailAddress
from allauth.mfa.models import Authenticator
from allauth.socialaccount.models import SocialAccount
from django.contrib.auth.hashers import make_password
from django.core import mail
from django.db import connection
from django.test import Client, TransactionTestCase
from django.utils import timezone
from rollcall_client import Acceptance, Members
from rollcall_client.testing import FakeServer, check_logins
from shop.members import AllauthLogins, store
from shop.models import Login, Membership

ANN, ANNA = "ann@maple.example", "anna@maple.example"
PRIVATE = "ann@mail.example"
PASSWORD = "a long new password"
SECOND_FACTORS = {"TOTP", "recovery codes", "security key", "unspecified key"}


def add_login(*emails: str, verified: bool = True) -> Login:
    login = Login.objects.create(email=emails[0])
    for email in emails:
        EmailAddress.objects.create(user=login, email=email, verified=verified,
                                    primary=email == emails[0])
    return login


def sign_up(email: str | None) -> int:
    login = Login.objects.create(email=email and email.lower(), password=make_password(PASSWORD))
    if email:
        login.emailaddress_set.create(email=login.email, primary=True)
    return login.pk


def add_authenticators(login: Login) -> None:
    """allauth stores a key's registration as the browser sent it. `rk` marks a passkey."""
    login.authenticator_set.create(type="totp", data={"name": "TOTP"})
    login.authenticator_set.create(type="recovery_codes", data={"name": "recovery codes"})
    for name, results in [("passkey", {"credProps": {"rk": True}}),
                          ("security key", {"credProps": {"rk": False}}), ("unspecified key", {})]:
        data = {"name": name, "credential": {"clientExtensionResults": results}}
        login.authenticator_set.create(type="webauthn", data=data)


def authenticators() -> set[str]:
    return {one.data["name"] for one in Authenticator.objects.all()}


def sign_in(email: str) -> Client:
    browser = Client()
    browser.post("/accounts/login/", {"login": email, "password": PASSWORD})
    return browser


def who(browser: Client) -> str:
    return browser.get("/me").content.decode()


def sign_on(email: str, provider: str = "google", **claims: str) -> str:
    """Returns the email of the login that opens."""
    browser = Client()
    browser.get(f"/sign-on/{provider}", {"id": "1", "email": email} | claims)
    return who(browser)


def opened_by_mailbox(email: str) -> str:
    """Resets a password through this mailbox, and returns the email of the login that opens."""
    browser = Client()
    mail.outbox.clear()
    browser.post("/accounts/password/reset/", {"email": email})
    for message in mail.outbox:
        form = browser.get(re.search(r"/accounts/password/reset/key/\S+", message.body)[0]).url
        browser.post(form, {"password1": PASSWORD, "password2": PASSWORD})
    return who(sign_in(email))


class AllauthTest(TransactionTestCase):
    def setUp(self) -> None:
        self.fake = FakeServer()
        self.members = Members(**self.fake.options, **store | {"logins": AllauthLogins()},
                               failed=lambda error, _: errors.append(error))
        errors = []
        self.addCleanup(self.assertEqual, errors, [])
        self.members.connect(connection, "maple", provider="okta")
        self.maple = self.fake.customer("maple")
        self.maple.verify("maple.example")
        self.maple.go_live()
        self.members.catch_up(connection, "maple")

    def deliver(self) -> list[str]:
        """Returns the members' emails."""
        self.fake.deliver(lambda *webhook: self.members.receive(connection, *webhook))
        return sorted(Membership.objects.values_list("login__email", flat=True))

    def rename_ann(self) -> list[str]:
        ann = self.maple.join(email=ANN)
        self.assertEqual(self.deliver(), [ANN])
        ann.change(email=ANNA.title())
        return self.deliver()

    def accept_as_guest(self, email: str) -> Acceptance:
        expires = timezone.now() + timedelta(days=7)
        return self.members.accept(connection, "maple", email, expires=expires, guest=True)

    def test_the_store_does_its_duties(self) -> None:
        check_logins(self.members, connection, customers=("elm", "oak"), sign_up=sign_up,
                     signs_in=lambda id: Login.objects.get(pk=id).check_password(PASSWORD))

    def test_an_invitation_keeps_the_second_factors_of_another_customers_owner(self) -> None:
        owner = add_login("owner@oak.example")
        Membership.objects.create(org="oak", login=owner, role="owner")
        add_authenticators(owner)
        self.assertEqual(self.accept_as_guest(owner.email).login, str(owner.pk))
        self.assertEqual(authenticators(), SECOND_FACTORS)

    def test_a_provider_ends_passkeys_and_keeps_second_factors(self) -> None:
        add_authenticators(add_login(ANN))
        self.maple.join(email=ANN)
        self.assertEqual(self.deliver(), [ANN])
        self.assertEqual(authenticators(), SECOND_FACTORS)

    def test_an_invitation_to_the_further_address_of_a_login_is_refused(self) -> None:
        add_login(ANN, PRIVATE)
        self.assertEqual(self.accept_as_guest(PRIVATE).refusal, "conflict")

    def test_a_new_login_is_opened_by_a_password_reset(self) -> None:
        self.maple.join(email=ANN)
        self.assertEqual(self.deliver(), [ANN])
        self.assertEqual(opened_by_mailbox(ANN), ANN)

    def test_a_rename_ends_the_old_address(self) -> None:
        add_login(ANN)
        self.assertEqual(self.rename_ann(), [ANNA])
        self.assertEqual(opened_by_mailbox(ANN), "")
        self.assertEqual(opened_by_mailbox(ANNA), ANNA)

    def test_a_rename_may_take_a_further_address_of_the_same_login(self) -> None:
        login = add_login(ANN, ANNA, PRIVATE)
        Membership.objects.create(org="maple", login=login)
        self.assertEqual(self.rename_ann(), [ANNA])
        self.assertEqual(set(login.emailaddress_set.values_list("email", "primary")),
                         {(ANNA, True), (PRIVATE, False)})

    def test_a_rename_skips_the_further_address_of_another_login(self) -> None:
        add_login("bob@mail.example", ANNA)
        self.assertEqual(self.rename_ann(), [ANN])
        self.assertEqual(opened_by_mailbox(ANN), ANN)

    def test_the_unverified_address_of_a_stranger_blocks_no_rename(self) -> None:
        add_login("stranger@mail.example", ANNA, verified=False)
        self.assertEqual(self.rename_ann(), [ANNA])
        self.assertEqual(opened_by_mailbox(ANNA), ANNA)

    def test_unverified_logins_and_further_addresses_are_declined(self) -> None:
        stranger = add_login(ANN, verified=False)
        stranger.emailaddress_set.create(email="stranger@mail.example", verified=True)
        add_login("bob@mail.example", ANNA)
        self.maple.join(email=ANN)
        self.maple.join(email=ANNA)
        self.assertEqual(self.deliver(), [])
        self.assertEqual(len(self.members.status(connection, "maple").waiting), 2)

    def test_a_former_employee_keeps_no_way_into_the_login_of_a_successor(self) -> None:
        login = add_login(ANN, PRIVATE)
        SocialAccount.objects.create(user=login, provider="github", uid="1")
        self.assertEqual(opened_by_mailbox(PRIVATE), ANN)
        session = sign_in(ANN)
        self.assertEqual(who(session), ANN)

        self.maple.join(email=ANN)
        self.assertEqual(self.deliver(), [ANN])
        self.assertEqual([who(session), who(sign_in(ANN)), opened_by_mailbox(PRIVATE)], [""] * 3)
        self.assertFalse(SocialAccount.objects.exists())
        self.assertEqual(opened_by_mailbox(ANN), ANN)

    def test_a_new_login_is_opened_by_single_sign_on(self) -> None:
        self.maple.join(email=ANN)
        self.assertEqual(self.deliver(), [ANN])
        self.assertEqual(sign_on(ANN, hd="maple.example"), ANN)

    def test_single_sign_on_works_again_after_its_link_has_ended(self) -> None:
        self.assertEqual(sign_on(ANN, hd="maple.example"), ANN)
        self.maple.join(email=ANN)
        self.assertEqual(self.deliver(), [ANN])
        self.assertFalse(SocialAccount.objects.exists())
        self.assertEqual(sign_on(ANN, hd="maple.example"), ANN)

    def test_only_a_provider_that_vouches_for_the_email_opens_a_login(self) -> None:
        add_login(ANN)
        self.assertEqual([sign_on(ANN), sign_on(ANN, hd="maple.example", unverified="yes"),
                          sign_on(ANN, "own", hd="maple.example")], [""] * 3)

    def test_single_sign_on_verifies_a_member_and_locks_a_stranger_out(self) -> None:
        login = Login.objects.get(pk=sign_up(ANN))
        for provider in "own", "google":
            SocialAccount.objects.create(user=login, provider=provider, uid="1")
        Membership.objects.create(org="maple", login=login)
        self.assertEqual(sign_on(ANN, hd="maple.example"), ANN)
        self.assertEqual([who(sign_in(ANN)), sign_on(ANN, "own")], ["", ""])
        self.assertTrue(AllauthLogins().login(connection, "maple", login.pk).verified)

    def test_a_linked_account_with_another_email_verifies_nothing(self) -> None:
        login = add_login(ANN, verified=False)
        SocialAccount.objects.create(user=login, provider="google", uid="1")
        sign_on("stranger@gmail.com")
        self.assertFalse(AllauthLogins().login(connection, "maple", login.pk).verified)
