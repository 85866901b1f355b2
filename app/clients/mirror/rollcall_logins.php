<?php

// Code generated from app/clients/php/src. DO NOT EDIT.
// This file needs rollcall.php.

/**
 * LoginsMirror holds the rules of provisioning and of invitations, so that an application only reads and writes its
 * tables.
 *
 * Extend LoginStore, and pass it to LoginsMirror as `logins`. Rollcall's docs/guides/laravel.md has the steps, and
 * docs/reference/logins.md explains the rules.
 *
 * PHP turns the array key "7" into an integer. So the rules look customers up by key, and never compare a key with a
 * string.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

declare(strict_types=1);

namespace Rollcall;

use Closure;
use DateTimeImmutable;
use DateTimeInterface;
use InvalidArgumentException;
use PDO;
use RuntimeException;
use SensitiveParameter;
use Throwable;

/**
 * Reads and writes the application's logins and memberships, and decides nothing. Test it with `checkLogins`.
 *
 * Each method gets the mirror's connection and the customer's id, "org". Write only on that connection, so that a
 * failed step is rolled back. The tables need a unique index on the email, and one on the membership.
 */
abstract class LoginStore
{
    /**
     * Returns all of the customer's members, including suspended ones and those without a role. Their `roles` may
     * omit other customers.
     *
     * @return iterable<LoginRow>
     */
    abstract public function members(PDO $db, string $org): iterable;

    /**
     * Returns the login with its roles at all customers. Returns null if the login is unknown or anonymised, or if
     * you have replaced its email.
     */
    abstract public function login(PDO $db, string $org, string $id): ?LoginRow;

    /**
     * Returns the ids of all logins that have this email, verified or not, or can sign in by it. The email is in
     * lower case, and must also find a stored one with capitals. The result may have too many ids, but never too few.
     *
     * @return iterable<string|int>
     */
    abstract public function holders(PDO $db, string $org, string $email): iterable;

    /** Adds a verified login without a usable password and without a membership, and returns its id. */
    abstract public function addLogin(PDO $db, string $org, string $email, string $name): string|int;

    /** Stores the email and marks it as verified, in one write. The login gives up its old email. */
    abstract public function setEmail(PDO $db, string $org, string $id, string $email): void;

    /**
     * Ends whatever signs the login in by itself: password, sessions, passkeys, linked sign-ins, API keys, further
     * addresses, and pending resets and changes of email. Keeps mere second factors.
     */
    abstract public function endCredentials(PDO $db, string $org, string $id): void;

    /**
     * Adds the membership, or revives a removed one with these roles.
     *
     * @param list<string> $roles highest first; if a member has only one role, store the first
     */
    abstract public function addMember(PDO $db, string $org, string $id, array $roles): void;

    /**
     * Writes the new roles, but only where the roles still are the old ones. Put that condition into the statement,
     * because the member may be becoming an owner at this moment.
     *
     * @param list<string> $old
     * @param list<string> $new highest first; if a member has only one role, store the first
     */
    abstract public function setRoles(PDO $db, string $org, string $id, array $old, array $new): void;

    /**
     * Ends the membership, which may already be gone, and the member's API keys at this customer. Afterwards `members`
     * and `login` omit the membership. An owner whom you cannot remove stays in both.
     */
    abstract public function removeMember(PDO $db, string $org, string $id): void;

    /** Returns whether the customer may have one more member. Override it if you limit seats. */
    public function hasSeat(PDO $db, string $org): bool
    {
        return true;
    }

    /** Stores the login's name. Override it to let names follow the provider. */
    public function setName(PDO $db, string $org, string $id, string $name): void
    {
    }

    /**
     * Runs last whenever the job adds, updates or removes a member. The person is null for a leaver. Override it to
     * write teams or profiles.
     */
    public function synced(PDO $db, string $org, string $id, ?Person $person): void
    {
    }
}

