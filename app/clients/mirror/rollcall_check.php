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
 * @param callable(?string): (string|int) $signUp runs your ordinary sign-up with this email, and returns the login's
 *     id. With logins per tenant, it signs up at the first customer. It may throw if the email has a capital, or is
 *     null.
 * @param callable(string): bool $signsIn returns whether that sign-up's password or session still signs in the login
 *     with this id
 * @param bool $signUpVerifies declares that nobody can sign up without following a mailed link; otherwise $signUp must
 *     follow no link
 * @param string|int|null $owner the id of a login that owns the first customer; the check only reads it
 * @param ?callable(string, string): bool $hasAccess gets the ids of a customer and a login, and returns whether your
 *     application lets the login use that customer's data
 * @throws AssertionError if a method or `roles` is wrong; the message names it
 */
function checkLogins(
    LoginsMirror $mirror,
    array $customers,
    callable $signUp,
    callable $signsIn,
    bool $signUpVerifies = false,
    string|int|null $owner = null,
    ?callable $hasAccess = null,
): void {
    $orgs = array_values(array_unique(array_map(strval(...), $customers)));
    if (count($orgs) !== 2) {
        throw new InvalidArgumentException('Rollcall: set `customers` to the ids of two different customers');
    }
    $check = new LoginsCheck(
        $mirror->rules,
        new CheckedStore($mirror->rules, $mirror->database, $orgs[0]),
        new CheckedStore($mirror->rules, $mirror->database, $orgs[1]),
        $signUp(...),
        $signsIn(...),
        $signUpVerifies,
        $owner === null ? null : (string) $owner,
        $hasAccess === null ? null : $hasAccess(...),
    );
    $check->call();
}

/**
 * @internal One call of `checkLogins`. Ann and Bob sign up, and Cy is added. Each step builds on the rows of the
 * earlier ones.
 */
final class LoginsCheck
{
    private const ROLE_NAME = '/^([a-z0-9][a-z0-9_.:-]{0,62}|_[a-z0-9_.:-]{1,62})$/D';

    /** The suffix keeps the emails apart from those of an earlier check. */
    private readonly string $suffix;
    /** @var list<string> */
    private array $high;
    /** @var list<string> */
    private readonly array $low;
    private readonly string $ann;
    private readonly string $bob;
    private readonly string $cy;
    private readonly bool $isPerTenant;

    public function __construct(
        private readonly LoginRules $rules,
        private readonly CheckedStore $here,
        private readonly CheckedStore $there,
        private readonly Closure $signUp,
        private readonly Closure $signsIn,
        private readonly bool $signUpVerifies,
        private readonly ?string $owner,
        private readonly ?Closure $hasAccess,
    ) {
        $this->suffix = bin2hex(random_bytes(4));
        $this->high = [$rules->roles[0]];
        $this->low = [$rules->defaultRole()];
    }

    public function call(): void
    {
        $this->checkRoles();
        $this->checkSignUps();
        $this->checkTenancy();
        $this->checkOwner();
        $this->checkCredentials();
        $this->checkMemberships();
        $this->checkNewLogins();
        $this->checkRollback();
        $this->checkGuests();
        $this->checkChangesOfRoles();
        $this->checkChangesOfEmail();
        $this->checkRemovals();
        $this->checkMissingRoles();
        // This comes last, because a refused INSERT aborts the transaction of a test on PostgreSQL.
        $this->checkMissingEmail();
    }

    private function checkRoles(): void
    {
        foreach ($this->rules->roles as $role) {
            Expect::that(
                preg_match(self::ROLE_NAME, $role) === 1,
                '`roles` must have names that a role in Rollcall can have',
                'at most 63 lower-case letters, digits and inner marks (-_.:)',
                var_export($role, true),
            );
        }
        Expect::that(
            $this->rules->publicMembers || $this->rules->defaultRole() !== $this->rules->guest,
            "`roles` must not end with the guests' role, because going live keeps guests",
            'another default role, or the option `publicMembers`',
            var_export($this->rules->defaultRole(), true),
        );
    }

