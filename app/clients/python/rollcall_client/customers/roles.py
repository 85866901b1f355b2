"""The custom roles of one customer."""

from collections.abc import Iterable

from ..errors import ApiError
from ..http.api import Api, path_of
from ..rules.messages import Json


def declare_roles(api: Api, customer: str, roles: Iterable[Json], remove: set[str]) -> list[str]:
    wanted = _by_name(roles)
    are_custom = all(name.startswith("_") for name in (*wanted, *remove))
    if not are_custom or remove & set(wanted):
        raise ValueError("List each role as either declared or removed, with a leading `_`.")

    path = f"{path_of(customer)}/roles"
    stored = _by_name(api.request("GET", path)["items"])
    for name in sorted(remove & set(stored)):
        api.found("DELETE", f"{path}/{name}?unmap=true")
    for name, role in wanted.items():
        if name not in stored:
            _create(api, path, role)
        elif stored[name] | role != stored[name]:
            api.request("PATCH", f"{path}/{name}", role)
    return sorted(set(stored) - set(wanted) - remove)


def _create(api: Api, path: str, role: Json) -> None:
    try:
        api.request("POST", path, role)
    except ApiError as error:
        # A 409 may mean that another process has just created the role, so try to update it. If the
        # role does not exist, the 409 meant that the limit on roles is reached.
        if error.status != 409 or not api.found("PATCH", f"{path}/{role['name']}", role):
            raise


def _by_name(roles: Iterable[Json]) -> dict[str, Json]:
    return {role["name"]: role for role in roles}
