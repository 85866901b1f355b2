<?php

// Code generated from app/clients/php/src. DO NOT EDIT.
// This file works alone, but LoginStore is in rollcall_logins.php.

/**
 * Makes an application's memberships follow each customer's directory in Rollcall.
 *
 * Extend LoginStore, pass it to LoginsMirror as `logins`, and call catchUp every minute for each customer. The mirror
 * then holds the rules that keep a stranger or a former employee out of a login. An application that implements App
 * instead must keep those rules itself.
 *
 * Rollcall's docs/guides/laravel.md has the steps. Comments cite the rules of app/clients/mirror/README.md by number.
 *
 * PHP turns the array key "7" into an integer, and evaluates "1e3" == "1000" as true. So a login that
 * comes from an array's key is cast to a string, and all comparisons are strict.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

declare(strict_types=1);

namespace Rollcall;

use Closure;
use CurlHandle;
use DateTimeImmutable;
use PDO;
use PDOException;
use PDOStatement;
use Random\Randomizer;
use RuntimeException;
use SensitiveParameter;
use SensitiveParameterValue;
use Throwable;

const VERSION = '0.14.0';

const FOREIGN = 'Rollcall: this is not the directory that the customer is connected to; '
    . "check Rollcall's URL, or delete the directory and connect again";
const INCOMPLETE = 'Rollcall: an answer is incomplete or outdated; '
    . "if the next run fails too, check Rollcall's URL and any proxy before it";
const NOT_CONNECTED = 'Rollcall: the customer is not connected; check its id, or call `connect`';
const NO_DOMAINS = 'Rollcall: this cluster does not verify domains; '
    . 'finish its upgrade to 0.11.0 or later, or drop the option `domains`';

/**
 * The callbacks that the application implements. The argument "org" is a customer's id, and "login" is the id of an
 * account in the application.
 *
 * With the option `domains`, `create` and `changed` get a further argument. Declare it as
 * `?Closure $owns = null`. `$owns($email)` is true if the customer has verified the email's domain.
 */
interface App
{
    /** @return array<Member> all of the customer's members, by login */
    public function list(PDO $db, string $org): array;

    /**
     * Finds or adds the person's account in the application, and returns the account's id. It returns null to decline
     * the person.
     */
    public function create(PDO $db, string $org, Person $person): ?string;

    /** Writes the membership, or deletes it if the person is null. The membership may already be gone. */
    public function changed(PDO $db, string $org, string $login, ?Person $person): void;
}

/** An account of the application that belongs to the customer. */
final class Member
{
    public readonly string $email;

    /**
     * @param ?string $email the verified email, or null if it is not verified
     * @param bool $keep if true, going live keeps the member, even if the provider has not assigned them
     */
    public function __construct(?string $email, public readonly string $name = '', public readonly bool $keep = false)
    {
        $this->email = mb_strtolower($email ?? '');
    }
}

/**
 * An active user of the directory. A person is "assigned" if the identity provider has given the user an external
 * ID. The email and userName are in lower case, and a missing string is ''.
 */
final class Person
{
    /**
     * The defaults are for tests of callbacks, as in `new Person(email: 'ann@maple.example')`.
     *
     * @param string $key the provider's externalId, which is case-sensitive
     * @param ?list<string> $roles if null, keep the member's roles; if empty, remove them all
     * @param bool $confirmed false if Rollcall was restored from a backup, and the provider has not sent this user
     *     again since
     * @param string $version a hash of the name, email, userName and roles
     */
    public function __construct(
        public readonly string $id = '',
        public readonly string $key = '',
        public readonly string $name = '',
        public readonly string $email = '',
        public readonly string $userName = '',
        public readonly ?array $roles = null,
        public readonly bool $confirmed = true,
        public readonly string $version = '',
    ) {
    }

    public function isAssigned(): bool
    {
        return $this->key !== '';
    }

    /** @internal */
    public function hasAddress(string $email): bool
    {
        return $email === $this->email || $email === $this->userName;
    }

    public function link(): Link
    {
        return new Link($this->id, $this->key, $this->version);
    }

    public function withEmail(string $email): self
    {
        return new self(...['email' => $email] + get_object_vars($this));
    }
}

/** What the identity provider has sent about a member. */
final class Profile
{
    /**
     * @param array<string, ?string> $attributes each declared attribute but the manager; null if it is missing
     * @param ?string $manager the manager's login; null unless that is a matched member too
     */
    public function __construct(public readonly array $attributes = [], public readonly ?string $manager = null)
    {
    }
}

/** The result of reconciling one customer's members with its directory. */
final class Status
{
    /** @var 'off'|'rehearsal'|'live' */
    public string $state = 'off';
    /** @var list<string> messages for the customer's administrator */
    public array $warnings = [];
    /** @var list<Person> people whom the provider has assigned, but who need an invitation to join */
    public array $waiting = [];
    /** @var list<Person> people whom the next run tries to add */
    public array $pending = [];
    /** @var list<string> members whom the provider has not assigned */
    public array $unmanaged = [];
    /** @var list<string> members whose removal or update is unfinished */
    public array $failing = [];
    /** @var array<string> maps a member's login to the provider's email, if the member has another email */
    public array $differing = [];
    /** True if another job took over, and may have finished what is `pending` or `failing` here. */
    public bool $overtaken = false;
}

/**
 * Records which user of the directory a login (an account of the application) belongs to. The link is kept after the
 * membership ends. It is called "open" while its state is not empty. Once the person has left, the mirror "closes"
 * the link by emptying the state.
 */
final class Link
{
    /** The state of an active person who must not become a member without an invitation. */
    public const OUT = 'out';
    /** The state from the start of a removal until `list` no longer returns the member. */
    public const LEAVING = 'leaving';
    /**
     * Marks a login whose email the provider may give to somebody else, because the provider has a different email
     * for the login's owner. The mark is appended to the link's state.
     */
    public const CONTESTED = '!';
    /**
     * Marks a change of email that `changed` may have skipped because a domain was not verified. The link's state
     * gets one mark if the old email's domain is unverified, and one if the new email's domain is. A later run uses
     * the number of marks to decide when to try again (rule 14).
     */
    public const DOUBT = '?';
    /**
     * The number of '?' marks that a link gets if `changed` ran while the verified domains could not be read. A later
     * run that can read the domains sees these marks, and calls `changed` again.
     */
    public const MAX_DOUBTS = 3;

    /**
     * @param string $state the `version` of the Person last passed to `changed`; or OUT, LEAVING or '' (closed). A
     *     version may have suffixes: up to three '?' (DOUBT), and then one '!' (CONTESTED).
     */
    public function __construct(
        public readonly string $id = '',
        public readonly string $key = '',
        public readonly string $state = '',
    ) {
    }

    public function isOpen(): bool
    {
        return $this->state !== '';
    }

    public function isLeaving(): bool
    {
        return $this->state === self::LEAVING;
    }

    public function hasLeft(): bool
    {
        return !$this->isOpen() || $this->isLeaving();
    }

    public function isMatched(): bool
    {
        return $this->key !== '' && !$this->hasLeft() && $this->state !== self::OUT;
    }

    /** Checks whether the login belongs to a person whom the provider manages, or who has left. */
    public function isClaimed(): bool
    {
        return $this->isOpen() || $this->key !== '';
    }

    public function names(Person $person): bool
    {
        return $this->id === $person->id || ($person->isAssigned() && $this->key === $person->key);
    }

    public function awaitsKey(): bool
    {
        return $this->key === '' && !$this->hasLeft();
    }

    public function isContested(): bool
    {
        return str_ends_with($this->state, self::CONTESTED);
    }

    public function version(): string
    {
        return rtrim($this->state, self::DOUBT . self::CONTESTED);
    }

    public function doubts(): int
    {
        return substr_count($this->state, self::DOUBT);
    }

    public function withState(string $state): self
    {
        return new self($this->id, $this->key, $state);
    }

    public function closed(): self
    {
        return new self($this->id, $this->key);
    }

    public function equals(?self $other): bool
    {
        return (array) $this === (array) $other;
    }
}

/** A deactivated or deleted user. */
final class Leaver
{
    public function __construct(
        public readonly string $id,
        public readonly string $email,
        public readonly string $key = '',
        /** True if the user is deactivated but not deleted. Rollcall then refuses a new user with the same email. */
        public readonly bool $inactive = false,
    ) {
    }
}

/** The input of `decide`: everything that a run has read from the database and from Rollcall. */
final class Facts
{
    /**
     * @param array<Link> $links by login
     * @param array<Member> $members by login
     * @param list<Person> $people
     * @param list<Leaver> $leavers
     * @param ?list<string> $domains the verified domains; null if that option is off, or the request failed
     * @param bool $domainsUnknown the request for the domains has failed
     * @param list<string> $withoutEmail the ids of the unassigned people whose email is only their userName
     */
    public function __construct(
        public readonly bool $live,
        public readonly bool $wasLive,
        public readonly bool $restored,
        public readonly array $links,
        public readonly array $members,
        public readonly array $people,
        public readonly array $leavers,
        public readonly ?array $domains = null,
        public readonly bool $domainsUnknown = false,
        public readonly array $withoutEmail = [],
    ) {
    }

    /** @return list<string> */
    public function logins(): array
    {
        $logins = array_map(strval(...), array_keys($this->links + $this->members));
        sort($logins, SORT_STRING);
        return $logins;
    }

    public function linkOf(string $login): Link
    {
        return $this->links[$login] ?? new Link();
    }

    /** @return array<Person> */
    public function assignedByAddress(): array
    {
        $assigned = array_filter($this->people, fn (Person $person): bool => $person->isAssigned());
        return array_column($assigned, null, 'email') + array_column($assigned, null, 'userName');
    }

    /**
     * Rule 9: finds the emails for which no placeholder is added. A user whose email is only its userName has no email
     * once it is deactivated, so rule 6 would not find its member without a placeholder.
     *
     * @return array<Person|Leaver> by email
     */
    public function holdersByEmail(): array
    {
        $lacking = array_flip($this->withoutEmail);
        $people = array_filter($this->people, fn (Person $person): bool => !isset($lacking[$person->id]));
        $inactive = array_filter($this->leavers, fn (Leaver $leaver): bool => $leaver->inactive);
        return $this->assignedByAddress() + array_column([...$people, ...$inactive], null, 'email');
    }

    /**
     * Checks whether the email is in a verified domain. It lowercases only ASCII letters, because Unicode
     * lowercasing would turn a look-alike, such as the Kelvin sign, into a k.
     */
    public function owns(?string $email): bool
    {
        return in_array(explode('@', strtolower($email ?? ''), 2)[1] ?? null, $this->domains ?? [], true);
    }

