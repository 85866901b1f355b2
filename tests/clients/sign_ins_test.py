"""The claims of brokers and SAML, changes of the issuer, and the reports of missed sign-ins."""
from http.server import BaseHTTPRequestHandler
from urllib.parse import parse_qsl, urlsplit

import pytest

from rig import OKTA, Application, Customer, claims, relay, serve
from scim import request, same

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.usefixtures("customer")]

ANN = claims("ann")
EMAIL = ANN["email"]
ISSUER = OKTA["issuer"]
OTHER = "https://other.example"
FORMAT = "urn:oasis:names:tc:SAML:2.0:nameid-format:"
ENTRA_KEY = "http://schemas.microsoft.com/identity/claims/objectidentifier"


def _identity(made):
    return [made[name] for name in ("iss", "sub", "email", "rollcall_key")]


def test_a_brokers_subject_is_the_lasting_key(app):
    for given, subject, key in [("k1", "k1", "k1"), (["k1"], "k1", "k1"), (7, "7", "7"),
                                ("Ann", None, "Ann"), (EMAIL, None, EMAIL), (None, None, None),
                                ("", None, None), (True, None, None), (["a", "b"], None, None)]:
        made = app.call("from_broker", ANN | {"rollcall_key": "forged"}, "acme", given)
        same(_identity(made), [f"{ISSUER}#acme", subject, EMAIL, key])
    assert "`iss`" in app.fails("from_broker", {}, "acme", "k1").message
    assert "connection" in app.fails("from_broker", ANN, None, "k1").message


def test_only_a_persistent_name_id_is_a_subject(app):
    for kind, name_id, attributes, expected in [
        ("persistent", "n1", {"externalId": ["k1"], "mail": [EMAIL]}, ["n1", EMAIL, "k1"]),
        ("unspecified", "ann", {ENTRA_KEY: "k1", "email": EMAIL}, [None, EMAIL, "k1"]),
        ("emailAddress", EMAIL, None, [None, EMAIL, None]),
        ("transient", "t@1", {"externalId": ["k1", "k2"]}, [None, None, None]),
        ("transient", "t1", dict.fromkeys(["iss", "issuer", "sub", "rollcall_key"], "forged"),
         [None, None, None]),
    ]:
        profile = {"issuer": ISSUER, "nameID": name_id, "nameIDFormat": FORMAT + kind,
                   "attributes": attributes}
        same(_identity(app.call("from_saml", profile)), [ISSUER, *expected])
    assert "`issuer`" in app.fails("from_saml", {"nameID": "n1"}).message


def _polis(raw, **requested):
    usual = {"tenant": "acme", "product": "app", "client_id": "dummy"}
    return {"email": EMAIL, "raw": raw, "requested": usual | requested}


def test_polis_gives_the_key_of_each_provider(app):
    for profile in [
        _polis({"externalId": "k1", "iss": "forged", "rollcall_key": "forged"}),
        _polis({ENTRA_KEY: "k1"}),
        _polis({"sub": "k1"}, protocol="oidc"),
        _polis({"sub": "pairwise", "oid": "k1"}, protocol="oidc"),
        _polis(None) | {"externalId": "k1"},
    ]:
        same(_identity(app.call("from_polis", profile)), ["polis#acme", "k1", EMAIL, "k1"])
    keyless = app.call("from_polis", _polis({"sub": "n1"}), issuer=ISSUER)
    same(_identity(keyless), [f"{ISSUER}#acme", None, EMAIL, None])
    assert "`requested.tenant`" in app.fails("from_polis", {}).message


def test_polis_must_have_used_the_tenants_connection(app):
    options = {"product": "app", "connections": ["own"]}
    tile = {"client_id": None, "isIdPFlow": True}
    for requested in [tile, {"idp_hint": "own"}, {"client_id": "own"},
                      {"client_id": "tenant=acme&product=app"}]:
        same(app.call("from_polis", _polis({}, **requested), **options)["iss"], "polis#acme")
    for requested in [tile | {"product": "other"}, {"idp_hint": "other"}, {"client_id": None},
                      {"idp_hint": "own", "client_id": "other"}, {"idp_hint": ["own", "other"]},
                      {"client_id": "tenant=other&product=app"}]:
        same(app.fails("from_polis", _polis({}, **requested), **options).reason, "other_issuer")


def _is_released(customer):
    """A release ends `live` and revokes the provider's token."""
    is_live = request("GET", customer.root).json["live"]
    customer.send(200 if is_live else 401, "GET", "/Users")
    return not is_live


