<?php

declare(strict_types=1);

namespace Rollcall;

use AssertionError;
use Closure;
use PDO;
use Throwable;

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
