#!/usr/bin/env -S python3 -B
"""ldap_runs.py CONNECTOR URL ROUNDS LARGE SMALL prints the results for ldap.sh."""
import http.client
import json
import os
import subprocess
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "sources"))
from ldap_servers import SUFFIX, Slapd, ldif  # noqa: E402

CONNECTOR, URL, ROUNDS, *SIZES = sys.argv[1:]
HEADERS, WRITERS = {"Content-Type": "application/json"}, 16


def connect():
    return http.client.HTTPConnection(URL.removeprefix("http://"), timeout=60)


def api(path, body=None, connection=None, token=None):
    headers = HEADERS | ({"Authorization": f"Bearer {token}"} if token else {})
    connection = connection or connect()
    connection.request("POST" if body else "GET", path, body and json.dumps(body), headers)
    answer = connection.getresponse()
    assert answer.status < 300, answer.read()
    return json.load(answer)


def entries(keys):
    for i, key in enumerate(keys):
        yield ldif(dn=f"uid=u{i},{SUFFIX}", objectClass="inetOrgPerson", entryUUID=key,
                   uid=f"u{i}", cn=f"Ann Lee{i}", givenName="Ann", sn=f"Lee{i}", title="Clerk",
                   mail=f"u{i}@corp.test")
        if i % 100 == 99:
            yield ldif(dn=f"cn=g{i},{SUFFIX}", objectClass="groupOfNames", cn=f"g{i}",
                       member=[f"uid=u{j},{SUFFIX}" for j in range(i - 99, i + 1)])


def fill(name, keys):
    """Writers in parallel share their flushes. The connector's first run adds the groups."""
    def write(first):
        connection = connect()
        for i in range(first, len(keys), WRITERS):
            api(f"/directories/{name}/scim/v2/Users", {
                "externalId": keys[i], "userName": f"u{i}", "displayName": f"Ann Lee{i}",
                "name": {"givenName": "Ann", "familyName": f"Lee{i}"}, "title": "Clerk",
                "emails": [{"value": f"u{i}@corp.test", "type": "work", "primary": True}],
                "active": True}, connection, token)
    api("/directories", {"name": name, "match": "externalId"})
    token = api("/tokens", {"name": name, "role": "write", "directory": name})["token"]
    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(write, range(WRITERS)))
    return token


def measure(key, server, command):
    began, peak = time.monotonic(), server.folder / "peak"
    subprocess.run(["time", "-f", "%M", "-o", peak, *command], stdout=subprocess.DEVNULL,
                   env=os.environ | {"LDAPTLS_CACERT": str(server.ca)}, check=True, timeout=3600)
    print(f"ldap.{key}_ms {(time.monotonic() - began) * 1000:.0f}")
    print(f"ldap.{key}_mb {int(peak.read_text()) * 1024 / 1e6:.1f}")


def main(stack):
    admin = api("/tokens", {"name": "admin", "role": "admin"})["token"]
    HEADERS["Authorization"] = f"Bearer {admin}"
    cases = []
    for name, size in zip(("large", "small"), map(int, SIZES)):
        keys = [str(uuid.uuid4()) for _ in range(size)]
        server = stack.enter_context(Slapd("\n".join(entries(keys))))
        (server.folder / "token").write_text(fill(name, keys))
        run = [CONNECTOR, "ldap", *server.flags(to=f"{URL}/directories/{name}/scim/v2",
                                                token_file=server.folder / "token")]
        measure(f"{name}.first", server, run)
        cases.append((name, size, server, run))
    for name, size, server, run in cases * int(ROUNDS):
        measure(f"{name}.run", server, run)
        counts = api(f"/directories/{name}/source")["counts"]
        assert (counts["users"], counts["written"]) == (size, 0), counts
        measure(f"{name}.search", server, [
            "ldapsearch", "-x", "-LLL", "-H", server.url, "-D", server.reader, "-b", SUFFIX,
            "-y", server.password_file, "-E", "pr=1000/noprompt",
            "(|(objectClass=inetOrgPerson)(objectClass=groupOfNames))",
            *"entryUUID uid cn givenName sn title mail member".split()])


if __name__ == "__main__":
    with ExitStack() as servers:
        main(servers)