def test_only_another_tenant_releases_unasked(app):
    entra = {"issuer": "https://sts.windows.net/t1/", "provider": "entra"}
    saml = OKTA | {"issuer": "http://www.okta.com/exk1"}
    for before, change, releases in [
        (OKTA, {"issuer": f"{ISSUER}/"}, False),
        (OKTA, {"issuer": f"{ISSUER}/oauth2/default"}, False),
        (OKTA, {"issuer": [OTHER, ISSUER]}, False),
        (OKTA, {"provider": "onelogin"}, False),
        (OKTA, {"issuer": OTHER, "release": False}, False),
        (OKTA, {"issuer": OTHER}, True),
        (OKTA, {"release": True}, True),
        (entra, {"issuer": "https://login.microsoftonline.com/t1/v2.0"}, False),
        (entra, {"issuer": "https://login.microsoftonline.com/t2/v2.0"}, True),
        (saml, {"issuer": "http://www.okta.com/exk2"}, True),
    ]:
        customer = Customer()
        app.call("connect", customer.name, **before)
        customer.go_live()
        app.call("connect", customer.name, **before | change)
        assert _is_released(customer) == releases, change


def test_a_list_with_another_provider_needs_an_explicit_release(app, customer):
    customer.assign("ann")
    customer.go_live()
    both = {"issuer": [ISSUER, OTHER], "provider": "onelogin"}
    assert "`release`" in app.fails("connect", customer.name, **both).message
    assert not _is_released(customer)
    same(app.fails("admit", customer.name, ANN | {"iss": OTHER}).reason, "other_issuer")
    app.call("connect", customer.name, **both, release=True)
    assert _is_released(customer)


def test_a_release_forgets_the_keys_of_a_deleted_directory(app, customer):
    customer.assign("ann")
    ann = app.call("admit", customer.name, ANN)
    same(request("DELETE", f"{customer.root}?confirm={customer.name}").status, 204)
    app.call("connect", customer.name, issuer=ISSUER, provider="entra", claim="sub", release=True)
    same(app.call("admit", customer.name, ANN | {"sub": "new-key"})["id"], ann["id"])


def test_a_new_directory_with_another_provider_releases_unasked(app):
    for change, releases in [({"provider": "entra"}, True), ({}, False),
                             ({"provider": "entra", "release": False}, False)]:
        customer = Customer(app)
        customer.assign("ann")
        ann = app.call("admit", customer.name, ANN)
        app.call("disconnect", customer.name)
        same(request("DELETE", f"{customer.root}?confirm={customer.name}").status, 204)
        app.call("connect", customer.name, **OKTA | change, claim="sub")
        if releases:
            same(app.call("admit", customer.name, ANN | {"sub": "new-key"})["id"], ann["id"])
        else:
            same(app.call("get", customer.name, ann["id"])["entered_key"], ANN["sub"])


def test_reports_have_no_key_and_skip_guests_and_outages(customer):
    queries = []
    app = Application(url=relay(lambda path: queries.append(dict(parse_qsl(urlsplit(path).query)))))
    guest = claims("bob") | {"iss": OTHER}
    app.call("add", customer.name, "ann", email=EMAIL)
    app.call("add", customer.name, "bob", email=guest["email"])
    app.call("exempt", customer.name, "bob")

    same(app.call("admit", customer.name, guest)["id"], "bob")
    stranger = claims("eve") | {"iss": OTHER}
    same(app.fails("admit", customer.name, stranger, local=True).reason, "other_issuer")
    same(queries, [])

    same(app.call("admit", customer.name, ANN | {"iss": OTHER})["id"], "ann")
    customer.go_live()
    same(app.fails("admit", customer.name, ANN | {"sub": None}).reason, "no_claim")
    same([query for query in queries if "id" not in query],
         [{"missed": "other_issuer", "hint": EMAIL}, {"missed": "no_claim", "hint": EMAIL}])


def test_a_failed_report_is_ignored(customer):
    sent = set()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            sent.add(status)
            if status:  # Otherwise the connection closes without an answer.
                self.wfile.write(f"HTTP/1.0 {status} X\r\n\r\nno JSON".encode())

    app = Application(url=serve(Handler))
    for status in (400, 401, 503, 200, None):
        same(app.fails("admit", customer.name, ANN | {"iss": OTHER}).reason, "other_issuer")
        assert status in sent


def test_an_invalid_name_is_explained(app):
    for name in ("Xy7Kq", "org_1", "-a", "a/b", "a\n", "a" * 64):
        for call in ("connect", "adopt"):
            assert "lower-case letters" in app.fails(call, name, **OKTA).message, (call, name)


def test_connect_stores_the_provider_with_a_support_token(app):
    def expect(name, provider):
        same(request("GET", f"/directories/{name}").json["provider"], provider)

    token = request("POST", "/tokens", {"name": "desk", "role": "support"}).json["token"]
    support = Application(token=token)
    existing = Customer()
    for name in existing.name, f"{existing.name}-new":
        support.call("connect", name, **OKTA)
        expect(name, "okta")
        support.call("connect", name, issuer=OTHER, provider="entra")
        expect(name, "entra")
    existing.go_live()
    support.call("connect", existing.name, issuer=OTHER, provider="other", claim="oid")
    expect(existing.name, "other")
