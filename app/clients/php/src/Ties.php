<?php

declare(strict_types=1);

namespace Rollcall;

/**
 * @internal Rule 20: finds the user with whom an unmatched member leaves. Anybody can sign up with another person's
 * email, so an unverified email gives a member nothing. But the member may well be that person, and must not outlast
 * them.
 */
final class Ties
{
    private readonly bool $restored;
    /** @var array<Person> */
    private readonly array $activeById;
    /** @var array<Person> */
    private readonly array $assignedByKey;
    /** @var array<Person> */
    private readonly array $assignedByAddress;
    /** @var array<Leaver> */
    private readonly array $leaverById;
    /** @var array<Leaver> only those who have an external ID */
    private readonly array $leaverByEmail;

    public function __construct(Facts $facts)
    {
        $hasKey = fn (Person|Leaver $user): bool => $user->key !== '';
        $assigned = array_filter($facts->people, $hasKey);
        $this->restored = $facts->restored;
        $this->activeById = array_column($facts->people, null, 'id');
        $this->assignedByKey = array_column($assigned, null, 'key');
        $this->assignedByAddress = self::lowestBy('email', $assigned) + self::lowestBy('userName', $assigned);
        $this->leaverById = array_column($facts->leavers, null, 'id');
        $this->leaverByEmail = self::lowestBy('email', array_filter($facts->leavers, $hasKey));
    }

    /** Returns the stored or new tie, with its user's present id and external ID. */
    public function tieOf(Link $link, Member $member): ?Tie
    {
        $email = $member->unverifiedEmail;
        $user = $this->assignedByAddress[$email] ?? $this->leaverByEmail[$email] ?? null;
        $tie = $this->follow(Tie::storedIn($link) ?? Tie::to($user));
        if ($tie === null || $tie->key !== '') {
            return $tie;
        }
        // A new provider that knows the person by another email creates a second user, and never assigns the first.
        return Tie::to($this->assignedByAddress[$member->address()] ?? null) ?? $tie;
    }

    /** After a restore, a user who is missing has joined since the backup, and has not left. */
    public function hasLeft(Tie $tie): bool
    {
        return !isset($this->activeById[$tie->id]) && (isset($this->leaverById[$tie->id]) || !$this->restored);
    }

    /** Checks whether the link has a tie to a user whom the provider has deactivated or deleted. */
    public function isDeprovisioned(Link $link): bool
    {
        $tie = $this->follow(Tie::storedIn($link));
        return $tie !== null && $tie->key !== '' && $this->hasLeft($tie);
    }

    /** The id outlasts a change of provider, and the external ID outlasts a user that is deleted and created again. */
    private function follow(?Tie $tie): ?Tie
    {
        if ($tie === null) {
            return null;
        }
        $leaver = $this->leaverById[$tie->id] ?? null;
        // The event of an erased user has no external ID, so there the stored one counts.
        $key = $leaver !== null && ($leaver->key !== '' || $leaver->inactive) ? $leaver->key : $tie->key;
        return Tie::to($this->activeById[$tie->id] ?? $this->assignedByKey[$key] ?? null) ?? new Tie($tie->id, $key);
    }

    /**
     * Maps each value of the field to the user with the lowest id. Ids are numbers as text, so a shorter one is lower.
     *
     * @template T of Person|Leaver
     * @param array<T> $users
     * @return array<T>
     */
    private static function lowestBy(string $field, array $users): array
    {
        $lowest = [];
        foreach ($users as $user) {
            $known = $lowest[$user->$field] ?? null;
            if ($known === null || (strlen($user->id) - strlen($known->id) ?: strcmp($user->id, $known->id)) < 0) {
                $lowest[$user->$field] = $user;
            }
        }
        unset($lowest['']);
        return $lowest;
    }
}