/** What the application's tables say about a login. */
final class LoginRow
{
    public readonly string $id;
    public readonly string $name;
    /** @var array<list<string>> by customer */
    public readonly array $roles;

    /**
     * @param bool $verified true only if the login's holder has proved that they receive mail at this email
     * @param bool $staff true if the login has powers beyond its memberships, as a superuser does
     * @param array<array<string>> $roles maps each customer of which the login is a member to its roles there, even
     *     if that list is empty or the member is suspended. Report an owner's role as 'owner'.
     */
    public function __construct(
        string|int $id,
        public readonly ?string $email,
        ?string $name,
        public readonly bool $verified,
        public readonly bool $staff,
        array $roles,
    ) {
        $this->id = (string) $id;
        $this->name = $name ?? '';
        $this->roles = array_map(fn (array $names): array => array_map(strval(...), array_values($names)), $roles);
    }

    public function isMemberOf(string $org): bool
    {
        return isset($this->roles[$org]);
    }

    public function hasRole(string $org, string $role): bool
    {
        return in_array($role, $this->roles[$org] ?? [], true);
    }
}

/** The result of LoginsMirror::accept. Exactly one of its two properties is null. */
final class Acceptance
{
    /**
     * @param ?string $login the new member's id
     * @param null|'expired'|'spelling'|'unavailable'|'off'|'unconfirmed'|'unassigned'|'conflict'|'member'|'full'
     *     $refusal after 'off', use your ordinary invitation; after 'unavailable', let the person try again later
     */
    public function __construct(public readonly ?string $login = null, public readonly ?string $refusal = null)
    {
    }
}

/**
 * The mirror for an application that has a LoginStore. It also accepts invitations. Its `connect` writes a warning
 * with error_log if the store reports no owner, or if `roles` does not fit Rollcall.
 * The class is not final, so that tests can mock it.
 */
class LoginsMirror extends Mirror
{
    /** @internal */
    public readonly LoginRules $rules;
    /** @internal */
    public readonly Database $database;
    private readonly Log $log;

    /**
     * Mirror's constructor describes the other parameters.
     *
     * @param PDO|Closure(): PDO $db the database that has the memberships; in Laravel, `DB::getPdo(...)`
     * @param list<string> $roles the roles that a provider may give, from the highest to the default
     * @param string $guest the role of guests, who stay although the provider has not assigned them
     * @param ?Closure(Closure): mixed $transaction Laravel needs `DB::transaction(...)`
     * @param ?Closure(Throwable): mixed $onError gets the errors that do not reach the caller, instead of error_log
     * @param bool $domains must stay true
     * @param ?App $app must stay null
     * @param bool $publicMembers declares that anybody may become a member, as on a public forum; the default role may
     *     then be the guests' role
     */
    public function __construct(
        string $url,
        #[SensitiveParameter] string $token,
        PDO|Closure $db,
        LoginStore $logins,
        array $roles,
        string $guest = 'guest',
        float $timeout = 10,
        float $budget = 30,
        ?Closure $transaction = null,
        ?Closure $onError = null,
        bool $domains = true,
        bool $report = false,
        ?App $app = null,
        bool $publicMembers = false,
    ) {
        if ($app !== null) {
            throw new InvalidArgumentException('Rollcall: `logins` replaces the callbacks; remove `app`');
        }
        if (!$domains) {
            throw new InvalidArgumentException('Rollcall: `logins` needs verified domains; remove `domains: false`');
        }
        $onError ??= fn (Throwable $error): bool => error_log((string) $error);
        $this->rules = new LoginRules($logins, array_values(array_unique($roles)), $guest, $publicMembers);
        $this->database = new Database($db, $transaction);
        $this->log = new Log($onError);
        parent::__construct($url, $token, $db, $this->rules, $timeout, $budget, $transaction, $onError, true, $report);
    }