    private function checkSignUps(): void
    {
        $email = $this->email('ann');
        $this->ann = $this->trySignUp($this->email('Ann')) ?? (string) ($this->signUp)($email);
        $this->bob = (string) ($this->signUp)($this->email('bob'));
        foreach ([$this->ann, $this->bob] as $id) {
            Expect::signIn('`signsIn` must accept a new sign-up', true, $this->signsIn($id));
        }
        $login = $this->here->login($this->ann);
        Expect::same(
            '`login` must call a sign-up verified exactly if `signUpVerifies` is set',
            Expect::describeEmail($login->email, $this->signUpVerifies),
            Expect::emailIn($login),
        );
        $this->here->expectHolder('`holders` must find the sign-up of Ann@ for ann@', $email, $this->ann, true);
        $this->here->expectHolder('`holders` must not find other emails', $email, $this->bob, false);
        $unknown = self::unknownIdLike($this->ann);
        if ($unknown !== null) {
            $found = Expect::idIn($this->here->find($unknown));
            Expect::same('`login` must return null for an unknown id', Expect::idIn(null), $found);
        }
    }

    /** With logins per tenant, the second customer does not know Ann, and a sign-up may be a member of the first. */
    private function checkTenancy(): void
    {
        $this->isPerTenant = $this->there->find($this->ann) === null
            || !in_array($this->ann, $this->there->holders($this->email('ann')), true);
        if (!$this->isPerTenant) {
            Expect::same(
                '`login` must not call a mere sign-up a member',
                Expect::rolesIn(null, $this->here->org),
                Expect::rolesIn($this->here->login($this->ann), $this->here->org),
            );
        }
    }

    private function checkOwner(): void
    {
        if ($this->owner === null) {
            return;
        }
        $reads = ['login' => $this->here->login($this->owner), 'members' => $this->here->member($this->owner)];
        foreach ($reads as $method => $login) {
            Expect::that(
                $login?->hasRole($this->here->org, 'owner') ?? false,
                "`$method` must report the owner, wherever you store the ownership",
                "the role 'owner' for the login $this->owner",
                Expect::rolesIn($login, $this->here->org),
            );
        }
    }

    private function checkCredentials(): void
    {
        $this->here->write('endCredentials', $this->ann);
        Expect::signIn('`endCredentials` must end the credentials', false, $this->signsIn($this->ann));
        Expect::signIn('`endCredentials` must leave other logins alone', true, $this->signsIn($this->bob));
    }

    private function checkMemberships(): void
    {
        foreach ([$this->ann, $this->bob] as $id) {
            $login = $this->here->login($id);
            if ($login->isMemberOf($this->here->org)) {
                $this->setRoles($id, $login->roles[$this->here->org], $this->low);
            } else {
                $this->addMember($id, $this->low, $this->here);
            }
            $this->here->expectEmail('addMember', 'leave the email alone', $id, Expect::emailIn($login));
        }
        $this->here->expectRoles('addMember', 'leave other customers alone', $this->ann, null, $this->there);
        if (!$this->isPerTenant) {
            $this->addMember($this->ann, $this->low, $this->there);
            $this->addMember($this->bob, $this->low, $this->there);
        }
    }

    private function checkNewLogins(): void
    {
        $email = $this->email('cy');
        $this->cy = (string) $this->here->write('addLogin', $email, 'Cy');
        Expect::same(
            '`addLogin` must add a verified login, and return its id',
            Expect::describeEmail($email, true),
            Expect::emailIn($this->here->find($this->cy)),
        );
        $this->here->expectHolder('`holders` must find a verified email', $email, $this->cy, true);
        // Some libraries for passwords throw for a login that has none.
        $signsIn = self::attempt(fn (): bool => $this->signsIn($this->cy)) ?? false;
        Expect::signIn('`addLogin` must add a login without credentials', false, $signsIn);
        if (!$this->isPerTenant) {
            $this->here->expectRoles('addLogin', 'add no membership', $this->cy, null);
        }
        $this->addMember($this->cy, $this->high, $this->here);
        $this->removeMember($this->cy);
        $this->here->expectRoles('removeMember', 'leave other members alone', $this->ann, $this->low);
    }

