"""The attributes that an account's `profile` has by default."""

from ..rules.messages import Json
from ..rules.records import Profile

ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"


def default_profile(resource: Json, customer: str) -> Profile:
    name = resource.get("name") or {}
    enterprise = resource.get(ENTERPRISE) or {}
    manager = enterprise.get("manager")
    return {
        "given_name": name.get("givenName"),
        "family_name": name.get("familyName"),
        "title": resource.get("title"),
        "department": enterprise.get("department"),
        # Store only the manager's id. A name would stay in this profile even after the manager's
        # personal data is erased.
        "manager": manager.get("value") if isinstance(manager, dict) else manager,
    }
