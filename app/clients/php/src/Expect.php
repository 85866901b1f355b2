<?php

declare(strict_types=1);

namespace Rollcall;

use AssertionError;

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