    /**
     * Rule 14: looks at a member's old and new email, and counts how many of them are outside the verified domains.
     * If the count is above zero, the callback `changed` may decline to change the email.
     */
    public function doubts(string $email, Person $person): int
    {
        if ($this->domainsUnknown) {
            return Link::MAX_DOUBTS;
        }
        if ($this->domains === null || $email === $person->email) {
            return 0;
        }
        return count(array_filter([$email, $person->email], fn (string $one): bool => !$this->owns($one)));
    }
}

enum Action: string
{
    case Remove = 'remove';
    case Change = 'change';
    case Create = 'create';
    /** Only saves the link, and runs no callback. */
    case Link = 'link';
    /** Only writes the email. It is never part of a plan. */
    case Rename = 'rename';
}

/** An action on one login, and the link to save once the action has succeeded. */
final class Step
{
    public function __construct(
        public readonly Action $action,
        public readonly string $login,
        public readonly Link $link,
        public readonly ?Person $person = null,
    ) {
    }
}

final class Plan
{
    /** @var list<Step> */
    public array $steps = [];
    /** @var list<Person> */
    public array $waiting = [];
    /** @var list<string> the members whom the set-up page should list as losing access */
    public array $announce = [];
    /** @var list<string> */
    public array $unmanaged = [];
    /** @var array<string> */
    public array $differing = [];
}

/**
 * Plans which members to remove, update and add, by rules 3 to 9 and 14 of the mirror's README. It is a pure
 * function.
 */
function decide(Facts $facts): Plan
{
    return (new Decision($facts))->plan();
}

/**
 * Rule 15: finds the placeholder users to delete. The mirror adds one for each member who would lose access when the
 * directory goes live. A placeholder is outdated once that member is gone or would keep access.
 *
 * @return list<string> their ids
 */
function outdated(Facts $facts, Plan $plan): array
{
    if ($facts->wasLive) {
        return [];
    }
    $unmanaged = array_map(fn (string $login): Member => $facts->members[$login], $plan->unmanaged);
    $removable = array_filter($unmanaged, fn (Member $member): bool => !$member->keep);
    $losing = array_diff_key(array_column($removable, null, 'email'), $facts->assignedByAddress());
    $isOutdated = fn (Person $person): bool => !$person->isAssigned() && !isset($losing[$person->email]);
    $others = array_filter($facts->people, $isOutdated);
    // Keep any user that a member is linked to, because deleting the user would remove the member. After a restore of
    // an older backup, a linked user can lack an external ID, and so look like a placeholder.
    $memberIds = array_column(array_intersect_key($facts->links, $facts->members), 'id');
    return array_values(array_diff(array_column($others, 'id'), $memberIds));
}

/** @internal Finds the active user of the directory that each of the application's accounts belongs to. */
final class Matching
{
    /** @var array<Person> by login */
    private array $people = [];
    /** @var array<Person> the people who are members, by external ID */
    private array $members = [];
    /** @var array<Leaver> by id */
    private readonly array $leavers;

    public function __construct(private readonly Facts $facts)
    {
        $this->leavers = array_column($facts->leavers, null, 'id');
        $this->matchByLink();
        $this->matchByAddress(fn (Person $person): string => $person->email);
        $this->matchByAddress(fn (Person $person): string => $person->userName);
    }

    public function personOf(string $login): ?Person
    {
        return $this->people[$login] ?? null;
    }

    public function isMember(Person $person): bool
    {
        return isset($this->members[$person->key]);
    }

    /**
     * Rule 3: returns a login's link, and fills in a missing external ID from the list of leavers. The ID is missing
     * if the customer changed providers, and the user left before a run could store the new ID.
     */
    public function linkOf(string $login): Link
    {
        $link = $this->facts->linkOf($login);
        return $link->awaitsKey() ? new Link($link->id, $this->leavers[$link->id]->key ?? '', $link->state) : $link;
    }

    /**
     * Rule 3: finds each link's person by user id, or else by external ID. The user id stays the same when the
     * provider changes, and the external ID stays the same when a user is deleted and created again.
     */
    private function matchByLink(): void
    {
        $byId = array_column($this->facts->people, null, 'id');
        $byKey = array_column($this->facts->people, null, 'key');
        unset($byKey['']);
        foreach ($this->facts->links as $login => $link) {
            $person = $byId[$link->id] ?? $byKey[$this->linkOf((string) $login)->key] ?? null;
            if ($person !== null) {
                $this->match((string) $login, $person);
            }
        }
    }

    /**
     * Rule 4: matches people to members by email, if no stored link connects them. Members start without a link if
     * they were invited, or joined before directory sync. This method is called twice: first to compare members'
     * emails with each person's email, and then with each person's userName.
     *
     * @param callable(Person): string $addressOf
     */
    private function matchByAddress(callable $addressOf): void
    {
        $free = [];
        foreach (array_filter($this->facts->logins(), $this->isFree(...)) as $login) {
            $free[$this->facts->members[$login]->email] = $login;
        }
        foreach ($this->facts->people as $person) {
            if (!$person->isAssigned() || $this->isMember($person)) {
                continue;
            }
            $address = $addressOf($person);
            if (isset($free[$address])) {
                $this->match($free[$address], $person);
                unset($free[$address]);
            }
        }
    }

    private function match(string $login, Person $person): void
    {
        $this->people[$login] = $person;
        if ($person->isAssigned() && isset($this->facts->members[$login])) {
            $this->members[$person->key] = $person;
        }
    }

    /**
     * Checks whether the login may be matched to a person by email. It normally returns false if the login is still
     * linked to a deactivated or deleted user, because a new person with the same email would get the leaver's
     * account.
     */
    private function isFree(string $login): bool
    {
        $member = $this->facts->members[$login] ?? null;
        if ($member === null || $member->email === '') {
            return false;
        }
        $link = $this->linkOf($login);
        return $this->personOf($login) === null && (!$link->isOpen() || $this->isSuperseded($link, $member->email));
    }

    /**
     * Checks whether another user replaced the linked user when the customer changed providers. A new provider that
     * knows the person by a different email creates a second user, and going live deactivates the first user. The
     * person has not left, so the login may be matched to the second user by email.
     */
    private function isSuperseded(Link $link, string $email): bool
    {
        if ($link->key !== '' || $link->isLeaving() || $link->isContested()) {
            return false;
        }
        return isset($this->leavers[$link->id]) && $this->leavers[$link->id]->email !== $email;
    }
}

/** @internal Holds the intermediate results of `decide`. */
final class Decision
{
    private readonly Plan $plan;
    private readonly Matching $matching;
    /** @var array<Person> */
    private readonly array $activeByEmail;
    /** @var array<Person> */
    private readonly array $assignedByAddress;
    /** @var array<Link> */
    private readonly array $linkById;
    /** @var array<Leaver> */
    private readonly array $leaverById;
    /** @var array<Leaver> */
    private readonly array $leaverByEmail;
    /** @var array<Person|Leaver> */
    private readonly array $holderByEmail;
    /** @var array<int> */
    private readonly array $leaverCountByEmail;
    /** @var array<Person> the people who have a login, or whom `addJoiners` has seen, by external ID */
    private array $served = [];

    public function __construct(private readonly Facts $facts)
    {
        $this->plan = new Plan();
        $this->matching = new Matching($facts);
        $this->activeByEmail = array_column($facts->people, null, 'email');
        $this->assignedByAddress = $facts->assignedByAddress();
        $this->linkById = array_column($facts->links, null, 'id');
        $this->leaverById = array_column($facts->leavers, null, 'id');
        $this->leaverByEmail = array_column($facts->leavers, null, 'email');
        $this->holderByEmail = $facts->holdersByEmail();
        $this->leaverCountByEmail = array_count_values(array_column($facts->leavers, 'email'));
    }

    /** Rule 10: put removals first and creations last, so that adding people never delays a removal. */
    public function plan(): Plan
    {
        $removals = [];
        $changes = [];
        foreach ($this->facts->logins() as $login) {
            $step = $this->stepFor($login);
            if ($step->action === Action::Remove) {
                $removals[] = $step;
                continue;
            }
            // Skip steps that leave the stored link unchanged. Always store a member's first link, even if its fields
            // are empty. The row records that the login has been used, so that rule 8 never gives the login to a new
            // person.
            if (!$step->link->equals($this->facts->links[$login] ?? null)) {
                $changes[] = $step;
            }
            $this->noteUnmanaged($login);
        }
        $this->plan->steps = [...$removals, ...$changes];
        if ($this->facts->live) {
            $this->addJoiners();
        }
        return $this->plan;
    }

    private function stepFor(string $login): Step
    {
        $link = $this->matching->linkOf($login);
        $member = $this->facts->members[$login] ?? null;
        $person = $this->matching->personOf($login);
        return match (true) {
            $person === null => $this->stepWithoutPerson($login, $link, $member),
            $member === null => $this->stepForFormerMember($login, $link, $person),
            default => $this->stepForMember($login, $link, $member, $person),
        };
    }

    private function stepWithoutPerson(string $login, Link $link, ?Member $member): Step
    {
        // Rule 5: keep a member whose user is missing after a restore of Rollcall. That person joined after the
        // backup, and has not left.
        if ($this->facts->restored && !$link->hasLeft() && !isset($this->leaverById[$link->id])) {
            return new Step(Action::Link, $login, $link);
        }
        // Rule 5: the link has an external ID, but no active user has that ID, so the person has left. Remove the
        // membership even if `keep` is set, the leaver was invited again, or `list` omits the leaver.
        if ($link->key !== '') {
            return self::removeIf($member !== null || $link->isOpen(), $login, $link->closed());
        }
        if ($link->isOpen()) {
            return $this->stepWithoutKey($login, $link, $member);
        }
        return $this->stepByEmail($login, $link, $member);
    }

    /**
     * Rule 6: handles a login whose linked user is no longer active and has no external ID. This happens if an
     * earlier removal is unfinished, or if the customer's new provider has not assigned the person.
     */
    private function stepWithoutKey(string $login, Link $link, ?Member $member): Step
    {
        if ($link->isLeaving() || !$member?->keep) {
            return self::removeIf($member !== null, $login, $link->closed());
        }
        // This member stays because of `keep`. Close the link (clear its state), so that rule 4 can match the login
        // by email again. But leave the link open if the provider may have given the login's email to somebody else.
        return new Step(Action::Link, $login, $link->isContested() ? $link : $link->closed());
    }

