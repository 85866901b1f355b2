<?php

declare(strict_types=1);

namespace Rollcall;

/** @internal Rule 20: the user with whom an unmatched member leaves. */
final class Tie
{
    /** Begins the id of a link that stores a tie. No user has such an id, so the link matches nobody. */
    private const PREFIX = '~';

    /** @param string $key the external ID, or '' if the user has lost it */
    public function __construct(public readonly string $id, public readonly string $key)
    {
    }

    public static function storedIn(Link $link): ?self
    {
        if (!str_starts_with($link->id, self::PREFIX)) {
            return null;
        }
        [$id, $key] = explode(':', substr($link->id, strlen(self::PREFIX)), 2) + [1 => ''];
        return new self($id, $key);
    }

    public static function to(Person|Leaver|null $user): ?self
    {
        return $user === null ? null : new self($user->id, $user->key);
    }

    public function link(): Link
    {
        return new Link(self::PREFIX . "{$this->id}:{$this->key}");
    }
}
