"""A customer's mistakes, and the oracle's rule for them.

Whenever access differs from what the provider tried to send, a warning or the page says so, and
following that advice repairs it. The customer sees only what its set-up link may read.
"""
from collections import Counter
from contextlib import contextmanager
from datetime import datetime, timedelta, timezone

from sources import Source
from world import PROVIDERS, ROLES, ProviderError, wait_until

SCIM_MISTAKES = ("unassigned_group", "expired_token", "revoked_token", "second_provider")
# Each mistake, with the warnings that it may raise.
MISTAKES = {
    "default_mapping": ["keys"],
    "added_roles": ["roles_kept"],
    "unassigned_group": ["roles_lost"],
    "expired_token": ["token", "refused"],
    "revoked_token": ["cut_off", "refused"],
    "second_provider": ["mass_removal", "roles_lost", "refused", "group_replaced"],
    "mistyped_filter": ["source"],
    "mistyped_base": ["source"],
    "duplicate_entry": ["skipped"],
    "shared_address": ["skipped"],
    "wrong_group": ["source", "skipped"],
    "deleted_group": ["source", "skipped"],
    "unreadable_group": ["source", "skipped"],
}
UNSAFE_VARIANT = "nickname-key"
SECOND_PROVIDERS = ("entra", "authentik", "pocket-id")


def is_refused(status, step, *arguments):
    try:
        step(*arguments)
    except ProviderError as error:
        if f" got {status}: " not in str(error):
            raise
        return True
    return False