    /**
     * Rule 6: remove a member who has a leaver's email. This includes the members whom the provider never assigned,
     * because going live deactivates the placeholder users that rule 9 added with their emails. Store the leaver's id
     * in the link, so that a later run does not repeat the removal if the application invites the member back.
     */
    private function stepByEmail(string $login, Link $link, ?Member $member): Step
    {
        if ($member !== null && $this->isUnlisted($member)) {
            // A member who was removed and then invited back normally stays. But if several leavers have the email,
            // remove the member again, because the login could belong to any of them.
            if (($this->leaverCountByEmail[$member->email] ?? 0) > 1) {
                return self::removeIf(!$member->keep, $login, new Link('-'));
            }
            $leaver = $this->leaverByEmail[$member->email] ?? null;
            if ($leaver !== null && $leaver->id !== ltrim($link->id, '-')) {
                // A leaver who returns gets back the login whose link has their id. If the leaver already has another
                // link, or this login's link names another user, the login might not be the leaver's. In that case,
                // prefix the id with "-", so that it matches no user.
                $isDoubtful = isset($this->linkById[$leaver->id]) || $link->id !== '';
                $id = $isDoubtful ? "-{$leaver->id}" : $leaver->id;
                return self::removeIf(!$member->keep, $login, new Link($id));
            }
        }
        return new Step(Action::Link, $login, $link);
    }

    private static function removeIf(bool $leaves, string $login, Link $link): Step
    {
        return new Step($leaves ? Action::Remove : Action::Link, $login, $link);
    }

    private function isUnlisted(Member $member): bool
    {
        return $member->email !== '' && !isset($this->activeByEmail[$member->email]);
    }

    /**
     * Rule 7: plans a call of `changed` if the person's name, email, userName or roles have changed. An unchanged
     * person's membership is left alone, so a role that was set by hand lasts until the next change.
     */
    private function stepForMember(string $login, Link $link, Member $member, Person $person): Step
    {
        $this->served[$person->key] = $person;
        // Rule 7: finish a removal that an earlier run began. The leaver is active again only because Rollcall was
        // restored from a backup.
        if (!$person->confirmed && $link->isLeaving()) {
            return new Step(Action::Remove, $login, $person->link()->withState(Link::OUT));
        }
        // Rule 7: if Rollcall was restored from a backup, the user's roles may be outdated. So leave the member
        // unchanged until the provider sends the user again.
        if (!$person->confirmed && $link->isOpen() && $link->state !== Link::OUT) {
            return new Step(Action::Link, $login, new Link($person->id, $person->key, $link->state));
        }
        // If the member's email in the application is the person's userName, pass the userName to `changed` as the
        // email. Otherwise `changed` would replace the address that the member signs in with.
        if ($member->email !== '' && $member->email === $person->userName) {
            $person = $person->withEmail($member->email);
        }
        $differs = $member->email !== '' && $member->email !== $person->email;
        $next = $this->nextLink($link, $member->email, $person);
        if ($differs && $this->isContested($link, $member->email, $person)) {
            $next = $next->withState($next->state . Link::CONTESTED);
        }
        if ($this->isDue($link, $member->email, $person)) {
            return new Step(Action::Change, $login, $next, $person);
        }
        if ($differs) {
            $this->plan->differing[$login] = $person->email;
        }
        return new Step(Action::Link, $login, $next);
    }

    /**
     * Rule 14: checks whether `changed` must be called. The call is due if the person has changed. It is also due if
     * a newly verified domain may allow a change of email that the last call skipped.
     */
    private function isDue(Link $link, string $email, Person $person): bool
    {
        if ($link->version() !== $person->version) {
            return true;
        }
        if ($this->facts->domains === null || $this->facts->doubts($email, $person) >= $link->doubts()) {
            return false;
        }
        return $email !== $person->email || $link->doubts() === Link::MAX_DOUBTS;
    }

    private function nextLink(Link $link, string $email, Person $person): Link
    {
        $keepsDoubts = $this->facts->domainsUnknown && $link->version() === $person->version;
        $doubts = $keepsDoubts ? $link->doubts() : $this->facts->doubts($email, $person);
        return new Link($person->id, $person->key, $person->version . str_repeat(Link::DOUBT, $doubts));
    }

    /**
     * Rule 4: checks whether the provider may have given the login's email to another person. The result is stored in
     * the link, so that the other person does not get this login if a change of provider later makes the mirror match
     * logins by email again.
     */
    private function isContested(Link $link, string $email, Person $person): bool
    {
        if ($link->isContested()) {
            return true;
        }
        $hasChanged = $link->version() !== $person->version;
        return $person->isAssigned() && ($hasChanged || isset($this->assignedByAddress[$email]));
    }

    private function stepForFormerMember(string $login, Link $link, Person $person): Step
    {
        // Rule 4: empty the link, because the person has moved to another login.
        if ($this->matching->isMember($person)) {
            return new Step(Action::Link, $login, new Link());
        }
        $this->served[$person->key] = $person;
        // Rule 7: if the provider assigns a leaver again, restore the membership of their old login.
        if ($link->hasLeft() && $person->confirmed) {
            return new Step(Action::Change, $login, $this->nextLink($link, '', $person), $person);
        }
        // Rule 7: do not add this person without an invitation. Either the application has removed the member, or the
        // person is a leaver who is active again only because Rollcall was restored from a backup.
        if ($this->facts->live && $person->isAssigned()) {
            $this->plan->waiting[] = $person;
        }
        return new Step(Action::Link, $login, new Link($person->id, $person->key, Link::OUT));
    }

    /**
     * Rule 8: plans one new login for each person whom the provider has assigned and who has none. If Rollcall was
     * restored from a backup, a leaver may appear active. So after a restore, a person gets no login until the
     * provider sends the user again.
     */
    private function addJoiners(): void
    {
        foreach ($this->facts->people as $person) {
            if (!$person->isAssigned() || isset($this->served[$person->key])) {
                continue;
            }
            $this->served[$person->key] = $person;
            if ($person->confirmed) {
                $this->plan->steps[] = new Step(Action::Create, '', $person->link(), $person);
            } else {
                $this->plan->waiting[] = $person;
            }
        }
    }

    /**
     * Rule 9: records a member whom the provider has not assigned. The member stays, because the application may have
     * invited them. Until the directory first goes live, the run also adds a placeholder user for the member to
     * Rollcall, so that the set-up page can show who would lose access.
     */
    private function noteUnmanaged(string $login): void
    {
        $member = $this->facts->members[$login] ?? null;
        if ($member === null || $this->matching->personOf($login)?->isAssigned()) {
            return;
        }
        $this->plan->unmanaged[] = $login;
        $isUnused = $member->email !== '' && !isset($this->holderByEmail[$member->email]);
        if (!$this->facts->wasLive && !$member->keep && $isUnused) {
            $this->plan->announce[] = $login;
        }
    }
}

/**
 * The polling client that the application calls. One instance serves all customers, and runs its own transactions.
 * The class is not final, so that tests can mock it.
 */
class Mirror
{
    private readonly Http $http;
    private readonly Database $db;
    private readonly Log $log;

    /**
     * @param string $token an API token with the role `support`
     * @param PDO|Closure(): PDO $db the database that has the memberships; in Laravel, `DB::getPdo(...)`
     * @param float $timeout the timeout for each request, in seconds
     * @param float $budget the seconds after which a run stops adding and updating members; removals continue
     * @param ?Closure(Closure): mixed $transaction runs its argument in a transaction on $db, and throws
     *     unless that commits; Laravel needs `DB::transaction(...)`, because it counts transactions itself
     * @param ?Closure(Throwable): mixed $onError gets the errors of individual steps, instead of error_log
     * @param bool $domains if true, customers verify their domains, and the callbacks get `$owns`; see App
     * @param bool $report if true, each run tells Rollcall whether leavers lost access, and withdraws outdated
     *     placeholders. If several applications share a directory, set this in only one of them.
     */
    public function __construct(
        string $url,
        #[SensitiveParameter] string $token,
        PDO|Closure $db,
        private readonly App $app,
        float $timeout = 10,
        private readonly float $budget = 30,
        ?Closure $transaction = null,
        ?Closure $onError = null,
        private readonly bool $domains = false,
        private readonly bool $report = false,
    ) {
        $this->db = new Database($db, $transaction);
        $this->log = new Log($onError ?? fn (Throwable $error): bool => error_log((string) $error));
        $this->http = new Http(rtrim($url, '/'), new SensitiveParameterValue(trim($token)), $timeout);
    }

    /**
     * Creates the customer's directory, and returns a secret set-up link. Until the customer goes live, the mirror
     * removes leavers but adds no new members. The call can be repeated, and changes no member.
     *
     * @param string $provider for example 'okta', 'entra', 'google', 'file' or 'other'
     * @param array<string, mixed> $settings further fields of a new directory, such as `default_role`
     * @return string the set-up link, whose page shows $name, $returnUrl and $contact
     */
    public function connect(
        string $org,
        string $provider,
        ?string $name = null,
        ?string $returnUrl = null,
        ?string $contact = null,
        array $settings = [],
    ): string {
        return $this->setUp($org, $provider, $name, $returnUrl, $contact, $settings, imported: false);
    }

    /**
     * Does what `connect` does, and also accepts an imported directory that has leavers and has never been live. The
     * first run then removes the members who have a leaver's email.
     *
     * This is no parameter of `connect`, because a subclass that overrides `connect` would then fail to load.
     *
     * @param array<string, mixed> $settings
     */
    public function connectImported(
        string $org,
        string $provider,
        ?string $name = null,
        ?string $returnUrl = null,
        ?string $contact = null,
        array $settings = [],
    ): string {
        return $this->setUp($org, $provider, $name, $returnUrl, $contact, $settings, imported: true);
    }

    /** @param array<string, mixed> $settings */
    private function setUp(
        string $org,
        string $provider,
        ?string $name,
        ?string $returnUrl,
        ?string $contact,
        array $settings,
        bool $imported,
    ): string {
        $directory = new Directory(clone $this->http, $org);
        $directory->create($provider, $settings + array_filter(['display_name' => $name]));
        if ($this->domains) {
            $directory->domains(); // This throws if the cluster is too old to verify domains.
        }
        $store = new Store($this->db, $org, limitsReads: false);
        $this->reportTo($directory)?->repeatDisconnect($store);
        $this->adopt($org, $directory, $store, $imported);
        $link = $directory->setupLink(array_filter(['return_url' => $returnUrl, 'contact' => $contact]));
        $this->warnOfWrongIntegration($org, $directory);
        return $this->domains ? str_replace('#', '?domains#', $link) : $link;
    }

    /** Stops provisioning for the customer. Its members stay, and later runs do nothing. */
    public function disconnect(string $org): void
    {
        $store = new Store($this->db, $org, limitsReads: false);
        $store->follow('');
        $this->reportTo(new Directory(clone $this->http, $org))?->disconnect($store);
    }

    /**
     * Reconciles one customer's members with its directory. If it throws, or `failing` is not empty, leavers may
     * still have access. With the option `report`, Rollcall warns of such leavers.
     */
    public function catchUp(string $org): Status
    {
        $store = new Store($this->db, $org);
        $directory = new Directory(clone $this->http, $org);
        $report = $this->reportTo($directory);
        if ($store->directory === '') {
            $report?->repeatDisconnect($store);
            return new Status();
        }
        $run = new Run($org, $directory, $store, $report, $this->db, $this->app, $this->log, $this->domains);
        return $run->call($this->budget);
    }

