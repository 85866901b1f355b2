#!/usr/bin/env python3
"""Fills a running cluster with two invented companies, as their providers would by SCIM.

    companies.py [URL]

URL is http://localhost:8080 unless it is given. Where tokens are needed, ROLLCALL_TOKEN must hold
one with the role admin. A directory that already exists is left alone.
"""
import itertools
import json
import os
import random
import sys
import urllib.error
import urllib.request
from typing import Any

CORE = "urn:ietf:params:scim:schemas:core:2.0:"
ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
GIVEN = """Ann Amara Björn Chen Dara Émile Fatima Giulia Hiro Imani Jonas Kavya Luca Mateo Noor Olga
    Priya Ravi Sofia Tomás Uma Wei Yara Zoë""".split()
FAMILY = """Lee Adeyemi Berg Costa Dubois Eriksen Fischer García Haddad Ito Kowalski Moreau Nair
    Novak O'Brien Okafor Rossi Sato Tanaka Varga Weber Yilmaz""".split()

# Each company has a directory, a number of people, and departments with their titles.
COMPANIES = {
    "alder-mills": (180, {"Bakery": ["Baker", "Pastry chef"], "Logistics": ["Driver", "Planner"],
                          "Sales": ["Account manager"], "Finance": ["Accountant", "Controller"]}),
    "brightwater": (64, {"Engineering": ["Engineer", "Staff engineer"], "Design": ["Designer"],
                         "Support": ["Support agent"]}),
}


def send(method: str, url: str, token: str, body: Any = None) -> Any:
    headers = {"Content-Type": "application/json"}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    data = None if body is None else json.dumps(body).encode()
    with urllib.request.urlopen(urllib.request.Request(url, data, headers, method=method),
                                timeout=60) as response:
        return json.loads(response.read() or "null")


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


def fill(scim: str, token: str, company: str) -> int:
    """Creates the users and the groups, and returns the number of groups."""
    size, departments = COMPANIES[company]
    draw = random.Random(company)
    first, *names = itertools.product(GIVEN, FAMILY)
    groups: dict[str, list[dict[str, str]]] = {name: [] for name in ["Everybody", *departments]}
    for number, name in enumerate([first, *draw.sample(names, size - 1)], 1):
        department = draw.choice(list(departments))
        user = person(company, number, name, department, draw.choice(departments[department]))
        member = {"value": send("POST", f"{scim}/Users", token, user)["id"]}
        groups["Everybody"].append(member)
        groups[department].append(member)
    for group, members in groups.items():
        send("POST", f"{scim}/Groups", token,
             {"schemas": [CORE + "Group"], "displayName": group, "members": members})
    return len(groups)


def add(url: str, admin: str, company: str) -> None:
    try:
        send("POST", f"{url}/directories", admin, {"name": company, "match": "externalId"})
    except urllib.error.HTTPError as error:
        if error.code != 409:
            raise
        print(f"{company}: it exists already, and is left alone")
        return
    token = send("POST", f"{url}/tokens", admin,
                 {"name": "provider", "role": "write", "directory": company})
    groups = fill(f"{url}/directories/{company}/scim/v2", token["token"], company)
    print(f"{company}: {COMPANIES[company][0]} users in {groups} groups")


def main(url: str = "http://localhost:8080", *rest: str) -> None:
    if rest or not url.startswith(("http://", "https://")):
        sys.exit(__doc__)
    url = url.rstrip("/")
    try:
        for company in COMPANIES:
            add(url, os.environ.get("ROLLCALL_TOKEN", ""), company)
    except urllib.error.HTTPError as error:
        sys.exit(f"{error.url}: {error}: {error.read().decode(errors='replace')}")
    except OSError as error:
        sys.exit(f"{url}: {error}; start a cluster with `make run`, or give the URL of one")
    print(f"Open {url}/console/")


if __name__ == "__main__":
    main(*sys.argv[1:])