    /** A store that writes on another connection would keep half of a failed step. */
    private function checkRollback(): void
    {
        $this->here->writeAndRollBack('addMember', $this->cy, $this->low);
        $duty = "write in the mirror's transaction, so that a rollback undoes it";
        $this->here->expectRoles('addMember', $duty, $this->cy, null);
    }

    /** An application without guests may refuse their role, unless it has named that role. */
    private function checkGuests(): void
    {
        $guest = [$this->rules->guest];
        if ($guest !== ['guest']) {
            $this->here->write('addMember', $this->cy, $guest);
        } elseif (!$this->tryAddMember($this->cy, $guest)) {
            return;
        }
        $this->here->expectRoles('addMember', "store the guests' role", $this->cy, $guest);
        if ($this->high === $this->low) {
            $this->high = $guest; // A change of roles needs a second role.
        }
    }

    private function checkChangesOfRoles(): void
    {
        $this->here->write('setRoles', $this->ann, $this->high, $this->high);
        $this->here->expectRoles('setRoles', 'write only where the roles still are $old', $this->ann, $this->low);
        $this->setRoles($this->ann, $this->low, $this->high);
        $this->here->expectRoles('setRoles', 'leave other members alone', $this->bob, $this->low);
        $this->expectOtherCustomer('setRoles', $this->ann);
    }

    private function checkChangesOfEmail(): void
    {
        $email = $this->email('anna');
        $verified = Expect::describeEmail($email, true);
        $bobsEmail = Expect::emailIn($this->here->login($this->bob));
        $this->here->write('setEmail', $this->ann, $email);
        $this->here->expectEmail('setEmail', 'store the email as verified', $this->ann, $verified);
        $this->here->expectEmail('setEmail', 'leave other logins alone', $this->bob, $bobsEmail);
        $this->here->expectHolder('`holders` must find a verified email', $email, $this->ann, true);
        $this->here->expectHolder('`setEmail` must give up the old one', $this->email('ann'), $this->ann, false);
        // An invitation ends the credentials after it has verified the email, also for a member.
        $this->here->write('endCredentials', $this->ann);
        $this->here->expectRoles('endCredentials', 'keep the membership', $this->ann, $this->high);
        $this->here->expectEmail('endCredentials', 'keep the email', $this->ann, $verified);
    }

    /** Bob is removed, because his credentials still work. */
    private function checkRemovals(): void
    {
        $this->expectAccess('`hasAccess` must admit a member', 'access');
        $this->removeMember($this->bob);
        $this->expectAccess('`removeMember` must end the access', 'no access');
        $this->removeMember($this->bob); // The membership may already be gone.
        $this->expectOtherCustomer('removeMember', $this->bob);
        $this->here->expectHolder('`holders` must find a removed member', $this->email('bob'), $this->bob, true);
        $this->addMember($this->bob, $this->high, $this->here);
    }

    /** A store may refuse a member without roles. Otherwise both reads must return it. */
    private function checkMissingRoles(): void
    {
        $this->removeMember($this->bob);
        if (!$this->tryAddMember($this->bob, [])) {
            return;
        }
        $held = $this->here->login($this->bob)->roles[$this->here->org] ?? null;
        $byLogin = $held === null ? 'no membership' : 'a membership';
        $byMembers = $this->here->member($this->bob) === null ? 'no membership' : 'a membership';
        Expect::both('addMember', 'keep a member without roles', 'a membership', $byLogin, $byMembers);
        $this->setRoles($this->bob, $held, $this->high);
    }

