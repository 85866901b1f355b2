#!/usr/bin/env python3
"""Fills a running cluster with two invented companies, as their providers would by SCIM.

    companies.py [URL]

URL is http://localhost:8080 unless it is given. Where tokens are needed, ROLLCALL_TOKEN must hold
one with the role admin. The script adds three roles to the catalogue, which all customers share.
A role or directory that already exists is left alone.
"""
import itertools
import json
import os
import random
import sys
import urllib.error
import urllib.request
from dataclasses import dataclass
from typing import Any

CORE = "urn:ietf:params:scim:schemas:core:2.0:"
ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
GIVEN = """Ann Amara Björn Chen Dara Émile Fatima Giulia Hiro Imani Jonas Kavya Luca Mateo Noor Olga
    Priya Ravi Sofia Tomás Uma Wei Yara Zoë""".split()
FAMILY = """Lee Adeyemi Berg Costa Dubois Eriksen Fischer García Haddad Ito Kowalski Moreau Nair
    Novak O'Brien Okafor Rossi Sato Tanaka Varga Weber Yilmaz""".split()

# The tutorial and the guides create their roles in the same cluster, so these have other names.
ROLES = {"viewer": "Reads orders", "manager": "Changes orders", "approver": "Approves payments"}
DEFAULT_ROLE = "viewer"
ROLE_OF_GROUP = {"Finance": "approver", "Sales": "manager", "Support": "manager"}


@dataclass
class Company:
    directory: str
    display_name: str
    provider: str
    size: int
    titles_by_department: dict[str, list[str]]


COMPANIES = [
    Company("alder-mills", "Alder Mills", "okta", 180,
            {"Bakery": ["Baker", "Pastry chef"], "Logistics": ["Driver", "Planner"],
             "Sales": ["Account manager"], "Finance": ["Accountant", "Controller"]}),
    Company("brightwater", "Brightwater", "entra", 64,
            {"Engineering": ["Engineer", "Staff engineer"], "Design": ["Designer"],
             "Support": ["Support agent"]}),
]


def send(method: str, url: str, token: str, body: Any = None) -> Any:
    headers = {"Content-Type": "application/json"}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    data = None if body is None else json.dumps(body).encode()
    with urllib.request.urlopen(urllib.request.Request(url, data, headers, method=method),
                                timeout=60) as response:
        return json.loads(response.read() or "null")


def create(url: str, token: str, body: Any) -> bool:
    """Posts the body, and returns False if its name is taken."""
    try:
        send("POST", url, token, body)
    except urllib.error.HTTPError as error:
        if error.code != 409:
            raise
        return False
    return True


def person(company: str, number: int, name: tuple[str, str], department: str,
           title: str) -> dict[str, Any]:
    plain = ".".join(name).lower().translate(str.maketrans("áéëíö", "aeeio", "'"))
    email = f"{plain}@{company}.example"
    return {
        "schemas": [CORE + "User", ENTERPRISE], "userName": email, "externalId": f"hr-{number}",
        "name": {"givenName": name[0], "familyName": name[1]}, "title": title,
        "emails": [{"value": email, "type": "work", "primary": True}], "active": number % 17 != 5,
        ENTERPRISE: {"department": department, "employeeNumber": str(1000 + number)},
    }


def fill(scim: str, token: str, company: Company) -> dict[str, str]:
    """Creates the users and the groups, and returns the groups' ids by name."""
    departments = company.titles_by_department
    draw = random.Random(company.directory)
    first, *names = itertools.product(GIVEN, FAMILY)
    groups: dict[str, list[dict[str, str]]] = {name: [] for name in ["Everybody", *departments]}
    for number, name in enumerate([first, *draw.sample(names, company.size - 1)], 1):
        department = draw.choice(list(departments))
        title = draw.choice(departments[department])
        user = person(company.directory, number, name, department, title)
        member = {"value": send("POST", f"{scim}/Users", token, user)["id"]}
        groups["Everybody"].append(member)
        groups[department].append(member)
    ids = {}
    for group, members in groups.items():
        body = {"schemas": [CORE + "Group"], "displayName": group, "members": members}
        ids[group] = send("POST", f"{scim}/Groups", token, body)["id"]
    return ids


def add(url: str, admin: str, company: Company) -> None:
    """Connects a company in the usual order: rehearsal, provisioning, roles and going live."""
    name = company.directory
    settings = {"name": name, "display_name": company.display_name, "provider": company.provider,
                "live": False, "default_role": DEFAULT_ROLE, "checks_sign_ins": False}
    if not create(f"{url}/directories", admin, settings):
        print(f"{name}: it exists already, and is left alone")
        return
    directory = f"{url}/directories/{name}"
    token = send("POST", f"{url}/tokens", admin,
                 {"name": company.provider, "role": "write", "directory": name})
    groups = fill(f"{directory}/scim/v2", token["token"], company)
    for group, role in ROLE_OF_GROUP.items():
        if group in groups:
            send("PUT", f"{directory}/mappings/{groups[group]}", admin, {"roles": [role]})
    send("PATCH", directory, admin, {"live": True})
    print(f"{name}: {company.size} users in {len(groups)} groups")


def main(url: str = "http://localhost:8080", *rest: str) -> None:
    if rest or not url.startswith(("http://", "https://")):
        sys.exit(__doc__)
    url = url.rstrip("/")
    admin = os.environ.get("ROLLCALL_TOKEN", "")
    try:
        for role, description in ROLES.items():
            create(f"{url}/roles", admin,
                   {"name": role, "display_name": role.title(), "description": description})
        for company in COMPANIES:
            add(url, admin, company)
    except urllib.error.HTTPError as error:
        sys.exit(f"{error.url}: {error}: {error.read().decode(errors='replace')}")
    except OSError as error:
        sys.exit(f"{url}: {error}; start a cluster with `make run`, or give the URL of one")
    print(f"Open {url}/console/")


if __name__ == "__main__":
    main(*sys.argv[1:])
