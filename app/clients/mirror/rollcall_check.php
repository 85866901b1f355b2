<?php

// Code generated from app/clients/php/src. DO NOT EDIT.
// This file needs rollcall.php and rollcall_logins.php.

/**
 * Tests that an application's LoginStore does what the rules of LoginsMirror rely on. Call `checkLogins` in a test.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

declare(strict_types=1);

namespace Rollcall;

use AssertionError;
use Closure;
use ErrorException;
use InvalidArgumentException;
use PDO;
use Throwable;

/**
 * Exercises the nine methods of the mirror's store. Each call runs in a transaction of its own, as in the mirror. The
 * check needs no server, and leaves rows in the database. It cannot tell whether `staff` is right, and tests only the
 * credentials that $signsIn tries.
 *
 * @param array{string|int, string|int} $customers the ids of two customers
 * @param callable(?string): (string|int) $signUp runs your ordinary sign-up with this email and a password, follows no
 *     link in a mail, and returns the login's id. It may throw if the email has a capital, or is null.
 * @param callable(string): bool $signsIn returns whether that password still signs in the login with this id
 * @throws AssertionError if a method is wrong; the message names it
 */
function checkLogins(LoginsMirror $mirror, array $customers, callable $signUp, callable $signsIn): void
{
    $orgs = array_values(array_unique(array_map(strval(...), $customers)));
    if (count($orgs) !== 2) {
        throw new InvalidArgumentException('Rollcall: set `customers` to the ids of two different customers');
    }
    (new LoginsCheck($mirror->rules, $mirror->database, $orgs[0], $orgs[1], $signUp(...), $signsIn(...)))->call();
}

/** @internal One call of `checkLogins`. It changes the login Ann, and watches that the login Bob stays as it is. */
final class LoginsCheck
{
    private const UNKNOWN_ID = '2147483647';

    /** The suffix keeps the emails apart from those of an earlier check. */
    private readonly string $suffix;
    /** @var list<string> */
    private readonly array $high;
    /** @var list<string> */
    private readonly array $low;
    private readonly string $ann;
    private readonly string $bob;

    public function __construct(
        private readonly LoginRules $rules,
        private readonly Database $database,
        private readonly string $org,
        private readonly string $other,
        private readonly Closure $signUp,
        private readonly Closure $signsIn,
    ) {
        $this->suffix = bin2hex(random_bytes(4));
        $this->high = [$rules->roles[0]];
        $this->low = [count($rules->roles) > 1 ? $rules->defaultRole() : $rules->guest];
    }

    public function call(): void
    {
        $this->ann = $this->trySignUp($this->email('Ann')) ?? (string) ($this->signUp)($this->email('ann'));
        $this->bob = (string) ($this->signUp)($this->email('bob'));
        $this->checkSignUps();
        $this->checkMemberships();
        $this->checkRollback();
        $this->checkChangesOfRoles();
        $this->checkCredentials();
        $this->checkChangesOfEmail();
        $this->checkRemovals();
        $this->checkNewLogins();
        $this->checkUnusualRoles();
        // This comes last, because a refused INSERT aborts the transaction of a test on PostgreSQL.
        $this->checkMissingEmail();
    }

    private function checkSignUps(): void
    {
        self::expect($this->signsIn($this->ann) && $this->signsIn($this->bob), '`signsIn` must accept a new sign-up');
        $login = $this->login($this->ann);
        self::expect($login->id === $this->ann, '`login` must return the login with the given id');
        self::expect(!$login->verified, '`login` must not call a mere sign-up verified');
        self::expect(!$login->isMemberOf($this->org), '`login` must not call a mere sign-up a member');
        self::expect($this->holds($this->ann, 'ann'), '`holders` must find the unverified sign-up of Ann@ for ann@');
        self::expect(!$this->holds($this->bob, 'ann'), '`holders` must not find a login with another email');
        if (preg_match('/^\d+$/', $this->ann) === 1) {
            self::expect($this->find(self::UNKNOWN_ID) === null, '`login` must return null for an unknown id');
        }
    }

