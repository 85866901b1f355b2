<?php

/** Runs cases.json without PHPUnit. */

declare(strict_types=1);

namespace Rollcall;

use ErrorException;

require __DIR__ . '/bootstrap.php';

set_error_handler(fn (int $level, string $message) => throw new ErrorException($message, severity: $level));
$passed = 0;
foreach (cases() as $case) {
    if (outcome($case) === expected($case)) {
        $passed++;
    } else {
        printf("%s: got %s\n", $case['name'], json_encode(outcome($case)));
    }
}
printf("%d of %d cases agree\n", $passed, count(cases()));
exit($passed === count(cases()) ? 0 : 1);