    /**
     * Makes the holder of an email a member, or says why not. Call it outside your transactions, from a button's
     * POST, because mail scanners open links. The button is on the page of the secret link that you mailed to exactly
     * this email. The call ends the login's credentials, so let the person choose a password afterwards.
     * If a method of the store throws, nothing changes, and the error reaches the caller.
     *
     * @param bool $guest the customer's administrator says that the provider does not manage this person
     * @param bool $confirmed the administrator admits the person, although the login may be a leaver's, or the person
     *     was removed
     */
    public function accept(
        string $org,
        string $email,
        DateTimeInterface $expires,
        bool $guest = false,
        bool $confirmed = false,
    ): Acceptance {
        if ($expires <= new DateTimeImmutable()) {
            return new Acceptance(refusal: 'expired');
        }
        $email = trim($email, " \t\n\v\f\r");
        // Unicode lowercasing turns a look-alike, such as the Kelvin sign, into another person's email.
        if ($email === '' || mb_strtolower($email) !== strtolower($email)) {
            return new Acceptance(refusal: 'spelling');
        }
        $status = $this->tryCatchUp($org);
        $outsiders = $status === null ? null : $this->tryToFindOutsiders($org, $status);
        if ($outsiders === null) {
            return new Acceptance(refusal: 'unavailable');
        }
        $admission = new Admission($this->rules, $status, $outsiders, $org, strtolower($email), $guest, $confirmed);
        try {
            $id = $this->commit($admission);
        } catch (Refused $refused) {
            return new Acceptance(refusal: $refused->getMessage());
        }
        // This run links the login to the person. It removes the member again if that person has left.
        $this->tryCatchUp($org);
        return $this->wasRemoved($org, $id) ? new Acceptance(refusal: 'unassigned') : new Acceptance($id);
    }

    /** @internal */
    protected function warnOfWrongIntegration(string $org, Directory $directory): void
    {
        (new Integration($this->rules, $this->database, $directory, $org))->warn();
    }

    private function tryCatchUp(string $org): ?Status
    {
        try {
            return $this->catchUp($org);
        } catch (Throwable $error) {
            $this->log->error($error);
            return null;
        }
    }

    /**
     * Returns the active people who may be no members. A rehearsal's status names none, so then ask for everybody.
     *
     * @return ?list<Person>
     */
    private function tryToFindOutsiders(string $org, Status $status): ?array
    {
        if ($status->state !== 'rehearsal') {
            return [...$status->waiting, ...$status->pending];
        }
        try {
            return $this->readActivePeople($org);
        } catch (Throwable $error) {
            $this->log->error($error);
            return null;
        }
    }

    /** Runs the admission in one transaction, and returns the new member's id. */
    private function commit(Admission $admission): string
    {
        $id = null;
        try {
            (new Locks($this->database))->transaction(function () use ($admission, &$id): void {
                $id = null; // A framework may repeat this closure after a rollback.
                $id = $admission->call($this->database);
            });
        } catch (Throwable $error) {
            // A framework's hook may fail after the commit. The member is then in, so the error is only logged.
            if ($id === null || !$admission->isFulfilledBy($this->read($admission->org, $id))) {
                throw $error;
            }
            $this->log->error($error);
        }
        return $id;
    }

    private function wasRemoved(string $org, string $id): bool
    {
        try {
            return !$this->read($org, $id)?->isMemberOf($org);
        } catch (Throwable $error) {
            $this->log->error($error);
            return false;
        }
    }

    private function read(string $org, string $id): ?LoginRow
    {
        return $this->database->read(fn (): ?LoginRow => $this->rules->store->login($this->database->pdo(), $org, $id));
    }
}

/** @internal Rolls the transaction of an invitation back. Its message is the refusal. */
final class Refused extends RuntimeException
{
}

/** @internal Makes the mirror's three callbacks from a LoginStore. The mirror passes emails in lower case. */
final class LoginRules implements App, Renamer
{
    private const OWNER = 'owner';

