<?php

declare(strict_types=1);

namespace Rollcall;

use Closure;
use PDO;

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