    /**
     * Returns the declared attributes and the manager of each member whom `catchUp` has matched to a person. It writes
     * nothing, and throws if the customer is not connected.
     *
     * @return array<Profile> by login; PHP turns a key such as "7" into an integer
     */
    public function profiles(string $org): array
    {
        $store = new Store($this->db, $org);
        if ($store->directory === '') {
            throw new RuntimeException(NOT_CONNECTED);
        }
        $list = fn (): array => $this->db->read(fn (): array => $this->app->list($this->db->pdo(), $org));
        return (new Profiles(new Directory(clone $this->http, $org), $store))->call($list);
    }

    /** @internal Only a LoginsMirror knows the application's roles. */
    protected function warnOfWrongIntegration(string $org, Directory $directory): void
    {
    }

    /**
     * @internal For LoginsMirror.
     * @return list<Person>
     */
    protected function readActivePeople(string $org): array
    {
        return (new Directory(clone $this->http, $org))->people();
    }

    private function reportTo(Directory $directory): ?Report
    {
        return $this->report ? new Report($directory, $this->log) : null;
    }

    /**
     * Rule 1: records which directory the customer uses. It accepts a directory that is not yet recorded only if the
     * directory has never been live and has no leavers. With a used directory, the next run could remove members who
     * merely share an email with its leavers.
     */
    private function adopt(string $org, Directory $directory, Store $store, bool $imported): void
    {
        $found = $directory->read();
        if ($found['created'] === $store->directory) {
            return;
        }
        if ($found['was_live']) {
            throw new RuntimeException(FOREIGN);
        }
        $leavers = $directory->leavers();
        if ($leavers !== []) {
            if (!$imported) {
                throw new RuntimeException(FOREIGN . '; if you have imported its users, call `connectImported`');
            }
            $this->refuseMassRemoval($org, $directory, $leavers);
        }
        $store->follow($found['created']);
    }

    /**
     * Rule 1: a customer may have unassigned everybody before the export. Its members have then not left.
     *
     * @param list<Leaver> $leavers
     */
    private function refuseMassRemoval(string $org, Directory $directory, array $leavers): void
    {
        $members = $this->db->read(fn (): array => $this->app->list($this->db->pdo(), $org));
        $plan = decide(new Facts(false, false, false, [], $members, $directory->people(), $leavers));
        $removals = count(array_filter($plan->steps, fn (Step $step): bool => $step->action === Action::Remove));
        $total = count($members);
        if (2 * $removals > $total) {
            throw new RuntimeException("Rollcall: connecting $org would remove $removals of its $total members, "
                . "who have a leaver's email; if they have left, remove them first, "
                . 'and otherwise import a correct file into a new directory');
        }
    }
}

/** @internal Rule 18: one call of Mirror::profiles. */
final class Profiles
{
    public function __construct(private readonly Directory $directory, private readonly Store $store)
    {
    }

    /**
     * @param Closure(): array<Member> $list
     * @return array<Profile> by login
     */
    public function call(Closure $list): array
    {
        $this->checkDirectory();
        $logins = [];
        foreach (array_intersect_key($this->store->readLinks(), $list()) as $login => $link) {
            if ($link->isMatched()) {
                $logins[self::identity($link->id, $link->key)][] = (string) $login;
            }
        }
        $profiles = [];
        foreach ($this->directory->profiles() as [$user, $manager, $attributes]) {
            $managers = $logins[$manager] ?? [];
            foreach ($logins[$user] ?? [] as $login) {
                $profiles[$login] = new Profile($attributes, count($managers) === 1 ? $managers[0] : null);
            }
        }
        $this->checkDirectory(); // The directory may have been replaced while the pages were read.
        return $profiles;
    }

    /** Joins both ids of a user. Either alone can name another person, after a restore or a change of provider. */
    public static function identity(?string $id, ?string $key): string
    {
        return "$id\0$key";
    }

    private function checkDirectory(): void
    {
        if ($this->directory->read()['created'] !== $this->store->directory) {
            throw new RuntimeException(FOREIGN);
        }
    }
}

/** @internal Thrown to roll a step back: the person gets no login or seat, or a rule forbids a rename. */
final class Declined extends RuntimeException
{
}

/** @internal Thrown if another run has changed the customer's links. */
final class Overtaken extends RuntimeException
{
}

/** @internal Thrown if the directory is frozen (read-only) or full, or has had too many requests. */
final class Limited extends RuntimeException
{
}

/** @internal Logs the errors that do not stop a run. */
final class Log
{
    public function __construct(private readonly Closure $onError)
    {
    }

    public function error(Throwable $error): void
    {
        try {
            ($this->onError)($error);
        } catch (Throwable) {
            error_log((string) $error); // A broken logger must not stop the remaining removals.
        }
    }
}

/** @internal Rule 16: tells Rollcall whether leavers lost access. A failed request is only logged. */
final class Report
{
    /**
     * The fraction of `timeout` that a run allows for a request to /report. It is small, so that a slow answer does
     * not delay the removal of leavers for long.
     */
    private const PATIENCE = 0.2;

    /** @var array<mixed> */
    private array $stored = [];

    public function __construct(private readonly Directory $directory, private readonly Log $log)
    {
    }

    public function read(): void
    {
        $this->stored = $this->request('GET');
    }

    /** Stores the time of the call, and then tells Rollcall. If that request is lost, a later run repeats it. */
    public function disconnect(Store $store): void
    {
        $calledMs = $store->nowMs();
        $store->noteDisconnect($calledMs);
        $this->sendDisconnect($store, $calledMs);
    }

    /**
     * Repeats a disconnection that Rollcall has not acknowledged. If Rollcall has a newer report, the customer's row
     * may come from a backup, and repeating the call would silence a true alarm.
     */
    public function repeatDisconnect(Store $store): void
    {
        $calledMs = $store->unsettledMs();
        if ($calledMs === null) {
            return;
        }
        $askedMs = $store->nowMs();
        $stored = $this->request('GET', patience: 1);
        $isNewer = $this->isNewer($stored['received'] ?? null, $calledMs, $askedMs, $store->nowMs());
        if ($isNewer || ($stored['status'] ?? null) === 404) {
            $this->settle($store, $calledMs);
        } elseif (is_int($stored['newest'] ?? null)) {
            $this->sendDisconnect($store, $calledMs);
        }
    }

    public function confirm(Store $store, int $remaining, int $unmanaged): void
    {
        $sequence = $this->stored['newest'] ?? null;
        $result = ['connected' => true, 'sequence' => $sequence, 'remaining' => $remaining, 'unmanaged' => $unmanaged];
        $isStored = array_replace($this->stored, $result) === $this->stored;
        if (!is_int($sequence) || $isStored || $store->isOvertaken()) {
            return;
        }
        $this->request('PUT', $result);
        // If the customer was disconnected meanwhile, report the disconnection again, because the request above may
        // have marked the customer as connected.
        if ($store->isDisconnected()) {
            $this->disconnect($store);
        }
    }

    private function sendDisconnect(Store $store, int $calledMs): void
    {
        $answer = $this->request('PUT', ['connected' => false], patience: 1);
        if (($answer['status'] ?? null) === 204) {
            $this->settle($store, $calledMs);
        }
    }

    private function settle(Store $store, int $calledMs): void
    {
        try {
            $store->settleDisconnect($calledMs);
        } catch (PDOException $error) {
            $this->log->error($error);
        }
    }

    private function isNewer(?string $received, int $calledMs, int $askedMs, int $answeredMs): bool
    {
        if ($received === null) {
            return false;
        }
        $skewMs = self::skewMs($this->directory->dateMs(), $askedMs, $answeredMs);
        $receivedMs = (int) (new DateTimeImmutable($received))->format('Uv') - $skewMs;
        return $calledMs < $receivedMs && $receivedMs <= $answeredMs;
    }

    /**
     * Returns the most by which Rollcall's clock can be ahead of the database's, or 0 if they may agree. The date is
     * an answer's header, which has whole seconds.
     */
    private static function skewMs(?int $dateMs, int $askedMs, int $answeredMs): int
    {
        if ($dateMs === null || ($askedMs - 1000 <= $dateMs && $dateMs <= $answeredMs)) {
            return 0;
        }
        return $dateMs + 1000 - $askedMs;
    }

    /**
     * @param array<string, bool|int> $body
     * @return array<mixed>
     */
    private function request(string $method, array $body = [], float $patience = self::PATIENCE): array
    {
        try {
            return $this->directory->report($method, $body, $patience);
        } catch (RuntimeException $error) {
            $this->log->error($error);
            return [];
        }
    }
}

/** @internal Rule 19: the callbacks that are made from a LoginStore, and so can repeat a rename alone. */
interface Renamer
{
    /** Returns the member's verified email in lower case, or ''. */
    public function emailOf(PDO $db, string $org, string $login): string;

    /**
     * Writes only the email, so that roles which were set by hand stay.
     *
     * @throws Declined if a rule forbids the rename
     */
    public function repeatRename(PDO $db, string $org, string $login, Person $person, Closure $owns): void;
}

/** @internal One call of Mirror::catchUp. */
final class Run
{
    private readonly Status $status;
    private readonly Facts $facts;
    private ?Facts $factsWithDomains = null;
    private readonly float $deadlineNs;

    public function __construct(
        private readonly string $org,
        private readonly Directory $directory,
        private readonly Store $store,
        private readonly ?Report $report,
        private readonly Database $db,
        private readonly App $app,
        private readonly Log $log,
        private readonly bool $usesDomains,
    ) {
        $this->status = new Status();
    }

    public function call(float $budget): Status
    {
        $found = $this->ownDirectory();
        $this->report?->read(); // Rule 16: read this first, so that the run never reports unseen events as handled.
        $this->facts = $this->readFacts($found);
        $plan = decide($this->facts);

        $this->status->state = $found['live'] ? 'live' : 'rehearsal';
        $this->status->warnings = array_column($found['warnings'], 'message');
        $this->status->waiting = $plan->waiting;
        $this->status->unmanaged = $plan->unmanaged;
        $this->deadlineNs = hrtime(true) + $budget * 1e9;
        $this->carryOut($plan, $budget);
        return $this->status;
    }

    /**
     * Rule 1: reads the directory and checks its creation time, because a wrong URL could lead to another cluster's
     * directory of the same name.
     *
     * @return array<string, mixed>
     */
    private function ownDirectory(): array
    {
        $found = $this->directory->read();
        if ($found['created'] !== $this->store->directory) {
            throw new RuntimeException(FOREIGN);
        }
        return $found;
    }

