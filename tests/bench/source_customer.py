"""A customer with a source, and its people as a file or as entries of slapd."""
import http.client
import json
import sys
import time
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import urlencode

sys.path.append(str(Path(__file__).resolve().parents[1] / "sources"))
from ldap_servers import SUFFIX, Slapd, ldif  # noqa: E402

HEADER = ("Employee ID,First Name,Last Name,Work Email,Job Title,Groups,Status,Hire Date,"
          "Termination Date,Manager ID\n")


def roster(size):
    rows = (f"{i:06},Ann,Lee{i},ann.lee{i}@corp.test,Clerk,Team {i // 200},Active,2020-03-02,,"
            f"{i // 10 + 1:06}\n" for i in range(1, size + 1))
    return (HEADER + "".join(rows)).encode()


def entries(size):
    for i in range(size):
        yield ldif(dn=f"uid=u{i},{SUFFIX}", objectClass="inetOrgPerson", uid=f"u{i}",
                   cn=f"Ann Lee{i}", givenName="Ann", sn=f"Lee{i}", title="Clerk",
                   mail=f"u{i}@corp.test")
        if i % 100 == 99:
            yield ldif(dn=f"cn=g{i},{SUFFIX}", objectClass="groupOfNames", cn=f"g{i}",
                       member=[f"uid=u{j},{SUFFIX}" for j in range(i - 99, i + 1)])


def api(url, method, path, body=None, token=None):
    headers = {"Content-Type": "text/csv" if isinstance(body, bytes) else "application/json"}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    connection = http.client.HTTPConnection(url.removeprefix("http://"), timeout=120)
    connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, headers)
    answer = connection.getresponse()
    return answer.status, json.load(answer)


def first_admin(url):
    return api(url, "POST", "/tokens", {"name": "admin", "role": "admin"})[1]["token"]


class Customer:
    def __init__(self, url, name, admin):
        self.url, self.root = url, f"/directories/{name}"
        api(url, "POST", "/directories", {"name": name, "match": "externalId"}, admin)
        wanted = {"name": name, "role": "write", "directory": name}
        self.token = api(url, "POST", "/tokens", wanted, admin)[1]["token"]

    def ask(self, method, path, body=None):
        return api(self.url, method, self.root + path, body, self.token)

    def counts(self):
        """Returns the source's counts once the run has ended."""
        while (source := self.ask("GET", "/source")[1])["running"]:
            time.sleep(0.2)
        assert source["error"] is None, source
        return source["counts"]

    def preview(self, file, **query):
        return self.ask("POST", f"/source/preview?{urlencode(query)}", file)

    def send(self, file, **query):
        status, answer = self.ask("PUT", f"/source/file?{urlencode(query)}", file)
        assert status in (200, 202), answer
        return self.counts()

    @contextmanager
    def slapd(self, connector, size):
        """Yields a server with so many people, and the command that copies them."""
        with Slapd("\n".join(entries(size))) as server:
            (server.folder / "token").write_text(self.token)
            yield server, [connector, "ldap", *server.flags(to=f"{self.url}{self.root}/scim/v2",
                                                            token_file=server.folder / "token")]
