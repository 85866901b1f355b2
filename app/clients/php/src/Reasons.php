<?php

declare(strict_types=1);

namespace Rollcall;

use Closure;

/** @internal Rule 21: says why people wait. It only reads. */
final class Reasons
{
    /** @var array<Link> */
    private readonly array $linkById;

    /**
     * @param array<Link> $links by login, as the run has left them
     * @param Closure(string): bool $owns returns true for an email in a verified domain
     */
    public function __construct(
        private readonly LoginRules $rules,
        private readonly Database $db,
        private readonly string $org,
        private readonly array $links,
        private readonly Closure $owns,
    ) {
        $this->linkById = array_column($links, null, 'id');
    }

    /**
     * @param list<Person> $people
     * @return list<Person>
     */
    public function addTo(array $people): array
    {
        if ($people === []) {
            return [];
        }
        [$hasSeat, $holders] = Locks::read($this->db, fn (): array => [
            $this->rules->store->hasSeat($this->db->pdo(), $this->org),
            array_map($this->holdersOf(...), $people),
        ]);
        $waiting = [];
        foreach ($people as $position => $person) {
            [$ids, $login] = $holders[$position];
            if ($this->isHidden($person->email, $ids, $login)) {
                [$ids, $login] = [[], null];
            }
            $waiting[] = $person->with(reason: $this->reasonOf($person, $ids, $login, $hasSeat));
        }
        return $waiting;
    }

    /** @return array{list<string>, ?LoginRow} the logins that hold the person's email, and the only one's row */
    private function holdersOf(Person $person): array
    {
        $ids = self::hasEmail($person) ? $this->rules->holders($this->db->pdo(), $this->org, $person->email) : [];
        return [$ids, $this->rules->onlyLogin($this->db->pdo(), $this->org, $ids)];
    }

    /** Rollcall shows the userName as the email of a user who has none. */
    private static function hasEmail(Person $person): bool
    {
        return str_contains($person->email, '@');
    }

    /**
     * A provider can send any email, and the customer reads the reasons. So they must not tell whether an email outside
     * the customer's domains has a login, unless that is a present or former member's.
     *
     * @param list<string> $ids
     */
    private function isHidden(string $email, array $ids, ?LoginRow $login): bool
    {
        $hasLink = array_intersect_key(array_flip($ids), $this->links) !== [];
        return $ids !== [] && !$hasLink && !$login?->isMemberOf($this->org) && !($this->owns)($email);
    }

    /** @param list<string> $ids */
    private function reasonOf(Person $person, array $ids, ?LoginRow $login, bool $hasSeat): string
    {
        $isMember = $login?->isMemberOf($this->org) ?? false;
        $link = $login === null ? null : $this->links[$login->id] ?? null;
        return match (true) {
            !self::hasEmail($person) => 'email',
            $login?->staff => 'staff',
            $ids !== [] && !$login?->isUsableFor($person->email) => 'conflict',
            $isMember && ($login->verified || $link?->isOpen()) => 'conflict',
            !$hasSeat && !$isMember => 'seat',
            !$person->confirmed => 'restored',
            isset($this->linkById[$person->id]) => 'removed',
            $link !== null && !$isMember => 'former',
            $login === null || $login->verified => 'domain',
            $login->hasRole($this->org, LoginRules::OWNER) => 'owner',
            default => 'unverified',
        };
    }
}
