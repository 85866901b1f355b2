<?php

declare(strict_types=1);

namespace Rollcall;

/** @internal Rule 16: lists the people whose access is not what the provider wants. It has ids, and no names. */
final class Roll
{
    /** The most people that Rollcall accepts in a report. */
    private const MAX_PEOPLE = 100;
    private const STILL_MEMBER = 'still_member';

    /**
     * @param array<string> $reasons by user id
     * @param array<string, int> $totals counts everybody by reason, also those whom $reasons omits
     */
    private function __construct(private readonly array $reasons, private readonly array $totals)
    {
    }

    /** @param array<mixed> $report */
    public static function storedIn(array $report): self
    {
        $reasons = array_column((array) ($report['people'] ?? []), 'reason', 'user');
        return new self($reasons, array_filter((array) ($report['totals'] ?? [])));
    }

    /** Lists the waiting people, and then the pending ones. */
    public static function outsidersOf(Status $status): self
    {
        $waiting = array_column($status->waiting, 'reason', 'id');
        $pending = array_fill_keys(array_column($status->pending, 'id'), 'pending');
        $reasons = self::sorted($waiting) + self::sorted($pending);
        return new self($reasons, array_count_values($reasons));
    }

    /**
     * Lists the leavers who still have these logins. A login counts as the deactivated user of its link, or else as
     * the only one who has its email. Any other login is only counted.
     *
     * @param list<string> $logins
     */
    public static function stillMembers(Facts $facts, array $logins): self
    {
        $inactive = [];
        $byEmail = [];
        foreach (array_filter($facts->leavers, fn (Leaver $leaver): bool => $leaver->inactive) as $leaver) {
            $inactive[$leaver->id] = true;
            $byEmail[$leaver->email][] = $leaver->id;
        }
        unset($byEmail['']);
        $reasons = [];
        foreach ($logins as $login) {
            $id = $facts->linkOf($login)->id;
            $email = ($facts->members[$login] ?? null)?->address() ?? '';
            $ids = isset($inactive[$id]) ? [$id] : $byEmail[$email] ?? [];
            if (count($ids) === 1) {
                $reasons[$ids[0]] = self::STILL_MEMBER;
            }
        }
        return new self(self::sorted($reasons), [self::STILL_MEMBER => count($logins)]);
    }

    /** Replaces the leavers. They come first, so that the limit drops other people. */
    public function withLeavers(self $leavers): self
    {
        $others = array_filter($this->reasons, fn (mixed $reason): bool => $reason !== self::STILL_MEMBER);
        $reasons = array_slice($leavers->reasons + $others, 0, self::MAX_PEOPLE, preserve_keys: true);
        return new self($reasons, array_filter($leavers->totals + $this->totals));
    }

    /** The order of the totals does not count. */
    public function equals(self $other): bool
    {
        return $this->reasons === $other->reasons && self::sorted($this->totals) === self::sorted($other->totals);
    }

    /** @return array{people: list<array{user: string, reason: string}>, totals: object} */
    public function fields(): array
    {
        $people = [];
        foreach ($this->reasons as $id => $reason) {
            $people[] = ['user' => (string) $id, 'reason' => $reason];
        }
        return ['people' => $people, 'totals' => (object) $this->totals];
    }

    /**
     * Sorts by key, so that an unchanged list is recognized.
     *
     * @template T
     * @param array<T> $values
     * @return array<T>
     */
    private static function sorted(array $values): array
    {
        ksort($values);
        return $values;
    }
}
