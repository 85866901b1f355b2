<?php

declare(strict_types=1);

namespace Rollcall;

use Throwable;

/** @internal The checks of one call of LoginsMirror::connect. */
final class Connection
{
    public function __construct(
        private readonly string $org,
        private readonly Directory $directory,
        private readonly Database $db,
        private readonly LoginRules $rules,
    ) {
    }

    /**
     * Refuses if Rollcall lacks a role that only a group can give. That is each role but the default one and those
     * that begin with "_", which are a customer's custom roles.
     *
     * @return array<string, string> the settings of a new directory that follow from the roles
     */
    public function requireRoles(): array
    {
        $shared = $this->directory->sharedRoles();
        $default = $this->rules->defaultRole();
        $notCustom = array_filter($this->rules->roles, fn (string $role): bool => !str_starts_with($role, '_'));
        $missing = array_diff($notCustom, [$default], $shared);
        if ($missing !== []) {
            $this->directory->checkUrl();
            throw new ConnectRefused('Rollcall: `roles` has ' . self::quote($missing)
                . ", but Rollcall's shared roles are " . self::quote($shared) . '; '
                . "create each missing role with `POST /roles`, or use Rollcall's name in `roles` and in your store");
        }
        return in_array($default, $shared, true) ? ['default_role' => $default] : [];
    }

    /**
     * Rule 1: records which directory the customer uses. It accepts a directory that is not yet recorded only if the
     * directory has never been live and has no leavers. With a used directory, the next run could remove members who
     * merely share an email with its leavers.
     */
    public function adopt(Store $store, bool $imported): void
    {
        $found = $this->directory->read();
        if ($found['closed'] ?? false) {
            throw new ConnectRefused('Rollcall: the directory is closed, so its provider may not have sent '
                . 'every leaver; delete it and connect again, '
                . 'or reopen it by creating a `write` token for the provider');
        }
        if ($found['created'] === $store->directory) {
            return;
        }
        if ($found['was_live']) {
            throw new ConnectRefused(FOREIGN);
        }
        $leavers = $this->directory->leavers();
        if ($leavers !== []) {
            if (!$imported) {
                throw new ConnectRefused(FOREIGN . '; if you have imported its users, pass `imported: true`');
            }
            $this->refuseMassRemoval($leavers);
        }
        $store->follow($found['created']);
    }

    /**
     * Logs a mistake that causes no error, and would show only when the customer goes live. The status cannot name
     * it, because customers read the status.
     */
    public function warnOfMissingOwner(): void
    {
        try {
            $members = Locks::read($this->db, fn (): array => $this->rules->members($this->db->pdo(), $this->org));
        } catch (Throwable) {
            return; // A failed read only skips the warning, because `connect` has already succeeded.
        }
        $held = [];
        foreach ($members as $login) {
            array_push($held, ...$login->roles[$this->org]);
        }
        if (in_array(LoginRules::OWNER, $held, true)) {
            return;
        }
        error_log("Rollcall: {$this->org}: `members` returns nobody with the role \"owner\"; it returns the roles "
            . self::quote($held) . '. Going live can remove or demote the real owner, and an owner whom `members` '
            . 'omits keeps access after leaving. Report each owner with the role "owner" in `members` and `login`.');
    }

    /**
     * Rule 1: a customer may have unassigned everybody before the export. Its members have then not left.
     *
     * @param list<Leaver> $leavers
     */
    private function refuseMassRemoval(array $leavers): void
    {
        $members = $this->db->read(fn (): array => $this->rules->list($this->db->pdo(), $this->org));
        $facts = new Facts(false, false, false, [], $members, $this->directory->people(), $leavers);
        $plan = decide($this->directory->withKeys($facts));
        $removals = count(array_filter($plan->steps, fn (Step $step): bool => $step->action === Action::Remove));
        $total = count($members);
        if (2 * $removals > $total) {
            throw new ConnectRefused("Rollcall: connecting {$this->org} would remove $removals of its $total members, "
                . "who have a leaver's email; if they have left, remove them first, "
                . 'and otherwise import a correct file into a new directory');
        }
    }

    /** @param array<string> $roles */
    private static function quote(array $roles): string
    {
        $names = array_map(fn (string $role): string => "\"$role\"", array_unique($roles));
        sort($names, SORT_STRING);
        return '[' . implode(', ', $names) . ']';
    }
}
