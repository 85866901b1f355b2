"""Lists the customers that are connected to an identity provider."""

import json

from ..storage.sql import Sql


def connected_customers(sql: Sql) -> list[str]:
    rows = sql.rows("SELECT name, data FROM rollcall_customers")
    return sorted(name for name, data in rows if json.loads(data).get("connected"))