    /** If one login without an email made `members` fail, no leaver of that customer would be removed. */
    private function checkMissingEmail(): void
    {
        $id = $this->trySignUp(null);
        if ($id === null || $this->here->find($id) === null) {
            return;
        }
        $this->here->write('removeMember', $id);
        if ($this->tryAddMember($id, $this->low)) {
            $found = Expect::idIn($this->here->member($id));
            Expect::same('`members` must return a member without an email', "the login $id", $found);
        }
    }

    /** @param list<string> $roles */
    private function addMember(string $id, array $roles, CheckedStore $at): void
    {
        $at->write('addMember', $id, $roles);
        $this->here->expectRoles('addMember', 'store the roles', $id, $roles, $at);
    }

    /**
     * Returns false if the store refuses the roles.
     *
     * @param list<string> $roles
     */
    private function tryAddMember(string $id, array $roles): bool
    {
        return self::attempt(function () use ($id, $roles): bool {
            $this->here->write('addMember', $id, $roles);
            return true;
        }) ?? false;
    }

    /**
     * @param list<string> $old
     * @param list<string> $new
     */
    private function setRoles(string $id, array $old, array $new): void
    {
        $this->here->write('setRoles', $id, $old, $new);
        $this->here->expectRoles('setRoles', 'write the new roles', $id, $new);
    }

    private function removeMember(string $id): void
    {
        $this->here->write('removeMember', $id);
        $this->here->expectRoles('removeMember', 'end the membership', $id, null);
    }

    private function expectOtherCustomer(string $method, string $id): void
    {
        $roles = $this->isPerTenant ? null : $this->low;
        $this->here->expectRoles($method, 'leave other customers alone', $id, $roles, $this->there);
    }

    private function expectAccess(string $duty, string $expected): void
    {
        if ($this->hasAccess !== null) {
            Expect::same($duty, $expected, ($this->hasAccess)($this->here->org, $this->bob) ? 'access' : 'no access');
        }
    }

    private function email(string $name): string
    {
        return "$name.{$this->suffix}@check.example";
    }

    /** Returns null if the application's sign-up refuses the email. */
    private function trySignUp(?string $email): ?string
    {
        return self::attempt(fn (): string => (string) ($this->signUp)($email)) ?: null;
    }

    private function signsIn(string $id): bool
    {
        return (bool) ($this->signsIn)($id);
    }

    /** A column of integers or UUIDs refuses other ids, so the unknown id has the same form. */
    private static function unknownIdLike(string $id): ?string
    {
        return match (1) {
            preg_match('/^\d+$/', $id) => '2147483647',
            preg_match('/^[-\da-f]{23}-[\da-f]{12}$/', $id) => substr($id, 0, 24) . 'ffffffffffff',
            default => null,
        };
    }

    /** Returns null if the call fails. A warning counts too, such as that for `$roles[0]` of an empty list. */
    private static function attempt(Closure $call): mixed
    {
        $throw = fn (int $level, string $message): bool => throw new ErrorException($message, severity: $level);
        set_error_handler($throw, E_WARNING);
        try {
            return $call();
        } catch (Throwable) {
            return null;
        } finally {
            restore_error_handler();
        }
    }
}

/** @internal Calls a store for `checkLogins`, at one customer. Each call gets a transaction of its own. */
final class CheckedStore
{
    public function __construct(
        private readonly LoginRules $rules,
        private readonly Database $database,
        public readonly string $org,
    ) {
    }

    public function write(string $method, mixed ...$arguments): mixed
    {
        return $this->run($method, fn (PDO $db): mixed => $this->rules->store->$method($db, $this->org, ...$arguments));
    }

