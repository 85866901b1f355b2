<?php

declare(strict_types=1);

namespace Rollcall;

use RuntimeException;

/**
 * Thrown by `connect` if somebody must resolve a problem before the call can succeed, such as a missing role or a
 * directory that has been live. The message says what to do.
 */
final class ConnectRefused extends RuntimeException
{
}
