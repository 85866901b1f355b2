#!/usr/bin/python3 -B
"""0.6.0's example application and LDAP connector work with today's server.

The story and its oracle are those of 0.6.0 too, so they expect only what that release promised.
"""
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

ROOT, FOLDER = Path(os.environ["ROOT"]), Path(os.environ["D"])
RELEASE, EXAMPLE = ROOT / "build/upgrade/0.6.0", "deploy/examples/app"
os.environ["ROLLCALL_BIN"] = str(RELEASE / "build/debug")  # The story takes its connector there.
sys.path[:0] = [str(RELEASE / "tests" / name) for name in ("stories", "fleet", "sources", "e2e")]
from story import Story  # noqa: E402
from world import Slapd, World, wait_until  # noqa: E402


def build_example():
    """Compiles a copy of the example with today's npm packages, and returns its host."""
    copy, packages = FOLDER / "released", ROOT / EXAMPLE / "node_modules"
    for folder in EXAMPLE, "tests/stories":
        shutil.copytree(RELEASE / folder, copy / folder,
                        ignore=shutil.ignore_patterns("node_modules", "dist"))
    (copy / EXAMPLE / "node_modules").symlink_to(packages)
    subprocess.run([packages / ".bin/tsc", "--noCheck", "--noResolve", "-p", copy / EXAMPLE],
                   check=True)
    return copy / "tests/stories/host.js"


def await_announcement(story, name):
    def is_announced():
        events = story.world.api("GET", f"{story.path}/events?type={name}")["events"]
        return any(one["data"]["warning"]["kind"] == "source" for one in events)

    wait_until(f"there is a {name}", is_announced)
    story.check(f"the application gets a {name}")


def tell(world):
    story = Story(world, "ldap", 1)
    story.begin()
    story.join(None)
    story.go_live()

    source = story.provider
    mistyped = source.origin.connector(f"{world.url}{story.path}/scim/v2", source.token,
                                       base=f"ou=typo,{source.origin.base}")
    output, _ = mistyped.communicate()
    assert mistyped.returncode == 1, output
    await_announcement(story, "directory.warning")

    endpoint = f"/webhooks/{world.api('GET', '/webhooks')[0]['id']}"
    world.api("POST", f"{endpoint}/sync", {"directory": story.name})
    wait_until("the sync has ended", lambda: not world.api("GET", endpoint)["syncing"])
    story.check("the application gets a sync.finished with a warning")

    story.join(None)
    await_announcement(story, "directory.warning_ended")
    story.leave(story.oracle.people[-1])
    story.take_steps(2)
    return story


UPGRADED = f"""
    import {{ signIn }} from '{ROOT.as_uri()}/{EXAMPLE}/dist/rollcall.js';
    import {{ accountOfSession, customerNamed }} from '{ROOT.as_uri()}/{EXAMPLE}/dist/store.js';
    const [name, people] = JSON.parse(process.argv[1]);
    for (const [claims, sessions] of people) {{
        const fresh = await signIn(customerNamed(name), claims).catch(() => '');
        console.log(JSON.stringify([...sessions, fresh].map(one => accountOfSession(one)?.id)));
    }}
"""


def upgrade_example(story, environment):
    """Today's example opens the same database, with its sessions and bindings."""
    people = story.oracle.people
    given = json.dumps([story.name, [(human.claims, human.sessions) for human in people]])
    lines = subprocess.check_output(["node", "--input-type=module", "-e", UPGRADED, given],
                                    env=environment).splitlines()
    assert any(human.sessions for human in people)
    for human, line in zip(people, lines, strict=True):
        assert set(json.loads(line)) == {human.account if human.sent else None}, (human, line)


with Slapd() as slapd:
    world = World(int(os.environ["P"]), FOLDER, slapd=slapd)
    settings = {"DATABASE": f"{FOLDER}/example.db", "ROLLCALL_URL": world.url,
                "ADMIN_TOKEN": world.admin,
                "ROLLCALL_TOKEN": world.token("read"), "SUPPORT_TOKEN": world.token("support")}
    with subprocess.Popen(["node", build_example(), "--direct"], env=os.environ | settings,
                          text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as world.host:
        told = tell(world)
    upgrade_example(told, os.environ | settings)
print("1 passed, 0 failed")
