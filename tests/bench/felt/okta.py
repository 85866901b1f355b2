"""The requests of an identity provider."""
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from urllib.parse import quote

from client import Client
from stack import CUSTOMER, ISSUER

CORE = "urn:ietf:params:scim:schemas:core:2.0"
PATCH_OP = "urn:ietf:params:scim:api:messages:2.0:PatchOp"
CONNECTIONS = 16
MEMBERS_PER_PATCH = 100


def claims_of(number: int, customer: str = CUSTOMER) -> dict[str, str]:
    return {"iss": ISSUER, "sub": f"00u{number}", "email": f"p{number}@{customer}.example"}


def patch(scim: Client, resource: str, **operation: object) -> None:
    scim.ask("PATCH", resource, {"schemas": [PATCH_OP], "Operations": [operation]})


def assign(scim: Client, number: int, customer: str = CUSTOMER) -> str:
    """Searches for a user and then creates it, as Okta does. Returns its id."""
    email = claims_of(number, customer)["email"]
    found = scim.ask("GET", "/Users?filter=" + quote(f'userName eq "{email}"'))
    assert found["totalResults"] == 0, found
    return create(scim, number, customer)


def create(scim: Client, number: int, customer: str) -> str:
    claims = claims_of(number, customer)
    email = claims["email"]
    user = {
        "schemas": [f"{CORE}:User"],
        "userName": email,
        "externalId": claims["sub"],
        "active": True,
        "name": {"givenName": "Person", "familyName": f"Number {number}"},
        "emails": [{"type": "work", "primary": True, "value": email}],
    }
    return scim.ask("POST", "/Users", user)["id"]


def assign_all(scim: Client, people: int) -> list[str]:
    with ThreadPoolExecutor(CONNECTIONS) as threads:
        return list(threads.map(partial(assign, scim), range(people)))


def deactivate(scim: Client, user: str) -> None:
    patch(scim, f"/Users/{user}", op="replace", value={"active": False})


def create_group(scim: Client) -> str:
    group = {"schemas": [f"{CORE}:Group"], "displayName": "Staff", "members": []}
    return scim.ask("POST", "/Groups", group)["id"]


def fill_group(scim: Client, group: str, users: list[str]) -> None:
    for start in range(0, len(users), MEMBERS_PER_PATCH):
        members = [{"value": user} for user in users[start : start + MEMBERS_PER_PATCH]]
        patch(scim, f"/Groups/{group}", op="add", path="members", value=members)
