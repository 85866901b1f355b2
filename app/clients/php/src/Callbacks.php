<?php

declare(strict_types=1);

namespace Rollcall;

use Closure;
use PDO;

/**
 * @internal What a run asks of the application's logins and memberships. `$owns($email)` is true if the customer has
 * verified the email's domain.
 */
interface Callbacks
{
    /** @return array<Member> all of the customer's members, by login */
    public function list(PDO $db, string $org): array;

    /** Finds or adds the person's login, and returns its id. It returns null to decline the person. */
    public function create(PDO $db, string $org, Person $person, Closure $owns): ?string;

    /** Writes the membership, or deletes it if the person is null. The membership may already be gone. */
    public function changed(PDO $db, string $org, string $login, ?Person $person, Closure $owns): void;

    /**
     * Rule 19: writes only the email, so that roles which were set by hand stay.
     *
     * @throws Declined if a rule forbids the rename
     */
    public function repeatRename(PDO $db, string $org, string $login, Person $person, Closure $owns): void;
}