    public function writeAndRollBack(string $method, mixed ...$arguments): void
    {
        try {
            $this->run($method, function (PDO $db) use ($method, $arguments): void {
                $this->rules->store->$method($db, $this->org, ...$arguments);
                throw new Refused('the check rolls this write back');
            });
        } catch (AssertionError $error) {
            if (!$error->getPrevious() instanceof Refused) {
                throw $error;
            }
        }
    }

    public function find(string $id): ?LoginRow
    {
        return $this->run('login', fn (PDO $db): ?LoginRow => $this->rules->store->login($db, $this->org, $id));
    }

    public function login(string $id): LoginRow
    {
        $login = $this->find($id);
        Expect::same('`login` must return a login that exists', "the login $id", Expect::idIn($login));
        return $login;
    }

    public function member(string $id): ?LoginRow
    {
        return $this->run('members', fn (PDO $db): array => $this->rules->members($db, $this->org))[$id] ?? null;
    }

    /** @return list<string> */
    public function holders(string $email): array
    {
        return $this->run('holders', fn (PDO $db): array => $this->rules->holders($db, $this->org, $email));
    }

    public function expectHolder(string $duty, string $email, string $id, bool $holds): void
    {
        $found = $this->holders($email);
        $expected = $holds ? "ids with $id for $email" : "ids without $id for $email";
        Expect::that(in_array($id, $found, true) === $holds, $duty, $expected, json_encode($found));
    }

    /**
     * `login` always gets this customer, because it must return the roles at the other one too.
     *
     * @param ?list<string> $roles null for no membership
     */
    public function expectRoles(string $method, string $duty, string $id, ?array $roles, ?self $at = null): void
    {
        $at ??= $this;
        $byLogin = Expect::rolesIn($this->login($id), $at->org);
        $byMembers = Expect::rolesIn($at->member($id), $at->org);
        Expect::both($method, $duty, Expect::describeRoles($roles, $at->org), $byLogin, $byMembers);
    }

    public function expectEmail(string $method, string $duty, string $id, string $expected): void
    {
        $byLogin = Expect::emailIn($this->login($id));
        Expect::both($method, $duty, $expected, $byLogin, Expect::emailIn($this->member($id)));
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
}

/** @internal Words what `checkLogins` expects and finds, and compares the two. */
final class Expect
{
    public static function that(bool $holds, string $duty, string $expected, string $found): void
    {
        if (!$holds) {
            throw new AssertionError("Rollcall: $duty: expected $expected, found $found");
        }
    }

    public static function same(string $duty, string $expected, string $found): void
    {
        self::that($found === $expected, $duty, $expected, $found);
    }

    /** Both reads must show the effect of a write. If only one misses it, that read is wrong. */
    public static function both(string $write, string $duty, string $expected, string $byLogin, string $byMembers): void
    {
        self::that($byLogin === $expected || $byMembers === $expected, "`$write` must $duty", $expected, $byLogin);
        self::same("`login` must show the login at all customers after `$write`", $expected, $byLogin);
        self::same("`members` must show the customer's members after `$write`", $expected, $byMembers);
    }

    public static function signIn(string $duty, bool $expected, bool $found): void
    {
        self::same($duty, $expected ? 'a sign-in' : 'no sign-in', $found ? 'a sign-in' : 'no sign-in');
    }

    /** @param ?list<string> $roles */
    public static function describeRoles(?array $roles, string $org): string
    {
        return $roles === null ? "no membership at $org" : 'the roles ' . json_encode($roles) . " at $org";
    }

    public static function describeEmail(?string $email, bool $isVerified): string
    {
        return $isVerified ? "the verified email $email" : "the unverified email $email";
    }

    public static function idIn(?LoginRow $login): string
    {
        return $login === null ? 'no login' : "the login $login->id";
    }

    public static function emailIn(?LoginRow $login): string
    {
        return $login === null ? 'no login' : self::describeEmail($login->email, $login->verified);
    }

    public static function rolesIn(?LoginRow $login, string $org): string
    {
        return self::describeRoles($login?->roles[$org] ?? null, $org);
    }
}
