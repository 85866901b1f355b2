"""A customer with one organizational unit on an LDAP server, and one directory."""
import os
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "stories"))
from ldap_servers import PASSWORD, SUFFIX  # noqa: E402
from world import CTL  # noqa: E402

CONNECTOR = Path(CTL).with_name("rollcall-connector")
OK, FAILED, USAGE, REFUSED, HELD = range(5)


class Customer:
    def __init__(self, world, server, under=SUFFIX):
        self.world, self.server, self.name = world, server, "c" + os.urandom(4).hex()
        server.base = server.unit(self.name, under)
        self.path, self.token_file = f"/directories/{self.name}", server.folder / "token"
        self.create()
        self.token = world.token("write", directory=self.name)
        self.token_file.write_text(self.token)

    def create(self):
        self.world.api("POST", "/directories", {"name": self.name, "match": "externalId"})

    def get(self, path):
        return self.world.api("GET", self.path + path)

    def command(self, **flags):
        target = dict(to=f"{self.world.url}{self.path}/scim/v2", token_file=self.token_file)
        return [CONNECTOR, "ldap", *self.server.flags(**target | flags)]

    def run(self, *words, code=OK, says="", env=(), **flags):
        done = subprocess.run([*self.command(**flags), *words], env=os.environ | dict(env),
                              capture_output=True, encoding="utf-8", timeout=300)
        output = done.stdout + done.stderr
        assert done.returncode == code and says in output, (done.returncode, says, output)
        assert PASSWORD not in output and self.token not in output
        return output

    def approve(self, **flags):
        held = self.get("/source")["held"]["id"]
        self.world.api("POST", self.path + "/source/run", {"approve": held})
        self.run(**flags)

    def map(self, group):
        """Gives the group a role, and returns all mappings."""
        path = f"{self.path}/mappings/{self.resource('Groups', group)['id']}"
        self.world.api("PUT", path, {"roles": ["billing"]})
        return self.get("/mappings")

    def changes_nothing(self, code=OK, says="", **flags):
        """Makes a run that writes nothing, and tells both the terminal and the directory why."""
        before = self.resources("Users"), self.resources("Groups")
        self.run(code=code, says=says, **flags)
        assert (self.resources("Users"), self.resources("Groups")) == before
        source = self.get("/source")
        assert source["state"] == {FAILED: "failing", HELD: "held"}.get(code, "ok"), source
        assert says in (source["error"] or ""), source

    def resources(self, kind):
        found = []
        while page := self.get(f"/scim/v2/{kind}?startIndex={len(found) + 1}").get("Resources"):
            found += page
        return found

    def resource(self, kind, dn):
        query = f"?filter=externalId+eq+%22{self.server.key(dn)}%22"
        found, = self.get(f"/scim/v2/{kind}{query}")["Resources"]
        return found

    def active(self):
        return {u["userName"].split("@")[0] for u in self.resources("Users") if u["active"]}

    def members(self, group):
        names = {r["id"]: r.get("userName", r.get("displayName")).split("@")[0]
                 for r in self.resources("Users") + self.resources("Groups")}
        return {names[m["value"]] for m in self.resource("Groups", group).get("members", [])}
