<?php

declare(strict_types=1);

namespace Rollcall;

use RuntimeException;

/** @internal Thrown to roll a person's return back: the store no longer returns the login. */
final class Retired extends RuntimeException
{
}