    /** @param list<string> $roles */
    public function __construct(
        public readonly LoginStore $store,
        public readonly array $roles,
        public readonly string $guest,
        public readonly bool $publicMembers = false,
    ) {
        if ($roles === []) {
            throw new InvalidArgumentException('Rollcall: `roles` is empty; '
                . 'list the roles that a provider may give, from the highest to the default');
        }
        if (in_array(self::OWNER, $roles, true)) {
            throw new InvalidArgumentException("Rollcall: providers must not name owners; remove 'owner' from `roles`");
        }
        if ($guest === '' || $guest === self::OWNER) {
            throw new InvalidArgumentException("Rollcall: set `guest` to the guests' role, and not to 'owner'");
        }
    }

    public function list(PDO $db, string $org): array
    {
        $logins = Locks::read(new Database($db, null), fn (): array => $this->members($db, $org));
        $members = [];
        foreach ($logins as $login) {
            // Anybody can type a colleague's email, so an unverified one is never matched to a person.
            $email = $login->verified ? $login->email : null;
            $keep = $login->hasRole($org, self::OWNER) || $login->hasRole($org, $this->guest);
            $members[$login->id] = new Member($email, $login->name, $keep);
        }
        return $members;
    }

    public function create(PDO $db, string $org, Person $person, ?Closure $owns = null): ?string
    {
        if (!$owns($person->email) || !$this->store->hasSeat($db, $org)) {
            return null;
        }
        $holders = $this->holders($db, $org, $person->email);
        if ($holders === []) {
            return (string) $this->store->addLogin($db, $org, $person->email, $person->name);
        }
        // A stranger may have signed up with the email. Only an invitation can hand such a login to the person.
        $login = $this->usableHolder($db, $org, $person->email, $holders);
        return $login?->verified ? $login->id : null;
    }

    public function changed(PDO $db, string $org, string $login, ?Person $person, ?Closure $owns = null): void
    {
        $row = $person === null ? null : $this->store->login($db, $org, $login);
        if ($row === null) {
            $this->store->removeMember($db, $org, $login);
            $this->store->synced($db, $org, $login, null);
            return;
        }
        if ($row->isMemberOf($org)) {
            $this->updateRoles($db, $org, $row, $person);
        } elseif (!$this->join($db, $org, $row, $person, $owns)) {
            return;
        }
        $this->rename($db, $org, $row, $person, $owns);
        $this->store->synced($db, $org, $login, $person);
    }

    public function emailOf(PDO $db, string $org, string $login): string
    {
        $row = $this->store->login($db, $org, $login);
        return $row?->verified && $row->isMemberOf($org) ? mb_strtolower($row->email ?? '') : '';
    }

    public function repeatRename(PDO $db, string $org, string $login, Person $person, Closure $owns): void
    {
        $row = $this->store->login($db, $org, $login);
        if (!$row?->verified || !$row->isMemberOf($org) || !self::mayRename($org, $row, $person, $owns)) {
            throw new Declined();
        }
        if ($this->hasOtherHolder($db, $org, $person->email, $row->id)) {
            throw new Declined();
        }
        $this->store->setEmail($db, $org, $row->id, $person->email);
    }

    /**
     * A row without the customer's roles could hide an owner, whom going live would then remove. So it is an error.
     *
     * @return array<LoginRow> by id
     */
    public function members(PDO $db, string $org): array
    {
        $members = [];
        foreach ($this->store->members($db, $org) as $login) {
            if (!$login->isMemberOf($org)) {
                throw new RuntimeException("Rollcall: `members` must put the customer $org into each row's `roles`");
            }
            $members[$login->id] = $login;
        }
        return $members;
    }

    /** @return list<string> */
    public function holders(PDO $db, string $org, string $email): array
    {
        $ids = iterator_to_array($this->store->holders($db, $org, $email), preserve_keys: false);
        return array_values(array_unique(array_map(strval(...), $ids)));
    }

