"""What customers and vendors rightly do, although it resembles a mistake. None of it may warn."""
from collections import Counter
from typing import TYPE_CHECKING

from sources import Source
from world import ROLES, wait_until

if TYPE_CHECKING:
    from story import Story

COMMON_ROUTINES = ("last_holder", "short_deploy")
SCIM_ROUTINES = ("finished_project", "rotated_token")
ROUTINES = (*COMMON_ROUTINES, *SCIM_ROUTINES, "former_provider")


class Routines:
    def __init__(self, story: "Story", allowed: tuple[str, ...]) -> None:
        self.story = story
        self.page = story.page
        self.rng = story.rng
        self.allowed = allowed
        self.counts: Counter[str] = Counter()

    def while_live(self) -> None:
        names = COMMON_ROUTINES
        if not isinstance(self.story.provider, Source):
            names += SCIM_ROUTINES
        for name in self.rng.sample(names, len(names)):
            self.follow(name)

    def follow(self, name: str) -> None:
        if name in self.allowed:
            self.counts[name] += 1
            getattr(self, name)(self.story)

    def last_holder(self, story: "Story") -> None:
        """All holders of a role leave. Entra ID removes a leaver's memberships first."""
        group = self.rng.choice([group for group, role in ROLES.items() if role])
        story.member_of(group)
        story.outsider_of(group)
        for human in story.who(lambda h: h.sent and group in h.groups):
            if self.rng.random() < 0.5:
                story.log.append(f"{human.name} is removed from {human.groups} before leaving")
                human.groups = []
                story.provider.set_groups(human.at_provider, [])
            story.leave(human)

    def short_deploy(self, story: "Story") -> None:
        def is_refused() -> bool:
            failing = story.world.api("GET", "/webhooks/1")["failing"]
            return any(one["directory"] == story.name and "through" not in one for one in failing)

        story.log.append("the application is being deployed")
        story.app.refuse_webhooks(True)
        human = story.hire(story.draw_address())
        story.send(human)
        story.flush()
        story.world.sync(story.name)
        wait_until(is_refused, "a refused webhook", pause_s=1)
        story.alarms.check()
        story.app.refuse_webhooks(False)
        story.check(f"the deploy has ended, and {human.name} is sent, in {human.groups}")

    def finished_project(self, story: "Story") -> None:
        """The customer deletes a project's group and the vendor its role, in either order."""
        provider = story.provider
        story.member_of("Choir")
        members = [human.at_provider for human in story.who(lambda h: h.sent)]
        story.world.api("POST", f"{story.path}/roles", {"name": "_project"})
        self.page("PUT", f"{story.path}/mappings/{provider.group('Project')}",
                  {"roles": ["_project"]})
        for person in members:
            provider.set_groups(person, [*person.groups, "Project"])

        ends = [lambda: provider.unassign_group("Project"),
                lambda: story.world.api("DELETE", f"{story.path}/roles/_project?unmap=true")]
        for end in self.rng.sample(ends, len(ends)):
            end()
        for person in members:
            person.groups.remove("Project")
        story.check(f"a project of {len(members)} has ended")

    def rotated_token(self, story: "Story") -> None:
        """The old token is revoked before or after the new one writes. A late retry uses it."""
        old_tokens = self.page.tokens()
        old_secret = story.provider.token
        story.provider.token = self.page.new_token()
        story.log.append("the provider gets a new token")
        steps = [lambda: self.page.revoke(old_tokens), lambda: story.join(None)]
        for step in self.rng.sample(steps, len(steps)):
            step()
        self.try_revoked_token(old_secret, active=True)
        story.check("the old token is revoked, and has asked once more")

    def former_provider(self, story: "Story") -> None:
        """After a change of provider, the customer unassigns a person at the former one."""
        self.try_revoked_token(story.former_token, active=False)
        story.check("the former provider tries to deactivate a person")

    def try_revoked_token(self, token: str, active: bool) -> None:
        """Reads and writes a user in vain, and waits until the server has noted that."""
        story = self.story
        path = f"{story.path}/scim/v2/Users/{story.app.user_id(story.member_of('Admins').account)}"
        change = {"Operations": [{"op": "replace", "path": "active", "value": active}]}
        for method, body in ("GET", None), ("PATCH", change):
            before = self.page.last_refusal(401)
            story.world.api(method, path, body, expected=401, token=token)
            self.page.await_refusal(401, before)