    private function checkMemberships(): void
    {
        $this->write('addMember', $this->org, $this->ann, $this->low);
        $this->write('addMember', $this->org, $this->bob, $this->low);
        $this->write('addMember', $this->other, $this->ann, $this->low);
        self::expect($this->rolesOf($this->ann) === $this->low, '`addMember` must store the roles that `login` reads');
        self::expect($this->rolesElsewhere() === $this->low, '`login` must return the roles at all customers');
        $members = $this->members($this->org);
        self::expect(isset($members[$this->ann], $members[$this->bob]), '`members` must return all members');
        $ann = $members[$this->ann];
        self::expect($ann->roles[$this->org] === $this->low, "`members` must return each member's roles");
        self::expect($ann->email === $this->login($this->ann)->email, "`members` must return each member's email");
        self::expect(!$ann->verified, '`members` must not call a mere sign-up verified');
        $strangers = $this->members($this->other);
        self::expect(!isset($strangers[$this->bob]), "`members` must not return another customer's members");
    }

    /** A store that writes on another connection would keep half of a failed step. */
    private function checkRollback(): void
    {
        try {
            $this->run('addMember', function (PDO $db): void {
                $this->rules->store->addMember($db, $this->other, $this->bob, $this->low);
                throw new Refused('the check rolls this write back');
            });
        } catch (AssertionError $error) {
            if (!$error->getPrevious() instanceof Refused) {
                throw $error;
            }
        }
        $isKept = $this->login($this->bob)->isMemberOf($this->other);
        self::expect(!$isKept, "`addMember` must write in the mirror's transaction, so that a rollback undoes it");
    }

    private function checkChangesOfRoles(): void
    {
        $this->write('setRoles', $this->org, $this->ann, $this->high, $this->high);
        self::expect($this->rolesOf($this->ann) === $this->low, '`setRoles` must write only where the roles are $old');
        $this->write('setRoles', $this->org, $this->ann, $this->low, $this->high);
        self::expect($this->rolesOf($this->ann) === $this->high, '`setRoles` must write the new roles');
        self::expect($this->rolesElsewhere() === $this->low, '`setRoles` must leave other customers alone');
        self::expect($this->rolesOf($this->bob) === $this->low, '`setRoles` must leave other members alone');
    }

    private function checkCredentials(): void
    {
        $this->write('endCredentials', $this->org, $this->ann);
        self::expect(!$this->signsIn($this->ann), "`endCredentials` must end the login's password");
        self::expect($this->signsIn($this->bob), '`endCredentials` must leave other logins alone');
    }

    private function checkChangesOfEmail(): void
    {
        $this->write('setEmail', $this->org, $this->ann, $this->email('anna'));
        $login = $this->login($this->ann);
        self::expect($login->email === $this->email('anna'), '`setEmail` must store the email');
        self::expect($login->verified, '`setEmail` must mark the email as verified');
        $member = $this->members($this->org)[$this->ann] ?? null;
        self::expect($member?->verified === true, '`members` must call a verified email verified');
        self::expect($this->holds($this->ann, 'anna'), '`holders` must find a verified email');
        self::expect(!$this->holds($this->ann, 'ann'), '`setEmail` must give up the old email');
        self::expect(!$this->login($this->bob)->verified, '`setEmail` must leave other logins alone');
    }

    private function checkRemovals(): void
    {
        $this->write('removeMember', $this->org, $this->ann);
        $isGone = $this->rolesOf($this->ann) === null && !$this->isListed($this->ann);
        self::expect($isGone, '`removeMember` must end the membership, so that `login` and `members` omit it');
        $this->write('removeMember', $this->org, $this->ann); // The membership may already be gone.
        self::expect($this->rolesElsewhere() === $this->low, '`removeMember` must leave other customers alone');
        self::expect($this->isListed($this->bob), '`removeMember` must leave other members alone');
        $this->write('addMember', $this->org, $this->ann, $this->low);
        $isBack = $this->rolesOf($this->ann) === $this->low && $this->isListed($this->ann);
        self::expect($isBack, '`addMember` must bring a removed member back, with the new roles');
    }

    private function checkNewLogins(): void
    {
        $id = (string) $this->write('addLogin', $this->org, $this->email('cy'), 'Cy');
        self::expect($this->holds($id, 'cy'), '`addLogin` must add a login, and return its id');
        $login = $this->login($id);
        self::expect($login->verified, '`addLogin` must add a verified login');
        self::expect(!$login->isMemberOf($this->org), '`addLogin` must add no membership');
    }