    /**
     * Rule 2: loads all facts before the run changes anything. It reads the database before Rollcall's users,
     * because otherwise a person who joins between the two reads would look like a leaver.
     *
     * @param array<string, mixed> $found
     */
    private function readFacts(array $found): Facts
    {
        $links = $this->store->readLinks();
        $members = $this->members();
        $people = $this->directory->people();
        $leavers = $this->withKeys($this->directory->leavers(), $links);
        $withoutEmail = $found['was_live'] ? [] : $this->directory->idsWithoutEmail($people);
        // Read the directory again, because it may have been replaced or restored while the lists were read.
        $warnings = [...$found['warnings'], ...$this->ownDirectory()['warnings']];
        $restored = in_array('restored', array_column($warnings, 'kind'), true);
        return new Facts(
            $found['live'],
            $found['was_live'],
            $restored,
            $links,
            $members,
            $people,
            $leavers,
            withoutEmail: $withoutEmail,
        );
    }

    /**
     * Rule 14: fetches the verified domains on first use, so that removals and idle runs do not wait for that
     * request.
     */
    private function factsWithDomains(): Facts
    {
        return $this->factsWithDomains ??= new Facts(...$this->readDomains() + get_object_vars($this->facts));
    }

    /**
     * Rule 14: fetches the verified domains. A failure is only logged, because leavers must still be removed.
     *
     * @return array{domains?: list<string>, domainsUnknown?: true}
     */
    private function readDomains(): array
    {
        try {
            return $this->usesDomains ? ['domains' => $this->directory->domains()] : [];
        } catch (Throwable $error) {
            $this->log->error($error);
            return ['domainsUnknown' => true];
        }
    }

    /**
     * Fetches the external ID of each leaver whose link lacks it. Rule 3 needs these IDs, and the list of inactive
     * users does not include them.
     *
     * @param list<Leaver> $leavers
     * @param array<Link> $links
     * @return list<Leaver>
     */
    private function withKeys(array $leavers, array $links): array
    {
        $keyless = array_filter($links, fn (Link $link): bool => $link->awaitsKey());
        $byId = array_column($keyless, null, 'id');
        foreach ($leavers as $index => $leaver) {
            if ($leaver->key === '' && isset($byId[$leaver->id])) {
                $key = $this->directory->keyOf($leaver->id);
                $leavers[$index] = new Leaver($leaver->id, $leaver->email, $key, $leaver->inactive);
            }
        }
        return $leavers;
    }

    /** @return array<Member> by login */
    private function members(): array
    {
        return $this->db->read(fn (): array => $this->app->list($this->db->pdo(), $this->org));
    }

    private function carryOut(Plan $plan, float $budget): void
    {
        $removals = array_filter($plan->steps, fn (Step $step): bool => $step->action === Action::Remove);
        $this->removeLeavers($removals);
        $this->report?->confirm($this->store, count($this->status->failing), count($plan->unmanaged));
        if ($this->usesDomains && ($plan->differing !== [] || count($plan->steps) > count($removals))) {
            $plan = decide($this->factsWithDomains());
        }
        $this->status->differing = $plan->differing;
        $this->applyChanges(array_values(array_diff_key($plan->steps, $removals)), $budget);
        $this->repeatRenames();
        $this->withdraw(outdated($this->facts, $plan));
        $this->announce($plan->announce);
    }

    /**
     * Rule 10: runs the steps other than removals. It skips the rest once the time budget is spent, because a long
     * run would delay the next run's removals.
     *
     * @param list<Step> $steps
     */
    private function applyChanges(array $steps, float $budget): void
    {
        $wastedNs = 0;
        foreach ($steps as $index => $step) {
            if ($this->isLate()) {
                $this->noteUnfinished($step);
                continue;
            }
            $startNs = hrtime(true);
            if (!$this->apply($step)) {
                $wastedNs += hrtime(true) - $startNs;
            }
            if ($wastedNs > $budget * 1e9 / 10) {
                $this->applyShuffled(array_slice($steps, $index + 1));
                return;
            }
        }
    }

    /**
     * Rule 10: declined and failed steps recur in each run, and in a fixed order they could always use up the budget
     * before the same people. So take a random order, with members before joiners, and try at least one step.
     *
     * @param list<Step> $steps
     */
    private function applyShuffled(array $steps): void
    {
        $steps = (new Randomizer())->shuffleArray($steps);
        usort($steps, fn (Step $first, Step $second): int => $this->isJoining($first) <=> $this->isJoining($second));
        foreach ($steps as $position => $step) {
            if ($position > 0 && $this->isLate()) {
                $this->noteUnfinished($step);
            } else {
                $this->apply($step);
            }
        }
    }

    /** Runs a step, and returns true if it has committed. */
    private function apply(Step $step): bool
    {
        $revision = $this->store->revision();
        if (!$this->attempt($step)) {
            $this->noteUnfinished($step);
        }
        return $this->store->revision() !== $revision;
    }

    /**
     * Rule 19: tries the skipped renames again. One that fails or is declined stays in `differing`. The order is
     * random, so that those cannot always use up the budget before the same member.
     */
    private function repeatRenames(): void
    {
        if (!$this->app instanceof Renamer || $this->status->differing === []) {
            return;
        }
        $people = array_column($this->facts->people, null, 'id');
        foreach ((new Randomizer())->shuffleArray(array_keys($this->status->differing)) as $key) {
            $login = (string) $key;
            $link = $this->facts->linkOf($login);
            $person = $people[$link->id] ?? null;
            if ($person?->key !== $link->key || !$link->isContested() || $this->isLate()) {
                continue;
            }
            if ($this->factsWithDomains()->doubts($this->facts->members[$login]->email, $person) > 0) {
                continue;
            }
            $revision = $this->store->revision();
            $this->attempt(new Step(Action::Rename, $login, $link, $person));
            if ($this->store->revision() !== $revision) {
                unset($this->status->differing[$login]);
            }
        }
    }

    /**
     * Rule 19: returns the link to save once the step's callback has run. The plan cannot know whether a rename
     * succeeds. A mark that outlasted a successful one would undo an email that the member then changes by hand.
     */
    private function linkAfter(Step $step): Link
    {
        $writesMember = $step->action === Action::Change || $step->action === Action::Rename;
        $mayRename = $writesMember && ($step->link->isContested() || $this->isJoining($step));
        if (!$this->app instanceof Renamer || !$mayRename) {
            return $step->link;
        }
        $email = $this->app->emailOf($this->db->pdo(), $this->org, $step->login);
        $doubts = str_repeat(Link::DOUBT, $this->factsWithDomains()->doubts($email, $step->person));
        $isSkipped = $email !== '' && !$step->person->hasAddress($email);
        return $step->link->withState($step->person->version . $doubts . ($isSkipped ? Link::CONTESTED : ''));
    }

    /**
     * Rule 15: deletes outdated placeholder users, which the mirror added so that the set-up page could list who
     * would lose access. It skips any user that was added under another token name. After a failure, the next run
     * tries again. Another application may rely on a placeholder, so only the one that reports deletes any.
     *
     * @param list<string> $ids
     */
    private function withdraw(array $ids): void
    {
        if ($this->report === null || $ids === [] || $this->status->overtaken || $this->isLate()) {
            return;
        }
        try {
            foreach (array_intersect($ids, $this->directory->announcedIds()) as $id) {
                if ($this->isLate()) {
                    break;
                }
                $this->directory->withdraw($id);
            }
        } catch (RuntimeException $error) {
            $this->log->error($error);
        }
    }

    /**
     * Rule 9: adds a placeholder user to Rollcall for each of these members, so that the set-up page lists them as
     * losing access. If the directory is frozen (read-only) or full, a later run adds the rest.
     *
     * @param list<string> $logins
     */
    private function announce(array $logins): void
    {
        try {
            foreach ($logins as $login) {
                if ($this->status->overtaken || $this->isLate()) {
                    break;
                }
                $this->directory->announce($this->facts->members[$login]);
            }
        } catch (Limited $error) {
            $this->log->error($error);
        }
    }

    private function isLate(): bool
    {
        return hrtime(true) > $this->deadlineNs;
    }

    /**
     * Runs the removal steps, and adds each leaver whose removal is unfinished to `failing`.
     *
     * @param array<Step> $steps
     */
    private function removeLeavers(array $steps): void
    {
        $removed = [];
        foreach ($steps as $step) {
            $this->confirmRemoval($step);
            if ($this->remove($step->login, $step->link->withState(Link::LEAVING))) {
                $removed[] = $step;
            } else {
                $this->noteUnfinished($step);
            }
        }
        if ($removed !== []) {
            $this->closeLinks($removed, $this->members());
        }
    }

    /**
     * Rule 11: marks the link as leaving, and then calls `changed` to end the membership. The mark is committed
     * first, so that no new person is matched to the login if `changed` fails.
     */
    private function remove(string $login, Link $mark): bool
    {
        if (!$mark->equals($this->facts->linkOf($login)) && !$this->attempt(new Step(Action::Link, $login, $mark))) {
            return false;
        }
        return $this->attempt(new Step(Action::Remove, $login, $mark));
    }

    /**
     * Rule 12: looks the leaver up in Rollcall before the removal, because the list of people may be incomplete. If
     * the lookup finds an active user who was not listed, the run fails, since the whole plan relies on that list.
     */
    private function confirmRemoval(Step $step): void
    {
        $email = $step->link->key === '' ? $this->facts->members[$step->login]->email : '';
        $lookups = ['id' => $step->link->id, 'externalId' => $step->link->key, 'email' => $email, 'userName' => $email];
        foreach ($lookups as $field => $value) {
            $active = $this->directory->findActive($field, $value);
            if ($active !== null && !$this->isListed($active)) {
                throw new RuntimeException(INCOMPLETE);
            }
        }
    }

    private function isListed(Person $active): bool
    {
        $keys = array_column($this->facts->people, 'key', 'id');
        return ($keys[$active->id] ?? null) === $active->key;
    }

    /**
     * Rule 10: runs a step, and only logs a failure, so that the other steps still run. The result is false if
     * the step is left to the next run.
     */
    private function attempt(Step $step): bool
    {
        if ($this->status->overtaken || ($this->isJoining($step) && $this->factsWithDomains()->domainsUnknown)) {
            return false;
        }
        try {
            $hookError = $this->store->commit(fn (): array => [$this->runCallbacks($step), $this->linkAfter($step)]);
            if ($hookError !== null) {
                $this->logStep($step, $hookError);
            }
            return true;
        } catch (Declined) {
            if ($step->action !== Action::Rename) {
                $this->status->waiting[] = $step->person;
            }
            return true;
        } catch (Overtaken) {
            $this->status->overtaken = true;
            return false;
        } catch (Throwable $error) {
            $this->logStep($step, $error);
            return false;
        }
    }

    private function logStep(Step $step, Throwable $cause): void
    {
        $subject = "{$step->action->value} of login '{$step->login}', user '{$step->link->id}'";
        $message = "Rollcall: {$this->org}: $subject: {$cause->getMessage()}";
        $this->log->error(new RuntimeException($message, previous: $cause));
    }

