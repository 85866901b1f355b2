<?php

declare(strict_types=1);

namespace Rollcall;

use Throwable;

/**
 * @internal Warns of a store or options that do not fit Rollcall. Such a mistake causes no error, and would show only
 * when the customer goes live. The status cannot name it, because customers read the status.
 */
final class Integration
{
    public function __construct(
        private readonly LoginRules $rules,
        private readonly Database $db,
        private readonly Directory $directory,
        private readonly string $org,
    ) {
    }

    public function warn(): void
    {
        foreach ([$this->checkOwner(...), $this->checkSharedRoles(...), $this->checkDefaultRole(...)] as $check) {
            try {
                $problem = $check();
            } catch (Throwable) {
                continue; // A failed read only skips its comparison, because `connect` has already succeeded.
            }
            if ($problem !== null) {
                error_log("Rollcall: {$this->org}: $problem");
            }
        }
    }

    private function checkOwner(): ?string
    {
        $members = Locks::read($this->db, fn (): array => $this->rules->members($this->db->pdo(), $this->org));
        $held = [];
        foreach ($members as $login) {
            array_push($held, ...array_values($login->roles[$this->org]));
        }
        if (in_array('owner', $held, true)) {
            return null;
        }
        return '`members` returns nobody with the role "owner"; it returns the roles ' . self::quote($held) . '. '
            . 'Going live can remove or demote the real owner, and an owner whom `members` omits keeps access after '
            . 'leaving. Report each owner with the role "owner" in `members` and `login`.';
    }

    /** No group needs to give the default role, and a name with "_" is a customer's custom role. */
    private function checkSharedRoles(): ?string
    {
        $higher = array_slice($this->rules->roles, 0, -1);
        $mapped = array_filter($higher, fn (string $role): bool => !str_starts_with($role, '_'));
        if ($mapped === []) {
            return null;
        }
        $shared = $this->directory->sharedRoles();
        $missing = array_diff($mapped, $shared);
        if ($missing === []) {
            return null;
        }
        return '`roles` has ' . self::quote($missing) . ", but Rollcall's shared roles are " . self::quote($shared)
            . '. No group can give a missing role, so going live demotes the members who have it. '
            . "Create it with `POST /roles`, or use Rollcall's name in `roles` and in your store.";
    }

    private function checkDefaultRole(): ?string
    {
        $default = $this->rules->roles[array_key_last($this->rules->roles)];
        if ($this->rules->publicMembers || $default !== $this->rules->guest) {
            return null;
        }
        return "The default role \"$default\", the last of `roles`, is a guests' role. "
            . 'Members with it stay although the provider has not assigned them, so a leaver can keep access. '
            . 'End `roles` with another role, or set `publicMembers` if anybody may be a member.';
    }

    /** @param array<string> $roles */
    private static function quote(array $roles): string
    {
        $names = array_map(fn (string $role): string => "\"$role\"", array_unique($roles));
        sort($names, SORT_STRING);
        return '[' . implode(', ', $names) . ']';
    }
}