    /**
     * Returns the only login that has the email, unless it is staff. It compares the email again, because MySQL also
     * finds rene@ for rené@, and because the email may be only a further address of the login.
     *
     * @param list<string> $holders
     */
    public function usableHolder(PDO $db, string $org, string $email, array $holders): ?LoginRow
    {
        $login = count($holders) === 1 ? $this->store->login($db, $org, $holders[0]) : null;
        if ($login === null || $login->staff) {
            return null;
        }
        return strtolower($login->email ?? '') === $email ? $login : null;
    }

    public function defaultRole(): string
    {
        return $this->roles[array_key_last($this->roles)];
    }

    /** @return list<string> */
    private function wantedRoles(Person $person): array
    {
        return array_values(array_intersect($this->roles, $person->roles ?? [])) ?: [$this->defaultRole()];
    }

    /** Adds the membership, and returns false if the login may not have one. */
    private function join(PDO $db, string $org, LoginRow $login, Person $person, Closure $owns): bool
    {
        if ($login->staff) {
            return false;
        }
        if (!$this->store->hasSeat($db, $org)) {
            throw new Declined(); // The link stays closed, so the next run tries again.
        }
        // A former holder of the email may know the password. But a customer has no say over a foreign domain's login.
        if ($owns($login->email)) {
            $this->store->endCredentials($db, $org, $login->id);
        }
        $this->store->addMember($db, $org, $login->id, $this->wantedRoles($person));
        return true;
    }

    private function updateRoles(PDO $db, string $org, LoginRow $login, Person $person): void
    {
        // A person's roles are null until the customer goes live.
        if ($person->roles === null || $login->hasRole($org, self::OWNER)) {
            return;
        }
        $held = $login->roles[$org];
        $wanted = $this->wantedRoles($person);
        if (array_diff($held, $wanted) !== [] || array_diff($wanted, $held) !== []) {
            $this->store->setRoles($db, $org, $login->id, $held, $wanted);
        }
    }

    /**
     * Whoever sets a login's email can reset its password. So the provider renames a login only within the customer's
     * domains, and only if the login has no powers that the provider could not give.
     */
    private static function mayRename(string $org, LoginRow $login, Person $person, Closure $owns): bool
    {
        $isShared = array_diff_key($login->roles, [$org => true]) !== [];
        if ($login->staff || $login->hasRole($org, self::OWNER) || $isShared) {
            return false;
        }
        return $owns($login->email) && $owns($person->email);
    }

    private function rename(PDO $db, string $org, LoginRow $login, Person $person, Closure $owns): void
    {
        if (!self::mayRename($org, $login, $person, $owns)) {
            return;
        }
        if ($login->email !== $person->email && !$this->hasOtherHolder($db, $org, $person->email, $login->id)) {
            $this->store->setEmail($db, $org, $login->id, $person->email);
        }
        if ($person->name !== '' && $person->name !== $login->name) {
            $this->store->setName($db, $org, $login->id, $person->name);
        }
    }

    private function hasOtherHolder(PDO $db, string $org, string $email, string $id): bool
    {
        return array_diff($this->holders($db, $org, $email), [$id]) !== [];
    }
}

/** @internal Checks one invitation against the result of a run, and adds the member. */
final class Admission
{
    /**
     * @param list<Person> $outsiders includes each active person who is no member
     * @param string $email in lower case
     */
    public function __construct(
        private readonly LoginRules $rules,
        private readonly Status $status,
        private readonly array $outsiders,
        public readonly string $org,
        private readonly string $email,
        private readonly bool $guest,
        private readonly bool $confirmed,
    ) {
    }

    /**
     * Returns the new member's id. Call it first in a transaction.
     *
     * @throws Refused
     */
    public function call(Database $database): string
    {
        if ($this->status->state === 'off' || !$this->lock($database)) {
            throw new Refused('off');
        }
        $holders = $this->rules->holders($database->pdo(), $this->org, $this->email);
        $login = $this->rules->usableHolder($database->pdo(), $this->org, $this->email, $holders);
        $refusal = $this->judge($database, $login, $holders);
        if ($refusal !== null) {
            throw new Refused($refusal);
        }
        if ($holders !== [] && $login === null) {
            throw new Refused('conflict');
        }
        return $this->admit($database->pdo(), $login);
    }

