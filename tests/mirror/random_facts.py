"""Draws inputs of the mirrors' `decide`, in the format of the field "facts" in cases.json.

Each field has few values, so that they collide. Some differ only as text, such as "10" and "1e1",
or sort differently as bytes, as numbers and in UTF-16.
"""
from random import Random

LOGINS = ["0", "1", "9", "10", "01", "1e1", "a", "A", "\uff41", "\U0001d44e"]
IDS = ["1", "2", "3", "10", "11"]
KEYS = ["", "", "0", "1", "01", "k", "K", "k:1"]
EMAILS = ["", "a@x.example", "b@x.example", "c@y.example", "d@z.example"]
TIES = ["~1:k", "~1:", "~2:1", "~3:K", "~10:k:1", "~11:0"]
STATES = ["", "", "out", "leaving", "v1", "v2", "v1!", "v1?", "v1??!", "v1???"]
DOMAINS = [{}, {"domains_unknown": True}, {"domains": []}, {"domains": ["x.example"]},
           {"domains": ["x.example", "y.example"]}]


def draw_facts(random: Random) -> dict:
    def some(values: list[str]) -> list[str]:
        return random.sample(values, random.randint(0, 4))

    def chance(share: float) -> bool:
        return random.random() < share

    def link() -> dict:
        if chance(0.25):
            return {"id": pick(TIES), "key": "", "state": ""}
        return {"id": pick([*IDS, "", "-", "-1", "-10"]), "key": pick(KEYS), "state": pick(STATES)}

    def member() -> dict:
        field = "unverified_email" if chance(0.35) else "email"
        return {"email": "", "name": "", "keep": chance(0.3), field: pick(EMAILS)}

    pick = random.choice
    logins = random.sample(LOGINS, 5)
    active = some(IDS)
    return {
        "live": chance(0.6),
        "was_live": chance(0.6),
        "restored": chance(0.2),
        "links": {login: link() for login in some(logins)},
        "members": {login: member() for login in some(logins)},
        "people": [{"id": one, "key": pick(KEYS), "name": "", "email": pick(EMAILS),
                    "user_name": pick([*EMAILS, "7"]), "roles": None, "confirmed": chance(0.8),
                    "version": pick(["v1", "v2"])} for one in active],
        "leavers": [{"id": one, "email": pick(EMAILS), "key": pick(KEYS), "inactive": chance(0.5)}
                    for one in some(IDS) if one not in active or chance(0.1)],
        "without_email": [one for one in active if chance(0.3)],
        **pick(DOMAINS),
    }
