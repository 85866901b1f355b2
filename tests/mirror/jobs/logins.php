<?php

// Serves the calls of ../logins_cases.py, which holds the store's SQL and plays app/clients/logins.json.

declare(strict_types=1);

namespace Rollcall;

use PDO;
use RuntimeException;
use Throwable;

require __DIR__ . '/../../../app/clients/php/tests/bootstrap.php';
require __DIR__ . '/protocol.php';

/** Announces a call to the test, runs the queries that the test sends, and returns the test's result. */
function relay(PDO $db, string $name, mixed ...$arguments): mixed
{
    echo json_encode(['callback' => $name, 'arguments' => $arguments]), "\n";
    $answer = json_decode(fgets(STDIN), associative: true);
    if (isset($answer['query'])) {
        $statement = $db->query($answer['query']);
        return relay($db, 'rows', ...($statement->columnCount() > 0 ? $statement->fetchAll(PDO::FETCH_NUM) : []));
    }
    return isset($answer['error']) ? throw new RuntimeException($answer['error']) : $answer['result'];
}

/** Has only the nine methods that every store needs. */
class PlainStore extends LoginStore
{
    public function members(PDO $db, string $org): array
    {
        return array_map(fn (array $row): LoginRow => new LoginRow(...$row), relay($db, 'members', $org));
    }

    public function login(PDO $db, string $org, string $id): ?LoginRow
    {
        $row = relay($db, 'login', $org, $id);
        return $row === null ? null : new LoginRow(...$row);
    }

    public function holders(PDO $db, string $org, string $email): array
    {
        return relay($db, 'holders', $org, $email);
    }

    public function addLogin(PDO $db, string $org, string $email, string $name): string|int
    {
        return relay($db, 'add_login', $org, $email, $name);
    }

    public function setEmail(PDO $db, string $org, string $id, string $email): void
    {
        relay($db, 'set_email', $org, $id, $email);
    }

    public function endCredentials(PDO $db, string $org, string $id): void
    {
        relay($db, 'end_credentials', $org, $id);
    }

    public function addMember(PDO $db, string $org, string $id, array $roles): void
    {
        relay($db, 'add_member', $org, $id, $roles);
    }

    public function setRoles(PDO $db, string $org, string $id, array $old, array $new): void
    {
        relay($db, 'set_roles', $org, $id, $old, $new);
    }

    public function removeMember(PDO $db, string $org, string $id): void
    {
        relay($db, 'remove_member', $org, $id);
    }
}

final class FullStore extends PlainStore
{
    public function hasSeat(PDO $db, string $org): bool
    {
        return relay($db, 'has_seat', $org);
    }

    public function setName(PDO $db, string $org, string $id, string $name): void
    {
        relay($db, 'set_name', $org, $id, $name);
    }

    public function synced(PDO $db, string $org, string $id, ?Person $person): void
    {
        relay($db, 'synced', $org, $id, $person?->email);
    }
}

function newMirror(PDO $db, object $request): LoginsMirror
{
    $store = empty($request->without) ? new FullStore() : new PlainStore();
    return new LoginsMirror(
        ...fieldsOf($request, 'url', 'token', 'roles', 'guest', 'domains', 'timeout', 'budget'),
        ...(empty($request->callbacks) ? [] : ['app' => $store]),
        db: $db,
        logins: $store,
        publicMembers: $request->public_members ?? false,
        onError: fn (Throwable $error): mixed => relay($db, 'report', $error->getMessage()),
    );
}

function answer(PDO $db, object $request): mixed
{
    // PHP refuses a class that lacks an abstract method.
    if (in_array('end_credentials', $request->without ?? [], true)) {
        return 'impossible';
    }
    $mirror = newMirror($db, $request);
    return match ($request->call) {
        'new' => null,
        'check' => checkLogins(
            $mirror,
            customers: ['maple', 'oak'],
            signUp: fn (?string $email): string|int => relay($db, 'sign_up', $email),
            signsIn: fn (string $id): bool => relay($db, 'signs_in', $id),
            signUpVerifies: $request->check->sign_up_verifies ?? false,
            owner: $request->check->owner ?? null,
            hasAccess: empty($request->check->has_access)
                ? null
                : fn (string $org, string $id): bool => relay($db, 'has_access', $org, $id),
        ),
        default => call($mirror, $request),
    };
}

$db = connectToShop();
serve(fn (object $request): mixed => answer($db, $request));