    public function isFulfilledBy(?LoginRow $login): bool
    {
        return $login?->email === $this->email && $login->verified && $login->isMemberOf($this->org);
    }

    /**
     * Raises the revision, which locks the customer's row until the commit, and makes an overlapping run give up its
     * plan. Returns false if the customer has been disconnected since the run.
     */
    private function lock(Database $database): bool
    {
        $sql = "UPDATE rollcall_directories SET revision = revision + 1 WHERE customer = ? AND directory <> ''";
        return $database->query($sql, $this->org)->rowCount() > 0;
    }

    /**
     * Returns a refusal, unless the directory permits the invitation. The next run follows the login's link, whoever
     * has read the mail. It would remove a leaver again, or give the login a removed person's roles.
     *
     * @param list<string> $holders
     */
    private function judge(Database $database, ?LoginRow $login, array $holders): ?string
    {
        $isLive = $this->status->state === 'live';
        // The run has not finished with a pending person, who may turn out to be a leaver's successor.
        if ($isLive && $this->invitedAmong($this->status->pending) !== []) {
            return 'unavailable';
        }
        $waiting = $isLive ? $this->invitedAmong($this->status->waiting) : [];
        $link = $login === null ? new Link() : $this->linkOf($database, $login);
        if ($login?->isMemberOf($this->org)) {
            return $this->judgeMember($login, $link, $waiting);
        }
        $removed = array_values(array_filter($this->outsiders, $link->names(...)))[0] ?? null;
        if (!$isLive) {
            return $removed === null || $removed->hasAddress($this->email) ? null : 'conflict';
        }
        if ($waiting === []) {
            return $this->guest && !$link->isClaimed() ? null : 'unassigned';
        }
        $strangers = array_filter($waiting, fn (Person $person): bool => !$link->names($person));
        if (($removed !== null || !$link->hasLeft()) && $strangers !== []) {
            return 'conflict';
        }
        $isDoubtful = fn (Person $person): bool => $this->isDoubtful($database, $person, $holders);
        return $this->confirmed || array_filter($waiting, $isDoubtful) === [] ? null : 'unconfirmed';
    }

    /**
     * An unverified member is matched to nobody, but the invitation proves the mailbox.
     *
     * @param array<Person> $waiting
     */
    private function judgeMember(LoginRow $login, Link $link, array $waiting): ?string
    {
        return match (true) {
            $waiting === [] => 'member',
            $link->isClaimed() => 'conflict',
            $login->verified || $this->guest => 'member',
            !$this->confirmed => 'unconfirmed',
            default => null,
        };
    }

    private function linkOf(Database $database, LoginRow $login): Link
    {
        $sql = 'SELECT user_id, user_key, state FROM rollcall_links WHERE customer = ? AND login = ?';
        return new Link(...$database->query($sql, $this->org, $login->id)->fetchAll(PDO::FETCH_NUM)[0] ?? []);
    }

    /**
     * @param list<Person> $people
     * @return array<Person>
     */
    private function invitedAmong(array $people): array
    {
        return array_filter($people, fn (Person $person): bool => $person->hasAddress($this->email));
    }

    /**
     * If a holder has a link, the login may be a leaver's. If the person has one, the application may have removed
     * them. After a restore of Rollcall, an unconfirmed person may have left.
     *
     * @param list<string> $holders
     */
    private function isDoubtful(Database $database, Person $person, array $holders): bool
    {
        $sql = 'SELECT id FROM rollcall_links WHERE customer = ? AND (user_id = ?'
            . str_repeat(' OR login = ?', count($holders)) . ')';
        return !$person->confirmed || $database->query($sql, $this->org, $person->id, ...$holders)->fetchAll() !== [];
    }