    /** A store may refuse these roles, but one that accepts them must read them back. */
    private function checkUnusualRoles(): void
    {
        $guest = [$this->rules->guest];
        if ($this->rejoins($this->bob, $guest)) {
            self::expect($this->rolesOf($this->bob) === $guest, "`addMember` must store the guests' role");
        }
        if ($this->rejoins($this->bob, [])) {
            self::expect($this->isListed($this->bob), '`members` must return a member without roles');
            $held = $this->rolesOf($this->bob);
            self::expect($held !== null, '`login` must return a membership without roles');
            $this->write('setRoles', $this->org, $this->bob, $held, $this->high);
            $hasRoles = $this->rolesOf($this->bob) === $this->high;
            self::expect($hasRoles, '`setRoles` must give roles to a member who has none');
        }
    }

    /** If one login without an email made `members` fail, no leaver of that customer would be removed. */
    private function checkMissingEmail(): void
    {
        $id = $this->trySignUp(null);
        if ($id !== null && $this->find($id) !== null && $this->rejoins($id, $this->low)) {
            self::expect($this->isListed($id), '`members` must return a member without an email');
        }
    }

    private function email(string $name): string
    {
        return "$name.{$this->suffix}@check.example";
    }

    /** Returns null if the application's sign-up refuses the email. */
    private function trySignUp(?string $email): ?string
    {
        try {
            return (string) self::strictly(fn (): mixed => ($this->signUp)($email)) ?: null;
        } catch (Throwable) {
            return null;
        }
    }

    private function signsIn(string $id): bool
    {
        return (bool) ($this->signsIn)($id);
    }

    /**
     * Replaces the membership, and returns false if the store refuses the roles.
     *
     * @param list<string> $roles
     */
    private function rejoins(string $id, array $roles): bool
    {
        $this->write('removeMember', $this->org, $id);
        try {
            self::strictly(fn (): mixed => $this->write('addMember', $this->org, $id, $roles));
            return true;
        } catch (AssertionError) {
            return false;
        }
    }

    private function find(string $id): ?LoginRow
    {
        return $this->run('login', fn (PDO $db): ?LoginRow => $this->rules->store->login($db, $this->org, $id));
    }

    private function login(string $id): LoginRow
    {
        return $this->find($id) ?? throw new AssertionError('Rollcall: `login` must return a login that exists');
    }

    /** @return ?list<string> */
    private function rolesOf(string $id): ?array
    {
        return $this->login($id)->roles[$this->org] ?? null;
    }

    /** @return ?list<string> Ann's roles at the other customer */
    private function rolesElsewhere(): ?array
    {
        return $this->login($this->ann)->roles[$this->other] ?? null;
    }

    /** @return array<LoginRow> by id */
    private function members(string $org): array
    {
        return $this->run('members', fn (PDO $db): array => $this->rules->members($db, $org));
    }

    private function isListed(string $id): bool
    {
        return isset($this->members($this->org)[$id]);
    }

    private function holds(string $id, string $name): bool
    {
        $read = fn (PDO $db): array => $this->rules->holders($db, $this->org, $this->email($name));
        return in_array($id, $this->run('holders', $read), true);
    }

    private function write(string $method, mixed ...$arguments): mixed
    {
        return $this->run($method, fn (PDO $db): mixed => $this->rules->store->$method($db, ...$arguments));
    }

    /** @param Closure(PDO): mixed $call */
    private function run(string $method, Closure $call): mixed
    {
        try {
            return $this->database->transaction(fn (): mixed => $call($this->database->pdo()));
        } catch (Throwable $error) {
            throw new AssertionError("Rollcall: `$method` has failed: {$error->getMessage()}", previous: $error);
        }
    }

    /** Turns PHP's warnings into exceptions, so that reading `$roles[0]` of an empty list counts as a refusal. */
    private static function strictly(Closure $call): mixed
    {
        $throw = fn (int $level, string $message): bool => throw new ErrorException($message, severity: $level);
        set_error_handler($throw, E_WARNING);
        try {
            return $call();
        } finally {
            restore_error_handler();
        }
    }

    private static function expect(bool $holds, string $duty): void
    {
        if (!$holds) {
            throw new AssertionError("Rollcall: $duty");
        }
    }
}
