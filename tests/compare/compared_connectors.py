"""Runs of both connectors, after the vendor has written every attribute."""
from compared_routes import EVERY_ATTRIBUTE
from ldap_servers import Slapd
from waiting import wait_until


def write_every_attribute(twins, name, provider):
    root = f"/directories/{name}/scim/v2/Users"
    for user in twins.ask(name, "GET", root, headers=provider)[0]["body"]["Resources"]:
        twins.ask(name, "PATCH", f"{root}/{user['id']}",
                  {"Operations": [{"op": "add", "value": EVERY_ATTRIBUTE}]}, provider)


def copy_workspace(twins, google, name, **job):
    source, workspace = f"/directories/{name}/source", google.workspace(f"{name}.example")
    workspace.user("ben")
    workspace.user("cy")
    workspace.user("ada", organizations=[{"title": "Pupil", **job}],
                   relations=[{"type": "manager", "value": workspace.address("ben")}])
    workspace.group("staff", "ada", "cy")

    def connect(side):
        answer = side.ask("PUT", source, {"type": "google", "admin": workspace.admin})
        body = answer["body"]
        workspace.prove(body["proof"])
        # The daemon may take the requested run before the worker reads the source for its answer.
        body["requested"] |= body.pop("running")
        return answer

    def await_run(side):
        def ended():
            found = side.ask("GET", source)["body"]
            return not found["running"] and not found["requested"] and found
        found = wait_until(ended, "the end of the run", pause_s=0.1)
        assert found["state"] == "ok", found
        return found["counts"]

    provider = twins.directory(name, name, match="externalId")
    with google.lock:  # The first runs wait for the aliases.
        twins.both(f"{name}: PUT {source}", connect)
    twins.both(f"first run of {name}", await_run)
    write_every_attribute(twins, name, provider)
    workspace.update("cy", suspended=True)
    for side in twins.sides:
        side.ask("POST", source + "/run", {})
    twins.both(f"second run of {name}", await_run)
    twins.contents(f"second run of {name}", name)


def copy_ldap(twins):
    provider = twins.directory("ldap", "ldap", match="externalId")
    for side in twins.sides:
        (side.work / "token").write_text(side.values["ldap"])
    with Slapd() as server:
        def run(side):
            return side.run("rollcall-connector", "ldap", *server.flags(
                to="{url}/directories/ldap/scim/v2", token_file="token"))["exit code"]

        ben, cy = server.users(["ben", "cy"])
        server.group("staff", [server.user("ada", title="Pupil", manager=ben), cy])
        assert twins.both("first run of ldap", run)[0] == 0
        write_every_attribute(twins, "ldap", provider)
        server.disable(cy)
        twins.both("second run of ldap", run)
    twins.contents("second run of ldap", "ldap")


def compare(twins, google):
    copy_workspace(twins, google, "without-cost-centers")
    copy_workspace(twins, google, "with-a-cost-center", costCenter="47")
    copy_ldap(twins)