    private function runCallbacks(Step $step): string
    {
        $login = $step->action === Action::Create ? $this->newLogin($step->person) : $step->login;
        if ($step->action === Action::Rename) {
            $this->app->repeatRename($this->db->pdo(), $this->org, $login, $step->person, ...$this->furtherArguments());
        } elseif ($step->action !== Action::Link) {
            $this->app->changed($this->db->pdo(), $this->org, $login, $step->person, ...$this->furtherArguments());
        }
        return $login;
    }

    /** @return list<Closure(?string): bool> */
    private function furtherArguments(): array
    {
        return $this->usesDomains ? [fn (?string $email): bool => $this->factsWithDomains()->owns($email)] : [];
    }

    /**
     * Rule 8: calls `create`, and returns the new member's login. It rejects the login of a current or former member
     * of this customer, because that login belongs to another person.
     */
    private function newLogin(Person $person): string
    {
        $login = $this->app->create($this->db->pdo(), $this->org, $person, ...$this->furtherArguments()) ?? '';
        if ($login === '' || $this->store->hasLink($login) || isset($this->facts->members[$login])) {
            throw new Declined();
        }
        return $login;
    }

    private function isJoining(Step $step): bool
    {
        return $step->person !== null && !isset($this->facts->members[$step->login]);
    }

    private function noteUnfinished(Step $step): void
    {
        if ($this->isJoining($step)) {
            $this->status->pending[] = $step->person;
        } elseif ($step->action !== Action::Link) {
            $this->status->failing[] = $step->login;
        }
    }

    /**
     * Rule 11: records a removal as finished only if `list` no longer returns the member, because `changed` may
     * have silently done nothing.
     *
     * @param list<Step> $removals
     * @param array<Member> $members by login
     */
    private function closeLinks(array $removals, array $members): void
    {
        foreach ($removals as $step) {
            if (isset($members[$step->login])) {
                $this->status->failing[] = $step->login;
            } else {
                $this->attempt(new Step(Action::Link, $step->login, $step->link));
            }
        }
    }
}

/** @internal Reads and writes one customer's rows in the mirror's two tables. */
final class Store
{
    /** The creation time of the customer's directory, or '' if the customer is not connected. */
    public readonly string $directory;
    /**
     * The revision rises with each change of the links. While Rollcall has not acknowledged a disconnection, the
     * revision is the negated time of that call, in milliseconds since 1970.
     */
    private int $revision;
    /** @var array<Link> by login */
    private array $links = [];
    private readonly Locks $locks;

    /** @param bool $limitsReads false if reads wait for a locked table without the limit of rule 17 */
    public function __construct(
        private readonly Database $db,
        private readonly string $org,
        private readonly bool $limitsReads = true,
    ) {
        $this->locks = new Locks($db);
        $found = $this->select('SELECT directory, revision FROM rollcall_directories WHERE customer = ?');
        [$directory, $revision] = $found[0] ?? ['', 0];
        $this->directory = $directory;
        $this->revision = (int) $revision;
    }

    /** @return array<Link> by login */
    public function readLinks(): array
    {
        $sql = 'SELECT login, user_id, user_key, state FROM rollcall_links WHERE customer = ?';
        foreach ($this->select($sql) as [$login, $id, $key, $state]) {
            $this->links[$login] = new Link($id, $key, $state);
        }
        return $this->links;
    }

    public function revision(): int
    {
        return $this->revision;
    }

    public function isOvertaken(): bool
    {
        return (new self($this->db, $this->org))->revision !== $this->revision;
    }

    public function isDisconnected(): bool
    {
        return (new self($this->db, $this->org))->directory === '';
    }

    /**
     * Rule 16: while Rollcall has not acknowledged a disconnection, the revision is the negated time of that call.
     * Returns that time in milliseconds since 1970, or null.
     */
    public function unsettledMs(): ?int
    {
        return $this->directory === '' && $this->revision < 0 ? -$this->revision : null;
    }

    /** Reads the database's clock, which all hosts of the application share. */
    public function nowMs(): int
    {
        return $this->db->read(function (): int {
            $sql = match ($this->db->pdo()->getAttribute(PDO::ATTR_DRIVER_NAME)) {
                'pgsql' => 'SELECT floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint',
                'mysql' => "SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(3)) DIV 1000",
                default => null,
            };
            return (int) ($sql === null ? microtime(true) * 1000 : $this->db->query($sql)->fetchColumn());
        });
    }

    /** This object keeps the revision that it has read, so that a run's later steps fail by rule 13. */
    public function noteDisconnect(int $calledMs): void
    {
        $sql = "UPDATE rollcall_directories SET revision = ? WHERE customer = ? AND directory = ''";
        $this->db->transaction(fn () => $this->db->query($sql, -$calledMs, $this->org));
    }

    public function settleDisconnect(int $calledMs): void
    {
        $sql = 'UPDATE rollcall_directories SET revision = -revision WHERE customer = ? AND revision = ?';
        $this->locks->transaction(fn () => $this->db->query($sql, $this->org, -$calledMs));
    }

    public function hasLink(string $login): bool
    {
        return isset($this->links[$login]);
    }

    /**
     * Stores the creation time of the customer's directory, or an empty string to disconnect. It also clears the user
     * id, external ID and state in each of the customer's links, but keeps the rows. The rows record which logins
     * have been used, so that rule 8 never gives a former member's login to a new person.
     */
    public function follow(string $created): void
    {
        $this->db->transaction(function () use ($created): void {
            $isMySql = $this->db->pdo()->getAttribute(PDO::ATTR_DRIVER_NAME) === 'mysql';
            $onConflict = $isMySql ? 'ON DUPLICATE KEY UPDATE' : 'ON CONFLICT (customer) DO UPDATE SET';
            $sql = "INSERT INTO rollcall_directories (customer, directory) VALUES (?, ?)
                $onConflict directory = ?, revision = rollcall_directories.revision + 1";
            $this->db->query($sql, $this->org, $created, $created);
            $sql = "UPDATE rollcall_links SET user_id = '', user_key = '', state = '' WHERE customer = ?";
            $this->db->query($sql, $this->org);
        });
    }

    /**
     * Rule 10: runs the callbacks and saves the link in one transaction, so that a crash cannot separate the two.
     *
     * @param callable(): array{string, Link} $callbacks returns the login and its link
     * @return ?Throwable the error of a hook that ran after the commit
     */
    public function commit(callable $callbacks): ?Throwable
    {
        $saved = null;
        $link = null;
        $error = null;
        try {
            $this->locks->transaction(function () use ($callbacks, &$saved, &$link): void {
                $this->advance();
                [$login, $link] = $callbacks();
                $this->save($login, $link);
                $saved = $login;
            });
        } catch (Throwable $error) {
            if ($saved === null || !$this->hasCommitted($saved, $link)) {
                throw $error;
            }
        }
        $this->revision++;
        $this->links[$saved] = $link;
        return $error;
    }

    /**
     * Checks whether a transaction committed although it threw an error. That happens if a framework's hook fails
     * after the commit. Compare the stored links as well as the revision, because another run may have raised the
     * revision.
     */
    private function hasCommitted(string $login, Link $link): bool
    {
        $stored = new self($this->db, $this->org);
        if ($stored->revision !== $this->revision + 1 || $stored->directory !== $this->directory) {
            return false;
        }
        $expected = [$login => $link] + $this->links;
        foreach ($stored->readLinks() as $other => $found) {
            if (!$found->equals($expected[$other] ?? null)) {
                return false;
            }
        }
        return $stored->hasLink($login);
    }

    /**
     * Rule 13: increments the revision, which locks the customer's row until the commit. It fails if another run
     * has written meanwhile, because this run's plan is then outdated and could readmit a leaver. Call it first in
     * the transaction: after a read, SQLite fails instead of waiting for another writer.
     */
    private function advance(): void
    {
        $sql = 'UPDATE rollcall_directories SET revision = revision + 1 WHERE customer = ? AND revision = ?';
        if ($this->db->query($sql, $this->org, $this->revision)->rowCount() === 0) {
            throw new Overtaken();
        }
    }

    /**
     * Inserts or updates a link. It avoids an upsert, which could overwrite another login's link if the login
     * column is case-insensitive.
     */
    private function save(string $login, Link $link): void
    {
        $sql = $this->hasLink($login)
            ? 'UPDATE rollcall_links SET user_id = ?, user_key = ?, state = ? WHERE customer = ? AND login = ?'
            : 'INSERT INTO rollcall_links (user_id, user_key, state, customer, login) VALUES (?, ?, ?, ?, ?)';
        $this->db->query($sql, $link->id, $link->key, $link->state, $this->org, $login);
    }

    /** @return list<list<mixed>> */
    private function select(string $sql): array
    {
        $read = fn (): array => $this->db->query($sql, $this->org)->fetchAll(PDO::FETCH_NUM);
        return $this->limitsReads ? Locks::read($this->db, $read) : $this->db->read($read);
    }
}

/**
 * @internal Rule 17: limits a run's wait for locks, so that a locked row or table does not hold up the job's next
 * customers. The connection's own setting holds if it is stricter, and is restored after each transaction.
 */
final class Locks
{
    /** The time for which a run waits for locks. The transactions that end in a lock timeout use it up. */
    private const PATIENCE_MS = 5000;
    /** A callback may pass on only the text of an error. */
    private const TIMEOUT_TEXT = '/Lock wait timeout exceeded|due to lock timeout/';

    private int $leftMs = self::PATIENCE_MS;

    public function __construct(private readonly Database $db)
    {
    }

    /** Limits a read's wait for a locked table. */
    public static function read(Database $db, Closure $work): mixed
    {
        return (new self($db))->transaction($work);
    }

    public function transaction(Closure $work): mixed
    {
        $startNs = hrtime(true);
        $undo = null;
        try {
            return $this->db->transaction(function () use ($work, &$undo): mixed {
                $limit = self::limit($this->db->pdo(), max($this->leftMs, 1));
                $undo ??= $limit; // A framework may repeat this closure, but only the first call sees the old setting.
                return $work();
            });
        } catch (Throwable $error) {
            if (self::isTimeout($error)) {
                $this->leftMs -= (int) ((hrtime(true) - $startNs) / 1e6);
            }
            throw $error;
        } finally {
            try {
                $undo?->__invoke();
            } catch (PDOException) {
                // The connection is lost, and the setting with it.
            }
        }
    }

    /** Looks for PostgreSQL's state 55P03 or MySQL's error 1205, in an error and all that it wraps. */
    private static function isTimeout(?Throwable $error): bool
    {
        if ($error === null) {
            return false;
        }
        $codes = $error instanceof PDOException ? $error->errorInfo : null;
        if (($codes[0] ?? null) === '55P03' || ($codes[1] ?? null) === 1205) {
            return true;
        }
        return preg_match(self::TIMEOUT_TEXT, $error->getMessage()) === 1 || self::isTimeout($error->getPrevious());
    }