    /** A login that is already a member needs no seat, and keeps its roles. */
    private function admit(PDO $db, ?LoginRow $login): string
    {
        $store = $this->rules->store;
        $isJoining = !$login?->isMemberOf($this->org);
        if ($isJoining && !$store->hasSeat($db, $this->org)) {
            throw new Refused('full');
        }
        $id = $login->id ?? (string) $store->addLogin($db, $this->org, $this->email, '');
        // The login's holder may be changing its email right now. Writing the email verifies only the invited one.
        $store->setEmail($db, $this->org, $id, $this->email);
        // A stranger may have signed up with the email, or a former holder may know the password.
        $store->endCredentials($db, $this->org, $id);
        if ($isJoining) {
            $role = $this->guest ? $this->rules->guest : $this->rules->defaultRole();
            $store->addMember($db, $this->org, $id, [$role]);
        }
        return $id;
    }
}

/**
 * @internal Warns of a store or options that do not fit Rollcall. Such a mistake causes no error, and would show only
 * when the customer goes live. The status cannot name it, because customers read the status.
 */
final class Integration
{
    public function __construct(
        private readonly LoginRules $rules,
        private readonly Database $db,
        private readonly Directory $directory,
        private readonly string $org,
    ) {
    }

    public function warn(): void
    {
        foreach ([$this->checkOwner(...), $this->checkSharedRoles(...), $this->checkDefaultRole(...)] as $check) {
            try {
                $problem = $check();
            } catch (Throwable) {
                continue; // A failed read only skips its comparison, because `connect` has already succeeded.
            }
            if ($problem !== null) {
                error_log("Rollcall: {$this->org}: $problem");
            }
        }
    }

    private function checkOwner(): ?string
    {
        $members = Locks::read($this->db, fn (): array => $this->rules->members($this->db->pdo(), $this->org));
        $held = [];
        foreach ($members as $login) {
            array_push($held, ...array_values($login->roles[$this->org]));
        }
        if (in_array('owner', $held, true)) {
            return null;
        }
        return '`members` returns nobody with the role "owner"; it returns the roles ' . self::quote($held) . '. '
            . 'Going live can remove or demote the real owner, and an owner whom `members` omits keeps access after '
            . 'leaving. Report each owner with the role "owner" in `members` and `login`.';
    }

    /** No group needs to give the default role, and a name with "_" is a customer's custom role. */
    private function checkSharedRoles(): ?string
    {
        $higher = array_slice($this->rules->roles, 0, -1);
        $mapped = array_filter($higher, fn (string $role): bool => !str_starts_with($role, '_'));
        if ($mapped === []) {
            return null;
        }
        $shared = $this->directory->sharedRoles();
        $missing = array_diff($mapped, $shared);
        if ($missing === []) {
            return null;
        }
        return '`roles` has ' . self::quote($missing) . ", but Rollcall's shared roles are " . self::quote($shared)
            . '. No group can give a missing role, so going live demotes the members who have it. '
            . "Create it with `POST /roles`, or use Rollcall's name in `roles` and in your store.";
    }

    private function checkDefaultRole(): ?string
    {
        $default = $this->rules->roles[array_key_last($this->rules->roles)];
        if ($this->rules->publicMembers || $default !== $this->rules->guest) {
            return null;
        }
        return "The default role \"$default\", the last of `roles`, is a guests' role. "
            . 'Members with it stay although the provider has not assigned them, so a leaver can keep access. '
            . 'End `roles` with another role, or set `publicMembers` if anybody may be a member.';
    }

    /** @param array<string> $roles */
    private static function quote(array $roles): string
    {
        $names = array_map(fn (string $role): string => "\"$role\"", array_unique($roles));
        sort($names, SORT_STRING);
        return '[' . implode(', ', $names) . ']';
    }
}