class Mistakes:
    def __init__(self, story, allowed):
        self.story, self.world, self.rng, self.path = story, story.world, story.rng, story.path
        self.allowed, self.counts = allowed, Counter()
        self.page, self.alarms = story.page, story.alarms

    def while_connecting(self):
        if self.story.kind == "entra" and self.story.seed % 2:
            self.make("default_mapping")
        if self.story.kind == "ldap" and self.story.seed % 2:
            self.make("shared_address")

    def while_live(self, count):
        provider = self.story.provider
        names = provider.mistakes if isinstance(provider, Source) else SCIM_MISTAKES
        if isinstance(provider, PROVIDERS["entra"]):
            names += ("added_roles",)
        names = [name for name in names if name in self.allowed]
        for name in self.rng.sample(names, min(count, len(names))):
            self.make(name)

    def make(self, name):
        if name in self.allowed:
            self.counts[name] += 1
            with self.alarms.allowing(*MISTAKES[name]):
                getattr(self, name)(self.story, self.story.provider)
            self.alarms.await_quiet_application()

    # --- The rule ---

    def require_advice(self, what, kinds, follow, sessions_may_end=()):
        """If access differs, one of these warnings must stand, and `follow` must end both."""
        if not (differences := self.story.differences(what, sessions_may_end)):
            return
        wait_until(lambda: self.page.warnings(kinds),
                   f"a warning of {kinds}, because {differences}", pause_s=1)
        self.story.log += [f"the page says: {one['message']}" for one in self.page.warnings(kinds)]
        if self.rng.random() < 0.5:
            self.alarms.show_in_application(self.page.warnings(kinds)[0]["kind"])
        follow()
        self.story.check("the customer has followed the advice")
        self.counts["repairs"] += 1

    @contextmanager
    def mistaken_source(self, warning):
        """The block makes a mistake, calls `run_with`, and repairs the source.

        The call disables a person, who must be out. Nobody else may gain or lose anything.
        """
        story, source = self.story, self.story.provider
        stayer = story.member_of("Admins")
        leaver = story.member_of("Finance", besides=stayer)

        def run_with(what, **wrong_settings):
            source.is_mistaken, source.wrong_settings = True, wrong_settings
            if self.rng.random() < 0.5:
                source.is_changed = True
                story.check(f"{what} {wrong_settings}")
            source.update(leaver.at_provider.key, disabled=True)
            leaver.employed = leaver.sent = False
            story.free_addresses.append(leaver.email)
            story.check(f"{what} {wrong_settings}, and {leaver.name} is disabled")
            status = self.page("GET", f"{self.path}/source")
            assert status["error"] or status["held"], f"the page tells nothing: {status}"
            story.log.append(f"the source is {status['state']}: {status['error']}")
            wait_until(lambda: self.page.warnings([warning]), f"the warning {warning}", pause_s=1)

        yield run_with, stayer
        source.is_mistaken, source.wrong_settings, source.is_changed = False, {}, True
        story.check("the customer has repaired the source")
        self.counts["repairs"] += 1

    # --- The customer's provider ---

    def restart_provisioning(self):
        story = self.story
        for group in list(story.provider.group_ids):
            del story.provider.group_ids[group]
            story.provider.group(group)
        for human in story.oracle.people:
            human.at_provider.id, human.at_provider.groups = None, []
        for human in story.who(lambda h: h.sent):
            story.send(human)

    def miss_leaver(self, cause, leaver, warning):
        """The provider's token no longer works when a person leaves."""
        story = self.story
        assert is_refused(401, story.provider.leave, leaver.at_provider)
        leaver.employed = leaver.sent = False
        story.free_addresses.append(leaver.email)
        old_tokens = self.page.tokens()

        def renew():
            story.provider.token = self.page.new_token()
            story.remove(leaver)
            if old_tokens:  # Beside a second token, the hour's leavers look like another's work.
                self.alarms.dismiss("mass_removal")

        self.require_advice(f"{cause}, and {leaver.name} leaves", [warning], renew)
        self.page.revoke(old_tokens)

    # --- The mistakes ---

    def default_mapping(self, story, provider):
        """Entra ID sends nicknames as keys. Some customers even go live with them."""
        provider.variants.append(UNSAFE_VARIANT)
        newcomer = story.hire(story.draw_address())
        for human in story.who(lambda h: h is newcomer or self.rng.random() < 0.6):
            story.send(human)
        if is_live := self.rng.random() < 0.4:
            story.end_rehearsal()

        def start_again():
            wait_until(lambda: any(
                (miss["key"], miss["user"]) == (newcomer.at_provider.key, newcomer.at_provider.id)
                for miss in self.page("GET", f"{self.path}/sign-ins")),
                "the missed sign-in on the page", pause_s=1)
            assert not self.page("GET", self.path)["sign_ins"]["last_found"]
            self.page("POST", f"{self.path}/release-keys", {}, 403 if is_live else 200)
            if is_live:
                self.world.api("POST", f"{self.path}/release-keys", {})
            assert is_refused(401, provider.test_connection), "the wrong keys could come back"
            provider.variants.remove(UNSAFE_VARIANT)
            provider.token = self.page.new_token()
            self.restart_provisioning()

        self.require_advice(f"{len(story.who(lambda h: h.sent))} people are sent with the default "
                            f"mapping; live: {is_live}", ["keys"], start_again)
        story.await_proven_key()

    def unassigned_group(self, story, provider):
        group = self.rng.choice([group for group, role in ROLES.items() if role])
        story.member_of(group)
        members = story.who(lambda h: group in h.groups)
        provider.unassign_group(group)
        for human in members:
            human.groups.remove(group)
        story.check(f"the customer unassigns {group}")
        provider.assign_group(group, [human.at_provider for human in story.oracle.people])
        for human in members:
            human.groups.append(group)
        if group in provider.group_keys:
            story.check(f"{group} returns with its key")
        else:
            self.require_advice(f"{group} returns without a key", ["roles_lost"], lambda: self.page(
                "PUT", f"{self.path}/mappings/{provider.group(group)}", {"roles": [ROLES[group]]}))

    def expired_token(self, story, provider):
        """The provider's earlier token stays valid, as after a careless rotation."""
        leaver = story.member_of("Admins")
        for seconds in (3, 10, 60):  # On a busy machine, a token may expire before its first use.
            expires = datetime.now(timezone.utc) + timedelta(seconds=seconds)
            provider.token = self.page.new_token(expires=expires.isoformat(timespec="milliseconds"))
            if not is_refused(401, story.send, leaver):
                break
        wait_until(lambda: is_refused(401, provider.test_connection),
                   "the token's expiry", pause_s=1)
        self.miss_leaver("the token expires", leaver, "token")

    def revoked_token(self, story, provider):
        """The customer creates a token and revokes the others, but does not tell the provider."""
        story.join(None)  # Until it writes again, a withdrawn second provider supersedes it.
        leaver = story.member_of("Admins")
        old_tokens = self.page.tokens()
        self.page.new_token()
        self.page.revoke(old_tokens)
        self.miss_leaver("the provider's token is revoked", leaver, "cut_off")

    def added_roles(self, story, provider):
        """Entra ID only adds roles, so a demoted administrator stays one."""
        story.member_of("Admins")
        human = story.outsider_of("Admins")
        variants = provider.variants
        rule = {"attribute": "roles.value", "value": "Admin", "roles": ["admin"]}

        def demote():
            provider.variants = [*variants, "add-roles"]
            provider.set_roles(human.at_provider, ["Admin"])
            provider.set_roles(human.at_provider, ["Reader"])

        def replace_roles():
            provider.variants = [one for one in variants if one not in ("add-roles", "no-flag")]
            provider.set_roles(human.at_provider, ["Reader"])

        steps = [demote, lambda: self.page("PUT", f"{self.path}/rules", {"rules": [rule]})]
        for step in self.rng.sample(steps, len(steps)):
            step()
        self.require_advice(f"{human.name} is demoted by an add", ["roles_kept"], replace_roles)
        provider.set_roles(human.at_provider, [])
        human.lost_groups.add("Admins")

    def second_provider(self, story, provider):
        """A subsidiary's provider sends a person, and a group Admins of its own."""
        kind, losses = self.rng.choice(SECOND_PROVIDERS), ["mass_removal", "roles_lost"]
        story.member_of("Admins")
        while len(story.who(lambda h: h.sent)) < 3:  # Fewer removals look like ordinary leavers.
            story.join(None)
        what = f"a subsidiary's {kind} sends its Admins"
        story.log.append(f"{kind} gets a second token")
        first_tokens = self.page.tokens()
        second = self.world.provider(story.name, kind)
        stranger = second.person("Sam Sub", "sam@subsidiary.example")
        before = self.page.last_refusal(409)
        if is_refused(409, second.join, stranger, ["Admins"]):
            self.counts["refusals"] += 1
            self.page.await_refusal(409, before)
        access = self.world.api("GET", f"{self.path}/access?id={stranger.id}")
        assert access["roles"] == ["member"], f"the subsidiary's person has {access['roles']}"

        def withdraw():
            if stranger.id:
                second.delete(stranger)
                for group in list(second.group_ids):
                    second.unassign_group(group)
            self.alarms.dismiss("refused", "group_replaced")

        def send_again():
            withdraw()
            self.restart_provisioning()
            self.alarms.dismiss(*losses)

        self.require_advice(what, losses, send_again)
        withdraw()
        self.page.revoke([token for token in self.page.tokens() if token not in first_tokens])

    # --- The mistakes with LDAP ---

    def mistyped_filter(self, story, source):
        flag, text = self.rng.choice([
            ("user_filter", "(employeeType=inn)"), ("user_filter", "(employeType=in)"),
            ("user_filter", "(cn=it)"), ("group_filter", "(cn=Admnis)"),
            ("group_filter", "(cn=Choir*)")])
        with self.mistaken_source("source") as (run_with, _):
            run_with("a filter is mistyped", **{flag: text})

    def mistyped_base(self, story, source):
        """The base does not exist, or has only the administrator."""
        rdn = self.rng.choice(["ou=Poeple", "cn=it"])
        with self.mistaken_source("source") as (run_with, _):
            run_with("the base is mistyped", base=f"{rdn},{source.origin.base}")

    def duplicate_entry(self, story, source):
        """The copy has a person's user name and address, and is in every group."""
        with self.mistaken_source("skipped") as (run_with, stayer):
            copy = source.person(f"copy-of-{stayer.name}", stayer.email)
            source.update(copy.key, email=stayer.email, in_scope=True)
            source.set_groups(copy, ROLES)
            run_with(f"the entry of {stayer.name} is copied")
            source.delete(copy)

    def shared_address(self, story, source):
        """A mailbox has the address of a person whose older account is not yet claimed."""
        owner, origin = self.rng.choice(story.who(lambda h: h.waiting)), source.origin
        with self.mistaken_source("skipped") as (run_with, _):
            source.join(owner.at_provider, owner.groups)
            origin.slapd.change(origin.dns[owner.at_provider.key], uid=owner.name)
            mailbox = source.person("mailbox", owner.email)
            source.update(mailbox.key, email=owner.email, in_scope=True)
            origin.slapd.change(origin.dns[mailbox.key], uid=mailbox.name)
            run_with(f"a mailbox has the address of {owner.name}")
            source.delete(mailbox)
            story.send(owner)

    # --- The mistakes with Google ---

    def wrong_group(self, story, source):
        name = self.rng.choice(["aplication", "Choir"])
        with self.mistaken_source("source") as (run_with, _):
            run_with("another group is selected", groups=[f"{name}@{source.origin.domain}"])

    def deleted_group(self, story, source):
        """Google restores no group, so the customer makes a new one with the same address."""
        origin = source.origin
        with self.mistaken_source("source") as (run_with, _):
            deleted, origin.selected = origin.selected, None
            members = sorted(member for group, member in origin.members if group == deleted)
            origin.delete(deleted)
            run_with("the selected group is deleted")
            origin.selected = origin.add_group("application")
            for member in members:
                origin.set_member(origin.selected, member, True)
            source.is_changed = True
            story.check("the group is made again")
            status = self.page("GET", f"{self.path}/source")
            story.log.append(f"the customer approves {status['held']}: {status['error']}")
            source.run(approve=status["held"]["id"])

    def unreadable_group(self, story, source):
        group = source.origin.selected or source.teams["Admins"]
        with self.mistaken_source("source") as (run_with, _):
            source.origin.workspace.fail("forbidden", path=f"/groups/{group}/")
            run_with(f"the members of {source.origin.groups[group]} are unreadable")
            source.origin.workspace.heal()