    /** Returns a function that restores the setting. */
    private static function limit(PDO $db, int $limitMs): ?Closure
    {
        return match ($db->getAttribute(PDO::ATTR_DRIVER_NAME)) {
            'pgsql' => self::limitPostgreSql($db, "'{$limitMs}ms'"),
            'mysql' => self::limitMySql($db, intdiv($limitMs, 1000)),
            default => null,
        };
    }

    /** The setting ends with the outermost transaction, which may be the application's. */
    private static function limitPostgreSql(PDO $db, string $limit): Closure
    {
        $old = $db->query("SELECT current_setting('lock_timeout'), set_config('lock_timeout', $limit, true)
            WHERE current_setting('lock_timeout')::interval NOT BETWEEN '1ms' AND $limit")->fetchColumn();
        return function () use ($db, $old): void {
            if ($old !== false && $db->inTransaction()) {
                $db->exec("SET LOCAL lock_timeout = '$old'");
            }
        };
    }

    /** MySQL has one limit for rows and one for tables. Only MariaDB accepts a limit of 0. */
    private static function limitMySql(PDO $db, int $seconds): Closure
    {
        $sql = "SELECT @@innodb_lock_wait_timeout, @@lock_wait_timeout, VERSION() NOT LIKE '%MariaDB%'";
        [$forRows, $forTables, $lowest] = array_map(intval(...), $db->query($sql)->fetchAll(PDO::FETCH_NUM)[0]);
        $set = fn (int $rows, int $tables) =>
            $db->exec("SET SESSION innodb_lock_wait_timeout = $rows, lock_wait_timeout = $tables");
        $limit = max($seconds, $lowest);
        $set(min($limit, $forRows), min($limit, $forTables));
        return fn () => $set($forRows, $forTables);
    }
}

/** @internal Runs queries and transactions on the application's database connection. */
final class Database
{
    public function __construct(private readonly PDO|Closure $db, private readonly ?Closure $framework)
    {
        if ($db instanceof PDO) {
            self::checked($db);
        }
    }

    /** Returns the current PDO. It is never cached, because a framework replaces it when it reconnects. */
    public function pdo(): PDO
    {
        return $this->db instanceof PDO ? $this->db : self::checked(($this->db)());
    }

    public function query(string $sql, string|int ...$values): PDOStatement
    {
        $statement = $this->pdo()->prepare($sql);
        $statement->execute($values);
        return $statement;
    }

    /**
     * Runs a read inside the framework's transaction, because the framework then reconnects if necessary, and uses
     * the primary instead of a replica.
     */
    public function read(Closure $work): mixed
    {
        return $this->framework === null ? $work() : $this->transaction($work);
    }

    public function transaction(Closure $work): mixed
    {
        return match (true) {
            $this->framework !== null => $this->inFramework($work),
            $this->pdo()->inTransaction() => $this->inSavepoint($work),
            default => $this->inOwnTransaction($work),
        };
    }

    private function inFramework(Closure $work): mixed
    {
        $checkedWork = function () use ($work, &$result): void {
            if (!$this->pdo()->inTransaction()) {
                throw new RuntimeException('Rollcall: `transaction` has begun no transaction on `db`; '
                    . "pass a closure that returns that connection's current PDO, such as db: DB::getPdo(...)");
            }
            $result = $work();
        };
        try {
            ($this->framework)($checkedWork);
        } catch (PDOException $error) {
            // A PDO that lost its connection during a transaction reports the misleading error below. Laravel's queue
            // worker restarts only when it sees a lost connection, so run a query to throw the real error.
            if ($error->getMessage() === 'There is already an active transaction') {
                $this->query('SELECT 1');
            }
            throw $error;
        }
        return $result;
    }

    private function inSavepoint(Closure $work): mixed
    {
        $db = $this->pdo();
        $db->exec('SAVEPOINT rollcall');
        try {
            return $work();
        } catch (Throwable $error) {
            $db->exec('ROLLBACK TO SAVEPOINT rollcall');
            throw $error;
        } finally {
            $db->exec('RELEASE SAVEPOINT rollcall');
        }
    }

    private function inOwnTransaction(Closure $work): mixed
    {
        $db = $this->pdo();
        $db->beginTransaction();
        try {
            $result = $work();
            $db->commit();
            return $result;
        } finally {
            if ($db->inTransaction()) {
                $db->rollBack();
            }
        }
    }

    private static function checked(PDO $db): PDO
    {
        if ($db->getAttribute(PDO::ATTR_ERRMODE) !== PDO::ERRMODE_EXCEPTION) {
            throw new RuntimeException('Rollcall: a failed query would go unnoticed; set PDO::ERRMODE_EXCEPTION');
        }
        return $db;
    }
}

/** @internal One customer's directory in Rollcall. */
final class Directory
{
    /** The length of the longest name that Rollcall accepts. */
    private const MAX_NAME_BYTES = 1024;

    private readonly string $path;

    public function __construct(private readonly Http $http, private readonly string $org)
    {
        $this->path = '/directories/' . rawurlencode($org);
    }

    /** @param array<string, mixed> $settings */
    public function create(string $provider, array $settings): void
    {
        $body = [
            'leavers_lose_groups' => $provider === 'okta',
            ...$settings,
            'name' => $this->org,
            'provider' => $provider,
            'match' => 'externalId',
            'live' => false,
            'checks_sign_ins' => false,
        ];
        $this->http->request('POST', '/directories', $body, tolerated: [409]);
    }

    /** @param array<string, string> $shown */
    public function setupLink(array $shown): string
    {
        $body = ['name' => 'set-up', 'role' => 'setup', 'directory' => $this->org, 'may_map' => true, ...$shown];
        return $this->http->request('POST', '/tokens', $body)['url'];
    }

    /**
     * Adds a placeholder user to Rollcall for the member, so that the set-up page lists the member as losing access.
     * Members choose their own names, so the email replaces a name that Rollcall refuses. If Rollcall rejects the
     * email as taken or invalid, the member is not listed.
     */
    public function announce(Member $member): void
    {
        $body = ['name' => $member->name, 'email' => $member->email];
        if (trim($member->name) !== '' && strlen($member->name) <= self::MAX_NAME_BYTES) {
            $answer = $this->http->request('POST', "{$this->path}/users", $body, tolerated: [400, 409, 422]);
            if (!in_array($answer['status'] ?? null, [400, 422], true)) {
                return;
            }
        }
        $body['name'] = $member->email;
        $this->http->request('POST', "{$this->path}/users", $body, tolerated: [409, 422]);
    }

    /** @return list<string> the ids of the mirror's placeholder users; none if the cluster is older than 0.11.0 */
    public function announcedIds(): array
    {
        $users = $this->http->request('GET', "{$this->path}/announcements", tolerated: [404]);
        if (($users['status'] ?? null) === 404) {
            return [];
        }
        self::expectList($users, self::isUser(...));
        return array_map(strval(...), array_column($users, 'id'));
    }

    /**
     * Deletes a placeholder user that `announce` has added. It ignores a 404, which means that the user is already
     * deleted or is no longer a placeholder. For example, the provider may have assigned the user meanwhile.
     */
    public function withdraw(string $id): void
    {
        $this->http->request('DELETE', "{$this->path}/announcements/$id", tolerated: [404]);
    }

    /**
     * Reads or writes the report of removals. It ignores 403 and 404, which come from a cluster that is too old for
     * reports. It also ignores 409, which means that another run has sent a newer report.
     *
     * @param array<string, bool|int> $body
     * @return array<mixed>
     */
    public function report(string $method, array $body, float $patience): array
    {
        return $this->http->request($method, "{$this->path}/report", $body, [403, 404, 409], $patience);
    }

    public function dateMs(): ?int
    {
        return $this->http->dateMs();
    }

    /** @return array<string, mixed> */
    public function read(): array
    {
        $found = $this->http->request('GET', $this->path);
        self::expect(isset($found['created'], $found['warnings']));
        self::expectList($found['warnings'], fn (mixed $warning): bool => is_string($warning['kind'] ?? null));
        return $found;
    }

    /** @return list<Person> */
    public function people(): array
    {
        return $this->readPages("{$this->path}/access-list?limit=1000", 'users', self::personFrom(...));
    }

    /**
     * Rule 2: the list of people shows the userName as the email of a user who has none. Only the list of unassigned
     * users tells the two cases apart.
     *
     * @param list<Person> $people
     * @return list<string>
     */
    public function idsWithoutEmail(array $people): array
    {
        $mayLackEmail = fn (Person $person): bool => !$person->isAssigned() && $person->email === $person->userName;
        if (array_filter($people, $mayLackEmail) === []) {
            return [];
        }
        $users = $this->http->request('GET', "{$this->path}/users?claimed=false");
        self::expectList($users, self::isUser(...));
        $lacking = array_filter($users, fn (array $user): bool => ($user['email'] ?? '') === '');
        return array_map(strval(...), array_column($lacking, 'id'));
    }

    /** @return list<string> each spelling of the verified domains */
    public function domains(): array
    {
        $claims = $this->http->request('GET', "{$this->path}/domains", tolerated: [404]);
        if (($claims['status'] ?? null) === 404) {
            throw new RuntimeException(NO_DOMAINS);
        }
        self::expect(array_is_list($claims));
        foreach ($claims as $claim) {
            self::expect(!empty($claim['name']) && is_bool($claim['verified'] ?? null));
        }
        $verified = array_filter($claims, fn (array $claim): bool => $claim['verified']);
        return [...array_column($verified, 'name'), ...array_filter(array_column($verified, 'unicode_name'))];
    }

    /** @return list<array{string, string, array<?string>}> each user's identity, its manager's, and its attributes */
    public function profiles(): array
    {
        return $this->readPages("{$this->path}/profiles?limit=1000", 'users', self::profileFrom(...));
    }

    /** @return list<string> the names of the roles that all customers share */
    public function sharedRoles(): array
    {
        $roles = $this->http->request('GET', '/roles', patience: 0.2);
        self::expectList($roles, fn (mixed $role): bool => is_string($role['name'] ?? null));
        return array_column($roles, 'name');
    }

    /** @return list<Leaver> */
    public function leavers(): array
    {
        $path = "{$this->path}/events?type=user.deleted";
        $deleted = array_filter($this->readPages($path, 'events', self::leaverIn(...)));
        $inactive = $this->http->request('GET', "{$this->path}/users?active=false");
        self::expectList($inactive, self::isUser(...));
        $inactiveIds = array_column($inactive, 'id', 'id');
        return array_map(
            fn (array $user): Leaver => new Leaver(
                (string) $user['id'],
                mb_strtolower($user['email'] ?? ''),
                $user['externalId'] ?? '',
                isset($inactiveIds[$user['id']]),
            ),
            [...$deleted, ...$inactive],
        );
    }

