"""The fake server's users, and their JSON representations in responses and events."""

from dataclasses import dataclass

from ..http.api import Json


@dataclass(frozen=True)
class StoredUser:
    id: str
    user_name: str
    key: str | None
    name: str
    email: str
    #: Additional SCIM attributes, such as `title`.
    attributes: Json
    active: bool = True

    def summary(self) -> Json:
        return {
            "id": self.id,
            "userName": self.user_name,
            "externalId": self.key,
            "name": self.name,
            "email": self.email,
            "active": self.active,
        }

    def resource(self) -> Json:
        attributes = {
            **self.attributes,
            "id": self.id,
            "userName": self.user_name,
            "externalId": self.key,
            "displayName": self.name,
            "emails": [{"value": self.email, "type": "work", "primary": True}],
            "active": self.active,
        }
        return {name: value for name, value in attributes.items() if value is not None}


def previous_of(before: StoredUser, after: StoredUser) -> Json:
    """Returns the former values of the attributes that differ."""
    old = before.resource()
    current = after.resource()
    return {name: old.get(name) for name in old | current if old.get(name) != current.get(name)}
