"""Users whose name, email or document a new release might derive differently."""
ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"

UNUSUAL_USERS = [
    {"userName": "ann", "displayName": "ann@a.example", "emails": [{"value": "ann@a.example"}],
     "name": {"givenName": "Ann", "familyName": "Lee"}},
    {"userName": "bob@a.example", "displayName": "BOB@a.example", "name": {"formatted": "N/A"}},
    {"userName": "cy@a.example", "displayName": "cy@a.example", "name": {"familyName": "Wu"},
     "active": False},
    {"userName": "di@a.example", "displayName": "di@a.example", "name": {"givenName": " "}},
    {"userName": "only a user name"},
    {"userName": "long", "displayName": "\u20ac" * 600},
    {"userName": "Zoe\u0308", "displayName": ' "Zo\u00eb"\t\\ \U0001f600 ', "externalId": "007"},
    {"userName": "no address", "emails": [{"value": "none"}]},
    {"userName": "two emails", "emails": [{"value": "home@a.example", "type": "home"},
                                          {"value": "Work@A.example", "primary": True}]},
    {"userName": "extended", ENTERPRISE: {"manager": {"value": "1"}, "costCenter": "0"},
     "urn:acme:hr:2.0:User": {"badges": ["B-1"], "grade": 1.5, "desk": {"floor": 0}}},
]