    /** Returns the user's external ID, or '' if the user has none or is deleted. */
    public function keyOf(string $id): string
    {
        $answer = $this->http->request('GET', "{$this->path}/access?id=" . rawurlencode($id), tolerated: [404]);
        self::expect(isset($answer['user']['id']) || ($answer['reason'] ?? null) === 'no_user');
        return $answer['user']['externalId'] ?? '';
    }

    /** Looks up a user. Returns null if Rollcall says that the value does not identify exactly one active user. */
    public function findActive(string $field, string $value): ?Person
    {
        if ($value === '') {
            return null;
        }
        $path = "{$this->path}/access?$field=" . rawurlencode($value);
        $answer = $this->http->request('GET', $path, tolerated: [404, 409]);
        if (($answer['reason'] ?? null) === 'no_user' || ($answer['status'] ?? null) === 409) {
            return null;
        }
        self::expect(isset($answer['allowed']));
        return $answer['allowed'] ? self::personFrom($answer) : null;
    }

    /**
     * Skips placeholder users that the mirror itself has deleted ("withdrawn"), because they are not leavers. Also
     * skips other events, such as the notice that older events have expired.
     *
     * @param array<string, mixed> $event
     * @return ?array<string, mixed>
     */
    private static function leaverIn(array $event): ?array
    {
        if (is_string($event['type'] ?? null) && !in_array($event['type'], ['', 'user.deleted'], true)) {
            return null;
        }
        self::expect(self::isUser($event['data']['user'] ?? null));
        return empty($event['data']['withdrawn']) ? $event['data']['user'] : null;
    }

    /**
     * @param array<string, mixed> $user
     * @return array{string, string, array<?string>}
     */
    private static function profileFrom(array $user): array
    {
        self::expect(self::isUser($user) && array_key_exists('manager', $user));
        $attributes = $user['attributes'] ?? null;
        self::expect(is_array($attributes) && !array_is_list($attributes));
        unset($attributes['']); // Http adds this key to an empty object.
        foreach ($attributes as $value) {
            self::expect(is_string($value ?? ''));
        }
        $manager = $user['manager'] === null ? '' : self::identityOf($user['manager']);
        return [self::identityOf($user), $manager, $attributes];
    }

    private static function identityOf(mixed $user): string
    {
        foreach (['id', 'externalId'] as $field) {
            self::expect(is_array($user) && array_key_exists($field, $user) && is_string($user[$field] ?? ''));
        }
        return Profiles::identity($user['id'], $user['externalId']);
    }

    private static function isUser(mixed $user): bool
    {
        $id = $user['id'] ?? '';
        return (is_int($id) || is_string($id)) && $id !== '' && is_string($user['email'] ?? '');
    }

    /** @param array<string, mixed> $answer */
    private static function personFrom(array $answer): Person
    {
        self::expect(self::isUser($answer['user'] ?? null) && is_bool($answer['confirmed'] ?? null));
        $user = $answer['user'];
        foreach (['id', 'externalId', 'name', 'userName'] as $field) {
            self::expect(is_string($user[$field] ?? ''));
        }
        $fields = [$user['name'], $user['email'] ?? '', $user['userName']];
        if ($answer['roles'] !== null) {
            self::expectList($answer['roles'], fn (mixed $role): bool => is_string($role) && $role !== '');
            $fields[] = implode("\n", $answer['roles']);
        }
        return new Person(
            id: $user['id'],
            key: $user['externalId'] ?? '',
            name: $user['name'],
            email: mb_strtolower($user['email'] ?? ''),
            userName: mb_strtolower($user['userName']),
            roles: $answer['roles'],
            confirmed: $answer['confirmed'],
            version: hash('sha256', implode("\0", $fields)),
        );
    }

    /**
     * Reads a whole list. Even a short or empty page may be followed by more, so only `"more": false` ends a list.
     *
     * @template T
     * @param callable(array<string, mixed>): T $convert converts the items as each page arrives, to save memory
     * @return list<T>
     */
    private function readPages(string $path, string $field, callable $convert): array
    {
        $items = [];
        $cursor = null;
        while (true) {
            $page = $this->http->request('GET', $cursor === null ? $path : "$path&since=" . rawurlencode($cursor));
            self::expectList($page[$field] ?? null, is_array(...));
            self::expect(is_bool($page['more'] ?? null));
            array_push($items, ...array_map($convert, $page[$field]));
            if (!$page['more']) {
                return $items;
            }
            self::expect(is_string($page['next'] ?? null) && !in_array($page['next'], ['', $cursor], true));
            $cursor = $page['next'];
        }
    }

    /** @param callable(mixed): bool $isItem */
    private static function expectList(mixed $items, callable $isItem): void
    {
        self::expect(is_array($items) && array_is_list($items));
        foreach ($items as $item) {
            self::expect($isItem($item));
        }
    }

    private static function expect(bool $isComplete): void
    {
        if (!$isComplete) {
            throw new RuntimeException(INCOMPLETE);
        }
    }
}

/** @internal Sends requests, and keeps the token out of errors. */
final class Http
{
    /** libcurl's codes for a certificate that it cannot verify, and for authorities that it cannot read. */
    private const UNTRUSTED = [CURLE_SSL_CACERT, CURLE_SSL_CACERT_BADFILE];

    private CurlHandle $curl;
    private string $lastHeaders = '';
    /** @var array<int, string> the options that replace libcurl's default certificate authorities */
    private array $authorities = [];

    public function __construct(
        private readonly string $url,
        private readonly SensitiveParameterValue $token,
        private readonly float $timeout,
    ) {
        // libcurl ignores the environment variables that point OpenSSL to a private certificate authority, so pass
        // their values as options. A setting in php.ini takes precedence.
        if (is_file((string) getenv('SSL_CERT_FILE')) && !ini_get('curl.cainfo') && !ini_get('openssl.cafile')) {
            $this->authorities[CURLOPT_CAINFO] = getenv('SSL_CERT_FILE');
        }
        if (getenv('SSL_CERT_DIR')) {
            $this->authorities[CURLOPT_CAPATH] = getenv('SSL_CERT_DIR');
        }
        $this->open();
    }

    /**
     * Gives the clone its own curl handle. `Mirror` makes a new clone for each call from the application, because a
     * long-lived handle would eventually fail: libcurl reconnects at most five times per handle.
     */
    public function __clone()
    {
        $this->open();
    }

    /**
     * @param 'GET'|'POST'|'PUT'|'DELETE' $method
     * @param array<string, mixed> $body
     * @param list<int> $tolerated
     * @param float $patience the fraction of the timeout that this request gets
     * @return array<mixed> a successful answer, or one with a tolerated status
     */
    public function request(
        string $method,
        string $path,
        array $body = [],
        array $tolerated = [],
        float $patience = 1,
    ): array {
        $content = $body === []
            ? [CURLOPT_HTTPGET => true]
            : [CURLOPT_POSTFIELDS => json_encode($body, JSON_THROW_ON_ERROR | JSON_INVALID_UTF8_SUBSTITUTE)];
        $headers = '';
        curl_setopt_array($this->curl, $content + [
            CURLOPT_CUSTOMREQUEST => $method,
            // The closure is static, because a reference to this object would keep the connection open after the call.
            CURLOPT_HEADERFUNCTION => static function (CurlHandle $curl, string $line) use (&$headers): int {
                $headers = str_starts_with($line, 'HTTP/') ? '' : $headers . $line;
                return strlen($line);
            },
            CURLOPT_TIMEOUT_MS => (int) ceil($this->timeout * $patience * 1000),
            CURLOPT_URL => $this->url . $path,
        ]);
        $text = curl_exec($this->curl);
        $this->lastHeaders = $headers;
        // The environment's authorities may be meant for other requests. So if they fail, try libcurl's defaults.
        if ($this->authorities !== [] && in_array(curl_errno($this->curl), self::UNTRUSTED, true)) {
            $this->authorities = [];
            $this->open();
            return $this->request($method, $path, $body, $tolerated, $patience);
        }
        if ($text === false) {
            throw $this->failure($method, $path, curl_error($this->curl));
        }
        $status = curl_getinfo($this->curl, CURLINFO_RESPONSE_CODE);
        $answer = self::toArrays(json_decode($text));
        if (intdiv($status, 100) !== 2 && !in_array($status, $tolerated, true)) {
            throw $this->failure($method, $path, "status $status " . ($answer['detail'] ?? ''), $status);
        }
        if ($status === 204 && in_array($method, ['PUT', 'DELETE'], true)) {
            return ['status' => 204];
        }
        return is_array($answer) ? $answer : throw new RuntimeException(INCOMPLETE);
    }

    /** Returns the header Date of the last answer, in milliseconds since 1970. */
    public function dateMs(): ?int
    {
        $seconds = preg_match('/^Date:(.+GMT)/mi', $this->lastHeaders, $found) === 1 ? strtotime($found[1]) : false;
        return $seconds === false ? null : $seconds * 1000;
    }

    /**
     * Turns decoded objects into arrays. As an array, `{}` or `{"0":1}` would pass for a list, so such an object gets
     * a further key.
     */
    private static function toArrays(mixed $value): mixed
    {
        if (is_object($value)) {
            $value = (array) $value;
            if (array_is_list($value)) {
                $value[''] = null;
            }
        }
        if (is_array($value)) {
            // A loop over the values would keep a second copy of a long list in memory.
            foreach (array_keys($value) as $key) {
                $value[$key] = self::toArrays($value[$key]);
            }
        }
        return $value;
    }

    private function open(): void
    {
        $headers = ['Authorization: Bearer ' . $this->token->getValue(), 'Content-Type: application/json'];
        $this->curl = curl_init();
        curl_setopt_array($this->curl, $this->authorities + [
            CURLOPT_HTTPHEADER => $headers,
            CURLOPT_RETURNTRANSFER => true,
            CURLOPT_USERAGENT => 'rollcall-mirror-php/' . VERSION,
        ]);
    }

    private function failure(string $method, string $path, string $cause, ?int $status = null): RuntimeException
    {
        $route = explode('?', $path)[0]; // Keep the query out of errors, because it may hold an email.
        $cause = str_replace($this->token->getValue(), '', $cause);
        $advice = match ($status) {
            401, 403 => 'check that the token is valid and has the role support',
            404 => "check Rollcall's URL, or connect again if the directory was deleted",
            400, 422 => "correct the call's arguments",
            429, 507 => 'check whether the directory is frozen or has reached a limit',
            default => "check Rollcall's URL and health, and try again",
        };
        $message = "Rollcall: $method $route: $cause; $advice";
        return in_array($status, [429, 507], true) ? new Limited($message) : new RuntimeException($message);
    }
}
